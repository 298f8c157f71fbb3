// This file has the only check that reports a node that is down, whatever its roles and whether or not
// its files were passed. The checks of the readiness, the brokers and the quorum leave out such a node.

package nodes

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// DownNodesCheck has no Needs, because any one of three sources can show that a node is down. If a source
// is unknown, ReadinessCheck, BrokersCheck or QuorumHealthCheck is listed as not checked.
var DownNodesCheck = &check.Check{
	Subject: "the nodes that are down",
	Rules:   []*finding.Rule{clusterrules.NodeDown},
	Cluster: checkDownNodes,
}

// downNode describes a node that is down. Its fix is in two parts, because one step starts several nodes.
type downNode struct {
	id      int32
	noun    string          // what the start calls the node, such as "broker"
	finding finding.Finding // its fix is not used

	first   finding.Fix // usually the start of the node
	further finding.Fix // the prohibitions, and the options that follow first

	onlyNeedsStart bool // nothing is known that the operator must do before the start
	needsQuorum    bool // the node is only a broker, and no quorum leader has answered
}

// checkDownNodes reports the nodes that are down.
func checkDownNodes(p *check.Pass) {
	var brokers *brokerHealth
	certainty, reason := p.ObservedMetadataCertainty()
	if certainty != facts.Unknown {
		brokers = examineBrokers(p)
	}

	var observed, inferred []downNode
	for _, n := range p.GivenNodes {
		if infer.IsStoppedHere(p, n) {
			observed = append(observed, stoppedNode(p, n, brokers))
		}
	}
	for _, node := range infer.NodeStates(p).Nodes {
		switch {
		case node.IsLocallyDown: // see above, or checkReadiness if its process is running
		case brokers != nil && brokers.metadata.Brokers[node.ID] != nil && node.HasStopped():
			inferred = append(inferred, downBroker(p, node, brokers))
		case infer.IsDownVoter(p, node.ID):
			observed = append(observed, downController(p, node))
		}
	}

	reportDownNodes(p, observed)
	if certainty == facts.Assumed {
		p.Assume(reason.Message)
	}
	reportDownNodes(p, inferred)
}

// reportDownNodes reports the nodes of one kind together if they only need a start, and the others separately.
func reportDownNodes(p *check.Pass, nodes []downNode) {
	type kind struct {
		rule        string
		needsQuorum bool
		separateID  int32 // set instead of the other fields for a node that needs its own finding
	}
	kindOf := func(n downNode) kind {
		if !n.onlyNeedsStart || p.Cluster.Premises.NeedsFindingPerNode {
			return kind{separateID: n.id}
		}
		return kind{rule: n.finding.Rule, needsQuorum: n.needsQuorum}
	}

	for _, group := range sliceutil.GroupBy(nodes, kindOf) {
		if len(idsOf(group)) > 1 {
			p.Report(jointFinding(p, group))
			continue
		}
		for _, n := range group {
			f := n.finding
			f.Fix = appendOptions(n.first, n.further)
			if n.id >= 0 {
				f.NodeID = &n.id
			}
			p.Report(f)
		}
	}
}

// stoppedNode describes a node for which [infer.IsStoppedHere] is true. brokers may be nil.
func stoppedNode(p *check.Pass, n *check.Node, brokers *brokerHealth) downNode {
	node := infer.NodeStates(p).Node(n.NodeID)
	if isUnusedController(p, n) && !mayHaveOwnFault(p, node) {
		return unusedController(n)
	}

	f := clusterrules.NotReady.At(n.Place(), "%s is not running", n.Title())
	f.IsSymptom = false
	f.Why = "A stopped node cannot serve clients or other nodes."

	var further finding.Fix
	if shutdown := describeNodeShutdown(p, n); shutdown != "" {
		f.Message += afterShutdown
		f = f.WithEvidence(shutdown)
		further = unplannedShutdownAdvice()
	}
	if brokers != nil && node.State == nodestate.Down && node.IsNeeded {
		further = appendOptions(further, lostBrokerOption(node.ID, brokers))
	}

	down := newDownNode(p, node, "node", f.WithEvidence(describeUnreadyRoles(n)...), further)
	down.needsQuorum = !n.IsController() && p.Cluster.LeaderQuery() == nil
	return down
}

