package nodes

import (
	"fmt"
	"slices"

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
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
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

	// affected are the partitions that are offline or at risk, the worst first.
	affected []impact.Partition
	// affectedByBroker indexes affected by the brokers of the replicas. It is nil until it is needed.
	affectedByBroker map[int32][]*impact.Partition
	// listed records the affected partitions that a finding has named, so that
	// reportUnavailablePartitions does not repeat them.
	listed map[metadata.TopicPartition]bool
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
		affected:    infer.PartitionsAtRisk(p),
		listed:      map[metadata.TopicPartition]bool{},
	}
}

// affectedBy returns the affected partitions that have a replica on a broker.
func (h *brokerHealth) affectedBy(id int32) []impact.Partition {
	if h.affectedByBroker == nil {
		h.affectedByBroker = indexByBroker(h.affected, h.metadata)
	}

	var partitions []impact.Partition
	for _, partition := range h.affectedByBroker[id] {
		partitions = append(partitions, *partition)
	}
	return partitions
}

// indexByBroker lists each partition under the brokers that have one of its replicas.
func indexByBroker(partitions []impact.Partition, metadata *image.Image) map[int32][]*impact.Partition {
	index := map[int32][]*impact.Partition{}
	for i := range partitions {
		affected := &partitions[i]

		// The partitions were derived from metadata, so the lookup succeeds.
		partition, _ := metadata.Topics.ByName(affected.Topic).Partition(affected.Partition)
		for j, broker := range partition.Replicas {
			isRepeated := slices.Contains(partition.Replicas[:j], broker)
			if !isRepeated {
				index[broker] = append(index[broker], affected)
			}
		}
	}
	return index
}

// withListedPartitions returns f with some affected partitions as its evidence and subject, and
// adds them to h.listed.
func (h *brokerHealth) withListedPartitions(f finding.Finding, partitions []impact.Partition) finding.Finding {
	h.markListed(partitions)
	f.AddTopics(topicsOf(partitions)...)
	return f.WithEvidence(describeEffects(partitions)...).WithEvidence(describeLostCoordinators(partitions)...)
}

func (h *brokerHealth) markListed(partitions []impact.Partition) {
	for _, partition := range partitions {
		h.listed[partition.TopicPartition()] = true
	}
}

// withEffectsOf lists the affected partitions of an unavailable broker in f, which becomes an error
// if clients are affected.
func (h *brokerHealth) withEffectsOf(f finding.Finding, id int32) finding.Finding {
	// The first partition has the worst effect.
	affected := h.affectedBy(id)
	if len(affected) > 0 && affected[0].Effect > impact.LastCopy {
		f.Severity = finding.Error
	}
	return h.withListedPartitions(f, affected)
}

// whyUnavailable returns the consequence of an unavailable broker, and the source of that claim.
func (h *brokerHealth) whyUnavailable() string {
	if h.view != nil {
		return fmt.Sprintf("The broker's replicas are unavailable, according to the broker at %s.", h.view.Server)
	}
	return fmt.Sprintf("The broker's replicas are unavailable, according to the metadata at offset %d (%s).",
		h.metadata.Provenance.Offset, text.FormatTime(h.metadata.Provenance.Timestamp))
}

// topicsOf returns the topic of each partition.
func topicsOf(partitions []impact.Partition) []string {
	return sliceutil.Map(partitions, func(partition impact.Partition) string { return partition.Topic })
}

// isDown reports whether a broker is unregistered or fenced, or is about to be fenced.
func (h *brokerHealth) isDown(id int32) bool {
	broker := h.metadata.Brokers[id]
	node := h.states.Node(id)
	hasLeft := node.State == nodestate.Down || node.State == nodestate.CutOff
	return broker == nil || broker.Fenced || hasLeft || node.IsLocallyDown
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

// effectDescriptions are sorted with the worst effect first.
var effectDescriptions = []struct {
	effect      impact.Effect
	description string
}{
	{effect: impact.Offline, description: "without a leader"},
	{effect: impact.LosesRecords, description: "at risk of losing records"},
	{effect: impact.RefusesWrites, description: "below min.insync.replicas"},
	{effect: impact.LastCopy, description: "with only 1 in-sync replica"},
}

// describeEffects returns one line for each effect that some of the partitions have.
func describeEffects(partitions []impact.Partition) []string {
	var lines []string
	for _, row := range effectDescriptions {
		var names []string
		for _, partition := range partitions {
			if partition.Effect == row.effect {
				names = append(names, partition.TopicPartition().String())
			}
		}
		if len(names) > 0 {
			count := text.Count(len(names), "partition")
			lines = append(lines, fmt.Sprintf("%s %s (%s)", count, row.description, text.JoinFirstTen(names)))
		}
	}
	return lines
}

// describeLostCoordinators names the clients that fail because an internal topic is offline. They may use
// only topics that are available.
func describeLostCoordinators(partitions []impact.Partition) []string {
	var lines []string
	for _, row := range []struct{ topic, effect string }{
		{coordinator.OffsetsTopic, "consumers cannot join their group or commit offsets"},
		{coordinator.TransactionsTopic, "producers cannot use transactions"},
	} {
		isOffline := func(p impact.Partition) bool { return p.Topic == row.topic && p.Effect == impact.Offline }
		if slices.ContainsFunc(partitions, isOffline) {
			lines = append(lines, fmt.Sprintf("%s if their partition of %s has no leader", row.effect, row.topic))
		}
	}
	return lines
}

// askControllerFix replaces advice that a broker's view of the metadata cannot justify.
func askControllerFix(health *brokerHealth) finding.Fix {
	if health.lacksLeader { // only the leader serves the metadata log
		return finding.Advice("Run this check again when the quorum has a leader.")
	}
	return finding.Advice("Get the next step from the metadata log.").Run(finding.QueryController)
}
