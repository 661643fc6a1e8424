package cli

import (
	"context"
	"errors"
	"io"
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/internal/config"
)

var errDenied = errors.New("denied")

func newACLsCheckCommand(conn *connection) *cobra.Command {
	var f aclFlags
	var settings string
	cmd := &cobra.Command{
		Use:   "check USER",
		Short: "Tell whether a user may do something, and by which rule",
		Long: `Tell whether a user may do something, and by which rule. The exit status is 3
if anything is denied.

No broker tells its super.users and allow.everyone.if.no.acl.found: they count
only if --config names its settings. Without --host, only ACLs for every host do.`,
		Example: `  samsa acls check alice --operation write --topic orders
  samsa acls check bob --consumer --topic orders --group billing --host 10.0.0.7`,
		Args: exactly(1, "the user"),
		RunE: func(cmd *cobra.Command, users []string) error {
			ip, err := netip.ParseAddr(f.host)
			if err != nil && f.host != "" {
				return usagef("--host %q is no IP address", f.host)
			}
			asked, err := f.entries(users[0])
			if err != nil {
				return err
			}
			policy, err := policyIn(settings)
			if err != nil {
				return err
			}
			return conn.admin(cmd.Context(), func(ctx context.Context, adm *admin) error {
				set, err := ask.ACLs(ctx, adm.raw)
				if err != nil {
					return err
				}
				return printDecisions(cmd.OutOrStdout(), spelledOut(asked), f.asJSON, func(e acl.Entry) acl.Decision {
					return policy.Decide(set, acl.NewWho(e.Principal, ip), e.Operation, e.Type, e.Name)
				})
			})
		},
	}
	f.operationFlags(cmd)
	cmd.Flags().StringVar(&f.host, "host", "", "`ADDRESS` that the user comes from")
	cmd.Flags().StringVarP(&settings, "config", "c", "", "`FILE` with the broker's settings")
	return cmd
}

// spelledOut asks for each operation in place of ALL, since one of them may be denied.
func spelledOut(asked []acl.Entry) (each []acl.Entry) {
	for _, e := range asked {
		if e.Operation != acl.All {
			each = append(each, e)
			continue
		}
		for _, e.Operation = range acl.OperationsOn(e.Type) {
			each = append(each, e)
		}
	}
	return each
}

func policyIn(file string) (acl.Policy, error) {
	if file == "" {
		return acl.Policy{}, nil
	}
	props, err := readProperties(file)
	if err != nil {
		return acl.Policy{}, err
	}
	const everyone = "allow.everyone.if.no.acl.found"
	static, _, err := config.Load(map[string]string{"node.id": "1", "super.users": props["super.users"], everyone: props[everyone]})
	if err != nil {
		return acl.Policy{}, err
	}
	return acl.Policy{SuperUsers: static.SuperUsers(), AllowIfNoACL: static.AllowEveryone()}, nil
}

func printDecisions(w io.Writer, asked []acl.Entry, asJSON bool, decide func(acl.Entry) acl.Decision) (denied error) {
	type decided struct {
		Operation    string `json:"operation"`
		ResourceType string `json:"resourceType"`
		Resource     string `json:"resource"`
		Allowed      bool   `json:"allowed"`
		Rule         string `json:"rule"`
	}
	out, tab := []decided{}, newTable("OPERATION", "TYPE", "RESOURCE", "ANSWER", "RULE")
	for _, e := range asked {
		d, answer := decide(e), "allowed"
		if !d.Allowed {
			answer, denied = "denied", withHint(errDenied, "Super users and allow.everyone.if.no.acl.found count only with --config, ACLs for one host only with --host.")
		}
		out = append(out, decided{acl.OperationName(e.Operation), e.Type.String(), e.Name, d.Allowed, d.Rule()})
		tab.row(acl.OperationName(e.Operation), e.Type, printable(e.Name), answer, printable(d.Rule()))
	}
	if asJSON {
		return errors.Join(printJSON(w, out), denied)
	}
	return errors.Join(tab.write(w), denied)
}
