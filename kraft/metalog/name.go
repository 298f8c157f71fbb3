package metalog

import (
	"fmt"
	"path"
	"strconv"
	"strings"
)

// Kind is the type of a file in a log directory, as indicated by its name.
type Kind uint8

// The kinds of files.
const (
	Other             Kind = iota // any unrecognized file
	Segment                       // OFFSET.log
	Snapshot                      // OFFSET-EPOCH.checkpoint
	Bootstrap                     // bootstrap.checkpoint
	OffsetIndex                   // OFFSET.index
	TimeIndex                     // OFFSET.timeindex
	ProducerState                 // OFFSET.snapshot, which is not a metadata snapshot
	EpochCheckpoint               // leader-epoch-checkpoint
	QuorumState                   // quorum-state
	PartitionMetadata             // partition.metadata
	MetaProperties                // meta.properties
)

var kindNames = [...]string{
	Other:             "other",
	Segment:           "segment",
	Snapshot:          "snapshot",
	Bootstrap:         "bootstrap snapshot",
	OffsetIndex:       "offset index",
	TimeIndex:         "time index",
	ProducerState:     "producer state",
	EpochCheckpoint:   "leader epochs",
	QuorumState:       "quorum state",
	PartitionMetadata: "partition metadata",
	MetaProperties:    "meta.properties",
}

// String returns the name of the kind, such as "time index".
func (k Kind) String() string { return kindNames[k] }

// MarshalText returns the name of the kind.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// HasRecords reports whether files of this kind consist of record batches.
func (k Kind) HasRecords() bool { return k == Segment || k == Snapshot || k == Bootstrap }

// Name is a parsed file name.
type Name struct {
	Base    string // last element of the path
	Kind    Kind
	Offset  int64 // base offset of a segment or index, or exclusive end offset of a snapshot
	Epoch   int32 // epoch of a snapshot, or -1 for other kinds
	Deleted bool  // the name ends in .deleted, so Kafka is about to remove the file
	Partial bool  // the name ends in .part, so the file is incomplete
}

// String returns the file name.
func (n Name) String() string { return n.Base }

// firstOffset returns the offset of the file's first record, which is 0 in a snapshot.
func (n Name) firstOffset() int64 {
	if n.Kind == Segment {
		return n.Offset
	}
	return 0
}

// kindByName holds the kinds that have a fixed file name.
var kindByName = map[string]Kind{
	BootstrapName:             Bootstrap,
	"leader-epoch-checkpoint": EpochCheckpoint,
	"quorum-state":            QuorumState,
	"partition.metadata":      PartitionMetadata,
	"meta.properties":         MetaProperties,
}

// kindByExtension holds the kinds whose file name starts with an offset.
var kindByExtension = map[string]Kind{
	".log":        Segment,
	".index":      OffsetIndex,
	".timeindex":  TimeIndex,
	".snapshot":   ProducerState,
	".checkpoint": Snapshot,
}

const (
	// epochDigits is the width of the epoch in a snapshot's name.
	epochDigits = 10

	// noEpoch stands for an epoch that is missing or unknown.
	noEpoch = -1

	// Offsets and epochs in names have no sign, and must fit in an int64 and an int32.
	offsetBits = 63
	epochBits  = 31
)

// ParseName parses the last element of a path according to Kafka's naming rules
// (org.apache.kafka.storage.internals.log.LogFileUtils and
// org.apache.kafka.snapshot.Snapshots). An unrecognized name has the kind [Other].
func ParseName(file string) Name {
	base := path.Base(file)
	plainName, deleted := strings.CutSuffix(base, ".deleted")
	plainName, partial := strings.CutSuffix(plainName, ".part")
	name := Name{Base: base, Kind: Other, Epoch: noEpoch, Deleted: deleted, Partial: partial}

	if kind, ok := kindByName[plainName]; ok {
		name.Kind = kind
		return name
	}
	extension := path.Ext(plainName)
	kind, ok := kindByExtension[extension]
	if !ok {
		return name
	}

	// The name of a snapshot is OFFSET-EPOCH. The other names consist of the offset alone.
	stem := strings.TrimSuffix(plainName, extension)
	var offset int64
	epoch := int32(noEpoch)
	if kind == Snapshot {
		offset, epoch, ok = parseSnapshotStem(stem, partial)
	} else {
		offset, ok = parseOffset(stem)
	}
	if !ok {
		return name
	}

	name.Kind = kind
	name.Offset = offset
	name.Epoch = epoch
	return name
}

// parseSnapshotStem parses the OFFSET-EPOCH part of a snapshot's name, and reports whether it
// is valid. The argument partial indicates that the name ends in .part.
func parseSnapshotStem(stem string, partial bool) (offset int64, epoch int32, ok bool) {
	offsetText, epochText, _ := strings.Cut(stem, "-")
	offset, ok = parseOffset(offsetText)
	if !ok {
		return 0, 0, false
	}

	// Kafka appends digits to the epoch to make the name of a partial snapshot unique.
	if partial && len(epochText) > epochDigits {
		epochText = epochText[:epochDigits]
	}
	parsedEpoch, err := strconv.ParseUint(epochText, 10, epochBits)
	if err != nil {
		return 0, 0, false
	}
	return offset, int32(parsedEpoch), true
}

// parseOffset parses the offset in a file name, and reports whether it is valid.
func parseOffset(digits string) (offset int64, ok bool) {
	parsed, err := strconv.ParseUint(digits, 10, offsetBits)
	return int64(parsed), err == nil
}

// SegmentName returns the file name of the segment with the given base offset.
func SegmentName(offset int64) string { return fmt.Sprintf("%020d.log", offset) }

// SnapshotName returns the file name of the snapshot with the given end offset and epoch.
func SnapshotName(endOffset int64, epoch int32) string {
	return fmt.Sprintf("%020d-%010d.checkpoint", endOffset, epoch)
}
