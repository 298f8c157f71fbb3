package validate

import (
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file declares the rules that other code refers to by variable. Like all rules, they are
// listed in [catalogue], and each one is documented in catalogue/SLUG.txtar.

// These rules describe faults that package check also detects, from other evidence.
var (
	LoginUnreadable               = &Rule{Rule: failure("jaas-config-invalid"), file: checkLoginUnreadable}
	ZooKeeperUnsupported          = &Rule{Rule: failure(manifest.ZooKeeperGone)}
	AdvertisedUnroutable          = &Rule{Rule: failure("advertised-unroutable"), file: checkAdvertisedUnroutable}
	AdvertisedMissing             = &Rule{Rule: advice("advertised-missing"), cluster: checkAdvertisedMissing}
	ClusterIDDiffers              = &Rule{Rule: failure("cluster-id-differs"), cluster: checkClusterIDDiffers}
	ControllerListenerNameDiffers = &Rule{
		Rule:    failure("controller-listener-name-differs"),
		cluster: checkControllerListenerNameDiffers,
	}
	DuplicateNodeID         = &Rule{Rule: failure("duplicate-node-id"), cluster: checkDuplicateNodeID}
	KafkaRejects            = &Rule{Rule: failure(string(config.Rejected))}
	LogDirOverlap           = &Rule{Rule: failure("log-dir-overlap"), file: checkLogDirOverlap}
	MetaNodeIDDiffers       = &Rule{Rule: failure("meta-node-id-differs"), cluster: checkMetaNodeIDDiffers}
	NotAuthorized           = &Rule{Rule: failure("not-authorized"), cluster: checkNotAuthorized}
	PortConflict            = &Rule{Rule: failure("port-conflict"), cluster: checkPortConflict}
	RefusedAtStart          = &Rule{Rule: failure("value-rejected-at-startup"), file: checkRefusedAtStart}
	SCRAMBetweenControllers = &Rule{
		Rule: failure("scram-between-controllers"),
		file: checkSCRAMBetweenControllers,
	}

	ConsumerGroupsCannotWork = &Rule{
		Rule:    failure("consumer-groups-cannot-work"),
		cluster: checkConsumerGroupsCannotWork,
	}
	ReplicationFactorExceedsBrokers = &Rule{
		Rule:    warning("replication-factor-exceeds-brokers"),
		cluster: checkReplicationFactorExceedsBrokers,
	}
	InternalTopicSegmentTooSmall = &Rule{
		Rule: failure("internal-topic-segment-too-small"),
		file: checkInternalTopicSegmentTooSmall,
	}
	DirectoryIDDuplicate = &Rule{
		Rule:    failure("directory-id-duplicate"),
		Range:   release.Since(release.V3_7),
		cluster: checkDirectoryIDDuplicate,
	}
)

// These rules name the ways in which the two ends of a connection can disagree; see [topology].
var (
	AdvertisedCollision        = &Rule{Rule: failure("advertised-collision"), cluster: reportMismatches}
	AdvertisedLocalhost        = &Rule{Rule: failure("advertised-localhost"), cluster: reportMismatches}
	InterBrokerListenerDiffers = &Rule{Rule: failure("inter-broker-listener-differs"), cluster: reportMismatches}
	SecurityProtocolDiffers    = &Rule{Rule: failure("security-protocol-differs"), cluster: reportMismatches}
	listenerAddressMismatch    = &Rule{Rule: warning("listener-address-mismatch"), cluster: reportMismatches}
	listenerNotAdvertised      = &Rule{Rule: warning("listener-not-advertised"), cluster: reportMismatches}
	SASLMechanismDiffers       = &Rule{Rule: failure("sasl-mechanism-differs"), cluster: reportMismatches}
	votersDiffer               = &Rule{Rule: failure("voters-differ"), cluster: reportMismatches}
	VoterEndpointMismatch      = &Rule{Rule: failure("voter-endpoint-mismatch"), cluster: reportMismatches}

	BootstrapEndpointMismatch = &Rule{
		Rule:    failure("bootstrap-endpoint-mismatch"),
		Range:   release.Since(release.V3_9),
		cluster: reportMismatches,
	}
)

// These rules also apply during a ZooKeeper migration; see package migration.
var (
	ListenerUnmapped    = &Rule{Rule: failure("listener-unmapped")}
	ZooKeeperAuthorizer = &Rule{Rule: failure("zookeeper-authorizer"), file: checkZooKeeperAuthorizer}
	ZooKeeperLeftover   = &Rule{Rule: warning("zookeeper-leftover"), file: checkZooKeeperLeftover}
	MigrationIBPTooLow  = &Rule{Rule: failure("migration-ibp-too-low"), Range: release.Migrating}

	MigrationZooKeeperDiffers = &Rule{
		Rule:    failure("migration-zookeeper-differs"),
		Range:   release.Migrating,
		cluster: checkMigrationZooKeeperDiffers,
	}
)

// Package scaffold has its own advice for these rules.
var (
	EvenQuorum        = &Rule{Rule: warning("even-quorum"), cluster: checkEvenQuorum}
	QuorumTooLarge    = &Rule{Rule: advice("quorum-too-large"), cluster: checkQuorumTooLarge}
	RackUnbalanced    = &Rule{Rule: advice("rack-unbalanced"), cluster: checkRackUnbalanced}
	LogDirInTmp       = &Rule{Rule: warning("log-dir-in-tmp"), file: checkLogDirInTmp, beforeFormatting: true}
	MetadataDirShared = &Rule{
		Rule:    advice("metadata-dir-shared"),
		Profile: Production,
		file:    checkMetadataDirShared,
	}
)

// These rules explain a syntax error better than Kafka's own message does.
var (
	inlineCommentRule = &Rule{
		Rule:             warning("inline-comment"),
		Textual:          true,
		file:             checkInlineComment,
		beforeFormatting: true,
	}
	ipv6UnbracketedRule = &Rule{Rule: warning("ipv6-unbracketed"), file: checkIPv6Unbracketed}
	quotedValueRule     = &Rule{
		Rule:             warning("quoted-value"),
		Textual:          true,
		file:             checkQuotedValue,
		beforeFormatting: true,
	}
	trailingBackslashRule = &Rule{
		Rule:             warning("trailing-backslash"),
		Textual:          true,
		file:             checkTrailingBackslash,
		beforeFormatting: true,
	}
)

// DataInPod reports data that is lost when Kubernetes recreates a pod. Package check adds
// advice to it if the pods are already running.
var DataInPod = &Rule{Rule: warning("data-in-pod"), cluster: checkDataInPod}

// These rules are referred to by [CheckBeforeFormatting].
var (
	logDirRelativeRule = &Rule{Rule: warning("log-dir-relative"), file: checkLogDirRelative, beforeFormatting: true}
	unknownKeyRule     = &Rule{Rule: warning("unknown-key"), file: checkUnknownKey, beforeFormatting: true}

	duplicateKeyRule = &Rule{
		Rule:             warning("duplicate-key"),
		Textual:          true,
		file:             checkDuplicateKey,
		beforeFormatting: true,
	}
	unresolvedPlaceholderRule = &Rule{
		Rule:             warning(manifest.UnresolvedPlaceholder),
		file:             checkUnresolvedPlaceholder,
		beforeFormatting: true,
	}
)
