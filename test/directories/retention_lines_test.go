package directories

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

func TestDeletingRecordsOf1970IsAWarning(t *testing.T) {
	t.Parallel()
	var told lines
	b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{"/data"}, Listen: "127.0.0.1:0", FS: vfs.NewMem(), Logger: slog.New(slog.NewTextHandler(&told, nil)),
		Properties: map[string]string{"log.retention.check.interval.ms": "10", "log.initial.task.delay.ms": "0"}})
	if err != nil {
		t.Fatal(err)
	}
	defer rig.Stop(t, b)
	cl := rig.ClientOf(t, b)
	rig.CreateTopic(t, cl, "pay", 1)
	if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "pay", Timestamp: time.UnixMilli(time.Now().Unix())}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	rig.Eventually(t, "the warning", func() bool {
		return strings.Contains(told.String(), `WARN msg="pay-0: retention deleted offsets 0 to 0`)
	})
}
