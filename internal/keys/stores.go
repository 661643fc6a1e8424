package keys

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// maxStoreSize is some twenty times the list of all public authorities.
const maxStoreSize = 4 << 20

// store is what the settings say of a key store or a trust store.
type store struct {
	name                  string // "ssl.keystore" or "ssl.truststore"
	kind, path            string
	password, keyPassword string
	inline                string // PEM in the settings themselves
}

// stores are the settings that may change while a listener runs.
type stores struct{ key, trust store }

func storesOf(settings Settings) stores {
	of := func(name, inline string) store {
		return store{
			name:     name,
			kind:     strings.ToUpper(cmp.Or(settings(name+".type"), "JKS")),
			path:     settings(name + ".location"),
			password: settings(name + ".password"),
			inline:   inline,
		}
	}
	key := of("ssl.keystore", settings("ssl.keystore.key")+settings("ssl.keystore.certificate.chain"))
	key.keyPassword = settings("ssl.key.password")
	return stores{key, of("ssl.truststore", settings("ssl.truststore.certificates"))}
}

func (s store) given() bool { return s.path != "" || s.inline != "" }

// check refuses the combinations that Kafka refuses.
func (s store) check() error {
	switch {
	case !s.given() && s.password != "":
		return fmt.Errorf("%[1]s.password is set, but %[1]s.location is not", s.name)
	case !s.given():
		return nil
	case !slices.Contains([]string{"PEM", "PKCS12", "JKS"}, s.kind):
		return fmt.Errorf("%s.type is %.40q, not PEM, PKCS12 or JKS; %s", s.name, s.kind, convertStore)
	case s.path != "" && s.inline != "":
		return fmt.Errorf("%s.location is set, and so is PEM text in its place: keep one of them", s.name)
	case s.kind == "PEM" && s.password != "":
		return fmt.Errorf("%s.password is set, but PEM has none; that of an encrypted key is ssl.key.password", s.name)
	case strings.Contains(s.path, pemBegin):
		return fmt.Errorf("%s.location holds PEM text, not the name of a file", s.name)
	}
	return nil
}

func (s store) read() ([]byte, error) {
	if err := s.check(); err != nil || s.path == "" {
		return []byte(s.inline), err
	}
	data, err := readFile(s.path)
	if err != nil {
		return nil, fmt.Errorf("%s.location: %w", s.name, err)
	}
	return data, nil
}

func readFile(path string) ([]byte, error) {
	// Opening a named pipe would wait for ever.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, maxStoreSize+1))
	return data, errors.Join(err, f.Close())
}

// blame says which store an error is about.
func (s store) blame(err error) error {
	if s.path == "" {
		return fmt.Errorf("the text in %s.*: %w", s.name, err)
	}
	return fmt.Errorf("%s.location %s: %w", s.name, s.path, err)
}

// decode tells JKS from PKCS#12 by content, as Java does.
func (s store) decode(data []byte, work *budget) (entries, error) {
	isJKS := bytes.HasPrefix(data, []byte("\xfe\xed\xfe\xed"))
	isPKCS12 := len(data) > 1 && data[0] == 0x30 && data[1] >= 0x80 // a long ASN.1 sequence
	switch {
	case len(data) == 0:
		return entries{}, errors.New("it is empty")
	case len(data) > maxStoreSize:
		return entries{}, fmt.Errorf("it is larger than %d MiB", maxStoreSize>>20)
	case s.kind == "PEM" && (isJKS || isPKCS12):
		return entries{}, fmt.Errorf("%s.type is PEM, but this is binary: JKS, PKCS12 or DER", s.name)
	case s.kind == "PEM":
		return s.decodePEM(data, work)
	case isJKS:
		return s.decodeJKS(data, work)
	case isPKCS12:
		return s.decodePKCS12(data, work)
	case bytes.Contains(data, []byte(pemBegin)):
		return entries{}, fmt.Errorf("it is PEM, which needs %s.type=PEM", s.name)
	}
	return entries{}, errors.New("it is neither JKS nor PKCS12; " + convertStore)
}

const convertStore = "to convert a store: keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12"

func (s store) forTrust() bool { return s.name == "ssl.truststore" }

func (s store) wrongPassword() error {
	if s.password == "" {
		return fmt.Errorf("it needs %s.password", s.name)
	}
	return fmt.Errorf("%s.password is wrong, or the file is damaged", s.name)
}

func (s store) wrongKeyPassword() error {
	if s.keyPassword == "" {
		return errors.New("its key has a password of its own, and ssl.key.password is not set")
	}
	return errors.New("ssl.key.password is wrong, or the key is damaged")
}

type digest [2][sha256.Size]byte

// contents are the bytes of both stores at one moment, or why they could not be read.
type contents struct {
	stores
	keyData, trustData []byte
	digest             digest // zero after an error
	err                error
}

func (s stores) read() contents {
	key, keyErr := s.key.read()
	trust, trustErr := s.trust.read()
	if err := cmp.Or(keyErr, trustErr); err != nil {
		return contents{stores: s, err: err}
	}
	return contents{stores: s, keyData: key, trustData: trust, digest: digest{sha256.Sum256(key), sha256.Sum256(trust)}}
}

// open returns nil for a store that is not given.
func (c contents) open() (pairs []tls.Certificate, trust *x509.CertPool, err error) {
	if c.err != nil {
		return nil, nil, c.err
	}
	if c.key.given() {
		found, err := c.key.decode(c.keyData, newBudget())
		if pairs = found.pairs; err != nil || len(pairs) == 0 {
			return nil, nil, c.key.blame(cmp.Or(err, errors.New("it holds no private key")))
		}
	}
	if c.trust.given() {
		found, err := c.trust.decode(c.trustData, newBudget())
		if err != nil || len(found.trusted) == 0 {
			return nil, nil, c.trust.blame(cmp.Or(err, errors.New("it holds no certificate")))
		}
		trust = x509.NewCertPool()
		for _, cert := range found.trusted {
			trust.AddCert(cert)
		}
	}
	return pairs, trust, nil
}
