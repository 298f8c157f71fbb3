package stage_test

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// Most tests of this package run on a crash.Disk, which simulates I/O errors and lists the
// states that a power failure could leave at any moment.

// statesPerMoment limits the states that are checked for one power failure. If there are more,
// they are sampled.
const statesPerMoment = 128

// snapshotName is the first snapshot of the metadata log, relative to a log directory.
const snapshotName = "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"

// fileTree maps absolute paths to file contents. A path that ends in a slash is a directory.
type fileTree map[string]string

// filter returns the entries whose paths satisfy keep.
func (tree fileTree) filter(keep func(name string) bool) fileTree {
	kept := maps.Clone(tree)
	maps.DeleteFunc(kept, func(name, _ string) bool { return !keep(name) })
	return kept
}

// isTemporary reports whether a file exists only while a run is in progress.
func isTemporary(name string) bool {
	return strings.Contains(name, ".kraftctl-") || strings.HasSuffix(name, ".tmp")
}

// newDisk returns a simulated disk on which the given files are durable.
func newDisk(t *testing.T, files fileTree) *crash.Disk {
	t.Helper()
	disk := crash.New()
	for _, name := range sliceutil.SortedKeys(files) {
		// For a name that ends in a slash, path.Dir returns that directory itself.
		if _, err := fsx.MkdirAll(disk, path.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(name, "/") {
			writeFile(t, disk, name, files[name])
		}
	}
	disk.Settle()
	return disk
}

func writeFile(t *testing.T, disk fsx.FS, name, content string) {
	t.Helper()
	file, err := disk.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(file, content)
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
}

// readTree returns everything below dir. The result is empty if dir does not exist.
func readTree(t *testing.T, disk fsx.FS, dir string) fileTree {
	t.Helper()
	entries, err := disk.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}

	tree := fileTree{}
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		if entry.IsDir() {
			tree[name+"/"] = ""
			maps.Copy(tree, readTree(t, disk, name))
			continue
		}
		data, err := disk.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		tree[name] = string(data)
	}
	return tree
}

// checkDisk reports an error unless the disk contains exactly the given files.
func checkDisk(t *testing.T, disk fsx.FS, situation string, want fileTree) {
	t.Helper()
	if got := readTree(t, disk, "/"); !maps.Equal(got, want) {
		t.Errorf("%s: the disk contains\n%v\nwant\n%v", situation, got, want)
	}
}

// isExistsError reports whether err refuses to overwrite the given path.
func isExistsError(err error, name string) bool {
	return errors.Is(err, stage.ErrExists) && strings.HasPrefix(err.Error(), "path "+name+" already exists")
}

// describesFailure reports whether err wraps errno and names the path of the failed operation.
func describesFailure(err error, errno syscall.Errno, failed crash.Operation) bool {
	return errors.Is(err, errno) && strings.Contains(err.Error(), failed.Path)
}

// writeText returns a Write function for a stage.Result.
func writeText(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

// cancelAfter calls cancel when the disk has completed the given number of operations. The
// returned function stops counting, and reports whether that number was reached.
func cancelAfter(disk *crash.Disk, operations int, cancel func()) (stop func() bool) {
	completed := 0
	disk.After = func(crash.Operation) {
		completed++
		if completed == operations {
			cancel()
		}
	}
	return func() bool {
		disk.After = nil
		return completed >= operations
	}
}

// formatDataDir returns the work that the format command plans for a data directory. Each file
// starts with tag, which distinguishes the files of concurrent runs.
func formatDataDir(dir, tag string) stage.Work {
	return stage.Work{Dir: dir, TempSuffix: ".tmp", Files: []stage.File{
		taggedFile("bootstrap.checkpoint", 0o666, tag),
		taggedFile("meta.properties", 0o666, tag),
	}}
}

// formatMetadataDir is like formatDataDir, but adds the snapshot of a dynamic quorum.
func formatMetadataDir(dir, tag string) stage.Work {
	return stage.Work{Dir: dir, TempSuffix: ".tmp", Files: []stage.File{
		taggedFile("bootstrap.checkpoint", 0o666, tag),
		taggedFile(snapshotName, 0o400, tag),
		taggedFile("meta.properties", 0o666, tag),
	}}
}

// taggedFile returns a file whose content starts with tag. It may replace an existing file.
func taggedFile(name string, mode fs.FileMode, tag string) stage.File {
	file := stage.Bytes(name, mode, []byte(tag+" content of "+name))
	file.Replace = true
	return file
}

// restoreDir returns the work that the restore and recover commands plan. It requires an
// empty directory, and writes reports next to that directory.
func restoreDir(dir string) stage.Work {
	return stage.Work{
		Dir:          dir,
		RequireEmpty: true,
		Reports:      stage.Reports(dir, "what was done", map[string]string{"did": "<this>"}),
		Files: []stage.File{
			stage.Bytes("__cluster_metadata-0/00000000000000000000.log", 0o666, []byte("batches")),
			stage.Bytes("__cluster_metadata-0/quorum-state", 0o666, nil),
			stage.Bytes("bootstrap.checkpoint", 0o400, []byte("records")),
			stage.Bytes("meta.properties", 0o666, []byte("node.id=1")),
		},
	}
}
