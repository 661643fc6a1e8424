package config

import (
	"strings"

	"github.com/samsalog/samsa/internal/spoken"
)

// Nearest returns the broker's setting that name, which is none, most likely means; "" when nothing comes near.
func Nearest(name string) string {
	plain := strings.NewReplacer("_", ".", "-", ".", " ", "", `"`, "", "'", "").Replace(strings.ToLower(name))
	if d := BrokerKeys().Lookup(plain); d != nil {
		return d.Name
	}
	if from := topicSource(plain); from != nil { // a topic's name for it
		return from[0].name
	}
	names := []string{superUsers, allowEveryone}
	for d := range BrokerKeys().All() {
		if d.Name == "samsa."+plain {
			return d.Name
		}
		names = append(names, d.Name)
	}
	return spoken.Nearest(plain, names)
}
