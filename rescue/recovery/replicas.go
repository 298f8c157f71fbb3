package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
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
	// Stopped are the partitions whose new leader left the ISR only because its broker was
	// shutting down.
	Stopped []string `json:"stoppedPartitions"`
	// Stale lists the partitions that have surviving replicas, none of which was in sync.
	Stale []StalePartition `json:"stalePartitions"`
	Lost  []string         `json:"lostPartitions"` // the partitions without a surviving replica
	// Unclean lists the topics and brokers for which the seed disables unclean leader
	// election, as arguments of kafka-configs.sh.
	Unclean []string `json:"uncleanElections,omitempty"`
}

// StalePartition is a partition whose surviving replicas were not in sync.
type StalePartition struct {
	Partition string             `json:"topicPartition"`
	InSync    []int32            `json:"isr"`
	Surviving []int32            `json:"survivingNodeIds"`
	Ends      []disks.ReplicaEnd `json:"replicaEnds"` // the examined survivors, best first
	Leader    int32              `json:"leader"`      // the new leader, or -1
}

// TopicData describes what the brokers' disks showed, and what the recovery does about it.
// It is zero in a plan for a new cluster (--cluster-id), and in plans from older versions.
type TopicData struct {
	// MetadataLoss reports whether committed metadata changes are lost, and RecordLoss whether
	// topic records are.
	MetadataLoss reconcile.Level `json:"metadataLoss"`
	RecordLoss   reconcile.Level `json:"recordLoss"`

	Losses    []reconcile.Loss     `json:"recordLosses,omitempty"`
	Adoptions []reconcile.Adoption `json:"adoptions,omitempty"` // topics added from the brokers' disks

	// OutdatedCount is the number of partitions that have a later leader epoch on disk than
	// in the source log.
	OutdatedCount int `json:"outdatedPartitionCount,omitempty"`

	// StoppedBrokers and RunningBrokers have an inventory. UnseenBrokers survive and may hold
	// replicas, but at least one of their log directories was not examined.
	StoppedBrokers []int32 `json:"stoppedNodeIds,omitempty"`
	RunningBrokers []int32 `json:"runningNodeIds,omitempty"`
	UnseenBrokers  []int32 `json:"unseenNodeIds,omitempty"`
	// LeadingBrokers hold a replica that can become leader.
	LeadingBrokers []int32 `json:"leadingNodeIds,omitempty"`

	// Ends has the end of each partition's best replica, if that is on a stopped broker, and
	// the brokers that can become the partition's leader.
	Ends reconcile.Ends `json:"partitionEnds,omitempty"`
	// TopicIDs maps the name of each topic in the recovered metadata to its ID.
	TopicIDs map[string]string `json:"topicIdsByName,omitempty"`
}

// RequiresLossConsent reports whether applying the plan requires --accept-data-loss.
func (d *TopicData) RequiresLossConsent() bool {
	return slices.ContainsFunc(d.Losses, func(loss reconcile.Loss) bool { return loss.Cause.RequiresConsent() })
}

// endOf returns the entry of Ends for TOPIC-PARTITION, if there is one.
func (d *TopicData) endOf(name string) (reconcile.PartitionEnd, bool) {
	topic, number, isValid := splitPartitionName(name)
	if !isValid {
		return reconcile.PartitionEnd{}, false
	}
	return d.Ends.Find(topic, number)
}

// undecided returns the partitions for which no leader can be chosen, or nil.
func (d *TopicData) undecided() *reconcile.Loss {
	for i := range d.Losses {
		if d.Losses[i].Cause == reconcile.Undecided {
			return &d.Losses[i]
		}
	}
	return nil
}

// directoriesOf returns the log directories in all inventories.
func directoriesOf(inventories []reconcile.Inventory) []*collect.Directory {
	var dirs []*collect.Directory
	for _, inventory := range inventories {
		dirs = append(dirs, inventory.Directories...)
	}
	return dirs
}

// checkInventories refuses a directory that cannot be read or belongs to another cluster.
// Its replicas would otherwise be overlooked, or be adopted into the wrong cluster.
func checkInventories(inventories []reconcile.Inventory, clusterID string) error {
	for _, dir := range directoriesOf(inventories) {
		if err := disks.CheckComparable(dir); err != nil {
			return err
		}
		if own := dir.Meta.Value.ClusterID; clusterID != "" && own != clusterID {
			return usageError("pass only log directories of the cluster that you are recovering",
				"log directory %q belongs to cluster %s, but the metadata logs belong to cluster %s",
				dir.Path, own, clusterID)
		}
	}
	return nil
}

// reconcileInput returns the input for deciding the new state of the partitions.
func reconcileInput(e *evidence, seedNode int32, loss Loss, deleted map[clusterid.ID]bool) *reconcile.Input {
	in := &reconcile.Input{
		Metadata:           e.state,
		MetadataIsComplete: loss.Safe,
		DeletedTopics:      deleted,
		LastToLeaveISR:     e.lastToLeaveISR,
		Inventories:        e.opts.Inventories,
		DeadNodes:          e.opts.Dead,
		DeadDirectories:    e.opts.DeadDirectories,
	}
	if e.opts.isClone() {
		return in
	}

	for _, id := range sliceutil.SortedKeys(e.state.Brokers) {
		if slices.Contains(rolesOf(e, id, seedNode, nil), roleController) {
			in.RestartingBrokers = append(in.RestartingBrokers, id)
		}
	}
	return in
}

