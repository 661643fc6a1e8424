package keys

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// pattern is a regular expression of Java's, run by Go's engine in linear time. What that cannot do, or would understand in
// another way, is refused (KEY-4).
type pattern struct {
	whole, first *regexp.Regexp
	later        *regexp.Regexp // skips a character, which is there for ^ and \b to see
	unsure       string         // characters of a subject that the two engines disagree on
}

func compilePattern(java string) (*pattern, error) {
	t := translation{rest: java}
	expression, err := t.all()
	if err = cmp.Or(err, checkSize(expression)); err != nil {
		return nil, err
	}
	p := &pattern{unsure: "\n\v\f\r\u0085\u2028\u2029"}
	if t.foldsASCII {
		p.unsure += "\u017f\u212a" // Go takes them for s and k
	}
	var errs [3]error
	p.first, errs[0] = regexp.Compile(expression)
	p.whole, errs[1] = regexp.Compile(`\A(?:` + expression + `)\z`)
	p.later, errs[2] = regexp.Compile(`\A.+?(` + expression + `)`)
	return p, cmp.Or(errs[:]...)
}

func checkSize(expression string) error {
	const maxSteps, maxGroups = 20_000, 99
	tree, err := syntax.Parse(expression, syntax.Perl)
	if bad, ok := errors.AsType[*syntax.Error](err); ok && bad.Code == syntax.ErrInvalidRepeatOp {
		return notRead("a possessive or doubled quantifier")
	} else if err != nil {
		return err
	}
	program, err := syntax.Compile(tree.Simplify())
	if err != nil || len(program.Inst) > maxSteps || tree.MaxCap() > maxGroups {
		return errors.New("the pattern is too large")
	}
	return nil
}

// matches yields the positions of each match and its groups. Java, unlike Go, finds an empty one right after another.
func (p *pattern) matches(s string) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		for match := p.first.FindStringSubmatchIndex(s); match != nil && yield(match); {
			_, back := utf8.DecodeLastRuneInString(s[match[0]:match[1]])
			from := match[1] - back
			if match = p.later.FindStringSubmatchIndex(s[from:]); match == nil {
				return
			}
			match = match[2:]
			for i := range match {
				if match[i] >= 0 {
					match[i] += from
				}
			}
		}
	}
}

func notRead(what string) error {
	return fmt.Errorf("the pattern has %s, which Samsa does not read", what)
}

// translation turns Java's syntax into Go's.
type translation struct {
	rest       string
	inClass    bool
	foldsASCII bool // has (?i) without u
	wideLetter bool // has a letter beyond ASCII that has cases
}

func (t *translation) all() (string, error) {
	var b strings.Builder
	for t.rest != "" {
		text, err := t.next()
		if err != nil {
			return "", err
		}
		b.WriteString(text)
	}
	if t.foldsASCII && t.wideLetter {
		return "", notRead("letters beyond ASCII under (?i), not (?iu)")
	}
	return b.String(), nil
}

// skip passes over prefix and returns it, if it comes next.
func (t *translation) skip(prefix string) string {
	if !strings.HasPrefix(t.rest, prefix) {
		return ""
	}
	t.rest = t.rest[len(prefix):]
	return prefix
}

func (t *translation) take() rune {
	r, size := utf8.DecodeRuneInString(t.rest)
	t.rest = t.rest[size:]
	return r
}

func (t *translation) literal(r rune) string {
	t.wideLetter = t.wideLetter || r > unicode.MaxASCII && unicode.SimpleFold(r) != r
	return fmt.Sprintf(`\x{%x}`, r)
}

func (t *translation) next() (string, error) {
	r := t.take()
	switch {
	case r == '\\':
		return t.escape()
	case r > unicode.MaxASCII:
		return t.literal(r), nil
	case t.inClass && (r == '[' || r == '&' && t.skip("&") != ""):
		return "", notRead("[ or && within a class of characters")
	case t.inClass:
		t.inClass = r != ']'
	case r == '[':
		t.inClass = true
		return "[" + t.skip("^") + t.skip("]"), nil
	case r == '(' && t.skip("?") != "":
		return t.group()
	}
	return string(r), nil
}

// group reads what follows "(?".
func (t *translation) group() (string, error) {
	if cmp.Or(t.skip("="), t.skip("!"), t.skip("<="), t.skip("<!"), t.skip(">")) != "" {
		return "", notRead("a lookahead, a lookbehind or an atomic group")
	}
	flags := t.skip(t.rest[:max(0, strings.IndexAny(t.rest, ":)<"))])
	on, off, _ := strings.Cut(flags, "-")
	if strings.Trim(on, "imsu")+strings.Trim(off, "ims") != "" {
		return "", notRead("a flag other than i, m, s and u")
	}
	t.foldsASCII = t.foldsASCII || strings.Contains(on, "i") && !strings.Contains(on, "u")
	return "(?" + strings.ReplaceAll(flags, "u", ""), nil
}

// escape reads what follows a backslash.
func (t *translation) escape() (string, error) {
	switch r := t.take(); {
	case r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r):
		return t.literal(r), nil
	case strings.ContainsRune("aAbBdDfnrsStwWz", r):
		return `\` + string(r), nil
	case r == 'Z':
		return `\z`, nil
	case r == 'h':
		return t.class(`\t\x{180e}\p{Zs}`), nil
	case r == 'x':
		return t.code(t.argument(2))
	case r == 'u':
		return t.code(t.argument(4))
	case r == 'p' || r == 'P':
		return t.property(t.argument(1), r == 'P')
	case r == 'Q':
		var b strings.Builder
		for t.rest != "" && t.skip(`\E`) == "" {
			b.WriteString(t.literal(t.take()))
		}
		return b.String(), nil
	default:
		return "", notRead(`\` + string(r))
	}
}

// argument reads what stands in braces, or else n bytes.
func (t *translation) argument(n int) string {
	if inner, rest, ok := strings.Cut(t.rest, "}"); ok && strings.HasPrefix(inner, "{") {
		t.rest = rest
		return inner[1:]
	}
	return t.skip(t.rest[:min(n, len(t.rest))])
}

func (t *translation) code(hex string) (string, error) {
	n, err := strconv.ParseUint(hex, 16, 31)
	if err != nil || !utf8.ValidRune(rune(n)) {
		return "", notRead(fmt.Sprintf("the character code %.20q", hex))
	}
	return t.literal(rune(n)), nil
}

func (t *translation) property(name string, negated bool) (string, error) {
	not := ""
	if negated {
		not = "^"
	}
	switch name {
	case "Alnum", "Alpha", "ASCII", "Blank", "Cntrl", "Digit", "Graph", "Lower", "Print", "Punct", "Space", "Upper", "XDigit":
		return t.class("[:" + not + strings.ToLower(name) + ":]"), nil
	}
	if bare := strings.TrimPrefix(name, "Is"); unicode.Categories[bare] != nil || unicode.Scripts[bare] != nil {
		return `\p{` + not + bare + "}", nil
	}
	return "", notRead(fmt.Sprintf("the class %.40q", name))
}

func (t *translation) class(members string) string {
	if t.inClass {
		return members
	}
	return "[" + members + "]"
}
