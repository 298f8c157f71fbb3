// This file knows which findings of doctor are causes, and which are their symptoms.

package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/loading"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/validate"
)

var (
	// quorumRules report problems of the controller quorum.
	quorumRules = append([]*finding.Rule{controllersUnavailable}, quorum.Rules...)

	// leaderlessRules report that the quorum has no usable leader.
	leaderlessRules = []*finding.Rule{controllersUnavailable, start.StaleLeader, start.NoVoters, start.NoLeader}

	// rootCauseRules and symptomRules define the order of findings with the same severity:
	// a rule comes before the rules whose problems it can cause. The rules in neither list
	// concern configurations and starts, and are sorted between the two lists.
	rootCauseRules = []*finding.Rule{
		start.NodeReplaced, NodeRunsTwice,
		quorum.TwoLeaders, serviceMissing, strimziClusterID, disks.LastReplica, start.TieredReplicaLost,
		start.DiskFull, start.FileOwner, &validate.ClusterIDDiffers.Rule,
		loading.VotersChanged, start.MetadataLost, start.SnapshotDiverged, start.StaleLeader, damagedLeader,
		start.VoterDirectoryIDDiffers, start.SnapshotVotersDiffer, partitionRecreated,
		strimziRejected,
		brokersLockedOut, blockingValue, tooManyCordons,

		// These are observed faults, so they come before the linter's warnings.
		internalTopicChanged, repeatedDeletion, uncleanElection, negativeLag,
		repeatedElections, repeatedFencing, loggedFault, repeatedLogMessage, repeatedISRChanges,
	}
	symptomRules = slices.Concat(
		[]*finding.Rule{brokerForController, start.Certificate, connectionRejected},
		[]*finding.Rule{nodeStopped, podFailed, strimziWaiting, podNotReady, strimziCondition, nodeDown},
		quorumRules,
		[]*finding.Rule{brokerUnregistered, leaderUnreachable},
		[]*finding.Rule{nodeLog, notReady, advertisedAddress, brokerBehind, brokerDown, advertisedHostUnknown},
		tooFewBrokersRules,
		[]*finding.Rule{ReplicasNotInSync},
		[]*finding.Rule{partitionUnavailable, HangingTransaction, oldTransaction, stalledReassignment, clockSkew},
		[]*finding.Rule{writesNotReplicated, controllerUnregistered},
		[]*finding.Rule{strimziNotApplied, editedConfiguration, start.OverriddenConfiguration, replicasDiffer},
	)
)

// causeAnalysis relates findings to each other through the nodes that they concern.
type causeAnalysis struct {
	nodes []*collect.Node
}

// Compare orders findings by severity, and then causes before their effects. Of two copies
// of a finding, the more precise one comes first.
func (a causeAnalysis) Compare(x, y finding.Finding) int {
	return cmp.Or(
		cmp.Compare(y.Severity, x.Severity),
		cmp.Compare(a.rank(x), a.rank(y)),
		cmp.Compare(x.File, y.File),
		cmp.Compare(x.Rule, y.Rule),
		sliceutil.CompareTrueFirst(x.Line > 0, y.Line > 0),
		sliceutil.CompareTrueFirst(x.Excerpt != "", y.Excerpt != ""),
	)
}

// rank returns the position of a finding in the order from root causes to symptoms.
func (a causeAnalysis) rank(f finding.Finding) int {
	const firstRootCauseRank = 0
	unlistedRank := len(rootCauseRules)
	firstSymptomRank := unlistedRank + 1

	// Many healthy nodes keep logging some warning.
	if check.HasRule(f, repeatedLogMessage) && isUnknownMessage(f) {
		return firstSymptomRank + len(symptomRules)
	}

	// The empty disks must not be repaired one by one.
	if check.HasRule(f, start.NoLeader) && start.PlansRecovery(f) {
		return unlistedRank - 1
	}

	isRuleOfFinding := func(rule *finding.Rule) bool { return check.HasRule(f, rule) }
	if index := slices.IndexFunc(rootCauseRules, isRuleOfFinding); index >= 0 {
		return firstRootCauseRank + index
	}
	if index := slices.IndexFunc(symptomRules, isRuleOfFinding); index >= 0 {
		return firstSymptomRank + index
	}

	// A rejected configuration file is a root cause, because Kafka does not touch a disk
	// until it has accepted the configuration.
	owner := a.ownerOf(f)
	isConfigRejected := owner != nil && owner.Config.Known() && owner.Config.Value.Refusal != nil
	if isConfigRejected && f.File == owner.Settings().File {
		return firstRootCauseRank
	}
	return unlistedRank
}

