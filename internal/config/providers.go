package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/textfile"
)

// providers replace ${NAME:[path:]key} in values (KIP-421), by the names that config.providers gives them.
type providers map[string]provider

type provider func(path, key string) (string, error)

const providerPrefix = "config.providers."

// Provided returns a client's settings with what their providers fill in.
func Provided(props map[string]string) (map[string]string, error) {
	s := &Static{props: Merge(props)}
	return s.props, s.provide()
}

// provide fills in the values of s.
func (s *Static) provide() (err error) {
	s.providers = providers{}
	for _, name := range splitList(strings.TrimSpace(s.props["config.providers"])) {
		if s.providers[name], err = newProvider(behind(s.props, providerPrefix+name+".")); err != nil {
			return fmt.Errorf("%s%s.%w", providerPrefix, name, err)
		}
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(s.props)) {
		s.props[name], err = s.providers.fill(name, s.props[name])
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// newProvider's errors begin with the setting that is wrong.
func newProvider(settings map[string]string) (provider, error) {
	const builtIn = "org.apache.kafka.common.config.provider."
	paths := splitList(strings.TrimSpace(settings["param.allowed.paths"]))
	switch strings.TrimSpace(settings["class"]) {
	case builtIn + "FileConfigProvider":
		return within(paths, fromProperties), nil
	case builtIn + "DirectoryConfigProvider":
		return within(paths, fromDirectory), nil
	case builtIn + "EnvVarConfigProvider":
		return fromVariables(settings)
	}
	return nil, errors.New("class must be " + builtIn + "FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider: other Java classes do not run here")
}

// fill leaves alone what names no provider. Kafka also leaves what a provider lacks, which makes a password of the placeholder.
func (p providers) fill(setting, value string) (string, error) {
	var out strings.Builder
	for {
		before, rest, _ := strings.Cut(value, "${")
		inner, rest, found := strings.Cut(rest, "}")
		if !found {
			return out.String() + value, nil
		}
		text := "${" + inner + "}"
		if name, place, ok := strings.Cut(inner, ":"); ok && p[name] != nil {
			path, key, ok := strings.Cut(place, ":")
			if !ok {
				path, key = "", place
			}
			var err error
			if text, err = p[name](path, key); err != nil {
				return "", fmt.Errorf("%s: ${%s}: %w", setting, inner, err)
			}
		}
		out.WriteString(before + text)
		value = rest
	}
}

func within(allowed []string, read provider) provider {
	return func(path, key string) (string, error) {
		if path == "" {
			return "", errors.New("want ${provider:path:key}")
		}
		path = filepath.Clean(path)
		if len(allowed) > 0 && !slices.ContainsFunc(allowed, func(dir string) bool {
			rest, err := filepath.Rel(dir, path)
			return err == nil && filepath.IsLocal(rest)
		}) {
			return "", errors.New("the path is not among the provider's allowed.paths")
		}
		return read(path, key)
	}
}

func fromProperties(path, key string) (string, error) {
	text, err := ReadText(path)
	if err != nil {
		return "", err
	}
	props, err := ParseProperties(strings.NewReader(text))
	value, ok := props[key]
	if err == nil && !ok {
		err = errors.New("the file has no such key")
	}
	return value, err
}

func fromDirectory(path, key string) (string, error) {
	if key != filepath.Base(key) {
		return "", errors.New("the key is not the name of a file")
	}
	return ReadText(filepath.Join(path, key))
}

func fromVariables(settings map[string]string) (provider, error) {
	pattern, limited := settings["param.allowlist.pattern"]
	allowed, err := regexp.Compile(`^(?:` + pattern + `)$`)
	if err != nil {
		return nil, fmt.Errorf("param.allowlist.pattern: %w", err)
	}
	return func(path, key string) (string, error) {
		if value, ok := os.LookupEnv(key); ok && path == "" && (!limited || allowed.MatchString(key)) {
			return value, nil
		}
		return "", errors.New("the environment has no such variable, or the provider's allowlist.pattern leaves it out")
	}, nil
}

// ReadText reads a small file of the host that a setting names, however it was saved, without the end of its last line.
func ReadText(path string) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path) // a pipe would block
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	text, err := textfile.Text(f, maxPropertiesBytes)
	return text, errors.Join(err, f.Close())
}
