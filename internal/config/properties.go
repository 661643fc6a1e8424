package config

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/samsalog/samsa/internal/textfile"
	"github.com/samsalog/samsa/storage/checkpoint"
)

// maxPropertiesBytes bounds a properties file; a real one is a few KiB.
const maxPropertiesBytes = 4 << 20

// Given is a setting as somebody wrote it.
type Given struct {
	Name, Value string
	// Where is the place in words: "line 3 of server.properties", "SAMSA_NUM_PARTITIONS in the environment".
	Where string
}

// ReadProperties reads a server.properties, in the syntax of java.util.Properties and in any encoding that editors save. The settings come in the
// order of the file, of which a later one wins over an earlier one of the same name. The warnings are about what Java reads
// otherwise than it looks. file is what messages call it.
func ReadProperties(file string, r io.Reader) ([]Given, []Warning, error) {
	p := properties{file: file, lines: textfile.NewLines(r, maxPropertiesBytes), first: map[string]int{}}
	for size := 0; ; {
		text, err := p.next()
		if errors.Is(err, io.EOF) {
			return p.given, p.warnings, nil
		}
		if size += len(text); err == nil && size > maxPropertiesBytes {
			err = fmt.Errorf("it is larger than %d bytes", maxPropertiesBytes)
		}
		if err == nil {
			err = p.take(text)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("configuration %s: %w", file, err)
		}
	}
}

// ParseProperties is ReadProperties for those who ask for the values alone.
func ParseProperties(r io.Reader) (map[string]string, error) {
	given, _, err := ReadProperties("file", r)
	if err != nil {
		return nil, err
	}
	props := make(map[string]string, len(given))
	for _, g := range given {
		props[g.Name] = g.Value
	}
	return props, nil
}

// properties is a file that is being read.
type properties struct {
	file     string
	lines    *textfile.Lines
	number   int            // of the line on which the present setting begins
	first    map[string]int // the lines of the settings so far, by name
	given    []Given
	warnings []Warning
}

// next returns the next line with those that a backslash at its end joins to it.
func (p *properties) next() (string, error) {
	line, err := p.lines.Next()
	if err != nil {
		return "", err
	}
	p.number = p.lines.Number()
	text := string(line)
	if blank := strings.TrimLeft(text, " \t\f"); blank == "" || blank[0] == '#' || blank[0] == '!' {
		return "", nil
	}
	for continued(text) {
		more, err := p.lines.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return "", err
		}
		if name, _, ok := strings.Cut(string(more), "="); ok && (*Static)(nil).definitionOf(strings.TrimSpace(name)) != nil {
			p.warn(name, "the backslash at the end of line %d makes %s a part of the value before it, not a setting", p.lines.Number()-1, strings.TrimSpace(name))
		}
		text += "\n" + string(more)
	}
	return text, nil
}

// continued tells whether a line ends with an odd number of backslashes.
func continued(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// take keeps the setting of a line, if there is one.
func (p *properties) take(text string) error {
	props, err := checkpoint.ParseProperties([]byte(text))
	if err != nil { // the only thing that can be wrong
		return fmt.Errorf(`line %d: \u must be followed by four hexadecimal digits; a backslash itself is written \\`, p.number)
	}
	for name, value := range props {
		if what := cutShort(name, value); what != "" {
			return fmt.Errorf(`line %d: %s; if it has several lines, end each but the last with \`, p.number, what)
		}
		if line, twice := p.first[name]; twice {
			p.warn(name, "%s is set on line %d and again on line %d, which counts", name, line, p.number)
		}
		p.first[name] = p.number
		if lost := lostBackslash(text); lost != "" {
			p.warn(name, `%s on line %d: a single backslash is dropped, so the value is %q; write \\ for a backslash, or / in paths`, name, p.number, ShownValue(name, value))
		}
		p.given = append(p.given, Given{Name: name, Value: value, Where: fmt.Sprintf("line %d of %s", p.number, p.file)})
	}
	return nil
}

// cutShort tells of a secret whose further lines would be taken for the names of settings, and shown.
func cutShort(name, value string) string {
	text := strings.TrimSpace(value)
	ends := text == "" || strings.HasSuffix(text, "}") || strings.LastIndex(text, ";") > strings.LastIndex(text, `"`)
	switch {
	case strings.Count(name+text, "-----BEGIN") > strings.Count(text, "-----END"):
		return "a PEM text lacks its -----END"
	case strings.HasSuffix(name, "sasl.jaas.config") && !ends:
		return "a JAAS entry lacks its closing semicolon"
	case strings.HasPrefix(name, "-----"), strings.HasSuffix(name, "LoginModule"):
		return "a value stands in the place of a name"
	}
	return ""
}

func (p *properties) warn(name, format string, args ...any) {
	p.warnings = append(p.warnings, Warning{Key: strings.TrimSpace(name), Text: p.file + ": " + fmt.Sprintf(format, args...)})
}

// lostBackslash returns the first backslash, with what follows it, that leaves nothing behind: what follows is a letter or digit without a
// meaning of its own.
func lostBackslash(text string) string {
	for i := 0; i+1 < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		i++
		c := text[i]
		if c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z' && !strings.ContainsRune("tnrfu", rune(c)) {
			return text[i-1 : i+1]
		}
	}
	return ""
}

// ShownValue is a value as it may be shown: passwords never are, nor what belongs to a name nobody knows.
func ShownValue(name, value string) string {
	if d := (*Static)(nil).definitionOf(name); !authorizerKey(name) && (d == nil || d.Sensitive) {
		return "[hidden]"
	}
	if scheme, rest, _ := strings.Cut(value, "://"); strings.HasSuffix(name, ".url") && strings.Contains(rest, "@") {
		return scheme + "://[hidden]" + rest[strings.LastIndex(rest, "@"):]
	}
	return value
}
