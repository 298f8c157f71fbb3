package metalog

// This file decides how far a log reached. A lost end leaves no trace in the remaining segments, and
// Kafka starts without an error, so the evidence is in the other files that Kafka writes while it runs.

import (
	"errors"
	"fmt"
	"io/fs"
)

// Reach is what the files next to the segments show about the end of a log.
type Reach struct {
	Offset   int64  // an end offset that the log is known to have had, or 0
	Evidence string // a clause that names the proof of Offset, or "" if Offset is 0

	lostSegment  int64  // the base offset of a segment that no longer exists, or unknownOffset
	lostEvidence string // a clause that shows that a segment no longer exists, or ""
}

// Reach returns how far the log reached, without reading a segment. To compare the result with the
// records, use [Log.MissingEnd].
//
// Kafka names a producer snapshot after the log end offset when it rolls a segment or stops, and deletes
// the file when it truncates the log below that offset. The entries of an index or of
// leader-epoch-checkpoint prove no offset, because they can be ahead of the log after a crash. Nor does a
// metadata snapshot, because a follower can download one.
func (l *Log) Reach() Reach {
	reach := Reach{lostSegment: unknownOffset}
	if l.IsTopic || l.isRemote() {
		return reach
	}

	for _, name := range l.Files {
		if name.Kind == ProducerState && !name.Deleted && name.Offset > reach.Offset {
			reach.Offset = name.Offset
			reach.Evidence = fmt.Sprintf("%s shows that the metadata log reached offset %d", name.Base, name.Offset-1)
		}
	}

	if index, ok := l.orphanedIndex(); ok {
		reach.lostSegment = index.Offset
		reach.lostEvidence = fmt.Sprintf("its index %s still exists", index.Base)
	} else if len(l.Segments) == 0 {
		reach.lostEvidence = l.describeEarlierStart()
	}
	return reach
}

// exceeds reports whether the log may have had records from the offset end on.
func (r Reach) exceeds(end int64) bool { return r.Offset > end || r.lostEvidence != "" }

// MissingEnd returns a [Gap] if the log has lost its end, and nil otherwise. The caller has or does not
// need the records before the offset from, which may be 0. The last offset of the gap is the last one that
// is known to have existed, or -1. Any error is an I/O error.
//
// An unfinished write or preallocated zeros are no loss by themselves, but they do not excuse one either.
func (l *Log) MissingEnd(from int64) (*Damage, error) {
	if !l.Reach().exceeds(from) {
		return nil, nil
	}

	// A running node may have rolled segments while the directory was listed, or truncated the log since.
	// It writes records before the files that prove them, so the end is read after a listing. It deletes
	// those files when it truncates, so a listing after that must have the same proof and last segment.
	before, err := l.Reopen()
	if err != nil {
		return nil, err
	}
	end, err := before.endOfSegments()
	if err != nil || !before.Reach().exceeds(max(from, end.Offset)) {
		return nil, err
	}
	after, err := l.Reopen()
	if err != nil {
		return nil, err
	}
	if after.Reach() != before.Reach() || after.lastSegment() != before.lastSegment() {
		return nil, nil
	}
	return before.gapAfter(max(from, end.Offset)), nil
}

// lastSegment returns the newest segment, or the zero value if there is none.
func (l *Log) lastSegment() Name {
	if len(l.Segments) == 0 {
		return Name{}
	}
	return l.Segments[len(l.Segments)-1]
}

