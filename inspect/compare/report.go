// Package compare compares several nodes' copies of one metadata log.
//
// [Copies] takes the most recent copy as the reference and returns a [Report]. The report
// shows where each copy agrees with the reference or diverges from it, how their states
// differ, which voters could win an election, and whether the copies contain every
// committed record. Package [copies] determines what is committed.
//
// The predicted elections follow Raft's rule: a voter rejects a candidate whose log ends in
// an earlier epoch than the voter's log, or at a lower offset in the same epoch.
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
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options configure [Copies].
type Options struct {
	Dead        []int32 // voters that will not vote again
	ShowSecrets bool    // show secrets in batches and states instead of masking them
	NoStates    bool    // skip the comparison of states
}

// reportVersion is the value of [Report.Version].
const reportVersion = 1

// A Report is the result of a comparison. Its JSON form is stable at version 1 and is
// described in docs/json/README.md.
type Report struct {
	Version   int     `json:"version"` // version of the JSON schema
	ClusterID string  `json:"clusterId,omitempty"`
	Voters    []int32 `json:"voterIds"`
	Dead      []int32 `json:"deadNodeIds"` // voters that were declared dead
	Majority  int     `json:"majority"`    // number of voters that form a majority

	// Reference is the name of the most recent copy, with which the others are compared.
	Reference string `json:"referenceCopy"`
	// Copies is in the order of the input.
	Copies []CopyReport `json:"copies"`
	// CommonUntil is the offset up to which all non-empty copies agree (exclusive).
	CommonUntil int64 `json:"commonEndOffset"`
	// Difference is the first batch that differs from the reference, or nil.
	Difference *Difference `json:"difference,omitempty"`

	Election  []copies.Candidate `json:"election"`
	Committed copies.Committed   `json:"committed"`
	Conflict  *copies.Conflict   `json:"contradiction,omitempty"` // proof of a split brain, or nil
	States    []StateDifference  `json:"states"`

	// Skipped lists the unknown records because of which states were not compared.
	Skipped metalog.Extensions `json:"-"`

	Verdict Verdict `json:"assessment"`

	hasBadSnapshot bool // whether a snapshot keeps a voter from starting, or contradicts a log
	hasOutsider    bool // whether a node cannot join the running quorum with its log
}

// A Relation describes how a copy compares with the reference.
type Relation string

// The relations of a copy to the reference.
const (
	Reference Relation = "reference"  // the copy is the reference
	Same      Relation = "same"       // the copy ends with the same records
	Behind    Relation = "behind"     // the copy is a prefix of the reference
	Diverged  Relation = "diverged"   // both have valid but different batches at an offset
	Damaged   Relation = "damaged"    // the copy agrees with the reference up to its damage
	NoOverlap Relation = "no-overlap" // no common offset or snapshot allows a comparison
	Empty     Relation = "empty"      // the copy has no records
)

// isPrefix reports whether a copy with this relation is a prefix of the reference.
func (r Relation) isPrefix() bool {
	switch r {
	case Reference, Same, Behind, Empty:
		return true
	default:
		return false
	}
}

// A CopyReport describes one node's copy of the metadata log.
type CopyReport struct {
	Name        string `json:"name"`
	NodeID      *int32 `json:"nodeId,omitempty"` // nil if unknown
	DirectoryID string `json:"directoryId,omitempty"`
	Voter       bool   `json:"voter"` // false for an observer

	// These fields describe the valid part of the log, which is its most recent run of
	// undamaged batches. EndOffset is exclusive.
	StartOffset int64           `json:"firstOffset"`
	EndOffset   int64           `json:"endOffset"`
	LastEpoch   int32           `json:"lastEpoch"`
	LastTime    image.Timestamp `json:"lastTime,omitzero"`
	Snapshot    string          `json:"snapshot,omitempty"` // the name of the newest snapshot
	Epochs      []copies.Epoch  `json:"epochs"`
	Quorum      *QuorumState    `json:"quorumState,omitempty"`

	Relation    Relation `json:"relation"`
	AgreesUntil int64    `json:"commonEndOffset"`   // end of the records shared with the reference
	Lacks       int      `json:"lackingBatchCount"` // batches that only the reference has
	Extra       int      `json:"extraBatchCount"`   // batches that only this copy has

	// Findings lists the reasons why the copy may lack records that its node once had.
	Findings []finding.Finding `json:"findings"`
	Notes    []string          `json:"notes"`       // problems with individual files
	Damages  int               `json:"damageCount"` // number of damaged places in the files
}

// QuorumState is the content of a node's quorum-state file.
type QuorumState struct {
	LeaderID         int32  `json:"leaderId"`
	LeaderEpoch      int32  `json:"leaderEpoch"`
	VotedID          int32  `json:"votedId"`
	VotedDirectoryID string `json:"votedDirectoryId,omitempty"` // left out when the file has none
}

// Agree reports whether the comparison found no problem: every copy is empty or a prefix of
// the reference, the states at the common end are equal, no committed record can be
// missing, and no node needs a repair before it starts.
func (r *Report) Agree() bool {
	statesDiffer := slices.ContainsFunc(r.States, func(s StateDifference) bool { return s.SameOffset })
	return !r.HasFaultyLog() && !statesDiffer
}

// HasFaultyLog is the opposite of [Report.Agree], except that it ignores snapshots that merely differ
// from each other. No single log shows which of those is wrong.
func (r *Report) HasFaultyLog() bool {
	for _, c := range r.Copies {
		if !c.Relation.isPrefix() {
			return true
		}
	}
	return !r.Verdict.Complete || r.hasBadSnapshot || r.hasOutsider
}

