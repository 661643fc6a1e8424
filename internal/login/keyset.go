package login

import (
	"context"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// keySet holds the keys that tokens are signed with. The login that finds them old, or misses its key, reads them again.
type keySet struct {
	source                     source
	maxAge, minPause, maxPause time.Duration
	log                        *slog.Logger
	now                        func() time.Time
	current                    atomic.Pointer[reading]

	mu sync.Mutex // held while the source is asked, and for what follows
	// pause grows while asking brings nothing, so that strangers cannot have the provider flooded.
	pause time.Duration
	asked time.Time
}

type reading struct {
	keys []jose.JSONWebKey
	at   time.Time
}

func openKeySet(ctx context.Context, s setup) (k *keySet, err error) {
	k = &keySet{
		maxAge: s.Settings.Duration("sasl.oauthbearer.jwks.endpoint.refresh.ms"), log: s.Log, now: s.Now,
		minPause: s.Settings.Duration("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
		maxPause: s.Settings.Duration("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
	}
	if k.source, err = sourceAt(s.Settings.String("sasl.oauthbearer.jwks.endpoint.url"), s); err != nil {
		return nil, err
	}
	return k, k.read(ctx)
}

// find returns the keys with an id; all for "".
func (k *keySet) find(ctx context.Context, id string) []jose.JSONWebKey {
	had := k.current.Load()
	found := had.with(id)
	if len(found) == 0 {
		k.mu.Lock()
	} else if k.now().Sub(had.at) < k.maxAge || !k.mu.TryLock() {
		return found // who has a key does not queue for a slow provider
	}
	defer k.mu.Unlock()
	if k.current.Load() == had && k.now().Sub(k.asked) >= k.pause && ctx.Err() == nil {
		k.refresh(ctx, id)
	}
	return k.current.Load().with(id)
}

func (k *keySet) refresh(ctx context.Context, wanted string) {
	err := k.read(ctx)
	if err != nil {
		k.log.Warn("the key set for OAUTHBEARER cannot be read; the old keys stay", "error", err)
	} else if len(k.current.Load().with(wanted)) > 0 {
		k.pause = 0
	}
	k.asked, k.pause = k.now(), min(max(2*k.pause, k.minPause), k.maxPause)
}

func (k *keySet) read(ctx context.Context) error {
	text, err := k.source(ctx)
	if err != nil {
		return err
	}
	keys, err := parseKeySet(text)
	if err != nil {
		return err
	}
	if old := k.current.Swap(&reading{keys, k.now()}); len(keys) == 0 && (old == nil || len(old.keys) > 0) {
		k.log.Warn("nobody can log in by OAUTHBEARER: the key set has no key for signatures (RSA of 2048 bits or more, ECDSA, EdDSA)")
	}
	return nil
}

func (r *reading) with(id string) []jose.JSONWebKey {
	return slices.DeleteFunc(slices.Clone(r.keys), func(k jose.JSONWebKey) bool { return id != "" && k.KeyID != id })
}

// parseKeySet passes over keys of other kinds and uses, as RFC 7517 asks.
func parseKeySet(text string) (keys []jose.JSONWebKey, err error) {
	var set struct{ Keys []map[string]any }
	if json.Unmarshal([]byte(text), &set) != nil || set.Keys == nil {
		return nil, errors.New(`it is not a key set: JSON with a list "keys"`)
	}
	for _, fields := range set.Keys {
		if key, ok := parseKey(fields); ok {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

func parseKey(fields map[string]any) (key jose.JSONWebKey, ok bool) {
	if uses, ok := fields["key_ops"].([]any); ok && !slices.Contains(uses, any("verify")) {
		return key, false
	}
	// Only the public key counts: a flaw in a certificate or thumbprint beside it must not lock everybody out.
	maps.DeleteFunc(fields, func(name string, _ any) bool {
		return !slices.Contains([]string{"kty", "kid", "use", "alg", "n", "e", "crv", "x", "y"}, name)
	})
	text, err := json.Marshal(fields)
	if err != nil || key.UnmarshalJSON(text) != nil || !key.Valid() {
		return key, false
	}
	if r, ok := key.Key.(*rsa.PublicKey); ok && (r.N.BitLen() < 2048 || r.N.BitLen() > 16384) {
		return key, false
	}
	return key, key.Use == "" || key.Use == "sig"
}
