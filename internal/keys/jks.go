package keys

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
)

func (s store) decodeJKS(data []byte, work *budget) (found entries, err error) {
	jks, err := s.loadJKS(data)
	if err != nil {
		return entries{}, err
	}
	for _, alias := range jks.Aliases() {
		chain, err := jksChain(jks, alias)
		if err != nil {
			return entries{}, fmt.Errorf("entry %.80q: %w", alias, err)
		}
		if len(chain) > 0 {
			found.trusted = append(found.trusted, chain[0])
		}
		if jks.IsPrivateKeyEntry(alias) && !s.forTrust() {
			pair, err := s.jksPair(jks, alias, chain, work)
			if err != nil {
				return entries{}, fmt.Errorf("entry %.80q: %w", alias, err)
			}
			found.pairs = append(found.pairs, pair)
		}
	}
	return found, nil
}

func (s store) loadJKS(data []byte) (keystore.KeyStore, error) {
	jks := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if strings.ContainsFunc(s.password+s.keyPassword, func(r rune) bool { return r > unicode.MaxLatin1 }) {
		return jks, errors.New("passwords of JKS stores are read only if they are in ISO 8859-1; " + convertStore)
	}
	err := jks.Load(bytes.NewReader(data), latin1(s.password))
	switch {
	case err == nil:
		return jks, nil
	case !strings.Contains(err.Error(), "invalid digest"): // the library has no value for this error
		return jks, errors.New("it is cut short or damaged")
	case s.forTrust() && s.password == "":
		// The password only guards the checksum at the end, which Java skips without one.
		return jks, nil
	}
	return jks, s.wrongPassword()
}

func jksChain(jks keystore.KeyStore, alias string) ([]*x509.Certificate, error) {
	if entry, err := jks.GetTrustedCertificateEntry(alias); err == nil {
		return x509.ParseCertificates(entry.Certificate.Content)
	}
	chain, err := jks.GetPrivateKeyEntryCertificateChain(alias)
	if err != nil {
		return nil, err
	}
	var der []byte
	for _, cert := range chain {
		der = append(der, cert.Content...)
	}
	return x509.ParseCertificates(der)
}

func (s store) jksPair(jks keystore.KeyStore, alias string, chain []*x509.Certificate, work *budget) (tls.Certificate, error) {
	entry, err := jks.GetPrivateKeyEntry(alias, latin1(cmp.Or(s.keyPassword, s.password)))
	if err != nil {
		return tls.Certificate{}, s.wrongKeyPassword()
	}
	key, err := parseKey(entry.PrivateKey, work)
	if err != nil {
		return tls.Certificate{}, err
	}
	return pairOf(key, chain)
}

// latin1 has a byte for each character, which the library widens to one of Java's.
func latin1(password string) (b []byte) {
	for _, r := range password {
		b = append(b, byte(r))
	}
	return b
}