// ErrNotVoter is returned if [Options.Dead] lists a node that is not a voter.
var ErrNotVoter error = fault.New(fault.Usage, "pass only the IDs of voters to --dead", "not a voter")

// Copies compares the copies in all, which must come from one call to [copies.Read]. It
// returns an error that wraps [copies.ErrDifferentClusters] or [ErrNotVoter], or an error
// from reading a log.
func Copies(all []*copies.Copy, opts Options) (*Report, error) {
	assessment, err := copies.Assess(all, opts.Dead)
	if err != nil {
		return nil, err
	}
	for _, id := range opts.Dead {
		if !slices.Contains(assessment.Voters, id) {
			voters := text.IDList(assessment.Voters)
			return nil, fmt.Errorf("node %d in --dead is %w (voters %s)", id, ErrNotVoter, voters)
		}
	}

	r := newReport(all, assessment)
	ref := assessment.Best()
	r.Difference, err = r.firstDifference(all, ref, opts.ShowSecrets)
	if err != nil {
		return nil, err
	}
	if !opts.NoStates {
		r.States, err = r.compareStates(all, ref, opts.ShowSecrets)
		if err != nil {
			return nil, err
		}
	}

	if quorum := assessment.RunningQuorum(); quorum != nil {
		outsiders, err := assessment.Outsiders(quorum)
		if err != nil {
			return nil, err
		}
		if len(outsiders) > 0 {
			r.Verdict = outsiderVerdict(assessment, quorum, outsiders)
			r.hasOutsider = true
			return r, nil
		}
	}
	r.Verdict = r.verdict(all, assessment)
	return r, nil
}

// newReport returns a report without the first difference, the states and the verdict.
func newReport(all []*copies.Copy, a *copies.Assessment) *Report {
	ref := a.Best()
	r := &Report{
		Version:        reportVersion,
		ClusterID:      a.ClusterID,
		Voters:         a.Voters,
		Dead:           a.Dead,
		Majority:       a.Majority,
		Reference:      ref.Name,
		CommonUntil:    ref.End,
		Election:       a.Election(),
		Committed:      a.Committed,
		Conflict:       a.Conflict,
		States:         []StateDifference{},
		hasBadSnapshot: len(a.CorruptSnapshotAdvice()) > 0,
	}

	for _, c := range all {
		copyReport := newCopyReport(c, a)
		r.Copies = append(r.Copies, copyReport)
		r.hasBadSnapshot = r.hasBadSnapshot || c.SnapshotFault != nil
		isEmpty := c.End == 0
		if !isEmpty {
			r.CommonUntil = min(r.CommonUntil, copyReport.AgreesUntil)
		}
	}
	return r
}

// newCopyReport describes c and compares it with the reference. The slices in the result
// are never nil, so that they are encoded as JSON arrays.
func newCopyReport(c *copies.Copy, a *copies.Assessment) CopyReport {
	agreement := copies.Agree(a.Best(), c)
	report := CopyReport{
		Name:        c.Name,
		DirectoryID: c.DirectoryID,
		Voter:       slices.Contains(a.Voters, c.NodeID),
		StartOffset: c.Start,
		EndOffset:   c.End,
		LastEpoch:   c.LastEpoch,
		LastTime:    image.Timestamp(c.LastTime),
		Epochs:      append([]copies.Epoch{}, c.Epochs...),
		Relation:    classify(c, a.Best(), agreement),
		AgreesUntil: agreement.Until,
		Lacks:       agreement.Lacks,
		Extra:       agreement.Extra,
		Findings:    c.Findings,
		Notes:       append([]string{}, c.Notes...),
		Damages:     c.Damages,
	}

	if c.NodeID >= 0 {
		report.NodeID = &c.NodeID
	}
	if c.Prefix != nil && len(c.Prefix.Snapshots) > 0 {
		report.Snapshot = c.Prefix.Snapshots[0].Base
	}
	if q := c.Quorum; q != nil {
		report.Quorum = &QuorumState{LeaderID: q.LeaderID, LeaderEpoch: q.LeaderEpoch, VotedID: q.VotedID}
		if q.VotedDirectoryID != (clusterid.ID{}) {
			report.Quorum.VotedDirectoryID = q.VotedDirectoryID.String()
		}
	}
	return report
}

// classify returns the relation of c to ref.
func classify(c, ref *copies.Copy, agreement copies.Agreement) Relation {
	switch {
	case c.End == 0 && c.Damage == nil:
		return Empty
	case c == ref:
		return Reference
	case c.Prefix == nil && c.Damage != nil:
		// The damage has left nothing that a node could start from.
		return Damaged
	case agreement.Diverged:
		return Diverged
	case c.Damage != nil && c.End < ref.End && !lacksOnlyOldSegments(c):
		// The copy agrees with the reference, but may be shorter only because of the damage.
		return Damaged
	case !agreement.Overlap && agreement.Until < c.End:
		// Neither batches nor epochs prove that the reference has all records of the copy.
		return NoOverlap
	case c.End < ref.End:
		return Behind
	default:
		return Same
	}
}

// lacksOnlyOldSegments reports whether the damage of c is a gap that its snapshot covers. A copy has such
// gaps if Kafka deleted old segments while they were being copied.
func lacksOnlyOldSegments(c *copies.Copy) bool {
	if c.Damage.Kind != metalog.Gap || c.Damage.LastOffset >= c.Start {
		return false
	}
	if c.Loss != nil {
		return false // a start would discard later records
	}
	return c.IsComplete()
}
