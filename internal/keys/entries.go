package keys

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
)

// maxChain is the longest chain of certificates that Java takes from a peer.
const maxChain = 10

// entries are what a store holds. Of a key's chain, Java trusts the first certificate only, unless the store is PEM.
type entries struct {
	pairs   []tls.Certificate
	trusted []*x509.Certificate
}

func pairOf(key crypto.PrivateKey, chain []*x509.Certificate) (tls.Certificate, error) {
	if len(chain) == 0 || !certifies(chain[0], key) {
		return tls.Certificate{}, errors.New("it holds a private key, but not the certificate of that key")
	}
	pair := tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, cert := range chain {
		pair.Certificate = append(pair.Certificate, cert.Raw)
	}
	return pair, nil
}

func certifies(cert *x509.Certificate, key crypto.PrivateKey) bool {
	signer, signs := key.(crypto.Signer)
	public, known := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return signs && known && public.Equal(signer.Public())
}

// chainOf picks the chain of a key from certificates in any order.
func chainOf(key crypto.PrivateKey, certs []*x509.Certificate) (chain []*x509.Certificate) {
	at := slices.IndexFunc(certs, func(c *x509.Certificate) bool { return certifies(c, key) })
	for at >= 0 && len(chain) < maxChain && !slices.ContainsFunc(chain, certs[at].Equal) {
		last := certs[at]
		chain = append(chain, last)
		at = slices.IndexFunc(certs, func(c *x509.Certificate) bool { return issued(c, last) })
	}
	return chain
}

func issued(issuer, cert *x509.Certificate) bool {
	if len(issuer.SubjectKeyId) > 0 && len(cert.AuthorityKeyId) > 0 {
		return bytes.Equal(issuer.SubjectKeyId, cert.AuthorityKeyId)
	}
	return bytes.Equal(issuer.RawSubject, cert.RawIssuer)
}
