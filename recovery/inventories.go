package recovery

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// An inventory lists the log directories of one surviving broker, and the replicas in them.
// Reconciling decides the new state of the partitions from the inventories and the metadata.

// directoriesOf returns the log directories in all inventories.
func directoriesOf(inventories []reconcile.Inventory) []*facts.Directory {
	var dirs []*facts.Directory
	for _, inventory := range inventories {
		dirs = append(dirs, inventory.Directories...)
	}
	return dirs
}

// hasInventory reports whether any log directory of a broker was passed.
func hasInventory(inventories []reconcile.Inventory, brokerID int32) bool {
	return slices.ContainsFunc(inventories, func(i reconcile.Inventory) bool { return i.BrokerID == brokerID })
}

// checkInventories refuses a directory that cannot be read or may belong to another cluster.
// Its replicas would otherwise be overlooked, or be adopted into the wrong cluster. origin is
// where clusterID comes from, as in "the metadata logs belong". If clusterID is nil, any cluster
// is accepted.
func checkInventories(inventories []reconcile.Inventory, clusterID *string, origin string) error {
	for _, dir := range directoriesOf(inventories) {
		if err := replicadiff.CheckComparable(dir); err != nil {
			return err
		}

		// A missing ID counts as an empty ID, so that it does not match every cluster.
		own := dir.Meta.Value.ClusterID
		if identity.Compare(identity.Owner{ClusterID: &own}, identity.Owner{ClusterID: clusterID}).IsOtherCluster {
			return usageError("pass only log directories of the cluster that you are recovering",
				"log directory %q belongs to cluster %s, but %s to cluster %s", dir.Path, own, origin, *clusterID)
		}
	}
	return nil
}

// reconcileInput returns the input for deciding the new state of the partitions.
func reconcileInput(e *evidence, seedNode int32, loss Loss) *reconcile.Input {
	in := &reconcile.Input{
		Metadata:           e.state,
		MetadataIsComplete: loss.Safe,
		TieredTopics:       e.opts.TieredTopics,
		RetainsAllRecords:  newRetentionCheck(e),
		LastToLeaveISR:     e.lastToLeaveISR,
		Inventories:        e.opts.Inventories,
		ExpectedBrokers:    brokersWithOnlyStaleBackups(&e.opts),
		DeadNodes:          e.opts.Dead,
		DeadDirectories:    e.opts.DeadDirectories,
		DeadControllers:    sliceutil.Filter(e.opts.Dead, e.wasOnlyController),
		FindDeletedTopics: func(unknown map[clusterid.ID]bool) (map[clusterid.ID]bool, error) {
			return findDeletedTopics(unknown, e.source, e.logs.Ranked)
		},
	}

	// The recovery restarts every controller, and with it the broker of a combined node.
	for _, id := range sliceutil.SortedKeys(e.state.Brokers) {
		if slices.Contains(rolesOf(e, id, seedNode, nil), RoleController) {
			in.RestartingBrokers = append(in.RestartingBrokers, id)
		}
	}
	return in
}

// wasOnlyController reports whether a node held no replicas, according to all inputs.
func (e *evidence) wasOnlyController(id int32) bool {
	isLostInRebuild := e.opts.rebuild != nil && slices.Contains(e.opts.rebuild.LostBrokers, id)
	isBroker := e.state.Brokers[id] != nil || hasInventory(e.opts.Inventories, id) || e.opts.Configs[id].Roles.Broker
	return !isBroker && !isLostInRebuild
}

// examineInventories compares each log directory with the metadata, and returns one result
// per directory. A result lists as endangered only the replicas that still do not match
// after the reconciliation. Kafka will mark those replicas as stray.
//
// If a retention setting may be outdated, it also plans the retention. One function does both, so that
// the replicas are loaded only once.
func examineInventories(
	e *evidence, reconciled *reconcile.Result, mayBeOutdated bool,
) ([]replicadiff.Comparison, Retention, error) {
	comparisons := []replicadiff.Comparison{}
	planner := newRetentionPlanner(e, reconciled)
	for _, inventory := range e.opts.Inventories {
		// Only the replicas of one broker are in memory at a time.
		var dirs []*facts.Directory
		for _, dir := range inventory.Directories {
			loaded, err := dir.Load()
			if err != nil {
				return nil, Retention{}, err
			}
			dirs = append(dirs, loaded)
		}

		index := facts.NewReplicaIndex(dirs)
		for _, dir := range dirs {
			comparison, err := replicadiff.Compare(dir, e.state, index)
			if err != nil {
				return nil, Retention{}, err
			}

			comparison.Endangered = stillEndangered(&comparison, reconciled)
			addSuperseded(&comparison, dir, reconciled)
			comparisons = append(comparisons, comparison)
		}
		if mayBeOutdated && !inventory.Running {
			planner.checkStoppedBroker(inventory.BrokerID, dirs)
		}
	}

	if !mayBeOutdated {
		return comparisons, Retention{}, nil
	}
	return comparisons, planner.finish(), nil
}

// stillEndangered returns the endangered replicas of comparison that the reconciliation does
// not save.
func stillEndangered(comparison *replicadiff.Comparison, result *reconcile.Result) []replicadiff.Endangered {
	// If the metadata is old, nearly all replicas are dropped here. A new list releases
	// their memory.
	remaining := []replicadiff.Endangered{}
	for _, replica := range comparison.Endangered {
		if replica.Danger == replicadiff.InTwoDirectories || !isRecovered(result, &replica, comparison.NodeID) {
			remaining = append(remaining, replica)
		}
	}
	return remaining
}

// addSuperseded lists the replicas with the older ID of a recreated topic as endangered, even if they
// match the source log.
func addSuperseded(comparison *replicadiff.Comparison, dir *facts.Directory, result *reconcile.Result) {
	for _, topic := range result.Recreations {
		comparison.Endangered = slices.DeleteFunc(comparison.Endangered, func(listed replicadiff.Endangered) bool {
			return listed.TopicID == topic.OldID && listed.Danger != replicadiff.InTwoDirectories
		})
		for replica := range dir.Contents.Value.Replicas.All() {
			if replica.Topic == topic.Topic && replica.TopicID.String() == topic.OldID {
				comparison.Endangered = append(comparison.Endangered, replicadiff.Endangered{
					Partition:        strings.Clone(replica.Name),
					Danger:           replicadiff.OtherTopicID,
					TopicID:          topic.OldID,
					ExpectedTopicID:  topic.TopicID,
					Replicas:         []int32{},
					LeaderEpoch:      -1,
					KnownLeaderEpoch: -1,
				})
			}
		}
	}
}

// isRecovered reports whether the recovered metadata assigns a replica to its broker.
func isRecovered(result *reconcile.Result, replica *replicadiff.Endangered, brokerID int32) bool {
	topic, number, isValid := splitPartitionName(replica.Partition)
	if !isValid {
		return false
	}
	partition, exists := result.Partition(topic, number)
	if !exists {
		return false
	}
	if partition.TopicID.String() != replica.TopicID {
		return false // another topic has the same name
	}
	return slices.Contains(partition.Replicas, brokerID)
}
