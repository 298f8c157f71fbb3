package nodes

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// BrokersCheck reports the brokers that run but do not serve or lag, and the affected partitions.
var BrokersCheck = &check.Check{
	Subject: string(check.AreaPartitions),
	Rules: []*finding.Rule{
		BrokerBehind, BrokerUnregistered, clusterrules.PartitionUnavailable,
		clusterrules.LeaderUnreachable,
	},
	Metadata: check.ObservedMetadata,
	Cluster:  checkBrokers,
}

// brokerHealth is the state of the brokers and partitions, for checkBrokers and checkDownNodes.
type brokerHealth struct {
	metadata *image.Image
	source   finding.Place       // where the metadata comes from
	advice   replicadiff.Cluster // builds the fixes that change partitions

	view *facts.BrokerView // nil unless metadata comes from a broker

	states      nodestate.Table
	lacksLeader bool // the quorum was queried, and no leader responded

	affected *affectedPartitions
}

// examineBrokers finds the affected partitions. It returns nil if no metadata shows the state of the brokers.
func examineBrokers(p *check.Pass) *brokerHealth {
	// The metadata on a pod's volume is outdated if the quorum has failed. If it has not, the running
	// cluster reports the same problems.
	state, source := p.ObservedMetadata()
	if state == nil || p.Cluster.StoredMetadata.Known() && len(p.Cluster.AllPods()) > 0 {
		return nil
	}

	// A broker that has just started catches up within moments, and an election ends as
	// quickly. Metadata that was read after a pause shows only the lasting problems.
	if p.Cluster.SecondLook != nil || isUnsettled(state) || infer.NodeStates(p).IsInTransition {
		state = p.SettledMetadata(state)
	}
	return &brokerHealth{
		metadata:    state,
		source:      source,
		advice:      p.AdviceBasis(state, !p.Cluster.StoredMetadata.Known()),
		view:        p.Cluster.BrokerView,
		states:      infer.NodeStates(p),
		lacksLeader: p.Cluster.LeaderQuery() == nil && infer.HasLeaderlessQuery(p.Cluster),
		affected:    newAffectedPartitions(infer.PartitionsAtRisk(p)),
	}
}

// withEffectsOf lists the affected partitions of an unavailable broker in f, which becomes an error
// if clients are affected.
func (h *brokerHealth) withEffectsOf(f finding.Finding, id int32) finding.Finding {
	// The first partition has the worst effect.
	affected := h.affected.listBroker(id)
	if len(affected) > 0 && affected[0].Effect > impact.LastCopy {
		f.Severity = finding.Error
	}
	return withPartitions(f, affected)
}

// whyUnavailable returns the consequence of an unavailable broker, and the source of that claim.
func (h *brokerHealth) whyUnavailable() string {
	if h.view != nil {
		return fmt.Sprintf("The broker's replicas are unavailable, according to the broker at %s.", h.view.Server)
	}
	return fmt.Sprintf("The broker's replicas are unavailable, according to the metadata at offset %d (%s).",
		h.metadata.Provenance.Offset, text.FormatTime(h.metadata.Provenance.Timestamp))
}

// isDown reports whether a broker is unregistered or fenced, or is about to be fenced.
func (h *brokerHealth) isDown(id int32) bool {
	if broker := h.metadata.Brokers[id]; broker == nil || broker.Fenced {
		return true
	}
	node := h.states.Node(id)
	hasLeft := node.State == nodestate.Down || node.State == nodestate.CutOff
	return hasLeft || node.IsLocallyDown
}

func checkBrokers(p *check.Pass) {
	health := examineBrokers(p)
	if health == nil {
		return
	}

	// The order matters: reportUnavailablePartitions omits the partitions that the findings
	// about brokers have already listed.
	reportFailedDisks(p, health)
	reportUnregisteredBrokers(p, health)
	reportBrokerStates(p, health)
	reportLaggingReplicas(p, health)
	reportUnavailablePartitions(p, health)
	if f := health.advice.FindEndlessReassignments(); f != nil {
		f.Place = health.source
		p.Report(*f)
	}
	p.MarkChecked(check.AreaPartitions)
}

// isUnsettled reports whether an unfenced broker has a replica that is out of sync or has no leader.
func isUnsettled(metadata *image.Image) bool {
	for _, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			broker := metadata.Brokers[id]
			if broker == nil || broker.Fenced {
				continue
			}
			if infer.IsLagging(&partition, id) || partition.Offline() {
				return true
			}
		}
	}
	return false
}

// reportFailedDisks reports running brokers whose failed disk has the last replica of a
// partition.
func reportFailedDisks(p *check.Pass, health *brokerHealth) {
	for _, id := range sliceutil.SortedKeys(replicadiff.BrokersWithFailedDisk(health.metadata)) {
		if health.isDown(id) {
			continue
		}
		if f := health.advice.FindLastReplicasOnFailedDisk(health.metadata.Brokers[id]); f != nil {
			f.Place = p.PlaceOfNode(id, health.source)
			p.Report(*f)
		}
	}
}

// unregisterFix returns the step that removes the registration of a broker without replicas.
func unregisterFix(id int32, health *brokerHealth) finding.Fix {
	if health.view != nil {
		return askControllerFix(health)
	}

	unregister := replicadiff.BrokerConnection(health.metadata).UnregisterBroker(id)
	return finding.Fixf("Unregister broker %d.", id).Run(unregister).
		Risky(risky.UnregisterBroker, risky.Observed{
			risky.AssignmentsAreCurrent: health.advice.IsLive,
			risky.BrokerHasNoReplicas:   !health.metadata.Topics.HasReplicaOn(id),
		})
}

// adviceForLostBroker returns the steps that remove a broker that is permanently lost.
func adviceForLostBroker(id int32, health *brokerHealth) finding.Fix {
	if health.view != nil {
		return askControllerFix(health)
	}
	return health.advice.LostBrokerAdvice(id).
		Or(finding.Advice("Reassign its partitions, then run 'kraftctl doctor' again."))
}

// askControllerFix replaces advice that a broker's view of the metadata cannot justify.
func askControllerFix(health *brokerHealth) finding.Fix {
	if health.lacksLeader { // only the leader serves the metadata log
		return finding.Advice("Run this check again when the quorum has a leader.")
	}
	return finding.Advice("Get the next step from the metadata log.").Run(finding.QueryController)
}
