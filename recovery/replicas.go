package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Replicas describes how the seed (the recovered metadata log) treats lost replicas. Without
// these changes, Kafka would assume that all brokers are running, and would fence them one by
// one until the last is the only in-sync replica. If that broker returned with an empty disk,
// the other replicas would truncate to match.
type Replicas struct {
	// DeadBrokers are fenced by the seed. DeadDirectories are the IDs of the lost log directories
	// of other brokers.
	DeadBrokers     []int32  `json:"deadNodeIds"`
	DeadDirectories []string `json:"deadDirectoryIds"`
	// Changed counts the partitions whose ISR had a lost replica, and has only surviving
	// replicas in the seed.
	Changed int `json:"changedPartitionCount"`
	// Stale lists the partitions that have surviving replicas, none of which was in sync.
	Stale []StalePartition `json:"stalePartitions"`
	// Unclean lists the topics and brokers for which the seed disables unclean leader
	// election, as arguments of kafka-configs.sh.
	Unclean []string `json:"uncleanElections,omitempty"`
}

// StalePartition is a partition whose surviving replicas were not in sync.
type StalePartition struct {
	Partition string                   `json:"topicPartition"`
	InSync    []int32                  `json:"isr"`
	Surviving []int32                  `json:"survivingNodeIds"`
	Ends      []replicadiff.ReplicaEnd `json:"replicaEnds"` // the examined survivors, best first
	Leader    int32                    `json:"leader"`      // the new leader, or -1
}

// describeReplicas lists the lost replicas, and the partitions that lose all in-sync replicas.
func describeReplicas(result *reconcile.Result, state *image.Image, opts *Options) Replicas {
	// The lists are never nil, so that they are [] instead of null in JSON.
	replicas := Replicas{
		DeadBrokers:     []int32{},
		DeadDirectories: []string{},
		Changed:         result.ShrunkCount,
		Stale:           []StalePartition{},
	}

	for _, id := range sliceutil.SortedKeys(state.Brokers) {
		if slices.Contains(opts.Dead, id) {
			replicas.DeadBrokers = append(replicas.DeadBrokers, id)
			continue
		}
		for _, dir := range state.Brokers[id].Directories {
			if slices.Contains(opts.DeadDirectories, dir) {
				replicas.DeadDirectories = append(replicas.DeadDirectories, dir.String())
			}
		}
	}

	for partition := range result.Partitions() {
		if partition.IsUnclean() {
			replicas.Stale = append(replicas.Stale, describeStale(&partition, state))
		}
	}
	return replicas
}

// CountUndecided returns the number of partitions for which no leader can be chosen without more disks.
func (r *Replicas) CountUndecided() int {
	return len(sliceutil.Filter(r.Stale, func(stale StalePartition) bool { return stale.Leader == image.NoLeader }))
}

// describeStale returns the report entry for a partition whose surviving replicas were
// not in sync.
func describeStale(partition *reconcile.Partition, state *image.Image) StalePartition {
	old, _ := state.Topics.ByID(partition.TopicID).Partition(partition.ID) // a stale partition is in state
	stale := StalePartition{
		Partition: partition.Name(),
		InSync:    old.InSync(),
		Surviving: partition.Survivors,
		Ends:      []replicadiff.ReplicaEnd{},
		Leader:    image.NoLeader,
	}
	for _, end := range partition.Ranking {
		stale.Ends = append(stale.Ends, replicadiff.ReplicaEnd{
			Broker:      end.BrokerID,
			LeaderEpoch: end.LeaderEpoch,
			EndOffset:   end.EndOffset,
		})
	}
	if inSync := partition.InSync(); len(inSync) > 0 {
		stale.Leader = inSync[0]
	}
	return stale
}

// listISRs returns the value of [Plan.InSync].
func listISRs(state *image.Image) map[string]ISRList {
	byTopic := make(map[string]ISRList, state.Topics.Len())
	var isrs [][]int32
	for id := range state.Topics.IDs() {
		topic := state.Topics.ByID(id)
		isrs = isrs[:0]
		for partition := range topic.Partitions() {
			if partition.ISR == nil {
				partition.ISR = []int32{} // an empty JSON list, not null
			}
			isrs = append(isrs, partition.ISR)
		}
		byTopic[topic.Name] = newISRList(isrs)
	}
	return byTopic
}
