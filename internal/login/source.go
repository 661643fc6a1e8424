package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/keys"
	"github.com/samsalog/samsa/internal/textfile"
)

// What the server of a key set may take.
const (
	maxKeySetBytes = 1 << 20
	maxRedirects   = 5
	fetchTimeout   = 10 * time.Second
)

// source reads the text of a key set.
type source func(context.Context) (string, error)

func sourceAt(address string, s setup) (source, error) {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Scheme != "file" && u.Scheme != "http" && u.Scheme != "https":
		return nil, errors.New("it must be a URL that begins with https://, http:// or file:")
	case u.Scheme == "file" && u.Host != "" && u.Host != "localhost":
		return nil, errors.New("the URL of a file has three slashes: file:///etc/keys.json")
	case u.Scheme == "file":
		path := cmp.Or(u.Path, u.Opaque)
		if drive := strings.TrimPrefix(path, "/"); filepath.VolumeName(drive) != "" {
			path = drive
		}
		return func(context.Context) (string, error) { return config.ReadText(path) }, nil
	}
	// As in Kafka, the login module, if there is one, holds the ssl.* settings for this server.
	options, _ := s.optionsOf(bearerModule)
	trust, err := keys.OpenClient(func(key string) string { return options[key] })
	if err != nil {
		return nil, err
	}
	algorithm, given := options["ssl.endpoint.identification.algorithm"]
	trust.AnyHost = given && algorithm == ""
	client := &http.Client{
		Transport: &http.Transport{TLSClientConfig: trust.Config(u.Hostname()), DisableKeepAlives: true, MaxResponseHeaderBytes: maxKeySetBytes},
		Timeout:   fetchTimeout, CheckRedirect: sameServer,
	}
	return func(ctx context.Context) (string, error) { return fetch(ctx, client, address) }, nil
}

// sameServer keeps redirects on the server that the settings name (LOGIN-3).
func sameServer(next *http.Request, before []*http.Request) error {
	if first := before[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host || len(before) > maxRedirects {
		return errors.New("the server redirects to another one, or too often")
	}
	return nil
}

func fetch(ctx context.Context, client *http.Client, address string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", err
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", errors.Unwrap(err) // without the URL, which may hold a secret
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the server answers with status %d", resp.StatusCode)
	}
	return textfile.Text(resp.Body, maxKeySetBytes)
}
