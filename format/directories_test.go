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

// TestDirectoryLayouts verifies that NewPlan and Ensure both reject directories that a
// node cannot start on. In the table, "@" stands for a temporary directory.
func TestDirectoryLayouts(t *testing.T) {
	const controller = "process.roles=controller\nnode.id=1\n" +
		"controller.quorum.voters=1@localhost:9093\n" +
		"listeners=CONTROLLER://localhost:9093\n" +
		"controller.listener.names=CONTROLLER\n"
	tests := map[string]struct {
		config string
		dirs   string // the value of log.dirs
		want   string // part of the error, or "" for success
	}{
		"side by side": {
			config: staticConfig,
			dirs:   "@/a,@/b",
		},
		"named twice": {
			config: staticConfig,
			dirs:   "@/a,@/a/",
			want:   "log.dirs lists the same directory twice: @/a and @/a/",
		},
		"a link to the other": {
			config: staticConfig,
			dirs:   "@/real,@/link",
			want:   "log.dirs lists the same directory twice",
		},
		"inside another": {
			config: staticConfig,
			dirs:   "@/a,@/a/b/c",
			want:   "log directory @/a/b/c is inside log directory @/a",
		},
		"inside a link to another": {
			config: staticConfig,
			dirs:   "@/real,@/link/b",
			want:   "log directory @/link/b is inside log directory @/real",
		},
		"metadata inside": {
			config: staticConfig + "metadata.log.dir=@/a/m\n",
			dirs:   "@/a",
			want:   "log directory @/a/m is inside log directory @/a",
		},
		"metadata around": {
			config: staticConfig + "metadata.log.dir=@/m\n",
			dirs:   "@/m/a",
		},
		"metadata with a slash": {
			config: staticConfig + "metadata.log.dir=@/a/\n",
			dirs:   "@/a",
		},
		"a controller alone": {
			config: controller,
			dirs:   "@/a,@/a/b",
		},
		"inside the directory of another node": {
			config: staticConfig,
			dirs:   "@/other/a",
			want:   "@/other/a is inside @/other, which is another node's log directory",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			makeDir(t, root+"/real")
			makeDir(t, root+"/other")
			createFile(t, root+"/other/meta.properties")
			if err := os.Symlink("real", filepath.Join(root, "link")); err != nil {
				t.Skipf("cannot create a symbolic link: %v", err)
			}

			expand := func(s string) string { return strings.ReplaceAll(s, "@", root) }
			r := release.Newest()
			config := strings.ReplaceAll(test.config, "dir=@", "dir="+root)
			req := newRequest(t, r, config, strings.Split(expand(test.dirs), ",")...)
			_, err := format.NewPlan(seeded(req))
			_, ensureErr := format.Ensure(seeded(req))

			if test.want == "" {
				if err != nil || ensureErr != nil {
					t.Errorf("NewPlan error = %v, Ensure error = %v; want none", err, ensureErr)
				}
				return
			}

			want := expand(test.want)
			if _, ok := errors.AsType[*fault.Error](err); !ok || !strings.Contains(err.Error(), want) {
				t.Fatalf("NewPlan error = %v, want one that contains %q", err, want)
			}
			if ensureErr == nil || ensureErr.Error() != err.Error() {
				t.Errorf("Ensure error = %v, want %v", ensureErr, err)
			}
		})
	}
}
