package migration

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// clusterChecks concern the whole cluster or compare several nodes.
var clusterChecks = []ruleCheck{
	{untilFinalised, &rules.ZooKeeperUnsupported.Rule, checkKafkaTooNew},
	{untilFinalised, &rules.MigrationUnsupported.Rule, checkKafkaTooOld},
	{only(zkmigration.None), configuration.BornInKRaft, checkCreatedInKRaft},
	{beforeTransfer, metadataVersionTooLowRule, checkMetadataVersion},
	{untilFinalised, &rules.ClusterIDDiffers.Rule, checkClusterIDs},
	{untilFinalised, &rules.DuplicateNodeID.Rule, checkNodeIDConflicts},
	{untilFinalised, &rules.MigrationZooKeeperDiffers.Rule, checkZooKeeperConnect},
	{only(zkmigration.PreMigration), copyUnfinishedRule, checkUnfinishedTransfer},
	{duringMigration, replicasOnUnknownBrokerRule, checkUnregisteredReplicas},
}

// checkKafkaTooNew reports a Kafka version without ZooKeeper mode if the cluster or a broker's
// file still needs that mode.
func checkKafkaTooNew(p *check.Pass, s *zkmigration.State) {
	hasRejectedBroker := slices.ContainsFunc(s.Input.Configs, isRejectedForZooKeeper)
	needsZooKeeper := s.Origin == zkmigration.FromZooKeeper || hasRejectedBroker
	if needsZooKeeper && s.Input.Release > release.Migrating.Until {
		reportKafkaVersion(p, s, rules.ZooKeeperUnsupported)
	}
}

// isRejectedForZooKeeper reports whether Kafka rejects c because it has no ZooKeeper mode. Such a
// configuration has no other problems.
func isRejectedForZooKeeper(c *zkmigration.Config) bool {
	refusal := c.Verdict.Refusal
	return refusal != nil && refusal.Code == config.ZooKeeperUnsupported
}

// checkKafkaTooOld reports a Kafka version that predates the migration.
func checkKafkaTooOld(p *check.Pass, s *zkmigration.State) {
	if s.Origin == zkmigration.FromZooKeeper && s.Input.Release < release.Migrating.Since {
		reportKafkaVersion(p, s, rules.MigrationUnsupported)
	}
}

// reportKafkaVersion reports that the Kafka version does not support the migration.
func reportKafkaVersion(p *check.Pass, s *zkmigration.State, rule *model.Rule) {
	f := rule.Finding(s.ClusterPlace(),
		"Kafka %s cannot migrate from ZooKeeper; only Kafka 3.4 to 3.9 can", s.Input.Release)
	f.Fix = finding.Advice("Run brokers and controllers on Kafka 3.9 until the migration is finalized; " +
		"if they already run Kafka 3.9, pass --kafka-version 3.9.")
	p.Report(f)
}

// checkCreatedInKRaft reports nodes that expect a migration although the controllers have
// already bootstrapped a new KRaft cluster.
func checkCreatedInKRaft(p *check.Pass, s *zkmigration.State) {
	if s.Origin != zkmigration.FromKRaft || s.Log == nil {
		return
	}

	for _, c := range s.Input.Configs {
		switch {
		case c.Mode == zkmigration.KRaftMigrating:
			f := configuration.BornInKRaft.At(c.PlaceOf(zkmigration.MigrationKey),
				"the controllers cannot migrate because they first started without the migration enabled")
			f = f.WithEvidence(`Kafka fails with "Should not have ZK migrations enabled ` +
				`on a cluster that was created in KRaft mode"`)
			f.Fix = finding.Fixf("Remove %s unless the controllers are meant for a migration.",
				zkmigration.MigrationKey).Then(reformatFix(s, "with the brokers' cluster ID"))
			reportForNode(p, c.ID, f)
		case c.IsZooKeeperBroker():
			f := configuration.BornInKRaft.At(c.PlaceOf(zkmigration.RolesKey),
				"this broker uses ZooKeeper, but the controllers in %s first started without the migration enabled",
				s.LogPlace().File)
			f.Fix = finding.Fixf("Check that these controllers are meant for this broker.").
				Then(reformatFix(s, "with the brokers' cluster ID"))
			reportForNode(p, c.ID, f)
		}
	}
}

