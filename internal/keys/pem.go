package keys

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/samsalog/samsa/internal/textfile"
)

const (
	pemBegin   = "-----BEGIN"
	convertKey = "to convert a key: openssl pkcs8 -topk8 -v2 aes256 -in OLD -out NEW"
)

func (s store) decodePEM(data []byte, work *budget) (entries, error) {
	blocks, err := pemBlocks(data)
	if err != nil {
		return entries{}, err
	}
	var key crypto.PrivateKey
	var certs []*x509.Certificate
	for _, block := range blocks {
		switch {
		case strings.HasSuffix(block.Type, "CERTIFICATE"):
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return entries{}, fmt.Errorf("certificate %d: %w", len(certs)+1, err)
			}
			certs = append(certs, cert)
		case !strings.HasSuffix(block.Type, "PRIVATE KEY") || s.forTrust():
		case key != nil:
			return entries{}, errors.New("it holds more than one private key")
		default:
			if key, err = s.pemKey(block, work); err != nil {
				return entries{}, err
			}
		}
	}
	if key == nil {
		return entries{trusted: certs}, nil
	}
	if len(certs) > 0 && !certifies(certs[0], key) {
		certs = chainOf(key, certs)
	}
	pair, err := pairOf(key, certs)
	return entries{pairs: []tls.Certificate{pair}}, err
}

func (s store) pemKey(block pem.Block, work *budget) (crypto.PrivateKey, error) {
	if block.Type == "ENCRYPTED PRIVATE KEY" {
		return s.decryptKey(block.Bytes, work)
	}
	return parseKey(block.Bytes, work)
}

// parseKey reads PKCS#8, and the older forms that openssl and cert-manager write.
func parseKey(der []byte, work *budget) (crypto.PrivateKey, error) {
	if err := work.payKey(der); err != nil {
		return nil, err
	}
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	return nil, errKindOfKey
}

var errKindOfKey = errors.New("its private key is damaged, or none of RSA, ECDSA (P-256, P-384, P-521) and Ed25519")

// pemBlocks stands in for pem.Decode, which needs the line ends that a properties file drops, and passes in silence over
// the broken block that shows a file to be half written.
func pemBlocks(data []byte) ([]pem.Block, error) {
	text, err := textfile.Text(bytes.NewReader(data), maxStoreSize)
	if err != nil {
		return nil, err
	}
	// Ends of lines stay spelt out in a value that came through the environment.
	text = strings.NewReplacer(`\n`, "\n", `\r`, "\n", `\`, "").Replace(text)
	var blocks []pem.Block
	for i, part := range strings.Split(text, pemBegin)[1:] {
		label, rest, _ := strings.Cut(part, "-----")
		body, _, ended := strings.Cut(rest, "-----END"+label+"-----")
		if strings.Contains(body, "DEK-Info:") {
			return nil, errors.New("its key is encrypted in OpenSSL's old way; " + convertKey)
		}
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), ""))
		if err != nil || !ended {
			return nil, fmt.Errorf("PEM block %d is cut short or damaged; in a properties file, each line but the last ends with a backslash", i+1)
		}
		blocks = append(blocks, pem.Block{Type: strings.TrimSpace(label), Bytes: der})
	}
	return blocks, nil
}
