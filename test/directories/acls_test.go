package directories

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/test/internal/rig"
	"github.com/samsalog/samsa/vfs"
)

func TestADirectoryWithACLsIsNotOpenedByOversight(t *testing.T) {
	t.Parallel()
	mem := vfs.NewMem()
	testarchive.Unpack(t, mem, "../../internal/adopt/testdata/kafka-4.4.0-security.tar.zst", "/data")
	const class = "authorizer.class.name"
	for _, start := range []struct {
		settings map[string]string
		readOnly bool
		want     *kerr.Error
	}{
		{map[string]string{class: config.StandardAuthorizer, "super.users": " User:a ;User:ANONYMOUS;"}, true, kerr.PolicyViolation},
		{map[string]string{class: config.StandardAuthorizer, "samsa.http.listen": "127.0.0.1:0"}, false, kerr.ClusterAuthorizationFailed},
		{map[string]string{class: ""}, false, kerr.SecurityDisabled},
		{map[string]string{class: ""}, true, kerr.SecurityDisabled},
	} {
		c := samsa.Config{Dirs: []string{"/data"}, Listen: "127.0.0.1:0", FS: mem, ReadOnly: start.readOnly}
		if _, err := samsa.Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), class) {
			t.Fatalf("without a word, before %v: %v", start, err)
		}
		c.Properties = start.settings
		b, err := samsa.Start(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		resp := rig.DialRaw(t, b.Addr()).MustAsk(t, &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{
			{ResourceType: acl.Any, ResourcePatternType: acl.Any, Operation: acl.Any, PermissionType: acl.Any},
		}})
		if got := resp.(*kmsg.DeleteACLsResponse).Results[0].ErrorCode; got != start.want.Code {
			t.Errorf("%v: %v", start, kerr.ErrorForCode(got))
		}
		if b.HTTPAddr() != "" {
			wantRefusalShown(t, b.HTTPAddr())
		}
		rig.Stop(t, b)
	}
}

func wantRefusalShown(t *testing.T, addr string) {
	t.Helper()
	for path, want := range map[string]string{
		"/refusals": `"principal":"User:ANONYMOUS","host":"127.0.0.1","request":"DeleteACLs","operation":"ALTER"`,
		"/metrics":  `samsa_authorizer_refusals_total{resource_type="CLUSTER"} 1`,
	} {
		if _, page := rig.Page(addr, path); !strings.Contains(page, want) {
			t.Errorf("%s lacks %s:\n%s", path, want, page)
		}
	}
}

// leftWith returns a directory with an ACL, last served by a Samsa without a word about an authorizer: as the first release leaves it.
func leftWith(t *testing.T, host string) samsa.Config {
	t.Helper()
	c := samsa.Config{Dirs: []string{"/data"}, Listen: "127.0.0.1:0", FS: vfs.NewMem()}
	b, err := samsa.Start(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	rig.Stop(t, b)
	meta, err := checkpoint.ReadMetaProperties(c.FS, "/data/meta.properties")
	if err != nil {
		t.Fatal(err)
	}
	store, err := metadata.Open(metadata.Options{FS: c.FS, Handles: vfs.NewHandles(c.FS, 16), Dir: "/data", NodeID: 1, ClusterID: meta.ClusterID, DirectoryID: meta.DirectoryID})
	if err != nil {
		t.Fatal(err)
	}
	_, err = store.Append(&stored.AccessControlEntryRecord{
		ID: [16]byte{1}, ResourceType: int8(acl.Topic), ResourceName: "t", PatternType: int8(acl.Literal),
		Principal: acl.Everybody, Host: host, Operation: int8(acl.All), PermissionType: int8(acl.Deny),
	})
	if err := errors.Join(err, store.Close()); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestACLsThatTheFirstReleaseServedOpenStillOpen(t *testing.T) {
	t.Parallel()
	c := leftWith(t, "*")
	for range 2 {
		b, err := samsa.Start(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		rig.Stop(t, b)
	}
}

func TestRulesAndACLsThatCannotBeKeptStopTheStart(t *testing.T) {
	t.Parallel()
	c := leftWith(t, "10.0/8")
	for superUsers, want := range map[string]string{"User:a": "10.0/8", "User:a;b": `"b" is no principal`} {
		c.Properties = map[string]string{"authorizer.class.name": config.StandardAuthorizer, "super.users": superUsers}
		if _, err := samsa.Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
