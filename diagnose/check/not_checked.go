// This file lists the checks that could not run.

package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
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

// SkipUnknown is like [Pass.Skip], for an item that depends on an unknown fact.
func (p *Pass) SkipUnknown(what string, reason facts.Reason) { p.SkipItem(reason.Skipped(what)) }

// SkipItem is the general form of [Pass.Skip].
func (p *Pass) SkipItem(skipped finding.Skipped) {
	p.notChecked = finding.AppendSkipped(p.notChecked, p.currentCheck.claim(skipped))
}

// claim returns skipped as an item that c has skipped.
func (c *Check) claim(skipped finding.Skipped) finding.Skipped {
	skipped.Rules = c.Rules
	skipped.IsFailure = skipped.IsFailure && !c.IsBestEffort
	return skipped
}

// recordSkip lists a check in [Report.NotChecked], unless the command deliberately did not
// collect the check's facts. If a problem on this machine stopped a check for hazards, the
// check is also listed in [Report.FailedGuards].
func (p *Pass) recordSkip(s scope, reason facts.Reason) {
	if reason.Cause == facts.NotCollected {
		return
	}
	p.listScope(s, reason)

	switch reason.Cause {
	case facts.InternalError, facts.LocalError, facts.PermissionDenied:
		if s.check.FindsHazards && !p.reportsOnly {
			p.failedGuards = append(p.failedGuards, FailedGuard{Subject: s.String(), Reason: reason})
		}
	}
}

// listScope adds a check to [Report.NotChecked], unless one with the same subject is listed.
func (p *Pass) listScope(s scope, reason facts.Reason) {
	// With a subject, one entry stands for all checks with this reason.
	skipped := s.check.claim(reason.Skipped(cmp.Or(reason.Subject, s.String())))

	index := len(p.notChecked)
	p.notChecked = finding.AppendSkipped(p.notChecked, skipped)
	if len(p.notChecked) > index && reason.Subject == "" {
		p.skippedScopes[index] = s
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
func (p *Pass) findUnknown(nodes []*Node, kinds facts.Kinds) (reason facts.Reason, found bool) {
	for _, kind := range kinds.Each() {
		for _, n := range nodes {
			certainty, reason := p.Cluster.Certainty(n.facts(), kind)
			if certainty == facts.Unknown && reason.Cause != facts.NotCollected {
				return reason, true
			}
		}
	}
	return facts.Reason{}, false
}

// maxSeparateSkips is the number of checks with the same reason that are listed one by one.
// A single missing fact, such as a node's configuration, can stop dozens of checks.
const maxSeparateSkips = 3

// listNotChecked returns p.notChecked, in which many checks with the same reason are combined
// into one entry.
func (p *Pass) listNotChecked() []finding.Skipped {
	// The entries of the simulated start are in Kafka's order. The health checks have no order.
	order := make([]int, len(p.notChecked))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order[p.simulatedSkips:], func(i, j int) int {
		return cmp.Compare(p.notChecked[i].String(), p.notChecked[j].String())
	})

	scopesByReason := map[string][]scope{}
	for _, i := range order {
		skipped := p.notChecked[i]
		if s, isScope := p.skippedScopes[i]; isScope {
			scopesByReason[skipped.Because] = append(scopesByReason[skipped.Because], s)
		}
	}

	var list []finding.Skipped
	combined := map[string]int{} // the index in list, by reason
	for _, i := range order {
		skipped := p.notChecked[i]
		_, isScope := p.skippedScopes[i]
		scopes := scopesByReason[skipped.Because]
		index, isListed := combined[skipped.Because]
		switch {
		case !isScope || len(scopes) <= maxSeparateSkips:
			list = append(list, skipped)
		case isListed:
			list[index].Absorb(skipped)
		default:
			combined[skipped.Because] = len(list)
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

// BrokerSkips maps the ID of a broker to the reason why a check could not run for it.
type BrokerSkips map[int32]*facts.Reason

// Record lists the brokers as a single skipped check with the reason of the first broker,
// because a large cluster often has the same problem on every broker.
func (s BrokerSkips) Record(p *Pass, subject string) {
	ids := sliceutil.SortedKeys(s)
	if len(ids) == 0 {
		return
	}

	// The messages cannot be compared, because each has the address of its broker.
	first := s[ids[0]]
	reason := *first
	switch {
	case slices.ContainsFunc(ids, func(id int32) bool { return s[id].Cause != first.Cause }):
		reason.Message = fmt.Sprintf("the reasons differ between the brokers; for broker %d, %s", ids[0], first.Message)
	case slices.ContainsFunc(ids, func(id int32) bool { return s[id].Message != first.Message }):
		reason.Message = "for example, " + first.Message
	}
	skipped := reason.Skipped(subject + " of " + text.Nodes("broker", ids))
	skipped.IsFailure = slices.ContainsFunc(ids, func(id int32) bool { return s[id].IsFailure() })
	p.SkipItem(skipped)
}
