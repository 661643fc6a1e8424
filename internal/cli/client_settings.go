package cli

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/peer"
)

const commandConfigEnv = "SAMSA_COMMAND_CONFIG"

// readClientSettings reads the file of --command-config.
func readClientSettings(file string) (peer.Settings, error) {
	if file == "" {
		return nil, nil
	}
	props, err := readProperties(file)
	if err != nil {
		return nil, err
	}
	return config.Provided(props)
}

func clientOptions(d *peer.Dialer) []kgo.Opt {
	opts := []kgo.Opt{kgo.ClientID(d.ClientID), kgo.Dialer(d.Dial)}
	if d.Login != nil {
		opts = append(opts, kgo.SASL(d.Login))
	}
	return opts
}
