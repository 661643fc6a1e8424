package keys

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// KerberosRules are sasl.kerberos.principal.to.local.rules: the first that fits a principal makes a user's name of it.
type KerberosRules struct {
	home  string
	rules []kerberosRule
}

type kerberosRule struct {
	parts  int     // of a name, without its realm; -1 for DEFAULT
	format []piece // group 0 is the realm, the others are the parts
	filter *pattern
	change mappingRule
	recase func(string) string
}

// ParseKerberosRules reads rules, of which DEFAULT fits the principals of the realm home.
func ParseKerberosRules(texts []string, home string) (KerberosRules, error) {
	form := regexp.MustCompile(`^RULE:\[(\d):([^\]]*)\](\([^)]*\))?(s/([^/]*)/([^/]*)/(g?))?/?([LU]?)$`)
	k := KerberosRules{home: home}
	for _, text := range texts {
		rule, err := kerberosRule{parts: -1}, error(nil)
		if text != "DEFAULT" {
			rule, err = parseKerberosRule(form.FindStringSubmatch(text))
		}
		if err != nil {
			return k, fmt.Errorf("%.80q: %w", text, err)
		}
		k.rules = append(k.rules, rule)
	}
	return k, nil
}

func parseKerberosRule(m []string) (rule kerberosRule, err error) {
	if m == nil {
		return rule, errors.New("want DEFAULT or RULE:[parts:format](pattern)s/pattern/replacement/ and then g, /L, /U or nothing")
	}
	parts, format, filter, change, from, to, everywhere, letter := m[1], m[2], m[3], m[4], m[5], m[6], m[7], m[8]
	rule.parts, rule.change.once = int(parts[0]-'0'), everywhere == ""
	rule.recase = map[string]func(string) string{"L": lower, "U": upper, "": strings.Clone}[letter]
	rule.format, err = parseFormat(format, rule.parts)
	if filter != "" && err == nil {
		rule.filter, err = compilePattern(filter[1 : len(filter)-1])
	}
	if change != "" && err == nil {
		rule.change.pattern, err = compilePattern(from)
	}
	for to != "" && err == nil {
		var p piece
		p, to, err = nextPiece(to, rule.change.pattern)
		rule.change.replacement = append(rule.change.replacement, p)
	}
	return rule, err
}

func parseFormat(format string, parts int) (pieces []piece, err error) {
	for i, text := range strings.Split(format, "$") {
		if i > 0 {
			rest := strings.TrimLeft(text, "0123456789")
			group, err := strconv.Atoi(text[:len(text)-len(rest)])
			if err != nil || group > parts {
				return nil, fmt.Errorf("its format can have $0 to $%d", parts)
			}
			pieces, text = append(pieces, piece{group: group}), rest
		}
		if text != "" {
			pieces = append(pieces, piece{text: text})
		}
	}
	return pieces, nil
}

// Apply returns the user's name for a principal such as parts[0]/parts[1]@realm. The error is safe to log.
func (k KerberosRules) Apply(parts []string, realm string) (string, error) {
	fields, whole := append([]string{realm}, parts...), strings.Join(parts, "/")+"@"+realm
	if len(parts) == 0 || len(parts) > 2 || strings.ContainsAny(strings.Join(fields, ""), "/@\n\v\f\r\u0085\u2028\u2029") {
		return "", fmt.Errorf("the principal %.200q is not name@REALM or name/host@REALM", whole)
	}
	for _, rule := range k.rules {
		if rule.parts < 0 && realm == k.home {
			return parts[0], nil
		}
		name, fits := rule.fit(fields)
		if !fits {
			continue
		}
		var err error
		if rule.change.pattern != nil {
			name, err = rule.change.replace(name)
		}
		if err != nil || strings.ContainsAny(name, "/@") {
			return "", fmt.Errorf("one of sasl.kerberos.principal.to.local.rules makes no simple name of %.200q", whole)
		}
		return rule.recase(name), nil
	}
	return "", fmt.Errorf("none of sasl.kerberos.principal.to.local.rules fits %.200q", whole)
}

func (rule kerberosRule) fit(fields []string) (name string, fits bool) {
	if len(fields) != rule.parts+1 {
		return "", false
	}
	for _, p := range rule.format {
		if p.text == "" {
			p.text = fields[p.group]
		}
		name += p.text
	}
	return name, rule.filter == nil || rule.filter.whole.MatchString(name)
}
