package keys

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// serverConfig asks for certificates as the settings say. It takes any until it has a clientCheck.
func serverConfig(settings Settings) (*tls.Config, error) {
	config, err := baseConfig(settings)
	if err != nil {
		return nil, err
	}
	switch auth := settings("ssl.client.auth"); strings.ToLower(auth) {
	case "", "none":
	case "requested":
		config.ClientAuth = tls.RequestClientCert
	case "required":
		config.ClientAuth = tls.RequireAnyClientCert
	default:
		return nil, fmt.Errorf("ssl.client.auth is %.40q, not required, requested or none", auth)
	}
	return config, nil
}

// clientCheck is the VerifyConnection of a server, which runs for resumed sessions too. Go's own check would answer an unknown
// authority with the alert unknown_ca; this one blames the certificate, as Java does and as clients expect.
func clientCheck(config *tls.Config) func(tls.ConnectionState) error {
	return func(state tls.ConnectionState) error {
		chain := state.PeerCertificates
		if err := cmp.Or(checkSuite(config, state), checkUsage(chain)); err != nil || len(chain) == 0 {
			return err
		}
		o := x509.VerifyOptions{
			Roots: config.ClientCAs, Intermediates: x509.NewCertPool(), CurrentTime: config.Time(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}
		for _, c := range chain[1:] {
			o.Intermediates.AddCert(c)
		}
		_, err := chain[0].Verify(o)
		return err
	}
}

// checkUsage adds a rule of Java's that Go lacks.
func checkUsage(chain []*x509.Certificate) error {
	if len(chain) > 0 && chain[0].KeyUsage != 0 && chain[0].KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return errors.New("the key usage of the client's certificate does not allow signatures")
	}
	return nil
}

// baseConfig has the versions and suites, for either side.
func baseConfig(settings Settings) (*tls.Config, error) {
	if err := refuseJava(settings); err != nil {
		return nil, err
	}
	versions, err := versionsOf(cmp.Or(settings("ssl.enabled.protocols"), "TLSv1.2,TLSv1.3"))
	if err != nil {
		return nil, err
	}
	// Small records at first help a browser to paint; a Kafka frame is of no use until it is whole.
	config := &tls.Config{DynamicRecordSizingDisabled: true}
	if names := list(settings("ssl.cipher.suites")); len(names) > 0 {
		if config.CipherSuites, versions = suitesOf(names, versions); len(versions) == 0 {
			return nil, errors.New("ssl.cipher.suites and ssl.enabled.protocols leave nothing to speak: TLSv1.3 needs " +
				"TLS_AES_128_GCM_SHA256 among the suites, TLSv1.2 one such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")
		}
	}
	config.MinVersion, config.MaxVersion = slices.Min(versions), slices.Max(versions)
	return config, nil
}

func versionsOf(names string) (versions []uint16, err error) {
	for _, name := range list(names) {
		switch name {
		case "TLSv1.2":
			versions = append(versions, tls.VersionTLS12)
		case "TLSv1.3":
			versions = append(versions, tls.VersionTLS13)
		case "TLSv1.1", "TLSv1", "SSLv3", "SSLv2Hello": // Java takes these names and speaks none of them
		default:
			return nil, fmt.Errorf("ssl.enabled.protocols has %.40q, which is neither TLSv1.2 nor TLSv1.3", name)
		}
	}
	if len(versions) == 0 {
		return nil, errors.New("ssl.enabled.protocols has neither TLSv1.2 nor TLSv1.3")
	}
	return versions, nil
}

// suitesOf returns the named suites that Go has, and the versions that can be spoken with them. Go lets nobody choose among
// the suites of TLS 1.3, so that version needs the one that Go picks first, and checkSuite keeps out the others.
func suitesOf(names []string, versions []uint16) (suites, left []uint16) {
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		broken := strings.Contains(suite.Name, "RC4") || strings.Contains(suite.Name, "3DES")
		if broken || !slices.Contains(names, suite.Name) {
			continue
		}
		suites = append(suites, suite.ID)
		version := slices.Max(suite.SupportedVersions)
		if slices.Contains(versions, version) && (version == tls.VersionTLS12 || suite.ID == tls.TLS_AES_128_GCM_SHA256) {
			left = append(left, version)
		}
	}
	return suites, left
}

func checkSuite(config *tls.Config, state tls.ConnectionState) error {
	if config.CipherSuites != nil && !slices.Contains(config.CipherSuites, state.CipherSuite) {
		return fmt.Errorf("%s is not in ssl.cipher.suites", tls.CipherSuiteName(state.CipherSuite))
	}
	return nil
}

// refuseJava refuses plug-ins, which may hold any rule.
func refuseJava(settings Settings) error {
	const ssl = "org.apache.kafka.common.security.ssl."
	for _, builtIn := range [][]string{
		{"ssl.engine.factory.class", ssl + "DefaultSslEngineFactory", ssl + "CommonNameLoggingSslEngineFactory"},
		{"ssl.provider", "SunJSSE"},
		{"ssl.keymanager.algorithm", "SunX509", "NewSunX509", "PKIX"},
		{"ssl.trustmanager.algorithm", "SunX509", "SunPKIX", "PKIX", "X509", "X.509"},
	} {
		value := settings(builtIn[0])
		if value != "" && !slices.ContainsFunc(builtIn[1:], func(v string) bool { return strings.EqualFold(v, value) }) {
			return fmt.Errorf("%s names %.200q, Java code that Samsa cannot run", builtIn[0], value)
		}
	}
	return nil
}

func list(value string) []string { return strings.Fields(strings.ReplaceAll(value, ",", " ")) }
