package timeline

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A doubtFinder derives [Recent.Doubt] from the records that no snapshot precedes. Each field is the
// time of the last such record of one kind, or 0.
type doubtFinder struct {
	record   image.Timestamp // any record
	election image.Timestamp // an election that is not certainly clean
	move     image.Timestamp // an assignment of a replica to another log directory of its broker
}

// observe notes an early record with a time in Unix milliseconds. change is nil unless the record
// changes a partition whose state is unknown.
func (f *doubtFinder) observe(millis int64, change *early.PartitionChange) {
	f.record = image.Timestamp(millis)
	if change == nil {
		return
	}

	// Even if an election is certainly unclean, only the state shows whether it chose the last known leader.
	isElection := change.Set.Has(early.Leader) && !change.After.Offline()
	if isElection && change.IsCleanElection() != early.Yes {
		f.election = f.record
	}
	if change.Set.Has(early.Directories) && !change.Set.Has(early.Replicas) {
		f.move = f.record
	}
}

// describe returns [Recent.Doubt] for a summary whose other fields are set.
func (f *doubtFinder) describe(recent *Recent) string {
	start := recent.End - image.Timestamp(FaultPeriod.Milliseconds())
	isInPeriod := func(at image.Timestamp) bool { return at > 0 && at >= start }

	switch {
	case isInPeriod(f.election):
		return fmt.Sprintf("an election at %s may have been unclean", f.election)
	case isInPeriod(f.move):
		return fmt.Sprintf("a broker may have lost the last copy of a partition at %s", f.move)
	case isInPeriod(f.record) && hasRepetition(recent.Interruptions, start):
		// The first interruption of a series shows only in comparison with the state before it.
		return "elections or fencing may keep recurring"
	default:
		return ""
	}
}

// hasRepetition reports whether the controllers, or one broker, had two interruptions of one kind from
// start on. It ignores changes of the ISR, of which even a quiet cluster can have several in an hour.
func hasRepetition(interruptions []Interruption, start image.Timestamp) bool {
	type series struct {
		kind   Kind
		broker int32
	}
	isSeen := map[series]bool{}
	for _, interruption := range interruptions {
		if interruption.Time < start || interruption.Kind == ISRShrunk {
			continue
		}
		key := series{kind: interruption.Kind, broker: interruption.Node}
		if interruption.Kind == ControllerElected {
			key.broker = unknownNode
		}
		if isSeen[key] {
			return true
		}
		isSeen[key] = true
	}
	return false
}
