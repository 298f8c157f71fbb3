// This file is the part of checkLastReplicas for topics that allow unclean elections.
//
// Kafka gives a partition of such a topic to any running replica once no in-sync replica is left. If that
// replica is on a new disk, the other replicas truncate their logs to nothing when they return (seen on 4.4.0).

package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// electionConfigs returns the resolver that tells which topics allow unclean elections. The default comes
// from the file of whichever controller leads, so it counts if any node has it. It also counts if the
// active controller has failed to report its value.
func electionConfigs(p *check.Pass) topicconfig.Resolver {
	leader := p.Cluster.LeaderElectsUncleanly
	isEnabledInFile := slices.ContainsFunc(p.GivenNodes, func(n *check.Node) bool { return n.Bool(facts.Unclean) })

	var static topicconfig.StaticConfigs
	if isEnabledInFile || leader.Value || leader.Reason.IsFailure() {
		static.AddDefaults(map[string]string{facts.Unclean: "true"})
	}
	return topicconfig.NewResolver(p.Metadata, static)
}

// mayWinUncleanElection reports whether a broker has lost its replica of a replicated partition, and could
// still become its leader because the topic allows unclean elections.
func mayWinUncleanElection(
	p *check.Pass, n *check.Node, configs *topicconfig.Resolver, topic *image.Topic, partition *image.Partition,
) bool {
	if hasRunningLeader(p, n, partition) || len(partition.Replicas) < 2 {
		return false
	}
	isAllowed, _ := configs.AllowsUncleanElection(topic.Name)
	return isAllowed && hasLostReplica(p, n, topic, partition)
}

// hasRunningLeader reports whether there is evidence that a partition's leader is running.
func hasRunningLeader(p *check.Pass, n *check.Node, partition *image.Partition) bool {
	if p.MetadataSource != check.FromLiveCluster {
		return false // a log on a disk shows only who was the leader
	}
	if partition.Offline() {
		return false
	}
	if partition.Leader == n.NodeID {
		return true // the risk notFencedYet covers this case
	}
	// A leader that has crashed stays in the metadata until it is fenced.
	return !slices.Contains(p.Cluster.SilentBrokers, partition.Leader)
}

// risksUncleanElection reports whether [mayWinUncleanElection] is true for any partition of a broker.
func risksUncleanElection(p *check.Pass, n *check.Node) bool {
	configs := electionConfigs(p)
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		if mayWinUncleanElection(p, n, &configs, topic, &partition) {
			return true
		}
	}
	return false
}

// hasLostReplica reports whether records that the broker had flushed are gone, with or without their disk.
func hasLostReplica(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) bool {
	gap := findRecordGap(p, n, topic, partition)
	return gap == diskLost || gap == recordsLost
}

// noteUnknownElectionDefault says so if the active controller would not report its default, and a partition
// that the broker has lost has no running leader.
func noteUnknownElectionDefault(p *check.Pass, n *check.Node) {
	leader := p.Cluster.LeaderElectsUncleanly
	if leader.Known() || leader.Reason.Cause == facts.NotCollected || leader.Reason.IsFailure() {
		return
	}
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		needsElection := !hasRunningLeader(p, n, &partition) && len(partition.Replicas) > 1
		if needsElection && hasLostReplica(p, n, topic, &partition) {
			p.SkipUnknown("whether the controllers' files allow unclean elections", leader.Reason)
			return
		}
	}
}

// uncleanElectionHazard describes the partitions with the risk winsUncleanElection.
func uncleanElectionHazard(p *check.Pass, n *check.Node, names []string) check.Hazard {
	f := replicadiff.LastReplica.At(finding.Place{File: n.File},
		"%s has lost its records but could win an unclean election for %s",
		n.Title(), text.Count(len(names), "partition")).
		WithEvidence("partitions without a running leader: " + text.JoinFirstTen(names))
	if reason := p.Cluster.LeaderElectsUncleanly.Reason; reason.IsFailure() {
		f = f.WithEvidence("cannot read the active controller's " + facts.Unclean + ": " + reason.Message)
	}
	f.Why = "With " + facts.Unclean + "=true, Kafka elects the first replica that starts, even if it is empty. " +
		"The other replicas then delete their records."

	isPeer := map[int32]bool{}
	for _, name := range names {
		_, partition := lookUpPartition(p, name)
		preferred := slices.DeleteFunc(partition.Candidates(), func(id int32) bool { return id == n.NodeID })
		if len(preferred) == 0 {
			preferred = partition.Replicas
		}
		for _, id := range preferred {
			isPeer[id] = true
		}
	}
	delete(isPeer, n.NodeID)

	f.Fix = keepRecordsFix(n, withWayOut(p, n, startPeersFix(sliceutil.SortedKeys(isPeer))))
	return check.Hazard{Finding: noteRemoteData(p, f, names), Remedy: check.WaitOrOverride, Affected: names}
}
