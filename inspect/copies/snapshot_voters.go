// This file compares the voters in a node's snapshot with the logs of other nodes. A node can write
// the wrong voters into its snapshots, and keeps them there after it has deleted the segment that
// shows the mistake; see [metalog.WrongVoters].

package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareVoters returns the fault of the newest snapshot of c according to the other copies, or nil.
// others may include c. A VotersRecord in any log decides. If there are only snapshots, the fault is
// disputed, and is returned unless most of them agree with c.
func CompareVoters(c *Copy, others []*Copy) *metalog.SnapshotFault {
	_, hasOwnRecord := c.lastLoggedVoters()
	if hasOwnRecord || c.snapshotEnd() == 0 {
		return nil
	}
	own := metalog.VoterKeys(c.lastVoters())

	var disputed *metalog.SnapshotFault
	agreeing := 1
	disagreeing := 0
	for _, other := range others {
		if other == c || !mustHaveSameVoters(c, other) {
			continue
		}
		theirs := metalog.VoterKeys(other.lastVoters())
		if slices.Equal(own, theirs) {
			agreeing++
			continue
		}

		// A dynamic quorum never becomes static again, so the copy without voters is the wrong one.
		if len(theirs) == 0 {
			continue
		}
		fault := &metalog.SnapshotFault{Kind: metalog.WrongVoters, Snapshots: []string{c.Prefix.Snapshots[0].Base}}
		fault.Evidence = fmt.Sprintf("the snapshot at offset %d has %s, but %s has %s", c.snapshotEnd(),
			metalog.DescribeVoters(own, theirs), other.Title(), metalog.DescribeVoters(theirs, own))
		if _, isLogged := other.lastLoggedVoters(); isLogged || len(own) == 0 {
			fault.Voters = other.lastVoters()
			return fault
		}
		fault.IsDisputed = true
		disputed = fault
		disagreeing++
	}

	if agreeing > disagreeing {
		return nil
	}
	return disputed
}

// mustHaveSameVoters reports whether other shows that the voters at its end are those at the end of c,
// which has no VotersRecord in its segments.
func mustHaveSameVoters(c, other *Copy) bool {
	if !other.isUsable() || other.End == 0 {
		return false
	}

	// Between them, the two logs must have every record from one end to the other.
	agreement := Agree(c, other)
	if agreement.Diverged || agreement.Until < max(c.Start, other.Start) {
		return false
	}
	logged, isLogged := other.lastLoggedVoters()
	return !isLogged || logged.offset < agreement.Until
}

// lastLoggedVoters returns the last voter set in the segments of the valid part, if there is one.
func (c *Copy) lastLoggedVoters() (set voterSet, found bool) {
	for _, set := range slices.Backward(c.voterSets) {
		if !set.isInSnapshot {
			return set, true
		}
	}
	return voterSet{}, false
}

// lastVoters returns the voters at the end of the valid part, or nil for a static quorum.
func (c *Copy) lastVoters() *metadata.VotersRecord {
	if len(c.voterSets) == 0 {
		return nil
	}
	return c.voterSets[len(c.voterSets)-1].record
}

// correctVoters sets the SnapshotFault of the copies whose voters contradict another copy, and
// replaces those voters if it is known which are right.
func correctVoters(all []*Copy) {
	// Every copy is judged by what the others had before any correction.
	faults := map[*Copy]*metalog.SnapshotFault{}
	for _, c := range all {
		if c.SnapshotFault == nil {
			faults[c] = CompareVoters(c, all)
		}
	}

	for c, fault := range faults {
		c.SnapshotFault = fault
		if fault != nil && fault.Voters != nil {
			set := newVoterSet(c.snapshotEnd()-1, fault.Voters)
			set.isInSnapshot = true
			c.voterSets = []voterSet{set}
			c.resolveVoters(nil)
		}
	}
}