// ownerOf returns the node to which the file of a finding belongs, or nil. Nodes on different
// machines can have the same paths, so the node in the finding's subject takes precedence.
func (a causeAnalysis) ownerOf(f finding.Finding) *collect.Node {
	var first *collect.Node
	for _, n := range a.nodes {
		if !n.Owns(f.File) {
			continue
		}
		if f.NodeID == nil || *f.NodeID == n.Settings().NodeID {
			return n
		}
		first = cmp.Or(first, n)
	}
	return first
}

// Explains reports whether f repeats cause or follows from it.
func (a causeAnalysis) Explains(cause, f finding.Finding) bool {
	// The linter finds these faults in the files, and another check finds them in the cluster.
	if check.HasRule(cause, tooFewBrokersRules...) && check.HasRule(f, tooFewBrokersRules...) {
		return cause.Key == f.Key && cause.Cluster == f.Cluster
	}
	if cause.Rule == f.Rule && check.HasRule(f, &validate.ClusterIDDiffers.Rule) && a.areOnSameNode(cause, f) {
		return true
	}

	if cause.Rule == f.Rule {
		return a.repeats(cause, f)
	}

	// The problems of a quorum are grouped by the file or address through which they were found,
	// unless they concern different controllers.
	if check.HasRule(cause, quorumRules...) && check.HasRule(f, quorumRules...) {
		return cause.File == f.File && cause.MayBeSameNode(f.Subject)
	}

	// Even a suspected loss of the metadata must replace the advice to start a node.
	isSerious := cause.Severity >= finding.Error || check.HasRule(cause, start.MetadataLost)
	return observedFaultLeadsTo(cause, f) || isSerious && a.errorLeadsTo(cause, f)
}

// observedFaultLeadsTo reports whether f is a symptom of cause, which may be only a warning.
func observedFaultLeadsTo(cause, f finding.Finding) bool {
	// A log that belongs to no known node has no cluster.
	if cause.Cluster != f.Cluster && f.Cluster != "" {
		return false
	}

	switch {
	case check.HasRule(f, writesNotReplicated):
		// An error often has the unavailable replicas among its own symptoms.
		isReplicaMissing := isReplicationFault(cause) || check.HasRule(cause, nodeDown, brokerDown, repeatedFencing)
		return isReplicaMissing || cause.Severity >= finding.Error
	case check.HasRule(f, ReplicasNotInSync, repeatedISRChanges) && f.Key != throttleKey:
		isSameBroker := cause.NodeID != nil && f.NodeID != nil && *cause.NodeID == *f.NodeID
		return isSameBroker && check.HasRule(cause, repeatedFencing, repeatedISRChanges)
	default:
		return false
	}
}

// postponeRepairs makes the other errors of a node wait if the node has lost the last in-sync replica
// of a partition. Repairing them first could let the node start and erase records.
func (a causeAnalysis) postponeRepairs(findings []finding.Finding, inPods bool) {
	isLoss := func(f finding.Finding) bool {
		return f.Severity == finding.Error && check.HasRule(f, disks.LastReplica, start.TieredReplicaLost)
	}
	losses := sliceutil.Filter(findings, isLoss)

	for i, f := range findings {
		loss, isAffected := sliceutil.Find(losses, func(loss finding.Finding) bool { return a.areOnSameNode(loss, f) })
		// The loss may only be resolvable once the quorum is back.
		if !isAffected || f.Severity < finding.Error || isLoss(f) || check.HasRule(f, quorumRules...) {
			continue
		}

		startNode := finding.Start(a.ownerOf(f).Settings().NodeID)
		switch {
		case !loss.Prohibits(startNode):
			findings[i].Fix = finding.Fixf("Resolve the node's %s finding first.", loss.Rule).Then(f.Fix)
		case inPods && !f.Prohibits(startNode):
			// A repaired pod starts by itself, so every step toward the repair counts as a start.
			findings[i].Fix = f.Fix.MapSteps(func(step finding.Step) finding.Step {
				if step.Action.Verb == "" {
					step.Action = startNode
				}
				return step
			})
		}
	}
}