// reformatFix advises formatting the controllers again. how is a phrase
// such as "with the brokers' cluster ID".
func reformatFix(s *zkmigration.State, how string) finding.Fix {
	isUnused := s.Log != nil && len(s.Problems) == 0 && slices.Contains(beforeTransfer, s.Stage) &&
		s.Image.Topics.Len() == 0
	return finding.Casef("If no broker uses the controllers yet").
		Thenf("Stop the controllers.").Does(finding.Stop(s.Voters...)).
		Thenf("Move their log directories aside.").
		Thenf("Reformat the controllers %s.", how).Does(finding.Format(s.Voters...)).
		Thenf("Start the controllers with %s=true.", zkmigration.MigrationKey).Does(finding.Start(s.Voters...)).
		Risky(risky.ReformatMigrationControllers, risky.Observed{risky.ControllersHaveNoTopics: isUnused})
}

// checkMetadataVersion reports a metadata.version that does not support the migration.
func checkMetadataVersion(p *check.Pass, s *zkmigration.State) {
	isTooLow := s.HasMetadataVersion() && s.MetadataVersion < release.LevelMigration
	if !isTooLow || s.Origin != zkmigration.FromZooKeeper {
		return
	}

	f := metadataVersionTooLowRule.At(s.MetadataVersionSetAt.Place(),
		"metadata.version is %s, but the migration requires 3.4-IV0 or later",
		s.MetadataVersionName())
	f.Fix = finding.Fixf("The controllers need a later metadata.version.").
		Then(reformatFix(s, "with the latest metadata.version (kraftctl format --kafka-version 3.9)"))
	p.Report(f)
}

// checkClusterIDs reports log directories and running brokers that belong to another cluster.
func checkClusterIDs(p *check.Pass, s *zkmigration.State) {
	for _, dir := range s.Directories {
		id := dir.Properties.ClusterID
		if !identity.ClustersDiffer(id, s.ClusterID) {
			continue
		}
		f := rules.ClusterIDDiffers.Finding(finding.Place{File: dir.Path},
			"cluster.id is %s, but %s has %s", id, s.Directories[0].Path, s.ClusterID)
		f.Fix = finding.Fixf("Check that all log directories belong to this cluster.").
			Then(reformatFix(s, "with the brokers' cluster ID (kraftctl format -t ID)"))
		reportForNode(p, zkmigration.NodeIDOf(dir), f)
	}

	for _, broker := range s.Input.Brokers {
		if identity.ClustersDiffer(broker.ClusterID, s.ClusterID) {
			f := rules.ClusterIDDiffers.Finding(finding.Place{File: broker.Address},
				"the broker's cluster ID is %s, but the other arguments have %s", broker.ClusterID, s.ClusterID)
			f.Fix = finding.Fixf("Check that all arguments belong to this cluster.").
				Then(reformatFix(s, "with the brokers' cluster ID (kraftctl format -t ID)"))
			reportForNode(p, broker.ID, f)
		}
	}
}

// checkNodeIDConflicts reports ZooKeeper brokers that have the ID of a controller, once
// each. In KRaft mode, brokers and controllers share one ID space.
func checkNodeIDConflicts(p *check.Pass, s *zkmigration.State) {
	for _, broker := range firstOfEachNode(locateZooKeeperBrokers(s), func(b brokerLocation) int32 { return b.id }) {
		if isControllerID(s, broker.id) {
			f := rules.DuplicateNodeID.Finding(broker.place, "broker %d and a controller have the same ID",
				broker.id)
			f.Fix = finding.Fixf("The brokers must keep their IDs.").
				Then(reformatFix(s, "with node IDs that no broker uses"))
			reportForNode(p, broker.id, f)
		}
	}
}

