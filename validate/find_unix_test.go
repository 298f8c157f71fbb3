//go:build unix

package validate_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

func place(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Whatever lies in a directory and cannot be read is named with its reason, and the other files are checked. Only a file that may
// not be read fails the run: it may be the one that matters.
func TestFindGoesOnBehindWhatCannotBeRead(t *testing.T) {
	dir := t.TempDir()
	place(t, dir+"/good.properties", "node.id=1\n")
	place(t, dir+"/junk.properties", strings.Repeat("\x00\x01\x02\x03", 1000))
	place(t, dir+"/large.properties", "")
	if err := os.Truncate(dir+"/large.properties", 100<<20); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(dir+"/pipe.properties", 0o644); err != nil {
		t.Skip(err)
	}
	for link, to := range map[string]string{"dangling.properties": "nowhere", "circle": "."} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	want := map[string]string{
		"junk.properties": "not a text file", "large.properties": "size limit of 16 MiB", "pipe.properties": "not a regular file",
		"dangling.properties": "is a broken symbolic link",
	}
	locked := os.Getuid() != 0
	if locked {
		place(t, dir+"/locked.properties", "node.id=2\n")
		if err := os.Chmod(dir+"/locked.properties", 0); err != nil {
			t.Fatal(err)
		}
	}
	found, err := validate.Find(fsx.OS{}, nil, nil, []string{dir})
	if err != nil {
		t.Fatal(err)
	}
	report := validate.Check(found.Sources, validate.Options{Release: release.V3_9})
	if report.Unreadable() != locked || len(report.Files) == 0 {
		t.Errorf("files %+v", report.Files)
	}
	notes := strings.Join(found.Summary(), "\n")
	for name, why := range want {
		if _, after, found := strings.Cut(notes, name+" ("); !found || !strings.Contains(after, why) {
			t.Errorf("nothing said of %s: %s", name, notes)
		}
	}
}

// counted counts how often files are looked up.
type counted struct {
	fsx.OS
	stats int
}

func (c *counted) Stat(name string) (os.FileInfo, error) {
	c.stats++
	return c.OS.Stat(name)
}

// A meta.properties that was found beside its configuration is not read again, and not looked up for each other one.
func TestOnDiskLooksOnce(t *testing.T) {
	const nodes = "abcdefghij"
	dir, disk := t.TempDir(), &counted{}
	for _, name := range strings.Split(nodes, "") {
		place(t, filepath.Join(dir, name, "server.properties"), "process.roles=broker\nnode.id=1\nlog.dirs="+filepath.Join(dir, name))
		place(t, filepath.Join(dir, name, "meta.properties"), "version=0")
	}
	found, err := validate.Find(fsx.OS{}, nil, nil, []string{dir})
	if err != nil {
		t.Fatal(err)
	}
	if metas := validate.OnDisk(disk, found, release.Newest(), nil); len(metas) > 0 || len(found.Metas) != len(nodes) || disk.stats > 2*len(nodes) {
		t.Errorf("%d more, after looking %d times", len(metas), disk.stats)
	}
}
