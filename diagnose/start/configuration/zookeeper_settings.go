package configuration

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// ZooKeeperAuthorizerCheck finds an authorizer that needs ZooKeeper.
//
// These checks find settings that were left over from ZooKeeper mode.
var ZooKeeperAuthorizerCheck = &check.Check{
	Subject:  "the authorizer",
	Needs:    facts.KindConfig,
	Linted:   true,
	EachNode: checkZooKeeperAuthorizer,
}

// MigrationFlagCheck follows ActivationRecordsGenerator.recordsForNonEmptyLog (seen on
// 3.9.2). Kafka 4.0 and later ignore the setting.
var MigrationFlagCheck = &check.Check{
	Subject:  "the ZooKeeper migration setting",
	Needs:    facts.KindConfig | facts.KindMetadataLog | facts.KindVersion,
	EachNode: checkMigrationFlag,
	Rules:    []*finding.Rule{BornInKRaft},
}

// EarlyFinalizationCheck finds a start that would finalize a migration too early.
//
// ensure only assumes the version and the configuration. As needs, they would turn the hazard into a warning.
var EarlyFinalizationCheck = &check.Check{
	Subject:      "the ZooKeeper migration setting",
	Rules:        []*finding.Rule{&rules.MigrationInconsistent.Rule},
	Needs:        facts.KindMetadataLog,
	Wants:        facts.KindConfig | facts.KindVersion,
	FindsHazards: true,
	// The migration may have advanced, or a broker may have gone back, since the controller stopped.
	NeedsLeaderIf: func(p *check.Pass, n *check.Node) bool {
		if n.IsOnlyController() {
			return false // no other controller can have changed the metadata
		}
		return disablesMigration(p, n) && zkmigration.IsInProgress(n.Log.State.Image)
	},
	EachNode: checkFinalizingStart,
}

// ZooKeeperBrokersCheck reports the migrating controllers that cannot connect to the ZooKeeper brokers.
var ZooKeeperBrokersCheck = &check.Check{
	Subject: "the connections to ZooKeeper brokers",
	Rules:   []*finding.Rule{&rules.MigrationBrokerUnreachable.Rule},
	Needs:   facts.KindConfig,
	Linted:  true,
	Cluster: checkZooKeeperBrokers,
}

func checkZooKeeperBrokers(p *check.Pass) {
	nodes := check.Configured(p.AllNodes)
	for _, n := range nodes {
		var results []connection.Result
		for _, broker := range nodes {
			if rules.ConnectsToBroker(n.Node, broker.Node) {
				// There is no metadata to pass, because the users and ACLs are in ZooKeeper.
				results = append(results, peering.Connect(n, broker, connection.ToBroker, nil).Result)
			}
		}

		if f, found := rules.FindUnreachableBroker(results); found {
			f.Place = n.Place(f.Key)
			p.ReportAbout(n.NodeID, f)
		}
	}
}

// checkZooKeeperAuthorizer finds an authorizer that fails with a NullPointerException on
// 3.9.2, and with a ClassNotFoundException on 4.3.1.
func checkZooKeeperAuthorizer(p *check.Pass, n *check.Node) {
	const key = "authorizer.class.name"
	class, _ := n.Text(key)
	name, needsZooKeeper := rules.ZooKeeperAuthorizerName(class)
	hasKRaftRole := n.IsBroker() || n.IsController()
	if !needsZooKeeper || !hasKRaftRole {
		return
	}

	f := rules.ZooKeeperAuthorizer.Finding(n.Place(key),
		"%s stores ACLs in ZooKeeper and does not work on a KRaft node", name)
	f.Key = key
	p.Exit(n, f, "")
}

// BornInKRaft is the rule for a migration to controllers that have already created a cluster.
var BornInKRaft = finding.Register(finding.Rule{
	Slug:     "migration-not-enabled-at-bootstrap",
	Severity: finding.Error,
	What: "A node is configured for a ZooKeeper migration, but the controllers were first started without " +
		"zookeeper.metadata.migration.enable=true. Their metadata log shows a cluster that was created in KRaft mode.",
	Why: "A controller that has the migration enabled will exit as soon as it is elected leader, and the " +
		"ZooKeeper cluster cannot be migrated to these controllers.",
	Fix: "Remove zookeeper.metadata.migration.enable from the controller's configuration file. If the controllers " +
		"are meant for a migration, pass their configuration files and log directories to " +
		"'kraftctl migration' for the next step.",
})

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

