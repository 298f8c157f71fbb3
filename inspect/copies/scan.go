package copies

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A scanner splits the segments of a log into runs of undamaged batches. The zero value is
// ready to use.
type scanner struct {
	runs           []Run
	totalBytes     int64 // size of the segments, excluding preallocated zeros at their ends
	endsWithDamage bool  // whether damage follows the last run

	recoveredEnd   metalog.OffsetAndEpoch // log end after Kafka's recovery on startup
	kafkaTruncates bool                   // whether that recovery stops at damage seen so far

	decoder batchDecoder
	current *Run // run that the next batch may extend, or nil
	// uncut is the run as it was before a batch with a lower epoch cut it. It is kept until
	// the next batch shows which of the two epochs is corrupt.
	uncut *Run
}

// scan reads all segments of c.Log and records their damage in c. It returns an error only
// if the log cannot be read.
func (s *scanner) scan(c *Copy) error {
	for b, err := range c.Log.Batches(0) {
		isIntact := true
		if err != nil {
			var damage *metalog.Damage
			if !errors.As(err, &damage) {
				return err
			}
			c.recordDamage(damage)
			s.handleDamage(damage, &b)

			// These kinds of damage concern the order of batches, not the batch's content.
			kind := damage.Kind
			isIntact = kind == metalog.Gap || kind == metalog.Overlap || kind == metalog.EpochBack
		}
		if b.Data == nil {
			continue
		}

		s.totalBytes += int64(len(b.Data))
		if !s.kafkaTruncates {
			epoch := max(s.recoveredEnd.Epoch, b.LeaderEpoch)
			s.recoveredEnd = metalog.OffsetAndEpoch{Epoch: epoch, Offset: b.NextOffset()}
		}
		if isIntact {
			if err := s.addBatch(c.Log, &b); err != nil {
				return err
			}
			s.endsWithDamage = false
		}
	}

	s.finishRun()
	return nil
}

// handleDamage updates the scanner for damage that was reported together with b.
func (s *scanner) handleDamage(damage *metalog.Damage, b *metalog.Batch) {
	if damage.Truncates() {
		s.kafkaTruncates = true
	}

	// For a decreasing epoch, addBatch decides where the run ends.
	if damage.Kind != metalog.EpochBack {
		s.finishRun()
	}

	if damage.Kind != metalog.ZeroTail {
		s.endsWithDamage = true
		if b.Data == nil {
			s.totalBytes += damage.Length
		}
	}
}

// recordDamage adds a damaged place to the copy. An unfinished last batch is only noted,
// because it is normal for a node that is running or has crashed.
func (c *Copy) recordDamage(damage *metalog.Damage) {
	if damage.Tail {
		c.Notes = append(c.Notes, fmt.Sprintf("%s (the batch is still being written, or was truncated when the "+
			"node crashed)", damage.Describe()))
		return
	}

	if c.Damage == nil && damage.Kind != metalog.ZeroTail {
		c.Damage = damage
	}
	c.Damages++
	if c.Damages <= maxNotes {
		c.Notes = append(c.Notes, damage.Describe())
	}
}

// addBatch appends a batch of log to the current run, or starts a new run with the batch.
// It returns an error only if the log cannot be read.
func (s *scanner) addBatch(log *metalog.Log, b *metalog.Batch) error {
	elections, voterSets := s.decoder.decodeControl(b)
	hasElection := len(elections) > 0

	// If the log returns to the earlier epoch without an election, only the single batch
	// with the lower epoch was corrupt.
	if s.uncut != nil && s.current != nil && !hasElection && b.LeaderEpoch == s.uncut.LastEpoch {
		s.undoCut()
	}
	s.uncut = nil

	if s.current != nil {
		switch {
		case b.LeaderEpoch < s.current.LastEpoch:
			// Epochs never decrease, and no checksum covers them. The higher epochs before
			// this batch are as likely to be corrupt as the epoch of this batch.
			s.uncut = s.current
			s.current = s.current.withoutEpochsAfter(b.LeaderEpoch)
			s.finishRun()
		case b.LeaderEpoch > s.current.LastEpoch && !hasElection:
			// No checksum covers the epoch, so only an election shows that it is genuine.
			elected, err := hasLaterElection(log, b)
			if err != nil {
				return err
			}
			if !elected {
				s.finishRun()
			}
		}
	}

	if s.current == nil {
		s.current = &Run{Start: b.BaseOffset, LastEpoch: -1, LastTime: -1}
	}
	s.current.appendBatch(b, elections, voterSets)
	s.current.progress = s.decoder.appendProgress(s.current.progress, b)
	return nil
}

// undoCut replaces the shortened run with s.uncut, and finishes the current run.
func (s *scanner) undoCut() {
	if n := len(s.runs); n > 0 && s.runs[n-1].hasSameStart(s.uncut) {
		s.runs = s.runs[:n-1]
	}
	s.runs = append(s.runs, *s.uncut)
	s.finishRun()
}

// finishRun moves the current run, if any, to s.runs.
func (s *scanner) finishRun() {
	if s.current != nil {
		s.runs = append(s.runs, *s.current)
		s.current = nil
	}
}

// lastElectionVoters returns the voters of the last election in any run, or nil.
func (s *scanner) lastElectionVoters() []int32 {
	for _, r := range slices.Backward(s.runs) {
		if n := len(r.elections); n > 0 {
			return r.elections[n-1].voters
		}
	}
	return nil
}

// hasLaterElection reports whether a LeaderChange record follows a batch in the same epoch.
// Kafka 3.3 and 3.5 can write a new controller's first metadata records before that record.
func hasLaterElection(log *metalog.Log, first *metalog.Batch) (bool, error) {
	var decoder batchDecoder
	for b, err := range log.Batches(first.NextOffset()) {
		if err != nil || b.LeaderEpoch != first.LeaderEpoch {
			return false, ignoreDamage(err)
		}
		if elections, _ := decoder.decodeControl(&b); len(elections) > 0 {
			return true, nil
		}
	}
	return false, nil
}
