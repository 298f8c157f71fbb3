// This file tracks the leader epochs in the segments of a metadata log.

package verify

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A newEpoch is a leader epoch whose first record is in the log.
type newEpoch struct {
	metalog.EpochStart
	segment *File // the segment that contains the first record
}

// addEpochs records the leader epochs of a segment, and checks that the segment does not
// begin with a lower epoch than the previous segment ends with.
func (v *verifier) addEpochs(segment *File, isFirstSegment bool) {
	for i, e := range segment.Summary.Epochs {
		if e.Elected {
			v.hasLeaderChange[e.Epoch] = true
		}
		previous := v.lastEpoch()
		if e.Epoch == previous {
			continue // the epoch began in an earlier segment
		}

		// A decrease within a segment has already been reported as damage of that segment.
		startsSegment := i == 0
		if startsSegment && e.Epoch < previous {
			p := segment.addProblemAt(metalog.EpochBack, e.Offset, e.Offset,
				"leader epoch %d is lower than epoch %d in the previous segment", e.Epoch, previous)
			p.Position = 0
		}

		// The beginning of the oldest epoch may have been deleted after a snapshot.
		startsLog := isFirstSegment && startsSegment
		mayHaveBegunEarlier := startsLog && e.Offset > 0
		if e.Epoch > previous && !mayHaveBegunEarlier {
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

// checkElections reports the epochs that have no LeaderChange record. The record is usually
// the first of its epoch, but Kafka 3.3 and 3.5 can write the new controller's first
// metadata records before it. It may therefore even be in a later segment.
func (v *verifier) checkElections() {
	for _, e := range v.newEpochs {
		if !v.hasLeaderChange[e.Epoch] {
			e.segment.addProblemAt(NoLeaderChange, e.Offset, e.Offset,
				"epoch %d, which begins at offset %d, has no LeaderChange record", e.Epoch, e.Offset)
		}
	}
}

// epochAt returns the leader epoch of offset. It returns false if the log is not known to
// contain that offset.
func (v *verifier) epochAt(offset int64) (int32, bool) {
	isInRange := v.startOffset <= offset && offset < v.endOffset
	if v.startOffset == unknown || !isInRange {
		return 0, false
	}

	for _, e := range slices.Backward(v.epochs) {
		if e.Offset <= offset {
			return e.Epoch, true
		}
	}
	return 0, false
}
