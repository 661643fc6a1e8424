package config

import (
	"fmt"
	"slices"
	"strings"
)

// StandardAuthorizer is the one value of authorizer.class.name that turns ACLs on.
const StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// The authorizer's own settings. They are no keys of a Kafka broker, so they are described as secrets, and setting them
// while the node runs is accepted and does nothing.
const (
	superUsers    = "super.users"
	allowEveryone = "allow.everyone.if.no.acl.found"
)

func authorizerKey(name string) bool { return name == superUsers || name == allowEveryone }

// SuperUsers are the principals of super.users.
func (s *Static) SuperUsers() (principals []string) {
	raw, _ := s.Raw(superUsers)
	for p := range strings.SplitSeq(raw, ";") {
		if p = strings.TrimSpace(p); p != "" {
			principals = append(principals, p)
		}
	}
	return principals
}

// AllowEveryone is allow.everyone.if.no.acl.found. As in Kafka, whatever is not "true" is false.
func (s *Static) AllowEveryone() bool {
	raw, _ := s.Raw(allowEveryone)
	return strings.EqualFold(strings.TrimSpace(raw), "true")
}

// checkAuthorizer refuses rules that cannot be kept.
func checkAuthorizer(l Layers) error {
	switch class := l.String("authorizer.class.name"); class {
	case "":
		return nil
	case StandardAuthorizer:
	default:
		return fmt.Errorf("authorizer.class.name=%s is not supported yet: Samsa runs no Java classes, and has the rules of %s only", class, StandardAuthorizer)
	}
	for _, p := range l.Static.SuperUsers() {
		if !strings.Contains(p, ":") {
			return fmt.Errorf("%s: %q is no principal; write them as in User:alice;User:bob", superUsers, p)
		}
	}
	return nil
}

// authorizerWarnings tell of a setting of the authorizer that does not do what it seems to.
func (s *Static) authorizerWarnings(name string) []Warning {
	var text string
	switch {
	case strings.TrimSpace(s.props["authorizer.class.name"]) == "":
		text = "has no effect without authorizer.class.name: everybody may do everything"
	case name == allowEveryone && !s.AllowEveryone() && !strings.EqualFold(strings.TrimSpace(s.props[name]), "false"):
		text = "is neither true nor false, and counts as false"
	case name == superUsers && slices.ContainsFunc(s.SuperUsers(), func(p string) bool { return strings.LastIndex(p, "User:") != 0 }):
		text = "has an entry that may match nobody; write them as in User:alice;User:bob"
	default:
		return nil
	}
	return []Warning{{Key: name, Text: name + " " + text}}
}
