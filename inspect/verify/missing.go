package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// MissingSegment is the kind of problem in which the newest segments of a metadata log,
// or all of them, were deleted or emptied.
const MissingSegment metalog.DamageKind = "missing-segment"

// checkMissingSegments reports segments that are missing at the end of the log. Unlike a
// gap, they leave no trace in the remaining segments, and Kafka starts without an error.
// The evidence is in the other files that Kafka writes while it runs. A directory that was
// only formatted or restored has no such evidence.
func (v *verifier) checkMissingSegments() {
	if v.isTopicLog {
		return
	}

	end := max(v.endOffset, 0) // 0 if the end offset is unknown
	if snapshot, ok := v.log.SnapshotBefore(metalog.End); ok {
		end = max(end, snapshot.Offset)
	}

	missing, ok := v.findMissingSegment(end)
	if !ok {
		return
	}

	p := v.reportMissing(missing)
	p.Lost = fmt.Sprintf("any metadata records from offset %d on", end)
	if missing.knownEnd > end {
		p.FirstOffset = OptionalInt(end)
		p.LastOffset = OptionalInt(missing.knownEnd - 1)
		p.Lost = "at least " + FormatOffsets(end, missing.knownEnd-1)
	}
}

// FindMissingSegments returns the damage of a metadata log whose newest segments were deleted
// or emptied, or nil if nothing shows that. It does not read any segment: end is the offset
// after the last record of the log and its snapshots. Other damage can also make a log end
// early, so the caller must rule that out first.
func FindMissingSegments(log *metalog.Log, end int64) *metalog.Damage {
	missing, ok := newVerifier(log).findMissingSegment(end)
	if !ok {
		return nil
	}

	damage := &metalog.Damage{
		File:        log.Path(metalog.SegmentName(missing.baseOffset)),
		Kind:        MissingSegment,
		FirstOffset: end,
		LastOffset:  unknown,
		Err:         fmt.Errorf("this metadata log segment is missing or empty (%s)", missing.evidence),
	}
	if missing.knownEnd > end {
		damage.LastOffset = missing.knownEnd - 1
	}
	return damage
}

// A missingSegment is the first segment that is missing at the end of a log.
type missingSegment struct {
	baseOffset int64
	evidence   string // describes the file that shows that the segment existed
	knownEnd   int64  // the highest end offset that the log is known to have had, or 0
}

// findMissingSegment looks for evidence that the log once continued after end, which is the
// offset after the last record of the log and its snapshots. It tries the most specific
// evidence first: an index identifies the segment, and a producer snapshot its end.
func (v *verifier) findMissingSegment(end int64) (missingSegment, bool) {
	producerState := v.newestProducerStateAfter(end)
	missing := missingSegment{baseOffset: end, knownEnd: producerState.Offset}

	if index, ok := v.orphanedIndex(); ok {
		missing.baseOffset = index.Offset
		missing.evidence = fmt.Sprintf("its index %s still exists", index.Base)
		return missing, true
	}
	if missing.knownEnd > end && !v.hasDamagedSegment() {
		missing.evidence = fmt.Sprintf("%s shows that the log reached offset %d",
			producerState.Base, missing.knownEnd-1)
		return missing, true
	}
	if len(v.log.Segments) > 0 {
		return missingSegment{}, false
	}

	// Kafka creates a segment when it first starts and always keeps at least one, so any
	// sign that Kafka has run on the directory is evidence.
	missing.evidence = v.evidenceInEpochCheckpoint()
	if missing.evidence == "" {
		missing.evidence = v.evidenceInLogDirectory(end)
	}
	return missing, missing.evidence != ""
}

// newestProducerStateAfter returns the newest producer snapshot whose offset is above end,
// or a zero Name if there is none. Kafka names a producer snapshot after the log end offset
// at which it was written, and deletes it when it truncates the log below that offset.
func (v *verifier) newestProducerStateAfter(end int64) metalog.Name {
	var newest metalog.Name
	for _, name := range v.log.Files {
		if name.Kind != metalog.ProducerState || name.Deleted {
			continue
		}
		if name.Offset > max(end, newest.Offset) {
			newest = name
		}
	}
	return newest
}

