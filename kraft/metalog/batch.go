package metalog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"math"
	fspath "path"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Batch is a record batch in a file.
type Batch struct {
	record.Batch
	File     *File  // where it was read
	Position int64  // where the batch begins in its file, in bytes
	Data     []byte // the whole batch, header and all; valid until the next step of the iteration
}

// File is an open file of record batches.
type File struct {
	Name        Name
	Path        string // how messages call the file
	Active      bool   // a node may be appending to the file: an unfinished batch at its end is then no surprise
	Uncommitted bool   // its records are not committed yet, and may be lost
	OfTopic     bool   // offsets may be missing: a topic's log may be compacted

	file fs.File
	r    io.ReaderAt
	fsys fs.FS
	name string
	of   *Log // the log that the file was opened by
}

// SameLog reports whether both files are segments of one log, and were opened by it.
func (f *File) SameLog(other *File) bool {
	return f.of != nil && other.of != nil && f.of.Path("") == other.of.Path("") && f.Name.Kind == Segment && other.Name.Kind == Segment
}

// Size returns the present size of the file in bytes.
func (f *File) Size() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Close closes the file.
func (f *File) Close() error { return f.file.Close() }

// ReadAt reads from the file at a position.
func (f *File) ReadAt(p []byte, pos int64) (int, error) { return f.r.ReadAt(p, pos) }

// OpenFile opens the file called name in fsys; messages will call it path. The files of fsys must be [io.ReaderAt], as those
// of package source are.
func OpenFile(fsys fs.FS, name, path string) (*File, error) {
	file, err := OpenTopicSegment(fsys, name, path)
	if err == nil {
		file.OfTopic = ofTopic(fsys, fspath.Dir(name))
	}
	return file, err
}

// OpenTopicSegment is like [OpenFile] for a file that is known to hold topic records. It
// does not read partition.metadata to find that out.
func OpenTopicSegment(fsys fs.FS, name, path string) (*File, error) {
	if err := regular(fsys, name, path, largest); err != nil {
		return nil, err
	}
	file, err := fsys.Open(name)
	if err != nil {
		return nil, shownAs(err, path)
	}
	r, ok := file.(io.ReaderAt)
	if !ok {
		_ = file.Close()
		return nil, &fs.PathError{Op: "read at a position", Path: path, Err: fs.ErrInvalid}
	}
	return &File{Name: ParseName(name), Path: path, file: file, r: r, fsys: fsys, name: name, OfTopic: true}, nil
}

// largest is the size of the largest file that Kafka opens, in bytes (FileRecords.open).
const largest = math.MaxInt32

// regular refuses what would keep a reader waiting: a named pipe, a device, or a file with more bytes than it can have.
func regular(fsys fs.FS, name, path string, most int64) error {
	info, err := fs.Stat(fsys, name)
	switch {
	case err != nil:
	case !info.Mode().IsRegular():
		err = &fs.PathError{Op: "open", Path: path, Err: errors.New("not a regular file")}
	case info.Size() > most:
		err = &fs.PathError{Op: "open", Path: path, Err: fmt.Errorf("file is too large for a valid Kafka file (%d "+
			"bytes; the limit is %d)", info.Size(), most)}
	}
	return shownAs(err, path)
}

// beside opens the index of the segment that has the given extension.
func (f *File) beside(ext string) (*File, error) {
	return OpenFile(f.fsys, strings.TrimSuffix(f.name, ".log")+ext, strings.TrimSuffix(f.Path, ".log")+ext)
}

// Batches iterates over the batches and the damage of the file, from position pos on, where a batch must begin. The error is a
// [*Damage], or an I/O error, after which the iteration ends. A batch that is whole but not right comes along with its damage.
func (f *File) Batches(pos int64) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { f.scan(pos, chunk).each(yield) }
}

// Batches are record batches as controllers write them into a log or snapshot. Their times are in ms since 1970.
type Batches struct {
	Data []byte
	// Next is the offset of the next record, Epoch the leader epoch of the next batch.
	Next  int64
	Epoch int32
}

// Control appends a batch of control records.
func (b *Batches) Control(time int64, bodies ...metadata.Control) {
	records := make([]record.Record, len(bodies))
	for i, body := range bodies {
		records[i] = record.Record{Key: record.ControlKey(body.ControlType()), Value: body.Append(nil, metadata.ControlVersion)}
	}
	b.append(time, record.ControlAttributes, records)
}

// Values appends a batch of metadata records, each as [metadata.AppendFramed] writes it.
func (b *Batches) Values(time int64, values ...[]byte) {
	records := make([]record.Record, len(values))
	for i, value := range values {
		records[i].Value = value
	}
	b.append(time, 0, records)
}

func (b *Batches) append(time int64, attributes int16, records []record.Record) {
	for i := range records {
		records[i].OffsetDelta = int64(i)
	}
	header := record.NewBatch(b.Next, b.Epoch, time)
	header.Attributes = attributes
	b.Data = record.AppendBatch(b.Data, header, records)
	b.Next += int64(len(records))
}
