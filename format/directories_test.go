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
// node cannot start on. In the table, $ROOT stands for a temporary directory.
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
			dirs:   "$ROOT/a,$ROOT/b",
		},
		"named twice": {
			config: staticConfig,
			dirs:   "$ROOT/a,$ROOT/a/",
			want:   "log.dirs lists the same directory twice: $ROOT/a and $ROOT/a/",
		},
		"a link to the other": {
			config: staticConfig,
			dirs:   "$ROOT/real,$ROOT/link",
			want:   "log.dirs lists the same directory twice",
		},
		"inside another": {
			config: staticConfig,
			dirs:   "$ROOT/a,$ROOT/a/b/c",
			want:   "log directory $ROOT/a/b/c is inside log directory $ROOT/a",
		},
		"inside a link to another": {
			config: staticConfig,
			dirs:   "$ROOT/real,$ROOT/link/b",
			want:   "log directory $ROOT/link/b is inside log directory $ROOT/real",
		},
		"metadata inside": {
			config: staticConfig + "metadata.log.dir=$ROOT/a/m\n",
			dirs:   "$ROOT/a",
			want:   "log directory $ROOT/a/m is inside log directory $ROOT/a",
		},
		"inside the metadata directory": {
			config: staticConfig + "metadata.log.dir=$ROOT/m\n",
			dirs:   "$ROOT/m/a",
		},
		"metadata with a slash": {
			config: staticConfig + "metadata.log.dir=$ROOT/a/\n",
			dirs:   "$ROOT/a",
			want:   "log.dirs and metadata.log.dir spell the same directory differently: $ROOT/a and $ROOT/a/",
		},
		"nested on a controller-only node": {
			config: controller,
			dirs:   "$ROOT/a,$ROOT/a/b",
		},
		"inside the directory of another node": {
			config: staticConfig,
			dirs:   "$ROOT/other/a",
			want:   "$ROOT/other/a is inside $ROOT/other, which is another node's log directory",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			// $ROOT/link points to $ROOT/real, and $ROOT/other belongs to another node.
			root := t.TempDir()
			makeDir(t, root+"/real")
			makeDir(t, root+"/other")
			createFile(t, root+"/other/meta.properties")
			if err := os.Symlink("real", filepath.Join(root, "link")); err != nil {
				t.Skipf("cannot create a symbolic link: %v", err)
			}

			expand := func(s string) string { return strings.ReplaceAll(s, "$ROOT", root) }
			logDirs := strings.Split(expand(test.dirs), ",")
			req := newRequest(t, release.Newest(), expand(test.config), logDirs...)

			_, err := format.NewPlan(seeded(req))
			_, ensureErr := format.Ensure(seeded(req))

			if test.want == "" {
				if err != nil {
					t.Errorf("NewPlan error = %v, want none", err)
				}
				if ensureErr != nil {
					t.Errorf("Ensure error = %v, want none", ensureErr)
				}
				return
			}

			if _, ok := errors.AsType[*fault.Error](err); !ok {
				t.Fatalf("NewPlan error = %v, want a *fault.Error", err)
			}
			if want := expand(test.want); !strings.Contains(err.Error(), want) {
				t.Errorf("NewPlan error = %v, want one that contains %q", err, want)
			}
			if ensureErr == nil || ensureErr.Error() != err.Error() {
				t.Errorf("Ensure error = %v, want %v", ensureErr, err)
			}
		})
	}
}

// TestIdenticalLogDirs verifies that a repeated entry is accepted only where Kafka drops it.
func TestIdenticalLogDirs(t *testing.T) {
	dir := t.TempDir()
	_ = mustReject(t, newRequest(t, release.V4_1, staticConfig, dir, dir))
	mustPlan(t, newRequest(t, release.V4_2, staticConfig, dir, dir))
}