// lacksMigration reports whether the nodes run Kafka 4 or later, which ignores the settings of a
// migration. A version that kraftctl has only guessed does not count.
func lacksMigration(p *check.Pass) bool {
	return p.Cluster.Version.Known() && p.HasStatedVersion() && p.Version >= release.V4_0
}

// disablesMigration reports whether n is a controller that will certainly run without the migration.
func disablesMigration(p *check.Pass, n *check.Node) bool {
	if !n.Facts.Config.Known() {
		return false // the file may enable it
	}
	if !n.IsController() {
		return false // only the active controller finalizes a migration
	}
	if lacksMigration(p) {
		return true // whatever the file says
	}
	value, _ := n.ExplicitValue(config.MigrationKey)
	if config.HasReference(value) {
		return false // a config provider may supply "true"
	}
	return !strings.EqualFold(value, "true")
}

// abandonedBrokers returns the ZooKeeper brokers whose migration a controller would end. Unlike
// earlier versions, Kafka 4 also becomes active before the metadata has been copied.
func abandonedBrokers(p *check.Pass, metadata *image.Image) []int32 {
	if lacksMigration(p) && zkmigration.IsInProgress(metadata) {
		return (&zkmigration.History{Image: metadata}).ZooKeeperBrokers()
	}
	return zkmigration.BrokersBlockingFinalization(metadata)
}

// checkFinalizingStart finds a controller that would finalize the migration while brokers run in
// ZooKeeper mode. On becoming active, it writes POST_MIGRATION regardless of the mode of the brokers
// (ActivationRecordsGenerator).
func checkFinalizingStart(p *check.Pass, n *check.Node) {
	if !disablesMigration(p, n) {
		return
	}

	// The brokers may have changed their mode since the controller stopped. Only a leader clears the
	// node, because ensure sees no other node's log and must give the same answer.
	metadata := n.Log.State.Image
	source := "the controller's metadata log"
	isLive := p.Cluster.LiveMetadata.Known()
	newest := p.Cluster.NodeWithNewestLog()
	if isLive {
		metadata = p.Cluster.LiveMetadata.Value.Image
		source = "the active controller"
	} else if newest != nil && len(abandonedBrokers(p, metadata)) == 0 {
		metadata = newest.MetadataLog.Value.State.Image
		source = "the most recent metadata log"
	}
	brokers := abandonedBrokers(p, metadata)
	if len(brokers) == 0 {
		return
	}

	f := rules.MigrationInconsistent.Finding(n.Place(config.MigrationKey),
		"%s would end the migration while brokers are registered in ZooKeeper mode", n.Title()).
		WithEvidence(source + " lists " + text.Nodes("broker", brokers) + " in ZooKeeper mode")
	if lacksMigration(p) {
		f = f.WithEvidence("Kafka " + p.Version.String() + " does not support the migration")
	}
	f.Key = config.MigrationKey
	f.Why = "Once this controller becomes active, the ZooKeeper brokers will stop receiving metadata, and the " +
		"migration cannot be rolled back."
	f.Fix = finding.Fixf("Run the controller on Kafka 3.9 with %s=true and zookeeper.connect, until every "+
		"broker runs in KRaft mode.", config.MigrationKey).
		Thenf("List the remaining steps.").
		Run(finding.NewCommand("kraftctl", "migration", n.ConfigArgument()))
	if slices.ContainsFunc(brokers, func(id int32) bool { return metadata.Brokers[id].Fenced }) {
		f.Fix = f.Fix.Casef("If a listed broker is permanently gone").
			Thenf("Get the steps that remove its registration.").Run(finding.QueryController)
	}
	if !isLive && !n.IsOnlyController() {
		f.Fix = f.Fix.Casef("If the migration has been finalized since").
			Thenf("Try again when the other controllers have a leader.")
	}
	p.Hazard(check.Hazard{Finding: f, Affected: text.Strings(brokers)})
}
