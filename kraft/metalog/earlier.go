package metalog

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// Earlier is a read-only view of a file system in which a log is truncated at an offset.
//
// The view hides later batches and snapshots, and the files that Kafka rebuilds from the
// log at startup. It leaves quorum-state unchanged, because its earlier content is unknown.
type Earlier struct {
	fs.FS

	// End is the first offset that the view hides. It is less than the requested offset if that
	// offset is inside a batch.
	End int64

	dir string // directory of the log
	end int64  // the requested offset

	lastSegmentPath string // last visible segment, or "" if there is none
	lastSegment     *File
	overlay         fs.FS // contains only the visible part of lastSegment
}

// Earlier returns a view of fsys, which must contain the log, with only the batches that
// lie entirely before the offset end. The error is an [*UnknownError] if neither the log
// nor a snapshot reaches back that far. The caller must close the view.
func (l *Log) Earlier(fsys fs.FS, end int64) (*Earlier, error) {
	base, err := l.Start(Until(end))
	if err != nil {
		return nil, err
	}
	lacksEarlyMetadata := base.Unknown && !l.IsTopic
	if base.Offset > end || lacksEarlyMetadata {
		return nil, &UnknownError{Log: l.LogDir().Path, Before: base.Offset}
	}

	e := &Earlier{FS: fsys, End: end, dir: l.Dir, end: end, overlay: inputfs.Files(nil)}
	for _, segment := range l.Segments {
		if segment.Offset < end {
			e.lastSegmentPath = path.Join(l.Dir, segment.Base)
		}
	}
	if e.lastSegmentPath == "" {
		return e, nil
	}
	if err := e.overlayLastSegment(); err != nil {
		_ = e.Close() // Nothing was written.
		return nil, err
	}
	return e, nil
}

// overlayLastSegment opens the last visible segment and puts its visible part in the overlay.
func (e *Earlier) overlayLastSegment() error {
	f, err := OpenFile(e.FS, e.lastSegmentPath, e.lastSegmentPath)
	if err != nil {
		return err
	}
	e.lastSegment = f
	info, err := f.file.Stat()
	if err != nil {
		return err
	}

	// The segment is cut before the first batch that contains a hidden offset.
	visibleSize := info.Size()
	s := f.scanAfterSeek(f.SeekOffset(e.end))
	for b := range s.batches { //nolint:errcheck // damage is skipped, and s.err keeps I/O errors
		if b.Data != nil && b.NextOffset() > e.end {
			visibleSize = b.Position
			e.End = min(e.End, b.BaseOffset)
			break
		}
	}

	e.overlay = inputfs.Files(map[string]inputfs.Content{
		e.lastSegmentPath: {R: f, Size: visibleSize, Modified: info.ModTime()},
	})
	return s.err
}

// Close closes the segment that the view holds open.
func (e *Earlier) Close() error {
	if e.lastSegment == nil {
		return nil
	}
	return e.lastSegment.Close()
}

// isHidden reports whether a file is excluded from the view.
func (e *Earlier) isHidden(name string) bool {
	if path.Dir(name) != e.dir {
		return false
	}

	parsed := ParseName(name)
	isLater := parsed.Offset >= e.end
	if parsed.Kind == Snapshot {
		// The offset in a snapshot's name is exclusive, so a snapshot at e.end is visible.
		isLater = parsed.Offset > e.end
	}

	// The epoch checkpoint and the files that share the last segment's base name, such as
	// its indexes, could refer to hidden offsets. Kafka rebuilds them.
	lastSegmentPrefix := strings.TrimSuffix(e.lastSegmentPath, ".log") + "."
	describesLastSegment := name != e.lastSegmentPath && strings.HasPrefix(name, lastSegmentPrefix)
	return isLater || describesLastSegment || parsed.Kind == EpochCheckpoint
}

// fsFor returns the file system that serves a file. Hidden files go to the overlay, which
// reports that they do not exist.
func (e *Earlier) fsFor(name string) fs.FS {
	if name == e.lastSegmentPath || e.isHidden(name) {
		return e.overlay
	}
	return e.FS
}

// Open implements [fs.FS].
func (e *Earlier) Open(name string) (fs.File, error) { return e.fsFor(name).Open(name) }

// Stat implements [fs.StatFS].
func (e *Earlier) Stat(name string) (fs.FileInfo, error) { return fs.Stat(e.fsFor(name), name) }

// ReadDir implements [fs.ReadDirFS].
func (e *Earlier) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(e.FS, name)
	visible := slices.DeleteFunc(entries, func(entry fs.DirEntry) bool {
		return e.isHidden(path.Join(name, entry.Name()))
	})
	return visible, err
}
