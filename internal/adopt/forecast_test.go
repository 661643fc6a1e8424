package adopt

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/internal/testarchive"
	"github.com/samsalog/samsa/vfs"
)

const (
	unique  = ".0123456789abcdef0123456789abcdef"
	foreign = "version: 0\ntopic_id: BBBBBBBBBBBBBBBBBBBBBQ"
)

// odd is a node with two directories, /data as Apache Kafka left it, and a way to make things odd in them.
type odd struct {
	*testing.T
	*vfs.Mem
}

func (o odd) copyDir(from, to string) {
	entries, err := o.ReadDir(from)
	if err != nil {
		o.Fatal(err)
	}
	for _, e := range entries {
		testarchive.Put(o, o.Mem, to+"/"+e.Name(), testarchive.Get(o, o.Mem, from+"/"+e.Name()))
	}
}

func (o odd) move(from, to string) {
	if err := o.Rename(from, to); err != nil {
		o.Fatal(err)
	}
}

func (o odd) empty(dir string) {
	if err := o.RemoveAll(dir); err != nil {
		o.Fatal(err)
	}
	if err := o.MkdirAll(dir, 0o755); err != nil {
		o.Fatal(err)
	}
}

// logs are the sizes of the .log files below a directory.
func (o odd) logs(dir string) map[string]int {
	out := map[string]int{}
	entries, err := o.ReadDir(dir)
	if err != nil {
		return out
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".log") {
			out[e.Name()] = len(testarchive.Get(o, o.Mem, dir+"/"+e.Name()))
		}
	}
	return out
}

