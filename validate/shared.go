package validate

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// These rules describe faults that package forecast also detects, from other evidence.
var (
	AdvertisedCollision           = &Rule{Rule: failure("advertised-collision"), cluster: advertisedCollision}
	ClusterIDDiffers              = &Rule{Rule: failure("cluster-id-differs"), cluster: clusterIDDiffers}
	ControllerListenerNameDiffers = &Rule{Rule: failure("controller-listener-name-differs"), cluster: controllerListenerNameDiffers}
	KafkaRejects                  = &Rule{Rule: failure("kafka-rejects")}
	LogDirOverlap                 = &Rule{Rule: failure("log-dir-overlap"), file: logDirOverlap}
	MetaNodeIDDiffers             = &Rule{Rule: failure("meta-node-id-differs"), cluster: metaNodeIDDiffers}
	PortConflict                  = &Rule{Rule: failure("port-conflict"), cluster: portConflict}
	RefusedAtStart                = &Rule{Rule: failure("refused-at-start"), file: refusedAtStart}

	DirectoryIDDuplicate = &Rule{
		Rule:    failure("directory-id-duplicate"),
		Range:   release.Since(release.V3_7),
		cluster: directoryIDDuplicate,
	}
)

// Finding returns a finding of the rule, for use outside the linter. Unlike At, it first
// loads the rule's description, which is otherwise read only when the linter runs.
func (r *Rule) Finding(place finding.Place, format string, args ...any) finding.Finding {
	allRules()
	return r.At(place, format, args...)
}
