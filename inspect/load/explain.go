// This file describes what each problem means for a startup that has been simulated.

package load

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Effect rates how a problem affects a node's startup.
type Effect uint8

// The effects, from least to most severe.
const (
	Harmless Effect = iota // the node starts with all the records that it needs
	Loses                  // the node starts, but records are missing or applied twice
	Stops                  // the node fails to start
)

// A Fault is a problem of a file together with its effect on a startup.
type Fault struct {
	*verify.Problem
	Effect Effect

	consequence // how Kafka handles the problem, regardless of the other files
}

// explain sets p.Kafka and p.Effect from the outcome of the simulation. p is a problem of f.
func (s *startup) explain(f *verify.File, p *Fault) {
	p.Kafka = p.text
	p.Deleted = ""
	p.Effect = Harmless

	isInLog := f.Kind == metalog.Segment || f.Kind == metalog.Snapshot
	switch {
	case p.stage == stageOpen:
		p.Effect = Stops
	case p.Kind == verify.MissingSegment:
		s.explainMissingSegment(p)
	case p.stage == stageNone || !isInLog:
		// The outcome does not depend on the other files, so the text of p stands.
	case s.causesTruncation(f, p):
		s.explainTruncation(p)
	case s.isTruncatedAway(f, p):
		p.Kafka = fmt.Sprintf("will discard this data, because another problem makes Kafka truncate the log at "+
			"offset %d", s.truncateAt)
	case f.Kind == metalog.Snapshot && s.snapshot.Kind != metalog.Snapshot:
		p.Kafka = "will skip this data because it replays the log from offset 0"
	case s.precedesLoadedSnapshot(f, p):
		p.Kafka = "will skip this data because it loads the newer snapshot " + s.snapshot.Base
	case s.failure.IsDamage():
		p.Kafka = "will fail to start: " + s.failure.String()
		p.Effect = Stops
	default:
		p.Kafka = "will not detect the problem and may load incorrect metadata"
		p.Effect = Loses
	}
}

// causesTruncation reports whether p is the problem at which recovery truncates the log.
func (s *startup) causesTruncation(f *verify.File, p *Fault) bool {
	if f.Kind != metalog.Segment || p.stage != stageRecovery {
		return false
	}
	return int64(p.FirstOffset) == s.truncateAt
}

// isTruncatedAway reports whether p is in a part of the log that a truncation removes.
func (s *startup) isTruncatedAway(f *verify.File, p *Fault) bool {
	if f.Kind != metalog.Segment || !s.truncatesLog() {
		return false
	}
	return s.discardsLog || int64(p.FirstOffset) >= s.truncateAt
}

// precedesLoadedSnapshot reports whether p is in data that the loaded snapshot supersedes.
// f must be a segment or a snapshot.
func (s *startup) precedesLoadedSnapshot(f *verify.File, p *Fault) bool {
	if f.Kind == metalog.Segment {
		return int64(p.LastOffset) < s.snapshot.Offset
	}
	return f.Summary != nil && f.Summary.Name != s.snapshot
}

// explainMissingSegment describes how Kafka starts without the newest segments. This was
// observed on 4.1.2 without a snapshot, and on 4.3.1 with one.
func (s *startup) explainMissingSegment(p *Fault) {
	p.Effect = Loses
	switch {
	case s.failure.IsDamage():
		p.Kafka = "will fail to start: " + s.failure.String()
	case p.LastOffset >= 0 && int64(p.LastOffset) < s.end:
		p.Kafka = fmt.Sprintf("will discard the log because the newest snapshot is ahead, and resume at offset %d",
			s.end)
		p.Effect = Harmless
	case s.end == 0:
		p.Kafka = "will start with an empty metadata log; unless another controller has the records, " +
			"all topics are lost and brokers mark their partitions as stray"
	default:
		p.Kafka = fmt.Sprintf(
			"will resume at offset %d; later metadata changes are lost unless another controller has them", s.end)
	}
}

// explainTruncation describes the problem at which recovery truncates the log.
func (s *startup) explainTruncation(p *Fault) {
	if s.discardsLog {
		p.Kafka = fmt.Sprintf(
			"will truncate the log at offset %d, then discard the log because the newest snapshot is ahead, "+
				"and resume at offset %d", s.truncateAt, s.end)
	} else {
		p.Kafka = fmt.Sprintf("will truncate the log at offset %d and delete all later segments", s.truncateAt)
	}

	if !s.removesRecords() {
		p.Kafka += "; no other records will be lost"
		return
	}
	p.Effect = Loses
	p.Deleted = s.deletedOffsets()
	p.Kafka += fmt.Sprintf("; %s will be lost unless another controller has them", p.Deleted)
}
