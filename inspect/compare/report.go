// Package compare compares the copies that several nodes have of one metadata log: where they agree, where they diverge, who could win
// an election, and whether everything that was committed is in the copies at hand. What is committed is the answer of package copies.
//
// A committed offset is in the log of everybody who can win an election, because a voter refuses candidates whose log ends in
// an earlier epoch, or in the same one at a smaller offset than its own.
package compare

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Options say how to compare.
type Options struct {
	Dead        []int32 // the voters that will not vote again
	ShowSecrets bool    // shows secrets in batches and states instead of masking them
	NoStates    bool    // leaves out the comparison of states
}

// Report is the result of a comparison. Its JSON form is stable at Version 1; docs/guides/inspect-compare.md describes it.
type Report struct {
	Version   int    `json:"version"`
	ClusterID string `json:"clusterId,omitempty"`
	// Voters are the voters, Dead those of them that are said to be dead, Majority how many decide.
	Voters   []int32 `json:"voterIds"`
	Dead     []int32 `json:"deadNodeIds"`
	Majority int     `json:"majority"`
	// Reference is the name of the copy that goes furthest; the others are compared with it.
	Reference   string       `json:"referenceCopy"`
	Copies      []CopyReport `json:"copies"`
	CommonUntil int64        `json:"commonEndOffset"` // the offset up to which all copies agree, exclusive
	// Difference is the first batch that is not the same in a copy and the reference; nil when there is none.
	Difference *Difference        `json:"difference,omitempty"`
	Election   []copies.Candidate `json:"election"`
	Committed  copies.Committed   `json:"committed"`
	// Conflict is proof that none of the copies can be trusted blindly; null when there is none.
	Conflict *copies.Conflict  `json:"contradiction,omitempty"`
	States   []StateDifference `json:"states"` // the differences between what the copies say of the cluster
	Verdict  Verdict           `json:"assessment"`

	broken bool // a damaged snapshot is in the way
}

// Relation is how a copy stands to the reference.
type Relation string

const (
	Reference Relation = "reference"
	Same      Relation = "same"
	Behind    Relation = "behind" // a beginning of the reference
	// Diverged: both have valid batches at an offset, and they are not the same; what follows has nothing in common.
	Diverged  Relation = "diverged"
	Damaged   Relation = "damaged"    // a copy that agrees with the reference up to its damage
	NoOverlap Relation = "no-overlap" // a copy without an offset in common with the reference, and without a snapshot that both cover
	Empty     Relation = "empty"
)

// CopyReport is what is known of one copy.
type CopyReport struct {
	Name        string `json:"name"`
	NodeID      *int32 `json:"nodeId,omitempty"`
	DirectoryID string `json:"directoryId,omitempty"`
	Voter       bool   `json:"voter"` // set when the node is one of the voters
	// StartOffset is the first offset, EndOffset the one after the last, of epoch LastEpoch and time LastTime (ms since 1970).
	StartOffset int64           `json:"firstOffset"`
	EndOffset   int64           `json:"endOffset"`
	LastEpoch   int32           `json:"lastEpoch"`
	LastTime    image.Timestamp `json:"lastTime,omitzero"`
	Snapshot    string          `json:"snapshot,omitempty"` // the name of the newest snapshot
	Epochs      []copies.Epoch  `json:"epochs"`
	Quorum      *QuorumState    `json:"quorumState,omitempty"`
	Relation    Relation        `json:"relation"`
	AgreesUntil int64           `json:"commonEndOffset"` // the offset up to which the copy agrees with the reference, exclusive
	// Lacks is how many of the reference's batches it lacks or has differently, Extra how many it has that the reference lacks.
	Lacks int `json:"lackingBatchCount"`
	Extra int `json:"extraBatchCount"`
	// Findings are the reasons why the copy may lack something its node once had; without any it is whole.
	Findings []finding.Finding `json:"findings"`
	Notes    []string          `json:"notes"`       // what is wrong with single files
	Damages  int               `json:"damageCount"` // how many places of its files are damaged
}

// QuorumState is what a node's quorum-state file says.
type QuorumState struct {
	LeaderID         int32  `json:"leaderId"`
	LeaderEpoch      int32  `json:"leaderEpoch"`
	VotedID          int32  `json:"votedId"`
	VotedDirectoryID string `json:"votedDirectoryId,omitempty"` // left out when the file has none
}

