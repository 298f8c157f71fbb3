package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// clusterRules returns the rules that concern the whole cluster or compare several nodes.
func clusterRules() []rule {
	return []rule{
		{newFinding: releaseCannotMigrateRule.At, check: checkKafkaVersion, stages: untilFinalised, blocks: true},
		{newFinding: bornInKRaftRule.At, check: checkCreatedInKRaft, stages: []Stage{None}, blocks: true},
		{newFinding: metadataVersionTooLowRule.At, check: checkMetadataVersion, stages: beforeTransfer, blocks: true},
		{newFinding: validate.ClusterIDDiffers.Finding, check: checkClusterIDs, stages: untilFinalised, blocks: true},
		{newFinding: nodeIDTakenRule.At, check: checkNodeIDConflicts, stages: untilFinalised, blocks: true},
		{newFinding: zookeeperDiffersRule.At, check: checkZooKeeperConnect, stages: untilFinalised, blocks: true},
		{newFinding: copyUnfinishedRule.At, check: checkUnfinishedTransfer, stages: []Stage{PreMigration}},
		{newFinding: replicasOnUnknownBrokerRule.At, check: checkUnregisteredReplicas, stages: duringMigration},
	}
}

// checkKafkaVersion reports a Kafka version that does not support the migration.
func checkKafkaVersion(f *facts) []violation {
	if f.origin != FromZooKeeper || release.Migrating.Contains(f.input.Release) {
		return nil
	}
	return []violation{{
		nodeID:  noNode,
		place:   f.clusterPlace(),
		message: fmt.Sprintf("Kafka %s cannot migrate from ZooKeeper; only Kafka 3.4 to 3.9 can", f.input.Release),
		fix: "run brokers and controllers on Kafka 3.9 until the migration is finalized; " +
			"if they already run Kafka 3.9, pass --kafka-version 3.9",
	}}
}

// checkCreatedInKRaft reports nodes that expect a migration although the controllers have
// already bootstrapped a new KRaft cluster.
func checkCreatedInKRaft(f *facts) []violation {
	if f.origin != FromKRaft || f.log == nil {
		return nil
	}

	var found []violation
	for _, c := range f.input.Configs {
		switch {
		case c.Mode == KRaftMigrating:
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(migrationKey),
				message: "the controllers cannot migrate because they first started without the migration enabled",
				evidence: `Kafka fails with "Should not have ZK migrations enabled ` +
					`on a cluster that was created in KRaft mode"`,
				fix: "if the controllers are not in use yet, reformat them with the same cluster ID and set " +
					migrationKey + "=true before their first start; otherwise remove that setting",
			})
		case c.isZooKeeperBroker():
			found = append(found, violation{
				nodeID: c.ID,
				place:  c.placeOf(rolesKey),
				message: fmt.Sprintf(
					"this broker uses ZooKeeper, but the controllers in %s first started without the migration enabled",
					f.logPlace().File),
				fix: "if these controllers are meant for this broker and are not in use yet, " +
					"reformat them and start them with " + migrationKey + "=true",
			})
		}
	}
	return found
}

// checkMetadataVersion reports a metadata.version that does not support the migration.
func checkMetadataVersion(f *facts) []violation {
	isTooLow := f.hasMetadataVersion() && f.metadataVersion < release.LevelMigration
	if !isTooLow || f.origin != FromZooKeeper {
		return nil
	}
	return []violation{{
		nodeID: noNode,
		place:  f.metadataVersionSetAt.place(),
		message: fmt.Sprintf("metadata.version is %s, but the migration requires 3.4-IV0 or later",
			f.metadataVersionName()),
		fix: "reformat the controllers with the latest metadata.version (kraftctl format --kafka-version 3.9)",
	}}
}

// checkClusterIDs reports log directories that belong to another cluster.
func checkClusterIDs(f *facts) []violation {
	var found []violation
	for _, dir := range f.directories {
		id := dir.Properties.ClusterID
		if id == "" || id == f.clusterID {
			continue
		}
		found = append(found, violation{
			nodeID:  nodeIDOf(dir),
			place:   finding.Place{File: dir.Path},
			message: fmt.Sprintf("cluster.id is %s, but %s has %s", id, f.directories[0].Path, f.clusterID),
			fix: "while the controllers are still empty, " +
				"reformat them with the brokers' cluster ID (kraftctl format -t ID)",
		})
	}
	return found
}

