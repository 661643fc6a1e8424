package config

import (
	"maps"
	"slices"
	"strings"
)

// OfListener returns the settings as one listener has them, for one SASL mechanism if that is not "": a key behind their
// prefix beats the bare one, whatever the layers. What they give may be asked for, but not described.
func (l Layers) OfListener(e Endpoint, mechanism string) (Layers, error) {
	all := Merge(l.Static.props)
	for name, raw := range l.Broker {
		d := l.Static.definition(name)
		if d == nil || !mayBeDynamic(name, SourceDynamicBroker) {
			continue
		}
		if d.Sensitive { // others would show an admin client what the providers can read
			var err error
			if raw, err = l.Static.providers.fill(name, raw); err != nil {
				return l, err
			}
		}
		all[name] = raw
	}
	if e.HasSASL() {
		delete(all, "ssl.client.auth") // only with the listener's prefix (KIP-684)
	}
	props := Merge(all, behind(all, e.Prefix()))
	delete(props, "sasl.jaas.config") // only with the mechanism's
	if mechanism != "" {
		maps.Copy(props, behind(all, e.Prefix()+strings.ToLower(mechanism)+"."))
	}
	flat := &Static{props: props, values: map[string]Value{}}
	for name, raw := range props {
		if d := BrokerKeys().Lookup(name); d != nil {
			var err error
			if flat.values[name], err = d.Parse(raw); err != nil && IsSecurity(name) {
				return l, err
			}
		}
	}
	return Layers{Static: flat, NodeID: l.NodeID}, nil
}

// behind returns the settings that have a prefix, without it.
func behind(props map[string]string, prefix string) map[string]string {
	out := map[string]string{}
	for name, raw := range props {
		if key, ok := strings.CutPrefix(name, prefix); ok {
			out[key] = raw
		}
	}
	return out
}

// Given returns the text that a key was set to, "" if it was not.
func (l Layers) Given(name string) string {
	if !l.IsSet(name) {
		return ""
	}
	return strings.TrimSpace(l.shown(name))
}

// IsSecurity tells whether a name, with or without prefix, is one of TLS, SASL, authorization or tokens.
func IsSecurity(name string) bool {
	d := (*Static)(nil).definitionOf(name)
	return d != nil && slices.ContainsFunc(securityRows, func(r row) bool { return r.name == d.Name })
}

// bearerKey returns the key behind listener.name.NAME.oauthbearer., where Kafka heeds more keys than it describes.
func bearerKey(name string) (string, bool) {
	key, _ := listenerKey(name)
	return strings.TrimPrefix(key, "oauthbearer."), strings.HasPrefix(key, "oauthbearer.sasl.")
}

// Prefix is what the names of a listener's own settings begin with.
func (e Endpoint) Prefix() string { return "listener.name." + strings.ToLower(e.Name) + "." }

// HasTLS tells whether the listener's protocol is SSL or SASL_SSL.
func (e Endpoint) HasTLS() bool { return strings.HasSuffix(e.Protocol, "SSL") }

// HasSASL tells whether the listener's protocol is SASL_PLAINTEXT or SASL_SSL.
func (e Endpoint) HasSASL() bool { return strings.HasPrefix(e.Protocol, "SASL") }

// ProtocolID is the number of the listener's protocol in metadata records.
func (e Endpoint) ProtocolID() int16 { return int16(slices.Index(securityProtocols, e.Protocol)) }

// unheeded warns of security settings that look as if they acted, and do not, here as in Kafka.
func unheeded(l Layers) (warnings []Warning) {
	ls, _ := l.Listeners("") // crossCheck has passed
	if l.BrokerOnly() {
		ls.Controller = []Endpoint{ls.ToControllers}
	}
	for _, name := range slices.Sorted(maps.Keys(l.Static.values)) {
		if why := whyUnheeded(l.Static, name, slices.Concat(ls.Bind, ls.Controller)); why != "" && IsSecurity(name) {
			warnings = append(warnings, Warning{Key: name, Text: name + " " + why})
		}
	}
	return warnings
}

func whyUnheeded(s *Static, name string, listeners []Endpoint) string {
	_, placeholder, _ := strings.Cut(s.props[name], "${")
	placeholder, _, closed := strings.Cut(placeholder, "}")
	provider, _, hasKey := strings.Cut(placeholder, ":")
	prefix := strings.TrimSuffix(name, s.definition(name).Name)
	_, mechanism, _ := strings.Cut(strings.TrimPrefix(prefix, "listener.name."), ".")
	speaks := func(protocol string) bool {
		return slices.ContainsFunc(listeners, func(e Endpoint) bool { return e.Protocol == protocol })
	}
	switch {
	case name == "ssl.client.auth" && !strings.EqualFold(s.values[name].Text, "none") && speaks("SASL_SSL") && !speaks("SSL"):
		return "has no effect: for SASL_SSL it needs the prefix listener.name.LISTENER."
	case closed && hasKey && s.providers[provider] == nil:
		return "is taken as it stands: its ${…} names none of config.providers"
	case mechanism == "" && strings.HasSuffix(name, "sasl.jaas.config"):
		return "has no effect: it needs the prefix listener.name.LISTENER.MECHANISM."
	case prefix != strings.ToLower(prefix):
		return "has no effect: write it in lower case"
	case prefix != "" && !slices.ContainsFunc(listeners, func(e Endpoint) bool { return strings.HasPrefix(prefix, e.Prefix()) }):
		return "has no effect: the listeners are " + strings.Join(namesOf(listeners), ", ")
	case !slices.Contains([]string{"", "plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.", "gssapi."}, mechanism):
		return "has no effect: there is no such SASL mechanism"
	}
	return ""
}
