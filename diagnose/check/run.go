package check

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Run simulates the start of the nodes, and then runs the health checks and the guards. It does not
// modify cluster.
//
// The fixes may still contradict each other. Each policy ends with [finding.ApplyProhibitions],
// because a policy can drop a finding or lift a prohibition.
func Run(cluster *facts.Cluster, suite Suite) *Report {
	p := NewPass(cluster)
	for _, phase := range suite.Start {
		p.runPhase(phase)
	}

	p.phase = nil
	p.simulatedSkips = len(p.notChecked)
	for _, c := range slices.Concat(suite.Health, suite.Guards) {
		p.runCheck(c)
	}
	return p.buildReport()
}

// runPhase runs a part of the simulated start.
func (p *Pass) runPhase(phase Phase) {
	p.phase = &phase
	if step := phase.Step; step != nil {
		p.reportsOnly = false
		p.runProtected(scope{check: &Check{Subject: step.Subject, FindsHazards: true}}, func() { step.Run(p) })
	}

	if phase.OnlyWithoutLeader && p.Cluster.LiveMetadata.Known() {
		return
	}
	for _, c := range phase.Checks {
		p.runCheck(c)
	}
}

// isSimulating reports whether the current check is part of the simulated start.
func (p *Pass) isSimulating() bool { return p.phase != nil }

// appliesTo reports whether the EachNode function of the current check c is called for n.
func (p *Pass) appliesTo(c *Check, n *Node) bool {
	switch {
	case c.BrokersOnly && !n.IsBroker():
		return false
	case !p.isSimulating():
		return true
	case n.Facts.Ready:
		return c.IncludeReady
	case c.IncludeFailed || !n.Exits():
		return true
	default:
		// Whatever makes the node exit would also keep it from contacting other nodes.
		return !p.phase.InvolvesOtherNodes && !n.IsFaulty(c.Needs)
	}
}

// runCheck runs a check for the whole cluster, or for each node to which it applies.
func (p *Pass) runCheck(c *Check) {
	defer p.keepReported()

	if c.Cluster != nil {
		p.runClusterCheck(c)
		return
	}

	// A check that compares the settings of nodes must not mistake a layout for a configuration.
	nodes := p.nodesInScope()
	unconfigured := sliceutil.Reject(nodes, func(n *Node) bool { return n.Facts.HasConfigFile() })
	if c.Needs.Has(facts.KindConfig) && len(unconfigured) > 0 {
		defer p.hideNodes(unconfigured)()
	}

	for _, n := range nodes {
		if !p.appliesTo(c, n) {
			continue
		}
		p.reportsOnly = p.isSimulating() && n.Exits() && !c.IncludeFailed
		p.runWithInputs(scope{check: c, node: n}, p.nodeInputs(c, n), func() { c.EachNode(p, n) })
	}
}

// runClusterCheck runs a check of the whole cluster. It hides the nodes that lack a needed
// fact, so that one such node does not keep the others from being checked.
func (p *Pass) runClusterCheck(c *Check) {
	p.reportsOnly = false
	inputs := p.nodeInputs(c, nil)

	var hidden []*Node
	if inputs.certainty != facts.Unknown {
		for _, n := range p.nodesInScope() {
			certainty, reason := p.Cluster.Certainty(n.Facts, c.Needs)
			switch {
			case certainty == facts.Unknown:
				hidden = append(hidden, n)
				p.recordSkip(scope{check: c, node: n}, reason)
			case !n.Facts.Ready:
				inputs.lower(certainty, reason)
			}
		}
	}

	if len(hidden) > 0 {
		defer p.hideNodes(hidden)()
	}
	p.runWithInputs(scope{check: c}, inputs, func() { c.Cluster(p) })
}

// hideNodes removes nodes from the pass, as if they had not been given, until restore is called.
func (p *Pass) hideNodes(hidden []*Node) (restore func()) {
	nodes := p.Nodes
	allNodes := p.AllNodes
	givenNodes := p.GivenNodes
	isPartial := p.IsPartial

	isHidden := func(n *Node) bool { return slices.Contains(hidden, n) }
	p.Nodes = sliceutil.Reject(nodes, isHidden)
	p.AllNodes = sliceutil.Reject(allNodes, isHidden)
	p.GivenNodes = sliceutil.Reject(givenNodes, isHidden)
	p.IsPartial = true
	return func() {
		p.Nodes = nodes
		p.AllNodes = allNodes
		p.GivenNodes = givenNodes
		p.IsPartial = isPartial
	}
}

