package group

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/group/consumer"
)

// sponsor is the member by whose rights a regular expression is looked up: it matches only topics that this one may describe.
// Kafka takes whoever's heartbeat comes when a look is due; staying with one keeps assignments still.
type sponsor struct {
	member string
	rights *acl.Subject
	// acls were in force at its last heartbeat.
	acls acl.Set
}

// sponsors reports whether s still subscribes by the expression.
func (g *consumerGroup) sponsors(expression string, s sponsor) bool {
	x := g.Members.Get(s.member)
	return x != nil && x.Regex == expression
}

// noteRights has a member's expression looked up again if it needs a sponsor, or the sponsor's rights may have changed.
func (m *machine) noteRights(g *consumerGroup, x *consumer.Member, rights *acl.Subject) {
	if rights == nil || g == nil || x.Regex == "" {
		return
	}
	old, next := g.sponsorOf[x.Regex], sponsor{x.ID, rights, rights.ACLs()}
	if old == next || old.member != x.ID && g.sponsors(x.Regex, old) {
		return
	}
	if g.sponsorOf == nil {
		g.sponsorOf = map[string]sponsor{}
	}
	g.sponsorOf[x.Regex] = next
	m.resolveIn(g, 0)
}

// hidden returns which topics the group's expressions must not match. Records keep no principals, so after a restart an
// expression has no sponsor until the next heartbeat, and gains no topic.
func (g *consumerGroup) hidden() func(expression, topic string) bool {
	maps.DeleteFunc(g.sponsorOf, func(expression string, s sponsor) bool { return !g.sponsors(expression, s) })
	return func(expression, topic string) bool {
		if s, ok := g.sponsorOf[expression]; ok {
			return !s.rights.Could(kmsg.ConsumerGroupHeartbeat.Int16(), acl.Describe, acl.Topic, topic)
		}
		_, had := slices.BinarySearch(g.Regexes.Get(expression).Topics, topic)
		return !had
	}
}
