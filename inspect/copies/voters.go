// This file determines the voters of the quorum from the nodes' copies of the metadata log,
// and which subsets of those voters can commit records.

package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// selectVoters sets Voters, HasDynamicQuorum, Majority and Surviving from the best copy
// that lists any voters. It prefers copies whose epochs are confirmed.
func (a *Assessment) selectVoters() {
	listing := sliceutil.Filter(a.Ranked, func(c *Copy) bool { return len(c.Voters) > 0 })
	a.Voters = []int32{}
	if len(listing) > 0 {
		source, found := sliceutil.Find(listing, func(c *Copy) bool { return !c.hasFinding(Unconfirmed) })
		if !found {
			source = listing[0]
		}
		a.Voters = sortedSet(source.Voters)
		a.HasDynamicQuorum = source.HasDynamicQuorum
	}
	a.Majority = majority.Of(len(a.Voters))
	a.Surviving = sliceutil.Reject(a.Voters, a.isDead)
}

func (a *Assessment) isVoter(id int32) bool { return slices.Contains(a.Voters, id) }

func (a *Assessment) isDead(id int32) bool { return slices.Contains(a.Dead, id) }

// canCommitAlone reports whether a subset of voters can have committed records without
// the other voters.
//
// A static quorum needs a majority. In a dynamic quorum, half of an even number of voters
// is enough: a leader among them can add or remove a voter and commit that change with a
// majority of the new set (KIP-853). For example, voter 2 of [1,2] can remove voter 1.
func (a *Assessment) canCommitAlone(subset, voters []int32) bool {
	if a.HasDynamicQuorum {
		return majority.Needs(len(subset), len(voters))
	}
	return majority.Reached(len(subset), len(voters))
}

// withoutCompleteCopy returns those voters for which no copy is known to be complete. That
// includes every dead voter: its disk may have been restored from an earlier state, which
// leaves no trace in the log.
func (a *Assessment) withoutCompleteCopy(voters []int32) []int32 {
	return sliceutil.Filter(voters, func(id int32) bool { return a.isDead(id) || !a.HasIntactCopyOf(id) })
}

// HasIntactCopyOf reports whether node has a copy without any sign of missing records.
func (a *Assessment) HasIntactCopyOf(node int32) bool {
	return slices.ContainsFunc(a.Ranked, func(c *Copy) bool { return c.NodeID == node && c.IsComplete() })
}

// earlierVoters returns the voters before the last voter change, or nil if that change is
// known to be committed. KIP-853 changes one voter at a time, so older sets do not matter.
func (a *Assessment) earlierVoters() []int32 {
	sets := a.Best().voterSets
	if len(sets) < 2 {
		return nil
	}

	previous := sets[len(sets)-2]
	current := sets[len(sets)-1]
	if current.offset < a.Committed.Certain || slices.Equal(current.ids, previous.ids) {
		return nil
	}
	return previous.ids
}

// earlierVotersCanHaveMore reports whether the missing members of the previous voter set
// can have committed records on their own.
func (a *Assessment) earlierVotersCanHaveMore() bool {
	return len(a.Earlier) > 0 && a.canCommitAlone(a.EarlierMissing, a.Earlier)
}

// voterCopies returns the most recent copy of each voter, excluding replacement disks.
func (a *Assessment) voterCopies() map[int32]*Copy {
	byVoter := map[int32]*Copy{}
	for _, c := range a.Ranked {
		isOriginalDisk := a.isVoter(c.NodeID) && !c.hasFinding(Replaced)
		if isOriginalDisk && byVoter[c.NodeID] == nil {
			byVoter[c.NodeID] = c
		}
	}
	return byVoter
}

// sortedSet returns a sorted copy of ids without duplicates. The result is never nil.
func sortedSet(ids []int32) []int32 {
	set := append([]int32{}, ids...)
	slices.Sort(set)
	return slices.Compact(set)
}
