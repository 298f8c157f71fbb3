// This file knows which findings of doctor are causes, and which are their symptoms.

package health

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/quorum"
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
		quorum.TwoLeaders, serviceMissing, disks.LastReplica, start.TieredReplicaLost,
		start.DiskFull, start.FileOwner, start.OtherCluster,
		preflight.VotersChanged, start.StaleLeader, damagedLeader,
		brokersLockedOut, blockingValue, rejectsClients, tooManyCordons, clientChange,
	}
	symptomRules = slices.Concat(
		[]*finding.Rule{brokerForController, start.Certificate, nodeStopped, podFailed, podNotReady},
		quorumRules,
		[]*finding.Rule{brokerUnregistered, leaderUnreachable, suspectChange},
		[]*finding.Rule{nodeLog, notReady, advertisedAddress, brokerDown, advertisedHostUnknown},
		[]*finding.Rule{tooFewBrokers, replicasNotInSync},
		[]*finding.Rule{partitionUnavailable, hangingTransaction, oldTransaction, stalledReassignment, clockSkew},
		[]*finding.Rule{editedConfiguration, start.OverriddenConfiguration, replicasDiffer},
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
	isConfigRejected := owner != nil && owner.Config.Value.Refusal != nil
	if isConfigRejected && f.File == owner.Settings().File {
		return firstRootCauseRank
	}
	return unlistedRank
}

// ownerOf returns the node to which the file of a finding belongs, or nil.
func (a causeAnalysis) ownerOf(f finding.Finding) *collect.Node {
	for _, n := range a.nodes {
		if n.Owns(f.File) {
			return n
		}
	}
	return nil
}

// Explains reports whether f repeats cause or follows from it.
func (a causeAnalysis) Explains(cause, f finding.Finding) bool {
	// Each finding of these rules is about a different value, ACL, change or set of
	// partitions, even if the findings share their place.
	isAboutOneItem := check.HasRule(f, blockingValue, rejectsClients, everyoneDenied, suspectChange,
		partitionUnavailable)
	if isAboutOneItem && cause.Rule == f.Rule {
		return cause.MessageWithEvidence() == f.MessageWithEvidence()
	}

	if isSameFault(cause, f) || a.haveSameConsequence(cause, f) {
		return true
	}

	// The problems of a quorum are grouped by the file or address through which they were found.
	if check.HasRule(cause, quorumRules...) && check.HasRule(f, quorumRules...) {
		return cause.File == f.File
	}
	return cause.Severity >= finding.Error && a.errorLeadsTo(cause, f)
}

// isSameFault reports whether two findings of one rule have the same text or the same line.
func isSameFault(x, y finding.Finding) bool {
	if x.Rule != y.Rule {
		return false
	}
	isOnSameLine := x.Place == y.Place && x.Line > 0
	return isOnSameLine || x.MessageWithEvidence() == y.MessageWithEvidence()
}

// haveSameConsequence reports whether two findings about one file or node have the same Why.
// It is false for findings of one rule with different fixes, because grouping would hide a fix.
func (a causeAnalysis) haveSameConsequence(x, y finding.Finding) bool {
	needsOwnFix := x.Rule == y.Rule && x.Fix.Text != y.Fix.Text
	if x.Why != y.Why || needsOwnFix {
		return false
	}
	return x.File == y.File || a.areOnSameNode(x, y)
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
		// Fixing the node's other problems first would let it start and erase records.
		return true
	case check.HasRule(cause, quorum.TwoLeaders):
		// Each leader considers the other side's brokers to be down. Correcting the voters on
		// one side without the advice of cause could lose the wrong side's metadata.
		isEffect := check.HasRule(f, brokerDown, replicasNotInSync, partitionUnavailable, notReady, nodeLog,
			tooFewBrokers)
		return inSameCluster && (isEffect || f.Key == start.VotersKey)
	case check.HasRule(cause, preflight.VotersChanged) && check.HasRule(f, start.StaleLeader):
		return inSameCluster
	case check.HasRule(cause, brokersLockedOut):
		isEffect := check.HasRule(f, start.NotAuthorized, nodeLog, notReady, brokerDown, replicasNotInSync,
			partitionUnavailable)
		return isEffect && inSameCluster
	case check.HasRule(cause, leaderUnreachable) && check.HasRule(f, replicasNotInSync):
		return inSameCluster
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
		return failedNode != nil && failedNode.Settings().IsController()
	case check.HasRule(f, replicasNotInSync):
		isLoginRefused := check.HasRule(cause, start.BrokerLoginRefused) && inSameCluster
		return onSameNode || isLoginRefused
	case check.HasRule(f, brokerUnregistered):
		return check.HasRule(cause, start.StaleLeader)
	case check.HasRule(f, partitionUnavailable):
		isNodeDown := failedNode != nil && failedNode.IsDown()
		isBrokerFailure := check.HasRule(cause, brokerDown) || isNodeDown
		lostItsBroker := isBrokerFailure && inSameCluster
		return check.HasRule(cause, start.StaleLeader) || lostItsBroker
	case check.HasRule(f, nodeStopped, advertisedAddress):
		return onSameNode
	case check.HasRule(f, nodeLog, notReady):
		isLeaderless := check.HasRule(cause, leaderlessRules...) && inSameCluster
		return onSameNode || isLeaderless
	case check.HasRule(f, brokerDown):
		isSameBroker := onSameNode && f.File == failedNode.Settings().File
		return isSameBroker || check.HasRule(cause, advertisedAddress, start.StaleLeader)
	default:
		return false
	}
}
