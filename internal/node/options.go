package node

import (
	"cmp"
	"errors"
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"time"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/secured"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

// DefaultListen is where a node listens if nothing else is said.
const DefaultListen = "127.0.0.1:9092"

// Options are the fields of samsa.Config, which explains them, and a clock.
type Options struct {
	Dirs       []string
	Listen     string
	Properties map[string]string
	Logger     *slog.Logger
	FS         vfs.FS
	ReadOnly   bool
	Scratch    string
	// Securing takes the directory for secured before it has keys; for Check.
	Securing bool
	// Now stamps what is stored and decides what has expired; nil: time.Now. Sessions and timeouts of requests go by real time.
	Now func() time.Time
}

func (o *Options) setDefaults() {
	if o.FS == nil {
		o.FS = vfs.NewOS()
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
}

// errNoDirs is a configuration without a place for the data.
var errNoDirs = errors.New("samsa: no log directory: set Dirs, or log.dirs in Properties")

// static merges the fields into properties and checks all of it.
func (o *Options) static() (*config.Static, []config.Warning, error) {
	props := config.Merge(o.Properties, o.SecuredDefaults())
	if err := config.Place(props, o.Dirs, o.Listen, DefaultListen); err != nil {
		return nil, nil, err
	}
	if props["log.dirs"] == "" && props["log.dir"] == "" {
		return nil, nil, errNoDirs
	}
	twice := config.OneSpelling(o.FS, props)
	if o.ReadOnly {
		maps.Copy(props, readOnlyProperties())
		if err := o.asFound(props); err != nil {
			return nil, nil, err
		}
	}
	if props["node.id"] == "" && props["broker.id"] == "" {
		props["node.id"] = o.nodeOf(props)
	}
	static, warnings, err := config.Load(props)
	return static, append(warnings, twice...), err
}

// SecuredDefaults returns the settings that a secured directory adds; nil for any other.
func (o *Options) SecuredDefaults() map[string]string {
	o.setDefaults()
	logDirs := cmp.Or(strings.Join(o.Dirs, ","), o.Properties["log.dirs"], o.Properties["log.dir"])
	var dirs []string
	for dir := range strings.SplitSeq(o.Properties["metadata.log.dir"]+","+logDirs, ",") {
		if dir = strings.TrimSpace(dir); dir != "" {
			dirs = append(dirs, dir)
		}
	}
	dir := secured.Find(o.FS, dirs)
	if dir == "" && o.Securing && len(dirs) > 0 {
		dir = dirs[0]
	}
	if dir == "" {
		return nil
	}
	return secured.Defaults(dir, o.Properties, DefaultListen)
}

func (o *Options) warn(warnings []config.Warning) {
	o.setDefaults()
	for _, w := range warnings {
		o.Logger.Warn("configuration: "+w.Text, "key", w.Key)
	}
}

// nodeOf is the number of a node that no setting gives one: whose directory it is, or 1 for a new one.
func (o *Options) nodeOf(props map[string]string) string {
	dirs := cmp.Or(props["log.dirs"], props["log.dir"])
	first, _, _ := strings.Cut(dirs, ",")
	meta, err := checkpoint.ReadMetaProperties(o.FS, filepath.Join(strings.TrimSpace(first), layout.MetaPropertiesFile))
	if err != nil || meta.NodeID == checkpoint.NoNodeID {
		return "1" // what is wrong with the directory is told when it is opened
	}
	return nodeName(meta.NodeID)
}
