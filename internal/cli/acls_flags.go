package cli

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa/internal/acl"
)

// aclFlags say which ACLs a command is about.
type aclFlags struct {
	names              [acl.User + 1][]string // by type
	cluster, prefix    bool
	operations         []string
	producer, consumer bool
	deny               bool
	host               string
	asJSON             bool
}

func (f *aclFlags) resourceFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.names[acl.Topic], "topic", "t", nil, "`TOPIC`, or * for all; may be repeated, as may the other resources")
	flags.StringArrayVarP(&f.names[acl.Group], "group", "g", nil, "`GROUP`, or * for all")
	flags.StringArrayVar(&f.names[acl.TransactionalID], "transactional-id", nil, "transactional `ID`, or * for all")
	flags.StringArrayVar(&f.names[acl.DelegationToken], "delegation-token", nil, "`ID` of a delegation token")
	flags.StringArrayVar(&f.names[acl.User], "user-principal", nil, "`USER` whose delegation tokens are meant")
	flags.BoolVar(&f.cluster, "cluster", false, "the cluster: its settings, users, ACLs and quotas")
	flags.BoolVar(&f.asJSON, "json", false, "print JSON")
}

func (f *aclFlags) operationFlags(cmd *cobra.Command) {
	f.resourceFlags(cmd)
	flags := cmd.Flags()
	flags.StringSliceVarP(&f.operations, "operation", "o", nil, "`OPERATION,...` such as read, write, describe, alter-configs or all")
	flags.BoolVar(&f.producer, "producer", false, "write, describe and create the topics; write and describe the transactional ids")
	flags.BoolVar(&f.consumer, "consumer", false, "read and describe the topics; read the groups")
}

func (f *aclFlags) entryFlags(cmd *cobra.Command) {
	f.operationFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&f.prefix, "prefix", false, "all resources whose names begin so")
	flags.BoolVar(&f.deny, "deny", false, "an ACL that denies, whatever others allow")
	flags.StringVar(&f.host, "host", acl.Wildcard, "`ADDRESS` or network, as 10.0.0.0/8, that the user comes from")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if f.host == "" {
			return usagef("--host is empty: write an IP address, a network, or * for every host")
		}
		return nil
	}
}

// principalOf takes alice for User:alice, and leaves what has a type.
func principalOf(user string) string {
	kind, _, typed := strings.Cut(user, ":")
	if typed && !strings.ContainsFunc(kind, func(r rune) bool { return !unicode.IsLetter(r) }) {
		return user
	}
	return "User:" + user
}

// resources returns entries that have a type, a pattern and a name.
func (f *aclFlags) resources() (all []acl.Entry) {
	pattern := acl.Literal
	if f.prefix {
		pattern = acl.Prefixed
	}
	for kind := acl.Topic; kind <= acl.User; kind++ {
		for _, name := range f.names[kind] {
			if kind == acl.User && name != acl.Wildcard {
				name = principalOf(name)
			}
			all = append(all, acl.Entry{Type: kind, Pattern: pattern, Name: name})
		}
	}
	if f.cluster {
		all = append(all, acl.Entry{Type: acl.Cluster, Pattern: acl.Literal, Name: acl.ClusterName})
	}
	return all
}

// entries returns an ACL for each resource and operation.
func (f *aclFlags) entries(user string) (all []acl.Entry, err error) {
	named, err := parseOperations(f.operations)
	switch {
	case err != nil:
		return nil, err
	case len(f.resources()) == 0:
		return nil, usagef("name a resource: --topic, --group, --transactional-id or --cluster")
	case (f.producer || f.consumer) && len(f.names[acl.Topic]) == 0:
		return nil, usagef("--producer and --consumer need a --topic")
	}
	for _, e := range f.resources() {
		e.Principal, e.Host, e.Permission = principalOf(user), cmp.Or(f.host, acl.Wildcard), acl.Allow
		if ip, err := netip.ParseAddr(f.host); err == nil {
			e.Host = acl.NewWho("", ip).Host()
		}
		if f.deny {
			e.Permission = acl.Deny
		}
		operations := slices.Concat(named, acl.Role(e.Type, f.producer, f.consumer))
		if len(operations) == 0 {
			return nil, usagef("say what is done to %s %s: --operation, --producer or --consumer", e.Type, e.Name)
		}
		for _, e.Operation = range operations {
			if err := e.Check(); err != nil {
				return nil, usagef("%w", err)
			}
			if !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	return all, nil
}

func operationNames() (names []string) {
	for op := acl.All; op <= acl.TwoPhaseCommit; op++ {
		names = append(names, strings.ReplaceAll(strings.ToLower(acl.OperationName(op)), "_", "-"))
	}
	return names
}

func parseOperations(names []string) (operations []acl.Operation, err error) {
	for _, name := range names {
		op, ok := acl.ParseOperation(name)
		if !ok {
			return nil, usagef("%q is no operation%s", name, cmp.Or(didYouMean(name, operationNames()), "; there are "+strings.Join(operationNames(), ", ")))
		}
		operations = append(operations, op)
	}
	return operations, nil
}

// checkUseful refuses ACLs that a broker would store and never apply, which for a denial is dangerous.
func checkUseful(e acl.Entry) error {
	_, notAnAddress := netip.ParseAddr(e.Host)
	switch {
	case notAnAddress != nil && e.Host != acl.Wildcard && !e.ForNetwork():
		return usagef("--host %q would match nobody: write an IP address or a network", e.Host)
	case strings.HasSuffix(e.Name, "*") && (e.Name != acl.Wildcard || e.Pattern == acl.Prefixed):
		return usagef("%q is no pattern: write * alone for all, or the beginning of the names with --prefix", e.Name)
	case e.Type == acl.Topic && strings.Contains(e.Name, ","):
		return usagef("%q is no topic: repeat --topic for several", e.Name)
	case !strings.HasPrefix(e.Principal, "User:"):
		return usagef("%q would match nobody: a principal begins with User:", e.Principal)
	case e.Principal != acl.Everybody && strings.HasSuffix(e.Principal, "*"),
		e.Principal != acl.Everybody && strings.ContainsAny(e.Principal, "*,;") && !strings.Contains(e.Principal, "="): // a certificate's subject may have them
		return usagef("%q is taken as one name, not as a pattern or a list: name one user, or * for all", e.Principal)
	case !acl.IsAsked(e.Operation, e.Type):
		return usagef("%s is no operation on a %s", acl.OperationName(e.Operation), e.Type)
	}
	return nil
}
