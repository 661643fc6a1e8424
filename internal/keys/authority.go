package keys

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"
)

// Pair is a private key with its certificate, as a small installation makes them for itself.
type Pair struct{ tls.Certificate }

// NewAuthority makes a pair that signs others for twenty years.
func NewAuthority(now time.Time) (Pair, error) {
	return newPair(nil, now, &x509.Certificate{
		// A client that trusts two installations tells their authorities apart by name.
		Subject:  pkix.Name{CommonName: "Samsa authority " + rand.Text()[:8]},
		NotAfter: now.AddDate(20, 0, 0),
		KeyUsage: x509.KeyUsageCertSign,
		IsCA:     true, MaxPathLenZero: true,
	})
}

// Issue makes a pair for name, good for these host names and addresses for as long as the authority p is.
func (p Pair) Issue(name string, hosts []string, now time.Time) (Pair, error) {
	cert := &x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		NotAfter:    p.Leaf.NotAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			cert.IPAddresses = append(cert.IPAddresses, ip)
		} else {
			cert.DNSNames = append(cert.DNSNames, host)
		}
	}
	return newPair(&p, now, cert)
}

func newPair(issuer *Pair, now time.Time, cert *x509.Certificate) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, err
	}
	cert.NotBefore = now.AddDate(0, 0, -1) // clients' clocks may lag
	cert.BasicConstraintsValid = true
	if issuer == nil {
		issuer = &Pair{tls.Certificate{Leaf: cert, PrivateKey: key}}
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, issuer.Leaf, key.Public(), issuer.PrivateKey)
	if err != nil {
		return Pair{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return Pair{tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}}, err
}

// ParsePair reads what KeyStore wrote.
func ParsePair(data []byte) (Pair, error) {
	pair, err := tls.X509KeyPair(data, data)
	return Pair{pair}, err
}

// KeyStore returns the key and the certificate as PEM.
func (p Pair) KeyStore() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(p.PrivateKey)
	return append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), p.TrustStore()...), err
}

// TrustStore returns the certificate alone as PEM.
func (p Pair) TrustStore() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Leaf.Raw})
}

// Hosts returns the names and addresses that the certificate is good for.
func (p Pair) Hosts() []string { return alternativeNames(p.Leaf) }
