package cli

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/ask"
)

func newACLsCommand() *cobra.Command {
	var conn connection
	cmd := parentCommand("acls", "List, add, remove and check rights", `List, add, remove and check rights.

A USER is written alice or User:alice; * is everybody.`,
		newACLsListCommand(&conn), newACLsAddCommand(&conn), newACLsRemoveCommand(&conn), newACLsCheckCommand(&conn))
	conn.flags(cmd)
	return cmd
}

func newACLsListCommand(conn *connection) *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "list [USER…]", Aliases: []string{"ls"},
		Short: "List the ACLs, or those that bear on some users or resources",
		Args:  atLeast(0, "a user"),
		RunE: func(cmd *cobra.Command, users []string) error {
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				set, err := ask.ACLs(ctx, adm.raw)
				if err != nil {
					return err
				}
				var listed []acl.Entry
				for r := range bearingOn(set, f.resources()).All() {
					if len(users) == 0 || r.Principal == acl.Everybody || slices.ContainsFunc(users, func(u string) bool { return principalOf(u) == r.Principal }) {
						listed = append(listed, r.Entry)
					}
				}
				return printACLs(cmd.OutOrStdout(), listed, f.asJSON)
			})
		},
	}
	f.resourceFlags(cmd)
	return cmd
}

// bearingOn returns the ACLs that cover any of the resources; all if there are none.
func bearingOn(set acl.Set, resources []acl.Entry) (found acl.Set) {
	if len(resources) == 0 {
		return set
	}
	for _, e := range resources {
		for r := range set.Matching(acl.Filter{Type: e.Type, Pattern: acl.Match, Name: &e.Name, Operation: acl.Any, Permission: acl.Any}) {
			found = found.With(r.ID, r.Entry)
		}
	}
	return found
}

func newACLsAddCommand(conn *connection) *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "add USER", Aliases: []string{"create"},
		Short: "Allow or deny a user something",
		Example: `  samsa acls add alice --producer --topic orders
  samsa acls add bob --consumer --topic shop. --group shop. --prefix
  samsa acls add '*' --deny --operation delete --topic orders`,
		Args: exactly(1, "the user"),
		RunE: func(cmd *cobra.Command, users []string) error {
			entries, err := f.entries(users[0])
			if err != nil {
				return err
			}
			for _, e := range entries {
				if err := checkUseful(e); err != nil {
					return err
				}
			}
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				added, err := ask.AddACLs(ctx, adm.raw, entries)
				return errors.Join(err, f.tell(cmd, "added", added))
			})
		},
	}
	f.entryFlags(cmd)
	return cmd
}

func newACLsRemoveCommand(conn *connection) *cobra.Command {
	var f aclFlags
	var all, ifExists bool
	cmd := &cobra.Command{
		Use: "remove USER", Aliases: []string{"rm", "delete"},
		Short: "Remove what add with the same flags has added",
		Example: `  samsa acls remove alice --producer --topic orders
  samsa acls remove alice --all`,
		Args: exactly(1, "the user"),
		RunE: func(cmd *cobra.Command, users []string) error {
			filters, err := f.filters(users[0], all)
			if err != nil {
				return err
			}
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				removed, err := ask.RemoveACLs(ctx, adm.raw, filters)
				if err == nil && len(removed) == 0 && !ifExists {
					err = withHint(errors.New("there is no such ACL"), `"samsa acls list USER" shows those there are; mind --prefix, --deny and --host.`)
				}
				return errors.Join(err, f.tell(cmd, "removed", removed))
			})
		},
	}
	f.entryFlags(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "every ACL that names the user")
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "do not fail when there is no such ACL")
	return cmd
}

func (f *aclFlags) filters(user string, all bool) (filters []kmsg.DeleteACLsRequestFilter, err error) {
	if all {
		if len(f.resources())+len(f.operations) > 0 || f.producer || f.consumer || f.deny || f.prefix || f.host != acl.Wildcard {
			return nil, usagef("--all removes every ACL of the user, and takes no flags that choose some")
		}
		return []kmsg.DeleteACLsRequestFilter{{
			Principal: new(principalOf(user)), ResourceType: acl.Any, ResourcePatternType: acl.Any, Operation: acl.Any, PermissionType: acl.Any,
		}}, nil
	}
	entries, err := f.entries(user)
	for _, e := range entries {
		filters = append(filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: e.Type, ResourcePatternType: e.Pattern, ResourceName: &e.Name,
			Principal: &e.Principal, Host: &e.Host, Operation: e.Operation, PermissionType: e.Permission,
		})
	}
	return filters, err
}

func (f *aclFlags) tell(cmd *cobra.Command, done string, entries []acl.Entry) error {
	if f.asJSON {
		return printACLs(cmd.OutOrStdout(), entries, true)
	}
	for _, e := range entries {
		cmd.PrintErrln(done, printable(e.String()))
	}
	return nil
}

func printACLs(w io.Writer, entries []acl.Entry, asJSON bool) error {
	type listed struct {
		Principal    string `json:"principal"`
		Permission   string `json:"permission"`
		Operation    string `json:"operation"`
		ResourceType string `json:"resourceType"`
		Resource     string `json:"resource"`
		Pattern      string `json:"pattern"`
		Host         string `json:"host"`
	}
	out, tab := []listed{}, newTable("PRINCIPAL", "PERMISSION", "OPERATION", "TYPE", "RESOURCE", "PATTERN", "HOST")
	for _, e := range entries {
		out = append(out, listed{e.Principal, e.Permission.String(), acl.OperationName(e.Operation), e.Type.String(), e.Name, e.Pattern.String(), e.Host})
		tab.row(printable(e.Principal), e.Permission, acl.OperationName(e.Operation), e.Type, printable(e.Name), e.Pattern, printable(e.Host))
	}
	if asJSON {
		return printJSON(w, out)
	}
	return tab.write(w)
}

// printable quotes a name that could steer a terminal or pass for another.
func printable(name string) string {
	if name != strings.TrimSpace(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		return strconv.Quote(name)
	}
	return name
}
