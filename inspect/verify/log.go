package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Log verifies every file of a log, by itself and against the other files. A read error
// is reported as a problem of the file that caused it.
func Log(log *metalog.Log) *Report {
	v := newVerifier(log)
	v.isTopicLog = log.IsTopic

	// Unless the log is nested in a log directory, meta.properties is among log.Files.
	if !log.IsTopic && log.LogDir().Nested {
		v.checkStateFile(log.LogDir().FileName(metaprops.Name), metalog.MetaProperties)
	}

	// The segments come first, because the later checks need their offsets and epochs.
	v.checkSegments()
	v.checkElections()
	v.checkMissingSegments()
	v.checkSnapshots()
	for _, name := range log.Files {
		isLeftover := name.Deleted || name.Partial
		if isStateFile(name.Kind) && !isLeftover {
			v.checkStateFile(name.Base, name.Kind)
		}
	}
	v.addIgnoredFiles()

	report := NewReport(v.files...)
	if !report.Valid && !log.IsTopic {
		startUp, _ := Forecast(log, v.files) //nolint:errcheck // an unreadable file is already reported
		report.StartUps = append(report.StartUps, startUp)
	}
	return report
}

// A verifier collects the results for the files of one log, and the offsets and epochs of
// the segments, with which the other files are compared.
type verifier struct {
	log        *metalog.Log
	isTopicLog bool // the log contains topic records, which are not decoded

	files    []*File
	reported map[string]bool // the set of paths in files

	startOffset int64           // the first offset of the log; may be unknown
	endOffset   int64           // the offset after the last record seen so far; may be unknown
	epochs      []listing.Epoch // the leader epochs of all segments, in log order
	newEpochs   []newEpoch      // the epochs that must have a LeaderChange record
	elected     map[int32]bool  // the epochs that have a LeaderChange record
}

func newVerifier(log *metalog.Log) *verifier {
	return &verifier{
		log:         log,
		reported:    map[string]bool{},
		startOffset: unknown,
		endOffset:   unknown,
		elected:     map[int32]bool{},
	}
}

// addFile adds f to the results and returns it.
func (v *verifier) addFile(f *File) *File {
	v.reported[f.Path] = true
	v.files = append(v.files, f)
	return f
}

// checkSegments verifies the segments, their indexes, and the continuity of offsets and
// epochs from one segment to the next.
func (v *verifier) checkSegments() {
	for i, name := range v.log.Segments {
		stem := strings.TrimSuffix(name.Base, ".log")
		indexes := slices.Concat(v.openIndex(stem+".index"), v.openIndex(stem+".timeindex"))
		segment := v.openAndCheck(name, indexes)
		if segment == nil {
			continue
		}
		v.addFile(segment)

		if segment.Summary == nil {
			// The end of an unreadable segment is unknown, so the next segment
			// cannot be checked for a gap.
			v.endOffset = unknown
			v.addIndexesWithoutSegment(indexes)
			continue
		}

		isFirst := i == 0
		if isFirst {
			v.startOffset = name.Offset
		}
		v.checkBaseOffset(segment, name.Offset, isFirst)
		if !v.isTopicLog {
			v.addEpochs(segment, isFirst)
		}

		// A segment without records has no next offset.
		if segment.Summary.NextOffset >= 0 {
			v.endOffset = segment.Summary.NextOffset
		} else if v.endOffset < 0 {
			v.endOffset = name.Offset
		}
		v.addIndexes(indexes, segment.Summary.Size, segment.Summary.NextOffset)
	}
}

// openAndCheck verifies a segment or snapshot. If the file cannot be read, the result has
// a problem and no Summary. The result is nil if a running node has deleted the file.
func (v *verifier) openAndCheck(name metalog.Name, indexes indexSet) *File {
	f, err := v.log.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return v.unreadableFile(name, err)
	}

	result, err := v.checkRecords(f, indexes)
	if err != nil {
		return v.unreadableFile(name, err)
	}
	return result
}

// unreadableFile returns the result for a file that could not be read because of err.
func (v *verifier) unreadableFile(name metalog.Name, err error) *File {
	result := newFile(v.log.Path(name.Base), name.Kind, unknown)
	result.addProblem(kindUnreadable, "%v", err)
	return result
}

// snapshotCovers reports whether a snapshot contains all records before offset.
func (v *verifier) snapshotCovers(offset int64) bool {
	return slices.ContainsFunc(v.log.Snapshots, func(s metalog.Name) bool { return s.Offset >= offset })
}

// checkBaseOffset checks that a segment starts where the previous segment ends. The
// records before the first segment must be in a snapshot.
func (v *verifier) checkBaseOffset(segment *File, base int64, isFirst bool) {
	previousLast := v.endOffset - 1
	switch {
	case base < v.endOffset:
		p := segment.addProblemAt(metalog.Overlap, base, previousLast,
			"the previous segment ends at offset %d, but this segment starts at offset %d", previousLast, base)
		p.Position = 0
	case v.isTopicLog:
		// The offsets of a topic may have gaps.
	case isFirst && base > 0 && !v.snapshotCovers(base):
		p := segment.addProblemAt(kindStart, 0, base-1,
			"the log starts at offset %d, but no snapshot covers the earlier offsets", base)
		p.Lost = fmt.Sprintf("the metadata before offset %d", base)
	case v.endOffset >= 0 && base > v.endOffset:
		lost := fmt.Sprintf("offsets %d to %d", v.endOffset, base-1)
		p := segment.addProblemAt(metalog.Gap, v.endOffset, base-1,
			"the previous segment ends at offset %d, so %s are missing", previousLast, lost)
		p.Position = 0
		p.Lost = lost
	}
}

