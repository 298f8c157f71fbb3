package start

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/diagnose/start/election"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/network"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
)

// ownFileChecks cover what a node does before it contacts another node.
var ownFileChecks = check.List{
	// The configuration.
	configuration.IsAcceptedCheck,
	configuration.OverlappingLogDirsCheck,

	// The log directories.
	storage.DiskAccessCheck,
	storage.DiskOwnersCheck,
	storage.DirectoryOwnersCheck,
	storage.ClusterMembershipCheck,
	storage.DirectoryIDsCheck,
	storage.DisksShareNodeIDCheck,
	storage.MetadataLocationCheck,
	storage.RecoveryIsFinishedCheck,
	metadatalog.OnlyVoterLogCheck,
	storage.LogOriginCheck,
	storage.FormattingCheck,

	// The metadata log.
	metadatalog.DistributionCheck,
	metadatalog.IsSupportedCheck,
	metadatalog.IsIntactCheck,
	metadatalog.OnlyCopyCheck,
	metadatalog.NewerBrokerCheck,
	metadatalog.SnapshotCheck,

	// The listeners. Kafka validates the TLS settings before it opens a key store.
	configuration.SettingsRejectedLaterCheck,
	network.CertificatesCheck,
	network.JAASCheck,
	configuration.PluginsCheck,
	network.PortConflictsCheck,
	network.ListenersCheck,

	// The authorizer, and the node's place in the cluster.
	network.AuthorizationCheck,
	storage.DuplicateNodeIDCheck,
	election.VoterDirectoryIDCheck,
	configuration.ZooKeeperAuthorizerCheck,
	configuration.MigrationFlagCheck,
	configuration.EarlyFinalizationCheck,
	configuration.ZooKeeperBrokersCheck,
}

// voterChecks decide which controllers can take part in an election.
var voterChecks = check.List{
	election.QuorumStateCheck,
	election.EarlyObserverCheck,
	network.VoterListenerNamesCheck,
	election.RecordedListenerNameCheck,
	election.StaticVotersCheck,
}

// electionChecks examine the result of the election.
var electionChecks = check.List{
	network.SCRAMBetweenVotersCheck,
	election.EmptyLogElectionCheck,
	election.LeaderExistsCheck,
	election.SeparateQuorumsCheck,
	election.ElectedLogCheck,
	election.RecordedHostsCheck,
}

// joinChecks decide whether each node can join the leader.
var joinChecks = check.List{
	network.BrokerKnowsVotersCheck,
	network.OwnPLAINLoginCheck,
	network.SCRAMUserCheck,
	network.BrokerListenerNameCheck,
	network.JoinCheck,
	configuration.ClusterLevelsCheck,
	network.QuorumListsCheck,
	network.AcceptedLoginCheck,
	metadatalog.LostHistoryCheck,
	storage.BrokerHasVoterIDCheck,
	election.StandaloneBootstrapCheck,
	election.LeaderHasHistoryCheck,
}

// replicaChecks cover what a broker does with its replicas once it has the cluster metadata.
var replicaChecks = check.List{
	// Loading the logs.
	configuration.DynamicConfigsCheck,
	configuration.RevivedConfigsCheck,
	replicas.LoadLogsCheck,
	configuration.TopicConfigsCheck,
	replicas.OfflineDirectoriesCheck,

	// Becoming a leader or a follower.
	network.BrokerAuthenticationCheck,
	network.FollowerAuthorizationCheck,
	storage.EmptyDiskCheck,
	unreadRecordsCheck,
	partitions.LastReplicasCheck,
	replicas.LeaderEpochsCheck,
	partitions.UnreportedMovesCheck,
	partitions.LostDirectoryCheck,
	partitions.BrokerEpochCheck,
	replicas.StrayReplicasCheck,
	replicas.TieredEpochsCheck,
	partitions.TieredSettingCheck,
	replicas.RemoteMetadataPartitionsCheck,
	replicas.TieredStorageCheck,
	replicas.TimeIndexesCheck,
	replicas.UnlistedReplicasCheck,
}

// clusterGuards protect the operator who follows the findings of [ClusterChecks].
var clusterGuards = check.List{
	LockedReplicasGuard,
	metadatalog.ReplacedDisksGuard(),
	WaitingBrokersGuard,
}

// simulation returns all checks of a start.
func simulation() check.Suite {
	return check.Suite{Start: []check.Phase{
		{Checks: ownFileChecks},
		{Checks: voterChecks, InvolvesOtherNodes: true, OnlyWithoutLeader: true},
		{Step: election.Step, Checks: electionChecks, InvolvesOtherNodes: true, OnlyWithoutLeader: true},
		{Checks: joinChecks, InvolvesOtherNodes: true},
		{Step: election.OwnCopyStep, Checks: replicaChecks},
	}}
}

// NodeChecks returns the checks for one node directly before it starts. That node may not
// be on its final network yet, and there is no other log to compare with its own.
func NodeChecks() check.Suite {
	return simulation().Without(facts.KindNetwork | facts.KindLogComparison)
}

// ClusterChecks returns the checks for nodes that will start together, with the disks as
// they are.
func ClusterChecks() check.Suite {
	checks := simulation().Without(facts.KindIntent)
	checks.Health = check.List{partitions.PreviousLeadersCheck}
	checks.Guards = clusterGuards
	return checks
}

// checksAfterLint is like [ClusterChecks], for a caller that also runs the linter, and that
// may not run in the nodes' own environment. The caller adds the guards.
func checksAfterLint() check.Suite {
	elsewhere := simulation().Without(facts.KindIntent | facts.KindNetwork | facts.KindPlugins)
	return elsewhere.Filter(func(c *check.Check) bool { return !c.Linted })
}
