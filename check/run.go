package check

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Run performs checks in the order of their stages. It does not modify cluster.
func Run(cluster *collect.Cluster, checks List) *Report {
	p := NewPass(cluster)
	for _, c := range checks.inOrder() {
		if c.concernsElection() && cluster.LiveMetadata.Known() {
			continue // the cluster already has an active controller
		}
		p.runCheck(c)
	}
	return p.buildReport()
}

// runCheck runs a check for the whole cluster, or for each node to which it applies.
func (p *Pass) runCheck(c *Check) {
	if c.Cluster != nil {
		p.reportsOnly = false
		p.runWithInputs(c, c.Subject, p.clusterInputs(c), func() { c.Cluster(p) })
		return
	}
	for _, n := range p.nodesFor(c) {
		if c.appliesTo(n) {
			p.reportsOnly = n.Exits() && !c.IncludeFailed
			p.runWithInputs(c, c.Subject+" of "+n.Title(), p.nodeInputs(c, n), func() { c.EachNode(p, n) })
		}
	}
}

// inputState describes the least certain of the inputs that a check needs.
type inputState struct {
	certainty collect.Certainty
	reason    collect.Reason // why the input is unknown or only assumed
}

// lower replaces s if the given certainty is lower than that of s.
func (s *inputState) lower(certainty collect.Certainty, reason collect.Reason) {
	if certainty < s.certainty {
		*s = inputState{certainty: certainty, reason: reason}
	}
}

// nodeInputs returns the state of the inputs that a check needs for one node.
func (p *Pass) nodeInputs(c *Check, n *Node) inputState {
	var inputs inputState
	inputs.certainty, inputs.reason = p.Cluster.Certainty(n.Facts, c.Needs)
	inputs.lower(p.metadataCertainty(c.Metadata, n))
	return inputs
}

// clusterInputs returns the state of the inputs that a check needs for the cluster and for
// all nodes that are about to start.
func (p *Pass) clusterInputs(c *Check) inputState {
	var inputs inputState
	inputs.certainty, inputs.reason = p.Cluster.Certainty(nil, c.Needs)
	for _, n := range p.Nodes {
		inputs.lower(p.Cluster.Certainty(n.Facts, c.Needs))
	}
	inputs.lower(p.metadataCertainty(c.Metadata, nil))
	return inputs
}

// runWithInputs calls run, or records the check as skipped if one of its inputs is unknown.
// If an input is only assumed, the errors that run reports become warnings.
func (p *Pass) runWithInputs(c *Check, subject string, inputs inputState, run func()) {
	if inputs.certainty == collect.Unknown {
		p.recordSkip(c, subject, inputs.reason)
		return
	}

	p.Assumption = "" // discard the assumption of the previous check
	if inputs.certainty == collect.Assumed {
		p.Assume(cmp.Or(inputs.reason.Message, "facts that were not observed are true"))
	}
	p.runProtected(c, subject, run)
}

// runProtected calls run, and records the check as skipped if it panics.
func (p *Pass) runProtected(c *Check, subject string, run func()) {
	defer func() {
		if problem := recover(); problem != nil {
			p.recordSkip(c, subject, collect.PanicReason(problem))
		}
	}()
	run()
}

// recordSkip lists a check in [Report.NotChecked], unless the command deliberately did not
// collect the check's facts. If a problem on this machine stopped a check for hazards, the
// check is also listed in [Report.FailedGuards].
func (p *Pass) recordSkip(c *Check, subject string, reason collect.Reason) {
	if reason.Cause == collect.NotCollected {
		return
	}
	p.Skip(subject, reason.String())

	switch reason.Cause {
	case collect.InternalError, collect.LocalError, collect.PermissionDenied:
		if c.FindsHazards && !p.reportsOnly {
			p.failedGuards = append(p.failedGuards, FailedGuard{Subject: subject, Reason: reason})
		}
	}
}

// metadataCertainty returns the certainty of the cluster metadata for a check. n is nil
// for a check of the whole cluster.
func (p *Pass) metadataCertainty(need MetadataNeed, n *Node) (collect.Certainty, collect.Reason) {
	if need == NoMetadata {
		return collect.Observed, collect.Reason{}
	}

	if p.Metadata == nil {
		if n != nil && p.IsPartial && n.willLoadReplicas() {
			const message = "the node's metadata log is empty, and no controller has provided the cluster metadata"
			return collect.Unknown, collect.Reason{Cause: collect.NotAvailable, Message: message}
		}
		// There is nothing to compare, or a finding already says why there is no leader.
		return collect.Unknown, collect.Reason{Cause: collect.NotCollected}
	}

	if need == CurrentMetadata && p.MetadataSource == FromOwnCopy {
		return collect.Assumed, collect.Reason{Message: OwnCopyIsCurrent}
	}
	return collect.Observed, collect.Reason{}
}

// willLoadReplicas reports whether the node has replicas and will start, either as it is
// or after its directories are formatted.
func (n *Node) willLoadReplicas() bool {
	return len(n.Replicas()) > 0 && n.StartsOnceFormatted()
}

// buildReport returns the results of all checks. Its slices are empty instead of nil, so
// that they are encoded as JSON arrays.
func (p *Pass) buildReport() *Report {
	report := &Report{
		Version:          1,
		KafkaVersion:     p.Version,
		Nodes:            []NodeOutcome{},
		Report:           finding.NewReport(p.Findings, p.notChecked),
		Hazards:          p.Hazards,
		FailedGuards:     p.failedGuards,
		NeedsControllers: p.needsControllers,
		NeedsSecondLook:  p.needsSecondLook,
	}
	report.Checked = p.checked
	slices.SortStableFunc(report.Findings, func(a, b finding.Finding) int {
		return cmp.Compare(b.Severity, a.Severity)
	})

	for _, n := range p.Nodes {
		report.Nodes = append(report.Nodes, NodeOutcome{
			File:         n.File,
			NodeID:       n.NodeID,
			Roles:        n.Roles.Names(),
			Outcome:      p.finalOutcome(n),
			Empty:        n.Log.EndOffset == 0 && len(n.Replicas()) == 0,
			KafkaMessage: n.kafkaMessage,
		})
	}
	if leader := p.Election.Leader; leader != nil {
		report.Leader = &Leader{NodeID: leader.NodeID, EndOffset: leader.Log.EndOffset}
	}
	report.maskResolvedValues(p.Cluster)
	return report
}

// finalOutcome returns the prediction for a node. It does not promise a start if the node's
// disks could not be read.
func (p *Pass) finalOutcome(n *Node) Outcome {
	certainty, reason := p.Cluster.Certainty(n.Facts, DiskFacts)
	failedToCollect := certainty == collect.Unknown && reason.Cause != collect.NotCollected
	if n.Outcome == Starts && failedToCollect {
		return OutcomeUnknown
	}
	return n.Outcome
}

// nodesFor returns the nodes that a check may apply to.
func (p *Pass) nodesFor(c *Check) []*Node {
	if c.Stage >= StageDiagnosis {
		return p.GivenNodes
	}
	return p.AllNodes
}
