package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source/archive"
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

// defaultFileMode is the mode of generated files, and of files whose mode is unknown.
const defaultFileMode fs.FileMode = 0o644

// nodeReader provides the files of a node for one backup attempt. Its methods identify a
// file by the path that the file will have in the archive.
type nodeReader struct {
	fsys        fs.FS  // its files must implement io.ReaderAt, like those of package inputfs
	dir         string // the directory of the metadata log in fsys
	displayRoot string // the name of the root of fsys in messages

	log       *metalog.Log // the listing of dir; set by openLog
	openFiles []io.Closer
	warnings  []string // for Details.Warnings
}

// openLog lists the metadata log and sets r.log. It must be called before any file is
// opened, and fails if there is neither a segment nor a snapshot.
func (r *nodeReader) openLog() error {
	log, err := metalog.OpenLog(r.fsys, r.dir, r.displayPath(r.dir))
	if errors.Is(err, fs.ErrNotExist) {
		return changedError(r.displayPath(r.dir) + " was deleted")
	}
	if err != nil {
		return err
	}

	if len(log.Segments) == 0 && len(log.Snapshots) == 0 {
		// Other files, such as indexes, can show that the segments were deleted.
		const emptyLogEnd = 0
		if missing := verify.FindMissingSegments(log, emptyLogEnd); missing != nil {
			return corruptLogError(missing, noOffset)
		}
		return unusablePathError(log.Path(""),
			"pass the directory in metadata.log.dir (default: the first entry of log.dirs); "+
				"if the node has never started, there is nothing to back up",
			errors.New("no metadata log or snapshot found; "+
				"the node has never started or stores its metadata in another directory"))
	}

	r.log = log
	return nil
}

// sourcePath returns the path in r.fsys of the file with the given archive path. Files
// such as meta.properties are in the log directory, which is r.dir or its parent.
func (r *nodeReader) sourcePath(name string) string {
	if base, ok := strings.CutPrefix(name, partitionPrefix); ok {
		return path.Join(r.dir, base)
	}
	return path.Join(r.dir, r.log.LogDir().FileName(name))
}

// displayPath converts a path in r.fsys to the path that messages show.
func (r *nodeReader) displayPath(sourcePath string) string {
	return path.Join(r.displayRoot, sourcePath)
}

// open opens a file and keeps it open until r is closed. If the file does not exist, the
// error is a changedError, since the node must have deleted it after it was listed.
func (r *nodeReader) open(name string) (archive.File, error) {
	sourcePath := r.sourcePath(name)

	// Check the type first, because opening a named pipe would block.
	info, err := fs.Stat(r.fsys, sourcePath)
	if err != nil {
		return archive.File{}, r.openError(sourcePath, err)
	}
	if !info.Mode().IsRegular() {
		return archive.File{}, unusablePathError(r.displayPath(sourcePath), "", errors.New("not a regular file"))
	}

	file, err := r.fsys.Open(sourcePath)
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
		mode = defaultFileMode // r.fsys can be an archive that does not record modes
	}

	readerAt := file.(io.ReaderAt) // required of every file in r.fsys
	content := inputfs.Content{R: readerAt, Size: info.Size(), Modified: info.ModTime()}
	return archive.File{Name: name, Mode: mode, Content: content}, nil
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
	case errors.Is(err, fs.ErrNotExist):
		return changedError(displayPath + " was deleted")
	case errors.Is(err, fs.ErrPermission):
		return unusablePathError(displayPath, fsx.PermissionHint, fs.ErrPermission)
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
		return nil, nil // the log directory is outside r.fsys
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

// findCorruption verifies an open file. If the file is corrupt, it returns the message of
// the first problem that is not tolerable.
func (r *nodeReader) findCorruption(file archive.File) (message string, isCorrupt bool, err error) {
	displayPath := r.log.Path(path.Base(file.Name))
	report, err := verify.SingleFile(archive.Files{file}.FS(), file.Name, displayPath)
	if err != nil {
		return "", false, err
	}

	for _, result := range report.Files {
		for _, problem := range result.Problems {
			if !isTolerable(problem.Kind) {
				return problem.Message, true, nil
			}
		}
	}
	return "", false, nil
}

// warnf adds a warning to the details of the backup.
func (r *nodeReader) warnf(format string, args ...any) {
	r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
}

// close closes all open files and returns the first error.
func (r *nodeReader) close() error {
	var firstErr error
	for _, file := range r.openFiles {
		if err := file.Close(); firstErr == nil {
			firstErr = err
		}
	}
	return firstErr
}
