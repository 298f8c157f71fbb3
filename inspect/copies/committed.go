package copies

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Committed is what can be said of the high watermark.
type Committed struct {
	Certain int64  `json:"certainEndOffset"`
	Why     string `json:"why"`
	// Possible is the offset from which on nothing can have been committed when the copies were made, all being from the same
	// moment; -1 when too many copies are missing to know.
	Possible int64 `json:"possibleEndOffset"`
}

// noEvidence is why nothing is certain.
const noEvidence = "the provided logs do not show which records were committed"

// findCommitted weighs the evidence for the history of the best copy. What another history proves counts as far as the two agree.
func (a *Assessment) findCommitted() {
	best := a.Best()
	a.Committed = Committed{Possible: -1, Why: noEvidence}
	for _, c := range a.Histories() {
		if one := a.certain(c, math.MaxInt32); min(one.Certain, a.agree(best, c).Until) > a.Committed.Certain {
			a.Committed.Certain, a.Committed.Why = min(one.Certain, a.agree(best, c).Until), one.Why
		}
	}
	if a.Conflict == nil {
		a.Committed.Possible = a.possible()
	}
}

// Histories returns the copies that stand for the histories there are: the best one, and those that have something else than it.
func (a *Assessment) Histories() []*Copy {
	list := []*Copy{a.Best()}
	for _, c := range a.Ranked[1:] {
		if c.Prefix != nil && !slices.ContainsFunc(list, func(one *Copy) bool { return a.agree(one, c).Until >= c.End }) {
			list = append(list, c)
		}
	}
	return list
}

// certain returns what was certainly committed before the given epoch of the history that a copy stands for: what a snapshot covers, and
// what a majority of the voters took in the epoch it was written in. A snapshot's own epoch says when its last record was written, and
// a later leader may have committed that; so a snapshot counts when its node has heard of no such epoch.
func (a *Assessment) certain(ref *Copy, before int32) Committed {
	c := Committed{Possible: -1, Why: noEvidence}
	if ref.Prefix == nil {
		return c
	}
	holds := map[int32]int64{}
	voters := a.voterCopies()
	for _, one := range a.Ranked {
		until := a.agree(ref, one).Until
		if end := one.snapshotEnd(); end > c.Certain && until >= end && (before == math.MaxInt32 || one.Quorum != nil && one.CurrentEpoch() < before) {
			c.Certain = end
			c.Why = fmt.Sprintf("%s has the snapshot %s, and snapshots contain only committed records",
				one.Title(), one.Prefix.Snapshots[0].Base)
		}
		if voters[one.NodeID] == one && one.Prefix != nil && !one.has(Unconfirmed) {
			holds[one.NodeID] = until
		}
	}
	ends := ends(holds)
	if len(ends) < a.Majority {
		return c
	}
	tries := []int64{ends[a.Majority-1]}
	for _, e := range slices.Backward(ref.Epochs) {
		if e.Start < tries[0] {
			tries = append(tries, e.Start)
		}
	}
	for _, end := range tries {
		epoch := ref.EpochAt(end - 1)
		if end <= c.Certain || epoch < 0 {
			break
		}
		if epoch >= before {
			continue
		}
		var took []int32
		for _, v := range a.Voters {
			if until, ok := holds[v]; ok && until >= end && voters[v].tookIn(end, epoch) {
				took = append(took, v)
			}
		}
		if len(took) >= a.Majority {
			c.Certain, c.Why = end, fmt.Sprintf("the only voter, %s, wrote those records", text.Nodes("node", took))
			if len(a.Voters) > 1 {
				c.Why = fmt.Sprintf("%s, a majority of the %s, replicated those records in epoch %d",
					text.Nodes("node", took), text.Count(len(a.Voters), "voter"), epoch)
			}
			break
		}
	}
	return c
}

// ends returns the offsets up to which voters have a history, the furthest first.
func ends(holds map[int32]int64) []int64 {
	return slices.SortedFunc(maps.Values(holds), func(a, b int64) int { return cmp.Compare(b, a) })
}

// tookIn reports whether the voter certainly had the batch before offset end, of the given epoch, while that epoch lasted: it has
// heard of none since, or it won the very next election itself, so that nobody could give it the batch later.
func (c *Copy) tookIn(end int64, epoch int32) bool {
	if c.Quorum != nil && c.CurrentEpoch() == epoch {
		return true
	}
	return slices.ContainsFunc(c.Epochs, func(e Epoch) bool { return e.Epoch == epoch+1 && e.Leader == c.NodeID && e.Start >= end })
}

