package copies

import (
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Chance indicates whether a voter can become the active controller.
type Chance string

// The possible outcomes of an election for a candidate.
const (
	CanWin    Chance = "can-win"    // a majority of the voters is known to grant its vote
	MightWin  Chance = "might-win"  // the outcome depends on voters whose copies are missing
	CannotWin Chance = "cannot-win" // the candidate is dead, or too few voters would grant their vote
)

// A Candidate is the predicted result for one voter if an election were held now. The
// prediction is based on each voter's copy of the metadata log.
type Candidate struct {
	Voter  int32  `json:"nodeId"`
	Chance Chance `json:"chance"`

	// Grants lists the surviving voters that would vote for the candidate, including itself.
	Grants []int32 `json:"grantedBy"`
	// Refuses lists the surviving voters whose logs are more recent than the candidate's.
	Refuses []int32 `json:"refusedBy"`
	// Unknown lists the surviving voters whose vote cannot be predicted, because their copy
	// or the candidate's copy is missing.
	Unknown []int32 `json:"unknownFrom"`

	// Unreachable lists the voters that would vote for the candidate, but cannot be asked.
	Unreachable []int32 `json:"-"`

	Dead bool `json:"dead"` // whether the candidate was declared dead
	Seen bool `json:"seen"` // whether the candidate's copy was provided
}

// A Voter is a participant in a simulated election.
type Voter struct {
	ID int32
	// End is where the voter's log ends after the node has started, or nil if that is unknown.
	End *metalog.OffsetAndEpoch
	// IsUnreachable is true if the candidate's requests do not reach the voter.
	IsUnreachable bool
}

// PredictVotes simulates a candidacy in a quorum of voterCount voters. running lists those of
// the voters that will run, which normally includes the candidate.
func PredictVotes(candidate Voter, running []Voter, voterCount int) Candidate {
	result := Candidate{
		Voter:   candidate.ID,
		Grants:  []int32{},
		Refuses: []int32{},
		Unknown: []int32{},
		Seen:    candidate.End != nil,
	}

	for _, voter := range running {
		areLogsKnown := candidate.End != nil && voter.End != nil
		switch {
		case areLogsKnown && voter.End.Compare(*candidate.End) > 0:
			// A voter rejects a candidate whose log is behind its own (KIP-595).
			result.Refuses = append(result.Refuses, voter.ID)
		case voter.IsUnreachable:
			result.Unreachable = append(result.Unreachable, voter.ID)
		case areLogsKnown || voter.ID == candidate.ID:
			result.Grants = append(result.Grants, voter.ID)
		default:
			result.Unknown = append(result.Unknown, voter.ID)
		}
	}

	switch {
	case majority.Reached(len(result.Grants), voterCount):
		result.Chance = CanWin
	case majority.Reached(len(result.Grants)+len(result.Unknown), voterCount):
		result.Chance = MightWin
	default:
		result.Chance = CannotWin
	}
	return result
}

// Election predicts for every voter whether it could win an election now. A damaged log
// counts up to the offset at which Kafka would truncate it on startup.
func (a *Assessment) Election() []Candidate {
	byVoter := a.voterCopies()
	asVoter := func(id int32) Voter {
		if c := byVoter[id]; c != nil {
			return Voter{ID: id, End: &c.endAfterStartup}
		}
		return Voter{ID: id}
	}
	surviving := sliceutil.Map(a.Surviving, asVoter)

	candidates := make([]Candidate, 0, len(a.Voters))
	for _, id := range a.Voters {
		candidate := PredictVotes(asVoter(id), surviving, len(a.Voters))
		if a.isDead(id) {
			candidate.Dead = true
			candidate.Chance = CannotWin
		}
		candidates = append(candidates, candidate)
	}
	return candidates
}

// planStart returns the surviving voters that can be started now, and those that must
// wait. A majority with complete logs elects a leader that has every committed record. start
// is nil if those voters are not a majority, or if there may be a split brain.
//
// A voter without a copy is in neither list. Its log may be empty, or may be the last one
// with the cluster's metadata, which the voter would truncate to follow the other voters.
func (a *Assessment) planStart() (start, hold []int32) {
	byVoter := a.voterCopies()
	for _, id := range sliceutil.Filter(a.Surviving, a.HasCopyOf) {
		c := byVoter[id]
		if c != nil && a.canStart(c) {
			start = append(start, id)
		} else {
			hold = append(hold, id)
		}
	}

	if len(start) < a.Majority || a.mayHaveSplitBrain() {
		return nil, hold
	}
	return start, hold
}

// StartDependsOnUnread reports whether a.Start is empty only because the logs of the voters
// in a.Unread were not read.
func (a *Assessment) StartDependsOnUnread() bool {
	mayBeComplete := len(a.Surviving) - len(a.Hold)
	return len(a.Start) == 0 && mayBeComplete >= a.Majority && !a.mayHaveSplitBrain()
}

// StartLogsAreEqual reports whether a.Start is not empty and the logs of all its voters are
// known to be equally recent. Whichever of them wins then has every committed record,
// regardless of which other nodes vote.
func (a *Assessment) StartLogsAreEqual() bool {
	byVoter := a.voterCopies()
	for _, id := range a.Start {
		if CompareRecency(byVoter[id], byVoter[a.Start[0]]) != 0 {
			return false
		}
	}
	return len(a.Start) > 0
}
