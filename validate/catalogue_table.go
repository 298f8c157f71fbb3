package validate

import (
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// catalogue lists all rules. The functions failure, warning and advice set a rule's name (its
// slug) and default severity. The documentation of each rule is in catalogue/SLUG.txtar.
//
// A rule with neither a file nor a cluster function has no check in this package. Its findings
// come from package manifest, or from package config, whose error codes equal the slugs.
var catalogue = []*Rule{
	// Syntax of properties files
	duplicateKeyRule,
	trailingBackslashRule,
	{Rule: warning("byte-order-mark"), Textual: true, file: checkByteOrderMark},
	{Rule: warning("non-ascii"), Textual: true, file: checkNonASCII, beforeFormatting: true},
	{Rule: warning("windows-path"), Textual: true, file: checkWindowsPath, beforeFormatting: true},
	{Rule: failure("bad-unicode-escape"), Textual: true},

	// Values that Kafka does not read as intended
	inlineCommentRule,
	quotedValueRule,
	unresolvedPlaceholderRule,
	{Rule: warning("null-value"), file: checkNullValue},
	{Rule: failure("endpoint-identification-invalid"), file: checkHostCheckUnknown},
	LoginUnreadable,
	RefusedAtStart,
	{Rule: warning("listener-prefix-case"), file: checkListenerPrefixCase},
	{Rule: warning("listener-prefix-unknown"), cluster: checkListenerPrefixUnknown},

	// Keys that Kafka ignores
	unknownKeyRule,
	{Rule: advice("foreign-key"), Profile: Production, file: checkForeignKey},
	{
		Rule:  warning("key-not-yet-supported"),
		file:  checkKeyNotYetSupported,
		Range: release.Until(release.Newest() - 1), // the newest version supports every new key
	},
	{Rule: advice("removed-key"), Range: release.Since(release.V4_0), file: checkRemovedKey},
	{Rule: advice("deprecated-key"), Profile: Production, file: checkDeprecatedKey},
	ZooKeeperLeftover,

	// Errors that prevent a node from starting
	KafkaRejects,
	{Rule: failure("broker-id-mismatch")},
	ZooKeeperAuthorizer,
	MigrationIBPTooLow,
	ZooKeeperUnsupported,
	{Rule: failure("migration-unsupported"), Range: release.Since(release.V4_0), file: checkMigrationUnsupported},
	{Rule: failure("quorum-not-configured")},
	{Rule: failure("broker-in-voters")},
	{Rule: failure("controller-not-a-voter")},
	{Rule: failure("duplicate-voter-id"), file: checkDuplicateVoterID},
	{Rule: failure("duplicate-voter-endpoint"), file: checkDuplicateVoterEndpoint},
	{Rule: failure("voter-unroutable"), file: checkVoterUnroutable},
	{Rule: failure("controller-exposes-client-listener")},
	{Rule: failure("broker-exposes-controller-listener")},
	{Rule: failure("controller-listener-names-missing")},
	{Rule: failure("controller-listener-not-listed")},
	{Rule: failure("controller-port-shared")},
	ListenerUnmapped,
	{Rule: failure("inter-broker-listener-missing")},
	{Rule: failure("sasl-mechanism-not-enabled")},

	// Addresses and log directories
	AdvertisedUnroutable,
	{Rule: failure("port-out-of-range"), file: checkPortOutOfRange},
	ipv6UnbracketedRule,
	{Rule: advice("several-controller-listeners"), file: checkSeveralControllerListeners},
	{Rule: failure("ssl-keystore-missing"), file: checkSSLKeystoreMissing},
	{Rule: warning("jbod-unsupported"), Range: release.Until(release.V3_6), file: checkJBODUnsupported},
	LogDirOverlap,
	LogDirInTmp,
	logDirRelativeRule,

	// General best practices
	{Rule: warning("super-users-separator"), file: checkSuperUsersSeparator},
	{Rule: warning("min-isr-exceeds-replication"), file: checkMinISRExceedsReplication},
	{Rule: advice("min-isr-no-spare"), file: checkMinISRNoSpare},

	// Production best practices
	{Rule: warning("combined-in-production"), Profile: Production, file: checkCombinedInProduction},
	{
		Rule:    warning("controller-listener-plaintext"),
		Profile: Production,
		file:    checkControllerListenerPlaintext,
	},
	{Rule: warning("voters-by-ip"), Profile: Production, file: checkVotersByIP},
	MetadataDirShared,
	{Rule: warning("broker-listener-plaintext"), Profile: Production, file: checkBrokerListenerPlaintext},
	{Rule: advice("sasl-without-tls"), Profile: Production, file: checkSASLWithoutTLS},
	{Rule: warning("authorizer-on-plaintext"), Profile: Production, file: checkAuthorizerOnPlaintext},
	{Rule: warning("allow-everyone"), Profile: Production, file: checkAllowEveryone},
	{Rule: warning("unclean-leader-election"), Profile: Production, file: checkUncleanLeaderElection},
	{Rule: advice("auto-create-topics"), Profile: Production, file: checkAutoCreateTopics},
	{Rule: advice("authorizer-missing"), Profile: Production, file: checkAuthorizerMissing},

	// The controller quorum
	EvenQuorum,
	{Rule: warning("single-controller"), Profile: Production, cluster: checkSingleController},
	QuorumTooLarge,
	{Rule: warning("controllers-on-one-host"), cluster: checkControllersOnOneHost},
	votersDiffer,
	{Rule: warning("mixed-quorum-config"), Range: release.Since(release.V3_9), cluster: checkMixedQuorumConfig},
	VoterEndpointMismatch,
	{Rule: failure("voter-not-a-controller"), cluster: checkVoterNotAController},
	{Rule: failure("process-roles-missing"), cluster: checkProcessRolesMissing},
	ControllerListenerNameDiffers,
	BootstrapEndpointMismatch,

	// Security protocols and SASL mechanisms
	SecurityProtocolDiffers,
	SASLMechanismDiffers,
	SCRAMBetweenControllers,
	NotAuthorized,
	{Rule: warning("security-setting-missing"), cluster: checkSecuritySettingMissing},

	// Node and cluster IDs
	DuplicateNodeID,
	ClusterIDDiffers,
	MetaNodeIDDiffers,
	DirectoryIDDuplicate,

	// Advertised addresses, and conflicts between nodes on one machine
	AdvertisedCollision,
	AdvertisedLocalhost,
	AdvertisedMissing,
	listenerAddressMismatch,
	listenerNotAdvertised,
	InterBrokerListenerDiffers,
	PortConflict,
	{Rule: failure("data-dir-shared"), cluster: checkDataDirShared},

	// Replication factors and racks
	ReplicationFactorExceedsBrokers,
	ConsumerGroupsCannotWork,
	{Rule: advice("default-replication-one"), Profile: Production, cluster: checkDefaultReplicationOne},
	{Rule: warning("offsets-replication-one"), cluster: checkOffsetsReplicationOne},
	{Rule: warning("topic-defaults-differ"), cluster: checkTopicDefaultsDiffer},
	{Rule: warning("min-isr-from-controller"), Range: release.Since(release.V4_1), cluster: checkMinISRFromController},
	{Rule: warning("rack-partial"), cluster: checkRackPartial},
	RackUnbalanced,

	// Settings that must agree between nodes
	{Rule: warning("broker-defaults-differ"), cluster: checkBrokerDefaultsDiffer},
	{Rule: failure("authorizer-differs"), cluster: checkAuthorizerDiffers},
	{Rule: warning("super-users-differ"), cluster: checkSuperUsersDiffer},
	{Rule: warning("delegation-secret-differs"), cluster: checkDelegationSecretDiffers},
	{Rule: warning("session-timeout-too-short"), cluster: checkSessionTimeoutTooShort},
	{Rule: warning("quorum-timeouts-differ"), cluster: checkQuorumTimeoutsDiffer},

	// Tiered storage
	{
		Rule:  warning("tiered-metadata-unreachable"),
		Range: release.Range{Since: release.V3_6, Until: release.V4_1},
		file:  checkTieredMetadataUnreachable,
	},
	{
		Rule:    warning("controller-without-tiering"),
		Range:   release.Since(release.V3_6),
		cluster: checkControllerWithoutTiering,
	},

	// Migration from ZooKeeper
	{Rule: failure("migration-inconsistent"), Range: release.Migrating, cluster: checkMigrationInconsistent},
	MigrationZooKeeperDiffers,
	{Rule: failure("migration-incomplete-settings"), Range: release.Migrating},
	{
		Rule:    advice("migration-bridge"),
		Range:   release.Range{Since: release.V3_4, Until: release.V3_8},
		cluster: checkMigrationBridge,
	},

	// Containers
	{Rule: failure(manifest.ContainerExits)},
	{Rule: failure(manifest.ClusterIDRefused)},
	{Rule: warning(manifest.ClusterIDEmpty)},
	{Rule: warning(manifest.DataNotOnVolume)},
	{Rule: advice(manifest.BindMountOwner)},
	{Rule: warning(manifest.ImageGone)},
	{Rule: warning(manifest.EnsureVersionDiffers)},
	{Rule: warning(manifest.HeapTooLarge)},
	{Rule: failure(manifest.YAMLKeyRepeated)},
	clientsSentToLocalhost,
	advertisedPortNotPublished,
	advertisedHasNoListener,
	clientHasNoBroker,
	{Rule: warning(manifest.HealthCheckFails)},
	{Rule: failure("listener-unreachable"), cluster: checkListenerUnreachable},
	InternalTopicSegmentTooSmall,

	// Kubernetes
	{Rule: failure("pods-never-ready"), cluster: checkPodsNeverReady},
	{Rule: failure("voter-address-has-no-controller"), cluster: checkVoterUnreachable},
	{Rule: warning(manifest.VariableNotExpanded)},
	{Rule: failure(manifest.VariableNotString)},
	DataInPod,
	{Rule: warning(diskRootSlug), file: checkDiskRootAsLogDir},
	{Rule: warning("retention-exceeds-disk"), file: checkRetentionExceedsDisk},

	// Changes to a running cluster
	unsafeChange,
	defaultChanged,

	// Strimzi
	{Rule: warning(manifest.StrimziNoController)},
	{Rule: warning(manifest.StrimziNoBroker)},
	{Rule: failure(manifest.StrimziMetadataVersion)},
	{Rule: warning(manifest.StrimziKafkaVersion)},
	{Rule: warning(manifest.StrimziAPIVersion)},
	{Rule: warning(manifest.StrimziIgnoredKey)},
	{Rule: failure(manifest.StrimziReference)},
}
