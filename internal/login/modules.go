package login

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/config"
)

// The login modules whose work is done here.
const (
	plainModule    = kafkaSecurity + "plain.PlainLoginModule"
	scramModule    = kafkaSecurity + "scram.ScramLoginModule"
	bearerModule   = kafkaSecurity + "oauthbearer.OAuthBearerLoginModule"
	kerberosModule = "com.sun.security.auth.module.Krb5LoginModule"
)

// readModules returns the mechanism's own login module, or else those that the JAAS file has for the listener.
func (s setup) readModules() (modules []module, err error) {
	where := s.prefixed("sasl.jaas.config")
	if line := s.Settings.String("sasl.jaas.config"); line != "" {
		modules, err = parseJAASLine(line)
	} else if file := s.Settings.String("samsa.jaas.file"); file != "" {
		where = "the JAAS file " + file
		modules, err = modulesInFile(file, s.Endpoint.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	for _, m := range modules {
		if !slices.Contains([]string{plainModule, scramModule, bearerModule, kerberosModule}, m.class) {
			return nil, fmt.Errorf("%s: the login module %s is none of Kafka's own, and Java classes do not run here", where, quote(m.class))
		}
	}
	return modules, nil
}

func modulesInFile(file, listener string) ([]module, error) {
	text, err := config.ReadText(file)
	if err != nil {
		return nil, err
	}
	sections, err := parseJAASFile(text)
	if err != nil {
		return nil, err
	}
	modules := sections[strings.ToLower(listener)+".KafkaServer"]
	if modules == nil {
		modules = sections["KafkaServer"]
	}
	for _, m := range modules {
		for key, value := range m.options {
			if _, rest, _ := strings.Cut(value, "${"); strings.Contains(rest, "}") {
				return nil, fmt.Errorf("the value of %s names a property of the JVM with ${…}; write the value itself", quote(key))
			}
		}
	}
	return modules, nil
}

// optionsOf returns the options of a login module, which must be there. If it stands twice, the first to have an option wins.
func (s setup) optionsOf(class string) (map[string]string, error) {
	options, found := map[string]string{}, false
	for _, m := range slices.Backward(s.modules) {
		if m.class == class {
			maps.Copy(options, m.options)
			found = true
		}
	}
	if !found {
		return nil, fmt.Errorf("it needs %s=%s required …; or that module in the section KafkaServer of samsa.jaas.file", s.prefixed("sasl.jaas.config"), class)
	}
	return options, nil
}
