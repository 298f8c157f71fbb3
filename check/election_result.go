package check

import (
	"cmp"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// election is the result of simulating the election of a quorum leader.
type election struct {
	// candidates can win the election. Which of them wins is a matter of chance.
	candidates []candidate
	// leader is the candidate with the most up-to-date log, or nil if there is none.
	leader *node
	// firstFailure is the first reason found why a voter cannot reach another, or nil.
	firstFailure *connectionFailure
}

// candidate is a controller together with the voters that would vote for it.
type candidate struct {
	*node
	supporters []*node
}

// connectionFailure explains why one node cannot connect to another.
type connectionFailure struct {
	cause  string // a few words for the headline of a finding; may be empty
	detail string // the nodes and values involved
	why    string // the consequence; empty if the rule's text applies
	fix    string

	// rejected is set if the cause is a certificate that the other node does not accept.
	rejected *rejectedCertificate
}

// finding returns a finding of a rule, with the failure's evidence and advice.
func (c *connectionFailure) finding(rule *finding.Rule, place finding.Place, headline string) finding.Finding {
	if c.cause != "" {
		headline += ": " + c.cause
	}
	f := rule.At(place, "%s", headline).WithEvidence(c.detail)
	f.Why = cmp.Or(c.why, f.Why)
	f.Fix = cmp.Or(c.fix, f.Fix)
	return f
}

// rejectedCertificate identifies a certificate that another node does not accept.
type rejectedCertificate struct {
	owner     *node
	listener  string
	isExpired bool
}

func isMajority(count, voters int) bool {
	return count > voters/2
}
