package secured

import (
	"cmp"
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
	listeners := cmp.Or(given["listeners"], Listener+"://"+address)
	listener := config.ListenerWith(config.Merge(given, map[string]string{"listeners": listeners}), Listener)
	props := config.Merge(keyDefaults(dir, given), map[string]string{
		"authorizer.class.name":   config.StandardAuthorizer,
		"samsa.http.secured.as":   cmp.Or(listener, Listener),
		"sasl.enabled.mechanisms": Mechanism,
	})
	for name := range given {
		delete(props, name)
	}
	if given["listeners"] == "" {
		props["listeners"] = listeners
	}
	if listener != "" && given["inter.broker.listener.name"]+given["security.inter.broker.protocol"] == "" {
		props["inter.broker.listener.name"] = listener
	}
	return props
}

// keyDefaults give the directory's key to the listeners that have none of their own.
func keyDefaults(dir string, given map[string]string) map[string]string {
	const kind, location, key = "ssl.keystore.type", "ssl.keystore.location", "ssl.keystore.key"
	if given[location]+given[key] != "" {
		return nil
	}
	props := map[string]string{kind: "PEM", location: filepath.Join(dir, layout.BrokerKeyFile)}
	for name, value := range given {
		if prefix, ok := strings.CutSuffix(name, location); ok && value != "" {
			props[prefix+kind] = cmp.Or(given[kind], "JKS")
		} else if prefix, ok := strings.CutSuffix(name, key); ok && value != "" {
			props[prefix+location] = ""
		}
	}
	return props
}

// JAAS returns a client's sasl.jaas.config for SCRAM.
func JAAS(user, password string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	return scramModule + ` username="` + escape(user) + `" password="` + escape(password) + `";`
}
