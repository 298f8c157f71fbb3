package nodes

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// BrokerUnregistered is the rule for a broker that has replicas but no registration.
var BrokerUnregistered = finding.Register(finding.Rule{
	Slug:     "broker-unregistered",
	Severity: finding.Error,
	Impact:   finding.Outage,
	Causes:   finding.Causes{InCluster: []*finding.Rule{clusterrules.StaleLeader}},
	What:     "A broker was unregistered from the cluster, but it still has replicas assigned to it.",
	Why: "The replicas of an unregistered broker stay out of sync. " +
		"The broker does not register again until it restarts.",
	Fix: "Restart the broker.\n" + clusterrules.LostBrokerFix,
})

// countUnderReplicated returns the number of under-replicated partitions that have a replica on a broker.
func countUnderReplicated(metadata *image.Image, broker int32) int {
	count := 0
	for _, partition := range metadata.Topics.WithReplicaOn(func(id int32) bool { return id == broker }) {
		if partition.UnderReplicated() {
			count++
		}
	}
	return count
}

// isBrokerRunning reports whether a broker is known to be running. It uses the result of querying the
// node on this machine if there is one, and otherwise whether the quorum leader has heard from it.
func isBrokerRunning(p *check.Pass, id int32) bool {
	if n := p.LocalNode(id); n != nil && n.Facts.Readiness.Known() {
		return n.IsBroker() && !n.Facts.IsDown()
	}

	// A voter fetches the metadata log whether or not it has the broker role.
	node := infer.NodeStates(p).Node(id)
	return node.Fetches && !node.IsVoter
}

// reportUnregisteredBrokers reports the brokers that have replicas, but no registration.
func reportUnregisteredBrokers(p *check.Pass, health *brokerHealth) {
	isUnregistered := func(id int32) bool { return health.metadata.Brokers[id] == nil }
	assigned := map[int32][]string{} // the names of the partitions, by broker
	for topic, partition := range health.metadata.Topics.WithReplicaOn(isUnregistered) {
		for _, id := range partition.Replicas {
			if isUnregistered(id) {
				assigned[id] = append(assigned[id], check.PartitionName(topic, &partition))
			}
		}
	}

	for _, id := range sliceutil.SortedKeys(assigned) {
		f := unregisteredBrokerFinding(p, health, id)
		f.NodeID = &id
		f = f.WithEvidence(fmt.Sprintf("broker %d is assigned replicas of %s (%s)",
			id, text.Count(len(assigned[id]), "partition"), text.JoinFirstTen(assigned[id])))
		p.Report(withPartitions(f, health.affected.listBroker(id)))
	}
}

// unregisteredBrokerFinding describes a running or stopped broker without a registration.
func unregisteredBrokerFinding(p *check.Pass, health *brokerHealth, id int32) finding.Finding {
	place := p.PlaceOfNode(id, health.source)
	if isBrokerRunning(p, id) {
		f := BrokerUnregistered.At(place, "broker %d is running but is not registered", id)
		f.Fix = finding.Fixf("Restart broker %d, so that it registers again. You may have to kill the process: the "+
			"controlled shutdown will hang, because the controller rejects the broker's heartbeats.", id).
			Does(finding.Restart(id))
		return f
	}

	f := BrokerUnregistered.At(place, "broker %d has replicas but is not registered", id)
	f.Fix = finding.Fixf("Start or restart broker %d.", id).Does(finding.Restart(id)).
		Casef("If the broker is permanently lost").Then(adviceForLostBroker(id, health))
	return f
}

// reportUnavailablePartitions reports the partitions that reject reads or writes, unless
// the finding about a broker has already listed them.
func reportUnavailablePartitions(p *check.Pass, health *brokerHealth) {
	reportPendingElections(p, health)

	var offline, belowMinISR, tooSmall []impact.Affected
	for _, partition := range health.affected.Partitions {
		if health.affected.isListed(partition) {
			continue
		}
		switch partition.Effect {
		case impact.Offline:
			offline = append(offline, partition)
		case impact.RefusesWrites:
			if health.affected.Details(partition).MinISR > len(partition.State().Replicas) {
				tooSmall = append(tooSmall, partition)
			} else {
				belowMinISR = append(belowMinISR, partition)
			}
		}
	}

	if len(offline) > 0 {
		p.Report(offlinePartitionsFinding(health, offline))
	}
	if len(belowMinISR) > 0 {
		f := clusterrules.PartitionUnavailable.At(health.source, "too few in-sync replicas for %s",
			text.Count(len(belowMinISR), "partition"))
		f.Why = "Writes with acks=all fail with NOT_ENOUGH_REPLICAS."
		f.AddTopics(topicsOf(belowMinISR)...)
		p.Report(f.WithEvidence(listPartitions(belowMinISR)))
	}
	if len(tooSmall) > 0 {
		f := clusterrules.PartitionUnavailable.At(health.source, "%s is greater than the replication factor of %s",
			facts.MinISR, text.Count(len(tooSmall), "partition"))
		f.IsSymptom = false
		f.Why = "Before Kafka 3.7, writes with acks=all then fail with NOT_ENOUGH_REPLICAS."
		f.Fix = finding.Fixf("Lower %s for the affected topics, or add replicas.", facts.MinISR)
		f.AddTopics(topicsOf(tooSmall)...)
		p.Report(f.WithEvidence(listPartitions(tooSmall)))
	}
}

