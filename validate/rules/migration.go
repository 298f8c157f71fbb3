package rules

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/internal/group"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about ZooKeeper settings and the migration to KRaft.

// MigrationInconsistent reports a controller that does not enable the migration while ZooKeeper brokers remain.
var MigrationInconsistent = &model.Rule{
	Rule:         failure("migration-inconsistent"),
	Range:        release.Migrating,
	CheckCluster: checkMigrationInconsistent,
}

// checkMigrationInconsistent reports controllers that do not enable a migration while ZooKeeper brokers
// remain. Other differences are normal: the brokers enable the migration after the controllers, and
// finalization disables it on one controller at a time.
func checkMigrationInconsistent(c *model.Cluster, r *model.Rule) {
	migratingNode, found := sliceutil.Find(c.Nodes, func(n *model.Node) bool {
		isMigratingController := n.Migrating && n.Controller
		return isMigratingController || n.ZKBroker
	})
	if !found || !slices.ContainsFunc(c.Nodes, (*model.Node).IsZooKeeperBroker) {
		return
	}

	for _, n := range c.Controllers {
		if !n.IsUnknown(config.MigrationKey) && !n.Migrating {
			r.Report(n, config.MigrationKey,
				"zookeeper.metadata.migration.enable is not true on this controller, but ZooKeeper brokers remain").
				CompareWith(migratingNode, config.MigrationKey, "a node with the migration enabled")
		}
	}
}

// migrationEnsemble returns the ZooKeeper servers and chroot of a migrating node as a [model.Trait].
func migrationEnsemble(n *model.Node) string {
	if !n.Migrating {
		return ""
	}
	return model.AsSet(group.Ensemble(n))
}

// MigrationZooKeeperDiffers reports migrating nodes whose zookeeper.connect differs.
var MigrationZooKeeperDiffers = &model.Rule{
	Rule:         failure("migration-zookeeper-differs"),
	Range:        release.Migrating,
	CheckCluster: checkMigrationZooKeeperDiffers,
}

// checkMigrationZooKeeperDiffers reports migrating nodes that connect to another ZooKeeper ensemble
// than the ZooKeeper brokers, which have the cluster's data there.
func checkMigrationZooKeeperDiffers(c *model.Cluster, r *model.Rule) {
	peers := c.Nodes
	brokers := sliceutil.Filter(c.Nodes, (*model.Node).IsZooKeeperBroker)
	if broker := model.MajorityNode(brokers, migrationEnsemble, nil); broker != nil {
		peers = sliceutil.Filter(c.Nodes, func(n *model.Node) bool {
			return migrationEnsemble(n) == migrationEnsemble(broker)
		})
	}
	forEachDeviating(c.Nodes, peers, migrationEnsemble, nil, func(n, ref *model.Node) {
		r.Report(n, config.ZooKeeperKey, "zookeeper.connect differs from other nodes in the migration").
			CompareWith(ref, config.ZooKeeperKey, model.OtherNodeLabel)
	})
}

var migrationBridgeRule = &model.Rule{
	Rule:         advice("migration-bridge"),
	Range:        release.Range{Since: release.V3_4, Until: release.V3_8},
	CheckCluster: checkMigrationBridge,
}

// checkMigrationBridge recommends Kafka 3.9 for a migration. The catalogue limits the rule
// to earlier versions.
func checkMigrationBridge(c *model.Cluster, r *model.Rule) {
	if n, found := sliceutil.Find(c.Nodes, model.IsMigrating); found {
		r.Report(n, config.MigrationKey,
			"zookeeper.metadata.migration.enable is true on Kafka %s, but Kafka 3.9 is recommended", n.Release)
	}
}

// MigrationUnsupported reports a migration on a Kafka version that cannot migrate.
var MigrationUnsupported = &model.Rule{
	Rule:      failure("migration-unsupported"),
	Range:     release.Since(release.V4_0),
	CheckNode: checkMigrationUnsupported,
}

// checkMigrationUnsupported reports a migration on Kafka 4, which has no ZooKeeper support.
func checkMigrationUnsupported(n *model.Node, r *model.Rule) {
	if value, _ := n.ExplicitValue(config.MigrationKey); strings.EqualFold(value, "true") {
		r.Report(n, config.MigrationKey, "Kafka %s cannot migrate from ZooKeeper", n.Release)
	}
}

// ZooKeeperLeftover reports a zookeeper.* key on a KRaft node that is not migrating.
var ZooKeeperLeftover = &model.Rule{Rule: warning("zookeeper-leftover"), CheckNode: checkZooKeeperLeftover}

// checkZooKeeperLeftover reports the first ZooKeeper key of a node that no longer uses ZooKeeper.
func checkZooKeeperLeftover(n *model.Node, r *model.Rule) {
	needsZooKeeper := !n.KRaft || n.Migrating
	if needsZooKeeper && n.Release < release.V4_0 {
		return
	}

	for _, e := range n.Entries {
		if strings.HasPrefix(e.Key, zookeeperPrefix) && e.Key != config.MigrationKey {
			r.Report(n, e.Key, "%s has no effect on a KRaft node outside a ZooKeeper migration", e.Key)
			return
		}
	}
}

var processRolesMissingRule = &model.Rule{
	Rule:         failure("process-roles-missing"),
	CheckCluster: checkProcessRolesMissing,
}

// checkProcessRolesMissing reports nodes without process.roles in a cluster of KRaft nodes.
func checkProcessRolesMissing(c *model.Cluster, r *model.Rule) {
	if !slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return n.KRaft }) {
		return
	}

	hasMigration := slices.ContainsFunc(c.Nodes, model.IsMigrating)
	for _, n := range c.Nodes {
		if n.KRaft || n.ZKBroker || n.IsUnknown(config.RolesKey) {
			continue
		}
		if hasMigration && n.IsSet(config.ZooKeeperKey) {
			continue // the broker has yet to enable the migration
		}
		f := r.Report(n, config.RolesKey, "process.roles is not set on this node but is set on other nodes")
		if n.Release < release.V4_0 {
			f.Why = "Kafka " + n.Release.String() + " will start this node as a ZooKeeper broker."
		}
		if roles := n.RolesOfListeners().Names(); len(roles) > 0 && !n.IsUnknown(config.ListenersKey) {
			f.Advise("Set %s=%s.", config.RolesKey, strings.Join(roles, ","))
		}
	}
}
