package metalog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// maxFileSize is the size in bytes of the largest file that Kafka opens (FileRecords.open).
const maxFileSize = math.MaxInt32

// MaxTopicDataSize is the size in bytes of the largest batch, index or producer snapshot of a topic that
// is read. Their sizes depend on settings and clients, so a larger one is an error, but never [Damage].
const MaxTopicDataSize = 256 << 20

// File is an open segment, snapshot or index.
type File struct {
	Name        Name
	Path        string // name of the file in messages
	Active      bool   // a node may be appending, so an incomplete last batch is expected
	Uncommitted bool   // the records are not committed yet and may be lost
	IsTopic     bool   // the file belongs to a topic, where compaction may leave gaps

	// YieldsOversized makes a scan yield a valid batch beyond the size limit as a region with a [BadLength],
	// and continue. It is for a caller that reads such a region itself. Otherwise, the scan fails there.
	YieldsOversized bool

	file   fs.File
	reader io.ReaderAt // the same object as file
	fsys   fs.FS
	fsPath string // path within fsys
	log    *Log   // nil unless the file was opened by [Log.Open]
}

// OpenFile opens the named file of fsys. Messages refer to the file as displayPath. The
// files of fsys must implement [io.ReaderAt], as those of [os.DirFS] do. The caller must
// close the file.
func OpenFile(fsys fs.FS, name, displayPath string) (*File, error) {
	f, err := openRegularFile(fsys, name, displayPath)
	if err != nil {
		return nil, err
	}
	f.IsTopic = isTopicPartition(fsys, path.Dir(name))
	return f, nil
}

// OpenTopicSegment is like [OpenFile] for a file that is known to hold topic records. It
// does not read partition.metadata to find that out.
func OpenTopicSegment(fsys fs.FS, name, displayPath string) (*File, error) {
	f, err := openRegularFile(fsys, name, displayPath)
	if err != nil {
		return nil, err
	}
	f.IsTopic = true
	return f, nil
}

// openRegularFile opens the named file for random access. It leaves [File.IsTopic] unset.
func openRegularFile(fsys fs.FS, name, displayPath string) (*File, error) {
	if err := checkRegularFile(fsys, name, displayPath, maxFileSize); err != nil {
		return nil, err
	}
	file, err := fsys.Open(name)
	if err != nil {
		return nil, withDisplayPath(err, displayPath)
	}

	reader, ok := file.(io.ReaderAt)
	if !ok {
		_ = file.Close() // Nothing was written.
		return nil, &fs.PathError{Op: "read at a position", Path: displayPath, Err: fs.ErrInvalid}
	}
	return &File{
		Name:   ParseName(name),
		Path:   displayPath,
		file:   file,
		reader: reader,
		fsys:   fsys,
		fsPath: name,
	}, nil
}

// checkRegularFile rejects files that could block a reader for a long time: named pipes,
// devices, and files of more than maxSize bytes.
func checkRegularFile(fsys fs.FS, name, displayPath string, maxSize int64) error {
	info, err := fs.Stat(fsys, name)
	switch {
	case err != nil:
		return withDisplayPath(err, displayPath)
	case !info.Mode().IsRegular():
		return &fs.PathError{Op: "open", Path: displayPath, Err: errors.New("not a regular file")}
	case info.Size() > maxSize:
		err := fmt.Errorf("file is too large for a valid Kafka file (%d bytes; the limit is %d)", info.Size(), maxSize)
		return &fs.PathError{Op: "open", Path: displayPath, Err: err}
	}
	return nil
}

// openTimeIndex opens the time index of the segment f.
func (f *File) openTimeIndex() (*File, error) {
	name := strings.TrimSuffix(f.fsPath, ".log") + ".timeindex"
	displayPath := strings.TrimSuffix(f.Path, ".log") + ".timeindex"
	return openRegularFile(f.fsys, name, displayPath)
}

// SameLog reports whether both files are segments of the same log that were opened by
// [Log.Open].
func (f *File) SameLog(other *File) bool {
	if f.log == nil || other.log == nil {
		return false
	}
	bothSegments := f.Name.Kind == Segment && other.Name.Kind == Segment

	// A log can be listed more than once, so the directories are compared and not the pointers.
	const directoryItself = ""
	return bothSegments && f.log.Path(directoryItself) == other.log.Path(directoryItself)
}

// Size returns the current size of the file in bytes.
func (f *File) Size() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// DecompressionLimit returns the [record.Decompressor.Limit] for the batches of f.
func (f *File) DecompressionLimit() int {
	if f.IsTopic {
		return MaxTopicDataSize
	}
	return record.DefaultLimit
}

// ReadAt implements [io.ReaderAt].
func (f *File) ReadAt(p []byte, pos int64) (int, error) { return f.reader.ReadAt(p, pos) }

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }
