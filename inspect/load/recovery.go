// This file simulates the first step of a startup: recovering the log.

package load

import (
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A recovery describes a log after Kafka's LogLoader has recovered it and KafkaRaftLog has
// compared it with the newest snapshot.
type recovery struct {
	end         int64    // the log end offset after recovery
	endEpoch    int32    // the epoch at end, or -1 if the log is empty
	openFailure *Failure // the first problem that keeps Kafka from opening the log, or nil

	lastOffset      int64 // the last offset of the log before recovery, or -1
	truncateAt      int64 // the offset at which recovery truncates the log, or notTruncated
	discardsLog     bool  // the snapshot is ahead of the recovered log, which restarts after it
	missingSegments bool  // the log may have had records after lastOffset

	damaged []DamagedFile
}

// notTruncated is the truncateAt of a log that recovery does not truncate.
const notTruncated = -1

// truncatesLog reports whether recovery truncates the log.
func (r *recovery) truncatesLog() bool { return r.truncateAt != notTruncated }

// removesRecords reports whether the log ends earlier after recovery than it did before.
func (r *recovery) removesRecords() bool { return r.end <= r.lastOffset }

// simulateRecovery recovers a log, given its verified files and its snapshots.
func simulateRecovery(files []*verify.File, snapshots []metalog.Name) *recovery {
	r := &recovery{lastOffset: -1, truncateAt: notTruncated}

	var end metalog.OffsetAndEpoch
	for _, f := range files {
		r.simulateFile(f)

		isReadableSegment := f.Kind == metalog.Segment && f.Summary != nil
		if isReadableSegment {
			r.lastOffset = max(r.lastOffset, f.Summary.NextOffset-1)
			end.Epoch = max(end.Epoch, r.highestRemainingEpoch(f))
		}
	}

	end.Offset = r.lastOffset + 1
	if r.truncatesLog() {
		end.Offset = min(end.Offset, r.truncateAt)
	}

	// If the newest snapshot is ahead of the recovered log, Kafka resumes after the snapshot.
	resumed := end.Resumed(snapshots)
	r.end = resumed.Offset
	r.endEpoch = resumed.Epoch
	if resumed.Offset == 0 {
		r.endEpoch = -1
	}
	r.discardsLog = resumed != end

	// A missing segment may show that the log extended beyond the remaining segments.
	for _, f := range files {
		for _, p := range f.Problems {
			if p.Kind == verify.MissingSegment {
				r.missingSegments = true
				r.lastOffset = max(r.lastOffset, int64(p.LastOffset))
			}
		}
	}
	return r
}

// highestRemainingEpoch returns the highest leader epoch of segment that begins before the
// truncation, or 0 if there is none.
func (r *recovery) highestRemainingEpoch(segment *verify.File) int32 {
	var highest int32
	for _, e := range segment.Summary.Epochs {
		if !r.truncatesLog() || e.Offset < r.truncateAt {
			highest = max(highest, e.Epoch)
		}
	}
	return highest
}

// simulateFile simulates how recovery handles the problems of f, and adds f to r.damaged if
// there are any.
func (r *recovery) simulateFile(f *verify.File) {
	if f.Verdict != verify.Damaged {
		return
	}

	damaged := DamagedFile{File: f}
	for _, p := range f.Problems {
		fault := &Fault{Problem: p, consequence: consequenceOf(f.Kind, p)}
		r.simulateFault(f, fault)
		damaged.Faults = append(damaged.Faults, fault)
	}
	r.damaged = append(r.damaged, damaged)
}

// simulateFault simulates how recovery handles fault p of f, and replaces stageOverflow
// in p with the stage that actually applies. It must receive the faults in log order,
// because only the first truncation takes effect.
func (r *recovery) simulateFault(f *verify.File, p *Fault) {
	switch {
	case p.stage == stageOverflow && r.truncatesLog():
		// Recovery truncates the log before it reaches the invalid offset.
		p.consequence = consequence{stage: stageRecovery}
	case p.stage == stageOverflow || p.stage == stageOpen:
		p.stage = stageOpen
		if r.openFailure == nil {
			r.openFailure = &Failure{Cause: Corrupt, Message: f.Path + ": " + p.Message}
		}
	case p.stage == stageRecovery && !r.truncatesLog():
		r.truncateAt = max(int64(p.FirstOffset), 0) // 0 if the offset is unknown
	}
}

// removes reports whether recovery removes the damaged data before Kafka reads it.
func (r *recovery) removes(d *metalog.Damage) bool {
	if metalog.ParseName(d.File).Kind != metalog.Segment {
		return false
	}
	return r.discardsLog || d.FirstOffset >= r.end
}
