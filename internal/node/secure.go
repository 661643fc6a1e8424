package node

import (
	"cmp"
	"context"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha512"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/secured"
)

// The number of secured.Mechanism, and Kafka's default for it.
const scramSHA512, scramIterations = 2, 4096

// Securing is what Secure is asked for.
type Securing struct {
	// User gets every right. It may be "" if the directory has users.
	User string
	// Password is set if it is not "". Otherwise a new user gets a random one, and a known user keeps theirs.
	Password string
	// Hosts are names for the certificate, beside the advertised one and the loopback addresses.
	Hosts []string
	// AllDirs insists on the log directories that the node last ran with.
	AllDirs bool
}

// ErrNoUser is a directory that would be secured without anybody who can log in.
var ErrNoUser = errors.New("the directory has no user yet")

// Secure gives a stopped node keys, a user and rights, as far as it lacks them. It formats new directories and opens no
// partition and no socket.
func Secure(ctx context.Context, o Options, s Securing) (*secured.Dir, error) {
	o.Securing = true
	n, _, err := newNode(o)
	if err != nil {
		return nil, err
	}
	host, err := n.securedHost()
	if err = cmp.Or(err, n.checkDirs(s.AllDirs)); err != nil {
		return nil, err
	}
	s.Hosts = slices.Concat(s.Hosts, []string{host, "localhost", "127.0.0.1", "::1"})
	dir := &secured.Dir{Path: n.metadataDir(), Host: host}
	if secured.Find(n.fs, []string{dir.Path}) == "" {
		if s.User == "" {
			return nil, ErrNoUser
		}
		// A listener without a host advertises this name. It is added once, for that of a container changes with every start.
		if machine, err := os.Hostname(); err == nil && !strings.ContainsFunc(machine, func(r rune) bool { return r > unicode.MaxASCII }) {
			s.Hosts = append(s.Hosts, machine)
		}
	}
	isNew := !n.holds(layout.MetaPropertiesFile)
	shield := func(context.Context) error {
		for _, path := range n.allDirs() {
			dir.Shield(path, isNew)
		}
		return nil
	}
	furnish := func(context.Context) error { return n.furnish(dir, s) }
	if err := n.run(ctx, n.authorize, n.openDirectories, shield, n.openMetadata, n.control, furnish); err != nil {
		return nil, err
	}
	return dir, errors.Join(n.store.Close(), n.dirs.Close())
}

// securedHost is the name that clients are told. It refuses settings that would leave keys or rights unused.
func (n *Node) securedHost() (string, error) {
	if n.isMember() {
		return "", errors.New("with process.roles=broker, users and rights are the cluster's: set the listeners up as those of its other brokers")
	}
	machine, err := os.Hostname()
	if err != nil {
		machine = "localhost"
	}
	ls, err := n.layers(nil).Listeners(machine)
	at := slices.IndexFunc(ls.Advertised, func(e config.Endpoint) bool { return e.Protocol == secured.Listener })
	switch {
	case err != nil:
		return "", err
	case at < 0:
		return "", fmt.Errorf("the settings name listeners, and none is %s://HOST:PORT", secured.Listener)
	case n.layers(nil).String(authorizerClass) == "":
		return "", fmt.Errorf("the settings turn rights off with an empty %s", authorizerClass)
	}
	return ls.Advertised[at].Host, nil
}

// furnish goes in an order in which a second run finishes what a crash has left.
func (n *Node) furnish(dir *secured.Dir, s Securing) error {
	image := n.store.Image()
	if image.MetadataVersion() < metadata.ScramVersion {
		return errors.New("users need metadata.version 3.5-IV2 or later: raise it with kafka-features first")
	}
	if last := image.Brokers[n.nodeID()]; last != nil && last.Unguarded() { // or losing the keys would open it again
		if _, err := n.store.Append(last.Guarded()); err != nil {
			return err
		}
	}
	if err := dir.Certify(s.Hosts, n.now()); err != nil || s.User == "" {
		return err
	}
	if s.Password != "" || image.ScramCredential(s.User, scramSHA512) == nil {
		password := cmp.Or(s.Password, rand.Text())
		if err := dir.WriteClient(s.User, password); err != nil {
			return err
		}
		if err := n.setPassword(s.User, password); err != nil {
			return fmt.Errorf("the password of %s was not set: %w", s.User, err)
		}
	}
	return n.allowAll(s.User)
}

func (n *Node) setPassword(user, password string) error {
	salt := []byte(rand.Text())
	salted, err := pbkdf2.Key(sha512.New, password, salt, scramIterations, sha512.Size)
	if err != nil {
		return err
	}
	answer := n.ctl.AlterScramCredentials(&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
		{Name: user, Mechanism: scramSHA512, Iterations: scramIterations, Salt: salt, SaltedPassword: salted},
	}})
	return kerr.ErrorForCode(answer.Results[0].ErrorCode)
}

// allowAll writes ACLs, which unlike super.users stay with the directory when Apache Kafka serves it.
func (n *Node) allowAll(user string) error {
	var req kmsg.CreateACLsRequest
	for _, kind := range []acl.ResourceType{acl.Topic, acl.Group, acl.Cluster, acl.TransactionalID} {
		name := acl.Wildcard
		if kind == acl.Cluster {
			name = acl.ClusterName
		}
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kind, ResourceName: name, ResourcePatternType: acl.Literal,
			Principal: "User:" + user, Host: acl.Wildcard, Operation: acl.All, PermissionType: acl.Allow,
		})
	}
	for _, r := range n.ctl.CreateACLs(&req).Results {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return fmt.Errorf("%s got no rights: %w", user, err)
		}
	}
	return nil
}
