package format_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Directories that a node cannot start on are refused by format and ensure alike, before anything is written.
func TestPlaces(t *testing.T) {
	const controller = "process.roles=controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9093\nlisteners=CONTROLLER://localhost:9093\ncontroller.listener.names=CONTROLLER\n"
	for name, c := range map[string]struct {
		config, dirs string
		want         string
	}{
		"side by side":                         {staticConfig, "@/a,@/b", ""},
		"named twice":                          {staticConfig, "@/a,@/a/", "log.dirs lists the same directory twice: @/a and @/a/"},
		"a link to the other":                  {staticConfig, "@/real,@/link", "log.dirs lists the same directory twice"},
		"inside another":                       {staticConfig, "@/a,@/a/b/c", "log directory @/a/b/c is inside log directory @/a"},
		"inside a link to another":             {staticConfig, "@/real,@/link/b", "log directory @/link/b is inside log directory @/real"},
		"metadata inside":                      {staticConfig + "metadata.log.dir=@/a/m\n", "@/a", "log directory @/a/m is inside log directory @/a"},
		"metadata around":                      {staticConfig + "metadata.log.dir=@/m\n", "@/m/a", ""},
		"metadata with a slash":                {staticConfig + "metadata.log.dir=@/a/\n", "@/a", ""},
		"a controller alone":                   {controller, "@/a,@/a/b", ""},
		"inside the directory of another node": {staticConfig, "@/other/a", "@/other/a is inside @/other, which is another node's log directory"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			makeDir(t, root+"/real")
			makeDir(t, root+"/other")
			putFile(t, root+"/other/meta.properties")
			if err := os.Symlink("real", filepath.Join(root, "link")); err != nil {
				t.Skip("no symbolic links here")
			}
			here := func(s string) string { return strings.ReplaceAll(s, "@", root) }
			r := release.Newest()
			config := strings.ReplaceAll(c.config, "dir=@", "dir="+root)
			req := format.Request{Release: r, Node: node(t, r, config, strings.Split(here(c.dirs), ",")...), ClusterID: testCluster}
			_, err := format.NewPlan(seeded(req))
			_, again := format.Ensure(seeded(req))
			var refused *fault.Error
			switch {
			case c.want == "" && (err != nil || again != nil):
				t.Errorf("format: %v; ensure: %v", err, again)
			case c.want != "" && (!errors.As(err, &refused) || !strings.Contains(err.Error(), here(c.want)) || again == nil || again.Error() != err.Error()):
				t.Errorf("format: %v; ensure: %v; want %s", err, again, here(c.want))
			}
		})
	}
}
