package peer

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
)

// SetQuota sets a quota of a client id.
func (r *Running) SetQuota(ctx context.Context, clientID, key string, value float64) error {
	return r.admin(ctx, func(ctx context.Context, a *kadm.Client) error {
		altered, err := a.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &clientID}}, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value}},
		}})
		if err != nil {
			return err
		}
		return altered[0].Err
	})
}

// EndOffset is that of a topic's first partition.
func (r *Running) EndOffset(ctx context.Context, topic string) (end int64, err error) {
	err = r.admin(ctx, func(ctx context.Context, a *kadm.Client) error {
		ends, err := a.ListEndOffsets(ctx, topic)
		if err != nil {
			return err
		}
		end = ends[topic][0].Offset
		return ends.Error()
	})
	return end, err
}
