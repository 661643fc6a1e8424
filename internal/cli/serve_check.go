package cli

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/node"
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
func (o *serveOptions) printSettings(ctx context.Context, w io.Writer, c samsa.Config) error {
	options := o.nodeOptions(c)
	if err := node.Check(ctx, options); err != nil {
		return explainStart(err)
	}
	secured := options.SecuredDefaults()
	props := config.Merge(c.Properties, secured)
	if err := config.Place(props, c.Dirs, c.Listen, samsa.DefaultListen); err != nil {
		return err
	}
	config.OneSpelling(vfs.NewOS(), props)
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
		case secured[name] != "":
			from = "secured directory"
		case from == "":
			from = "default"
		}
		t.row(name, config.ShownValue(name, props[name]), from)
	}
	return t.write(w)
}