// addEpochs records the leader epochs of a segment, and checks that they do not fall
// below those of the previous segment.
func (v *verifier) addEpochs(segment *File, isFirstSegment bool) {
	for i, e := range segment.Summary.Epochs {
		previous := v.lastEpoch()
		if e.Elected {
			v.elected[e.Epoch] = true
		}
		if e.Epoch == previous {
			continue
		}
		if i == 0 && e.Epoch < previous {
			p := segment.addProblemAt(metalog.EpochBack, e.Offset, e.Offset,
				"leader epoch %d is lower than epoch %d in the previous segment", e.Epoch, previous)
			p.Position = 0
		}

		// The beginning of the oldest epoch may have been deleted after a snapshot.
		beganEarlier := isFirstSegment && i == 0 && e.Offset > 0
		if e.Epoch > previous && !beganEarlier {
			v.newEpochs = append(v.newEpochs, newEpoch{EpochStart: e.EpochStart, segment: segment})
		}
		v.epochs = append(v.epochs, e)
	}
}

// lastEpoch returns the most recently recorded leader epoch, or -1 if there is none.
func (v *verifier) lastEpoch() int32 {
	if len(v.epochs) == 0 {
		return -1
	}
	return v.epochs[len(v.epochs)-1].Epoch
}

// A newEpoch is a leader epoch whose first record is in the log.
type newEpoch struct {
	metalog.EpochStart
	segment *File // the segment that contains the first record
}

// checkElections reports the epochs that have no LeaderChange record. The record is usually
// the first of its epoch, but Kafka 3.3 and 3.5 can write the new controller's first
// metadata records before it. It may therefore even be in a later segment.
func (v *verifier) checkElections() {
	for _, e := range v.newEpochs {
		if !v.elected[e.Epoch] {
			e.segment.addProblemAt(kindElection, e.Offset, e.Offset,
				"epoch %d, which begins at offset %d, has no LeaderChange record", e.Epoch, e.Offset)
		}
	}
}

// epochAt returns the leader epoch of offset, and whether the log contains that offset.
func (v *verifier) epochAt(offset int64) (int32, bool) {
	for _, e := range slices.Backward(v.epochs) {
		if e.Offset <= offset {
			isInRange := v.startOffset <= offset && offset < v.endOffset
			return e.Epoch, v.startOffset >= 0 && isInRange
		}
	}
	return 0, false
}

// checkSnapshots verifies bootstrap.checkpoint and all snapshots.
func (v *verifier) checkSnapshots() {
	names := v.log.Snapshots
	if v.log.Bootstrap.Kind == metalog.Bootstrap {
		names = append([]metalog.Name{v.log.Bootstrap}, names...)
	}

	for _, name := range names {
		snapshot := v.openAndCheck(name, nil)
		if snapshot == nil {
			continue
		}
		if name.Kind == metalog.Snapshot {
			v.checkSnapshotID(snapshot, name)
		}
		v.addFile(snapshot)
	}
}

// checkSnapshotID compares the end offset and epoch in a snapshot's name with the log.
func (v *verifier) checkSnapshotID(snapshot *File, name metalog.Name) {
	lastOffset := name.Offset - 1
	epoch, isInLog := v.epochAt(lastOffset)
	switch {
	case isInLog && epoch != name.Epoch:
		snapshot.addProblemAt(kindSnapshotID, unknown, lastOffset,
			"the snapshot has epoch %d, but offset %d in the log has epoch %d", name.Epoch, lastOffset, epoch)
	case v.endOffset >= 0 && name.Offset > v.endOffset:
		snapshot.addProblemAt(kindSnapshotID, unknown, lastOffset,
			"the snapshot ends at offset %d, but the log ends earlier, at offset %d", name.Offset, v.endOffset)
	}
}

// addIgnoredFiles reports the files that no check has covered, each with the reason.
func (v *verifier) addIgnoredFiles() {
	for _, name := range v.log.Files {
		path := v.log.Path(name.Base)
		if v.reported[path] {
			continue
		}

		f := newFile(path, name.Kind, unknown)
		f.Verdict = Ignored
		switch {
		case name.Deleted:
			f.addNote("marked for deletion; Kafka will delete this file at startup")
		case name.Partial:
			f.addNote("incomplete snapshot; Kafka will delete this file at startup (KafkaRaftLog.recoverSnapshots)")
		case logDirFiles[name.Base]:
			continue
		case v.log.IsTopic:
			f.addNote("not checked")
		case name.Kind == metalog.OffsetIndex || name.Kind == metalog.TimeIndex:
			f.addNote("this index was not checked, because its log segment is missing")
		default:
			f.addNote("not a recognized metadata log file")
		}
		v.addFile(f)
	}
}

// logDirFiles are the files that belong to a log directory as a whole, not to one log.
var logDirFiles = map[string]bool{
	".lock":                            true,
	".kafka_cleanshutdown":             true,
	"cleaner-offset-checkpoint":        true,
	"log-start-offset-checkpoint":      true,
	"recovery-point-offset-checkpoint": true,
	"replication-offset-checkpoint":    true,
}