// TestForecast: of every kind of odd directory, serve makes what the report has foretold.
func TestForecast(t *testing.T) {
	const part, size = "/data/first-0", 1
	for name, c := range map[string]struct {
		spoil func(o odd)
		// path is the odd directory; kind and fate begin what is foretold of it, "": nothing is aside.
		path, kind, fate string
		missing, offline int
	}{
		"nothing odd": {func(odd) {}, part, "", "", 0, 0},
		"unknown topic": {func(o odd) {
			o.copyDir(part, "/data/strange-0")
			testarchive.Put(o, o.Mem, "/data/strange-0/partition.metadata", []byte(foreign))
		}, "/data/strange-0", "unknown", "renamed", 0, 0},
		"unknown topic without id":  {func(o odd) { o.copyDir(part, "/data/strange-0"); o.lose("/data/strange-0/partition.metadata") }, "/data/strange-0", "unknown", "renamed", 0, 0},
		"number too high":           {func(o odd) { o.copyDir(part, "/data/first-9") }, "/data/first-9", "unknown", "renamed", 0, 0},
		"another id":                {func(o odd) { testarchive.Put(o, o.Mem, part+"/partition.metadata", []byte(foreign)) }, part, "another id", "renamed", 1, 0},
		"no id":                     {func(o odd) { o.lose(part + "/partition.metadata") }, part, "", "", 0, 0},
		"a cut id":                  {func(o odd) { testarchive.Put(o, o.Mem, part+"/partition.metadata", []byte("vers")) }, part, "", "", 0, 0},
		"an id that is none":        {func(o odd) { testarchive.Put(o, o.Mem, part+"/partition.metadata", []byte("topic_id: ?")) }, part, "unreadable", "left where it is", 0, 1},
		"in two directories":        {func(o odd) { o.copyDir(part, "/more/first-0") }, "/more/first-0", "twice", "left where it is", 0, 1},
		"emptied":                   {func(o odd) { o.empty(part) }, part, "empty", "left where it is", 1, 0},
		"a folder with such a name": {func(o odd) { testarchive.Put(o, o.Mem, "/data/.Trash-0/x", []byte("x")) }, "/data/.Trash-0", "empty", "left where it is", 0, 0},
		"a file in its place":       {func(o odd) { o.move(part, "/elsewhere"); testarchive.Put(o, o.Mem, part, []byte("x")) }, part, "file", "left where it is", 0, 1},
		"an empty folder":           {func(o odd) { o.empty("/data/.Trash-0") }, "/data/.Trash-0", "empty", "left where it is", 0, 0},
		"future":                    {func(o odd) { o.copyDir(part, "/more/first-0"+unique+"-future") }, "/more/first-0" + unique + "-future", "future", "its move", 0, 0},
		"missing":                   {func(o odd) { o.move(part, "/elsewhere") }, part, "", "", 1, 0},
		"set aside":                 {func(o odd) { o.move(part, part+unique+"-stray") }, part + unique + "-stray", "stray", "left where it is", 1, 0},
		"being deleted":             {func(o odd) { o.copyDir(part, "/data/first-1"+unique+"-delete") }, "/data/first-1" + unique + "-delete", "delete", "removed", 0, 0},
		"moved to another":          {func(o odd) { o.move(part, "/more/first-0") }, "/more/first-0", "", "", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			o := odd{t, vfs.NewMem()}
			unpack(t, o.Mem, "kafka-4.4.0-clean", "/data")
			base := look(t, o, "/data")
			testarchive.Put(t, o.Mem, "/more/meta.properties", []byte("version=1\nnode.id=1\ncluster.id="+base.ClusterID+"\n"))
			c.spoil(o)
			r := look(t, o, "/data", "/more")
			was := o.logs(c.path)
			i := slices.IndexFunc(r.Aside, func(a Aside) bool { return a.Path == c.path })
			if c.kind == "" && i >= 0 || c.kind != "" && (i < 0 || r.Aside[i].Kind != c.kind || !strings.HasPrefix(r.Aside[i].Fate, c.fate)) {
				t.Fatalf("foretold: %+v", r.Aside)
			}
			p := r.partition("first", 0)
			if p.Missing != (c.missing > 0) || p.Offline != (c.offline > 0) {
				t.Errorf("foretold: %+v", p)
			}

			b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{"/data", "/more"}, Listen: "127.0.0.1:0", FS: o})
			if err != nil {
				t.Fatal(err)
			}
			if err := b.Shutdown(t.Context()); err != nil {
				t.Fatal(err)
			}
			is := o.logs(c.path)
			strays := o.strays(c.path)
			switch {
			case c.fate == "renamed":
				if len(strays) != 1 || !maps.Equal(o.logs(strays[0]), was) {
					t.Errorf("it was not set aside: %v, %v", strays, is)
				}
			case len(strays) > 0:
				t.Errorf("it was set aside: %v", strays)
			case c.kind != "" && c.kind != "empty" && c.kind != "future" && !maps.Equal(is, was):
				t.Errorf("it is %v, was %v", is, was)
			}
			// What was foretold as missing is there and empty; what is offline was not made a second time.
			after := o.logs(part)
			if c.kind == "future" { // its move may have come to its end meanwhile
				maps.Copy(after, o.logs("/more/first-0"))
			}
			if c.missing > 0 && (len(after)+len(o.logs("/more/first-0")) != 1 || after["00000000000000000000.log"] != 0) {
				t.Errorf("no empty partition was made: %v", after)
			}
			if c.missing+c.offline == 0 && c.path != "/more/first-0" && after["00000000000000000000.log"] < size {
				t.Errorf("the partition is gone: %v", after)
			}
		})
	}
}

func (o odd) lose(path string) {
	if err := o.Remove(path); err != nil {
		o.Fatal(err)
	}
}

// strays are the directories under which a partition's was set aside, after the test began.
func (o odd) strays(path string) (all []string) {
	entries, err := o.ReadDir(filepath.Dir(path))
	if err != nil {
		o.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), filepath.Base(path)+".") && strings.HasSuffix(e.Name(), "-stray") {
			all = append(all, filepath.Join(filepath.Dir(path), e.Name()))
		}
	}
	return all
}
