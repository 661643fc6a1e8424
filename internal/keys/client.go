package keys

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
)

// Client holds the keys and the trust of the side that dials. Without a trust store it trusts what the host does.
type Client struct {
	// AnyHost takes a trusted certificate for whatever name, as an empty ssl.endpoint.identification.algorithm does.
	AnyHost bool
	config  *tls.Config
}

// OpenClient reads a client's settings and stores.
func OpenClient(settings Settings) (*Client, error) {
	config, err := baseConfig(settings)
	if err != nil {
		return nil, err
	}
	if config.Certificates, config.RootCAs, err = storesOf(settings).read().open(); err != nil {
		return nil, err
	}
	return &Client{config: config}, nil
}

// Config returns what tls.Client takes for a connection to host, a name or an address.
func (c *Client) Config(host string) *tls.Config {
	config := c.config.Clone()
	config.ServerName = host
	config.InsecureSkipVerify = true // verify does it, with Java's rules for names
	config.VerifyConnection = func(state tls.ConnectionState) error {
		return cmp.Or(checkSuite(config, state), c.verify(state.PeerCertificates, host))
	}
	return config
}

func (c *Client) verify(chain []*x509.Certificate, host string) error {
	issuers := x509.NewCertPool()
	for _, cert := range chain[1:] {
		issuers.AddCert(cert)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: c.config.RootCAs, Intermediates: issuers}); err != nil || c.AnyHost {
		return err
	}
	named := *chain[0]
	if len(named.DNSNames) == 0 {
		named.DNSNames = []string{named.Subject.CommonName} // Java still takes it for the host's name
	}
	return named.VerifyHostname(host)
}
