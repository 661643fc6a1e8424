package samsatest

import (
	"log/slog"
	"maps"
	"strings"
)

// Option changes what Start starts.
type Option func(*Broker)

type topic struct {
	name       string
	partitions int32
	settings   map[string]string
}

// Topic has a topic there from the start, with settings such as "cleanup.policy=compact".
func Topic(name string, partitions int32, settings ...string) Option {
	t := topic{name, partitions, map[string]string{}}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		t.settings[key] = value
	}
	return func(b *Broker) { b.topics = append(b.topics, t) }
}

// Properties sets broker settings by their names in server.properties.
func Properties(settings map[string]string) Option {
	return func(b *Broker) { maps.Copy(b.options.Properties, settings) }
}

// OnDisk keeps the data in directories of the host, which stay; without any, in a temporary one.
func OnDisk(dirs ...string) Option {
	return func(b *Broker) {
		if b.options.FS, b.options.Dirs = nil, dirs; len(dirs) == 0 {
			b.options.Dirs = []string{b.t.TempDir()}
		}
	}
}

// Logger gets the broker's log, which is otherwise dropped.
func Logger(l *slog.Logger) Option { return func(b *Broker) { b.options.Logger = l } }
