package adopt

import (
	"fmt"
	"slices"

	"github.com/samsalog/samsa/internal/metadata"
)

// votes reports whether the node is one of the controllers.
func (l *looker) votes() bool { return slices.Contains(l.r.Metadata.Voters, l.r.NodeID) }

// memberRefusals are the reasons against process.roles=broker. A copy of the metadata that is missing is none: it is fetched.
func (l *looker) memberRefusals() []string {
	switch m := l.r.Metadata; {
	case m.found == nil:
		return nil
	case l.votes():
		return []string{fmt.Sprintf("node %d is one of the controllers %v: with process.roles=broker that role has to move to another node first", l.r.NodeID, m.Voters)}
	case !m.Bootstrap && m.image.MetadataVersion() < metadata.DirectoriesVersion:
		return []string{fmt.Sprintf("metadata.version is %s, and joining a cluster needs 3.7-IV2 or later: raise it with kafka-features first", m.MetadataVersion)}
	}
	return nil
}

func (l *looker) memberNotes(note func(string, ...any)) {
	switch m := l.r.Metadata; {
	case l.BrokerOnly && m != nil && m.found == nil:
		note("%v; if the broker does not start, move %s out of the log directory: it is fetched again", m.refusal, metadataDir(l.MetadataDir))
	case !l.r.Member:
		return
	case !l.BrokerOnly:
		for _, reason := range l.memberRefusals() {
			note("%s", reason)
		}
		if l.memberRefusals() == nil {
			note("it can be served as a member of its cluster, with process.roles=broker: name its server.properties with --config")
		}
	}
	note("offsets, groups and transactions are those of the replicas here, with what the cluster may not have committed")
}

// memberChanges are what joining the cluster does to the logs.
func memberChanges(change func(string, ...any)) {
	change("metadata log: what the controllers have written since is fetched, and the broker registers with them")
	change("replicas: records that their leaders do not have are cut off, what is missing is copied, and those that were deleted or moved away meanwhile go")
}
