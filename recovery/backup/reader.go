package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Paths in a backup archive.
const (
	partitionPrefix     = metalog.PartitionDir + "/"
	topicIDName         = partitionPrefix + "partition.metadata"
	epochCheckpointName = partitionPrefix + "leader-epoch-checkpoint"
	quorumStateName     = partitionPrefix + "quorum-state"
)

// maxSmallFileSize is the size in bytes of the largest file that is read into memory.
const maxSmallFileSize = 4 << 20

// maxOpenFiles is the number of files that stay open during an attempt, so that they can be read even
// if the node deletes them. It leaves room under the lowest usual limit, which is 256 descriptors.
const maxOpenFiles = 64

// defaultFileMode is the mode of generated files, and of files whose mode is unknown.
const defaultFileMode fs.FileMode = 0o644

// nodeReader provides the files of a node for one backup attempt. Its methods identify a
// file by the path that the file will have in the archive.
type nodeReader struct {
	*Source

	log       *metalog.Log // the listing of Dir; nil until openLog is called, or if Dir is missing
	openFiles []io.Closer

	// change is the first changedError of a [reopenedFile]. The check of a log would otherwise report
	// the file as unreadable.
	change atomic.Pointer[error]

	lastReopened lastFile
}

// openLog lists the metadata log and sets r.log. It must be called before any file is opened.
func (r *nodeReader) openLog() error {
	log, err := metalog.OpenLog(r.FS, r.Dir, r.displayPath(r.Dir))
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	switch {
	case isMissing && r.Facts != nil:
		return nil // the facts are worth saving without a log
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return r.openError(r.Dir, err)
	case err != nil:
		return err
	}
	r.log = log
	return nil
}

// hasRecordFiles reports whether the log has a segment or a snapshot.
func (r *nodeReader) hasRecordFiles() bool {
	return r.log != nil && len(r.log.Segments)+len(r.log.Snapshots) > 0
}

// sourcePath returns the path in r.FS of the file with the given archive path. Files
// such as meta.properties are in the log directory, which is r.Dir or its parent.
func (r *nodeReader) sourcePath(name string) string {
	if base, ok := strings.CutPrefix(name, partitionPrefix); ok {
		return path.Join(r.Dir, base)
	}
	if r.Facts != nil {
		return path.Join(r.Dir, "..", name) // the disks of a node are never a flat copy
	}
	return path.Join(r.Dir, r.log.LogDir().FileName(name))
}

// displayPath converts a path in r.FS to the path that messages show.
func (r *nodeReader) displayPath(sourcePath string) string {
	return path.Join(r.DisplayRoot, sourcePath)
}

// open returns a file that is readable until r is closed. If the file does not exist, the
// error is a changedError, since the node must have deleted it after it was listed.
func (r *nodeReader) open(name string) (archive.File, error) {
	sourcePath := r.sourcePath(name)

	// Check the type first, because opening a named pipe would block.
	info, err := fs.Stat(r.FS, sourcePath)
	if err != nil {
		return archive.File{}, r.openError(sourcePath, err)
	}
	if !info.Mode().IsRegular() {
		return archive.File{}, unusablePathError(r.displayPath(sourcePath), "", errors.New("not a regular file"))
	}

	file, err := r.FS.Open(sourcePath)
	if err != nil {
		return archive.File{}, r.openError(sourcePath, err)
	}
	r.openFiles = append(r.openFiles, file)

	// The node may have appended to the file or replaced it since the first Stat.
	info, err = file.Stat()
	if err != nil {
		return archive.File{}, r.openError(sourcePath, err)
	}
	mode := info.Mode().Perm()
	if mode == 0 {
		mode = defaultFileMode // r.FS can be an archive that does not record modes
	}

	readerAt := file.(io.ReaderAt) // required of every file in r.FS

	// SameFile is false for a file in an archive, which needs no descriptor.
	if len(r.openFiles) > maxOpenFiles && os.SameFile(info, info) {
		r.openFiles = r.openFiles[:len(r.openFiles)-1]
		_ = file.Close() // nothing was written
		readerAt = reopenedFile{node: r, sourcePath: sourcePath, info: info}
	}
	content := inputfs.Content{R: readerAt, Size: info.Size(), Modified: info.ModTime()}
	return archive.File{Name: name, Mode: mode, Content: content}, nil
}