// possible returns the offset from which on less than a majority can have a batch of the best copy. Voters without a whole copy may have
// all of it, and so may those of an earlier voter set.
func (a *Assessment) possible() int64 {
	if len(a.Voters) == 0 || !a.enough(a.Voters, a.Missing) {
		return -1
	}
	most := int64(-1)
	sets := [][]int32{a.Voters}
	if s := a.Best().sets; len(s) > 1 {
		sets = append(sets, s[len(s)-2].ids)
	}
	copies := a.voterCopies()
	for _, voters := range sets {
		holds := map[int32]int64{}
		for _, v := range voters {
			if c := copies[v]; c != nil && c.Whole() {
				holds[v] = min(a.Best().End, c.End)
				if g := a.agree(a.Best(), c); g.Diverged {
					holds[v] = g.At
				}
			}
		}
		ends := ends(holds)
		rank := len(voters)/2 + 1 - (len(voters) - len(ends))
		if len(a.Best().sets) > 0 && len(ends) < len(voters) && len(voters)%2 == 0 {
			rank-- // a leader whose copy is missing may have added or removed a voter: then one voter less is enough
		}
		if rank <= 0 {
			return -1
		}
		most = max(most, ends[rank-1])
	}
	return most
}

// Chance is whether a voter can become the active controller.
type Chance string

const (
	Can    Chance = "can-win"    // the surviving voters whose copies are here are a majority that would vote for it
	Might  Chance = "might-win"  // it depends on voters whose copies are not here
	Cannot Chance = "cannot-win" // too many voters would refuse it, or it is dead
)

// Candidate is a voter in an election that was held now.
type Candidate struct {
	Voter  int32  `json:"nodeId"`
	Chance Chance `json:"chance"`
	// Grants are the surviving voters that would vote for it, itself among them; Refuses those that would not, because their logs
	// go further; Unknown those whose copies are not here.
	Grants  []int32 `json:"grantedBy"`
	Refuses []int32 `json:"refusedBy"`
	Unknown []int32 `json:"unknownFrom"`
	// Dead is set when it is dead; Seen when its copy is here.
	Dead bool `json:"dead"`
	Seen bool `json:"seen"`
}

// Election says of every voter whether it could win an election now. A damaged log counts as far as Kafka keeps it at start-up.
func (a *Assessment) Election() []Candidate {
	copies := a.voterCopies()
	list := make([]Candidate, 0, len(a.Voters))
	for _, id := range a.Voters {
		own := copies[id]
		c := Candidate{Voter: id, Dead: slices.Contains(a.Dead, id), Seen: own != nil, Grants: []int32{}, Refuses: []int32{}, Unknown: []int32{}}
		for _, v := range a.Surviving {
			other := copies[v]
			switch {
			case v != id && (own == nil || other == nil):
				c.Unknown = append(c.Unknown, v)
			case v != id && other.keeps.Compare(own.keeps) > 0:
				c.Refuses = append(c.Refuses, v)
			default:
				c.Grants = append(c.Grants, v)
			}
		}
		switch {
		case c.Dead || len(a.Surviving) < a.Majority || len(c.Grants)+len(c.Unknown) < a.Majority:
			c.Chance = Cannot
		case len(c.Grants) >= a.Majority:
			c.Chance = Can
		default:
			c.Chance = Might
		}
		list = append(list, c)
	}
	return list
}

// findStart finds the voters that can be started now. A majority whose logs are whole elects a leader that has every committed
// record; a voter without a copy here is taken to be whole.
func (a *Assessment) findStart() {
	copies := a.voterCopies()
	for _, id := range a.Surviving {
		// Kafka removes a part of the valid log at start-up when there is damage before it.
		if c := copies[id]; a.Has(id) && (c == nil || !c.Whole() || c.logEnd().Compare(c.keeps) > 0) {
			a.Hold = append(a.Hold, id)
		} else {
			a.Start = append(a.Start, id)
		}
	}
	if len(a.Start) < a.Majority || a.Conflict != nil || a.unseenVote() != "" {
		a.Start = nil
	}
}

// Even reports whether the voters to start all have the same: then none of them can win without a committed record, whoever else votes.
func (a *Assessment) Even() bool {
	copies := a.voterCopies()
	return len(a.Start) > 0 && !slices.ContainsFunc(a.Start, func(id int32) bool {
		c := copies[id]
		return c == nil || Further(c, copies[a.Start[0]]) != 0
	})
}