// checkNodeIDConflicts reports ZooKeeper brokers that have the ID of a controller, once
// each. In KRaft mode, brokers and controllers share one ID space.
func checkNodeIDConflicts(f *facts) []violation {
	var found []violation
	for _, broker := range f.locateZooKeeperBrokers() {
		if f.isControllerID(broker.id) {
			found = append(found, violation{
				nodeID:  broker.id,
				place:   broker.place,
				message: fmt.Sprintf("broker %d and a controller have the same ID", broker.id),
				fix:     "reformat the controllers with node IDs that no broker uses; the brokers must keep their IDs",
			})
		}
	}
	return firstPerNode(found)
}

// isControllerID reports whether id belongs to a voter, or to a node that is configured as
// a dedicated controller.
func (f *facts) isControllerID(id int32) bool {
	if slices.Contains(f.voters, id) {
		return true
	}
	return slices.ContainsFunc(f.controllerConfigs(), func(c *Config) bool { return c.ID == id && !c.Broker })
}

// A brokerLocation is a place in the input that contains the ID of a broker.
type brokerLocation struct {
	id    int32 // negative if unknown
	place finding.Place
}

// locateZooKeeperBrokers returns the configuration files, registrations and log directories
// of the brokers in ZooKeeper mode, in that order. A broker can be listed several times.
func (f *facts) locateZooKeeperBrokers() []brokerLocation {
	var locations []brokerLocation
	for _, c := range f.zooKeeperBrokerConfigs() {
		locations = append(locations, brokerLocation{id: c.ID, place: c.placeOf(brokerIDKey)})
	}
	for _, id := range f.zooKeeperBrokers() {
		locations = append(locations, brokerLocation{id: id, place: f.brokerRegistrations[id].place()})
	}
	for _, dir := range sliceutil.Filter(f.input.Directories, isZooKeeperDirectory) {
		locations = append(locations, brokerLocation{id: nodeIDOf(dir), place: finding.Place{File: dir.Path}})
	}
	return locations
}

// checkZooKeeperConnect reports nodes whose zookeeper.connect differs from the first
// node's. It skips nodes whose value is missing or comes from a config provider.
func checkZooKeeperConnect(f *facts) []violation {
	configs := sliceutil.Filter(f.configsUsingZooKeeper(), func(c *Config) bool {
		return c.value(connectKey) != "" && !hasReference(c.value(connectKey))
	})
	if len(configs) == 0 {
		return nil
	}

	first := configs[0]
	expected := normalizeConnect(first.value(connectKey))

	var found []violation
	for _, c := range configs[1:] {
		if normalizeConnect(c.value(connectKey)) != expected {
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(connectKey),
				message: fmt.Sprintf("zookeeper.connect differs from the value in %s", first.placeOf(connectKey)),
				fix:     "set zookeeper.connect to the same ensemble and chroot path on all brokers and controllers",
			})
		}
	}
	return found
}

// normalizeConnect sorts and deduplicates the servers in a value of zookeeper.connect.
// For example, "b:2181, a:2181/kafka" becomes "a:2181,b:2181/kafka".
func normalizeConnect(connect string) string {
	serverList, chroot, _ := strings.Cut(connect, "/")
	servers := sliceutil.Map(strings.Split(serverList, ","), strings.TrimSpace)
	slices.Sort(servers)
	return strings.Join(slices.Compact(servers), ",") + "/" + chroot
}

// checkUnfinishedTransfer reports a metadata copy whose transaction is still open.
func checkUnfinishedTransfer(f *facts) []violation {
	if !f.transfer.isOpenTransaction() {
		return nil
	}
	return []violation{{
		nodeID: noNode,
		place:  f.transfer.Begin.place(),
		message: fmt.Sprintf("the metadata copy from ZooKeeper has not finished (%s so far)",
			text.Count(f.transfer.Records, "record")),
		fix: "wait for the copy to finish; " +
			"if there is no active controller, start the controllers, and the copy will restart",
	}}
}

// checkUnregisteredReplicas reports brokers that host replicas but are not registered.
// Either the migration is waiting for such a broker, or the broker no longer exists.
func checkUnregisteredReplicas(f *facts) []violation {
	replicaCounts := countReplicasByBroker(&f.img.Topics)
	unregistered := sliceutil.Reject(sliceutil.SortedKeys(replicaCounts), f.isRegistered)
	return sliceutil.Map(unregistered, func(id int32) violation {
		return violation{
			nodeID: id,
			place:  f.logPlace(),
			message: fmt.Sprintf("the broker has replicas of %s but is not registered",
				text.Count(replicaCounts[id], "partition")),
			fix: "start the broker, or reassign its replicas with kafka-reassign-partitions.sh",
		}
	})
}

// countReplicasByBroker maps a broker ID to the number of replicas assigned to the broker.
func countReplicasByBroker(topics *image.Topics) map[int32]int {
	counts := map[int32]int{}
	for _, partition := range topics.All() {
		for _, id := range partition.Replicas {
			counts[id]++
		}
	}
	return counts
}
