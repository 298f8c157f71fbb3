package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var brokerDown = finding.Register(finding.Rule{
	Slug:     "broker-down",
	Severity: finding.Warning,
	What:     "A broker is unreachable or fenced, so its replicas are unavailable.",
	Why: "Partitions without a leader are unavailable, and partitions below min.insync.replicas reject writes " +
		"with acks=all.",
	Fix: "Start the broker, or reassign its partitions to other brokers.",
})

var replicasNotInSync = finding.Register(finding.Rule{
	Slug:     "replicas-not-in-sync",
	Severity: finding.Warning,
	What:     "A broker is running, but some of its replicas are not catching up with their leaders.",
	Why:      "The partitions are under-replicated. If another broker stops, the partitions may reject writes.",
	Fix: "If the broker has just started, wait. Otherwise, check its server log for disk and " +
		"authentication errors.",
})

func init() {
	registerDiagnosis(check{
		subject: string(areaPartitions),
		rules:   []*finding.Rule{brokerUnregistered, partitionUnavailable, leaderUnreachable},
		cluster: checkBrokers,
	})
}

// brokerHealth holds what the checks of brokers and their partitions have in common.
type brokerHealth struct {
	metadata *image.Image
	source   finding.Place // where the metadata comes from

	// unreachable are the brokers that another check reports as not responding. The
	// controller may not have fenced them yet.
	unreachable map[int32]bool

	// affected are the partitions that are offline or at risk, the worst first.
	affected []impact.Partition
	// affectedByBroker indexes affected by the brokers of the replicas. It is nil until it is needed.
	affectedByBroker map[int32][]*impact.Partition
	// listed are the affected partitions that a finding has named.
	listed map[partitionID]bool

	// unavailableReplicas are the partitions of each broker that is fenced or not registered.
	unavailableReplicas map[int32][]string

	// throttled caches [brokerHealth.hasThrottledReplica]. It is nil until it is needed.
	throttled map[int32]bool
}

// affectedBy returns the affected partitions that have a replica on a broker.
func (h *brokerHealth) affectedBy(id int32) []impact.Partition {
	if h.affectedByBroker == nil {
		h.affectedByBroker = map[int32][]*impact.Partition{}
		for i := range h.affected {
			affected := &h.affected[i]
			partition, _ := h.metadata.Topics.ByName(affected.Topic).Partition(affected.Partition)
			for j, replica := range partition.Replicas {
				if !slices.Contains(partition.Replicas[:j], replica) {
					h.affectedByBroker[replica] = append(h.affectedByBroker[replica], affected)
				}
			}
		}
	}

	var partitions []impact.Partition
	for _, partition := range h.affectedByBroker[id] {
		partitions = append(partitions, *partition)
	}
	return partitions
}

// describe returns the evidence for some affected partitions, and marks them as listed.
func (h *brokerHealth) describe(partitions []impact.Partition) []string {
	for _, partition := range partitions {
		h.listed[idOf(partition)] = true
	}
	return describeEffects(partitions)
}

// isDown reports whether a broker is unregistered, fenced or unreachable.
func (h *brokerHealth) isDown(id int32) bool {
	broker := h.metadata.Brokers[id]
	return broker == nil || broker.Fenced || h.unreachable[id]
}

// checkBrokers reports the brokers that are down or lagging, and the partitions that are
// affected by them.
func checkBrokers(p *pass) {
	metadata, source := p.observedMetadata()
	if metadata == nil {
		if reason := p.cluster.StoredMetadata.Reason; reason.Cause != collect.NotCollected {
			p.skip(string(areaPartitions), reason.String())
		}
		return
	}

	// A broker that has just started catches up within moments, and so does an election.
	if isUnsettled(metadata) {
		metadata = p.settledMetadata(metadata)
	}

	health := &brokerHealth{
		metadata:            metadata,
		source:              source,
		unreachable:         map[int32]bool{},
		listed:              map[partitionID]bool{},
		unavailableReplicas: partitionsByBroker(metadata),
	}
	model := impact.Cluster{State: metadata, Defaults: map[string]string{}}
	for _, n := range p.givenNodes {
		model.Configure(n.Node)
		health.unreachable[n.NodeID] = n.facts.IsDown()
	}
	for _, broker := range p.cluster.Advertised.Value.Brokers {
		if p.stateOfAddress(broker) == addressBrokerDown {
			health.unreachable[broker.NodeID] = true
		}
	}

	health.affected = affectedPartitions(model)

	reportFailedDisks(p, health)
	reportUnregisteredBrokers(p, health)
	reportDownBrokers(p, health)
	reportLaggingReplicas(p, health)
	reportUnavailablePartitions(p, health)
	if f := disks.FindEndlessReassignments(metadata); f != nil {
		f.Place = source
		p.report(*f)
	}
	p.markChecked(areaPartitions)
}

