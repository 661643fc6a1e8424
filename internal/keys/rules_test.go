package keys

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// wantError wants an error that has text in it and no password (KEY-5), or none if text is empty.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && (!strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "-secret")) {
		t.Fatalf("error %v, want %q", err, text)
	}
}

// answers reads what Java said; testdata/make.sh asks it.
func answers(file string) (rows [][]string) {
	for line := range strings.Lines(string(must(os.ReadFile("testdata/" + file)))) {
		rows = append(rows, strings.Split(strings.TrimRight(line, "\r\n"), "\t"))
	}
	return rows
}

func TestNamesAreJavas(t *testing.T) {
	for _, row := range answers("names.tsv") {
		if got, err := distinguishedName(must(hex.DecodeString(row[1]))); err != nil || got != row[2] {
			t.Errorf("%s: %q, %v; Java says %q", row[0], got, err, row[2])
		}
	}
}

func mapped(text, subject string) (string, error) {
	rules, err := parseRules(text)
	if err != nil {
		return "", err
	}
	return rules.apply(subject)
}

func TestRulesAreKafkas(t *testing.T) {
	for _, row := range answers("rules.tsv") {
		got, err := mapped(row[0], row[1])
		if err != nil {
			got = "(refused)"
		}
		if got != row[2] {
			t.Errorf("%s on %s: %q, %v; Kafka says %q", row[0], row[1], got, err, row[2])
		}
	}
}

// KEY-4
func TestWhatGoWouldReadOtherwiseIsRefused(t *testing.T) {
	for _, pattern := range []string{`(?!a).*`, `.*(?<=a)`, `(.)\1`, `.*+`, `[a-z&&b]`, `[[:alpha:]]`, `(?U)\w+`, `(?x)a b`, `(?i)é`, `\p{InGreek}`} {
		_, err := parseRules("RULE:" + pattern + "/x/")
		wantError(t, err, "Samsa does not read")
	}
	_, err := mapped("RULE:CN=(.*)/$1/,DEFAULT", "CN=a\rb")
	wantError(t, err, `"CN=a\rb"`)
}

func FuzzMappingRules(f *testing.F) {
	for _, row := range answers("rules.tsv") {
		f.Add(row[0], row[1])
	}
	for _, row := range answers("names.tsv") {
		f.Add("RULE:.*CN=([^,]*).*/$1/L", string(must(hex.DecodeString(row[1]))))
	}
	f.Fuzz(func(t *testing.T, rules, subject string) {
		if len(rules) > 400 || len(subject) > 200 {
			t.Skip("too long: the time is the product of both lengths")
		}
		if name, err := distinguishedName([]byte(subject)); err == nil {
			subject = name
		}
		name, err := mapped(rules, subject)
		if err != nil {
			return
		}
		if again, err := mapped(rules+",DEFAULT", subject); err != nil || again != name {
			t.Errorf("%q, but with a further rule %q, %v", name, again, err)
		}
	})
}
