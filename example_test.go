package samsa_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A broker inside a program, and any Kafka client beside it.
func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()

	broker, err := samsa.Start(ctx, samsa.Config{Dirs: []string{dir}, Listen: "127.0.0.1:0"})
	check(err)
	defer func() { check(broker.Shutdown(ctx)) }()

	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addr()), kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("greetings"))
	check(err)
	defer client.Close()
	check(client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr())
	for _, r := range client.PollFetches(ctx).Records() {
		fmt.Printf("%d %s\n", r.Offset, r.Value)
	}
	// Output: 0 hello
}
