package cli

import (
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/vfs"
)

// warn tells what is odd about settings.
func warn(logger *slog.Logger, warnings []config.Warning) {
	for _, w := range warnings {
		logger.Warn("configuration: "+w.Text, "key", w.Key)
	}
}

// printSettings prints what the file, the environment and the flags come to, with where each setting is from. It fails
// where the start would.
func (o *serveOptions) printSettings(w io.Writer, logger *slog.Logger, c samsa.Config) error {
	props := maps.Clone(c.Properties)
	if err := config.Place(props, c.Dirs, c.Listen, samsa.DefaultListen); err != nil {
		return err
	}
	warn(logger, config.OneSpelling(vfs.NewOS(), props))
	_, warnings, err := config.Load(props)
	warn(logger, warnings)
	if err != nil {
		return explainStart(err)
	}
	given, _, err := o.given(os.Environ())
	if err != nil {
		return err
	}
	t := newTable("SETTING", "VALUE", "FROM")
	for _, name := range slices.Sorted(maps.Keys(props)) {
		from := given[name].Where
		switch {
		case name == "log.dirs" && len(o.dirs) > 0:
			from = "--dir"
		case name == "listeners" && o.listen != "":
			from = "--listen"
		case name == "samsa.http.listen" && o.http != "":
			from = "--http"
		case from == "":
			from = "default"
		}
		t.row(name, config.ShownValue(name, props[name]), from)
	}
	return t.write(w)
}
