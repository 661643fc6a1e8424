package peer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
)

const tokenURL = "sasl.oauthbearer.token.endpoint.url"

// ErrNoToken is a login that failed before a broker was asked.
var ErrNoToken = errors.New(tokenURL + " gave no token")

// bearer logs in with the token in a file, or one got for a client's id and secret (KIP-768). options are those of JAAS.
func (s Settings) bearer(options Settings) (sasl.Mechanism, error) {
	at, err := url.Parse(s.Get(tokenURL))
	if err != nil || at.Scheme != "file" && at.Scheme != "https" && at.Scheme != "http" {
		return nil, errors.New("OAUTHBEARER needs " + tokenURL + ", beginning with https://, http:// or file:")
	}
	extensions := map[string]string{}
	for key, value := range options {
		if name, ok := strings.CutPrefix(key, "extension_"); ok {
			extensions[name] = value
		}
	}
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := s.token(ctx, at, options)
		if token = strings.TrimSpace(token); err != nil || token == "" {
			// Only the text is kept, lest it be taken for an error of the way to the broker.
			return oauth.Auth{}, fmt.Errorf("%w: %s", ErrNoToken, cmp.Or(err, errors.New("it is empty")).Error())
		}
		return oauth.Auth{Token: token, Extensions: extensions}, nil
	}), nil
}

func (s Settings) token(ctx context.Context, at *url.URL, options Settings) (string, error) {
	if at.Scheme == "file" {
		return config.ReadText(cmp.Or(at.Path, at.Opaque))
	}
	form := url.Values{"grant_type": {"client_credentials"}}
	if scope := cmp.Or(s.Get("sasl.oauthbearer.scope"), options["scope"]); scope != "" {
		form.Set("scope", scope)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, at.String(), strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	const client = "sasl.oauthbearer.client.credentials.client."
	id, secret := cmp.Or(s.Get(client+"id"), options["clientId"]), cmp.Or(s.Get(client+"secret"), options["clientSecret"])
	if strings.EqualFold(s.Get("sasl.oauthbearer.header.urlencode"), "true") {
		id, secret = url.QueryEscape(id), url.QueryEscape(secret)
	}
	req.SetBasicAuth(id, secret)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return askForToken(req, options)
}

func askForToken(req *http.Request, options Settings) (string, error) {
	trust, err := keys.OpenClient(options.Get)
	if err != nil {
		return "", err
	}
	client := http.Client{
		Transport:     &http.Transport{TLSClientConfig: trust.Config(req.URL.Hostname()), DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the secret goes nowhere else
		Timeout:       10 * time.Second,
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	var answer struct {
		Token string `json:"access_token"`
	}
	if err = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer); resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("it answers %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return answer.Token, errors.Join(err, resp.Body.Close())
}
