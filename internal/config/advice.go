package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/spoken"
)

// Refuse tests values one by one and returns what is wrong with any of them: the place, the value as it was typed and what to write instead.
func Refuse(given map[string]Given) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(given)) {
		g, d := given[name], (*Static)(nil).definitionOf(name)
		if d == nil || strings.Contains(g.Value, "${") {
			continue // Load warns, or asks a provider
		}
		if _, err := d.Parse(g.Value); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", g.Where, advised(named(err, name), d, g.Value)))
		}
	}
	return errors.Join(errs...)
}

// advised adds to a refusal what to write instead, if that is clear.
func advised(err error, d *Definition, raw string) error {
	if instead := instead(d, raw); instead != "" {
		return fmt.Errorf("%w; write %s", err, instead)
	}
	return err
}

// instead is the value that somebody meant who typed raw, "" when that is not clear. It is always one that d takes.
func instead(d *Definition, raw string) string {
	typed := strings.TrimSpace(raw)
	if value, _, ok := strings.Cut(typed, " #"); ok { // a comment stands on a line of its own
		typed = strings.TrimSpace(value)
	}
	typed = strings.Trim(typed, `"'`)
	candidates := []string{typed, strings.ToLower(typed), strings.ToUpper(typed)}
	switch d.Type {
	case Boolean:
		candidates = append(candidates, map[string]string{"yes": "true", "on": "true", "1": "true", "no": "false", "off": "false", "0": "false"}[strings.ToLower(typed)])
	case Int, Short, Long:
		candidates = append(candidates, numbers(d.Name, typed)...)
	}
	for _, c := range candidates {
		if _, err := d.Parse(c); err == nil && c != "" {
			return c
		}
	}
	return ""
}

// numbers are what a whole number with a unit, separators or a fraction of zeros can mean.
func numbers(name, typed string) []string {
	var out []string
	if n, err := spoken.Setting(name, typed); err == nil {
		out = append(out, n)
	}
	groups := strings.FieldsFunc(typed, func(r rune) bool { return strings.ContainsRune("_,.' \u00A0\u202F", r) })
	f, err := strconv.ParseFloat(typed, 64)
	switch grouped := thousands(groups); { // 100.000 could be either
	case grouped && (err != nil || !strings.Contains(typed, ".")):
		out = append(out, strings.Join(groups, ""))
	case !grouped && err == nil && f == math.Trunc(f) && math.Abs(f) < 1<<53:
		out = append(out, strconv.FormatInt(int64(f), 10))
	}
	return out
}

// thousands tells whether the parts of a number are groups of three digits, so that their separator is no decimal point.
func thousands(groups []string) bool {
	for i, g := range groups {
		if i > 0 && len(g) != 3 || i == 0 && len(g) > 3 {
			return false
		}
	}
	return len(groups) > 1
}
