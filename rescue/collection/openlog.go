package collection

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/source/archive"
)

// listingAttempts limits how many times the metadata log is listed. It is listed again
// whenever a running node deletes a listed file before that file is open.
const listingAttempts = 5

// openLog holds the files of a metadata log open, so that they stay readable even if a
// running node deletes them.
type openLog struct {
	disk          fsx.FS
	dir           string // metadata.log.dir
	isNodeRunning bool

	files   archive.Files // the open files, with names relative to dir
	closers []io.Closer   // one for each opened file
}

// open opens all files of the log. It starts over if a running node deletes a file between
// the listing and the opening. The caller must call close, even after an error.
func (l *openLog) open() error {
	var err error
	for range listingAttempts {
		l.close() // Discard the files of the previous attempt.
		err = l.openOnce()
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}

// openOnce lists and opens the files of the log. The error wraps [fs.ErrNotExist] only if a
// listed file has disappeared; a directory without a log is not an error.
func (l *openLog) openOnce() error {
	optionalFiles := []string{metaprops.Name, metalog.BootstrapName}
	for _, name := range optionalFiles {
		err := l.add(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	entries, err := l.disk.ReadDir(fsx.Join(l.dir, metalog.PartitionDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := path.Join(metalog.PartitionDir, entry.Name())
		switch {
		case entry.IsDir():
		case metalog.IsForeignName(entry.Name()):
			// The name alone keeps Kafka from starting. The content could be anything, so it
			// stays on the node.
			empty := inputfs.Bytes(nil, time.Unix(0, 0))
			l.files = append(l.files, archive.File{Name: name, Mode: fileMode, Content: empty})
		case l.includes(entry.Name()):
			if err := l.add(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// includes reports whether a file in __cluster_metadata-0 belongs in the archive.
func (l *openLog) includes(name string) bool {
	switch metalog.ParseName(name).Kind {
	case metalog.Segment, metalog.Snapshot, metalog.Bootstrap, metalog.QuorumState, metalog.EpochCheckpoint,
		metalog.PartitionMetadata:
		return true
	case metalog.Other:
		return false
	default:
		// The remaining kinds are indexes and producer snapshots. They are useful because
		// they can prove that a segment is missing. A running node keeps writing them,
		// however, so their copies would not match the copies of the segments.
		return !l.isNodeRunning
	}
}

// add opens a file and appends it to l.files. The name is relative to l.dir.
func (l *openLog) add(name string) error {
	file, err := fsx.Dir(l.disk, l.dir).Open(name)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		// Report the full path instead of the relative name.
		return &fs.PathError{Op: pathErr.Op, Path: fsx.Join(l.dir, name), Err: pathErr.Err}
	}
	if err != nil {
		return err
	}
	l.closers = append(l.closers, file)

	info, err := file.Stat()
	if err != nil {
		return err
	}

	// The files of fsx.Dir always implement io.ReaderAt.
	content := inputfs.Content{R: file.(io.ReaderAt), Size: info.Size(), Modified: info.ModTime()}
	l.files = append(l.files, archive.File{Name: name, Mode: fileMode, Content: content})
	return nil
}

// close closes and forgets all files. It may be called more than once.
func (l *openLog) close() {
	for _, closer := range l.closers {
		_ = closer.Close() // the file was only read
	}
	l.closers = nil
	l.files = nil
}
