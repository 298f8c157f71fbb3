package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about ZooKeeper settings and the migration to KRaft.

// checkMigrationInconsistent reports controllers and ZooKeeper brokers that do not enable
// a migration that other nodes enable.
func checkMigrationInconsistent(c *cluster, r *Rule) {
	migratingNode, found := sliceutil.Find(c.nodes, func(n *node) bool {
		isMigratingController := n.migrating && n.controller
		return isMigratingController || n.zkBroker
	})
	if !found {
		return
	}

	for _, n := range c.nodes {
		mustMigrate := n.controller || !n.kraft
		isKnown := !n.isUnknown(migrationKey) && !n.isUnknown(rolesKey)
		if mustMigrate && isKnown && !n.migrating {
			r.at(n, migrationKey, "zookeeper.metadata.migration.enable is true on other nodes but not on this node").
				compareWith(migratingNode, migrationKey, "a node with the migration enabled")
		}
	}
}

// migrationEnsemble returns the ZooKeeper servers and chroot of a migrating node as a [trait].
func migrationEnsemble(n *node) string {
	if !n.migrating {
		return ""
	}
	return asSet(n.ensemble())
}

// checkMigrationZooKeeperDiffers reports migrating nodes that connect to another ZooKeeper
// ensemble than the majority.
func checkMigrationZooKeeperDiffers(c *cluster, r *Rule) {
	r.reportDifference(c, migrationEnsemble, zookeeperKey,
		"zookeeper.connect differs from other nodes in the migration")
}

// checkMigrationBridge recommends Kafka 3.9 for a migration. The catalogue limits the rule
// to earlier versions.
func checkMigrationBridge(c *cluster, r *Rule) {
	if n, found := sliceutil.Find(c.nodes, isMigrating); found {
		r.at(n, migrationKey,
			"zookeeper.metadata.migration.enable is true on Kafka %s, but Kafka 3.9 is recommended", n.Release)
	}
}

// checkMigrationUnsupported reports a migration on Kafka 4, which has no ZooKeeper support.
func checkMigrationUnsupported(n *node, r *Rule) {
	if value, _ := n.ExplicitValue(migrationKey); strings.EqualFold(value, "true") {
		r.at(n, migrationKey, "Kafka %s cannot migrate from ZooKeeper", n.Release)
	}
}

// checkZooKeeperLeftover reports the first ZooKeeper key of a node that no longer uses ZooKeeper.
func checkZooKeeperLeftover(n *node, r *Rule) {
	needsZooKeeper := !n.kraft || n.migrating
	if needsZooKeeper && n.Release < release.V4_0 {
		return
	}

	for _, e := range n.entries {
		if strings.HasPrefix(e.Key, zookeeperPrefix) && e.Key != migrationKey {
			r.at(n, e.Key, "%s has no effect on a KRaft node outside a ZooKeeper migration", e.Key)
			return
		}
	}
}

// checkProcessRolesMissing reports nodes without process.roles in a cluster of KRaft nodes.
func checkProcessRolesMissing(c *cluster, r *Rule) {
	if !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.kraft }) {
		return
	}

	hasMigration := slices.ContainsFunc(c.nodes, isMigrating)
	for _, n := range c.nodes {
		if n.kraft || n.zkBroker || n.isUnknown(rolesKey) {
			continue
		}
		if hasMigration && n.IsSet(zookeeperKey) {
			continue // reported by migration-inconsistent
		}
		f := r.at(n, rolesKey, "process.roles is not set on this node but is set on other nodes")
		if n.Release < release.V4_0 {
			f.Why = "Kafka " + n.Release.String() + " will start this node as a ZooKeeper broker."
		}
	}
}
