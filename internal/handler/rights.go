package handler

import (
	"context"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/wire"
)

// rights are those of the request's connection; without an authorizer nil, which allows everything. They must not be asked
// for before the client has logged in.
func (h *Handler) rights(r *wire.Request) *acl.Subject {
	if h.deps.Authorizer == nil {
		return nil
	}
	s, ok := r.Client.Kept.(*acl.Subject)
	if !ok {
		s = h.deps.Authorizer.Subject(acl.NewWho(r.Client.Principal, r.Client.IP))
		r.Client.Kept = s
	}
	return s
}

// may decides on something that a request asks for.
func (h *Handler) may(r *wire.Request, op acl.Operation, t acl.ResourceType, name string) bool {
	return h.rights(r).May(r.Key, op, t, name)
}

// could is may where no is not a refusal, and so is not logged as one.
func (h *Handler) could(r *wire.Request, op acl.Operation, t acl.ResourceType, name string) bool {
	return h.rights(r).Could(r.Key, op, t, name)
}

// rule stands between a request and what serves it, on a node with an authorizer. It refuses the request, or passes on the
// part that is allowed by calling next.
type rule func(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply

// guard is the rules of an API, in the order in which they are asked.
type guard []rule

// The two reasons for an API to have no rules.
var (
	// forAnybody needs no right.
	forAnybody guard
	// asksItself decides while it serves, by Handler.may.
	asksItself guard
)

// around returns serve behind the rules.
func (g guard) around(h *Handler, serve serveFunc) serveFunc {
	if len(g) == 0 {
		return serve
	}
	rest := g[1:].around(h, serve)
	return func(ctx context.Context, r *wire.Request) wire.Reply {
		return g[0](h, r, func() wire.Reply { return rest(ctx, r) })
	}
}

// needs refuses the whole request without a right on the cluster, or on the group or transactional id that it names.
func needs(op acl.Operation, t acl.ResourceType) rule {
	return func(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
		if !h.allows(r, h.may, op, t, reflect.ValueOf(r.Body).Elem()) {
			return wire.Reply{Body: h.denial(r.Body, lacking(t))}
		}
		return next()
	}
}

// each refuses those of the request's topics, groups or transactional ids on which a right is missing.
func each(op acl.Operation, t acl.ResourceType) rule {
	return func(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
		refused := takeOut(listOf(r.Body, t), func(v reflect.Value) bool { return h.allows(r, h.may, op, t, v) })
		reply := next()
		if refused.Len() == 0 || failedWhole(reply.Body) {
			return reply
		}
		rest := kmsg.RequestForKey(r.Key)
		rest.SetVersion(r.Version)
		listOf(rest, t).Set(refused)
		answers := listOf(reply.Body, t)
		answers.Set(reflect.AppendSlice(answers, listOf(h.denial(rest, lacking(t)), t)))
		return reply
	}
}

// visible leaves out of the answer's list what the client may not describe.
func visible(t acl.ResourceType) rule {
	return func(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
		reply := next()
		h.hide(r, t, listOf(reply.Body, t))
		return reply
	}
}

func (h *Handler) hide(r *wire.Request, t acl.ResourceType, list reflect.Value) {
	takeOut(list, func(v reflect.Value) bool { return h.allows(r, h.could, acl.Describe, t, v) })
}

// unless waives the rule for clients with a right on the cluster.
func (x rule) unless(op acl.Operation) rule {
	return x.when(func(h *Handler, r *wire.Request) bool { return !h.could(r, op, acl.Cluster, acl.ClusterName) })
}

func (x rule) since(version int16) rule {
	return x.when(func(_ *Handler, r *wire.Request) bool { return r.Version >= version })
}

func (x rule) before(version int16) rule {
	return x.when(func(_ *Handler, r *wire.Request) bool { return r.Version < version })
}

func (x rule) when(holds func(*Handler, *wire.Request) bool) rule {
	return func(h *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
		if holds(h, r) {
			return x(h, r, next)
		}
		return next()
	}
}

// decider is Handler.may or Handler.could.
type decider func(*wire.Request, acl.Operation, acl.ResourceType, string) bool

// allows decides on the resource that a part of a message names. The id of no topic passes: anybody is told that.
func (h *Handler) allows(r *wire.Request, decide decider, op acl.Operation, t acl.ResourceType, v reflect.Value) bool {
	switch {
	case t == acl.Cluster:
		return decide(r, op, t, acl.ClusterName)
	case t == acl.Topic && offsetsByTopicID(r):
		topic := h.deps.Metadata.Image().Topics.ByID(field(v, "TopicID").Interface().([16]byte))
		return topic == nil || decide(r, op, t, topic.Name)
	case v.Kind() == reflect.Struct:
		v = reflect.Indirect(field(v, fieldsOf[t].name...))
	}
	if !v.IsValid() { // null
		return decide(r, op, t, "")
	}
	return decide(r, op, t, v.String())
}

// offsetsByTopicID reports whether a request about committed offsets, and its answer, name topics by id.
func offsetsByTopicID(r *wire.Request) bool {
	key := kmsg.Key(r.Key)
	return (key == kmsg.OffsetCommit || key == kmsg.OffsetFetch) && r.Version >= 10 || key == kmsg.TxnOffsetCommit && r.Version >= 6
}

// fieldsOf says what messages call the name of a resource, and a list of them.
var fieldsOf = map[acl.ResourceType]struct{ name, list []string }{
	acl.Topic:           {[]string{"Topic"}, []string{"Topics"}},
	acl.Group:           {[]string{"Group", "GroupID"}, []string{"Groups", "GroupIDs"}},
	acl.TransactionalID: {[]string{"TransactionalID"}, []string{"TransactionalIDs", "TransactionStates"}},
}

func listOf(message any, t acl.ResourceType) reflect.Value {
	return field(reflect.ValueOf(message).Elem(), fieldsOf[t].list...)
}

// field returns the first of the fields that v has. A rule that does not fit its API panics, and so serves nobody.
func field(v reflect.Value, names ...string) reflect.Value {
	for _, name := range names {
		if f := v.FieldByName(name); f.IsValid() {
			return f
		}
	}
	panic("handler: " + v.Type().Name() + " has no " + names[0])
}

// takeOut removes from a list what is not to stay, and returns that. The list does not become null, which may mean "all".
func takeOut(list reflect.Value, stays func(reflect.Value) bool) reflect.Value {
	out, n := reflect.Zero(list.Type()), 0
	for i := range list.Len() {
		if v := list.Index(i); stays(v) {
			list.Index(n).Set(v)
			n++
		} else {
			out = reflect.Append(out, v)
		}
	}
	list.SetLen(n)
	return out
}

// failedWhole reports whether an answer, or its part for one group, has an error of its own.
func failedWhole(answer any) bool {
	f := reflect.ValueOf(answer).Elem().FieldByName("ErrorCode")
	return f.IsValid() && f.Int() != 0
}

// lacking is the error for a missing right.
func lacking(t acl.ResourceType) *kerr.Error {
	switch t {
	case acl.Topic:
		return kerr.TopicAuthorizationFailed
	case acl.Group:
		return kerr.GroupAuthorizationFailed
	case acl.TransactionalID:
		return kerr.TransactionalIDAuthorizationFailed
	}
	return kerr.ClusterAuthorizationFailed
}

// audited reports whether the audit log has told of a refusal with this code.
func (h *Handler) audited(code int16) bool {
	return h.deps.Authorizer != nil && slices.ContainsFunc([]acl.ResourceType{acl.Topic, acl.Group, acl.TransactionalID, acl.Cluster},
		func(t acl.ResourceType) bool { return lacking(t).Code == code })
}
