package secured

import (
	"path/filepath"
	"strings"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/vfs"
)

// How clients come in.
const (
	Listener  = "SASL_SSL"
	Mechanism = "SCRAM-SHA-512"

	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule required"
)

// Find returns the first of dirs that is secured (SEC-1), or "".
func Find(fsys vfs.FS, dirs []string) string {
	for _, dir := range dirs {
		for _, name := range []string{layout.AuthorityFile, layout.AuthorityKeyFile, layout.BrokerKeyFile} {
			if _, err := fsys.Stat(filepath.Join(dir, name)); err == nil {
				return dir
			}
		}
	}
	return ""
}

// Defaults returns the settings that a secured directory adds to the given ones. Without listeners, it listens at address.
func Defaults(dir string, given map[string]string, address string) map[string]string {
	props := map[string]string{
		"authorizer.class.name":   config.StandardAuthorizer,
		"samsa.http.secured.as":   Listener,
		"sasl.enabled.mechanisms": Mechanism,
	}
	if given["ssl.keystore.location"]+given["ssl.keystore.key"] == "" {
		props["ssl.keystore.type"], props["ssl.keystore.location"] = "PEM", filepath.Join(dir, layout.BrokerKeyFile)
	}
	for name := range given {
		delete(props, name)
	}
	if given["listeners"] == "" {
		props["listeners"] = Listener + "://" + address
	}
	hasListener := strings.Contains(strings.ToUpper(props["listeners"]+given["listeners"]), Listener+"://")
	if hasListener && given["inter.broker.listener.name"]+given["security.inter.broker.protocol"] == "" {
		props["inter.broker.listener.name"] = Listener
	}
	return props
}

// JAAS returns a client's sasl.jaas.config for SCRAM.
func JAAS(user, password string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	return scramModule + ` username="` + escape(user) + `" password="` + escape(password) + `";`
}
