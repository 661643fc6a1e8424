package keys

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// Anonymous is the principal of a client that showed no certificate.
const Anonymous = "User:ANONYMOUS"

// lookEvery is the least time between two looks at the files of a listener.
const lookEvery = time.Second

// Settings returns the value in force of one listener's or client's setting, such as "ssl.keystore.location", with secrets
// in the clear. "" is a setting that is not set, and means Kafka's default. It is not called after the call that got it.
type Settings func(key string) string

// Options are what a Listener is told beside its settings. The zero value is silent and uses the host's clock.
type Options struct {
	Log *slog.Logger // should name the listener
	Now func() time.Time
}

// Listener holds the keys, the trust and the mapping rules of one TLS listener. It needs no closing.
type Listener struct {
	Options
	spoken  *tls.Config // what a restart changes: versions, suites, whether clients show certificates
	rules   mappingRules
	renewal renewal
	current atomic.Pointer[generation]

	mu     sync.Mutex // for changing current, and for what follows
	looked time.Time
	seen   digest // of the files at the last look, good or not
}

// generation is one reading of the stores. Its config has ticket keys of its own (KEY-2).
type generation struct {
	from   stores
	digest digest
	config *tls.Config
}

// Open reads a listener's settings and stores. An error names the setting or file and the cause.
// For SASL_SSL, Kafka heeds ssl.client.auth only with the listener's prefix: that is up to the settings.
func Open(settings Settings, o Options) (*Listener, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	l := &Listener{Options: o, renewal: renewalOf(settings), looked: o.Now()}
	var err error
	if l.spoken, err = serverConfig(settings); err != nil {
		return nil, err
	}
	l.spoken.Time = o.Now
	if l.rules, err = parseRules(settings("ssl.principal.mapping.rules")); err != nil {
		return nil, fmt.Errorf("ssl.principal.mapping.rules: %w", err)
	}
	if err := l.Reload(settings); err != nil {
		return nil, err
	}
	return l, nil
}

// Config returns what tls.Server takes for a new connection; the caller does not change or keep it. At most once a second
// it first looks whether the files have changed, so call it on the connection's goroutine, not on the one that accepts.
func (l *Listener) Config() *tls.Config {
	if l.mu.TryLock() {
		defer l.mu.Unlock()
		if now := l.Now(); now.Sub(l.looked).Abs() >= lookEvery {
			l.looked = now
			l.look()
		}
	}
	return l.current.Load().config
}

// Principal returns who the client of a finished handshake is, as "User:name"; Anonymous if it showed no certificate.
// If no mapping rule fits, the connection is to be closed; the error is safe to log.
func (l *Listener) Principal(state tls.ConnectionState) (string, error) {
	if len(state.PeerCertificates) == 0 {
		return Anonymous, nil
	}
	subject, err := distinguishedName(state.PeerCertificates[0].RawSubject)
	if err != nil {
		return "", err
	}
	name, err := l.rules.apply(subject)
	if err != nil {
		return "", err
	}
	return "User:" + name, nil
}

// Check returns the error that Reload would, and changes nothing.
func (l *Listener) Check(settings Settings) error {
	_, err := l.next(storesOf(settings).read())
	return err
}

// Reload gives new connections the stores that the settings name now (ssl.keystore.*, ssl.key.password, ssl.truststore.*);
// as in Kafka, all other settings wait for a restart. After an error the old stores stay. It is cheap if nothing changed.
func (l *Listener) Reload(settings Settings) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.take(storesOf(settings).read())
}

// look takes files that have changed. It goes by their content, which sees through swapped links and restored times.
func (l *Listener) look() {
	read := l.current.Load().from.read()
	if read.digest == l.seen {
		return
	}
	l.seen = read.digest
	if err := l.take(read); err != nil {
		l.Log.Warn("a file of TLS keys has changed and cannot be used; the old keys stay", "error", err)
	}
}

func (l *Listener) take(read contents) error {
	next, err := l.next(read)
	if err != nil {
		return err
	}
	l.seen = read.digest
	old := l.current.Swap(next)
	if old == next {
		return nil
	}
	if old != nil {
		l.Log.Info("new connections get new TLS keys", "valid_until", next.config.Certificates[0].Leaf.NotAfter)
	}
	l.warnOf(next.config)
	return nil
}

// next makes the generation that may follow the current one, which it is itself if nothing changed.
func (l *Listener) next(read contents) (*generation, error) {
	old := l.current.Load()
	if old != nil && old.from == read.stores && old.digest == read.digest {
		return old, nil
	}
	config := l.spoken.Clone()
	config.VerifyConnection = clientCheck(config)
	var err error
	if config.Certificates, config.ClientCAs, err = read.open(); err != nil {
		return nil, err
	}
	if len(config.Certificates) == 0 {
		return nil, errors.New("TLS needs a key: set ssl.keystore.location, or ssl.keystore.key and ssl.keystore.certificate.chain")
	}
	if old != nil {
		if err := l.renewal.check(old.config, config); err != nil {
			return nil, err
		}
	}
	return &generation{from: read.stores, digest: read.digest, config: config}, nil
}

// warnOf says what Kafka starts with, too, but hardly anybody wants.
func (l *Listener) warnOf(config *tls.Config) {
	const soon = 14 * 24 * time.Hour
	for _, c := range config.Certificates {
		if now := l.Now(); now.Before(c.Leaf.NotBefore) || now.Add(soon).After(c.Leaf.NotAfter) {
			l.Log.Warn("the TLS certificate is not valid now, or not for long",
				"subject", c.Leaf.Subject.String(), "valid_from", c.Leaf.NotBefore, "valid_until", c.Leaf.NotAfter)
		}
	}
	if config.ClientAuth != tls.NoClientCert && config.ClientCAs == nil {
		l.Log.Warn("ssl.client.auth without a trust store lets in certificates of every authority that this machine trusts")
	}
}