// describeTopicData summarizes a reconciliation. logLoss is what comparing the metadata logs
// has shown.
func describeTopicData(result *reconcile.Result, inventories []reconcile.Inventory, logLoss *Loss) TopicData {
	data := TopicData{
		MetadataLoss:   metadataLossLevel(result, logLoss),
		RecordLoss:     reconcile.LevelOf(result.Losses),
		Losses:         result.Losses,
		Adoptions:      result.Adoptions,
		OutdatedCount:  result.OutdatedCount,
		UnseenBrokers:  result.UnseenBrokers,
		LeadingBrokers: result.LeadingBrokers,
		Ends:           result.Ends(),
		TopicIDs:       result.TopicIDs(),
	}

	for _, inventory := range inventories {
		if inventory.Running {
			data.RunningBrokers = union(data.RunningBrokers, []int32{inventory.BrokerID})
		} else {
			data.StoppedBrokers = union(data.StoppedBrokers, []int32{inventory.BrokerID})
		}
	}
	return data
}

// metadataLossLevel returns whether committed metadata is lost, according to the brokers'
// disks (result) and to the comparison of the metadata logs (logLoss).
func metadataLossLevel(result *reconcile.Result, logLoss *Loss) reconcile.Level {
	// Brokers act only on committed metadata, so newer replicas prove that some is missing.
	hasNewerReplicas := len(result.Adoptions) > 0 || result.OutdatedCount > 0

	isCommittedAtRisk := logLoss.From >= 0 && logLoss.From < logLoss.CertainEnd
	skipsCommitted := isCommittedAtRisk && logLoss.Kept < logLoss.CertainEnd

	switch {
	case hasNewerReplicas || skipsCommitted:
		return reconcile.Certain
	case logLoss.Safe:
		return reconcile.None
	default:
		return reconcile.Possible
	}
}

// describeReplicas lists the lost replicas, and the partitions that lose all in-sync replicas.
func describeReplicas(result *reconcile.Result, state *image.Image, opts *Options) Replicas {
	replicas := Replicas{
		DeadBrokers:     []int32{},
		DeadDirectories: []string{},
		Changed:         result.ShrunkCount,
		Stopped:         []string{},
		Stale:           []StalePartition{},
		Lost:            []string{},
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

	// Iterating over result.Partitions takes seconds in a large cluster, so skip it if there
	// is nothing to list.
	listed := []reconcile.Cause{
		reconcile.NoReplica, reconcile.LeftISRAtShutdown, reconcile.OutOfSync, reconcile.Undecided,
	}
	isListed := func(loss reconcile.Loss) bool { return slices.Contains(listed, loss.Cause) }
	if !slices.ContainsFunc(result.Losses, isListed) {
		return replicas
	}

	for partition := range result.Partitions() {
		switch partition.Loss {
		case reconcile.NoReplica:
			replicas.Lost = append(replicas.Lost, partition.Name())
		case reconcile.LeftISRAtShutdown:
			replicas.Stopped = append(replicas.Stopped, partition.Name())
		case reconcile.OutOfSync, reconcile.Undecided:
			replicas.Stale = append(replicas.Stale, describeStale(&partition, state))
		}
	}
	return replicas
}

// describeStale returns the report entry for a partition whose surviving replicas were
// not in sync.
func describeStale(partition *reconcile.Partition, state *image.Image) StalePartition {
	old, _ := state.Topics.ByID(partition.TopicID).Partition(partition.ID) // a stale partition is in state
	stale := StalePartition{
		Partition: partition.Name(),
		InSync:    old.InSync(),
		Surviving: partition.Survivors,
		Ends:      []disks.ReplicaEnd{},
		Leader:    image.NoLeader,
	}
	for _, end := range partition.Ranking {
		stale.Ends = append(stale.Ends, disks.ReplicaEnd{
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

// compareDirectories returns the replicas that do not match the recovered metadata, although
// it has been reconciled with the disks. Kafka will mark them as stray.
func compareDirectories(
	inventories []reconcile.Inventory, state *image.Image, result *reconcile.Result,
) ([]disks.Comparison, error) {
	comparisons := []disks.Comparison{}
	for _, inventory := range inventories {
		// Only the replicas of one broker are in memory at a time.
		var dirs []*collect.Directory
		for _, dir := range inventory.Directories {
			loaded, err := dir.Load()
			if err != nil {
				return nil, err
			}
			dirs = append(dirs, loaded)
		}

		for _, dir := range dirs {
			comparison, err := disks.Compare(dir, state, dirs...)
			if err != nil {
				return nil, err
			}

			comparison.Endangered = stillEndangered(&comparison, result)
			comparisons = append(comparisons, comparison)
		}
	}
	return comparisons, nil
}

// stillEndangered returns the endangered replicas of comparison that the reconciliation does
// not save.
func stillEndangered(comparison *disks.Comparison, result *reconcile.Result) []disks.Endangered {
	// If the metadata is old, nearly all replicas are dropped here. A new list releases
	// their memory.
	remaining := []disks.Endangered{}
	for _, replica := range comparison.Endangered {
		if replica.Danger == disks.InTwoDirectories || !isRecovered(result, &replica, comparison.NodeID) {
			remaining = append(remaining, replica)
		}
	}
	return remaining
}

// isRecovered reports whether the recovered metadata assigns a replica to its broker.
func isRecovered(result *reconcile.Result, replica *disks.Endangered, brokerID int32) bool {
	topic, number, isValid := splitPartitionName(replica.Partition)
	if !isValid {
		return false
	}
	partition, exists := result.Partition(topic, number)
	return exists && partition.TopicID.String() == replica.TopicID && slices.Contains(partition.Replicas, brokerID)
}

// listISRs returns the value of [Plan.InSync].
func listISRs(state *image.Image) map[string]ISRList {
	byTopic := map[string]ISRList{}
	for id := range state.Topics.IDs() {
		topic := state.Topics.ByID(id)
		isrs := make([][]int32, 0, topic.Len())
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
