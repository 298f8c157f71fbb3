// This file reports the unclean elections, which lose records although every node is healthy afterward.

package history

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/infer"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var uncleanElection = finding.Register(finding.Rule{
	Slug:     "out-of-sync-replica-elected",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "In the last hour, Kafka elected a partition leader that may have lacked records. Either " +
		"unclean.leader.election.enable is true for the topic in the running cluster, or Kafka elected the last " +
		"known leader of a replicated partition after an unclean shutdown.",
	Why: "Acknowledged records that the new leader lacked are lost, and consumers may have reset their offsets.",
	Fix: "Unless availability matters more than the records, set unclean.leader.election.enable=false for the " +
		"topic.\nSee the timeline for the partitions, and for why their in-sync replicas were unavailable.",
})

// UncleanElectionsCheck reports the unclean elections of the last hour that no operator has requested.
var UncleanElectionsCheck = &check.Check{
	Subject: "the unclean elections",
	Rules:   []*finding.Rule{uncleanElection},
	Needs:   facts.KindRecentChanges,
	Wants:   facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkUncleanElections,
}

func checkUncleanElections(p *check.Pass) {
	metadata, source := infer.LastKnownMetadata(p)
	if metadata == nil {
		return
	}
	now := infer.PresentTime(p)
	changes := withoutDeletedTopics(p.Cluster.Recent.Value.Changes, metadata)
	electsLastKnownLeader := func(change timeline.Change) bool { return change.ElectsLastKnownLeader }

	// The only replica of a partition is elected in this way after every crash, and truncates no other log.
	elections := electionTimes(sliceutil.Filter(changes, electsLastKnownLeader), now)
	replicated := sliceutil.Filter(sliceutil.SortedKeys(elections), func(topic string) bool {
		return hasReplicatedPartition(metadata.Topics.ByName(topic))
	})
	if len(replicated) > 0 {
		f := uncleanElection.At(source, "the last known leader of topic %s was elected uncleanly", replicated[0])
		f.Why = "The broker had shut down uncleanly. If it lost unflushed records or a disk, the other replicas " +
			"delete those records too, so acknowledged records may have been lost."
		f.Fix = finding.Advice("If a broker with another replica is still stopped, back up its partition directories.",
			"Search the server logs of the other brokers for \"Truncating\" to see which offsets were deleted.",
			"Have the producers send any deleted records again.").See("cluster-crash")
		p.Report(withOtherTopics(withRepetition(f, elections[replicated[0]]), replicated))
	}

	// Files show neither the brokers' defaults nor the present setting.
	if !p.Cluster.LiveMetadata.Known() {
		return
	}
	var static facts.StaticConfigs
	if slices.Contains(infer.RunningValues(p, facts.Unclean), "true") {
		static.AddDefaults(map[string]string{facts.Unclean: "true"})
	}
	configs := facts.NewConfigResolver(metadata, static)

	// Without the setting, an operator has requested any other election and knows about the loss.
	elections = electionTimes(sliceutil.Reject(changes, electsLastKnownLeader), now)
	automatic := sliceutil.Filter(sliceutil.SortedKeys(elections), func(topic string) bool {
		isAllowed, _ := configs.AllowsUncleanElection(topic)
		return isAllowed
	})
	if len(automatic) > 0 {
		f := uncleanElection.At(source, "an out-of-sync replica of topic %s was elected leader", automatic[0])
		f.Key = facts.Unclean
		p.Report(withOtherTopics(withRepetition(f, elections[automatic[0]]), automatic))
	}
}

// hasReplicatedPartition reports whether a topic, which may be nil, has a partition with several replicas.
func hasReplicatedPartition(topic *image.Topic) bool {
	if topic == nil {
		return false
	}
	for partition := range topic.Partitions() {
		if len(partition.Replicas) > 1 {
			return true
		}
	}
	return false
}

// electionTimes returns, by topic, the unclean elections within timeline.FaultPeriod before now.
func electionTimes(changes []timeline.Change, now image.Timestamp) map[string]series {
	byTopic := map[string]series{}
	for _, change := range changes {
		if change.Kind != timeline.LeaderUnclean || infer.TimeBetween(change.Time, now) > timeline.FaultPeriod {
			continue
		}
		for _, topic := range change.Topics {
			byTopic[topic] = append(byTopic[topic], timeline.Interruption{Time: change.Time, Kind: change.Kind})
		}
	}
	return byTopic
}

// withRepetition completes the headline of f with when or how often its event happened.
func withRepetition(f finding.Finding, events series) finding.Finding {
	last := events[len(events)-1].Time
	if events.period() == 0 {
		f.Message += " at " + last.String()
		return f
	}
	f.Message += fmt.Sprintf(" %d times in %s", len(events), events.period())
	return f.WithEvidence("the last time was at " + last.String())
}

// withOtherTopics makes topics the subject of f, whose headline names the first of them.
func withOtherTopics(f finding.Finding, topics []string) finding.Finding {
	f.AddTopics(topics...)
	if len(topics) == 1 {
		return f
	}
	return f.WithEvidence("other affected topics: " + text.JoinFirstTen(topics[1:]))
}

// withoutDeletedTopics returns a copy of changes, which must be in log order, in which only a deletion
// lists a topic that has since been deleted. A change names a topic, but applies to the topic that had
// the name at that time.
func withoutDeletedTopics(changes []timeline.Change, metadata *image.Image) []timeline.Change {
	deletedLater := map[string]bool{}
	isDeleted := func(topic string) bool { return deletedLater[topic] || metadata.Topics.ByName(topic) == nil }

	result := slices.Clone(changes)
	for i, change := range slices.Backward(changes) {
		if change.Kind != timeline.TopicDeleted {
			result[i].Topics = sliceutil.Reject(change.Topics, isDeleted)
			continue
		}
		for _, topic := range change.Topics {
			deletedLater[topic] = true
		}
	}
	return result
}
