package simulate

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// indexInterval is the number of bytes between two index entries. It is the default
	// of log.index.interval.bytes.
	indexInterval = 4096

	writeBufferSize = 1 << 20
)

// logWriter writes segments and their indexes as a controller does. The caller encodes a
// batch with the embedded BatchBuilder and then calls writeBatch. After an error, which is
// kept in err, further batches are dropped.
type logWriter struct {
	metalog.BatchBuilder

	dir string
	// singleSegment is the name, without extension, of the only segment. If it is empty,
	// segments are named after their base offsets.
	singleSegment  string
	maxSegmentSize int64
	// discard drops batches. It is set for records that precede the first snapshot, which
	// a controller would have deleted.
	discard bool

	active    *segment             // nil before the first batch
	totalSize int64                // bytes in all segments
	epochs    []metalog.EpochStart // the first offset of each leader epoch
	err       error
}

// segment is a log segment that is open for writing. Its indexes are kept in memory until
// it is closed.
type segment struct {
	stem   string // the path without extension
	file   *os.File
	writer *bufio.Writer

	baseOffset   int64
	size         int64
	maxTimestamp int64

	offsetIndex []byte // entries of a relative offset and a file position
	timeIndex   []byte // entries of a timestamp and a relative offset
	// lastIndexed is the file position of the batch that was indexed last.
	lastIndexed int64
}

// newLogWriter returns a writer for the destination out, as described at [Write].
func newLogWriter(out string, opts Options) *logWriter {
	if !strings.HasSuffix(out, ".log") {
		return &logWriter{dir: filepath.Join(out, metalog.PartitionDir), maxSegmentSize: opts.SegmentSize}
	}
	return &logWriter{
		dir:            filepath.Dir(out),
		singleSegment:  strings.TrimSuffix(filepath.Base(out), ".log"),
		maxSegmentSize: math.MaxInt64,
	}
}

// writeBatch moves the batch in l.Data to the active segment. timestamp is the batch's
// time in milliseconds since the Unix epoch.
func (l *logWriter) writeBatch(timestamp int64) {
	batch := l.Data
	l.Data = l.Data[:0]
	if l.err != nil || l.discard {
		return
	}

	baseOffset := int64(binary.BigEndian.Uint64(batch)) // the first field of a batch
	fits := l.active != nil && l.active.size+int64(len(batch)) <= l.maxSegmentSize
	if !fits {
		l.roll(baseOffset)
		if l.err != nil {
			return
		}
	}

	startsEpoch := len(l.epochs) == 0 || l.epochs[len(l.epochs)-1].Epoch != l.Epoch
	if startsEpoch {
		l.epochs = append(l.epochs, metalog.EpochStart{Epoch: l.Epoch, Offset: baseOffset})
	}

	lastOffset := l.Next - 1
	l.err = l.active.append(batch, lastOffset, timestamp)
	l.totalSize += int64(len(batch))
}

// roll closes the active segment and starts a new segment at baseOffset.
func (l *logWriter) roll(baseOffset int64) {
	l.closeSegment()

	name := l.singleSegment
	if name == "" {
		name = fmt.Sprintf("%020d", baseOffset)
	}
	stem := filepath.Join(l.dir, name)
	file, err := os.Create(stem + ".log")
	if err != nil {
		l.err = err
		return
	}

	l.active = &segment{
		stem:       stem,
		file:       file,
		writer:     bufio.NewWriterSize(file, writeBufferSize),
		baseOffset: baseOffset,
	}
}

// closeSegment closes the active segment, if there is one, and writes its indexes.
func (l *logWriter) closeSegment() {
	s := l.active
	if s == nil {
		return
	}
	l.active = nil
	l.err = errors.Join(
		l.err,
		s.writer.Flush(),
		s.file.Close(),
		os.WriteFile(s.stem+".index", s.offsetIndex, 0o600),
		os.WriteFile(s.stem+".timeindex", s.timeIndex, 0o600),
	)
}

// append writes a batch whose last record has lastOffset, and indexes it if an entry is due.
func (s *segment) append(batch []byte, lastOffset, timestamp int64) error {
	if s.size-s.lastIndexed > indexInterval {
		relativeOffset := uint32(lastOffset - s.baseOffset)
		s.offsetIndex = binary.BigEndian.AppendUint32(s.offsetIndex, relativeOffset)
		s.offsetIndex = binary.BigEndian.AppendUint32(s.offsetIndex, uint32(s.size))

		// The timestamps in a time index must increase, even if the clock goes back.
		if timestamp > s.maxTimestamp {
			s.timeIndex = binary.BigEndian.AppendUint64(s.timeIndex, uint64(timestamp))
			s.timeIndex = binary.BigEndian.AppendUint32(s.timeIndex, relativeOffset)
		}
		s.lastIndexed = s.size
	}

	s.maxTimestamp = max(s.maxTimestamp, timestamp)
	s.size += int64(len(batch))
	_, err := s.writer.Write(batch)
	return err
}
