// This file decides whether a node starts without records that its metadata log once had.

package load

import (
	"errors"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Loss describes records that a node needs and will not have after a start, although its log
// proves that they were written. The loss is permanent unless another voter has the records.
//
// Damage that no valid batch follows is not a loss, unless [metalog.Log.Reach] proves its records. It is
// normal after a power failure, and a voter acknowledges only the records that it has flushed.
type Loss struct {
	// File is the path of the segment with the damage that causes the loss.
	File string `json:"file"`

	// FirstOffset and LastOffset are the inclusive range of the lost records. LastOffset is
	// negative if it is unknown.
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  int64 `json:"lastOffset"`

	// IsMissing is true if the records are already gone. Otherwise, the start deletes them.
	IsMissing bool `json:"missing,omitempty"`

	// RedundantSegments are the paths of the segments up to File, oldest first, if an intact
	// snapshot covers all of them. Without those segments, the start deletes nothing.
	RedundantSegments []string `json:"redundantSegments,omitempty"`

	// Voters are the voters of a dynamic quorum according to the whole log. They differ from
	// those that the node loads if the lost records change the voters.
	Voters []int32 `json:"voters,omitempty"`
}

// findLoss returns [Prediction.Loss], without the voters. s is the startup on log.
func findLoss(log *metalog.Log, s *startup) (*Loss, error) {
	validEnd, err := endOfValidBatches(log, s.end)
	if err != nil {
		return nil, err
	}

	// Without a lost end, the proved records after the last valid batch are in corrupt batches.
	if !s.missingSegments {
		validEnd = max(validEnd, log.Reach().Offset)
	}

	// Kafka truncates the log before it reads any record, so a later failure saves nothing.
	if segment := s.findCauseOfDeletion(); segment != "" && validEnd > s.end {
		return &Loss{
			File:              segment,
			FirstOffset:       s.end,
			LastOffset:        validEnd - 1,
			RedundantSegments: s.redundantSegments(log, segment),
		}, nil
	}

	// A node that fails to start does not continue without the missing records. A log that has
	// no records at all is described by [Prediction.EarlierRecords].
	if s.failure != nil || s.end == 0 {
		return nil, nil //nolint:nilnil // there is no loss
	}
	return s.findMissingRecords(), nil
}

// endOfValidBatches returns the offset after the last batch with a valid checksum, or from if no
// such batch reaches beyond that offset.
func endOfValidBatches(log *metalog.Log, from int64) (int64, error) {
	end := from
	for item, err := range log.Items(0) {
		damage, isDamaged := errors.AsType[*metalog.Damage](err)
		if err != nil && !isDamaged {
			return 0, err
		}
		if batch := item.Last(); batch.Data != nil && (!isDamaged || !damage.Truncates()) {
			end = max(end, batch.NextOffset())
		}
	}
	return end, nil
}

// findCauseOfDeletion returns the path of the segment whose damage can make the log end early,
// or "" if there is none.
func (s *startup) findCauseOfDeletion() string {
	cause := ""
	for _, f := range s.damaged {
		for _, p := range f.Faults {
			if p.stage == stageRecovery {
				return f.Path
			}
			// Kafka takes the end of the log from the last batch, even if its offset is too low.
			if f.Kind == metalog.Segment && p.Kind == metalog.Overlap {
				cause = f.Path
			}
		}
	}
	return cause
}

// findMissingRecords returns the first gap that the loaded snapshot does not cover, or nil.
func (s *startup) findMissingRecords() *Loss {
	for _, f := range s.damaged {
		for _, p := range f.Faults {
			isGap := p.Kind == metalog.Gap || p.Kind == verify.MissingSegment
			if f.Kind != metalog.Segment || !isGap || p.Effect != Loses {
				continue
			}

			loss := &Loss{File: f.Path, FirstOffset: s.end, LastOffset: int64(p.LastOffset), IsMissing: true}
			if p.Kind == metalog.Gap {
				loss.FirstOffset = max(int64(p.FirstOffset), s.snapshot.Offset)
			}
			return loss
		}
	}
	return nil
}

// redundantSegments returns [Loss.RedundantSegments] for the segment at the path corrupt.
func (s *startup) redundantSegments(log *metalog.Log, corrupt string) []string {
	for _, f := range s.damaged {
		if f.Path == log.Path(s.snapshot.Base) {
			return nil
		}
	}

	var paths []string
	for i, next := range log.Segments[1:] {
		if next.Offset > s.snapshot.Offset {
			break
		}
		paths = append(paths, log.Path(log.Segments[i].Base))
		if paths[i] == corrupt {
			return paths
		}
	}
	return nil
}
