package directories

import (
	"net/http"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/samsalog/samsa"
	"github.com/samsalog/samsa/test/internal/rig"
)

// Two directories that differ in one byte of Latin-1 stay two, wherever they are named.
func TestPathsThatAreNotUTF8AreShown(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := rig.StartOn(t, []string{root + "/caf\xe8", root + "/caf\xe9"}, map[string]string{"samsa.http.listen": "127.0.0.1:0"})
	for _, path := range []string{"/metrics", "/readyz"} {
		if code, text := rig.Page(b.HTTPAddr(), path); code != http.StatusOK || !strings.Contains(text, `caf\\xe8`) || !strings.Contains(text, `caf\\xe9`) {
			t.Errorf("%s: %d %s", path, code, text)
		}
	}
	cl := rig.ClientOf(t, b)
	rig.CreateTopic(t, cl, "t", 1)
	admin := kadm.NewClient(cl)
	for _, shown := range []string{root + `/caf\xe9`, root + `/caf\xe8`} {
		if _, err := admin.AlterAllReplicaLogDirs(t.Context(), kadm.AlterReplicaLogDirsReq{shown: {"t": {0: {}}}}); err != nil {
			t.Fatal(err)
		}
		rig.Eventually(t, "move to "+shown, func() bool {
			dirs, err := admin.DescribeBrokerLogDirs(t.Context(), 1, nil)
			p, there := dirs.Lookup(shown, "t", 0)
			return err == nil && there && !p.IsFuture
		})
	}
	configs, err := admin.DescribeBrokerConfigs(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range configs[0].Configs {
		if !utf8.ValidString(c.MaybeValue()) {
			t.Errorf("%s is %q", c.Key, c.MaybeValue())
		}
	}
}

func TestScratchOverAPathThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	dir, scratch := t.TempDir()+"/caf\xe9", t.TempDir()+"/\xe8"
	few := map[string]string{"offsets.topic.num.partitions": "1"}
	b := rig.StartIn(t, dir, few)
	rig.CreateTopic(t, rig.ClientOf(t, b), "t", 1)
	rig.Stop(t, b)
	for round := range 2 {
		b, err := samsa.Start(t.Context(), samsa.Config{Dirs: []string{dir}, Listen: "127.0.0.1:0", ReadOnly: true, Scratch: scratch, Properties: few})
		if err != nil {
			t.Fatal(err)
		}
		admin := kadm.NewClient(rig.ClientOf(t, b))
		if round == 0 {
			commits(t, admin, "reader", "t", 0)
		} else if got, err := admin.FetchOffsets(t.Context(), "reader"); err != nil || len(got) == 0 {
			t.Errorf("the offset is gone: %v, %v", got, err)
		}
		rig.Stop(t, b)
	}
}
