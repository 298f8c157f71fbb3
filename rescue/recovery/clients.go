package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// Clients describes what the coordinators' topics on the stopped brokers show about the effect of a
// recovery on producers and consumers.
type Clients struct {
	// GroupsAhead are the positions beyond the new end of a partition. Once producers have written
	// past such a position, it is valid again, and most consumers skip the new records before it.
	GroupsAhead []remote.GroupOffset `json:"groupsAhead,omitempty"`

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

	ends := data.newEnds()
	for _, log := range logs {
		for position := range log.Positions {
			offset := remote.GroupOffset{
				Group:     position.Group,
				IsShare:   position.Topic == "",
				Topic:     position.Topic,
				Partition: position.Partition,
				Offset:    position.Offset,
			}
			if offset.IsShare {
				offset.Topic = namesByID[position.TopicID.String()]
			}
			if end, isKnown := ends.find(offset.TopicPartition()); isKnown && offset.Offset > end {
				offset.EndOffset = end
				clients.GroupsAhead = append(clients.GroupsAhead, offset)
			}
		}
	}

	// The hash covers the order, and a group can be in two logs if partitions were added to the topic.
	slices.SortFunc(clients.GroupsAhead, func(a, b remote.GroupOffset) int {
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
	return !data.hasOnlyStoppedBrokers()
}

func (d *TopicData) hasOnlyStoppedBrokers() bool {
	return len(d.RunningBrokers)+len(d.UnseenBrokers) == 0
}

// newEnds holds the offsets at which the partitions continue after a recovery.
type newEnds struct {
	onDisks   reconcile.Ends
	isEmptied map[string]bool // by TOPIC-PARTITION
}

func (d *TopicData) newEnds() newEnds {
	ends := newEnds{onDisks: d.Ends, isEmptied: map[string]bool{}}
	for _, loss := range d.Losses {
		// If every survivor was examined, a partition lacks an end only because its replicas are empty.
		if d.hasOnlyStoppedBrokers() || loss.Cause == reconcile.NoReplica {
			for _, name := range loss.Partitions {
				ends.isEmptied[name] = true
			}
		}
	}
	return ends
}

func (e newEnds) find(partition metadata.TopicPartition) (offset int64, isKnown bool) {
	if end, exists := e.onDisks.Find(partition.Topic, partition.Partition); exists {
		return end.Position().EndOffset, true
	}
	return 0, len(e.isEmptied) > 0 && e.isEmptied[partition.String()]
}

// requiresClientRestart reports whether clients may remember a state that the cluster has lost.
func (p *Plan) requiresClientRestart() bool {
	return p.TopicData.RequiresLossConsent() || len(p.Clients.GroupsAhead) > 0
}

// mayRestoreCredentials reports whether the recovered metadata may predate a revocation.
func (p *Plan) mayRestoreCredentials() bool {
	return p.Rebuild == nil && (!p.Loss.Safe || p.TopicData.MetadataLoss == reconcile.Certain)
}

const whyRestartClients = "Some clients fail permanently or stop reading after a partition has lost records."

// maxListedGroups bounds the positions in the text of a plan. The JSON report lists all of them.
const maxListedGroups = 10

// writeClients writes the section on producers and consumers, if the recovery affects them.
func (w *planWriter) writeClients(p *Plan) {
	var items sentences
	if ahead := p.Clients.GroupsAhead; len(ahead) > 0 {
		items = append(items, describeGroupsAhead(ahead))
	}
	if p.Clients.HasUnreadGroups {
		items.addf("Not all committed offsets could be read. Consumer groups that are beyond the new end of a " +
			"partition will skip new records. Keep the producers stopped until 'kraftctl recover verify' has listed " +
			"those groups.")
	}
	if p.requiresClientRestart() {
		items.addf("Restart all clients after the recovery. " + whyRestartClients)
	}
	items = append(items, describeFeatures(p)...)
	if p.mayRestoreCredentials() {
		items.addf("Passwords, delegation tokens and ACLs that were revoked after the source log ends will work again.")
	}
	w.writeList("Clients", items)
}

// describeGroupsAhead returns a list item with the groups and the commands that reset them.
func describeGroupsAhead(ahead []remote.GroupOffset) string {
	listed := ahead[:min(maxListedGroups, len(ahead))]

	lines := []string{"These groups would skip NEW records. Reset them after the brokers start, with their " +
		"consumers stopped, and before producers resume:"}
	for _, offset := range listed {
		lines = append(lines, "# "+disks.DescribeGroupAhead(offset))
	}
	for _, command := range disks.ResetGroups(listed, []string{"--bootstrap-server", "HOST:PORT"}).Commands() {
		lines = append(lines, command.String())
	}
	if more := len(ahead) - len(listed); more > 0 {
		lines = append(lines, fmt.Sprintf("# 'kraftctl recover verify' also prints the commands for %s",
			text.Count(more, "more offset")))
	}
	return strings.Join(lines, "\n    ")
}
