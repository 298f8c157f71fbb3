package recovery

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Clients describes what the coordinators' topics on the stopped brokers show about the effect of a
// recovery on producers and consumers.
type Clients struct {
	// GroupsAhead are the positions beyond the new end of a partition. Once producers have written
	// past such a position, it is valid again, and most consumers skip the new records before it.
	GroupsAhead []kafka.GroupOffset `json:"groupsAhead,omitempty"`

	// HasUnreadGroups is true if records are lost, and GroupsAhead may be incomplete.
	HasUnreadGroups bool `json:"unreadGroups,omitempty"`

	Features []UsedFeature `json:"features,omitempty"`
}

// newestCoordinatorLogs returns the most up-to-date replica of each partition of the coordinators'
// topics, by TOPIC-PARTITION.
func newestCoordinatorLogs(inventories []reconcile.Inventory) map[string]*facts.CoordinatorLog {
	newest := map[string]*facts.CoordinatorLog{}
	for _, dir := range directoriesOf(inventories) {
		for _, log := range dir.Contents.Value.CoordinatorLogs {
			best := newest[log.Name]
			if best == nil ||
				cmp.Or(cmp.Compare(log.LastEpoch, best.LastEpoch), cmp.Compare(log.EndOffset, best.EndOffset)) > 0 {
				newest[log.Name] = &log
			}
		}
	}
	return newest
}

// describeClients compares the positions of the groups with the new ends of the partitions.
func describeClients(data *TopicData, inventories []reconcile.Inventory, features []UsedFeature) Clients {
	logs := newestCoordinatorLogs(inventories)
	clients := Clients{Features: features, HasUnreadGroups: data.RequiresLossConsent() && hasUnreadGroups(data, logs)}
	if len(logs) == 0 {
		return clients
	}

	// Share groups identify their topics by ID.
	namesByID := map[string]string{}
	if data.TopicIDs[coordinator.ShareStateTopic] != "" {
		for name, id := range data.TopicIDs {
			namesByID[id] = name
		}
	}

	ends := data.NewEnds()
	for _, log := range logs {
		for position := range log.Positions {
			offset := kafka.GroupOffset{
				Group:     position.Group,
				IsShare:   position.Topic == "",
				Topic:     position.Topic,
				Partition: position.Partition,
				Offset:    position.Offset,
			}
			if offset.IsShare {
				offset.Topic = namesByID[position.TopicID.String()]
			}
			if end, isKnown := ends.Find(offset.TopicPartition()); isKnown && offset.Offset > end {
				offset.EndOffset = end
				clients.GroupsAhead = append(clients.GroupsAhead, offset)
			}
		}
	}

	// The hash covers the order, and a group can be in two logs if partitions were added to the topic.
	slices.SortFunc(clients.GroupsAhead, func(a, b kafka.GroupOffset) int {
		return cmp.Or(a.Compare(b), cmp.Compare(a.Offset, b.Offset))
	})
	return clients
}

// hasUnreadGroups reports whether offsets may survive that are not in logs.
func hasUnreadGroups(data *TopicData, logs map[string]*facts.CoordinatorLog) bool {
	if data.TopicIDs[coordinator.OffsetsTopic] == "" {
		return false
	}
	for name := range (reconcile.Ends{
		coordinator.OffsetsTopic:    data.Ends[coordinator.OffsetsTopic],
		coordinator.ShareStateTopic: data.Ends[coordinator.ShareStateTopic],
	}).All() {
		if logs[name] == nil || !logs[name].IsComplete {
			return true
		}
	}
	return !data.HasOnlyStoppedBrokers()
}

// HasOnlyStoppedBrokers reports whether no broker was running or unseen during the planning.
func (d *TopicData) HasOnlyStoppedBrokers() bool {
	return len(d.RunningBrokers)+len(d.UnseenBrokers) == 0
}

// NewEnds holds the offsets at which the partitions continue after a recovery.
type NewEnds struct {
	onDisks   reconcile.Ends
	isEmptied map[string]bool // by TOPIC-PARTITION
}

// NewEnds returns where the partitions will end after the recovery.
func (d *TopicData) NewEnds() NewEnds {
	ends := NewEnds{onDisks: d.Ends, isEmptied: map[string]bool{}}
	for _, loss := range d.Losses {
		// If every survivor was examined, a partition lacks an end only because its replicas are empty.
		if d.HasOnlyStoppedBrokers() || loss.Cause == reconcile.NoReplica {
			for _, name := range loss.Partitions {
				ends.isEmptied[name] = true
			}
		}
	}
	return ends
}

// Find returns the end offset of a partition.
func (e NewEnds) Find(partition metadata.TopicPartition) (offset int64, isKnown bool) {
	if end, exists := e.onDisks.Find(partition.Topic, partition.Partition); exists {
		return end.Position().EndOffset, true
	}
	return 0, len(e.isEmptied) > 0 && e.isEmptied[partition.String()]
}

// RequiresClientRestart reports whether clients may remember a state that the cluster has lost.
func (p *Plan) RequiresClientRestart() bool {
	return p.TopicData.RequiresLossConsent() || len(p.Clients.GroupsAhead) > 0
}

// MayRestoreCredentials reports whether the recovered metadata may predate a revocation.
func (p *Plan) MayRestoreCredentials() bool {
	if p.Rebuild != nil || len(p.Strays) > 0 {
		return false // such a plan has no metadata from before the loss
	}
	return !p.Loss.Safe || p.TopicData.MetadataLoss == reconcile.Certain
}

// WhyRestartClients is the sentence that explains [Plan.RequiresClientRestart].
const WhyRestartClients = "Some clients fail permanently or stop reading after a partition has lost records."
