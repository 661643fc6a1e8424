package keys

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"errors"

	"software.sslmate.com/src/go-pkcs12"
)

var (
	oidData            = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidKeyBag          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidEncryptedKeyBag = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertificateBag  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidPBKDF2          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
	oidPBMAC1          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 14}
	oidHMACSHA256      = asn1.ObjectIdentifier{1, 2, 840, 113549, 2, 9}
)

// A PKCS#12 file is an envelope around safes, plain or encrypted, which hold bags with a key or a certificate each.
type (
	envelope struct {
		Version  int
		Safes    content
		Checksum asn1.RawValue `asn1:"optional"`
	}
	content struct {
		Type  asn1.ObjectIdentifier
		Value asn1.RawValue `asn1:"tag:0,explicit"`
	}
	bag           content // without its attributes
	encryptedSafe struct {
		Version int
		Content struct{ Type, Cipher asn1.RawValue }
	}
)

type parts struct {
	checksum     bool
	keys         []bag
	certificates []content // safes
}

// takeApart decrypts nothing, and pays for all but the keys.
func takeApart(data []byte, work *budget) (parts, error) {
	const maxSafes = 64
	var e envelope
	if unmarshal(data, &e) != nil || e.Version != 3 || !e.Safes.Type.Equal(oidData) {
		return parts{}, errDamaged
	}
	var safes []content
	if e.Safes.open(&safes) != nil || len(safes) > maxSafes {
		return parts{}, errDamaged
	}
	p := parts{checksum: len(e.Checksum.Bytes) > 0}
	for _, safe := range safes {
		if err := p.add(safe, work); err != nil {
			return parts{}, err
		}
	}
	return p, work.payRounds(e.Checksum.FullBytes)
}

func (p *parts) add(safe content, work *budget) error {
	if !safe.Type.Equal(oidData) {
		var encrypted encryptedSafe
		if err := unmarshal(safe.Value.Bytes, &encrypted); err != nil {
			return err
		}
		p.certificates = append(p.certificates, safe)
		return work.payRounds(encrypted.Content.Cipher.FullBytes)
	}
	var bags, certs []bag
	if err := safe.open(&bags); err != nil {
		return err
	}
	for _, b := range bags {
		if b.Type.Equal(oidCertificateBag) {
			certs = append(certs, b)
		} else if b.Type.Equal(oidKeyBag) || b.Type.Equal(oidEncryptedKeyBag) {
			p.keys = append(p.keys, b)
		}
	}
	if len(certs) == 0 {
		return nil
	}
	safe, err := contentOf(certs)
	p.certificates = append(p.certificates, safe)
	return err
}

// open reads content that is not encrypted.
func (c content) open(into any) error {
	var der []byte
	if err := unmarshal(c.Value.Bytes, &der); err != nil {
		return err
	}
	return unmarshal(der, into)
}

// contentOf is the opposite of open.
func contentOf(v any) (content, error) {
	der, err := asn1.Marshal(v)
	if err != nil {
		return content{}, err
	}
	der, err = asn1.Marshal(der)
	return content{oidData, explicit(der)}, err
}

func explicit(der []byte) asn1.RawValue {
	return asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Bytes: der}
}

// repack makes a store of safes. Its checksum (RFC 9579) guards nothing: the library takes no password without one.
func repack(password string, safes ...content) ([]byte, error) {
	type sequence = []any
	salt := make([]byte, 16)
	key, keyErr := pbkdf2.Key(sha256.New, password, salt, 1, sha256.Size)
	der, derErr := asn1.Marshal(safes)
	body, bodyErr := contentOf(safes)
	if err := errors.Join(keyErr, derErr, bodyErr); err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write(der)
	hash := sequence{oidHMACSHA256}
	scheme := sequence{oidPBMAC1, sequence{sequence{oidPBKDF2, sequence{salt, 1, sha256.Size, hash}}, hash}}
	return asn1.Marshal(sequence{3, body, sequence{sequence{scheme, mac.Sum(nil)}, salt}})
}

// standIns returns a safe with some key and one with some certificate, for the half that a repacked store lacks.
func standIns() (key, cert content, err error) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, private.Public(), private)
	if err != nil {
		return key, cert, err
	}
	data, err := pkcs12.Passwordless.Encode(private, &x509.Certificate{Raw: der}, nil, "")
	if err != nil {
		return key, cert, err
	}
	p, err := takeApart(data, newBudget())
	if err != nil {
		return key, cert, err
	}
	key, err = contentOf(p.keys)
	return key, p.certificates[0], err
}