// inputState describes the least certain of the inputs that a check needs.
type inputState struct {
	certainty facts.Certainty
	reason    facts.Reason // why the input is unknown or only assumed
}

// lower replaces s if the given certainty is lower than that of s.
func (s *inputState) lower(certainty facts.Certainty, reason facts.Reason) {
	if certainty < s.certainty {
		*s = inputState{certainty: certainty, reason: reason}
	}
}

// nodeInputs returns the state of the inputs that a check needs for one node. If n is nil,
// only the facts about the whole cluster count.
func (p *Pass) nodeInputs(c *Check, n *Node) inputState {
	var inputs inputState
	inputs.certainty, inputs.reason = p.Cluster.Certainty(n.facts(), c.Needs)
	inputs.lower(p.metadataCertainty(c, n))
	return inputs
}

// runWithInputs calls run, or records the check as skipped if one of its inputs is unknown.
// If an input is only assumed, the errors that run reports become warnings.
func (p *Pass) runWithInputs(s scope, inputs inputState, run func()) {
	if p.mayQueryControllers() && p.lacksMetadata(s) {
		p.needsControllers = true
	}
	if inputs.certainty == facts.Unknown {
		p.recordSkip(s, inputs.reason)
		return
	}

	p.Assumption = "" // discard the assumption of the previous check
	if inputs.certainty == facts.Assumed {
		p.Assume(cmp.Or(inputs.reason.Message, "facts that were not observed are true"))
	}
	p.listMissingWants(s)
	p.runProtected(s, func() {
		earlierFindings := len(p.reported)
		earlierHazards := len(p.Hazards)
		run()

		findings := p.reported[earlierFindings:]
		if p.mayQueryControllers() && p.dependsOnLeader(s, findings, p.Hazards[earlierHazards:]) {
			p.needsControllers = true
		}
	})
}

// runProtected calls run, and records the check as skipped if it panics.
func (p *Pass) runProtected(s scope, run func()) {
	defer func() {
		if problem := recover(); problem != nil {
			p.recordSkip(s, facts.PanicReason(problem))
		}
	}()

	p.current = s.node
	p.currentCheck = s.check
	run()
}

// metadataCertainty returns the certainty of the cluster metadata for a check. n is nil
// for a check of the whole cluster.
func (p *Pass) metadataCertainty(c *Check, n *Node) (facts.Certainty, facts.Reason) {
	need := c.Metadata
	if need == NoMetadata {
		return facts.Observed, facts.Reason{}
	}

	if need == ObservedMetadata {
		metadata, _ := p.ObservedMetadata()
		if metadata == nil {
			return facts.Unknown, p.whyMetadataIsUnobserved()
		}
		if reason, isPending := AwaitsMigration(metadata); isPending {
			return facts.Unknown, reason
		}
		if reason, isInvalid := invalidatedBy(metadata, c); isInvalid {
			return facts.Unknown, reason
		}
		if p.Cluster.BrokerView != nil {
			return p.Cluster.LiveMetadata.Certainty, p.Cluster.LiveMetadata.Reason
		}
		return facts.Observed, facts.Reason{}
	}

	if p.Metadata == nil {
		if n != nil && p.IsPartial && n.willLoadReplicas() {
			state := "is empty"
			if !n.Facts.MetadataLog.Known() {
				state = "was not read"
			}
			message := "the node's metadata log " + state + ", and no controller has provided the cluster metadata"
			if failure := p.Cluster.LiveMetadata.Reason.Message; failure != "" {
				message += " (" + failure + ")"
			}
			return facts.Unknown, facts.Reason{Cause: facts.NotAvailable, Message: message}
		}
		if !p.isSimulating() && p.Cluster.LiveMetadata.Reason.Cause != facts.NotCollected {
			return facts.Unknown, p.whyMetadataIsUnobserved()
		}
		if reason, found := p.findUnknown(p.Nodes, facts.KindMetadataLog); found {
			return facts.Unknown, facts.Reason{
				Cause:    facts.NotAvailable,
				Subject:  reason.Subject,
				Message:  reason.String(),
				HintFlag: reason.HintFlag,
			}
		}
		// There is nothing to compare, or a finding already explains why there is no leader.
		return facts.Unknown, facts.Reason{Cause: facts.NotCollected}
	}

	if reason, isInvalid := invalidatedBy(p.Metadata, c); isInvalid {
		return facts.Unknown, reason
	}
	if need == CurrentMetadata && p.MetadataSource == FromOwnCopy {
		return facts.Assumed, facts.Reason{Message: OwnCopyIsCurrent}
	}
	return facts.Observed, facts.Reason{}
}

