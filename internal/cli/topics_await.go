package cli

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/sleep"
)

// spreadTime is how long brokers are given to hear of a new topic.
const spreadTime = 3 * time.Second

// awaitTopics returns when all brokers of a cluster know the new topics, so that the next command finds them wherever it asks.
// A broker that does not answer in time is no error: the topics exist.
func (a *admin) awaitTopics(ctx context.Context, created kadm.CreateTopicResponses) {
	ctx, cancel := context.WithTimeout(ctx, spreadTime)
	defer cancel()
	var req kmsg.MetadataRequest
	for name, r := range created {
		if r.Err == nil {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
	}
	unknown := func(t kmsg.MetadataResponseTopic) bool { return t.ErrorCode == kerr.UnknownTopicOrPartition.Code }
	for _, b := range a.raw.DiscoveredBrokers() {
		for len(req.Topics) > 0 {
			resp, err := new(req).RequestWith(ctx, b)
			if err != nil || !slices.ContainsFunc(resp.Topics, unknown) || !sleep.For(ctx, 10*time.Millisecond) {
				break
			}
		}
	}
}
