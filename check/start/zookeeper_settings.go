package start

import (
	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// These checks find settings that were left over from ZooKeeper mode.
func init() {
	register(check.Check{
		Subject:  "the authorizer",
		Stage:    check.StageAuthorization,
		Needs:    collect.KindConfig,
		Linted:   true,
		EachNode: checkZooKeeperAuthorizer,
	})
	register(check.Check{
		Subject:  "the ZooKeeper migration setting",
		Stage:    check.StageAuthorization,
		Needs:    collect.KindConfig | collect.KindMetadataLog | collect.KindVersion,
		EachNode: checkMigrationFlag,
		Rules:    []*finding.Rule{BornInKRaft},
	})
}

// checkZooKeeperAuthorizer finds an authorizer that fails with a NullPointerException on
// 3.9.2, and with a ClassNotFoundException on 4.3.1.
func checkZooKeeperAuthorizer(p *check.Pass, n *check.Node) {
	const key = "authorizer.class.name"
	class, _ := n.Text(key)
	name, needsZooKeeper := validate.ZooKeeperAuthorizerName(class)
	hasKRaftRole := n.IsBroker() || n.IsController()
	if !needsZooKeeper || !hasKRaftRole {
		return
	}

	f := validate.ZooKeeperAuthorizer.Finding(n.Place(key),
		"%s stores ACLs in ZooKeeper and does not work on a KRaft node", name)
	f.Key = key
	p.Exit(n, f, "")
}

// BornInKRaft is the rule for a migration to controllers that have already created a cluster.
var BornInKRaft = finding.Register(finding.Rule{
	Slug:     "born-in-kraft",
	Severity: finding.Error,
	What: "A node is configured for a ZooKeeper migration, but the controllers were first started without " +
		"zookeeper.metadata.migration.enable=true. Their metadata log shows a cluster that was created in KRaft mode.",
	Why: "A controller that has the migration enabled will exit as soon as it is elected leader, and the " +
		"ZooKeeper cluster cannot be migrated to these controllers.",
	Fix: "Remove zookeeper.metadata.migration.enable from the controller's configuration file. If the controllers " +
		"are meant for a migration, run 'kraftctl migration' on their log directories for the next step.",
})

// checkMigrationFlag follows ActivationRecordsGenerator.recordsForNonEmptyLog (seen on
// 3.9.2). Kafka 4.0 and later ignore the setting.
func checkMigrationFlag(p *check.Pass, n *check.Node) {
	const key = "zookeeper.metadata.migration.enable"
	const neverMigrated = 0 // ZkMigrationState.NONE

	state := n.Log.State.Migration
	wasNeverMigrated := state != nil && *state == neverMigrated
	if !n.IsController() || !n.Bool(key) || !wasNeverMigrated {
		return
	}

	f := BornInKRaft.At(n.Place(key), "%s is true, but the cluster was created in KRaft mode", key)
	f.Key = key
	f.Why = "The controller will exit as soon as it is elected leader."
	f.Fix = finding.Advice("Remove " + key + " from the controller's configuration file.")
	p.Exit(n, f, "Should not have ZK migrations enabled on a cluster that was created in KRaft mode.")
}
