package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/config"
)

// brokerConfig merges the file, the environment and the flags.
func (o *serveOptions) brokerConfig(environ []string) (samsa.Config, []config.Warning, error) {
	given, warnings, err := o.given(environ)
	if err != nil {
		return samsa.Config{}, nil, err
	}
	if err := config.Refuse(given); err != nil {
		return samsa.Config{}, nil, fmt.Errorf("%s: %w", cmp.Or(o.refusal, "the broker did not start"), err)
	}
	props := make(map[string]string, len(given))
	for name, g := range given {
		props[name] = g.Value
	}
	if o.http != "" {
		props["samsa.http.listen"] = o.http
	}
	c := samsa.Config{Dirs: o.dirs, Listen: o.listen, Properties: props, ReadOnly: o.readOnly, Scratch: o.scratch}
	if o.scratch != "" && !o.readOnly {
		return samsa.Config{}, nil, usagef("--scratch belongs to --read-only")
	}
	if len(c.Dirs) == 0 && props["log.dirs"] == "" && props["log.dir"] == "" {
		if o.readOnly {
			return samsa.Config{}, nil, usagef("name the directories to serve read-only")
		}
		c.Dirs = []string{defaultDir}
	}
	return c, warnings, nil
}

// given returns the settings that count, by name, with where each was written.
func (o *serveOptions) given(environ []string) (map[string]config.Given, []config.Warning, error) {
	var warnings []config.Warning
	given := map[string]config.Given{}
	if o.configFile != "" {
		props, odd, err := readFile(o.configFile)
		if err != nil {
			return nil, nil, err
		}
		given, warnings = props, odd
		if o.listen != "" {
			moveAdvertised(given, o.listen)
		}
	}
	variables, odd := config.FromEnvironment(environ)
	pairs, err := parseConfigs(o.set)
	if err != nil {
		return nil, nil, err
	}
	for _, g := range variables {
		given[g.Name] = g
	}
	for _, kv := range pairs {
		given[kv.name] = config.Given{Name: kv.name, Value: kv.value, Where: "--set"}
	}
	return given, append(warnings, odd...), nil
}

// moveAdvertised has the address that clients are told follow --listen.
func moveAdvertised(given map[string]config.Given, listen string) {
	props := map[string]string{}
	for _, name := range []string{"listeners", "advertised.listeners", "listener.security.protocol.map", "controller.listener.names", "inter.broker.listener.name"} {
		if g, ok := given[name]; ok {
			props[name] = g.Value
		}
	}
	config.AdvertiseAt(props, listen)
	if g, ok := given["advertised.listeners"]; ok {
		g.Value = props["advertised.listeners"]
		given["advertised.listeners"] = g
	}
}

// readFile reads a properties file. Folders in it are those that are there, however the file was saved.
func readFile(name string) (map[string]config.Given, []config.Warning, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, nil, fmt.Errorf("configuration: %w", err)
	}
	defer f.Close()
	list, warnings, err := config.ReadProperties(name, f)
	if err != nil {
		return nil, nil, err
	}
	given := make(map[string]config.Given, len(list))
	for _, g := range list {
		found := config.SpeltFolders(g.Name, g.Value, holdsSomething)
		if found != g.Value {
			warnings = append(warnings, config.Warning{Key: g.Name, Text: fmt.Sprintf("%s: %q is not there, %q is: it was made by a program that read the file in another encoding, and is used", g.Where, g.Value, found)})
			g.Value = found
		}
		given[g.Name] = g
	}
	return given, warnings, nil
}

// holdsSomething tells whether there is a folder with something in it, or one that cannot be looked into.
func holdsSomething(dir string) bool {
	entries, err := os.ReadDir(dir)
	return len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrInvalid)
}

// readProperties reads a properties file for those who ask for the values alone.
func readProperties(name string) (map[string]string, error) {
	given, _, err := readFile(name)
	props := make(map[string]string, len(given))
	for name, g := range given {
		props[name] = g.Value
	}
	return props, err
}
