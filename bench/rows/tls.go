package rows

import (
	"context"
	"fmt"
	"slices"

	"github.com/samsalog/samsa/bench/figure"
	"github.com/samsalog/samsa/bench/row"
)

// tlsRows are some rows of produce and consume again, over TLS.
func tlsRows() []row.Row {
	again := []string{"produce/1p/16KiB/idempotent/none", "produce/1p/1MiB/idempotent/none", "produce/1p/16KiB/encoded once/none", "consume/warm/1p", "consume/warm/1p/undecoded"}
	var all []row.Row
	for _, r := range slices.Concat(produceRows(), consumeRows()) {
		if slices.Contains(again, r.Name) {
			all = append(all, overTLS(r))
		}
	}
	return all
}

func overTLS(plain row.Row) row.Row {
	r := plain
	r.Name, r.Peers = "tls/"+plain.Name, both()
	r.Marks = []figure.Mark{ofKafka(r.Name, row.Rate, 2, 0), ofKafka(r.Name, row.BrokerCPU, 0, 0.5)}
	r.Run = func(ctx context.Context, t row.Turn) ([]figure.Value, error) {
		if t.TLS = true; t.Running.TLSAddr == "" {
			return nil, fmt.Errorf("%w: it has no TLS", row.ErrSkip)
		}
		values, err := plain.Run(ctx, t)
		return row.Without(values, row.Written), err
	}
	return r
}
