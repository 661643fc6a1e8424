package load

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
)

// dial connects to a broker, with TLS if the job has a certificate to trust.
func (j Job) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if j.Trust == "" {
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	text, err := os.ReadFile(j.Trust)
	if err != nil {
		return nil, err
	}
	d := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool()}}
	d.Config.RootCAs.AppendCertsFromPEM(text)
	return d.DialContext(ctx, network, addr)
}