// isUnsettled reports whether an unfenced broker has a replica that is out of sync or has no leader.
func isUnsettled(metadata *image.Image) bool {
	for _, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			broker := metadata.Brokers[id]
			isBehind := !slices.Contains(partition.ISR, id) && !slices.Contains(partition.Adding, id)
			if broker != nil && !broker.Fenced && (isBehind || partition.Offline()) {
				return true
			}
		}
	}
	return false
}

// reportFailedDisks reports running brokers whose failed disk has the last replica of a
// partition.
func reportFailedDisks(p *pass, health *brokerHealth) {
	for _, id := range slices.Sorted(maps.Keys(disks.BrokersWithFailedDisk(health.metadata))) {
		if health.isDown(id) {
			continue
		}
		if f := disks.FindLastReplicasOnFailedDisk(health.metadata.Brokers[id], health.metadata); f != nil {
			f.Place = p.placeOfNode(id, health.source)
			p.report(*f)
		}
	}
}

// reportDownBrokers reports the fenced brokers that no other check reports as unreachable.
func reportDownBrokers(p *pass, health *brokerHealth) {
	metadata := health.metadata
	hasLiveBroker := slices.ContainsFunc(slices.Collect(maps.Keys(metadata.Brokers)), func(id int32) bool {
		return !health.isDown(id)
	})

	for _, id := range slices.Sorted(maps.Keys(metadata.Brokers)) {
		if !metadata.Brokers[id].Fenced || health.unreachable[id] {
			continue
		}

		place := p.placeOfNode(id, health.source)
		f := downBrokerFinding(id, place, health)
		if hasLiveBroker && len(health.unavailableReplicas[id]) == 0 {
			f = brokerDown.At(place, "broker %d is fenced and has no replicas", id)
			f.Severity = finding.Info
			f.Why = "No partition is affected. Kafka keeps the registration of a broker that was removed."
			f.Fix = fmt.Sprintf("If broker %d was removed permanently, unregister it: %s",
				id, unregisterCommand(id, metadata))
		}
		f.NodeID = &id
		p.report(f)
	}
}

func unregisterCommand(id int32, metadata *image.Image) string {
	return fmt.Sprintf("kafka-cluster.sh unregister --bootstrap-server %s --id %d",
		disks.BootstrapServer(metadata, "--config"), id)
}

// adviceForLostBroker returns a clause that tells the operator how to remove a broker that
// is permanently lost.
func adviceForLostBroker(id int32, metadata *image.Image) string {
	advice := "reassign its partitions to other brokers."
	if metadata.Brokers[id] != nil {
		advice = "reassign its partitions, then run: " + unregisterCommand(id, metadata)
	}
	return cmp.Or(disks.LostBrokerAdvice(id, metadata), advice)
}

// downBrokerFinding describes a fenced broker. The finding is an error if a partition
// rejects requests or is at risk of losing records.
func downBrokerFinding(id int32, place finding.Place, health *brokerHealth) finding.Finding {
	metadata := health.metadata
	f := brokerDown.At(place, "broker %d is down", id)
	f.Why = fmt.Sprintf("Replicas on broker %d are unavailable, according to the metadata at offset %d (%s).",
		id, metadata.Provenance.Offset, image.FormatTime(metadata.Provenance.Timestamp))
	f.Fix = fmt.Sprintf("Start broker %d. If the broker is permanently lost, %s", id, adviceForLostBroker(id, metadata))

	affected := health.affectedBy(id)
	if len(affected) > 0 && affected[0].Effect > impact.LastCopy {
		f.Severity = finding.Error
	}
	return f.WithEvidence(health.describe(affected)...)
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
				names = append(names, fmt.Sprintf("%s-%d", partition.Topic, partition.Partition))
			}
		}
		if len(names) > 0 {
			count := text.Count(len(names), "partition")
			lines = append(lines, fmt.Sprintf("%s %s (%s)", count, row.description, text.JoinFirstTen(names)))
		}
	}
	return lines
}

