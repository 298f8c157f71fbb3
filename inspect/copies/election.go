package copies

import "github.com/kraftctl/kraftctl/internal/sliceutil"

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

	Dead bool `json:"dead"` // whether the candidate was declared dead
	Seen bool `json:"seen"` // whether the candidate's copy was provided
}

// Election predicts for every voter whether it could win an election now. A damaged log
// counts up to the offset at which Kafka would truncate it on startup.
func (a *Assessment) Election() []Candidate {
	byVoter := a.voterCopies()
	candidates := make([]Candidate, 0, len(a.Voters))
	for _, id := range a.Voters {
		candidates = append(candidates, a.predictVotes(id, byVoter))
	}
	return candidates
}

// predictVotes returns how the surviving voters would respond to the candidate id.
// byVoter holds the available copies of the log by voter ID.
func (a *Assessment) predictVotes(id int32, byVoter map[int32]*Copy) Candidate {
	candidateCopy := byVoter[id]
	candidate := Candidate{
		Voter:   id,
		Grants:  []int32{},
		Refuses: []int32{},
		Unknown: []int32{},
		Dead:    a.isDead(id),
		Seen:    candidateCopy != nil,
	}

	for _, voter := range a.Surviving {
		voterCopy := byVoter[voter]
		switch {
		case voter == id:
			candidate.Grants = append(candidate.Grants, voter)
		case candidateCopy == nil || voterCopy == nil:
			candidate.Unknown = append(candidate.Unknown, voter)
		case voterCopy.endAfterStartup.Compare(candidateCopy.endAfterStartup) > 0:
			// In Raft, a voter rejects a candidate whose log is behind its own.
			candidate.Refuses = append(candidate.Refuses, voter)
		default:
			candidate.Grants = append(candidate.Grants, voter)
		}
	}

	candidate.Chance = chanceOf(candidate, a.Majority)
	return candidate
}

// chanceOf returns whether the predicted votes for c can reach majority.
func chanceOf(c Candidate, majority int) Chance {
	possibleVotes := len(c.Grants) + len(c.Unknown)
	switch {
	case c.Dead || possibleVotes < majority:
		return CannotWin
	case len(c.Grants) >= majority:
		return CanWin
	default:
		return MightWin
	}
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
		if c != nil && c.IsComplete() && c.survivesStartup() {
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

// survivesStartup reports whether Kafka keeps all valid batches of c when the node starts.
// Kafka also removes valid batches if there is damage before them.
func (c *Copy) survivesStartup() bool {
	return c.logEnd().Compare(c.endAfterStartup) <= 0
}

// StartLogsAreEqual reports whether a.Start is not empty and the logs of all its voters are
// known to be equally recent. Whichever of them wins then has every committed record,
// regardless of which other nodes vote.
func (a *Assessment) StartLogsAreEqual() bool {
	if len(a.Start) == 0 {
		return false
	}

	byVoter := a.voterCopies()
	first := byVoter[a.Start[0]]
	for _, id := range a.Start {
		c := byVoter[id]
		if c == nil || CompareRecency(c, first) != 0 {
			return false
		}
	}
	return true
}
