// This file is the part of checkBrokers that covers running brokers whose replicas are out
// of sync.

package nodes

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// throttleKey is the key of a finding that blames a leftover replication throttle.
const throttleKey = "follower.replication.throttled.rate"

// reportLaggingReplicas reports running brokers whose replicas do not catch up.
func reportLaggingReplicas(p *check.Pass, health *brokerHealth) {
	lagging := findLaggingReplicas(health.metadata, health.isDown)
	if len(lagging) == 0 {
		return
	}
	brokers := sliceutil.SortedKeys(lagging)
	reportUnreachableLeader(p, health, brokers)

	removeThrottle := leftoverThrottleCommand(health.metadata)
	if view := health.view; view != nil && (view.ReassignmentsFailure != nil || view.Filtered != nil) {
		removeThrottle = finding.Command{} // a reassignment that was not seen may need the throttle
	}
	var mayBeThrottled map[int32]bool
	if !removeThrottle.IsZero() {
		mayBeThrottled = findThrottledBrokers(health.metadata)
	}

	isBlocked := isReplicationBlocked(p)
	for _, id := range brokers {
		f := laggingBrokerFinding(id, p.PlaceOfNode(id, health.source), lagging[id], health)

		// Name the most likely cause, or else show the errors in the broker's server log.
		local := p.LocalNode(id)
		switch {
		case isBlocked: // another check reports the cause
		case mayBeThrottled[id]:
			f.Message += ", possibly due to a leftover throttle"
			f.Why = "A replication throttle is still set, although no reassignment is in progress."
			f.Key = throttleKey
			f.IsSymptom = false
			f.IsIndependent = true
			f.Fix = finding.Advice("Remove the replication throttle.").Run(removeThrottle)
		case local != nil && local.Facts.ServerLog != nil:
			logfindings.ReportErrors(p, local.Facts.ServerLog, local.Title())
		}
		p.Report(f)
	}
}

// laggingBrokerFinding describes a broker that is out of sync for some partitions. If any
// partitions reject requests until the broker has caught up, the finding is an error, and
// those partitions are marked as listed.
func laggingBrokerFinding(
	id int32, place finding.Place, lag *brokerLag, health *brokerHealth,
) finding.Finding {
	f := clusterrules.ReplicasNotInSync.At(place,
		"broker %d is running but is not in the ISR of %s", id, text.Count(lag.partitions.Len(), "partition"))
	f = f.WithEvidence("partitions: " + lag.partitions.String())
	f.NodeID = &id
	f.AddTopics(lag.topics...)

	blocked := sliceutil.Filter(health.affectedBy(id), func(partition impact.Partition) bool {
		blocksWrites := partition.Effect == impact.RefusesWrites && !slices.Contains(partition.InSync, id)
		blocksElection := partition.Effect == impact.Offline && slices.Contains(partition.WaitsFor, id)
		return blocksWrites || blocksElection
	})
	if len(blocked) > 0 {
		f = health.withListedPartitions(f, blocked)
		f.Severity = finding.Error
		f.Why = clusterrules.BrokerDown.Why
	}
	return f
}

// brokerLag describes the partitions whose ISR lacks a broker.
type brokerLag struct {
	partitions text.Sample
	topics     []string
}

// findLaggingReplicas returns, for each running broker, the partitions whose ISR lacks it.
func findLaggingReplicas(metadata *image.Image, isDown func(broker int32) bool) map[int32]*brokerLag {
	lagging := map[int32]*brokerLag{}
	for topic, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			if !infer.IsLagging(&partition, id) {
				continue
			}
			// Without a leader, a replica has nothing to catch up with. With ELR, the only replica
			// of an offline partition also leaves the ISR, although it cannot lag.
			if partition.Offline() && (!partition.IsCandidate(id) || len(partition.Replicas) == 1) {
				continue
			}

			lag := lagging[id]
			if lag == nil {
				if isDown(id) {
					continue
				}
				lag = &brokerLag{}
				lagging[id] = lag
			}
			lag.partitions.Add(func() string { return check.PartitionName(topic, &partition) })
			if len(lag.topics) == 0 || lag.topics[len(lag.topics)-1] != topic.Name {
				lag.topics = append(lag.topics, topic.Name)
			}
		}
	}
	return lagging
}

// findThrottledBrokers returns the brokers that are out of sync for a topic with throttled
// replicas. A throttle rate has no effect on other topics.
func findThrottledBrokers(metadata *image.Image) map[int32]bool {
	throttled := map[int32]bool{}
	for topic, partition := range metadata.Topics.Unsettled() {
		configs := facts.TopicConfigs(metadata, topic.Name)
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
// returns no command if there are none, or if a reassignment still needs them.
func leftoverThrottleCommand(metadata *image.Image) finding.Command {
	anyEntity := func(string) bool { return true }
	command := advice.DeleteBrokerConfigsCommand(metadata, anyEntity, "leader.replication.throttled.rate", throttleKey)
	if command.IsZero() {
		return finding.Command{}
	}

	for range metadata.Topics.Reassigning() {
		return finding.Command{}
	}
	return command
}
