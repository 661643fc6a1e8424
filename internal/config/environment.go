package config

import (
	"strings"
)

// environmentPrefix marks the variables that are read.
const environmentPrefix = "SAMSA_"

// FromEnvironment returns the settings that environ (as os.Environ gives it) has: SAMSA_LOG_RETENTION_MS is
// log.retention.ms. One underscore stands for a dot, two for an underscore, three for a dash, as in Kafka's own
// container image. The warnings name the variables that are no settings, but for those that have other uses.
func FromEnvironment(environ []string) (given []Given, warnings []Warning) {
	for _, e := range environ {
		variable, value, _ := strings.Cut(e, "=")
		rest, ok := strings.CutPrefix(variable, environmentPrefix)
		if !ok || notASetting(rest, value) {
			continue
		}
		name := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
		if (*Static)(nil).definitionOf(name) != nil || authorizerKey(name) {
			given = append(given, Given{Name: name, Value: value, Where: variable + " in the environment"})
			continue
		}
		text := variable + " in the environment is no setting and has no effect"
		if meant := Nearest(name); meant != "" {
			text += "; did you mean " + inEnvironment(meant) + "?"
		}
		warnings = append(warnings, Warning{Key: variable, Text: text})
	}
	return given, warnings
}

// notASetting tells which variables are somebody else's: the address that the other commands talk to, and what Kubernetes
// gives every container when there is a service whose name begins with samsa.
func notASetting(rest, value string) bool {
	return rest == "" || rest == "BOOTSTRAP" || strings.Contains(rest, "SERVICE_HOST") || strings.Contains(rest, "SERVICE_PORT") ||
		strings.Contains("_"+rest, "_PORT_") || strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://")
}

// inEnvironment is the variable that sets name.
func inEnvironment(name string) string {
	return environmentPrefix + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(name))
}

// Merge lays maps over each other, later ones win, and returns a new map.
func Merge(layers ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, layer := range layers {
		for name, value := range layer {
			out[name] = value
		}
	}
	return out
}
