//go:build unix

package validate_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// writeFile writes a file, and creates its directory if necessary.
func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// createUnreadableFiles fills dir with a binary file, an oversized file, a named pipe, a
// dangling link and a link to dir itself.
func createUnreadableFiles(t *testing.T, dir string) {
	t.Helper()

	writeFile(t, dir+"/junk.properties", strings.Repeat("\x00\x01\x02\x03", 1000))
	writeFile(t, dir+"/large.properties", "")
	const largeSize = 100 << 20 // far above the size limit
	if err := os.Truncate(dir+"/large.properties", largeSize); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(dir+"/pipe.properties", 0o644); err != nil {
		t.Skipf("cannot create a named pipe: %v", err)
	}

	linkTargets := map[string]string{
		"dangling.properties": "nowhere",
		"circle":              ".", // must not make Find loop
	}
	for link, target := range linkTargets {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFindContinuesAfterUnreadableFiles verifies that unreadable files are listed with a
// reason while the others are checked. Only a permission error fails the run, because that
// file may be the one that matters.
func TestFindContinuesAfterUnreadableFiles(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir+"/good.properties", "node.id=1\n")
	createUnreadableFiles(t, dir)
	wantReasons := map[string]string{
		"junk.properties":     "not a text file",
		"large.properties":    "size limit of 16 MiB",
		"pipe.properties":     "not a regular file",
		"dangling.properties": "is a broken symbolic link",
	}

	// File permissions do not apply to root.
	hasLockedFile := os.Getuid() != 0
	if hasLockedFile {
		writeFile(t, dir+"/locked.properties", "node.id=2\n")
		if err := os.Chmod(dir+"/locked.properties", 0); err != nil {
			t.Fatal(err)
		}
	}

	found, err := find.Sources(fsx.OS{}, nil, nil, []string{dir})
	if err != nil {
		t.Fatal(err)
	}

	report := validate.Check(found.Sources, validate.Options{Release: release.V3_9})
	if len(report.Files) == 0 {
		t.Error("the report has no files, want at least good.properties")
	}
	if got := report.HasUnreadableFiles(); got != hasLockedFile {
		t.Errorf("HasUnreadableFiles() = %t for files %+v, want %t", got, report.Files, hasLockedFile)
	}

	var notes string
	for _, entry := range find.GroupSkipped(found.NotChecked) {
		notes += entry.What + ": " + entry.Because + "\n"
	}
	for name, reason := range wantReasons {
		_, after, isListed := strings.Cut(notes, name)
		if !isListed {
			t.Errorf("the summary does not list %s:\n%s", name, notes)
		} else if !strings.Contains(after, reason) {
			t.Errorf("the summary lists %s without the reason %q:\n%s", name, reason, notes)
		}
	}
}

// statCountingFS counts the calls to Stat.
type statCountingFS struct {
	fsx.OS
	stats int
}

func (c *statCountingFS) Stat(name string) (os.FileInfo, error) {
	c.stats++
	return c.OS.Stat(name)
}

// TestReadMetasOnDiskSkipsFoundFiles verifies that ReadMetasOnDisk skips the files that Find
// has read, with a number of Stat calls that is linear in the number of nodes.
func TestReadMetasOnDiskSkipsFoundFiles(t *testing.T) {
	nodes := strings.Fields("a b c d e f g h i j")
	dir := t.TempDir()
	for _, name := range nodes {
		writeFile(t, filepath.Join(dir, name, "server.properties"),
			"process.roles=broker\nnode.id=1\nlog.dirs="+filepath.Join(dir, name))
		writeFile(t, filepath.Join(dir, name, "meta.properties"), "version=0")
	}

	found, err := find.Sources(fsx.OS{}, nil, nil, []string{dir})
	if err != nil {
		t.Fatal(err)
	}

	if len(found.Metas) != len(nodes) {
		t.Errorf("Find read %d meta.properties files, want %d", len(found.Metas), len(nodes))
	}

	disk := &statCountingFS{}
	if metas := validate.ReadMetasOnDisk(disk, found, release.Newest(), nil); len(metas) > 0 {
		t.Errorf("ReadMetasOnDisk returned %d files, want none", len(metas))
	}

	maxStats := 2 * len(nodes) // one for each found file, and one for each log directory
	if disk.stats > maxStats {
		t.Errorf("ReadMetasOnDisk called Stat %d times, want at most %d", disk.stats, maxStats)
	}
}

// emptyDirs records the directories that are listed, and finds nothing in them.
type emptyDirs struct {
	fsx.OS
	listed []string
}

func (e *emptyDirs) ReadDir(name string) ([]os.DirEntry, error) {
	e.listed = append(e.listed, name)
	return nil, nil
}

func TestFindInRootDirectory(t *testing.T) {
	fsys := &emptyDirs{}
	if _, err := find.Sources(fsys, nil, nil, []string{"/"}); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(fsys.listed, []string{"/"}) {
		t.Errorf("Find(/) listed %q, want only /", fsys.listed)
	}
}