// Agree reports whether the copies agree: each is a beginning of the reference, or empty, the states are the same where both end, every
// committed record is certain to be here, and no damaged snapshot keeps a node from starting.
func (r *Report) Agree() bool {
	for _, c := range r.Copies {
		switch c.Relation {
		case Reference, Same, Behind, Empty:
		default:
			return false
		}
	}
	return r.Verdict.Complete && !r.broken && !slices.ContainsFunc(r.States, func(s StateDifference) bool { return s.SameOffset })
}

// ErrNoVoter means that a node said to be dead is none of the voters.
var ErrNoVoter error = fault.New(fault.Usage, "pass only the IDs of voters to --dead", "not a voter")

// Copies compares copies. The error is [copies.ErrForeign], [ErrNoVoter], or one of reading.
func Copies(all []*copies.Copy, opts Options) (*Report, error) {
	a, err := copies.Assess(all, opts.Dead)
	if err != nil {
		return nil, err
	}
	for _, id := range opts.Dead {
		if !slices.Contains(a.Voters, id) {
			return nil, fmt.Errorf("node %d in --dead is %w (voters %s)", id, ErrNoVoter, text.IDList(a.Voters))
		}
	}
	ref := a.Best()
	r := &Report{
		Version: 1, ClusterID: a.ClusterID, Voters: a.Voters, Dead: a.Dead, Majority: a.Majority, Reference: ref.Name, Election: a.Election(),
		Committed: a.Committed, Conflict: a.Conflict, States: []StateDifference{}, CommonUntil: ref.End,
	}
	for _, c := range all {
		r.add(c, a)
	}
	if r.Difference, err = r.difference(all, ref, opts.ShowSecrets); err != nil {
		return nil, err
	}
	if !opts.NoStates {
		if err := r.compareStates(all, ref, opts.ShowSecrets); err != nil {
			return nil, err
		}
	}
	r.Verdict, r.broken = r.verdict(all, a), len(a.SayBroken()) > 0
	return r, nil
}

// add compares a copy with the best one.
func (r *Report) add(c *copies.Copy, a *copies.Assessment) {
	g := copies.Agree(a.Best(), c)
	if c.End > 0 {
		r.CommonUntil = min(r.CommonUntil, g.Until)
	}
	one := CopyReport{
		Name: c.Name, DirectoryID: c.DirectoryID, Voter: slices.Contains(a.Voters, c.NodeID),
		StartOffset: c.Start, EndOffset: c.End, LastEpoch: c.LastEpoch, LastTime: image.Timestamp(c.LastTime), Epochs: append([]copies.Epoch{}, c.Epochs...),
		Relation: relation(c, a.Best(), &g), AgreesUntil: g.Until, Lacks: g.Lacks, Extra: g.Extra,
		Findings: c.Findings, Notes: append([]string{}, c.Notes...), Damages: c.Damages,
	}
	if c.NodeID >= 0 {
		one.NodeID = &c.NodeID
	}
	if c.Prefix != nil && len(c.Prefix.Snapshots) > 0 {
		one.Snapshot = c.Prefix.Snapshots[0].Base
	}
	if q := c.Quorum; q != nil {
		one.Quorum = &QuorumState{LeaderID: q.LeaderID, LeaderEpoch: q.LeaderEpoch, VotedID: q.VotedID}
		if q.VotedDirectoryID != (clusterid.ID{}) {
			one.Quorum.VotedDirectoryID = q.VotedDirectoryID.String()
		}
	}
	r.Copies = append(r.Copies, one)
}

func relation(c, ref *copies.Copy, g *copies.Agreement) Relation {
	switch {
	case c.End == 0 && c.Damage == nil:
		return Empty
	case c == ref:
		return Reference
	case c.Prefix == nil && c.Damage != nil:
		return Damaged
	case g.Diverged:
		return Diverged
	case c.Damage != nil && c.End < ref.End:
		return Damaged
	case !g.Overlap && g.Until < c.End:
		return NoOverlap
	case c.End < ref.End:
		return Behind
	}
	return Same
}