// isUnusedController reports whether n is only a controller, has run in this cluster, and is not among
// the voters of the quorum leader. A controller that has never registered may have failed to join.
func isUnusedController(p *check.Pass, n *check.Node) bool {
	leader := infer.QueryToAssess(p.Cluster)
	live := p.Cluster.LiveMetadata
	if n.IsBroker() || leader == nil || !live.Known() || infer.HasTwoLeaders(p) {
		return false
	}
	status := leader.Status.Value
	return status.IsDynamic() && status.Voter(n.NodeID) == nil && live.Value.Image.Controllers[n.NodeID] != nil
}

// unusedController describes a stopped node for which [isUnusedController] is true. It may have been removed.
func unusedController(n *check.Node) downNode {
	f := clusterrules.NotReady.At(n.Place(), "controller %d is not a voter and is not running", n.NodeID)
	f.Severity = finding.Info
	f.IsSymptom = false
	f.Why = "The quorum is not affected. A controller that was removed from the quorum stays registered."
	fix := finding.Casef("If controller %d should be a voter", n.NodeID).
		Then(advice.StartNodesFix("controller", n.NodeID)).
		Thenf("Run 'kraftctl quorum add-controller -c FILE' on controller %d.", n.NodeID)
	return downNode{id: n.NodeID, finding: f, first: fix}
}

// downBroker describes a registered broker that has stopped, and that may also be a voter. The finding is
// an error if clients are affected.
func downBroker(p *check.Pass, node nodestate.Node, brokers *brokerHealth) downNode {
	id := node.ID
	registration := brokers.metadata.Brokers[id]
	place := p.PlaceOfNode(id, brokers.source)
	if !node.IsNeeded {
		return unusedBroker(p, node, place, brokers)
	}

	state := "is " + node.State.Phrase()
	var further finding.Fix
	switch {
	case node.IsSilent:
		state = advice.SilentClause
	case node.WasShutDown:
		state = "is down" + afterShutdown
		further = unplannedShutdownAdvice()
	case node.State == nodestate.Fenced && brokers.view == nil: // a stored log does not show more
		state = "is down (fenced)"
	}

	noun := "broker"
	f := clusterrules.BrokerDown.At(place, "broker %d %s", id, state)
	f.Why = brokers.whyUnavailable()
	stillLeads := !registration.Fenced && (node.IsSilent || !node.WasShutDown)
	switch {
	case infer.IsDownVoter(p, id):
		noun = "node"
		f = clusterrules.NodeDown.At(place, "node %d (broker, controller) %s", id, state)
	case stillLeads && !node.IsSilent:
		f.Why = "Clients cannot use the partitions that the broker leads until the controller fences it."
	}
	if stillLeads {
		f.Severity = finding.Error
	}
	f = withShutdownEvidence(p, brokers.withEffectsOf(f, id).WithEvidence(node.Evidence...), registration)

	if !node.IsSilent {
		further = appendOptions(unseenDiskWarning(p, id, brokers).Then(further), lostBrokerOption(id, brokers))
	}
	down := newDownNode(p, node, noun, f, further)
	if node.State == nodestate.Fenced && brokers.view != nil && !node.IsSilent && !node.WasShutDown {
		down.first = finding.Casef("If the broker is not running").Then(down.first) // the quorum was not queried
	}
	return down
}

// unusedBroker describes a fenced broker without replicas, which may have been removed.
func unusedBroker(p *check.Pass, node nodestate.Node, place finding.Place, brokers *brokerHealth) downNode {
	f := clusterrules.BrokerDown.At(place, "broker %d is %s and has no replicas", node.ID, node.State.Phrase())
	f.Severity = finding.Info
	f.Why = "No partition is affected. A broker that was shut down stays registered, as fenced, until you " +
		"unregister it."
	return downNode{
		id:      node.ID,
		finding: withShutdownEvidence(p, f, brokers.metadata.Brokers[node.ID]),
		first:   finding.Casef("If broker %d was removed permanently", node.ID).Then(unregisterFix(node.ID, brokers)),
	}
}

