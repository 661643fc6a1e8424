package handler

import (
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/wire"
)

// told reports whether refusals of an API are looked for in its answers: of those that change something or join a group.
// What is asked all the time is not searched; Produce tells its own.
func told(key int16) bool {
	switch key {
	case 8, 11, 14, 17, 19, 20, 21, 22, 24, 25, 26, 28, 30, 31, 33, 34, 36, 37, 38, 42, 43, 44, 45, 47, 49, 51, 57, 68, 76, 88, 91, 92:
		return true
	}
	return false
}

// ordinary reports whether a code belongs to what happens every day: the client tries again, or knows what to do.
func ordinary(code int16) bool {
	if code == kerr.CorruptMessage.Code {
		return false // retriable, and yet nobody's day
	}
	known := kerr.TypedErrorForCode(code)
	return known == nil || known.Retriable || slices.Contains([]*kerr.Error{
		kerr.MemberIDRequired, kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress, kerr.FencedMemberEpoch,
		kerr.StaleMemberEpoch, kerr.UnreleasedInstanceID, kerr.GroupIDNotFound, kerr.TopicAlreadyExists, kerr.ElectionNotNeeded,
		kerr.NoReassignmentInProgress, kerr.DuplicateSequenceNumber, kerr.ConcurrentTransactions,
	}, known)
}

// refusal is the first thing in an answer that a client was refused.
type refusal struct {
	what   string // the topic, group or the like; "" is the whole request
	code   int16
	reason string
}

// tellRefusal logs whom the broker refused and for what, once per client and reason: who runs the broker is often asked
// before who runs the client looks at its own log.
func (h *Handler) tellRefusal(r *wire.Request, x refusal) {
	if ordinary(x.code) || h.audited(x.code) {
		return
	}
	name := kerr.TypedErrorForCode(x.code).Message
	attrs := []any{"api", kmsg.NameForKey(r.Key), "code", name}
	if x.what != "" {
		attrs = append(attrs, "what", clip(x.what))
	}
	if x.reason != "" {
		attrs = append(attrs, "reason", clip(x.reason))
	}
	r.Complain("refused "+kmsg.NameForKey(r.Key)+" "+name, "refused what a client asked for", attrs...)
}

// refusalIn looks for an error code in an answer, from the outside in.
func refusalIn(resp kmsg.Response) refusal {
	var x refusal
	x.search(reflect.ValueOf(resp).Elem(), "")
	return x
}

// search sets x to the first code below v that is worth a line, and reports whether there is one. what is the name of
// the thing that v is about.
func (x *refusal) search(v reflect.Value, what string) bool {
	t := v.Type()
	for i := range t.NumField() {
		if f := v.Field(i); f.Kind() == reflect.String && named(t.Field(i).Name) {
			what = f.String()
		}
	}
	if f := v.FieldByName("ErrorCode"); f.IsValid() && f.Kind() == reflect.Int16 && !ordinary(int16(f.Int())) {
		x.what, x.code = what, int16(f.Int())
		if m := v.FieldByName("ErrorMessage"); m.IsValid() && m.Kind() == reflect.Pointer && !m.IsNil() {
			x.reason = m.Elem().String()
		}
		return true
	}
	for i := range t.NumField() {
		f := v.Field(i)
		if f.Kind() != reflect.Slice || f.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for j := range f.Len() {
			if x.search(f.Index(j), what) {
				return true
			}
		}
	}
	return false
}

// named reports whether a field of an answer names what the answer is about.
func named(field string) bool {
	return slices.Contains([]string{"Topic", "Name", "ResourceName", "Group", "GroupID", "User"}, field)
}

// longestTold is how many bytes of what a client sent stand in a log line.
const longestTold = 200

func clip(s string) string {
	if len(s) > longestTold {
		return s[:longestTold] + "…"
	}
	return s
}

// tellMade logs who caused topics to be made.
func (h *Handler) tellMade(r *wire.Request, how string, names []string) {
	if len(names) > 0 {
		h.deps.Logger.Info("created topics for a client", "topics", clip(strings.Join(names, ", ")), "number", len(names), "how", how,
			"client", r.Client.Addr, "client_id", clip(r.ClientID))
	}
}
