package cli

import (
	"io"
	"net"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/node"
)

func (o *serveOptions) checkTLS() error {
	switch s := o.securing; {
	case !o.tls && (s.user != "" || s.passwordFile != "" || len(s.hosts) > 0):
		return usagef("--user, --host and --password-file belong to --tls")
	case o.tls && o.readOnly:
		return usagef("--tls writes to the directory, and --read-only does not; one that is secured stays so without --tls")
	case o.tls:
		return s.check()
	}
	return nil
}

func (o *serveOptions) nodeOptions(c samsa.Config) node.Options {
	return node.Options{Dirs: c.Dirs, Listen: c.Listen, Properties: c.Properties, Logger: c.Logger, ReadOnly: c.ReadOnly, Securing: o.tls}
}

// secure does what --tls asks for. If that made anything, advise tells how clients get in at the address that was bound.
func (o *serveOptions) secure(cmd *cobra.Command, c samsa.Config) (advise func(address string), err error) {
	if !o.tls {
		return func(string) {}, nil
	}
	dir, err := o.securing.secure(cmd, o.nodeOptions(c))
	return func(address string) {
		if _, port, err := net.SplitHostPort(address); err == nil && len(dir.Written) > 0 {
			advice := clientAdvice(dir, o.securing.user, net.JoinHostPort(dir.Host, port))
			if _, err := io.WriteString(cmd.OutOrStdout(), advice); err != nil {
				c.Logger.Warn("the settings for clients were not printed", "error", err)
			}
		}
	}, err
}
