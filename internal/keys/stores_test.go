package keys

import (
	"cmp"
	"crypto/x509"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// settings takes KEY=VALUE without "ssl."; the last of a key counts.
func settings(pairs ...string) Settings {
	all := map[string]string{}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		all["ssl."+key] = value
	}
	return func(key string) string { return all[key] }
}

func stored(file string) []byte { return must(os.ReadFile("testdata/stores/" + file)) }

// kindOf leaves PKCS#12 at the default type, as most settings do.
func kindOf(file string) string {
	return cmp.Or(map[string]string{".pem": "PEM"}[filepath.Ext(file)], "JKS")
}

func TestKeyStores(t *testing.T) {
	const outer, inner, wrong = "store-secret", "key-secret", "wrong-secret"
	for _, c := range []struct{ file, password, keyPassword, chains, fault string }{
		{"plain.pem", "", "", "broker ca", ""},
		{"sec1.pem", "", "", "broker ca", ""},
		{"aes.pem", "", inner, "broker ca", ""},
		{"3des.pem", "", inner, "broker ca", ""},
		{"openssl.p12", outer, outer, "broker ca", ""},
		{"openssl-old.p12", outer, "", "broker ca", ""},
		{"openssl-bare.p12", outer, "", "broker ca", ""},
		{"keytool-old.p12", outer, "", "broker ca", ""},
		{"keytool-two.p12", outer, "", "broker ca second", ""},
		{"java-key-password.p12", outer, inner, "broker ca", ""},
		{"keytool.jks", outer, inner, "broker ca", ""},
		{"plain.pem", outer, "", "", "PEM has none"},
		{"aes.pem", "", "", "", "ssl.key.password is not set"},
		{"aes.pem", "", wrong, "", "ssl.key.password is wrong"},
		{"scrypt.pem", "", inner, "", "openssl pkcs8"},
		{"dek.pem", "", inner, "", "openssl pkcs8"},
		{"ca.pem", "", "", "", "no private key"},
		{"openssl.p12", wrong, "", "", "ssl.keystore.password is wrong"},
		{"openssl.p12", "", "", "", "needs ssl.keystore.password"},
		{"openssl.p12", outer, wrong, "", "ssl.key.password is wrong"},
		{"openssl-slow.p12", outer, "", "", "fewer iterations"},
		{"keytool.jks", wrong, inner, "", "ssl.keystore.password is wrong"},
		{"keytool.jks", outer, "", "", "ssl.key.password is not set"},
		{"keytool.jceks", outer, "", "", "keytool -importkeystore"},
		{"missing", "", "", "", "ssl.keystore.location: open"},
		{".", "", "", "", "not a file"},
	} {
		t.Run(c.file, func(t *testing.T) {
			pairs, _, err := storesOf(settings("keystore.location=testdata/stores/"+c.file, "keystore.type="+kindOf(c.file),
				"keystore.password="+c.password, "key.password="+c.keyPassword)).read().open()
			wantError(t, err, c.fault)
			var certs []*x509.Certificate
			for _, pair := range pairs {
				certs = append(certs, must(x509.ParseCertificates(slices.Concat(pair.Certificate...)))...)
			}
			if got := strings.Join(commonNames(certs), " "); got != c.chains {
				t.Errorf("chains %q, want %q", got, c.chains)
			}
		})
	}
}

func commonNames(certs []*x509.Certificate) (names []string) {
	for _, cert := range certs {
		names = append(names, cert.Subject.CommonName)
	}
	return names
}

func TestTrustStores(t *testing.T) {
	for _, c := range []struct{ file, password, trusted string }{
		{"aes.pem", "", "broker ca"},
		{"keytool-trust.jks", "store-secret", "ca"},
		{"keytool-trust.jks", "", "ca"},
		{"keytool-trust.p12", "store-secret", "ca"},
		{"openssl-trust.p12", "store-secret", "ca"},
		{"keytool.jks", "store-secret", "broker"},
		{"openssl.p12", "store-secret", "broker"},
		{"keytool-two.p12", "store-secret", "broker ca second"},
	} {
		found, err := store{name: "ssl.truststore", kind: kindOf(c.file), password: c.password}.decode(stored(c.file), newBudget())
		if got := slices.Sorted(slices.Values(commonNames(found.trusted))); err != nil || strings.Join(got, " ") != c.trusted {
			t.Errorf("%s: trusts %q, %v; want %q", c.file, got, err, c.trusted)
		}
	}
}

func TestPEMAsItArrives(t *testing.T) {
	text := string(stored("plain.pem"))
	wide := []byte("\xff\xfe")
	for _, r := range text {
		wide = binary.LittleEndian.AppendUint16(wide, uint16(r))
	}
	texts := []string{string(wide), "\ufeff" + text, "Bag Attributes\n" + text, string(stored("ca.pem")) + text}
	for _, end := range []string{"", " ", "\r\n", `\n`, " \\\n  "} {
		texts = append(texts, strings.ReplaceAll(text, "\n", end))
	}
	for _, text := range texts {
		_, err := Open(settings("keystore.type=PEM", "keystore.key="+text), Options{})
		wantError(t, err, "")
	}
}

func TestStoreCutAtEveryByte(t *testing.T) {
	for _, file := range []string{"ca.pem", "keytool-trust.jks", "openssl-bare.p12"} {
		data := stored(file)
		for n := range len(data) - 1 {
			if found, err := (store{name: "ssl.truststore", kind: kindOf(file)}).decode(data[:n], newBudget()); err == nil && len(found.trusted) > 0 {
				t.Fatalf("%s is taken with %d of %d bytes", file, n, len(data))
			}
		}
	}
}

func FuzzStore(f *testing.F) {
	for _, file := range must(os.ReadDir("testdata/stores")) {
		f.Add(stored(file.Name()), "store-secret", "key-secret")
		f.Add(stored(file.Name()), "", "") // without a password no checksum keeps changed bytes out
	}
	f.Add(stored("openssl-old.p12"), "store-secret", "")
	f.Fuzz(func(t *testing.T, data []byte, password, keyPassword string) {
		for _, name := range []string{"ssl.keystore", "ssl.truststore"} {
			for _, kind := range []string{"PEM", "JKS"} {
				s := store{name: name, kind: kind, password: password, keyPassword: keyPassword}
				found, err := s.decode(data, &budget{rounds: 7000, keys: 3})
				for _, pair := range found.pairs {
					if err == nil && !certifies(pair.Leaf, pair.PrivateKey) {
						t.Error("a key with the certificate of another")
					}
				}
			}
		}
	})
}
