package node

import (
	"context"
	"fmt"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
)

const authorizerClass = "authorizer.class.name"

// auditLogger has Kafka's name, by which people's scripts set its level.
const auditLogger = "kafka.authorizer.logger"

// authorize makes the authorizer, if the settings name one. It reads the ACLs of the image, which is whole before any
// listener is bound.
func (n *Node) authorize(context.Context) error {
	if n.layers(nil).String(authorizerClass) != "" {
		n.authorizer = &acl.Authorizer{
			Policy: acl.Policy{SuperUsers: n.static.SuperUsers(), AllowIfNoACL: n.static.AllowEveryone()},
			ACLs:   func() acl.Set { return n.store.Image().ACLs },
			Log:    n.room(auditLogger), Now: n.now,
		}
	}
	return nil
}

// acceptACLs refuses a directory whose ACLs would not be kept, unless the settings say so or Samsa has served it that way before,
// as its first release did with all.
func (n *Node) acceptACLs(i *metadata.Image) error {
	count := 0
	for r := range i.ACLs.All() {
		if count++; n.authorizer != nil && !r.Enforceable() {
			return fmt.Errorf("the directory holds an ACL whose meaning is not known (%q); delete it with the Kafka that wrote it", r.Entry)
		}
	}
	if count == 0 || n.authorizer != nil {
		return nil
	}
	if last := i.Brokers[n.nodeID()]; !n.layers(nil).IsSet(authorizerClass) && (last == nil || !last.Unguarded()) {
		return fmt.Errorf("the directory holds ACLs (%d) and the settings name no authorizer, so everybody could do everything: "+
			"set %[2]s=%[3]s and super.users to enforce them, or %[2]s= (empty) to serve without them", count, authorizerClass, config.StandardAuthorizer)
	}
	n.log.Warn("the directory's ACLs are not enforced: everybody may do everything", "acls", count, "enforce_with", authorizerClass+"="+config.StandardAuthorizer)
	return nil
}

// features are what the node registers with; see metadata.Broker.Unguarded.
func (n *Node) features() []metadata.FeatureRange {
	if n.layers(nil).IsSet(authorizerClass) {
		return metadata.GuardedFeatures()
	}
	return metadata.SupportedFeatures()
}
