package handler

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/wire"
)

// incrementalAlterConfigs sets, unsets and extends single configs of each resource (KIP-339).
func (h *Handler) incrementalAlterConfigs(ctx context.Context, r *wire.Request) wire.Reply {
	req := r.Body.(*kmsg.IncrementalAlterConfigsRequest)
	resp := req.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	double := twice(len(req.Resources), func(i int) metadata.ConfigResource {
		return metadata.ConfigResource{Type: int8(req.Resources[i].ResourceType), Name: req.Resources[i].ResourceName}
	})
	passed := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: req.ValidateOnly}
	for i, res := range req.Resources {
		out := kmsg.NewIncrementalAlterConfigsResponseResource()
		out.ResourceType, out.ResourceName = res.ResourceType, res.ResourceName
		err := errTwice()
		if !double[i] {
			err = h.amend(r, res, req.ValidateOnly)
		}
		if errors.Is(err, errForController) {
			passed.Resources = append(passed.Resources, res)
			continue
		}
		out.ErrorCode, out.ErrorMessage = configCode(err)
		resp.Resources = append(resp.Resources, out)
	}
	if len(passed.Resources) > 0 {
		resp.Resources = append(resp.Resources, h.askController(ctx, r, passed).(*kmsg.IncrementalAlterConfigsResponse).Resources...)
	}
	return wire.Reply{Body: resp}
}

func (h *Handler) amend(r *wire.Request, res kmsg.IncrementalAlterConfigsRequestResource, validateOnly bool) error {
	changes := make([]config.Change, len(res.Configs))
	for i, c := range res.Configs {
		changes[i] = config.Change{Name: c.Name, Op: config.Op(c.Op), Value: c.Value}
	}
	if err := config.CheckChanges(changes); err != nil {
		return err
	}
	if err := h.configRight(r, acl.AlterConfigs, int8(res.ResourceType), res.ResourceName); err != nil {
		return err
	}
	if int8(res.ResourceType) == metadata.BrokerLoggerResource {
		return h.alterLogLevels(res.ResourceName, changes, validateOnly)
	}
	return h.edit(int8(res.ResourceType), res.ResourceName, func(keys *config.Set, current map[string]string) (map[string]string, error) {
		return config.Apply(keys, current, changes)
	}, validateOnly)
}
