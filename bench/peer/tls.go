package peer

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"time"
)

// tlsListener, among the settings of a start, is a listener beside the plain one.
const tlsListener = "listeners"

// StartWithTLS is Start with a second listener, for the peers that can have one.
func (l *Launcher) StartWithTLS(ctx context.Context, n Name, dir string, settings map[string]string) (*Running, error) {
	if !n.IsSamsa() && n != Kafka {
		return l.Start(ctx, n, dir, settings)
	}
	store := dir + ".pem"
	port, err := l.port()
	if err := errors.Join(err, writeKeyStore(store)); err != nil {
		return nil, err
	}
	addr := fmt.Sprintf("127.0.0.1:%d", port)
	all := map[string]string{tlsListener: "SSL://" + addr, "ssl.keystore.type": "PEM", "ssl.keystore.location": store}
	maps.Copy(all, settings)
	r, err := l.Start(ctx, n, dir, all)
	if err == nil {
		r.TLSAddr, r.Certificate = addr, store
	} else if n == Before {
		return l.Start(ctx, n, dir, settings) // a revision without TLS
	}
	return r, err
}

// writeKeyStore makes a key and a certificate for the loopback address that is signed by it.
func writeKeyStore(path string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "bench"}, IPAddresses: []net.IP{{127, 0, 0, 1}}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(0, 0, 7)}
	certificate, signErr := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(signErr, err); err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	return os.WriteFile(path, append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})...), 0o600)
}
