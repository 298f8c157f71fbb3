package forecast

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Run performs the checks of a command. It does not modify cluster.
func Run(cluster *collect.Cluster, command Command) *Report {
	return runChecks(cluster, command, orderedChecks())
}

func runChecks(cluster *collect.Cluster, command Command, checks []*check) *Report {
	return simulate(cluster, command, checks).buildReport()
}

// simulate runs the checks of a command in order, and returns the final state.
func simulate(cluster *collect.Cluster, command Command, checks []*check) *pass {
	p := newPass(cluster)
	p.command = command
	if command == Doctor {
		p.excludeUnidentifiedNodes()
	}

	hasElected := false
	for _, c := range checks {
		if c.stage >= stageElected && !hasElected {
			hasElected = true
			p.runProtected(electionStep, "the election", p.simulateElection)
		}

		concernsElection := c.stage >= stageQuorumState && c.stage <= stageElected
		isElectionOver := concernsElection && cluster.LiveMetadata.Known()
		if !c.runsIn(command) || isElectionOver {
			continue
		}
		if c.cluster != nil {
			p.runClusterCheck(c)
			continue
		}
		for _, n := range p.nodesFor(c) {
			if c.appliesTo(n) {
				p.runNodeCheck(c, n)
			}
		}
	}
	return p
}

// electionStep stands in for a check while the election is simulated. The checks for
// hazards depend on its result.
var electionStep = &check{findsHazards: true}

// runNodeCheck runs a check for one node, with the lowest certainty of the facts that it
// needs.
func (p *pass) runNodeCheck(c *check, n *node) {
	certainty, reason := p.cluster.Certainty(n.facts, c.needs)
	if metadataCertainty, metadataReason := p.metadataCertainty(c.metadata, n); metadataCertainty < certainty {
		certainty = metadataCertainty
		reason = metadataReason
	}
	p.runWithCertainty(c, c.subject+" of "+n.Title(), certainty, reason, func() { c.eachNode(p, n) })
}

// runClusterCheck runs a check once, with the lowest certainty of the facts of all nodes.
func (p *pass) runClusterCheck(c *check) {
	certainty, reason := p.cluster.Certainty(nil, c.needs)
	for _, n := range p.nodes {
		if nodeCertainty, nodeReason := p.cluster.Certainty(n.facts, c.needs); nodeCertainty < certainty {
			certainty = nodeCertainty
			reason = nodeReason
		}
	}
	if metadataCertainty, metadataReason := p.metadataCertainty(c.metadata, nil); metadataCertainty < certainty {
		certainty = metadataCertainty
		reason = metadataReason
	}
	p.runWithCertainty(c, c.subject, certainty, reason, func() { c.cluster(p) })
}

// runWithCertainty calls run unless the facts that the check needs are unknown.
func (p *pass) runWithCertainty(
	c *check, subject string, certainty collect.Certainty, reason collect.Reason, run func(),
) {
	if certainty == collect.Unknown {
		p.recordSkip(c, subject, reason)
		return
	}

	p.assumption = ""
	if certainty == collect.Assumed {
		p.assumption = cmp.Or(reason.Message, "facts that were not observed are true")
	}
	p.runProtected(c, subject, run)
}

// runProtected calls run, and records the check as skipped if it panics.
func (p *pass) runProtected(c *check, subject string, run func()) {
	defer func() {
		if problem := recover(); problem != nil {
			p.recordSkip(c, subject, collect.PanicReason(problem))
		}
	}()
	run()
}

// recordSkip lists a check as not run, unless the command did not collect its facts on
// purpose. A check for hazards that failed because of a local error is also a failed
// guard.
func (p *pass) recordSkip(c *check, subject string, reason collect.Reason) {
	if reason.Cause == collect.NotCollected {
		return
	}
	p.skip(subject, reason.String())

	switch reason.Cause {
	case collect.InternalError, collect.LocalError, collect.PermissionDenied:
		if c.findsHazards {
			p.failedGuards = append(p.failedGuards, FailedGuard{Subject: subject, Reason: reason})
		}
	}
}

// metadataCertainty returns the certainty of the cluster metadata for a check. n is nil
// for a check of the whole cluster.
func (p *pass) metadataCertainty(need metadataNeed, n *node) (collect.Certainty, collect.Reason) {
	if need == noMetadata {
		return collect.Observed, collect.Reason{}
	}

	if p.metadata == nil {
		if n != nil && p.isPartial && n.willLoadReplicas() {
			const message = "the node's metadata log is empty, and no controller has provided the cluster metadata"
			return collect.Unknown, collect.Reason{Cause: collect.NotAvailable, Message: message}
		}
		// There is nothing to compare, or a finding already says why there is no leader.
		return collect.Unknown, collect.Reason{Cause: collect.NotCollected}
	}

	if need == currentMetadata && p.metadataSource == fromOwnCopy {
		return collect.Assumed, collect.Reason{Message: ownCopyIsCurrent}
	}
	return collect.Observed, collect.Reason{}
}

// willLoadReplicas reports whether the node has replicas and will start, at the latest
// after its directories were formatted.
func (n *node) willLoadReplicas() bool {
	return len(n.replicas()) > 0 && n.startsOnceFormatted()
}

// buildReport returns the results of all checks. Its slices are empty instead of nil, so
// that they are encoded as JSON arrays.
func (p *pass) buildReport() *Report {
	report := &Report{
		Version:          1,
		KafkaVersion:     p.version,
		Nodes:            []NodeOutcome{},
		Findings:         append([]finding.Finding{}, p.findings...),
		NotChecked:       append([]finding.Skipped{}, p.notChecked...),
		Hazards:          p.hazards,
		FailedGuards:     p.failedGuards,
		NeedsControllers: p.needsControllers,
		needsSecondLook:  p.needsSecondLook,
		checked:          p.checked,
		changes:          p.listChanges(),
	}
	slices.SortStableFunc(report.Findings, func(a, b finding.Finding) int {
		return cmp.Compare(b.Severity, a.Severity)
	})

	for _, n := range p.nodes {
		report.Nodes = append(report.Nodes, NodeOutcome{
			File:         n.File,
			NodeID:       n.NodeID,
			Roles:        n.Roles.Names(),
			Outcome:      p.finalOutcome(n),
			Empty:        n.log.EndOffset == 0 && len(n.replicas()) == 0,
			KafkaMessage: n.kafkaMessage,
		})
	}
	if leader := p.election.leader; leader != nil {
		report.Leader = &Leader{NodeID: leader.NodeID, EndOffset: leader.log.EndOffset}
	}
	return report
}

// finalOutcome returns the prediction for a node. It does not promise a start if the node's
// disks could not be read.
func (p *pass) finalOutcome(n *node) Outcome {
	const diskFacts = collect.KindDirectories | collect.KindReplicas | collect.KindMetadataLog
	certainty, reason := p.cluster.Certainty(n.facts, diskFacts)
	failedToCollect := certainty == collect.Unknown && reason.Cause != collect.NotCollected
	if n.outcome == Starts && failedToCollect {
		return OutcomeUnknown
	}
	return n.outcome
}
