package login

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/stored"
)

// Credentials are the users and tokens of the cluster's metadata. Both methods return nil for what is not there.
type Credentials interface {
	ScramCredential(user string, mechanism int8) *stored.UserScramCredentialRecord
	DelegationToken(id string) *stored.DelegationTokenRecord
}

// Options are what a Listener needs. All are required.
type Options struct {
	Endpoint config.Endpoint
	// Settings are the broker's.
	Settings config.Layers
	// Credentials returns those of the moment. Open does not call it.
	Credentials func() Credentials
	Log         *slog.Logger
	Now         func() time.Time
}

// Listener holds the mechanisms of one SASL listener. It needs no closing.
type Listener struct {
	// Mechanisms are the names of those that are enabled.
	Mechanisms []string
	// MaxFrameBytes is the largest frame before login.
	MaxFrameBytes int
	enabled       map[string]enabled
	now           func() time.Time
}

type enabled struct {
	mechanism
	// maxSession is connections.max.reauth.ms.
	maxSession time.Duration
}

// Open reads a listener's settings and what they name.
func Open(ctx context.Context, o Options) (*Listener, error) {
	settings, err := o.Settings.OfListener(o.Endpoint, "")
	if err != nil {
		return nil, err
	}
	l := &Listener{
		Mechanisms: settings.List("sasl.enabled.mechanisms"), MaxFrameBytes: settings.Int("sasl.server.max.receive.size"),
		enabled: map[string]enabled{}, now: o.Now,
	}
	if l.MaxFrameBytes == -1 { // Kafka's "no limit"
		l.MaxFrameBytes = settings.Int("socket.request.max.bytes")
	}
	if len(l.Mechanisms) == 0 {
		return nil, errors.New("sasl.enabled.mechanisms is empty: nobody could log in")
	}
	for _, name := range l.Mechanisms {
		if l.enabled[name], err = enable(ctx, o, name); err != nil {
			return nil, fmt.Errorf("%s of sasl.enabled.mechanisms: %w", name, err)
		}
	}
	return l, nil
}

// kafkaSecurity is the Java package of Kafka's login modules and callback handlers.
const kafkaSecurity = "org.apache.kafka.common.security."

// builtInHandlers are the values of sasl.server.callback.handler.class whose work is done here.
var builtInHandlers = []string{
	"", signedHandler, signedHandlerOfKafka3,
	kafkaSecurity + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
	kafkaSecurity + "plain.internals.PlainServerCallbackHandler",
	kafkaSecurity + "scram.internals.ScramServerCallbackHandler",
	kafkaSecurity + "authenticator.SaslServerCallbackHandler",
}

// setup is what a mechanism is made of. Its Settings are those of its listener and its name.
type setup struct {
	Options
	name    string
	modules []module
}

func enable(ctx context.Context, o Options, name string) (e enabled, err error) {
	s := setup{Options: o, name: name}
	if s.Settings, err = o.Settings.OfListener(o.Endpoint, name); err != nil {
		return e, err
	}
	if class := s.Settings.String("sasl.server.callback.handler.class"); !slices.Contains(builtInHandlers, class) {
		return e, fmt.Errorf("sasl.server.callback.handler.class=%s is a Java class, which does not run here", class)
	}
	if s.modules, err = s.readModules(); err != nil {
		return e, err
	}
	switch name {
	case "PLAIN":
		e.mechanism, err = newPlain(s)
	case "SCRAM-SHA-256", "SCRAM-SHA-512":
		e.mechanism = newScram(s)
	case "OAUTHBEARER":
		e.mechanism, err = newBearer(ctx, s)
	case "GSSAPI":
		e.mechanism, err = newKerberos(s)
	default:
		err = errors.New("there are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI, in upper case")
	}
	e.maxSession = s.Settings.Duration("connections.max.reauth.ms")
	return e, err
}

// prefixed is the name of a setting for just this listener and mechanism.
func (s setup) prefixed(key string) string {
	return s.Endpoint.Prefix() + strings.ToLower(s.name) + "." + key
}

// CheckPassword tells whether a user could log in with a password, by PLAIN or SCRAM. The latter takes milliseconds.
func (l *Listener) CheckPassword(user, password string) bool {
	for _, e := range l.enabled {
		if m, ok := e.mechanism.(interface {
			knows(user, password string) bool
		}); ok && m.knows(user, password) {
			return true
		}
	}
	return false
}
