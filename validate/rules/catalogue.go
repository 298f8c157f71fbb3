package rules

import (
	"sync"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/model"
)

// catalogue lists all rules in the order in which they run and are documented. Each rule is declared
// next to its check, and described in validate/catalogue/SLUG.txtar.
var catalogue = []*model.Rule{
	// Syntax of properties files
	duplicateKeyRule,
	trailingBackslashRule,
	JoinedSecret,
	byteOrderMarkRule,
	nonASCIIRule,
	windowsPathRule,
	badUnicodeEscapeRule,

	// Values that Kafka does not read as intended
	inlineCommentRule,
	quotedValueRule,
	unresolvedPlaceholderRule,
	nullValueRule,
	endpointIdentificationInvalidRule,
	LoginUnreadable,
	RefusedAtStart,
	listenerPrefixCaseRule,
	listenerPrefixUnknownRule,

	// Keys that Kafka ignores
	unknownKeyRule,
	foreignKeyRule,
	keyNotYetSupportedRule,
	removedKeyRule,
	deprecatedKeyRule,
	ZooKeeperLeftover,

	// Errors that prevent a node from starting
	KafkaRejects,
	brokerIDMismatchRule,
	ZooKeeperAuthorizer,
	MigrationIBPTooLow,
	ZooKeeperUnsupported,
	MigrationUnsupported,
	quorumNotConfiguredRule,
	brokerInVotersRule,
	controllerNotAVoterRule,
	duplicateVoterIDRule,
	duplicateVoterEndpointRule,
	VoterUnroutable,
	controllerExposesClientListenerRule,
	brokerExposesControllerListenerRule,
	controllerListenerNamesMissingRule,
	controllerListenerNotListedRule,
	controllerPortSharedRule,
	ListenerUnmapped,
	interBrokerListenerMissingRule,
	saslMechanismNotEnabledRule,

	// Addresses and log directories
	AdvertisedUnroutable,
	PortOutOfRange,
	ipv6UnbracketedRule,
	severalControllerListenersRule,
	sslKeystoreMissingRule,
	jbodUnsupportedRule,
	LogDirOverlap,
	LogDirInTmp,
	logDirRelativeRule,

	// General best practices
	superUsersSeparatorRule,
	minISRExceedsReplicationRule,
	minISRNoSpareRule,

	// Production best practices
	combinedInProductionRule,
	controllerListenerPlaintextRule,
	votersByIPRule,
	MetadataDirShared,
	brokerListenerPlaintextRule,
	saslWithoutTLSRule,
	authorizerOnPlaintextRule,
	allowEveryoneRule,
	uncleanLeaderElectionRule,
	autoCreateTopicsRule,
	authorizerMissingRule,

	// The controller quorum
	EvenQuorum,
	singleControllerRule,
	QuorumTooLarge,
	controllersOnOneHostRule,
	VotersDiffer,
	mixedQuorumConfigRule,
	VoterEndpointMismatch,
	voterNotAControllerRule,
	processRolesMissingRule,
	ControllerListenerNameDiffers,
	BootstrapEndpointMismatch,

	// Security protocols and SASL mechanisms
	SecurityProtocolDiffers,
	SASLMechanismDiffers,
	saslCredentialsDifferRule,
	SCRAMBetweenControllers,
	NotAuthorized,
	LoginMissing,

	// Node and cluster IDs
	DuplicateNodeID,
	ClusterIDDiffers,
	MetaNodeIDDiffers,
	DirectoryIDDuplicate,

	// Advertised addresses, and conflicts between nodes on one machine
	AdvertisedCollision,
	AdvertisedLocalhost,
	AdvertisedMissing,
	listenerAddressMismatchRule,
	listenerNotAdvertisedRule,
	InterBrokerListenerDiffers,
	PortConflict,
	dataDirSharedRule,

	// Replication factors and racks
	ReplicationFactorExceedsBrokers,
	ConsumerGroupsCannotWork,
	defaultReplicationOneRule,
	offsetsReplicationOneRule,
	topicDefaultsDifferRule,
	minISRFromControllerRule,
	rackPartialRule,
	RackUnbalanced,

	// Settings that must agree between nodes
	brokerDefaultsDifferRule,
	AuthorizerDiffers,
	superUsersDifferRule,
	delegationSecretDiffersRule,
	sessionTimeoutTooShortRule,
	quorumTimeoutsDifferRule,

	// Tiered storage
	tieredMetadataUnreachableRule,
	controllerWithoutTieringRule,

	// Migration from ZooKeeper
	MigrationInconsistent,
	MigrationZooKeeperDiffers,
	MigrationBrokerUnreachable,
	migrationIncompleteSettingsRule,
	migrationBridgeRule,

	// Containers
	containerExitsRule,
	clusterIDRefusedRule,
	clusterIDEmptyRule,
	dataNotOnVolumeRule,
	bindMountOwnerRule,
	imageGoneRule,
	ensureVersionDiffersRule,
	heapTooLargeRule,
	yamlKeyRepeatedRule,
	clientsSentToLocalhostRule,
	advertisedPortNotPublishedRule,
	advertisedHasNoListenerRule,
	clientHasNoBrokerRule,
	healthCheckFailsRule,
	listenerUnreachableRule,
	InternalTopicSegmentTooSmall,

	// Kubernetes
	podsNeverReadyRule,
	voterAddressHasNoControllerRule,
	variableNotExpandedRule,
	variableNotStringRule,
	DataInPod,
	diskRootAsLogDirRule,
	retentionExceedsDiskRule,

	// Changes to a running cluster
	UnsafeChange,
	defaultChangedRule,

	// Strimzi
	strimziNoControllerRule,
	strimziNoBrokerRule,
	strimziMetadataVersionRule,
	strimziKafkaVersionRule,
	strimziAPIVersionRule,
	strimziIgnoredKeyRule,
	strimziReferenceRule,
}

// All returns all rules in catalogue order. The caller must not modify them.
func All() []*model.Rule { return allRules() }

// Slugs returns the names of all rules, such as "duplicate-key".
func Slugs() []string {
	return sliceutil.Map(All(), func(r *model.Rule) string { return r.Slug })
}

// Lookup returns the rule with the given slug, and reports whether it exists.
func Lookup(slug string) (*model.Rule, bool) {
	return sliceutil.Find(All(), func(r *model.Rule) bool { return r.Slug == slug })
}

// failure returns a rule whose findings are errors by default.
func failure(slug string) finding.Rule { return finding.Rule{Slug: slug, Severity: finding.Error} }

// warning returns a rule whose findings are warnings by default.
func warning(slug string) finding.Rule { return finding.Rule{Slug: slug, Severity: finding.Warning} }

// advice returns a rule whose findings are informational by default.
func advice(slug string) finding.Rule { return finding.Rule{Slug: slug, Severity: finding.Info} }

// init makes the rules known to package finding. It registers a function, so that the pages
// are still parsed only on first use.
func init() {
	finding.RegisterAll(func() []*finding.Rule {
		var rules []*finding.Rule
		for _, r := range allRules() {
			rules = append(rules, &r.Rule)
		}
		return rules
	})
}

// allRules completes the catalogue on first use, so that other commands do not pay for
// parsing the pages.
var allRules = sync.OnceValue(func() []*model.Rule {
	for _, r := range catalogue {
		r.Complete()
	}
	return catalogue
})