// reportLaggingReplicas reports running brokers whose replicas do not catch up.
func reportLaggingReplicas(p *pass, health *brokerHealth) {
	metadata := health.metadata
	lagging := findLaggingReplicas(metadata, health.isDown)
	removeThrottle := leftoverThrottleCommand(metadata)
	rejectedLogin := p.findingOf(BrokerLoginRefused)
	reportUnreachableLeader(p, health, slices.Sorted(maps.Keys(lagging)))

	for _, id := range slices.Sorted(maps.Keys(lagging)) {
		f := replicasNotInSync.At(p.placeOfNode(id, health.source),
			"broker %d is running but is not in the ISR of %s", id, text.Count(lagging[id].Len(), "partition"))
		f = f.WithEvidence("partitions: " + lagging[id].String())
		f.Fix = fmt.Sprintf("If broker %d has just started, wait. Otherwise, check its server log for disk and "+
			"authentication errors.", id)

		f.NodeID = &id

		waiting := slices.DeleteFunc(health.affectedBy(id), func(partition impact.Partition) bool {
			blocksWrites := partition.Effect == impact.RefusesWrites && !slices.Contains(partition.InSync, id)
			blocksElection := partition.Effect == impact.Offline && slices.Contains(partition.WaitsFor, id)
			return !blocksWrites && !blocksElection
		})
		if len(waiting) > 0 {
			f = f.WithEvidence(health.describe(waiting)...)
			f.Severity = finding.Error
			f.Why = brokerDown.Why
		}

		hasOtherCause := rejectedLogin != nil || p.findingOf(brokersLockedOut) != nil || p.suspectFor(id) != nil
		switch n := p.localNode(id); {
		case removeThrottle != "" && !hasOtherCause && health.hasThrottledReplica(id):
			f.Why = "A possible cause is a replication throttle that is still set, although no reassignment is " +
				"in progress."
			f.Fix = "Remove the replication throttle: " + removeThrottle
		case rejectedLogin != nil:
			f.Place = rejectedLogin.Place
			f.Why = rejectedLogin.MessageWithEvidence()
			f.Fix = rejectedLogin.Fix
		case n != nil && n.facts.ServerLog != nil:
			reportLogErrors(p, nodeLog, n.facts.ServerLog, n.Title())
		}
		p.report(f)
	}
}

// findLaggingReplicas returns, for each running broker, the partitions whose ISR lacks it.
func findLaggingReplicas(metadata *image.Image, isDown func(broker int32) bool) map[int32]*text.Sample {
	lagging := map[int32]*text.Sample{}
	for topic, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			// A replica that a reassignment is adding is expected to lag.
			if slices.Contains(partition.ISR, id) || slices.Contains(partition.Adding, id) || isDown(id) {
				continue
			}
			// Without a leader, a replica has nothing to catch up with.
			if partition.Offline() && !slices.Contains(partition.Candidates(), id) {
				continue
			}

			if lagging[id] == nil {
				lagging[id] = &text.Sample{}
			}
			lagging[id].Add(func() string { return partitionName(topic, &partition) })
		}
	}
	return lagging
}

// hasThrottledReplica reports whether a broker is out of sync for a topic that lists throttled
// replicas. A throttle rate has no effect on other topics.
func (h *brokerHealth) hasThrottledReplica(id int32) bool {
	if h.throttled == nil {
		h.throttled = findThrottledBrokers(h.metadata)
	}
	return h.throttled[id]
}

// findThrottledBrokers returns the brokers that are out of sync for a topic with throttled
// replicas.
func findThrottledBrokers(metadata *image.Image) map[int32]bool {
	throttled := map[int32]bool{}
	for topic, partition := range metadata.Topics.Unsettled() {
		configs := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: topic.Name}]
		hasThrottle := configs["leader.replication.throttled.replicas"] != "" ||
			configs["follower.replication.throttled.replicas"] != ""
		if !hasThrottle {
			continue
		}
		for _, id := range partition.Replicas {
			if !slices.Contains(partition.ISR, id) {
				throttled[id] = true
			}
		}
	}
	return throttled
}

// leftoverThrottleCommand returns a command that removes the replication throttles. It
// returns "" if there are none, or if a reassignment still needs them.
func leftoverThrottleCommand(metadata *image.Image) string {
	anyEntity := func(string) bool { return true }
	command := deleteBrokerConfigsCommand(metadata, anyEntity,
		"leader.replication.throttled.rate", "follower.replication.throttled.rate")
	if command == "" {
		return ""
	}

	for _, partition := range metadata.Topics.Unsettled() {
		if partition.Reassigning() {
			return ""
		}
	}
	return command
}
