// This file finds the damage of a metadata log that loading its newest snapshot and the later
// records does not reveal.

package load

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// DiscardedLog describes the records after the newest snapshot that a node will delete at
// startup because an older batch is corrupt.
//
// Kafka checks the CRCs of all segments at every start. It truncates the log at the first
// corrupt batch, and then resumes after the snapshot (seen on 4.3.1).
type DiscardedLog struct {
	CorruptSegment string `json:"file"`
	Records        int64  `json:"lostRecordCount"`

	// RedundantSegments are the paths of the segments up to CorruptSegment, oldest first, if the
	// snapshot covers all of them. Otherwise, the list is empty.
	RedundantSegments []string `json:"redundantSegments,omitempty"`
}

// findDamageBeforeSnapshot returns the index in log.Segments of the first segment that has
// matching damage before the end of the newest snapshot.
func findDamageBeforeSnapshot(log *metalog.Log, matches func(*metalog.Damage) bool) (index int, found bool) {
	snapshot, ok := log.SnapshotBefore(metalog.End)
	if !ok {
		return 0, false
	}
	for i, segment := range log.Segments {
		if segment.Offset < snapshot.Offset && isDamagedBefore(log, segment, snapshot.Offset, matches) {
			return i, true
		}
	}
	return 0, false
}

// isDamagedBefore reports whether a segment has matching damage before the offset end. A
// segment that cannot be read does not count, because a running node may have deleted it.
func isDamagedBefore(log *metalog.Log, segment metalog.Name, end int64, matches func(*metalog.Damage) bool) bool {
	file, err := log.Open(segment)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // the file was only read

	for batch, err := range file.Batches(0) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok && matches(damage) {
			return true
		}
		if err == nil && batch.NextOffset() >= end {
			return false
		}
	}
	return false
}

// findDiscardedLog returns [Prediction.Discarded]. s is the startup on log.
func findDiscardedLog(log *metalog.Log, s *startup) *DiscardedLog {
	if s.lostRecords() == 0 {
		return nil
	}
	index, found := findDamageBeforeSnapshot(log, (*metalog.Damage).Truncates)
	if !found {
		return nil
	}

	discarded := &DiscardedLog{CorruptSegment: log.Path(log.Segments[index].Base), Records: s.lostRecords()}
	next := index + 1
	if next < len(log.Segments) && log.Segments[next].Offset <= s.end {
		for _, segment := range log.Segments[:next] {
			discarded.RedundantSegments = append(discarded.RedundantSegments, log.Path(segment.Base))
		}
	}
	return discarded
}

// checkUnreplayedFiles compares the newest snapshot with the segments before it. hasDamage reports
// whether those segments may affect log recovery, or the log has lost its newest segments. Kafka
// checks all segments at every start (seen on 4.3.1). end is the offset after the last record.
func checkUnreplayedFiles(log *metalog.Log, end int64) (fault *metalog.SnapshotFault, hasDamage bool, err error) {
	fault, err = log.FindSnapshotFault(func(d *metalog.Damage) {
		// Recovery also fails on an offset that is out of range for its segment.
		hasDamage = hasDamage || d.Truncates() || d.HasWrongOffset()
	})
	wereSegmentsSkipped := fault.Is(metalog.OtherHistory)
	return fault, hasDamage || wereSegmentsSkipped || verify.FindMissingSegments(log, end) != nil, err
}

// describeEarlierRecords returns [Prediction.EarlierRecords] for a log without records.
// An empty segment does not count, because a node that stops before the first election leaves one.
func describeEarlierRecords(log *metalog.Log, files stateFiles) string {
	if epoch := files.lastEpoch; epoch != nil {
		return fmt.Sprintf("leader-epoch-checkpoint shows that the metadata log had records of epoch %d", epoch.Epoch)
	}
	for _, name := range log.Files {
		// Kafka names a producer snapshot after the end offset of the log.
		if name.Kind == metalog.ProducerState && name.Offset > 0 {
			return fmt.Sprintf("%s shows that the metadata log reached offset %d", name.Base, name.Offset-1)
		}
	}
	return ""
}
