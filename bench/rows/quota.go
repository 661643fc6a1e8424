package rows

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/samsalog/samsa/bench/figure"
	"github.com/samsalog/samsa/bench/load"
	"github.com/samsalog/samsa/bench/peer"
	"github.com/samsalog/samsa/bench/row"
)

const (
	quotaRow   = "quota/noisy neighbour"
	noisyQuota = 20e6 // bytes a second
	// quotaTime is five of the cycles in which Kafka's eleven samples let a greedy client burst and pause. It is not scaled.
	quotaTime  = 59 * time.Second
	noisyGets  = "noisy client's rate"
	quietKeeps = "neighbour keeps"
	quietIsDue = "neighbour is due"
)

// quotaRows: a producer that ignores throttle times, beside one that waits for each acknowledgement.
func quotaRows() []row.Row {
	samsa := string(peer.Samsa)
	return []row.Row{{
		Name: quotaRow, Peers: both(), MostRounds: 1, Run: runQuota,
		Needs: func(*row.Bench) int64 { return 5 << 30 },
		Marks: []figure.Mark{
			{Row: quotaRow, Figure: noisyGets, Peer: samsa, AtLeast: 0.9}, absolute(quotaRow, noisyGets, 1.1),
			{Row: quotaRow, Figure: quietKeeps, Peer: samsa, Of: figure.Of{Peer: samsa, Figure: quietIsDue}, AtLeast: 1},
		},
	}}
}

func runQuota(ctx context.Context, t row.Turn) (_ []figure.Value, err error) {
	if t.Running, err = t.Launcher.Start(ctx, t.Peer, t.Own(), nil); err != nil {
		return nil, err
	}
	defer t.Running.Kill()
	n := neighbours{Turn: t, err: errors.Join(t.Running.CreateTopic(ctx, "quiet", 1, nil), t.Running.CreateTopic(ctx, "noisy", 1, nil))}
	n.alone(ctx) // warms a JVM up
	crowded, unlimited := n.together(ctx, 3*time.Second)
	n.err = errors.Join(n.err, t.Running.SetQuota(ctx, load.EncodedClientID, "producer_byte_rate", noisyQuota))
	before := n.alone(ctx)
	beside, limited := n.together(ctx, quotaTime)
	alone := (before + n.alone(ctx)) / 2
	return []figure.Value{
		row.Value(noisyGets, "× quota", limited/noisyQuota), row.Value("noisy client without a quota", "MB/s", unlimited/1e6),
		row.Value("neighbour alone", "records/s", alone), row.Value("neighbour keeps without a quota", "× alone", crowded/alone),
		row.Value(quietKeeps, "× alone", beside/alone), row.Value(quietIsDue, "× alone", 1-noisyQuota/unlimited),
	}, n.err
}

// neighbours are the two producers; err collects what went wrong.
type neighbours struct {
	row.Turn
	err error
}

func (n *neighbours) alone(ctx context.Context) float64 { return n.quiet(ctx, 15*time.Second) }

// quiet returns the records a second of the modest producer.
func (n *neighbours) quiet(ctx context.Context, d time.Duration) float64 {
	r, err := n.Load(ctx, n.Running, load.Job{Kind: load.Single, Topic: "quiet", Partitions: 1, RecordBytes: recordBytes, Acks: "all", Clients: 1, Duration: d})
	n.err = errors.Join(n.err, err)
	return r.Rate()
}

// together also returns the bytes a second of the noisy one.
func (n *neighbours) together(ctx context.Context, d time.Duration) (quiet, noisy float64) {
	from, fromErr := n.Running.EndOffset(ctx, "noisy")
	stop, err := load.Start(ctx, n.Self, load.Job{Kind: load.Pipelined, Protocol: n.Peer.Protocol(), Addr: n.Running.Addr, Topic: "noisy", Partitions: 1,
		Records: math.MaxInt32, RecordBytes: recordBytes, BatchBytes: 16 << 10, Acks: "all"})
	if err == nil {
		quiet = n.quiet(ctx, d)
		stop()
	}
	to, toErr := n.Running.EndOffset(ctx, "noisy")
	n.err = errors.Join(n.err, fromErr, err, toErr)
	return quiet, float64(to-from) * recordBytes / d.Seconds()
}
