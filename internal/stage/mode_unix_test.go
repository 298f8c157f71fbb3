//go:build unix

package stage_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// partSuffix is appended to the name of a file while it is being written.
const partSuffix = ".kraftctl-part"

// Arbitrary IDs that differ from those of the test process.
const (
	otherUID = 4711
	otherGID = 4712
)

// useDefaultUmask sets the umask to 022 for the duration of the test.
func useDefaultUmask(t *testing.T) {
	previous := syscall.Umask(0o022)
	t.Cleanup(func() { syscall.Umask(previous) })
}

func checkPermissions(t *testing.T, name string, want fs.FileMode) {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != want {
		t.Errorf("%s has mode %o, want %o", name, got, want)
	}
}

// Other users must never be able to open a secret file, even if an interrupted run left a
// temporary file with wider permissions.
func TestNewFileSetsTheModeBeforeWriting(t *testing.T) {
	useDefaultUmask(t)
	tests := []struct {
		name        string
		mode        fs.FileMode
		hasLeftover bool
		want        fs.FileMode
	}{
		{name: "secret", mode: stage.Secret, want: 0o600},
		{name: "secret with a leftover", mode: stage.Secret, hasLeftover: true, want: 0o600},
		{name: "shared", mode: stage.Shared, want: 0o644},
		{name: "shared with a leftover", mode: stage.Shared, hasLeftover: true, want: 0o644},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "x")
			if test.hasLeftover {
				if err := os.WriteFile(name+partSuffix, []byte("left"), 0o644); err != nil {
					t.Fatal(err)
				}
			}

			err := stage.NewFile(t.Context(), fsx.OS{}, stage.Result{
				Path: name,
				Mode: test.mode,
				Write: func(w io.Writer) error {
					checkPermissions(t, name+partSuffix, test.want)
					return writeText("x")(w)
				},
				Reports: func() []stage.File { return stage.Reports(name, "text", 1) },
			})
			if err != nil {
				t.Fatal(err)
			}

			checkPermissions(t, name, test.want)
			checkPermissions(t, name+".report.txt", 0o644)
		})
	}
}

// Another user must not be able to redirect or read a result by creating its temporary name first.
func TestNewFileRefusesAPlantedTemporaryFile(t *testing.T) {
	const victimContent = "precious"
	plants := map[string]func(part, victim string) error{
		"symbolic link": func(part, victim string) error { return os.Symlink(victim, part) },
		"hard link":     func(part, victim string) error { return os.Link(victim, part) },
		"directory":     func(part, _ string) error { return os.Mkdir(part, 0o777) },
		"named pipe":    func(part, _ string) error { return syscall.Mkfifo(part, 0o666) },
		"file of another user": func(part, _ string) error {
			return errors.Join(os.WriteFile(part, nil, 0o666), os.Chown(part, otherUID, otherGID))
		},
	}
	for name, plant := range plants {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			target := filepath.Join(dir, "x")
			victim := filepath.Join(dir, "victim")
			if err := os.WriteFile(victim, []byte(victimContent), 0o600); err != nil {
				t.Fatal(err)
			}
			err := plant(target+partSuffix, victim)
			if errors.Is(err, fs.ErrPermission) {
				t.Skip("requires root; run make test-root")
			}
			if err != nil {
				t.Fatal(err)
			}

			result := stage.Result{Path: target, Mode: stage.Secret, Write: writeText("secret")}
			if err := stage.NewFile(t.Context(), fsx.OS{}, result); !isExistsError(err, target+partSuffix) {
				t.Errorf("NewFile() = %v, want an error that the temporary file exists", err)
			}
			if got, err := os.ReadFile(victim); err != nil || string(got) != victimContent {
				t.Errorf("the victim contains %q (error: %v), want %q", got, err, victimContent)
			}

			// The planted file does not affect other files in the directory.
			if err := stage.Replace(fsx.OS{}, victim, []byte(victimContent), []byte("new")); err != nil {
				t.Errorf("Replace(%s) = %v, want nil", victim, err)
			}
		})
	}
}

// Kafka must still be able to read a configuration that root has fixed.
func TestReplaceKeepsTheOwner(t *testing.T) {
	name := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(name, []byte("a=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(name, otherUID, otherGID); err != nil {
		t.Skip("requires root; run make test-root")
	}

	if err := stage.Replace(fsx.OS{}, name, []byte("a=1\n"), []byte("a=2\n")); err != nil {
		t.Fatal(err)
	}

	checkPermissions(t, name, 0o600)
	var stat syscall.Stat_t
	if err := syscall.Stat(name, &stat); err != nil {
		t.Fatal(err)
	}
	if stat.Uid != otherUID || stat.Gid != otherGID {
		t.Errorf("owner = %d:%d, want %d:%d", stat.Uid, stat.Gid, otherUID, otherGID)
	}
}
