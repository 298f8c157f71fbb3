// This file simulates the two steps of a startup: recovering the log, and loading it.

package verify

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// simulateRecovery finds where the log ends after Kafka's LogLoader has recovered it and
// KafkaRaftLog has compared it with the newest snapshot. It sets s.End, and records any
// truncation or failure.
func (s *StartUp) simulateRecovery(files []*File, snapshots []metalog.Name) {
	var end metalog.OffsetAndEpoch
	for _, f := range files {
		for _, p := range f.Problems {
			s.simulateProblem(f, p)
		}

		isReadableSegment := f.Kind == metalog.Segment && f.Summary != nil
		if isReadableSegment {
			s.lastOffset = max(s.lastOffset, f.Summary.NextOffset-1)
			end.Epoch = max(end.Epoch, s.highestRemainingEpoch(f))
		}
	}

	end.Offset = s.lastOffset + 1
	if s.truncatesLog() {
		end.Offset = min(end.Offset, s.truncateAt)
	}

	// If the newest snapshot is ahead of the recovered log, Kafka resumes after the snapshot.
	resumed := end.Resumed(snapshots)
	s.End = resumed.Offset
	s.discardsLog = resumed != end
}

// highestRemainingEpoch returns the highest leader epoch of segment that begins before the
// truncation, or 0 if there is none.
func (s *StartUp) highestRemainingEpoch(segment *File) int32 {
	var highest int32
	for _, e := range segment.Summary.Epochs {
		if !s.truncatesLog() || e.Offset < s.truncateAt {
			highest = max(highest, e.Epoch)
		}
	}
	return highest
}

// simulateProblem simulates how recovery handles problem p of f, and replaces stageOverflow
// in p with the stage that actually applies. It must receive the problems in log order,
// because only the first truncation takes effect.
func (s *StartUp) simulateProblem(f *File, p *Problem) {
	switch {
	case p.stage == stageOverflow && s.truncatesLog():
		// Recovery truncates the log before it reaches the invalid offset.
		p.consequence = consequence{stage: stageRecovery}
	case p.stage == stageOverflow || p.stage == stageOpen:
		p.stage = stageOpen
		s.fail(f.Path + ": " + p.Message)
	case p.stage == stageRecovery && !s.truncatesLog():
		s.truncateAt = max(int64(p.FirstOffset), 0) // 0 if the offset is unknown
	}
}

// simulateLoad replays the newest snapshot and the recovered log into s.State. It stops
// at the first record that would make the node fail.
func (s *StartUp) simulateLoad(log *metalog.Log) error {
	builder := image.NewBuilder(image.Options{
		Release: release.Newest(),
		OnProblem: func(p image.Problem) {
			if fatalReplayProblems[p.Kind] {
				s.failAt(p.Offset, "%s", p.Message)
			}
		},
	})
	s.State = builder.Image()

	expectsHeader := s.snapshot.Kind == metalog.Snapshot
	for r, err := range log.Records(metalog.Span{From: metalog.End, To: s.End, AsKafka: true}) {
		damage, isDamaged := errors.AsType[*metalog.Damage](err)
		if err != nil && !isDamaged {
			return err
		}
		if isDamaged && s.isRemovedByRecovery(damage) {
			return nil // recovery removes the rest of the log too
		}
		if isDamaged && isFatalToRead(damage) {
			s.failAt(max(damage.FirstOffset, 0), "%s: %v", damage.File, damage.Err)
		}

		// r is not nil even if there is damage, so damage in place of the header fails too.
		if expectsHeader {
			s.requireHeader(r)
			expectsHeader = false
		}
		if unknownRecord, ok := r.Record.(*metadata.Unknown); ok {
			s.failAt(r.Offset, "%v", unknownRecord)
		}

		if s.Failure != "" {
			return nil
		}
		if !isDamaged {
			builder.Apply(r)
		}
	}

	if expectsHeader {
		s.failAt(s.snapshot.Offset-1, "%s is empty", s.snapshot.Base)
	}
	return nil
}

// requireHeader records a failure unless first, the first record of the snapshot, is a header.
func (s *StartUp) requireHeader(first *metalog.Record) {
	if _, isHeader := first.Control.(*metadata.SnapshotHeaderRecord); !isHeader {
		s.failAt(s.snapshot.Offset-1, "%s does not begin with a SnapshotHeader", s.snapshot.Base)
	}
}

// isRemovedByRecovery reports whether recovery removes the damaged data before Kafka reads it.
func (s *StartUp) isRemovedByRecovery(d *metalog.Damage) bool {
	if metalog.ParseName(d.File).Kind != metalog.Segment {
		return false
	}
	return s.discardsLog || d.FirstOffset >= s.End
}

// fatalReplayProblems are the inconsistencies on which Kafka's QuorumController, or one of
// the managers to which it replays records, fails.
var fatalReplayProblems = map[image.ProblemKind]bool{
	image.DuplicateTopicID:    true,
	image.DuplicateTopicName:  true,
	image.UnknownTopic:        true,
	image.UnknownPartition:    true,
	image.BadDirectories:      true,
	image.BadRecoveryState:    true,
	image.UnknownBroker:       true,
	image.WrongBrokerEpoch:    true,
	image.UnknownACL:          true,
	image.BadTransaction:      true,
	image.UnknownFeatureLevel: true,
}

// isFatalToRead reports whether Kafka fails when it reads the damaged region. Kafka does
// not detect missing or repeated offsets, and treats an incomplete batch as the file's end.
func isFatalToRead(d *metalog.Damage) bool {
	switch d.Kind {
	case metalog.Gap, metalog.Overlap, metalog.EpochBack, metalog.BadOffset, metalog.Truncated:
		return false
	}
	return true
}

// fail records why the node fails to start. Only the first reason is kept.
func (s *StartUp) fail(reason string) {
	if s.Failure == "" {
		s.Failure = reason
	}
}

// failAt is like fail for a reason that concerns the record at offset.
func (s *StartUp) failAt(offset int64, format string, args ...any) {
	s.fail(fmt.Sprintf("offset %d: ", offset) + fmt.Sprintf(format, args...))
}
