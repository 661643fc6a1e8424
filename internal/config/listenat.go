package config

import (
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
)

// Place gives props the directories and the address for clients that are said besides them. Where neither says one, it is otherwise.
func Place(props map[string]string, dirs []string, listen, otherwise string) error {
	if len(dirs) > 0 {
		paths := make([]string, len(dirs))
		for i, dir := range dirs {
			var err error
			if paths[i], err = filepath.Abs(dir); err != nil {
				return err
			}
		}
		props["log.dirs"] = strings.Join(paths, ",")
	}
	switch {
	case listen != "":
		ListenAt(props, listen)
	case props["listeners"] == "":
		props["listeners"] = "PLAINTEXT://" + otherwise
	}
	return nil
}

// ListenAt gives props one listener for clients, at address (host:port), in place of those that it has. Listeners of the controller stay. What is
// wrong with the present ones is left for Load to tell.
func ListenAt(props map[string]string, address string) {
	l := Layers{Static: addressesOf(props)}
	old, err := l.Listeners("")
	if err != nil && len(old.Bind)+len(old.Controller) == 0 {
		props["listeners"] = "PLAINTEXT://" + address
		return
	}
	name := "PLAINTEXT"
	if i := slices.IndexFunc(old.Bind, func(e Endpoint) bool { return e.Name == old.InterBroker }); i >= 0 {
		name = old.Bind[i].Name
	} else if i := slices.IndexFunc(old.Bind, func(e Endpoint) bool { return e.Protocol != "PLAINTEXT" }); i >= 0 {
		name = old.Bind[i].Name // another address must not take the guard away
	}
	list := []string{name + "://" + address}
	for _, e := range old.Controller {
		list = append(list, e.String())
	}
	props["listeners"] = strings.Join(list, ",")
	if props["advertised.listeners"] == "" {
		return
	}
	list = nil
	for _, e := range old.Advertised {
		if e.Name == name {
			list = append(list, e.String())
		}
	}
	if len(list) == 0 {
		delete(props, "advertised.listeners")
		return
	}
	props["advertised.listeners"] = strings.Join(list, ",")
}

// AdvertiseAt is for props whose advertised.listeners were written for their own listeners, and which then listen at another port: where the
// port was the same on both sides it stays so, with the address itself if only this machine reaches that.
func AdvertiseAt(props map[string]string, address string) {
	if props["advertised.listeners"] == "" || props["listeners"] == "" {
		return
	}
	old, _ := Layers{Static: addressesOf(props)}.Listeners("") // Load tells what is wrong
	host, port, err := splitHostPort(address)
	if err != nil || len(old.Advertised) == 0 {
		return
	}
	ip, err := netip.ParseAddr(host)
	local := host == "localhost" || err == nil && ip.IsLoopback()
	list := make([]string, len(old.Advertised))
	for i, e := range old.Advertised {
		same := slices.ContainsFunc(old.Bind, func(b Endpoint) bool { return b.Name == e.Name && b.Port == e.Port })
		if same && e.Port != port {
			e.Port = port
			if local {
				e.Host = host
			}
		}
		list[i] = e.String()
	}
	props["advertised.listeners"] = strings.Join(list, ",")
}

// ListenerWith names a listener for clients that speaks protocol, by preference the one that ListenAt keeps; "" if there is none.
func ListenerWith(props map[string]string, protocol string) (name string) {
	ls, _ := Layers{Static: addressesOf(props)}.Listeners("") // Load tells what is wrong
	for _, e := range ls.Bind {
		if e.Protocol == protocol && (name == "" || e.Name == ls.InterBroker) {
			name = e.Name
		}
	}
	return name
}

// addressesOf holds what Layers.Listeners asks for, as far as it can be read.
func addressesOf(props map[string]string) *Static {
	s := &Static{props: map[string]string{}, values: map[string]Value{}}
	for _, key := range []string{
		"listeners", "advertised.listeners", "listener.security.protocol.map", "controller.listener.names", "inter.broker.listener.name",
		"security.inter.broker.protocol", "early.start.listeners",
	} {
		raw, ok := props[key]
		if !ok {
			continue
		}
		if v, err := BrokerKeys().Lookup(key).Parse(raw); err == nil {
			s.props[key], s.values[key] = raw, v
		}
	}
	return s
}