// downController describes a voter that is down, and that is not known to be a broker.
func downController(p *check.Pass, node nodestate.Node) downNode {
	place := p.PlaceOfNode(node.ID, infer.PlaceOfQuery(p, p.Cluster.LeaderQuery()))
	if node.IsSilent {
		f := quorum.VoterBehind.At(place, "voter %d %s", node.ID, advice.SilentClause)
		f.IsSymptom = false
		return newDownNode(p, node, "controller", f, finding.Fix{})
	}

	further := finding.Casef("If the controller is running").
		Thenf("Look for connection or disk errors in its server log.")
	return newDownNode(p, node, "controller", quorum.VoterBehind.At(place, "voter %d is down", node.ID), further)
}

// newDownNode adds what applies to every kind of node: the first step, and the consequences for the quorum.
func newDownNode(p *check.Pass, node nodestate.Node, noun string, f finding.Finding, further finding.Fix) downNode {
	down := downNode{id: node.ID, noun: noun, finding: f, further: further}
	isHung := node.IsSilent && !node.IsLocallyDown
	if isHung {
		down.first = hungNodeFix(node.ID)
	} else {
		down.first = advice.StartNodesFix(noun, node.ID)
		down.onlyNeedsStart = !mayHaveOwnFault(p, node)
	}
	if !infer.IsDownVoter(p, node.ID) {
		return down
	}

	if live := p.Cluster.LiveMetadata; live.Known() {
		if count := countUnderReplicated(live.Value.Image, node.ID); count > 0 {
			down.finding = down.finding.WithEvidence(text.CountWithVerb("partition", count) + " under-replicated")
		}
	}
	leader := p.Cluster.LeaderQuery()
	for _, consequence := range infer.AssessQuorum(p, leader).Findings {
		switch {
		case quorum.FollowsFromStoppedVoter(consequence):
			down.finding = down.finding.WithEvidence(consequence.MessageWithEvidence())
			down.further = down.further.Then(finding.Fix{Forbids: consequence.Forbids})
		case check.HasRule(consequence, quorum.VoterBehind) && *consequence.NodeID == node.ID:
			down.finding = down.finding.WithEvidence(consequence.Evidence...) // its headline would repeat the state
		}
	}
	if !isHung {
		down.further = appendOptions(down.further, leader.Origin.AdviceIfRemoved(leader.Status.Value, node.ID))
	}
	return down
}

// mayHaveOwnFault reports whether the facts about a node suggest why it is down. Such a node needs a finding
// of its own, which the report can list under that cause.
func mayHaveOwnFault(p *check.Pass, node nodestate.Node) bool {
	if hasAddressFinding(p, node) {
		return true
	}
	n, isGiven := sliceutil.Find(p.GivenNodes, func(n *check.Node) bool { return n.NodeID == node.ID })
	if !isGiven {
		return false
	}

	isErrorInFiles := func(f finding.Finding) bool { return f.Severity == finding.Error && n.Facts.Owns(f.File) }
	hasLoggedError := n.Facts.ServerLog != nil && len(n.Facts.ServerLog.Errors.Value) > 0
	return n.Pod != nil || hasLoggedError || slices.ContainsFunc(p.Predictions(), isErrorInFiles) ||
		p.Cluster.Lint.Known() && slices.ContainsFunc(p.Cluster.Lint.Value.Findings, isErrorInFiles)
}

// lostBrokerOption returns the advice for the case that a broker will not return. It is empty until the
// broker is fenced, because the fencing will elect new leaders.
func lostBrokerOption(id int32, brokers *brokerHealth) finding.Fix {
	if registration := brokers.metadata.Brokers[id]; registration == nil || !registration.Fenced {
		return finding.Fix{}
	}
	return finding.Casef("If the broker is permanently lost").Then(adviceForLostBroker(id, brokers))
}