// reopenedFile opens its file only while it is being read, because a log can have more files than a
// process may open.
type reopenedFile struct {
	node       *nodeReader
	sourcePath string
	info       fs.FileInfo // identifies the file
}

// ReadAt implements [io.ReaderAt]. It returns a changedError if the file was deleted or replaced.
func (f reopenedFile) ReadAt(p []byte, pos int64) (n int, err error) {
	defer func() {
		if isChanged(err) {
			f.node.change.CompareAndSwap(nil, new(err))
		}
	}()

	last := &f.node.lastReopened
	last.mutex.Lock()
	defer last.mutex.Unlock()
	if last.sourcePath != f.sourcePath {
		last.close()
		if last.file, err = f.open(); err != nil {
			return 0, err
		}
		last.sourcePath = f.sourcePath
	}
	return last.file.(io.ReaderAt).ReadAt(p, pos)
}

func (f reopenedFile) open() (fs.File, error) {
	file, err := f.node.FS.Open(f.sourcePath)
	if err != nil {
		return nil, f.node.openError(f.sourcePath, err)
	}

	info, err := file.Stat()
	switch {
	case err != nil:
		err = f.node.openError(f.sourcePath, err)
	case !os.SameFile(info, f.info):
		err = changedError(f.node.displayPath(f.sourcePath) + " was replaced")
	default:
		return file, nil
	}
	_ = file.Close() // nothing was written
	return nil, err
}

// lastFile is the [reopenedFile] that was read last. It stays open, because the next read usually
// continues it.
type lastFile struct {
	mutex      sync.Mutex
	sourcePath string // empty if file is nil
	file       fs.File
}

func (l *lastFile) close() {
	if l.file != nil {
		_ = l.file.Close() // nothing was written
	}
	l.sourcePath, l.file = "", nil
}

// openIfExists is like open, but a missing file is not an error. It is for files that were
// not listed before, whose absence does not mean that the node has deleted them.
func (r *nodeReader) openIfExists(name string) (file archive.File, exists bool, err error) {
	file, err = r.open(name)
	if isChanged(err) {
		return archive.File{}, false, nil
	}
	if err != nil {
		return archive.File{}, false, err
	}
	return file, true, nil
}

// openError converts a file system error to the error that open returns.
func (r *nodeReader) openError(sourcePath string, err error) error {
	displayPath := r.displayPath(sourcePath)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return changedError(displayPath + " was deleted")
	case errors.Is(err, fs.ErrPermission):
		return unusablePathError(displayPath, fsx.PermissionHintFor(err), fs.ErrPermission)
	default:
		return fmt.Errorf("%s: %w", displayPath, err)
	}
}

// smallFile is a file that has been read into memory.
type smallFile struct {
	archive.File
	data []byte // the content
}

// readSmallFile reads a file of at most maxSmallFileSize bytes. It returns nil if the file
// does not exist.
func (r *nodeReader) readSmallFile(name string) (*smallFile, error) {
	sourcePath := r.sourcePath(name)
	if !fs.ValidPath(sourcePath) {
		return nil, nil // the log directory is outside r.FS
	}

	file, exists, err := r.openIfExists(name)
	if err != nil {
		return nil, err
	}
	if !exists {
		return nil, nil
	}

	// Read one byte more than the limit to detect a file that exceeds it.
	data, err := io.ReadAll(io.NewSectionReader(file.R, 0, maxSmallFileSize+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.displayPath(sourcePath), err)
	}
	if len(data) > maxSmallFileSize {
		return nil, unusablePathError(r.displayPath(sourcePath), "", errors.New("the file is too large to be valid"))
	}

	file.Content = inputfs.Bytes(data, file.Modified)
	return &smallFile{File: file, data: data}, nil
}

// close closes all open files and returns the first error.
func (r *nodeReader) close() error {
	var firstErr error
	r.lastReopened.close()
	for _, file := range r.openFiles {
		if err := file.Close(); firstErr == nil {
			firstErr = err
		}
	}
	return firstErr
}