// isControllerID reports whether id belongs to a voter, or to a node that is configured as
// a dedicated controller.
func isControllerID(s *zkmigration.State, id int32) bool {
	if slices.Contains(s.Voters, id) {
		return true
	}
	return slices.ContainsFunc(s.ControllerConfigs(), func(c *zkmigration.Config) bool {
		return c.ID == id && !c.Broker
	})
}

// A brokerLocation is a place in the input that contains the ID of a broker.
type brokerLocation struct {
	id    int32 // negative if unknown
	place finding.Place
}

// locateZooKeeperBrokers returns the configuration files, registrations and log directories
// of the brokers in ZooKeeper mode, in that order. A broker can be listed several times.
func locateZooKeeperBrokers(s *zkmigration.State) []brokerLocation {
	var locations []brokerLocation
	for _, c := range s.ZooKeeperBrokerConfigs() {
		locations = append(locations, brokerLocation{id: c.ID, place: c.PlaceOf(zkmigration.BrokerIDKey)})
	}
	for _, id := range s.ZooKeeperBrokers() {
		locations = append(locations, brokerLocation{id: id, place: s.BrokerRegistrations[id].Place()})
	}
	for _, dir := range s.Input.Directories {
		if dir.Properties.IsFromZooKeeper() {
			place := finding.Place{File: dir.Path}
			locations = append(locations, brokerLocation{id: zkmigration.NodeIDOf(dir), place: place})
		}
	}
	return locations
}

// checkZooKeeperConnect reports nodes whose zookeeper.connect differs from that of the first
// ZooKeeper broker, or else of the first node. It skips nodes whose value is missing or comes from a config provider.
func checkZooKeeperConnect(p *check.Pass, s *zkmigration.State) {
	configs := sliceutil.Filter(s.ConfigsUsingZooKeeper(), func(c *zkmigration.Config) bool {
		return c.Value(zkmigration.ConnectKey) != "" && !zkmigration.HasReference(c.Value(zkmigration.ConnectKey))
	})
	if len(configs) == 0 {
		return
	}

	first := configs[max(0, slices.IndexFunc(configs, (*zkmigration.Config).IsZooKeeperBroker))]
	expected := model.ZooKeeperServers(first.Value(zkmigration.ConnectKey))

	for _, c := range configs {
		if !slices.Equal(model.ZooKeeperServers(c.Value(zkmigration.ConnectKey)), expected) {
			f := rules.MigrationZooKeeperDiffers.Finding(c.PlaceOf(zkmigration.ConnectKey),
				"zookeeper.connect differs from the value in %s", first.PlaceOf(zkmigration.ConnectKey))
			reportForNode(p, c.ID, f)
		}
	}
}

// checkUnfinishedTransfer reports a metadata copy whose transaction is still open.
func checkUnfinishedTransfer(p *check.Pass, s *zkmigration.State) {
	if !s.Transfer.IsOpenTransaction() {
		return
	}

	f := copyUnfinishedRule.At(s.Transfer.Begin.Place(),
		"the metadata copy from ZooKeeper has not finished (%s so far)",
		text.Count(s.Transfer.Records, "record"))
	f.Fix = finding.Advice("Wait for the copy to finish.").
		Casef("If there is no active controller").
		Thenf("Start the controllers, and the copy will restart.").Does(finding.Start(s.Voters...))
	p.Report(f)
}

// checkUnregisteredReplicas reports brokers that host replicas but are not registered.
// Either the migration is waiting for such a broker, or the broker no longer exists.
func checkUnregisteredReplicas(p *check.Pass, s *zkmigration.State) {
	replicaCounts := countReplicasByBroker(&s.Image.Topics)
	unregistered := sliceutil.Reject(sliceutil.SortedKeys(replicaCounts), s.IsRegistered)
	for _, id := range unregistered {
		f := replicasOnUnknownBrokerRule.At(s.LogPlace(),
			"the broker has replicas of %s but is not registered",
			text.Count(replicaCounts[id], "partition"))
		f.Fix = finding.Advice("Start the broker, or reassign its replicas with kafka-reassign-partitions.sh.").
			Does(finding.Start(id))
		reportForNode(p, id, f)
	}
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