// gapAfter implements [Log.MissingEnd] for a listing whose records end before the offset end.
func (l *Log) gapAfter(end int64) *Damage {
	reach := l.Reach()
	last := l.lastSegment()

	// Offsets that are missing before the last segment are an ordinary gap.
	end = max(end, last.Offset)

	// It is unknown how many records a lost segment had, so only a snapshot limits the loss.
	isSegmentLost := reach.lostEvidence != "" || len(l.Segments) == 0
	if snapshot, ok := l.SnapshotBefore(End); ok && isSegmentLost {
		end = max(end, snapshot.Offset)
	}
	if !reach.exceeds(end) {
		return nil
	}

	gap := &Damage{FirstOffset: end, LastOffset: unknownOffset, Kind: Gap}
	evidence := reach.lostEvidence
	if reach.Offset > end {
		gap.LastOffset = reach.Offset - 1
		if reach.lostSegment == unknownOffset {
			evidence = reach.Evidence
		}
	}

	if !isSegmentLost {
		gap.File = l.Path(last.Base)
		gap.Err = fmt.Errorf("the records after the end of this segment are missing (%s)", evidence)
		gap.endNote = fmt.Sprintf("after file %s (%s)", gap.File, evidence)
		return gap
	}
	gap.File = l.Path(SegmentName(end))
	if reach.lostSegment != unknownOffset {
		gap.File = l.Path(SegmentName(reach.lostSegment))
	}
	gap.Err = fmt.Errorf("this metadata log segment is missing (%s)", evidence)
	gap.endNote = fmt.Sprintf("together with file %s (%s)", gap.File, evidence)
	return gap
}

// MissingStart returns a [Gap] if no snapshot covers the offsets before the first segment, and nil otherwise.
func (l *Log) MissingStart() *Damage {
	if l.IsTopic || len(l.Segments) == 0 {
		return nil
	}
	first := l.Segments[0]
	if l.SnapshotCovers(first.Offset) || first.Offset <= maxCompleteStart {
		return nil
	}

	gap := newGap(l.Path(first.Base), 0, 0, first.Offset-1)
	gap.Err = uncoveredStartError(first.Offset)
	return gap
}

// uncoveredStartError describes a log that begins at the offset start, without a snapshot.
func uncoveredStartError(start int64) error {
	return fmt.Errorf("the log starts at offset %d, but no snapshot covers the earlier offsets", start)
}

// orphanedIndex returns the first index that is newer than all segments. An older index
// without a segment proves nothing, because Kafka deletes old segments file by file.
func (l *Log) orphanedIndex() (Name, bool) {
	for _, name := range l.Files {
		isIndex := name.Kind == OffsetIndex || name.Kind == TimeIndex
		isNewest := len(l.Segments) == 0 || name.Offset > l.lastSegment().Offset
		if !isIndex || name.Deleted || !isNewest {
			continue
		}
		// A running node may have created the segment after the directory was listed,
		// or may be deleting it.
		segment := SegmentName(name.Offset)
		if l.isAbsent(segment) && l.isAbsent(segment+".deleted") {
			return name, true
		}
	}
	return Name{}, false
}

// isAbsent reports whether the log certainly has no file with the given base name.
func (l *Log) isAbsent(base string) bool {
	_, err := l.Stat(base)
	return errors.Is(err, fs.ErrNotExist)
}

// describeEarlierStart describes a sign that Kafka has run on a log without segments, or returns "".
// Kafka creates a segment when it first starts and always keeps at least one. A directory that was only
// formatted or restored has no such sign. Errors are ignored, because other checks report unreadable files.
func (l *Log) describeEarlierStart() string {
	if data, err := l.ReadFile("leader-epoch-checkpoint"); err == nil {
		if epochs, err := ParseEpochs(data); err == nil && len(epochs) > 0 {
			last := epochs[len(epochs)-1]
			return fmt.Sprintf("leader-epoch-checkpoint shows that epoch %d began at offset %d",
				last.Epoch, last.Offset)
		}
	}

	// A backup or a restored directory may have a snapshot and quorum-state but no segments,
	// so the other signs count only without a snapshot, in a directory that a broker has used.
	// Without a metadata partition, the node may keep its metadata log in another directory.
	dir := l.LogDir()
	if snapshot, _ := l.SnapshotBefore(End); snapshot.Offset > 0 || !dir.Nested {
		return ""
	}
	if _, err := l.Stat(dir.FileName("recovery-point-offset-checkpoint")); err != nil {
		return ""
	}

	if q, err := l.Quorum(); err == nil && q.LeaderEpoch > 0 {
		return fmt.Sprintf("quorum-state shows that the node reached epoch %d", q.LeaderEpoch)
	}
	if len(l.Files) == 0 {
		return PartitionDir + " is empty, although a broker has used this log directory"
	}
	return ""
}
