package check

import (
	"cmp"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// Election is the result of simulating the election of a quorum leader.
type Election struct {
	// Candidates can win the election. Which of them wins is a matter of chance.
	Candidates []Candidate
	// Leader is the candidate with the most up-to-date log, or nil if there is none.
	Leader *Node
	// FirstFailure is the first reason found why a voter cannot reach another, or nil.
	FirstFailure *ConnectionFailure
}

// Candidate is a controller together with the voters that would vote for it.
type Candidate struct {
	*Node
	Supporters []*Node
}

// ConnectionFailure explains why one node cannot connect to another.
type ConnectionFailure struct {
	Cause  string // a few words for the headline of a finding; may be empty
	Detail string // the nodes and values involved
	Why    string // the consequence; empty if the rule's text applies
	Fix    string // one step per line

	// IsOtherCluster is true if the cause is that the two nodes have different cluster IDs.
	IsOtherCluster bool

	// Rejected is set if the cause is a certificate that the other node does not accept.
	Rejected *RejectedCertificate
}

// Finding returns a finding of a rule, with the failure's evidence and advice.
func (c *ConnectionFailure) Finding(rule *finding.Rule, place finding.Place, headline string) finding.Finding {
	if c.Cause != "" {
		headline += ": " + c.Cause
	}
	f := rule.At(place, "%s", headline).WithEvidence(c.Detail)
	f.Why = cmp.Or(c.Why, f.Why)
	f.Fix = finding.Lines(c.Fix).Or(f.Fix)
	return f
}

// RejectedCertificate identifies a certificate that another node does not accept.
type RejectedCertificate struct {
	Owner     *Node
	Listener  string
	IsExpired bool
}