// unseenDiskWarning qualifies the advice to start a broker for which a replicated partition is waiting. Kafka
// will elect that broker whatever its disk contains, and only the disk shows whether it has lost records.
func unseenDiskWarning(p *check.Pass, id int32, brokers *brokerHealth) finding.Fix {
	isGiven := slices.ContainsFunc(p.AllNodes, func(n *check.Node) bool { return n.NodeID == id })
	isAwaited := slices.ContainsFunc(brokers.affected.onBroker(id), func(affected impact.Affected) bool {
		if affected.Effect != impact.Offline {
			return false
		}
		partition := affected.State()
		return len(partition.Replicas) > 1 && partition.IsCandidate(id)
	})
	if isGiven || !isAwaited {
		return finding.Fix{}
	}
	return finding.Forbidf(finding.Action{}, "If broker %d lost power or a disk, run 'kraftctl doctor' on its "+
		"host before you start it.", id)
}

// jointFinding returns one finding for several nodes, and lists them as related places.
func jointFinding(p *check.Pass, nodes []downNode) finding.Finding {
	slices.SortStableFunc(nodes, func(a, b downNode) int { return cmp.Compare(b.finding.Severity, a.finding.Severity) })
	worst := nodes[0]
	ids := idsOf(nodes)

	f := clusterrules.Of(worst.finding).At(worst.finding.Place, "%s are down", advice.NameNodes(worst.noun, ids))
	f.Severity = worst.finding.Severity
	f.IsSymptom = worst.finding.IsSymptom
	f.NodeIDs = ids
	f.Why = worst.finding.Why
	f.Fix = advice.StartNodesFix(worst.noun, ids...).Then(jointAdvice(nodes))
	f = advice.WithOtherNodes(f, sliceutil.Map(nodes, func(n downNode) finding.Finding { return n.finding }))

	// Without a leader, the evidence about a stopped node is mostly its failed connections.
	if check.HasRule(f, clusterrules.NotReady) && p.Cluster.LeaderQuery() == nil {
		for i, n := range nodes {
			f.Related[i].Headline = n.finding.Message
		}
	}
	return f
}

// jointAdvice returns the first few kinds of advice for some nodes, and all of their prohibitions.
func jointAdvice(nodes []downNode) finding.Fix {
	groups := sliceutil.GroupBy(nodes, func(n downNode) string { return n.further.Text })
	if len(groups) == 1 {
		return nodes[0].further
	}

	var fix finding.Fix
	for i, group := range groups {
		further := group[0].further
		if i < advice.MaxSeparateFixes && len(further.Options) > 0 {
			fix = fix.Casef("For %s", advice.NameNodes("node", idsOf(group))).Then(further)
		} else {
			fix = fix.Then(finding.Fix{Forbids: further.Forbids})
		}
	}
	if len(groups) > advice.MaxSeparateFixes {
		fix = fix.Finally().Thenf("Run 'kraftctl doctor' again to get the steps for the other nodes.")
	}
	return fix
}

// appendOptions is like [finding.Fix.Then], but does not put next under the last condition of fix.
func appendOptions(fix, next finding.Fix) finding.Fix {
	if len(next.Options) > 0 {
		fix = fix.Finally()
	}
	return fix.Then(next)
}

// idsOf returns the sorted IDs of nodes. Two files can have the same ID.
func idsOf(nodes []downNode) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(sliceutil.Map(nodes, func(n downNode) int32 { return n.id }))))
}

// hungNodeFix is the advice for a node that accepts connections, but does not respond.
func hungNodeFix(id int32) finding.Fix {
	return finding.Fixf("Check whether the process of node %d is suspended, or is stalled by garbage collection "+
		"or a disk.", id).
		Casef("If the node does not recover").Then(advice.RestartFix("node", id))
}
