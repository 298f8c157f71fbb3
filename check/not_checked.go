// This file lists the checks that could not run.

package check

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// scope is one call of a check's function.
type scope struct {
	check *Check
	node  *Node // nil for the whole cluster
}

// String returns a phrase such as "the certificates of node 1".
func (s scope) String() string {
	if s.node == nil {
		return s.check.Subject
	}
	return s.check.Subject + " of " + s.node.Title()
}

// skippedScope is a check that the framework has listed as not checked.
type skippedScope struct {
	scope
	because string
}

// recordSkip lists a check in [Report.NotChecked], unless the command deliberately did not
// collect the check's facts. If a problem on this machine stopped a check for hazards, the
// check is also listed in [Report.FailedGuards].
func (p *Pass) recordSkip(s scope, reason collect.Reason) {
	if reason.Cause == collect.NotCollected {
		return
	}
	p.listScope(s, reason)

	switch reason.Cause {
	case collect.InternalError, collect.LocalError, collect.PermissionDenied:
		if s.check.FindsHazards && !p.reportsOnly {
			p.failedGuards = append(p.failedGuards, FailedGuard{Subject: s.String(), Reason: reason})
		}
	}
}

// listScope adds a check to [Report.NotChecked], unless one with the same subject is listed.
func (p *Pass) listScope(s scope, reason collect.Reason) {
	if reason.Subject != "" {
		p.Skip(reason.Subject, reason.String()) // one entry stands for all checks with this reason
		return
	}

	count := len(p.notChecked)
	p.Skip(s.String(), reason.String())
	if len(p.notChecked) > count {
		p.skippedScopes = append(p.skippedScopes, skippedScope{scope: s, because: reason.String()})
	}
}

// listMissingWants lists a check as not checked if one of the facts in [Check.Wants] is unknown.
func (p *Pass) listMissingWants(s scope) {
	nodes := []*Node{s.node}
	if s.node == nil {
		nodes = append(nodes, p.nodesInScope()...)
	}
	if reason, found := p.findUnknown(nodes, s.check.Wants); found {
		p.listScope(s, reason)
	}
}

// findUnknown returns the reason for the first of the given kinds of facts that was requested
// but could not be determined. A nil node stands for the whole cluster.
func (p *Pass) findUnknown(nodes []*Node, kinds collect.Kinds) (reason collect.Reason, found bool) {
	for _, kind := range kinds.Each() {
		for _, n := range nodes {
			certainty, reason := p.Cluster.Certainty(n.facts(), kind)
			if certainty == collect.Unknown && reason.Cause != collect.NotCollected {
				return reason, true
			}
		}
	}
	return collect.Reason{}, false
}

// maxSeparateSkips is the number of checks with the same reason that are listed one by one.
// A single missing fact, such as a node's configuration, can stop dozens of checks.
const maxSeparateSkips = 3

// listNotChecked returns p.notChecked, in which many checks with the same reason are combined
// into one entry.
func (p *Pass) listNotChecked() []finding.Skipped {
	scopesByReason := map[string][]scope{}
	for _, skipped := range p.skippedScopes {
		scopesByReason[skipped.because] = append(scopesByReason[skipped.because], skipped.scope)
	}

	var list []finding.Skipped
	for _, skipped := range p.notChecked {
		scopes := scopesByReason[skipped.Because]
		index := slices.IndexFunc(scopes, func(s scope) bool { return s.String() == skipped.What })
		switch {
		case index < 0 || len(scopes) <= maxSeparateSkips:
			list = append(list, skipped)
		case index == 0:
			skipped.What = describeScopes(scopes)
			list = append(list, skipped)
		}
	}
	return list
}

// describeScopes returns a phrase such as "the ACLs; the ports and the plugins of nodes 1 and 2".
func describeScopes(scopes []scope) string {
	var subjects []string
	nodesBySubject := map[string][]int32{}
	for _, s := range scopes {
		if !slices.Contains(subjects, s.check.Subject) {
			subjects = append(subjects, s.check.Subject)
		}
		if s.node != nil {
			nodesBySubject[s.check.Subject] = append(nodesBySubject[s.check.Subject], s.node.NodeID)
		}
	}

	var phrases []string
	for len(subjects) > 0 {
		ids := nodesBySubject[subjects[0]]
		hasSameNodes := func(subject string) bool { return slices.Equal(nodesBySubject[subject], ids) }
		phrase := text.And(sliceutil.Filter(subjects, hasSameNodes))
		if len(ids) > 0 {
			phrase += " of " + text.Nodes("node", ids)
		}
		phrases = append(phrases, phrase)
		subjects = sliceutil.Reject(subjects, hasSameNodes)
	}
	return strings.Join(phrases, "; ")
}
