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
		if variable == "KAFKA_OPTS" {
			given = append(fromJavaOptions(value), given...) // our own variables win
		}
		rest, ok := strings.CutPrefix(variable, environmentPrefix)
		if !ok || notASetting(rest, value) {
			continue
		}
		name := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
		if (*Static)(nil).definitionOf(name) != nil || authorizerKey(name) || strings.HasPrefix(name, providerPrefix) {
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

// fromJavaOptions finds the files that Kafka's JVM is told of.
func fromJavaOptions(options string) (given []Given) {
	settings := map[string]string{"-Djava.security.auth.login.config": "samsa.jaas.file", "-Djava.security.krb5.conf": "samsa.krb5.file"}
	for option := range strings.FieldsSeq(options) {
		if property, file, _ := strings.Cut(option, "="); settings[property] != "" {
			file = strings.TrimPrefix(strings.TrimPrefix(file, "="), "file:") // == is Java's "this one alone"
			given = append(given, Given{Name: settings[property], Value: file, Where: "KAFKA_OPTS in the environment"})
		}
	}
	return given
}

// notASetting tells which variables are somebody else's: the address that the other commands talk to, and what Kubernetes
// gives every container when there is a service whose name begins with samsa.
func notASetting(rest, value string) bool {
	return rest == "" || rest == "BOOTSTRAP" || rest == "COMMAND_CONFIG" || strings.Contains(rest, "SERVICE_HOST") || strings.Contains(rest, "SERVICE_PORT") ||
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
