package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/metadata"
)

// The spellings are taken and refused as by Apache Kafka 4.4.0.
func TestNetworksInACLs(t *testing.T) {
	check := func(n *node, want int16, hosts ...string) {
		for _, host := range hosts {
			resp := n.c.CreateACLs(&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
				ResourceType: acl.Topic, ResourceName: "t", ResourcePatternType: acl.Literal, Principal: "User:a", Host: host, Operation: acl.Read, PermissionType: acl.Deny,
			}}})
			if got := resp.Results[0].ErrorCode; got != want {
				t.Errorf("%q: %v", host, kerr.ErrorForCode(got))
			}
		}
	}
	n, old := newNodeAt(t, metadata.NetworksVersion), newNodeAt(t, metadata.NetworksVersion-1)
	check(n, 0, "10.1.2.3/8", "010.0.0.0/08", "[::1]/128", "::1/0128", "fe80::1%1/64", "2001:DB8::/32", "no host at all")
	check(n, kerr.InvalidRequest.Code, "", "/", "a/b", "10.0.0.0/33", "10.0.0.0/008", "10.0.0/8", " 10.0.0.0/8", "::1/129", "::ffff:10.0.0.0/104")
	check(old, 0, "10.1.2.3")
	check(old, kerr.UnsupportedVersion.Code, "10.0.0.0/8")
}
