package validate

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// These rules describe faults that package forecast also detects, from other evidence.
var (
	AdvertisedUnroutable          = &Rule{Rule: failure("advertised-unroutable"), file: advertisedUnroutable}
	AdvertisedLocalhost           = &Rule{Rule: failure("advertised-localhost"), cluster: advertisedLocalhost}
	AdvertisedMissing             = &Rule{Rule: advice("advertised-missing"), cluster: advertisedMissing}
	AdvertisedCollision           = &Rule{Rule: failure("advertised-collision"), cluster: advertisedCollision}
	ClusterIDDiffers              = &Rule{Rule: failure("cluster-id-differs"), cluster: clusterIDDiffers}
	ControllerListenerNameDiffers = &Rule{Rule: failure("controller-listener-name-differs"), cluster: controllerListenerNameDiffers}
	DuplicateNodeID               = &Rule{Rule: failure("duplicate-node-id"), cluster: duplicateNodeID}
	KafkaRejects                  = &Rule{Rule: failure("kafka-rejects")}
	LogDirOverlap                 = &Rule{Rule: failure("log-dir-overlap"), file: logDirOverlap}
	MetaNodeIDDiffers             = &Rule{Rule: failure("meta-node-id-differs"), cluster: metaNodeIDDiffers}
	PortConflict                  = &Rule{Rule: failure("port-conflict"), cluster: portConflict}
	RefusedAtStart                = &Rule{Rule: failure("refused-at-start"), file: refusedAtStart}
	SCRAMBetweenControllers       = &Rule{Rule: failure("scram-between-controllers"), file: scramBetweenControllers}

	DirectoryIDDuplicate = &Rule{
		Rule:    failure("directory-id-duplicate"),
		Range:   release.Since(release.V3_7),
		cluster: directoryIDDuplicate,
	}
)

// These rules also apply during a ZooKeeper migration; see package migration.
var (
	ListenerUnmapped    = &Rule{Rule: failure("listener-unmapped")}
	ZooKeeperAuthorizer = &Rule{Rule: failure("zookeeper-authorizer"), file: zookeeperAuthorizer}
	ZooKeeperLeftover   = &Rule{Rule: warning("zookeeper-leftover"), file: zookeeperLeftover}
)

// Package scaffold has its own advice for these rules.
var (
	EvenQuorum        = &Rule{Rule: warning("even-quorum"), cluster: evenQuorum}
	QuorumTooLarge    = &Rule{Rule: advice("quorum-too-large"), cluster: quorumTooLarge}
	RackUnbalanced    = &Rule{Rule: advice("rack-unbalanced"), cluster: rackUnbalanced}
	LogDirInTmp       = &Rule{Rule: warning("log-dir-in-tmp"), file: logDirInTmp}
	MetadataDirShared = &Rule{
		Rule:    advice("metadata-dir-shared"),
		Profile: Production,
		file:    metadataDirShared,
	}
)

// These rules explain a syntax error better than Kafka's own message does.
var (
	inlineCommentRule     = &Rule{Rule: warning("inline-comment"), Textual: true, file: inlineComment}
	ipv6UnbracketedRule   = &Rule{Rule: warning("ipv6-unbracketed"), file: ipv6Unbracketed}
	quotedValueRule       = &Rule{Rule: warning("quoted-value"), Textual: true, file: quotedValue}
	trailingBackslashRule = &Rule{
		Rule:    warning("trailing-backslash"),
		Textual: true,
		file:    trailingBackslash,
	}
)

// Finding returns a finding of the rule, for use outside the linter. Unlike At, it first
// loads the rule's description, which is otherwise read only when the linter runs.
func (r *Rule) Finding(place finding.Place, format string, args ...any) finding.Finding {
	allRules()
	return r.At(place, format, args...)
}

// DataInPod gets additional advice from package forecast if the pods are already running.
var DataInPod = &Rule{Rule: warning("data-in-pod"), cluster: dataInPod}
