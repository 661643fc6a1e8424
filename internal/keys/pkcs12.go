package keys

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"
)

// The library decrypts a store of exactly one key and its certificates, under one password. Java's stores hold any number
// of keys, which may have a password of their own. So a store is taken apart here, and the library gets each part in a
// store of the shape that it knows (see repack).

func (s store) decodePKCS12(data []byte, work *budget) (entries, error) {
	parts, err := takeApart(data, work)
	if errors.Is(err, errDamaged) {
		return entries{}, fmt.Errorf("%w; %s", err, convertStore)
	} else if err != nil {
		return entries{}, err
	}
	// This reads keytool's trust stores, and verifies the checksum of any other. Java skips that without a password.
	certs, err := pkcs12.DecodeTrustStore(data, s.password)
	switch {
	case err == nil:
		return entries{trusted: certs}, nil
	case s.password == "":
	case errors.Is(err, pkcs12.ErrIncorrectPassword):
		return entries{}, s.wrongPassword()
	case parts.checksum && strings.Contains(err.Error(), "MAC"):
		return entries{}, fmt.Errorf("%w; %s", err, convertStore)
	}
	for _, safe := range parts.certificates {
		more, err := s.decryptCertificates(safe)
		if err != nil {
			return entries{}, err
		}
		certs = append(certs, more...)
	}
	return s.pairUp(parts.keys, certs, work)
}

// pairUp finds each key its chain. An authority that is in a chain and is trusted, too, is in the store twice.
func (s store) pairUp(keys []bag, certs []*x509.Certificate, work *budget) (entries, error) {
	found := entries{trusted: slices.Clone(certs)}
	for _, b := range keys {
		read := s.decryptKey
		if b.Type.Equal(oidKeyBag) {
			read = parseKey
		}
		key, err := read(b.Value.Bytes, work)
		if err != nil {
			return entries{}, err
		}
		chain := chainOf(key, certs)
		pair, err := pairOf(key, chain)
		if err != nil {
			return entries{}, err
		}
		found.pairs = append(found.pairs, pair)
		for _, issuer := range chain[1:] {
			if at := slices.IndexFunc(found.trusted, issuer.Equal); at >= 0 {
				found.trusted = slices.Delete(found.trusted, at, at+1)
			}
		}
	}
	return found, nil
}

func (s store) decryptCertificates(safe content) ([]*x509.Certificate, error) {
	key, _, err := standIns()
	if err != nil {
		return nil, err
	}
	// With a key in front, the library refuses one that hides in the safe before it spends rounds on it (KEY-3).
	packed, err := repack(s.password, key, safe)
	if err != nil {
		return nil, err
	}
	_, first, others, err := pkcs12.DecodeChain(packed, s.password)
	if errors.Is(err, pkcs12.ErrDecryption) {
		return nil, s.wrongPassword()
	} else if err != nil {
		return nil, fmt.Errorf("%w; %s", err, convertStore)
	}
	return append([]*x509.Certificate{first}, others...), nil
}

// decryptKey reads encrypted PKCS#8, which is the same in PEM and in PKCS#12.
func (s store) decryptKey(der []byte, work *budget) (crypto.PrivateKey, error) {
	var encrypted struct{ Cipher, Key asn1.RawValue }
	if err := unmarshal(der, &encrypted); err != nil {
		return nil, err
	}
	if err := cmp.Or(work.payKey(der), work.payRounds(encrypted.Cipher.FullBytes)); err != nil {
		return nil, err
	}
	_, cert, err := standIns()
	if err != nil {
		return nil, err
	}
	safe, err := contentOf([]bag{{Type: oidEncryptedKeyBag, Value: explicit(der)}})
	if err != nil {
		return nil, err
	}
	password := cmp.Or(s.keyPassword, s.password)
	packed, err := repack(password, safe, cert)
	if err != nil {
		return nil, err
	}
	key, _, _, err := pkcs12.DecodeChain(packed, password)
	switch { // the library keeps only the text of these errors
	case err == nil:
		return key, nil
	case strings.Contains(err.Error(), "supported"):
		return nil, errors.New("its key is encrypted with a cipher that is not read here; " + convertKey)
	case strings.Contains(err.Error(), "x509:"):
		return nil, errKindOfKey
	}
	return nil, s.wrongKeyPassword()
}
