package ondisk

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// readReplica reads the directory of an active replica. It also returns the entries of
// that directory. An error means that kraftctl cannot read a file that Kafka may be able
// to.
func (r *contentsReader) readReplica(parsed datadir.PartitionDirectory) (*facts.Replica, []fs.DirEntry, error) {
	replica := &facts.Replica{Name: parsed.Partition, Topic: parsed.Topic, Partition: parsed.Number}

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
		return entry.Name() == facts.LeaderEpochFile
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
func (r *contentsReader) readTopicID(replica *facts.Replica) error {
	name := path.Join(replica.Name, facts.TopicIDFile)
	data, found, err := r.readOptionalFile(name)
	if !found {
		return err
	}
	if len(data) == 0 {
		r.addBadFile(name, replica.Topic, facts.EmptyTopicIDFile, nil)
		return nil
	}

	id, err := metalog.ParsePartitionMetadata(data)
	if err != nil {
		r.addBadFile(name, replica.Topic, facts.CorruptTopicIDFile, err)
		return nil //nolint:nilerr // a corrupt file is a fact about the directory
	}
	replica.TopicID = id
	return nil
}

// readLeaderEpochs sets the replica's epochs from leader-epoch-checkpoint, and records a
// bad file if that is corrupt.
func (r *contentsReader) readLeaderEpochs(replica *facts.Replica) error {
	name := path.Join(replica.Name, facts.LeaderEpochFile)
	data, found, err := r.readOptionalFile(name)
	if !found {
		return err
	}

	epochs, parseErr := metalog.ParseEpochs(data)
	switch {
	case errors.Is(parseErr, metalog.ErrCheckpointNumber):
		r.addBadFile(name, replica.Topic, facts.NonNumericLeaderEpoch, parseErr)
	case parseErr != nil:
		r.addBadFile(name, replica.Topic, facts.CorruptCheckpoint, parseErr)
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
		if entry.IsDir() || !strings.HasSuffix(entry.Name(), facts.SegmentExtension) {
			continue
		}
		name := metalog.ParseName(entry.Name())
		if facts.IsStandardSegment(name) {
			segments = append(segments, name)
		} else {
			misnamed = append(misnamed, entry.Name())
		}
	}
	return segments, misnamed
}

// noOffset is lower than the base offset of any segment.
const noOffset = -1

// reportMisnamedSegments records each misnamed file for which Kafka will create a segment.
// It returns the highest base offset of those segments, or noOffset if there are none.
//
// Kafka takes only the offset from the name of a *.log file, and then opens the segment with
// the standard name for that offset. For a file such as 5.log, it therefore creates an empty
// segment (seen on 3.9.2 and 4.3.1).
func (r *contentsReader) reportMisnamedSegments(
	replica *facts.Replica,
	segments []metalog.Name,
	misnamed []string,
) int64 {
	highest := int64(noOffset)
	for _, name := range misnamed {
		offset, isValid := datadir.OffsetInFileName(name)
		exists := slices.ContainsFunc(segments, func(segment metalog.Name) bool { return segment.Offset == offset })
		if isValid && !exists {
			r.addBadFile(path.Join(replica.Name, name), replica.Topic, facts.MisnamedSegment, nil)
			highest = max(highest, offset)
		}
	}
	return highest
}

// readEnd searches the segments backward for the last record batch, and sets the fields
// of the replica that describe the end of its log.
func (r *contentsReader) readEnd(replica *facts.Replica, segments []metalog.Name) error {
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
			stem := strings.TrimSuffix(segment.Base, facts.SegmentExtension)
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
