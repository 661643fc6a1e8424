package kafkatools

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/samsalog/samsa/internal/spoken"
)

// options are a command line.
type options struct {
	// given are the flags in their order, each under its first name; words is what stands between them.
	given []option
	words []string
	// wrong is the first value that could not be read.
	wrong error
}

type option struct{ name, value string }

// declarations returns the flags that a help has: lines such as "  --config, -c FILE  text". A value in brackets may be left out.
func declarations(help string) [][]string {
	return regexp.MustCompile(`(?m)^  (--[\w.-]+(?:, --?[\w.-]+)*)(?: (\S+))?`).FindAllStringSubmatch(help+"\n  --help, -h\n  --version", -1)
}

// parse takes what Kafka's parsers take: one dash or two, and a value after = or as the next argument.
func (o *options) parse(help string, args []string) error {
	flags, optional, all := flag.NewFlagSet("", flag.ContinueOnError), map[string]bool{}, []string(nil)
	flags.SetOutput(io.Discard)
	for _, d := range declarations(help) {
		names := strings.FieldsFunc(d[1], func(r rune) bool { return r == ',' || r == ' ' })
		first := strings.TrimLeft(names[0], "-")
		note := func(value string) error { o.given = append(o.given, option{first, value}); return nil }
		for _, name := range names {
			all, name = append(all, name), strings.TrimLeft(name, "-")
			if optional[name] = strings.HasPrefix(d[2], "["); d[2] == "" {
				flags.BoolFunc(name, "", note)
			} else {
				flags.Func(name, "", note)
			}
		}
	}
	args = slices.Clone(args)
	for i, arg := range args {
		if strings.HasPrefix(arg, "-") && optional[strings.TrimLeft(arg, "-")] && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
			args[i] += "="
		}
	}
	for len(args) > 0 {
		if err := flags.Parse(args); err != nil {
			return unknownFlag(err, all)
		}
		if args = flags.Args(); len(args) > 0 {
			o.words, args = append(o.words, args[0]), args[1:]
		}
	}
	return nil
}

func unknownFlag(err error, all []string) error {
	name, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -")
	if !unknown {
		return err
	}
	if meant := spoken.Nearest("--"+name, all); meant != "" {
		return fmt.Errorf("there is no flag --%s here; did you mean %s?", name, meant)
	}
	return fmt.Errorf("there is no flag --%s here; see --help", name)
}

// all are the values of a flag that may be repeated.
func (o *options) all(name string) (values []string) {
	for _, g := range o.given {
		if g.name == name {
			values = append(values, g.value)
		}
	}
	return values
}

// has tells whether one of the flags is there.
func (o *options) has(names ...string) bool {
	return slices.ContainsFunc(o.given, func(g option) bool { return slices.Contains(names, g.name) })
}

// text is the value of a flag that stands at most once.
func (o *options) text(name string) string {
	values := o.all(name)
	if len(values) == 0 {
		return ""
	}
	if len(values) > 1 {
		o.refuse("--%s is given more than once", name)
	}
	return values[0]
}

// number is the value of a flag, or otherwise.
func (o *options) number(name string, otherwise int64) int64 {
	if !o.has(name) {
		return otherwise
	}
	return o.integer("--"+name, o.text(name), 64)
}

// small is number for what the protocol has 32 bits for.
func (o *options) small(name string, otherwise int32) int32 {
	if !o.has(name) {
		return otherwise
	}
	return int32(o.integer("--"+name, o.text(name), 32))
}

func (o *options) integer(what, text string, bits int) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, bits)
	if err != nil {
		o.refuse("%s: %q is no number of %d bits", what, text, bits)
	}
	return n
}

// ids reads numbers with a separator between them.
func (o *options) ids(what, text, separator string) (ids []int32) {
	for _, id := range split(text, separator) {
		ids = append(ids, int32(o.integer(what, id, 32)))
	}
	return ids
}

// pairs are the KEY=VALUE of a flag.
func (o *options) pairs(name string) map[string]string {
	all := map[string]string{}
	for _, pair := range o.all(name) {
		key, value, _ := strings.Cut(pair, "=")
		all[key] = value
	}
	return all
}

// need insists on flags.
func (o *options) need(names ...string) {
	for _, name := range names {
		if !o.has(name) {
			o.refuse("--%s is missing", name)
		}
	}
}

// oneOf insists on exactly one of the flags, and returns it.
func (o *options) oneOf(names ...string) string {
	there := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !o.has(name) })
	if len(there) != 1 {
		o.refuse("give exactly one of --%s", strings.Join(names, ", --"))
		return ""
	}
	return there[0]
}

// verb insists on one of the words, and returns it.
func (o *options) verb(verbs ...string) string {
	if len(o.words) != 1 || !slices.Contains(verbs, o.words[0]) {
		o.refuse("say one of %s", strings.Join(verbs, ", "))
		return ""
	}
	return o.words[0]
}

// refuse notes a fault of the command line. No broker is asked after one.
func (o *options) refuse(format string, args ...any) {
	if o.wrong == nil {
		o.wrong = usageError{fmt.Errorf(format, args...)}
	}
}

// usageError goes to standard error in every tool.
type usageError struct{ error }

func isUsage(err error) bool { return errors.As(err, new(usageError)) }

// split leaves out spaces around the parts, and empty ones.
func split(text, separator string) (parts []string) {
	for part := range strings.SplitSeq(text, separator) {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// pattern reads a regular expression that must match a whole name. As in Kafka, a comma means "or".
func (o *options) pattern(text string) *regexp.Regexp {
	text = strings.Trim(strings.NewReplacer(",", "|", " ", "").Replace(text), `"'`)
	pattern, err := regexp.Compile("^(?:" + text + ")$")
	if err != nil {
		o.refuse("%q is no regular expression: %w", text, err)
		return regexp.MustCompile("^$")
	}
	return pattern
}
