// This file keeps track of the partitions that are offline or at risk, and describes them in findings.

package nodes

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// affectedPartitions are the partitions that are offline or at risk. It records which of them a finding
// has listed, so that reportUnavailablePartitions does not repeat them.
type affectedPartitions struct {
	*impact.Damage

	// byBroker has the indexes in Partitions by the brokers of the replicas. It is nil until it is needed.
	byBroker map[int32][]int32

	listed        map[metadata.TopicPartition]bool
	listedBrokers map[int32]bool // all of their partitions count as listed
}

func newAffectedPartitions(damage *impact.Damage) *affectedPartitions {
	return &affectedPartitions{
		Damage:        damage,
		listed:        map[metadata.TopicPartition]bool{},
		listedBrokers: map[int32]bool{},
	}
}

// onBroker returns the partitions that have a replica on a broker, the worst first.
func (a *affectedPartitions) onBroker(id int32) []impact.Affected {
	if a.byBroker == nil {
		a.byBroker = indexByBroker(a.Partitions)
	}
	partitions := make([]impact.Affected, 0, len(a.byBroker[id]))
	for _, i := range a.byBroker[id] {
		partitions = append(partitions, a.Partitions[i])
	}
	return partitions
}

// indexByBroker lists the index of each partition under the brokers that have one of its replicas.
func indexByBroker(partitions []impact.Affected) map[int32][]int32 {
	index := map[int32][]int32{}
	for i, affected := range partitions {
		replicas := affected.State().Replicas
		for j, broker := range replicas {
			isRepeated := slices.Contains(replicas[:j], broker)
			if !isRepeated {
				index[broker] = append(index[broker], int32(i))
			}
		}
	}
	return index
}

// markListed records that a finding lists a partition.
func (a *affectedPartitions) markListed(partition metadata.TopicPartition) {
	a.listed[partition] = true
}

// markBrokerListed records that a finding lists all partitions on a broker.
func (a *affectedPartitions) markBrokerListed(id int32) { a.listedBrokers[id] = true }

// listBroker is like onBroker, and marks the partitions as listed.
func (a *affectedPartitions) listBroker(id int32) []impact.Affected {
	a.markBrokerListed(id)
	return a.onBroker(id)
}

// isListed reports whether a finding lists a partition.
func (a *affectedPartitions) isListed(partition impact.Affected) bool {
	isListedBroker := func(id int32) bool { return a.listedBrokers[id] }
	return slices.ContainsFunc(partition.State().Replicas, isListedBroker) || a.listed[partition.TopicPartition()]
}

// withPartitions returns f with some affected partitions as its evidence and subject.
func withPartitions(f finding.Finding, partitions []impact.Affected) finding.Finding {
	f.AddTopics(topicsOf(partitions)...)
	return f.WithEvidence(describeEffects(partitions)...).WithEvidence(describeLostCoordinators(partitions)...)
}

// topicsOf returns the topics of the partitions. A name can occur more than once.
func topicsOf(partitions []impact.Affected) []string {
	var names []string
	for i, partition := range partitions {
		if i == 0 || partition.Topic != partitions[i-1].Topic {
			names = append(names, partition.Topic.Name)
		}
	}
	return names
}

func listPartitions(partitions []impact.Affected) string {
	var names text.Sample
	for _, partition := range partitions {
		names.Add(func() string { return partition.TopicPartition().String() })
	}
	return "affected: " + names.String()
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
func describeEffects(partitions []impact.Affected) []string {
	var lines []string
	for _, row := range effectDescriptions {
		var names text.Sample
		for _, partition := range partitions {
			if partition.Effect == row.effect {
				names.Add(func() string { return partition.TopicPartition().String() })
			}
		}
		if names.Len() > 0 {
			count := text.Count(names.Len(), "partition")
			lines = append(lines, fmt.Sprintf("%s %s (%s)", count, row.description, names.String()))
		}
	}
	return lines
}

// describeLostCoordinators names the clients that fail because an internal topic is offline. They may use
// only topics that are available.
func describeLostCoordinators(partitions []impact.Affected) []string {
	var lines []string
	for _, row := range []struct{ topic, effect string }{
		{coordinator.OffsetsTopic, "consumers cannot join their group or commit offsets"},
		{coordinator.TransactionsTopic, "producers cannot use transactions"},
	} {
		isOffline := func(p impact.Affected) bool { return p.Effect == impact.Offline && p.Topic.Name == row.topic }
		if slices.ContainsFunc(partitions, isOffline) {
			lines = append(lines, fmt.Sprintf("%s if their partition of %s has no leader", row.effect, row.topic))
		}
	}
	return lines
}