// briefEffects returns the headlines of the findings that a stopped node always has, by their full
// messages. Their evidence lists failed connections, which add nothing once the cause is known.
func (a causeAnalysis) briefEffects(findings []finding.Finding) map[string]string {
	headlines := map[string]string{}
	for _, f := range findings {
		if !check.HasRule(f, notReady, controllersUnavailable) {
			continue
		}
		if owner := a.ownerOf(f); owner != nil && owner.IsDown() {
			headlines[f.MessageWithEvidence()] = f.Message
		}
	}
	return headlines
}

// promoteSuspectedLoss moves a warning about lost metadata to the position that it would have as an
// error. A repaired pod starts by itself, so the user must read the warning before any such fix.
//
// The findings must already be grouped, or else the warning would absorb errors as its effects.
func (a causeAnalysis) promoteSuspectedLoss(findings []finding.Finding) {
	promote := func(f finding.Finding) finding.Finding {
		if f.Severity == finding.Warning && check.HasRule(f, start.MetadataLost) {
			f.Severity = finding.Error
		}
		return f
	}
	slices.SortStableFunc(findings, func(x, y finding.Finding) int { return a.Compare(promote(x), promote(y)) })
}

// repeats reports whether two findings of one rule can be printed as one. A group shows only
// the severity and the fix of its first finding, so these must be the same.
func (a causeAnalysis) repeats(x, y finding.Finding) bool {
	hidesNothing := x.Severity == y.Severity && x.Fix.Equal(y.Fix)
	if isNodeSymptom(x) && isNodeSymptom(y) && *x.NodeID != *y.NodeID {
		return false // mergeSharedSymptoms also counts the nodes in the headline
	}
	if !hidesNothing || !slices.Equal(x.Topics, y.Topics) {
		return false
	}

	// One mistake in a configuration is often copied to every node, and every node finds the
	// same problems of the quorum.
	isSameKey := x.Key != "" && x.Key == y.Key
	isSameQuorum := check.HasRule(x, quorumRules...) && x.Cluster == y.Cluster
	return x.File == y.File || a.areOnSameNode(x, y) || isSameKey || isSameQuorum
}

// areOnSameNode reports whether the files of two findings belong to one node.
func (a causeAnalysis) areOnSameNode(x, y finding.Finding) bool {
	owner := a.ownerOf(x)
	return owner != nil && owner == a.ownerOf(y)
}

// errorLeadsTo reports whether f is a symptom of cause, which is an error. It handles the
// causes that need special treatment, and leaves the others to isUsualCause.
func (a causeAnalysis) errorLeadsTo(cause, f finding.Finding) bool {
	inSameCluster := cause.Cluster == f.Cluster

	switch {
	case check.HasRule(cause, disks.LastReplica) && a.areOnSameNode(cause, f):
		// The empty directory is the lost disk, and must not be formatted yet. The node's other
		// faults keep their own fixes, up to the step that would start the node.
		return check.HasRule(f, loading.NotFormatted) || a.isUsualCause(cause, f)
	case check.HasRule(cause, NodeRunsTwice):
		return false // its file is that of the node whose log was read
	case check.HasRule(cause, quorum.TwoLeaders):
		// Each leader considers the other side's brokers to be down. Correcting the voters on
		// one side without the advice of cause could lose the wrong side's metadata.
		isEffect := check.HasRule(f, nodeDown, brokerDown, ReplicasNotInSync, partitionUnavailable, notReady) ||
			check.HasRule(f, nodeLog) || check.HasRule(f, tooFewBrokersRules...)
		return inSameCluster && (isEffect || f.Key == start.VotersKey)
	case check.HasRule(cause, strimziClusterID):
		isEffect := check.HasRule(f, podNotReady, strimziCondition, controllersUnavailable) && f.Severity > finding.Info
		isSameExit := check.HasRule(f, podFailed, nodeStopped) &&
			clusterIDMismatch().MatchString(f.MessageWithEvidence())
		return isEffect || isSameExit
	case check.HasRule(f, start.StaleLeader) && metalog.ParseName(f.File).Kind == metalog.Segment:
		return false // a damaged segment is a fault of its own
	case check.HasRule(cause, loading.VotersChanged) && check.HasRule(f, start.StaleLeader, start.MetadataLost):
		return inSameCluster
	case check.HasRule(cause, start.MetadataLost):
		// The usual fix for a node that is down is to start it, which would destroy its copy.
		isEffect := check.HasRule(f, start.StrayReplica, replicasDiffer, notReady, nodeStopped, nodeLog,
			repeatedLogMessage, nodeDown, brokerDown, controllersUnavailable, podNotReady,
			start.QuorumStateContradicts) ||
			check.HasRule(f, quorum.Rules...) || check.HasRule(f, tooFewBrokersRules...)
		return inSameCluster && isEffect
	case check.HasRule(cause, brokersLockedOut):
		isEffect := check.HasRule(f, &validate.NotAuthorized.Rule, nodeLog, notReady, nodeDown, brokerDown,
			ReplicasNotInSync, partitionUnavailable)
		return isEffect && inSameCluster
	case check.HasRule(cause, blockingValue) && check.HasRule(f, controllersUnavailable):
		// The missing leader remains a finding, so that it groups the symptoms of the other nodes.
		return false
	case check.HasRule(f, connectionRejected):
		// The files of both sides give a more precise finding.
		return inSameCluster && check.HasRule(cause, start.Certificate)
	case check.HasRule(cause, leaderUnreachable, connectionRejected) && check.HasRule(f, ReplicasNotInSync):
		return inSameCluster
	case check.HasRule(cause, &validate.AdvertisedCollision.Rule) && check.HasRule(f, ReplicasNotInSync):
		// The followers connect to the wrong leader, as the clients do.
		return inSameCluster
	case check.HasRule(cause, replicationRules...) && check.HasRule(f, ReplicasNotInSync, leaderUnreachable):
		return inSameCluster
	case check.HasRule(cause, controllerAddressUnusable):
		// A broker that cannot reach the leader is fenced, although it is running.
		return inSameCluster && check.HasRule(f, brokerDown, partitionUnavailable, notReady, controllersUnavailable)
	case check.HasRule(cause, advertisedHostUnknown):
		// The name may fail only on this machine, so it must not hide another finding.
		return false
	default:
		return a.isUsualCause(cause, f)
	}
}

