package keys

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"unicode"
)

// mappingRules are ssl.principal.mapping.rules: the first that fits a subject makes a user's name of it.
type mappingRules []mappingRule

type mappingRule struct {
	pattern     *pattern // nil for DEFAULT
	replacement []piece
	recase      func(string) string // may be nil
	once        bool                // replaces only the first match
}

// piece is a part of a replacement: text, or else what a group matched.
type piece struct {
	text  string
	group int
}

var errRuleForm = errors.New(`want DEFAULT or RULE:pattern/replacement/ and then L, U or nothing; a slash within is written \/`)

func parseRules(text string) (rules mappingRules, err error) {
	const blanks = " \t\n\v\f\r"
	text = cmp.Or(text, "DEFAULT")
	for {
		if text = strings.TrimLeft(text, blanks+","); text == "" {
			return rules, nil
		}
		rule, rest, err := parseRule(text)
		if rest = strings.TrimLeft(rest, blanks); err != nil || rest != "" && rest[0] != ',' {
			return nil, fmt.Errorf("rule %d, at %.80q: %w", len(rules)+1, text, cmp.Or(err, errRuleForm))
		}
		rules, text = append(rules, rule), rest
	}
}

func parseRule(text string) (rule mappingRule, rest string, err error) {
	if rest, ok := strings.CutPrefix(text, "DEFAULT"); ok {
		return rule, rest, nil
	}
	rest, begun := strings.CutPrefix(text, "RULE:")
	expression, rest, _ := cutAtSlash(rest)
	replacement, rest, ended := cutAtSlash(rest)
	if !begun || !ended {
		return rule, "", errRuleForm
	}
	if rule.pattern, err = compilePattern(expression); err != nil {
		return rule, "", err
	}
	if strings.HasPrefix(rest, "L") {
		rule.recase, rest = lower, rest[1:]
	} else if strings.HasPrefix(rest, "U") {
		rule.recase, rest = upper, rest[1:]
	}
	for replacement != "" && err == nil {
		var p piece
		p, replacement, err = nextPiece(replacement, rule.pattern)
		rule.replacement = append(rule.replacement, p)
	}
	return rule, rest, err
}

func cutAtSlash(text string) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '/':
			return text[:i], text[i+1:], true
		}
	}
	return "", "", false
}

// nextPiece reads the beginning of a replacement in Java's syntax.
func nextPiece(text string, of *pattern) (p piece, rest string, err error) {
	groups := of.first.NumSubexp()
	digit := func(at int) bool { return at < len(text) && '0' <= text[at] && text[at] <= '9' }
	switch {
	case text[0] == '\\' && len(text) > 1:
		return piece{text: text[1:2]}, text[2:], nil
	case text[0] != '$':
		return piece{text: text[:1]}, text[1:], nil
	case strings.HasPrefix(text, "${"):
		if name, rest, ok := strings.Cut(text[2:], "}"); ok && of.first.SubexpIndex(name) > 0 {
			return piece{group: of.first.SubexpIndex(name)}, rest, nil
		}
	case digit(1):
		end := 1
		for ; digit(end) && p.group*10+int(text[end]-'0') <= groups; end++ {
			p.group = p.group*10 + int(text[end]-'0')
		}
		if end > 1 {
			return p, text[end:], nil
		}
		if groups > 0 { // Kafka takes the number of a missing group for text
			return piece{text: "$"}, text[1:], nil
		}
	}
	return p, "", fmt.Errorf(`%.20q names no group of the pattern; a dollar sign is written \$`, text)
}

func (rules mappingRules) apply(subject string) (string, error) {
	for _, rule := range rules {
		switch {
		case rule.pattern == nil:
			return subject, nil
		case strings.ContainsAny(subject, rule.pattern.unsure):
			return "", fmt.Errorf("the subject %.200q has characters that ssl.principal.mapping.rules are not applied to", subject)
		case rule.pattern.whole.MatchString(subject):
			return rule.replace(subject)
		}
	}
	return "", fmt.Errorf("none of ssl.principal.mapping.rules fits %.200q", subject)
}

// replace searches anew and replaces every match, as Kafka does: the first need not be all of the subject.
func (rule mappingRule) replace(subject string) (string, error) {
	const maxMatches = 16
	var name []byte
	done, count := 0, 0
	for match := range rule.pattern.matches(subject) {
		name, done = append(name, subject[done:match[0]]...), match[1]
		for _, p := range rule.replacement {
			if from := match[2*p.group]; p.text == "" && from >= 0 && len(name) <= math.MaxInt16 {
				p.text = subject[from:match[2*p.group+1]]
			}
			name = append(name, p.text...)
		}
		if count++; count > maxMatches || len(name) > math.MaxInt16 {
			return "", fmt.Errorf("one of ssl.principal.mapping.rules matches %.200q too often, or makes too long a name of it", subject)
		}
		if rule.once {
			break
		}
	}
	name = append(name, subject[done:]...)
	if rule.recase != nil {
		return rule.recase(string(name)), nil
	}
	return string(name), nil
}

// upper and lower know the letters of names that Java does not change one for one.
func upper(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "ß", "SS")) }

func lower(name string) string {
	letters := []rune(strings.ReplaceAll(name, "İ", "i\u0307"))
	for i, r := range letters {
		if r == 'Σ' && i > 0 && unicode.IsLetter(letters[i-1]) && (i+1 == len(letters) || !unicode.IsLetter(letters[i+1])) {
			letters[i] = 'ς'
		}
	}
	return strings.ToLower(string(letters))
}