// reportPendingElections reports the partitions that lack only an election, and marks them as listed.
func reportPendingElections(p *check.Pass, health *brokerHealth) {
	if health.view != nil {
		return // a broker's view does not show whether the replica's log directory works
	}
	pending := health.advice.AwaitingElection()
	if len(pending) == 0 {
		return
	}

	f := clusterrules.PartitionUnavailable.At(health.source,
		"a leader election is pending for %s whose broker is unfenced",
		text.Count(len(pending), "partition"))
	f.IsSymptom = false
	f.Why = "If a disk was replaced, Kafka elects the new, empty replica only at the next preferred leader election."
	f.Fix = health.advice.PreferredElectionFix(pending)
	for _, partition := range pending {
		f.AddTopics(partition.Topic)
		health.affected.markListed(metadata.TopicPartition{Topic: partition.Topic, Partition: partition.Partition})
	}
	p.Report(f.WithEvidence("affected: " + text.JoinFirstTen(text.Strings(pending))))
}

// offlinePartitionsFinding reports partitions without a leader. It recommends an unclean
// election only for those that starting a broker cannot bring back.
func offlinePartitionsFinding(health *brokerHealth, offline []impact.Affected) finding.Finding {
	election := health.advice.UncleanElectionFix()
	withCandidates, withoutCandidates, candidates := splitByCandidates(offline)

	f := clusterrules.PartitionUnavailable.At(health.source, "no leader for %s", text.Count(len(offline), "partition"))
	f.Why = "Clients cannot read from or write to a partition without a leader."
	f.AddTopics(topicsOf(offline)...)
	f = f.WithEvidence(listPartitions(offline))
	if len(withCandidates) > 0 {
		f = f.WithEvidence(fmt.Sprintf("the last in-sync replicas of %s were on %s",
			text.JoinFirstTen(withCandidates), text.Nodes("broker", candidates)))
	}

	repair := finding.Advice("Start or repair the brokers that had the last in-sync replicas.").
		Does(finding.Start(candidates...))
	switch {
	case health.view != nil:
		f.Fix = repair.Casef("If that is not possible").Then(askControllerFix(health))
	case election.IsEmpty():
		f.Fix = repair
	case len(withCandidates) > 0:
		// The command also covers the partitions that other findings have listed.
		others := "other partitions"
		if len(withoutCandidates) > 0 {
			others = text.JoinFirstTen(withoutCandidates)
			f = f.WithEvidence("no replica of " + others + " is known to have all acknowledged records")
		}
		f.Fix = finding.Casef("For %s", text.JoinFirstTen(withCandidates)).
			Thenf("Start or repair %s.", text.Nodes("broker", candidates)).Does(finding.Start(candidates...)).
			Casef("For %s, only an unclean leader election can restore a leader", others).Then(election)
	default:
		f = f.WithEvidence("no replica is known to have all acknowledged records, so Kafka does not elect a leader")
		f.Fix = election
		f.Why += " Only an unclean leader election can restore a leader."
	}
	return f
}

// splitByCandidates returns the names of the partitions with and without a replica that Kafka
// can elect cleanly, and the sorted IDs of the brokers that have those replicas.
func splitByCandidates(offline []impact.Affected) (with, without []string, candidates []int32) {
	for _, listed := range offline {
		name := listed.TopicPartition().String()
		partition := listed.State()
		if brokers := partition.Candidates(); len(brokers) > 0 {
			with = append(with, name)
			candidates = append(candidates, brokers...)
		} else {
			without = append(without, name)
		}
	}
	slices.Sort(candidates)
	return with, without, slices.Compact(candidates)
}