// Verdict is the answer to: with these copies, is every committed record here, and which copy can be trusted?
type Verdict struct {
	Complete    bool    `json:"complete"`       // set when every committed record is certain to be in the copy called Trust
	WithoutDead bool    `json:"withoutDead"`    // set when that holds without the copies of the dead voters, too
	Electable   bool    `json:"electable"`      // set when enough voters survive to elect a leader
	Trust       string  `json:"bestCopy"`       // the copy that goes furthest, empty when none can be trusted
	Missing     []int32 `json:"missingNodeIds"` // the voters of which no whole copy is here
	// Start are the surviving voters that elect a leader without losing a committed record when they are started now; Hold those
	// that must not be started, or not before the others.
	Start []int32 `json:"startNodeIds"`
	Hold  []int32 `json:"holdNodeIds"`
	// Words explain it, a sentence or two each.
	Words []string `json:"explanation"`
}

func (r *Report) verdict(all []*copies.Copy, a *copies.Assessment) Verdict {
	best := a.Best()
	v := Verdict{
		Complete: a.Complete, WithoutDead: a.CompleteWithoutDead, Electable: len(a.Voters) > 0 && len(a.Surviving) >= a.Majority,
		Missing: append([]int32{}, a.Missing...), Start: append([]int32{}, a.Start...), Hold: append([]int32{}, a.Hold...), Words: a.Words(),
	}
	if a.Conflict == nil {
		v.Trust = best.Name
	}
	if len(a.Voters) == 0 {
		return v
	}
	if v.Complete && !v.WithoutDead && len(a.Dead) > 0 {
		v.say("This conclusion depends on the metadata logs of dead %s.", text.Nodes("node", a.Dead))
	}
	for _, c := range all {
		if c.NodeID < 0 && c.End > 0 {
			v.say("The node ID of %s is unknown because it has no meta.properties file, so its metadata log is not "+
				"counted as a voter's log. Specify the node ID with ID=%s.", c.Name, c.Name)
		}
	}
	if a.Conflict == nil {
		v.say("%s", recommendLog(a))
		if c := a.Committed; c.Possible > c.Certain {
			v.say("Offsets %d to %d may be committed. Later offsets are not committed, assuming that all logs were "+
				"captured at the same time.", c.Certain, c.Possible-1)
		} else if c.Possible >= 0 && c.Possible < best.End {
			v.say("The records of %s from offset %d onward were not committed because too few voters have them, "+
				"assuming that all logs were captured at the same time.", best.Title(), max(c.Possible, c.Certain))
		}
		for i, c := range all {
			if at := r.Copies[i].AgreesUntil; r.Copies[i].Relation == Diverged {
				v.say("The log of %s diverges from the log of %s at offset %d (epoch %d versus epoch %d). "+
					"If both nodes run and %s is not the leader, it will truncate its log at that offset and fetch "+
					"the leader's records.",
					c.Title(), best.Title(), at, c.EpochAt(at), best.EpochAt(at), c.Title())
			}
		}
	}

	running := runningNodes(all)
	if len(running) > 0 {
		v.say("Kafka was running on %s, so the logs were not captured at the same time and may have grown since.",
			text.Nodes("node", running))
	}
	isStopped := func(id int32) bool { return !slices.Contains(running, id) }
	if a.Conflict != nil || len(a.Hold) > 0 || len(running) == 0 || slices.ContainsFunc(a.Voters, isStopped) {
		v.say("%s", a.SayStart())
	}
	return v
}

// runningNodes returns the nodes whose log was read while Kafka was using it, in ascending order.
func runningNodes(all []*copies.Copy) []int32 {
	var ids []int32
	for _, c := range all {
		if c.InUse != "" && c.NodeID >= 0 {
			ids = append(ids, c.NodeID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// recommendLog returns which metadata log to use. If that log may lack committed records,
// the result also names the voters that could still have them.
func recommendLog(a *copies.Assessment) string {
	best := a.Best()
	if a.Complete {
		return fmt.Sprintf("Use the metadata log of %s. It ends at offset %d in epoch %d, and no other log is more recent.",
			best.Title(), best.End-1, best.LastEpoch)
	}

	latest := fmt.Sprintf("The most recent metadata log is from %s and ends at offset %d in epoch %d.",
		best.Title(), best.End-1, best.LastEpoch)
	missing := slices.Concat(a.Missing, a.EarlierMissing)
	if len(missing) == 0 {
		return latest + " Even that log may lack committed records."
	}
	slices.Sort(missing)
	return fmt.Sprintf("%s Before you rely on that log, check whether you can still retrieve a complete metadata log from %s.",
		latest, text.Nodes("node", slices.Compact(missing)))
}

func (v *Verdict) say(format string, args ...any) {
	v.Words = append(v.Words, fmt.Sprintf(format, args...))
}
