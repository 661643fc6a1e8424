package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/samsalog/samsa/internal/secured"
	"github.com/samsalog/samsa/internal/textfile"
)

const aboutPasswords = `

The password is random and is printed, unless --password-file gives one or --save
keeps it. No flag takes a password itself: others could read the command line.`

// passwordOptions are the flags of the commands that set a password.
type passwordOptions struct {
	conn       *connection
	file, save string
	asJSON     bool
}

func (o *passwordOptions) flags(cmd *cobra.Command) {
	passwordFileFlag(cmd, &o.file)
	cmd.Flags().StringVar(&o.save, "save", "", "write the user's client settings to this new `FILE`, for --command-config and Java")
	cmd.Flags().BoolVar(&o.asJSON, "json", false, "print JSON")
}

func passwordFileFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVar(file, "password-file", "", "`FILE` that holds the password; - is standard input")
}

func newUsersAddCommand(conn *connection) *cobra.Command {
	o := passwordOptions{conn: conn}
	var iterations int32
	var ifNotExists bool
	cmd := &cobra.Command{
		Use: "add USER", Aliases: []string{"create"},
		Short: "Add a user",
		Long:  "Add a user who can log in by SCRAM-SHA-256 and SCRAM-SHA-512." + aboutPasswords,
		Example: `  samsa users add alice --save alice.properties
  samsa users add bob --password-file /run/secrets/bob`,
		Args: exactly(1, "the user to add"),
		RunE: func(cmd *cobra.Command, names []string) error {
			name := names[0]
			if name == "*" || strings.HasPrefix(name, "User:") || strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' }) {
				return usagef(`%q cannot be a user: a name is printable ASCII, not *, and comes without "User:"`, name)
			}
			return o.run(cmd, name, "added", func(users kadm.DescribedUserSCRAMs) ([]kadm.CredInfo, error) {
				if _, known := users[name]; known && ifNotExists {
					return nil, nil
				} else if known {
					return nil, withHint(fmt.Errorf("user %s exists already", name), `"samsa users password" changes the password.`)
				}
				return []kadm.CredInfo{{Mechanism: kadm.ScramSha256, Iterations: iterations}, {Mechanism: kadm.ScramSha512, Iterations: iterations}}, nil
			})
		},
	}
	o.flags(cmd)
	cmd.Flags().Int32Var(&iterations, "iterations", 4096, "`number` of times that the password is hashed, from 4096 to 16384")
	cmd.Flags().BoolVar(&ifNotExists, "if-not-exists", false, "do not fail, and change nothing, when the user exists")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if iterations < 4096 || iterations > 16384 {
			return usagef("--iterations is from 4096 to 16384")
		}
		return nil
	}
	return cmd
}

func newUsersPasswordCommand(conn *connection) *cobra.Command {
	o := passwordOptions{conn: conn}
	cmd := &cobra.Command{
		Use: "password USER", Aliases: []string{"passwd"},
		Short: "Give a user a new password",
		Long:  "Give a user a new password. Open connections stay." + aboutPasswords,
		Args:  exactly(1, "the user"),
		RunE: func(cmd *cobra.Command, names []string) error {
			return o.run(cmd, names[0], "changed", func(users kadm.DescribedUserSCRAMs) ([]kadm.CredInfo, error) {
				if user, known := users[names[0]]; known {
					return user.CredInfos, nil
				}
				return nil, noSuchUser(names[0], users)
			})
		},
	}
	o.flags(cmd)
	return cmd
}

// run sets the password of the credentials that choose returns.
func (o *passwordOptions) run(cmd *cobra.Command, name, done string, choose func(kadm.DescribedUserSCRAMs) ([]kadm.CredInfo, error)) error {
	password, err := readPassword(cmd, o.file)
	if err != nil {
		return err
	}
	password = cmp.Or(password, rand.Text())
	return o.conn.withUsers(cmd.Context(), func(ctx context.Context, adm *admin, users kadm.DescribedUserSCRAMs) error {
		credentials, err := choose(users)
		if err != nil {
			return err
		}
		if len(credentials) == 0 {
			return o.tell(cmd, name, "kept", "")
		}
		// The file comes first: a random password that cannot be saved would lock its user out.
		if err := o.saveSettings(name, password, credentials); err != nil {
			return fmt.Errorf("--save: %w", err)
		}
		for i, c := range credentials {
			err := adm.alterUser(ctx, nil, []kadm.UpsertSCRAM{{User: name, Mechanism: c.Mechanism, Iterations: c.Iterations, Password: password}})
			if err != nil && i == 0 && o.save != "" {
				err = errors.Join(err, os.Remove(o.save))
			}
			if err != nil {
				return fmt.Errorf("user %s was not %s for %s: %w", name, done, c.Mechanism, err)
			}
		}
		if o.file != "" || o.save != "" {
			password = ""
		}
		return o.tell(cmd, name, done, password)
	})
}

func (o *passwordOptions) tell(cmd *cobra.Command, name, done, password string) (err error) {
	if o.asJSON {
		return printJSON(cmd.OutOrStdout(), struct {
			User     string `json:"user"`
			Result   string `json:"result"`
			Password string `json:"password,omitempty"`
		}{name, done, password})
	}
	if cmd.PrintErrln(done, "user", name); password != "" {
		_, err = fmt.Fprintln(cmd.OutOrStdout(), password)
	}
	return err
}

// saveSettings hands on how this command trusts the broker, and nothing of how it logs in.
func (o *passwordOptions) saveSettings(name, password string, credentials []kadm.CredInfo) error {
	if o.save == "" {
		return nil
	}
	own := o.conn.settings
	props := map[string]string{"security.protocol": "SASL_" + strings.TrimPrefix(own.Protocol(), "SASL_"), "sasl.jaas.config": secured.JAAS(name, password)}
	for _, c := range credentials {
		if props["sasl.mechanism"] = c.Mechanism.String(); c.Mechanism.String() == own.Get("sasl.mechanism") {
			break
		}
	}
	for key, value := range own {
		if strings.HasPrefix(key, "ssl.truststore.") || key == "ssl.endpoint.identification.algorithm" || key == "bootstrap.servers" {
			props[key] = value
		}
	}
	f, err := os.OpenFile(o.save, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(secured.Properties(props))
	return errors.Join(err, f.Close())
}

// readPassword returns the one line of a file; "" if none is named.
func readPassword(cmd *cobra.Command, file string) (password string, err error) {
	const longest = 1024
	switch {
	case file == "":
		return "", nil
	case file == "-" && isTerminal(cmd.InOrStdin()):
		return "", usagef("a password that is typed here would be shown: pipe it in, or name a file")
	case file == "-":
		password, err = textfile.Text(cmd.InOrStdin(), longest)
	default:
		var f *os.File
		if f, err = os.Open(file); err == nil {
			password, err = textfile.Text(f, longest)
			err = errors.Join(err, f.Close())
		}
	}
	if password = strings.TrimRight(password, "\n"); err == nil && (password == "" || strings.ContainsFunc(password, unicode.IsControl)) {
		err = errors.New("a password is one line of text, and not empty")
	}
	if err != nil {
		return "", fmt.Errorf("--password-file: %w", err)
	}
	if password != strings.TrimSpace(password) {
		cmd.PrintErrln("warning: the password begins or ends with a blank, which counts as a part of it")
	}
	return password, nil
}
