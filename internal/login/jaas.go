package login

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// module is one entry of JAAS text: CLASS FLAG key=value …;
type module struct {
	class   string
	options map[string]string
}

// parseJAASLine reads a value of sasl.jaas.config, which has one module.
func parseJAASLine(text string) ([]module, error) {
	p := jaasParser{text: text, rest: text}
	m := p.module()
	if p.more() {
		p.fail("nothing after the login module's ;")
	}
	return []module{m}, p.err
}

// parseJAASFile reads sections: NAME { modules };
func parseJAASFile(text string) (map[string][]module, error) {
	p := jaasParser{text: text, rest: text}
	sections := map[string][]module{}
	for p.more() {
		name := p.value("the name of a section")
		if sections[name] != nil {
			p.fail("a section whose name is new")
		}
		p.expect("{")
		for p.more() && p.rest[0] != '}' {
			sections[name] = append(sections[name], p.module())
		}
		p.expect("}")
		p.expect(";")
	}
	return sections, p.err
}

// jaasParser stops at its first error, which names the place and never the text: any of it may be a password (LOGIN-2).
type jaasParser struct {
	text, rest string
	err        error
}

func (p *jaasParser) fail(expected string) {
	if p.err == nil {
		read := p.text[:len(p.text)-len(p.rest)]
		column := utf8.RuneCountInString(read[strings.LastIndexByte(read, '\n')+1:])
		p.err = fmt.Errorf("line %d, character %d: expected %s", strings.Count(read, "\n")+1, column+1, expected)
	}
	p.rest = ""
}

func (p *jaasParser) module() module {
	const flags = "required, requisite, sufficient or optional"
	m := module{class: p.value("the class of a login module"), options: map[string]string{}}
	if !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, strings.ToLower(p.value(flags))) {
		p.fail(flags)
	}
	for p.more() && p.rest[0] != ';' {
		key := p.value("an option or ;")
		p.expect("=")
		m.options[key] = p.value("a value in straight quotes")
	}
	p.expect(";")
	return m
}

// more passes over blanks and comments, and tells whether anything follows.
func (p *jaasParser) more() bool {
	for {
		p.rest = strings.TrimLeftFunc(p.rest, func(r rune) bool { return r <= ' ' })
		switch {
		case strings.HasPrefix(p.rest, "/*"):
			_, p.rest, _ = strings.Cut(p.rest[2:], "*/")
		case strings.HasPrefix(p.rest, "//"):
			_, p.rest, _ = strings.Cut(p.rest, "\n")
		default:
			return p.rest != ""
		}
	}
}

func (p *jaasParser) expect(mark string) {
	if !p.more() || !strings.HasPrefix(p.rest, mark) {
		p.fail(mark)
	}
	p.rest = strings.TrimPrefix(p.rest, mark)
}

// value reads a word or a quoted text.
func (p *jaasParser) value(expected string) string {
	if p.more() && (p.rest[0] == '"' || p.rest[0] == '\'') {
		return p.quoted()
	}
	before := p.rest
	p.rest = strings.TrimLeftFunc(p.rest, func(r rune) bool {
		return unicode.In(r, unicode.Letter, unicode.Mark, unicode.Digit) || strings.ContainsRune("._-$*@", r)
	})
	if len(p.rest) == len(before) {
		p.fail(expected)
		return ""
	}
	return before[:len(before)-len(p.rest)]
}

func (p *jaasParser) quoted() string {
	var b []byte
	for mark := p.take(); p.rest != "" && p.rest[0] != '\n'; {
		switch c := p.take(); {
		case c == mark:
			return string(b)
		case c == '\\' && p.rest != "":
			b = p.appendEscaped(b)
		default:
			b = append(b, c)
		}
	}
	p.fail("a closing quote")
	return ""
}

// appendEscaped reads what follows a backslash, as java.io.StreamTokenizer does.
func (p *jaasParser) appendEscaped(b []byte) []byte {
	code, digits := rune(0), 0
	for ; digits < 3 && code < 0o40 && p.rest != "" && p.rest[0] >= '0' && p.rest[0] <= '7'; digits++ {
		code = code<<3 | rune(p.take()-'0')
	}
	if digits > 0 {
		return utf8.AppendRune(b, code)
	}
	c := p.take()
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	return append(b, c)
}

func (p *jaasParser) take() (c byte) {
	c, p.rest = p.rest[0], p.rest[1:]
	return c
}