// ObservedMetadataCertainty returns the certainty of [Pass.ObservedMetadata], for a check that also
// runs without it.
func (p *Pass) ObservedMetadataCertainty() (facts.Certainty, facts.Reason) {
	return p.metadataCertainty(&Check{Metadata: ObservedMetadata}, nil)
}

// whyMetadataIsUnobserved returns why [Pass.ObservedMetadata] has no result.
func (p *Pass) whyMetadataIsUnobserved() facts.Reason {
	if reason := p.Cluster.StoredMetadata.Reason; reason.Cause != facts.NotCollected {
		return reason
	}
	if _, reason := p.Cluster.Certainty(nil, facts.KindLeader); reason.Cause != facts.NotCollected {
		return reason
	}
	return p.Cluster.LiveMetadata.Reason
}

// willLoadReplicas reports whether the node has replicas and will start, either as it is
// or after its directories are formatted.
func (n *Node) willLoadReplicas() bool {
	return n.ReplicaCount() > 0 && n.StartsOnceFormatted()
}

// buildReport returns the results of all checks. Its slices are empty instead of nil, so
// that they are encoded as JSON arrays.
func (p *Pass) buildReport() *Report {
	report := &Report{
		Version:          1,
		KafkaVersion:     p.Version,
		Nodes:            []NodeOutcome{},
		Report:           finding.NewReport(p.Findings(), p.listNotChecked()),
		Conditions:       p.conditions,
		Hazards:          p.Hazards,
		Preconditions:    p.preconditions,
		FailedGuards:     p.failedGuards,
		NeedsControllers: p.needsControllers,
		AwaitedBrokers:   slices.Compact(slices.Sorted(slices.Values(p.AwaitedBrokers))),
		NeedsSecondLook:  p.needsSecondLook,
	}
	report.Checked = slices.Compact(slices.Sorted(slices.Values(p.checked)))
	slices.SortStableFunc(report.Findings, func(a, b finding.Finding) int {
		return cmp.Compare(b.Severity, a.Severity)
	})

	for _, n := range p.Nodes {
		report.UnreadRecords.Include(p.MetadataFor(n).UnreadRecords())
		if slices.ContainsFunc(n.Log.Survey.Obstacles, survey.Obstacle.IsFromFuture) {
			report.HasFutureMetadata = true
		}
		report.Nodes = append(report.Nodes, NodeOutcome{
			File:         n.File,
			NodeID:       n.NodeID,
			Roles:        n.Roles.Names(),
			Outcome:      p.finalOutcome(n),
			Empty:        n.Log.EndOffset == 0 && n.ReplicaCount() == 0,
			KafkaMessage: n.kafkaMessage,
			ExitRule:     n.exitRule,
		})
	}
	if leader := p.Election.Leader; leader != nil {
		report.Leader = &Leader{NodeID: leader.NodeID, EndOffset: leader.Log.EndOffset}
	}
	report.maskResolvedValues(p.Cluster)
	return report
}

// finalOutcome returns the prediction for a node. It does not promise a start if the node's
// disks could not be read, or if its configuration is unknown.
func (p *Pass) finalOutcome(n *Node) Outcome {
	certainty, reason := p.Cluster.Certainty(n.Facts, DiskFacts)
	failedToCollect := certainty == facts.Unknown && reason.Cause != facts.NotCollected
	switch {
	case n.Outcome != Starts:
		return n.Outcome
	case failedToCollect && reason.Cause != facts.NotProvided:
		return OutcomeUnknown
	case !n.Facts.Config.Known():
		return NoFaultOnDisk
	default:
		return Starts
	}
}

// nodesInScope returns the nodes that the current check may apply to.
func (p *Pass) nodesInScope() []*Node {
	if p.isSimulating() {
		return p.AllNodes
	}
	return p.GivenNodes
}
