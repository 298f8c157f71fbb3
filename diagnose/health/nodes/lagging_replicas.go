// This file is the part of checkBrokers that covers running brokers whose replicas are out
// of sync.

package nodes

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// throttleKey is the key of a finding that blames a leftover replication throttle.
const throttleKey = "follower.replication.throttled.rate"

// reportLaggingReplicas reports running brokers whose replicas do not catch up.
func reportLaggingReplicas(p *check.Pass, health *brokerHealth) {
	lagging, links := findLaggingReplicas(health.metadata, health.isDown)
	if len(lagging) == 0 {
		return
	}
	brokers := sliceutil.SortedKeys(lagging)
	reportUnreachableLeader(p, health, &links, brokers)

	removeThrottle := leftoverThrottleCommand(health.metadata)
	if view := health.view; view != nil && (view.ReassignmentsFailure != nil || view.Filtered != nil) {
		removeThrottle = finding.Command{} // a reassignment that was not seen may need the throttle
	}
	var mayBeThrottled map[int32]bool
	if !removeThrottle.IsZero() {
		mayBeThrottled = findThrottledBrokers(health.metadata)
	}

	isBlocked := isReplicationBlocked(p)
	hasOtherCause := isBlocked || len(mayBeThrottled) > 0 || slices.ContainsFunc(links.Leaders, health.isDown)
	if links.IsMutual() && !hasOtherCause {
		p.Report(brokenLinksFinding(p.PlaceOfNode(links.Common[0], health.source), &links, lagging, health))
		for _, id := range links.Followers {
			reportServerLogErrors(p, id)
		}
		brokers = sliceutil.Reject(brokers, func(id int32) bool { return slices.Contains(links.Followers, id) })
	}

	for _, id := range brokers {
		f := laggingBrokerFinding(id, p.PlaceOfNode(id, health.source), lagging[id], health)
		if len(links.Common) == 2 && slices.Contains(links.Followers, id) && !hasOtherCause {
			f.Fix = f.Fix.Thenf("Check the network between %s, because no other pair of brokers is out of sync.",
				text.Nodes("broker", links.Common))
		}

		// Name the most likely cause, or else show the errors in the broker's server log.
		switch {
		case isBlocked: // another check reports the cause
		case mayBeThrottled[id]:
			f.Message += ", possibly due to a leftover throttle"
			f.Why = "A replication throttle is still set, although no reassignment is in progress."
			f.Key = throttleKey
			f.IsSymptom = false
			f.IsIndependent = true
			f.Fix = finding.Advice("Remove the replication throttle.").Run(removeThrottle)
		default:
			reportServerLogErrors(p, id)
		}
		p.Report(f)
	}
}

// reportServerLogErrors reports the errors in the server log of a broker, if there is one.
func reportServerLogErrors(p *check.Pass, id int32) {
	if local := p.LocalNode(id); local != nil && local.Facts.ServerLog != nil {
		logfindings.ReportErrors(p, local.Facts.ServerLog, local.Title())
	}
}

// brokenLinksFinding describes brokers that are out of sync with each other in both directions. It names
// those that are part of every pair, because the others are in sync among themselves.
func brokenLinksFinding(
	place finding.Place, links *outage.BrokenLinks, lagging map[int32]*brokerLag, health *brokerHealth,
) finding.Finding {
	subject := text.Nodes("broker", links.Common)
	ends := subject
	if others := links.Others(); len(others) > 0 {
		subject += " and other brokers"
		ends += " and " + advice.NameNodes("broker", others)
	}

	f := clusterrules.ReplicasNotInSync.At(place, "%s are running but are not in each other's ISRs", subject)
	if len(links.Common) == 1 {
		f.NodeID = &links.Common[0]
		f = f.WithEvidence(fmt.Sprintf("broker %d is the leader or the follower of every replica that is out of sync",
			links.Common[0]))
	}
	for i, id := range links.Followers {
		f.AddTopics(lagging[id].topics...)
		if i < advice.MaxSeparateFixes || slices.Contains(links.Common, id) {
			f = f.WithEvidence(fmt.Sprintf("broker %d is not in the ISR of %s", id, &lagging[id].partitions))
		}
	}

	f.Fix = finding.Fixf("Unless a broker has just started, check the network between %s in both directions: "+
		"the firewall, name resolution and advertised.listeners.", ends).
		Thenf("Check the server log of %s for disk and authentication errors.", text.Nodes("broker", links.Common))
	return withBlockedPartitions(f, links.Followers, health)
}

// laggingBrokerFinding describes a broker that is out of sync for some partitions.
func laggingBrokerFinding(
	id int32, place finding.Place, lag *brokerLag, health *brokerHealth,
) finding.Finding {
	f := clusterrules.ReplicasNotInSync.At(place,
		"broker %d is running but is not in the ISR of %s", id, text.Count(lag.partitions.Len(), "partition"))
	f = f.WithEvidence("partitions: " + lag.partitions.String())
	f.NodeID = &id
	f.AddTopics(lag.topics...)
	return withBlockedPartitions(f, []int32{id}, health)
}

// withBlockedPartitions makes f an error if any partitions reject requests until one of brokers has caught
// up. It marks those partitions as listed.
func withBlockedPartitions(f finding.Finding, brokers []int32, health *brokerHealth) finding.Finding {
	var blocked []impact.Affected
	isIncluded := map[metadata.TopicPartition]bool{}
	for _, id := range brokers {
		for _, partition := range health.affected.onBroker(id) {
			details := health.affected.Details(partition)
			blocksWrites := partition.Effect == impact.RefusesWrites && !slices.Contains(details.InSync, id)
			blocksElection := partition.Effect == impact.Offline && slices.Contains(details.WaitsFor, id)
			if (blocksWrites || blocksElection) && !isIncluded[partition.TopicPartition()] {
				isIncluded[partition.TopicPartition()] = true
				health.affected.markListed(partition.TopicPartition())
				blocked = append(blocked, partition)
			}
		}
	}
	if len(blocked) > 0 {
		f = withPartitions(f, blocked)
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

// findLaggingReplicas returns, for each running broker, the partitions whose ISR lacks it. It also
// returns the pairs of those brokers and the partitions' leaders.
func findLaggingReplicas(
	metadata *image.Image, isDown func(broker int32) bool,
) (lagging map[int32]*brokerLag, links outage.BrokenLinks) {
	lagging = map[int32]*brokerLag{}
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

			// A replica on a failed disk is out of sync whatever the state of the network.
			broker := metadata.Brokers[id]
			if !partition.Offline() && (broker == nil || broker.HasOnlineReplica(&partition)) {
				links.Add(partition.Leader, id)
			}
			lag.partitions.Add(func() string { return check.PartitionName(topic, &partition) })
			if len(lag.topics) == 0 || lag.topics[len(lag.topics)-1] != topic.Name {
				lag.topics = append(lag.topics, topic.Name)
			}
		}
	}
	return lagging, links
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
