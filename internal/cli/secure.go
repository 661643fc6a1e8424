package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/node"
	"github.com/samsalog/samsa/internal/secured"
	"github.com/samsalog/samsa/vfs"
)

// secureOptions are the flags of secure, and those that serve has for --tls.
type secureOptions struct {
	user, passwordFile   string
	hosts                []string
	newPassword, allDirs bool
}

func (o *secureOptions) flags(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.user, "user", "u", "", "`NAME` of a user who may do everything")
	cmd.Flags().StringSliceVar(&o.hosts, "host", nil, "`NAME` or address by which clients reach the broker, for its certificate; may be repeated")
	passwordFileFlag(cmd, &o.passwordFile)
}

func newSecureCommand() *cobra.Command {
	o := secureOptions{allDirs: true} // it prints the command to serve them with
	cmd := &cobra.Command{
		Use:   "secure DIR…",
		Short: "Give a data directory keys, a first user and rights",
		Long: `Give a data directory, new or with data, a certificate authority, a key for the
broker and a user who may do everything, and print what clients need. From then
on "samsa serve" on it speaks TLS, asks for passwords and heeds ACLs.

Run it while the broker is stopped, as the account that runs the broker. Of several
directories, name all, first the one with the metadata. A second run adds only what
is missing. docs/security.md is the guide.`,
		Example: `  samsa secure ./samsa-data --user admin
  samsa secure /var/lib/samsa --user admin --host kafka.example
  samsa secure /var/lib/samsa --user admin --new-password`,
		Args: atLeast(1, "the data directory"),
		RunE: func(cmd *cobra.Command, dirs []string) error {
			doubted := doubts(samsa.Config{Dirs: dirs})
			dir, err := o.secure(cmd, node.Options{Dirs: dirs})
			if err != nil {
				return err
			}
			for _, doubt := range doubted {
				fact, _, _ := strings.Cut(doubt, ". If ") // the advice is for a running broker
				cmd.PrintErrln("warning:", fact)
			}
			start, address := "samsa serve", defaultBootstrap
			for _, path := range dirs {
				if path, err = filepath.Abs(path); err != nil {
					return err
				}
				start += " --dir " + shellWord(path)
			}
			if len(o.hosts) > 0 {
				address = net.JoinHostPort(o.hosts[0], "9092")
				start += " --listen :9092 --set " + shellWord("advertised.listeners="+secured.Listener+"://"+address)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "The broker\n  %s\n%s", start, clientAdvice(dir, o.user, address))
			return err
		},
	}
	o.flags(cmd)
	cmd.Flags().BoolVar(&o.newPassword, "new-password", false, "replace the user's password with a random one")
	return cmd
}

func (o *secureOptions) check() error {
	switch {
	case o.user == "" && (o.newPassword || o.passwordFile != ""):
		return usagef("say whose password it is with --user")
	case o.newPassword && o.passwordFile != "":
		return usagef("--new-password and --password-file contradict each other")
	case !regexp.MustCompile(`^[\w.@-]{0,100}$`).MatchString(o.user): // it goes into the name of a file
		return usagef("--user takes up to 100 of a-z, A-Z, 0-9, '.', '_', '@' and '-'")
	}
	name := regexp.MustCompile(`^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*$`)
	for _, host := range o.hosts {
		if ip := net.ParseIP(host); ip.IsUnspecified() || ip == nil && (len(host) > 253 || !name.MatchString(host)) {
			return usagef("--host %.80q is no name or address that a client could dial; write it in ASCII and without a port", host)
		}
	}
	return nil
}

func (o *secureOptions) secure(cmd *cobra.Command, of node.Options) (*secured.Dir, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	password, err := readPassword(cmd, o.passwordFile)
	if err != nil {
		return nil, err
	}
	if o.newPassword {
		password = rand.Text()
	}
	if err := hold(cmd.Context()); err != nil {
		return nil, err
	}
	dir, err := node.Secure(cmd.Context(), of, node.Securing{User: o.user, Password: password, Hosts: o.hosts, AllDirs: o.allDirs})
	switch {
	case errors.Is(err, node.ErrNoUser):
		return nil, usagef("name the first user with --user NAME")
	case errors.Is(err, vfs.ErrLocked):
		return nil, withHint(err, `Stop the broker first. "samsa users" and "samsa acls" work while it runs.`)
	case err != nil:
		return nil, fmt.Errorf("secure the directory: %w", err)
	}
	for _, file := range dir.Written {
		if of.Logger != nil {
			of.Logger.Info("wrote", "file", file)
		} else {
			cmd.PrintErrln("wrote", file)
		}
	}
	for _, warning := range dir.Warnings {
		if of.Logger != nil {
			of.Logger.Warn(warning)
		} else {
			cmd.PrintErrln("warning:", warning)
		}
	}
	return dir, nil
}
