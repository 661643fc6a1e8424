package keys

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// renewal says how far new keys may differ from those that clients know the listener by (KIP-978).
type renewal struct{ otherSubject, otherNames bool }

func renewalOf(settings Settings) renewal {
	return renewal{
		otherSubject: strings.EqualFold(settings("ssl.allow.dn.changes"), "true"),
		otherNames:   strings.EqualFold(settings("ssl.allow.san.changes"), "true"),
	}
}

func (r renewal) check(old, next *tls.Config) error {
	switch {
	case old.ClientCAs == nil && next.ClientCAs != nil:
		return errors.New("a listener that began without a trust store gets one only by a restart")
	case old.ClientCAs != nil && next.ClientCAs == nil && next.ClientAuth != tls.NoClientCert:
		return errors.New("without its trust store the listener would trust every public authority")
	case r.otherSubject && r.otherNames:
		return nil
	case len(old.Certificates) != len(next.Certificates):
		return fmt.Errorf("the new key store has %d keys, the old one %d: that needs a restart", len(next.Certificates), len(old.Certificates))
	}
	for i, pair := range old.Certificates {
		if err := r.checkCertificate(pair.Leaf, next.Certificates[i].Leaf); err != nil {
			return err
		}
	}
	return nil
}

func (r renewal) checkCertificate(old, next *x509.Certificate) error {
	was, oldErr := distinguishedName(old.RawSubject)
	is, nextErr := distinguishedName(next.RawSubject)
	if err := errors.Join(oldErr, nextErr); err != nil {
		return err
	}
	if !r.otherSubject && !strings.EqualFold(was, is) {
		return fmt.Errorf("the new certificate is for %.200q, the old one for %.200q: that needs a restart, or ssl.allow.dn.changes", is, was)
	}
	names := alternativeNames(next)
	for _, name := range alternativeNames(old) {
		if !r.otherNames && !slices.Contains(names, name) {
			return fmt.Errorf("the new certificate lacks the name %.200q: that needs a restart, or ssl.allow.san.changes", name)
		}
	}
	return nil
}

func alternativeNames(cert *x509.Certificate) []string {
	names := slices.Concat(cert.DNSNames, cert.EmailAddresses)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	for _, uri := range cert.URIs {
		names = append(names, uri.String())
	}
	return names
}
