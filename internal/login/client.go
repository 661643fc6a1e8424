package login

import (
	"fmt"

	"github.com/samsalog/samsa/internal/config"
)

// ClientOptions returns the options of a client's sasl.jaas.config, such as username and password.
func ClientOptions(line string) (map[string]string, error) {
	modules, err := parseJAASLine(line)
	if err != nil {
		return nil, err
	}
	return modules[0].options, nil
}

// OwnOptions returns the options with which a broker logs in at a listener of other nodes. own are its settings for that
// listener and mechanism.
func OwnOptions(own config.Layers, e config.Endpoint, mechanism string) (map[string]string, error) {
	class := map[string]string{"PLAIN": plainModule, "SCRAM-SHA-256": scramModule, "SCRAM-SHA-512": scramModule, "OAUTHBEARER": bearerModule}[mechanism]
	if class == "" {
		return nil, fmt.Errorf("a broker logs in by PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER, not by %s", quote(mechanism))
	}
	s := setup{Options: Options{Endpoint: e, Settings: own}, name: mechanism}
	var err error
	if s.modules, err = s.readModules(); err != nil {
		return nil, err
	}
	return s.optionsOf(class)
}
