package start

import (
	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
)

// ownFileChecks cover what a node does before it contacts another node.
var ownFileChecks = check.List{
	// The configuration.
	configurationIsAcceptedCheck,
	overlappingLogDirsCheck,

	// The log directories.
	diskAccessCheck,
	diskOwnersCheck,
	directoryOwnersCheck,
	clusterMembershipCheck,
	directoryIDsCheck,
	disksShareNodeIDCheck,
	metadataLocationCheck,
	recoveryIsFinishedCheck,
	onlyVoterLogCheck,
	logOriginCheck,
	formattingCheck,

	// The metadata log.
	distributionCheck,
	metadataLogIsSupportedCheck,
	metadataLogIsIntactCheck,
	onlyCopyCheck,
	snapshotCheck,

	// The listeners. Kafka validates the TLS settings before it opens a key store.
	settingsRejectedLaterCheck,
	certificatesCheck,
	jaasCheck,
	pluginsCheck,
	portConflictsCheck,
	listenersCheck,

	// The authorizer, and the node's place in the cluster.
	authorizationCheck,
	duplicateNodeIDCheck,
	voterDirectoryIDCheck,
	zooKeeperAuthorizerCheck,
	migrationFlagCheck,
	earlyFinalizationCheck,
	zooKeeperBrokersCheck,
}

// voterChecks decide which controllers can take part in an election.
var voterChecks = check.List{
	quorumStateCheck,
	earlyObserverCheck,
	voterListenerNamesCheck,
	recordedListenerNameCheck,
	staticVotersCheck,
}

// electionChecks examine the result of the election.
var electionChecks = check.List{
	scramBetweenVotersCheck,
	emptyLogElectionCheck,
	leaderExistsCheck,
	separateQuorumsCheck,
	electedLogCheck,
	recordedHostsCheck,
}

// joinChecks decide whether each node can join the leader.
var joinChecks = check.List{
	brokerKnowsVotersCheck,
	ownPLAINLoginCheck,
	scramUserCheck,
	brokerListenerNameCheck,
	joinCheck,
	clusterLevelsCheck,
	quorumListsCheck,
	acceptedLoginCheck,
	lostHistoryCheck,
	brokerHasVoterIDCheck,
	standaloneBootstrapCheck,
	leaderHasHistoryCheck,
}

// replicaChecks cover what a broker does with its replicas once it has the cluster metadata.
var replicaChecks = check.List{
	// Loading the logs.
	dynamicConfigsCheck,
	revivedConfigsCheck,
	loadLogsCheck,
	topicConfigsCheck,
	offlineDirectoriesCheck,

	// Becoming a leader or a follower.
	brokerAuthenticationCheck,
	followerAuthorizationCheck,
	emptyDiskCheck,
	lastReplicasCheck,
	leaderEpochsCheck,
	unreportedMovesCheck,
	lostDirectoryCheck,
	brokerEpochCheck,
	strayReplicasCheck,
	tieredEpochsCheck,
	tieredSettingCheck,
	remoteMetadataPartitionsCheck,
	tieredStorageCheck,
	timeIndexesCheck,
	unlistedReplicasCheck,
}

// clusterGuards protect the operator who follows the findings of [ClusterChecks].
var clusterGuards = check.List{
	LockedReplicasGuard,
	ReplacedDisksGuard(),
	WaitingBrokersGuard,
}

// simulation returns all checks of a start.
func simulation() check.Suite {
	return check.Suite{Start: []check.Phase{
		{Checks: ownFileChecks},
		{Checks: voterChecks, InvolvesOtherNodes: true, OnlyWithoutLeader: true},
		{Step: electionStep, Checks: electionChecks, InvolvesOtherNodes: true, OnlyWithoutLeader: true},
		{Checks: joinChecks, InvolvesOtherNodes: true},
		{Step: ownCopyStep, Checks: replicaChecks},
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
	checks.Guards = clusterGuards
	return checks
}

// ChecksAfterLint is like [ClusterChecks], for a caller that also runs the linter, and that
// may not run in the nodes' own environment. The caller adds the guards.
func ChecksAfterLint() check.Suite {
	elsewhere := simulation().Without(facts.KindIntent | facts.KindNetwork | facts.KindPlugins)
	return elsewhere.Filter(func(c *check.Check) bool { return !c.Linted })
}
