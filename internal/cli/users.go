package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
)

func newUsersCommand() *cobra.Command {
	var conn connection
	cmd := parentCommand("users", "List, add and remove users, change passwords", `List, add and remove users, change passwords.

These are the users of SCRAM, whom the cluster keeps itself. What they may do is
a matter of "samsa acls".`,
		newUsersListCommand(&conn), newUsersAddCommand(&conn), newUsersPasswordCommand(&conn), newUsersRemoveCommand(&conn))
	conn.flags(cmd)
	return cmd
}

func newUsersListCommand(conn *connection) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"},
		Short: "List the users",
		Args:  exactly(0, ""),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return conn.withUsers(cmd.Context(), func(_ context.Context, _ *admin, users kadm.DescribedUserSCRAMs) error {
				type listed struct {
					User       string `json:"user"`
					Mechanism  string `json:"mechanism"`
					Iterations int32  `json:"iterations"`
				}
				out, tab := []listed{}, newTable("USER", "MECHANISM", "ITERATIONS")
				for _, u := range users.Sorted() {
					for _, c := range u.CredInfos {
						out = append(out, listed{u.User, c.Mechanism.String(), c.Iterations})
						tab.row(printable(u.User), c.Mechanism, c.Iterations)
					}
				}
				if asJSON {
					return printJSON(cmd.OutOrStdout(), out)
				}
				return tab.write(cmd.OutOrStdout())
			})
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func newUsersRemoveCommand(conn *connection) *cobra.Command {
	var ifExists bool
	cmd := &cobra.Command{
		Use: "remove USER…", Aliases: []string{"rm", "delete"},
		Short: "Remove users",
		Long: `Remove users. Their open connections and their ACLs stay: to shut somebody out
at once, run "samsa acls remove USER --all" too.`,
		Args: atLeast(1, "the user to remove"),
		RunE: func(cmd *cobra.Command, names []string) error {
			return conn.withUsers(cmd.Context(), func(ctx context.Context, adm *admin, users kadm.DescribedUserSCRAMs) error {
				return eachName(cmd, "user", slices.Compact(slices.Sorted(slices.Values(names))), func(name string) (string, error) {
					if _, known := users[name]; !known && ifExists {
						return "missing", nil
					} else if !known {
						return "", noSuchUser(name, users)
					}
					for _, c := range users[name].CredInfos {
						if err := adm.alterUser(ctx, []kadm.DeleteSCRAM{{User: name, Mechanism: c.Mechanism}}, nil); err != nil {
							return "", fmt.Errorf("user %s was not removed: %w", name, err)
						}
					}
					cmd.PrintErrln("removed user", name)
					return "removed", nil
				})
			})
		},
	}
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "do not fail when there is no such user")
	outcomeFlag(cmd)
	return cmd
}

func noSuchUser(name string, users kadm.DescribedUserSCRAMs) error {
	return fmt.Errorf("there is no user %s%s", name, didYouMean(name, slices.Sorted(maps.Keys(users))))
}

// withUsers is admin, with the users that there are.
func (c *connection) withUsers(ctx context.Context, f func(context.Context, *admin, kadm.DescribedUserSCRAMs) error) error {
	return c.admin(ctx, func(ctx context.Context, adm *admin) error {
		users, err := adm.DescribeUserSCRAMs(ctx)
		if err != nil {
			return fmt.Errorf("list users: %w", err)
		}
		return f(ctx, adm, users)
	})
}

// alterUser makes one change: a request may name a user only once.
func (a *admin) alterUser(ctx context.Context, remove []kadm.DeleteSCRAM, set []kadm.UpsertSCRAM) error {
	altered, err := a.AlterUserSCRAMs(ctx, remove, set)
	for _, r := range altered {
		if r.Err != nil {
			return codeError(r.Err, r.ErrMessage)
		}
	}
	return err
}
