package collect

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Replica is the directory of one partition in a broker's log directory.
type Replica struct {
	Name      string `json:"topicPartition"` // TOPIC-PARTITION, the name of the directory
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`

	// TopicID is read from partition.metadata. It is zero if that file is missing or corrupt.
	TopicID clusterid.ID `json:"topicId,omitzero"`

	// FirstSegmentOffset is the base offset of the first segment on the disk. The log start
	// offset can be higher, or lower if the partition has remote data.
	FirstSegmentOffset int64 `json:"firstSegmentOffset,omitempty"`
	// EndOffset is the offset of the next record that the broker would append.
	EndOffset int64 `json:"endOffset,omitempty"`
	// TrailingGap is the number of offsets between the last record batch and EndOffset. It
	// is 0 unless the segment before an empty active segment has lost its end.
	TrailingGap int64 `json:"trailingGap,omitempty"`
	// HasTornTail is true if the log ends in an incomplete or corrupt batch, which Kafka's log
	// recovery will remove. Only [Directory.ValidateUnflushed] sets it.
	HasTornTail bool `json:"hasTornTail,omitempty"`
	// HasRecords is false if the replica has no record batch at all.
	HasRecords bool `json:"hasRecords,omitempty"`
	// HasNoSegment is true if the directory does not even have an empty segment.
	HasNoSegment bool `json:"hasNoSegment,omitempty"`
	// HasNoIndex is true if the directory has no offset index.
	HasNoIndex bool `json:"hasNoIndex,omitempty"`
	// LastBatchEpoch is the leader epoch of the last record batch, if HasRecords is true.
	LastBatchEpoch int32 `json:"lastBatchEpoch,omitempty"`
	// LatestEpoch is the latest epoch in leader-epoch-checkpoint, or 0 if there is none.
	LatestEpoch int32 `json:"latestEpoch,omitempty"`
	// Epochs is the content of leader-epoch-checkpoint, in ascending order.
	Epochs []metalog.EpochStart `json:"epochs,omitempty"`
	// LacksEpochFile is true if leader-epoch-checkpoint does not exist, and HasEmptyEpochFile
	// if it is valid but has no entries. A corrupt or unreadable file is a [BadFile] instead.
	LacksEpochFile    bool `json:"lacksEpochFile,omitempty"`
	HasEmptyEpochFile bool `json:"hasEmptyEpochFile,omitempty"`

	// Checkpoint is zero if the checkpoint files of the log directory do not list the partition.
	Checkpoint

	// Bytes is the total size of the segments, and OldestTime is the timestamp of the first
	// batch in Unix milliseconds. Only [Directory.ExamineStopped] sets them. If Bytes is 0
	// although the replica has records, both are unknown.
	Bytes      int64 `json:"size,omitempty"`
	OldestTime int64 `json:"oldestMs,omitempty"`

	// UntrimmedSegment is the name, without its extension, of the last segment if its
	// time index ends in zeros although the broker was shut down cleanly.
	UntrimmedSegment string `json:"untrimmedSegment,omitempty"`
}

// LacksEpochs reports whether the replica has held records, but its leader-epoch-checkpoint
// is missing, corrupt or wrongly empty.
func (r *Replica) LacksEpochs() bool {
	// A follower clears the file when it catches up with a partition that has no records.
	mayBeEmpty := r.EndOffset == 0 || (r.HasEmptyEpochFile && !r.HasRecords)
	return len(r.Epochs) == 0 && !mayBeEmpty
}

// HasStandardName reports whether Kafka would have given the directory its name. Kafka also loads
// orders-01, for example, as partition 1.
func (r *Replica) HasStandardName() bool {
	number := r.Name[strings.LastIndexByte(r.Name, '-')+1:]
	return number == "0" || (number != "" && number[0] != '0' && number[0] != '+')
}

// LeaderEpochFile is the name of the file in which a replica stores [Replica.Epochs].
const LeaderEpochFile = "leader-epoch-checkpoint"

const (
	topicIDFile      = "partition.metadata"
	segmentExtension = ".log"
)

// readReplica reads the directory of an active replica. It also returns the entries of
// that directory. An error means that kraftctl cannot read a file that Kafka may be able
// to.
func (r *contentsReader) readReplica(parsed partitionDirectory) (*Replica, []fs.DirEntry, error) {
	replica := &Replica{Name: parsed.partition, Topic: parsed.topic, Partition: parsed.number}

	entries, err := fs.ReadDir(r.files, replica.Name)
	if err != nil {
		return replica, nil, r.handleReadError(replica.Name, err)
	}

	// The listing is examined before the next read blocks, while it is still in the CPU cache.
	segments, misnamed := listSegments(entries)
	invalidNames := listInvalidNames(entries)
	replica.HasNoSegment = len(segments) == 0
	if len(segments) > 0 {
		replica.FirstSegmentOffset = segments[0].Offset
	}
	replica.HasNoIndex = !slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		return strings.HasSuffix(entry.Name(), ".index")
	})
	replica.LacksEpochFile = !slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		return entry.Name() == LeaderEpochFile
	})

	if err := r.readTopicID(replica); err != nil {
		return nil, entries, err
	}
	if err := r.readLeaderEpochs(replica); err != nil {
		return nil, entries, err
	}

	r.reportInvalidNames(replica.Name, replica.Topic, invalidNames)
	lastCreatedOffset := r.reportMisnamedSegments(replica, segments, misnamed)
	if err := r.readEnd(replica, segments); err != nil {
		return nil, entries, err
	}

	// If Kafka creates an empty segment after the last one, the log ends where it begins.
	if len(segments) > 0 && lastCreatedOffset > segments[len(segments)-1].Offset {
		replica.EndOffset = lastCreatedOffset
	}
	return replica, entries, nil
}

// readTopicID sets the replica's topic ID from partition.metadata, or records a bad file.
func (r *contentsReader) readTopicID(replica *Replica) error {
	name := path.Join(replica.Name, topicIDFile)
	data, found, err := r.readOptionalFile(name)
	if !found {
		return err
	}
	if len(data) == 0 {
		r.addBadFile(name, replica.Topic, EmptyTopicIDFile, nil)
		return nil
	}

	id, err := metalog.ParsePartitionMetadata(data)
	if err != nil {
		r.addBadFile(name, replica.Topic, CorruptTopicIDFile, err)
		return nil //nolint:nilerr // a corrupt file is a fact about the directory
	}
	replica.TopicID = id
	return nil
}

// readLeaderEpochs sets the replica's epochs from leader-epoch-checkpoint, and records a
// bad file if that is corrupt.
func (r *contentsReader) readLeaderEpochs(replica *Replica) error {
	name := path.Join(replica.Name, LeaderEpochFile)
	data, found, err := r.readOptionalFile(name)
	if !found {
		return err
	}

	epochs, parseErr := metalog.ParseEpochs(data)
	switch {
	case errors.Is(parseErr, metalog.ErrCheckpointNumber):
		r.addBadFile(name, replica.Topic, NonNumericLeaderEpoch, parseErr)
	case parseErr != nil:
		r.addBadFile(name, replica.Topic, CorruptCheckpoint, parseErr)
	default:
		replica.HasEmptyEpochFile = len(epochs) == 0
	}

	// If an epoch is listed twice, its last entry counts.
	startOffsets := map[int32]int64{}
	for _, start := range epochs {
		startOffsets[start.Epoch] = start.Offset
	}
	for epoch, offset := range startOffsets {
		replica.LatestEpoch = max(replica.LatestEpoch, epoch)
		replica.Epochs = append(replica.Epochs, metalog.EpochStart{Epoch: epoch, Offset: offset})
	}
	slices.SortFunc(replica.Epochs, func(a, b metalog.EpochStart) int { return cmp.Compare(a.Epoch, b.Epoch) })
	return nil
}

// listSegments returns the segments among the entries of a replica's directory, in the order
// of their base offsets. misnamed are the other *.log files.
func listSegments(entries []fs.DirEntry) (segments []metalog.Name, misnamed []string) {
	// The entries are sorted by name, and offsets are padded with zeros.
	for _, entry := range entries {
		if entry.IsDir() || !strings.HasSuffix(entry.Name(), segmentExtension) {
			continue
		}
		name := metalog.ParseName(entry.Name())
		if isStandardSegment(name) {
			segments = append(segments, name)
		} else {
			misnamed = append(misnamed, entry.Name())
		}
	}
	return segments, misnamed
}

// isStandardSegment reports whether a file is a segment with the name that Kafka would give it.
func isStandardSegment(name metalog.Name) bool {
	const standardLength = len("00000000000000000000.log")
	return name.Kind == metalog.Segment && len(name.Base) == standardLength
}

// noOffset is lower than the base offset of any segment.
const noOffset = -1

// reportMisnamedSegments records each misnamed file for which Kafka will create a segment.
// It returns the highest base offset of those segments, or noOffset if there are none.
//
// Kafka takes only the offset from the name of a *.log file, and then opens the segment with
// the standard name for that offset. For a file such as 5.log, it therefore creates an empty
// segment (seen on 3.9.2 and 4.3.1).
func (r *contentsReader) reportMisnamedSegments(replica *Replica, segments []metalog.Name, misnamed []string) int64 {
	highest := int64(noOffset)
	for _, name := range misnamed {
		offset, isValid := datadir.OffsetInFileName(name)
		exists := slices.ContainsFunc(segments, func(segment metalog.Name) bool { return segment.Offset == offset })
		if isValid && !exists {
			r.addBadFile(path.Join(replica.Name, name), replica.Topic, MisnamedSegment, nil)
			highest = max(highest, offset)
		}
	}
	return highest
}

// readEnd searches the segments backward for the last record batch, and sets the fields
// of the replica that describe the end of its log.
func (r *contentsReader) readEnd(replica *Replica, segments []metalog.Name) error {
	if len(segments) == 0 {
		return nil
	}

	// The active segment is empty after it has been rolled, or after retention has
	// deleted all records. The log then continues at its base offset.
	active := segments[len(segments)-1]
	replica.EndOffset = active.Offset

	for _, segment := range slices.Backward(segments) {
		name := path.Join(replica.Name, segment.Base)
		end, found, err := readSegmentEnd(r.files, name)
		if err != nil {
			return r.handleReadError(name, err)
		}
		if !found {
			continue
		}

		replica.HasRecords = true
		replica.LastBatchEpoch = end.Epoch
		replica.EndOffset = max(replica.EndOffset, end.Offset)
		replica.TrailingGap = replica.EndOffset - end.Offset
		if segment == active && r.dir.CleanShutdown {
			stem := strings.TrimSuffix(segment.Base, segmentExtension)
			if endsInZeros(r.files, path.Join(replica.Name, stem+".timeindex")) {
				replica.UntrimmedSegment = stem
			}
		}
		break
	}
	return nil
}

// readSegmentEnd returns the end of the last batch in a segment. found is false if the
// segment has no batch.
func readSegmentEnd(files fs.FS, name string) (end metalog.OffsetAndEpoch, found bool, err error) {
	segment, err := metalog.OpenTopicSegment(files, name, name)
	if err != nil {
		return end, false, err
	}
	defer segment.Close()

	return segment.End()
}

// endsInZeros reports whether the last entry of a time index consists of zeros. It
// returns false if the index cannot be read.
func endsInZeros(files fs.FS, timeIndex string) bool {
	file, err := files.Open(timeIndex)
	if err != nil {
		return false
	}
	defer file.Close()

	// A single entry of zeros can be valid: it describes a record with timestamp 0.
	const minEntries = 2
	last := make([]byte, metalog.TimeIndex.EntrySize())
	entrySize := int64(len(last))
	info, err := file.Stat()
	if err != nil || info.Size() < minEntries*entrySize {
		return false
	}

	reader, ok := file.(io.ReaderAt)
	if !ok {
		return false
	}
	n, _ := reader.ReadAt(last, info.Size()-entrySize) // a short read is detected by n
	return n == len(last) && slices.Max(last) == 0
}
