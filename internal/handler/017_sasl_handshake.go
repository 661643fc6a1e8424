package handler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// saslHandshake answers after a login, or where there is none: wire has the logins. The API is
// listed on every listener, and clients guess the version of a broker by what it lists.
func (h *Handler) saslHandshake(context.Context, *wire.Request) wire.Reply {
	resp := kmsg.NewPtrSASLHandshakeResponse()
	resp.ErrorCode = kerr.IllegalSaslState.Code
	return wire.Reply{Body: resp}
}
