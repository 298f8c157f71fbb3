// This file gives the stray replicas of a plan their original names, first in a view and then on the disk.

package recovery

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/datadir"
)

// restoredDisk shows readers the stray replicas of one log directory under their original names.
type restoredDisk struct {
	fsx.FS
	logDir string
	strays map[string]string // the name of each stray directory, by TOPIC-PARTITION
}

// newRestoredDisk returns a view of those of the named stray directories that are still in logDir.
func newRestoredDisk(disk fsx.FS, logDir string, strays []string) (restoredDisk, error) {
	view := restoredDisk{FS: disk, logDir: logDir, strays: map[string]string{}}
	for _, name := range strays {
		parsed, isValid := datadir.ParsePartitionDirectory(filepath.Base(name))
		if !isValid || parsed.Name != name || parsed.IsActive() {
			return view, usageError("create a new plan", "the recovery plan has an invalid stray replica %q", name)
		}
		stray := fsx.Join(logDir, name)
		_, err := disk.Lstat(stray)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return view, stage.WrapError("access", err)
		}

		original := fsx.Join(logDir, parsed.Partition)
		if _, err := disk.Lstat(original); err == nil {
			return view, conflictError("keep the node stopped, and create a new plan",
				"cannot rename %s back, because %s exists", stray, original)
		}
		view.strays[parsed.Partition] = name
	}
	return view, nil
}

// actual translates a path in the view to the path on the disk.
func (d restoredDisk) actual(name string) string {
	relative, err := filepath.Rel(d.logDir, name)
	partition, file, _ := strings.Cut(filepath.ToSlash(relative), "/")
	if err != nil || d.strays[partition] == "" {
		return name
	}
	return filepath.Join(d.logDir, d.strays[partition], file)
}

func (d restoredDisk) Stat(name string) (fs.FileInfo, error) { return d.FS.Stat(d.actual(name)) }

func (d restoredDisk) Lstat(name string) (fs.FileInfo, error) { return d.FS.Lstat(d.actual(name)) }

func (d restoredDisk) ReadFile(name string) ([]byte, error) { return d.FS.ReadFile(d.actual(name)) }

func (d restoredDisk) Open(name string) (io.ReadCloser, error) { return d.FS.Open(d.actual(name)) }

func (d restoredDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := d.FS.ReadDir(d.actual(name))
	if filepath.Clean(name) != filepath.Clean(d.logDir) {
		return entries, err
	}

	for i, entry := range entries {
		if parsed, _ := datadir.ParsePartitionDirectory(entry.Name()); d.strays[parsed.Partition] == entry.Name() {
			entries[i] = renamedEntry{DirEntry: entry, name: parsed.Partition}
		}
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

// renamedEntry is a directory entry under another name.
type renamedEntry struct {
	fs.DirEntry
	name string
}

func (e renamedEntry) Name() string { return e.name }

// restoreStrays renames the stray replicas of the plan back, unless an earlier run has done so. Kafka must
// be unable to start meanwhile, because it would mark them as stray again or create empty replicas.
func (p Rollout) restoreStrays(machine *Machine) error {
	if len(p.Strays) == 0 {
		return nil
	}
	for _, logDir := range machine.Node.LogDirs {
		view, err := newRestoredDisk(machine.FS, logDir, p.Strays)
		if err != nil {
			return err
		}
		for partition, name := range view.strays {
			stray := fsx.Join(logDir, name)
			if err := removeLastIndexes(machine.FS, stray); err != nil {
				return err
			}
			if err := machine.FS.RenameNew(stray, fsx.Join(logDir, partition)); err != nil {
				return stage.WrapError("rename", err)
			}
		}

		// An interrupted run may have left its renames unsynced. A lost disk may not exist yet.
		if err := machine.FS.SyncDir(logDir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return stage.WrapError("sync", err)
		}
	}
	return nil
}

// removeLastIndexes makes Kafka rebuild the indexes of a replica's last segment. Kafka does not trim the
// time index of a stray replica, and would read its zeros as a time in 1970, which retention acts on.
func removeLastIndexes(disk fsx.FS, replicaDir string) error {
	entries, err := disk.ReadDir(replicaDir)
	if err != nil {
		return stage.WrapError("read", err)
	}

	// The names are sorted, and their offsets are padded with zeros.
	for _, entry := range slices.Backward(entries) {
		stem, isSegment := strings.CutSuffix(entry.Name(), ".log")
		if !isSegment {
			continue
		}
		for _, extension := range []string{".index", ".timeindex"} {
			if err := stage.RemoveIfExists(disk, fsx.Join(replicaDir, stem+extension)); err != nil {
				return err
			}
		}
		break
	}
	if err := disk.SyncDir(replicaDir); err != nil {
		return stage.WrapError("sync", err)
	}
	return nil
}