// reportMissing adds and returns the problem for a missing segment. It adds the segment to
// the results unless the file still exists.
func (v *verifier) reportMissing(missing missingSegment) *Problem {
	path := v.log.Path(metalog.SegmentName(missing.baseOffset))
	if i := slices.IndexFunc(v.files, func(f *File) bool { return f.Path == path }); i >= 0 {
		return v.files[i].addProblem(MissingSegment,
			"the records of this metadata log segment are missing (%s)", missing.evidence)
	}
	f := v.addFile(newFile(path, metalog.Segment, unknown))
	return f.addProblem(MissingSegment, "this metadata log segment is missing (%s)", missing.evidence)
}

// hasDamagedSegment reports whether damage already explains why the log ends early.
func (v *verifier) hasDamagedSegment() bool {
	return slices.ContainsFunc(v.files, func(f *File) bool {
		return f.Kind == metalog.Segment && f.Verdict != Valid
	})
}

// orphanedIndex returns the first index that is newer than all segments. An older index
// without a segment proves nothing, because Kafka deletes old segments file by file.
func (v *verifier) orphanedIndex() (metalog.Name, bool) {
	newestSegment := int64(unknown)
	if n := len(v.log.Segments); n > 0 {
		newestSegment = v.log.Segments[n-1].Offset
	}

	for _, name := range v.log.Files {
		isIndex := name.Kind == metalog.OffsetIndex || name.Kind == metalog.TimeIndex
		if !isIndex || name.Deleted || name.Offset <= newestSegment {
			continue
		}
		// A running node may have created the segment after the directory was listed,
		// or may be deleting it.
		segment := metalog.SegmentName(name.Offset)
		if v.isAbsent(segment) && v.isAbsent(segment+".deleted") {
			return name, true
		}
	}
	return metalog.Name{}, false
}

// isAbsent reports whether the log certainly has no file with the given base name.
func (v *verifier) isAbsent(base string) bool {
	_, err := v.log.Stat(base)
	return errors.Is(err, fs.ErrNotExist)
}

// evidenceInEpochCheckpoint describes the last entry of leader-epoch-checkpoint, or returns ""
// if there is none. It ignores errors, because other checks report unreadable files.
func (v *verifier) evidenceInEpochCheckpoint() string {
	data, err := v.log.ReadFile("leader-epoch-checkpoint")
	if err != nil {
		return ""
	}
	epochs, err := metalog.ParseEpochs(data)
	if err != nil || len(epochs) == 0 {
		return ""
	}

	last := epochs[len(epochs)-1]
	return fmt.Sprintf("leader-epoch-checkpoint shows that epoch %d began at offset %d", last.Epoch, last.Offset)
}

// evidenceInLogDirectory describes the signs that Kafka has run on a log directory that
// now has no segments, or returns "" if there are none. snapshotEnd is the end offset
// of the newest snapshot, or 0 if there is no snapshot.
func (v *verifier) evidenceInLogDirectory(snapshotEnd int64) string {
	dir := v.log.LogDir()
	_, err := v.log.Stat(dir.FileName("recovery-point-offset-checkpoint"))
	isUsedByBroker := err == nil

	// A backup or a restored directory may have a snapshot and quorum-state but no segments,
	// so the signs count only without a snapshot, in a directory that a broker has used.
	if snapshotEnd > 0 || !isUsedByBroker {
		return ""
	}
	// Without a metadata partition, the node may keep its metadata log in another directory.
	if !dir.Nested {
		return ""
	}

	if q, err := v.log.Quorum(); err == nil && q.LeaderEpoch > 0 {
		return fmt.Sprintf("quorum-state shows that the node reached epoch %d", q.LeaderEpoch)
	}
	if len(v.log.Files) == 0 {
		return metalog.PartitionDir + " is empty, although a broker has used this log directory"
	}
	return ""
}
