package kafkatools

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/internal/layout"
	"github.com/samsalog/samsa/internal/login"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/node"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/storage/checkpoint"
	"github.com/samsalog/samsa/vfs"
)

const storageHelp = `format the directories of a single node or of a broker, or print info about them; random-uuid, version-mapping, feature-dependencies.

  --config, -c FILE  server.properties
  --cluster-id, -t ID
  --standalone, -s  the node is the only controller; needed unless controller.quorum.voters says so
  --no-initial-controllers, -N  only with process.roles=broker
  --ignore-formatted, -g
  --release-version, -r VERSION
  --feature, -f NAME=LEVEL  may be repeated
  --add-scram, -S SCRAM-SHA-256=[name=NAME,password=TEXT]  may be repeated`

func (c *call) storage(context.Context) error {
	verb := c.verb("format", "info", "random-uuid", "version-mapping", "feature-dependencies")
	if verb == "random-uuid" {
		id, err := record.NewUUID(rand.Reader)
		if err == nil {
			c.println(id.String())
		}
		return err
	}
	if verb != "format" && verb != "info" {
		return c.explainFeatures(verb)
	}
	c.need("config")
	props := c.settings("config", "")
	static, _, err := config.Load(props)
	if c.wrong != nil {
		return c.wrong
	} else if err != nil {
		return err
	}
	l := config.Layers{Static: static}
	dirs := append([]string{l.String("metadata.log.dir")}, l.LogDirs()...) // that of the metadata comes first
	if dirs[0] == "" {
		dirs = dirs[1:]
	}
	dirs = append(dirs[:1], slices.DeleteFunc(dirs[1:], func(dir string) bool { return dir == dirs[0] })...)
	if verb == "info" {
		return c.showDirectories(dirs)
	}
	return c.format(l, dirs)
}

func metaOf(dir string) (checkpoint.MetaProperties, error) {
	return checkpoint.ReadMetaProperties(vfs.NewOS(), filepath.Join(dir, layout.MetaPropertiesFile))
}

func (c *call) showDirectories(dirs []string) error {
	var found, problems []string
	var first *checkpoint.MetaProperties
	for _, dir := range slices.Sorted(slices.Values(dirs)) {
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			problems = append(problems, dir+" does not exist")
			continue
		}
		found = append(found, dir)
		switch meta, err := metaOf(dir); {
		case errors.Is(err, fs.ErrNotExist):
			problems = append(problems, dir+" is not formatted.")
		case err != nil:
			return err
		case first == nil:
			first = &meta
		case meta.ClusterID != first.ClusterID:
			problems = append(problems, "Mismatched cluster IDs between storage directories.")
		case meta.NodeID != first.NodeID:
			problems = append(problems, "Mismatched node IDs between storage directories.")
		}
	}
	c.printList("Found log directory", "Found log directories", found)
	if first != nil {
		directory := ""
		if !first.DirectoryID.IsZero() {
			directory = "directory.id=" + first.DirectoryID.String() + ", "
		}
		c.printf("Found metadata: {cluster.id=%s, %snode.id=%d, version=%d}\n\n", first.ClusterID, directory, first.NodeID, first.Version)
	}
	if c.printList("Found problem", "Found problems", problems); problems != nil {
		return errTold
	}
	return nil
}

func (c *call) printList(one, several string, list []string) {
	if len(list) > 1 {
		one = several
	}
	if len(list) > 0 {
		c.printf("%s:\n  %s\n\n", one, strings.Join(list, "\n  "))
	}
}

func (c *call) format(l config.Layers, dirs []string) error {
	c.need("cluster-id")
	f := metadata.FormatOptions{ClusterID: c.text("cluster-id"), MetadataVersion: c.release("release-version"), Features: c.namedLevels(), Scram: c.firstUsers()}
	switch {
	case c.wrong != nil:
		return c.wrong
	case f.ClusterID == "":
		return errors.New("--cluster-id is empty")
	case !l.BrokerOnly() && c.has("no-initial-controllers"):
		return errors.New("Samsa is no controller of a larger cluster: format with --standalone, or set process.roles=broker")
	case !l.BrokerOnly() && !c.has("standalone") && len(l.List("controller.quorum.voters")) == 0:
		return errors.New("without controller.quorum.voters, say --standalone")
	}
	for _, dir := range dirs {
		if _, err := metaOf(dir); err == nil && !c.has("ignore-formatted") { // the images' scripts look for these words
			fmt.Fprintf(c.Stderr, "Log directory %s is already formatted. Use --ignore-formatted to ignore this directory and format the others.\n", dir)
			return errTold
		}
	}
	formatted, err := node.Format(node.Options{Dirs: l.LogDirs(), Properties: l.Static.Properties()}, f)
	if err != nil {
		return err
	}
	for _, dir := range formatted {
		kind := "data"
		if first, _ := filepath.Abs(dirs[0]); dir == first && c.has("standalone") {
			kind = "dynamic metadata voter"
		} else if dir == first {
			kind = "metadata"
		}
		c.printf("Formatting %s directory %s with metadata.version %s.\n", kind, dir, metadata.VersionName(f.MetadataVersion))
	}
	if formatted == nil {
		c.println("All of the log directories are already formatted.")
	}
	return nil
}

// firstUsers are those of --add-scram.
func (c *call) firstUsers() (users []*stored.UserScramCredentialRecord) {
	for _, text := range c.all("add-scram") {
		mechanism, rest, _ := strings.Cut(text, "=")
		fields, iterations := c.credential(unbracketed(rest), "name")
		user, err := login.NewCredential(mechanism, strings.Trim(fields["name"], `"`), strings.Trim(fields["password"], `"`), iterations)
		if err != nil {
			c.refuse("--add-scram: %w", err)
		}
		users = append(users, user)
	}
	return users
}