// isUsualCause reports whether cause is one of the errors that usually lead to findings
// with the rule of f.
func (a causeAnalysis) isUsualCause(cause, f finding.Finding) bool {
	failedNode := a.ownerOf(cause) // not nil if onSameNode is true
	onSameNode := a.areOnSameNode(cause, f)
	inSameCluster := cause.Cluster == f.Cluster

	switch {
	case check.HasRule(f, quorumRules...):
		isController := failedNode != nil && failedNode.Settings().IsController()
		return isController && f.MayBeSameNode(finding.Subject{NodeID: &failedNode.Settings().NodeID})
	case check.HasRule(f, ReplicasNotInSync):
		isLoginRefused := check.HasRule(cause, start.BrokerLoginRefused) && inSameCluster
		return onSameNode || isLoginRefused
	case check.HasRule(f, start.StrayReplica):
		return onSameNode && check.HasRule(cause, start.StaleLeader)
	case check.HasRule(f, brokerUnregistered):
		return check.HasRule(cause, start.StaleLeader)
	case check.HasRule(f, partitionUnavailable):
		isNodeDown := failedNode != nil && failedNode.IsDown()
		isBrokerFailure := check.HasRule(cause, nodeDown, brokerDown) || isNodeDown
		lostItsBroker := isBrokerFailure && inSameCluster
		return check.HasRule(cause, start.StaleLeader) || lostItsBroker
	case check.HasRule(f, nodeStopped, advertisedAddress):
		return onSameNode
	case check.HasRule(f, nodeLog, repeatedLogMessage, loggedFault, notReady):
		isLeaderless := check.HasRule(cause, leaderlessRules...) && inSameCluster
		return onSameNode || isLeaderless
	case check.HasRule(f, nodeDown, brokerDown):
		isSameBroker := onSameNode && f.File == failedNode.Settings().File
		return isSameBroker || check.HasRule(cause, advertisedAddress, start.StaleLeader)
	default:
		return false
	}
}

// isReplicationFault reports whether f is about replicas that are unavailable or do not catch up.
func isReplicationFault(f finding.Finding) bool {
	return check.HasRule(f, ReplicasNotInSync, repeatedISRChanges, partitionUnavailable, stalledReassignment)
}

// isBrokerFault reports whether f is about a broker that does not work, or about its replicas.
func isBrokerFault(f finding.Finding) bool {
	return isReplicationFault(f) || check.HasRule(f, nodeDown, brokerDown, brokerBehind, notReady, nodeLog,
		advertisedAddress, leaderUnreachable, repeatedLogMessage, loggedFault, writesNotReplicated)
}
