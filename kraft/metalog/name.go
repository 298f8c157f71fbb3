package metalog

import (
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"path"
	"strconv"
	"strings"
)

// Kind is what a file of a node's metadata is, by its name.
type Kind uint8

const (
	Other             Kind = iota // a file that is none of the kinds below
	Segment                       // a piece of the log: OFFSET.log
	Snapshot                      // the state at an offset: OFFSET-EPOCH.checkpoint
	Bootstrap                     // holds the first records of a cluster, or of a node: bootstrap.checkpoint
	OffsetIndex                   // OFFSET.index
	TimeIndex                     // OFFSET.timeindex
	ProducerState                 // OFFSET.snapshot, which is no snapshot of the metadata
	EpochCheckpoint               // leader-epoch-checkpoint
	QuorumState                   // quorum-state
	PartitionMetadata             // partition.metadata
	MetaProperties                // meta.properties
)

var kindNames = [...]string{
	"other", "segment", "snapshot", "bootstrap snapshot", "offset index", "time index", "producer state",
	"leader epochs", "quorum state", "partition metadata", "meta.properties",
}

// String names the kind, such as "time index".
func (k Kind) String() string { return kindNames[k] }

// MarshalText returns the name of the kind.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Records reports whether such a file consists of record batches.
func (k Kind) Records() bool { return k == Segment || k == Snapshot || k == Bootstrap }

// Name is the name of a file, parsed.
type Name struct {
	Base    string // the last element of the path
	Kind    Kind
	Offset  int64 // the first offset of a segment or index, the end offset (exclusive) of a snapshot
	Epoch   int32 // the epoch of a snapshot, -1 for other kinds
	Deleted bool  // the file waits for its removal: its name ends in .deleted
	Partial bool  // the file was not finished: its name ends in .part
}

func (n Name) String() string { return n.Base }

// firstOffset returns the offset of the first record of a file of records: snapshots number theirs from 0.
func (n Name) firstOffset() int64 {
	if n.Kind == Segment {
		return n.Offset
	}
	return 0
}

// fixedNames are the kinds with one name.
var fixedNames = map[string]Kind{
	BootstrapName:             Bootstrap,
	"leader-epoch-checkpoint": EpochCheckpoint,
	"quorum-state":            QuorumState,
	"partition.metadata":      PartitionMetadata,
	"meta.properties":         MetaProperties,
}

// extensions are the kinds that are named by an offset.
var extensions = map[string]Kind{
	".log": Segment, ".index": OffsetIndex, ".timeindex": TimeIndex, ".snapshot": ProducerState, ".checkpoint": Snapshot,
}

// ParseName shows what a file is by its name (org.apache.kafka.storage.internals.log.LogFileUtils,
// org.apache.kafka.snapshot.Snapshots). A name it does not know gives Kind Other.
func ParseName(file string) Name {
	n := Name{Base: path.Base(file), Epoch: -1}
	rest, deleted := strings.CutSuffix(n.Base, ".deleted")
	rest, partial := strings.CutSuffix(rest, ".part")
	n.Deleted, n.Partial = deleted, partial
	if kind, ok := fixedNames[rest]; ok {
		n.Kind = kind
		return n
	}
	ext := path.Ext(rest)
	kind, ok := extensions[ext]
	if !ok {
		return n
	}
	number := strings.TrimSuffix(rest, ext)
	if kind == Snapshot {
		offset, epoch, ok := strings.Cut(number, "-")
		// Kafka makes the name of an unfinished snapshot unique with digits after the epoch.
		if partial && len(epoch) > 10 {
			epoch = epoch[:10]
		}
		e, err := strconv.ParseUint(epoch, 10, 31)
		if !ok || err != nil {
			return n
		}
		number, n.Epoch = offset, int32(e)
	}
	offset, err := strconv.ParseUint(number, 10, 63)
	if err != nil {
		n.Epoch = -1
		return n
	}
	n.Kind, n.Offset = kind, int64(offset)
	return n
}

// SegmentName returns the name of the segment that begins at an offset.
func SegmentName(offset int64) string { return fmt.Sprintf("%020d.log", offset) }

// SnapshotName returns the name of the snapshot with the given end offset and epoch.
func SnapshotName(endOffset int64, epoch int32) string {
	return fmt.Sprintf("%020d-%010d.checkpoint", endOffset, epoch)
}

// IndexEntry is an entry of an offset index or a time index (org.apache.kafka.storage.internals.log.OffsetIndex, TimeIndex).
//
//	+-------------------------+----------+     +-----------+-------------------------+
//	| last offset of a batch, | position |     | timestamp | offset, less the        |
//	| less the segment's base | of it    | or  | int64, ms | segment's base, int32   |
//	| int32                   | int32    |     |           |                         |
//	+-------------------------+----------+     +-----------+-------------------------+
type IndexEntry struct {
	Offset    int64 // the last offset of the batch, or one in it; in a time index that of the record with the timestamp
	Position  int64 // where the batch begins in the segment, in bytes; 0 in a time index
	Timestamp int64 // the greatest timestamp of the segment so far, in ms; 0 in an offset index
}

// EntrySize returns the size of the entries of a kind of index, in bytes.
func (k Kind) EntrySize() int {
	if k == TimeIndex {
		return 12
	}
	return 8
}

// Entry reads the entry at the start of b, for the segment that begins at base.
func (k Kind) Entry(b []byte, base int64) IndexEntry {
	be := binary.BigEndian
	if k == TimeIndex {
		return IndexEntry{Timestamp: int64(be.Uint64(b)), Offset: base + int64(int32(be.Uint32(b[8:])))}
	}
	return IndexEntry{Offset: base + int64(int32(be.Uint32(b))), Position: int64(be.Uint32(b[4:]))}
}

// ReadIndex iterates over the entries of an index of the segment that begins at base. It ends at the zeros that an active segment's index,
// which is preallocated, has after its last entry. The error is one of reading, or that the file ends within an entry.
func ReadIndex(r io.ReaderAt, kind Kind, base int64) iter.Seq2[IndexEntry, error] {
	return func(yield func(IndexEntry, error) bool) {
		size := kind.EntrySize()
		buf := make([]byte, 4096*size)
		for pos := int64(0); ; {
			n, err := r.ReadAt(buf, pos)
			for i := 0; i+size <= n; i += size {
				entry := buf[i : i+size]
				if leadingZeros(entry) == size || !yield(kind.Entry(entry, base), nil) {
					return
				}
			}
			if err == nil {
				pos += int64(n)
				continue
			}
			if err == io.EOF { //nolint:errorlint // ReadAt returns it bare
				err = nil
				if odd := n % size; odd != 0 && leadingZeros(buf[n-odd:n]) < odd {
					err = fmt.Errorf("the last entry is truncated (%d of %d bytes)", odd, size)
				}
			}
			if err != nil {
				yield(IndexEntry{}, err)
			}
			return
		}
	}
}
