package rules

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/manifest"
	"github.com/kraftctl/kraftctl/validate/model"
)

// These rules need no check function, because package manifest finds their faults while it reads a file.
var (
	containerExitsRule         = &model.Rule{Rule: failure(manifest.ContainerExits)}
	clusterIDRefusedRule       = &model.Rule{Rule: failure(manifest.ClusterIDRefused)}
	clusterIDEmptyRule         = &model.Rule{Rule: warning(manifest.ClusterIDEmpty)}
	dataNotOnVolumeRule        = &model.Rule{Rule: warning(manifest.DataNotOnVolume)}
	bindMountOwnerRule         = &model.Rule{Rule: advice(manifest.BindMountOwner)}
	imageGoneRule              = &model.Rule{Rule: warning(manifest.ImageGone)}
	ensureVersionDiffersRule   = &model.Rule{Rule: warning(manifest.EnsureVersionDiffers)}
	heapTooLargeRule           = &model.Rule{Rule: warning(manifest.HeapTooLarge)}
	yamlKeyRepeatedRule        = &model.Rule{Rule: failure(manifest.YAMLKeyRepeated)}
	healthCheckFailsRule       = &model.Rule{Rule: warning(manifest.HealthCheckFails)}
	variableNotExpandedRule    = &model.Rule{Rule: warning(manifest.VariableNotExpanded)}
	variableNotStringRule      = &model.Rule{Rule: failure(manifest.VariableNotString)}
	strimziNoControllerRule    = &model.Rule{Rule: warning(manifest.StrimziNoController)}
	strimziNoBrokerRule        = &model.Rule{Rule: warning(manifest.StrimziNoBroker)}
	strimziMetadataVersionRule = &model.Rule{Rule: failure(manifest.StrimziMetadataVersion)}
	strimziKafkaVersionRule    = &model.Rule{Rule: warning(manifest.StrimziKafkaVersion)}
	strimziAPIVersionRule      = &model.Rule{Rule: warning(manifest.StrimziAPIVersion)}
	strimziIgnoredKeyRule      = &model.Rule{Rule: warning(manifest.StrimziIgnoredKey)}
	strimziReferenceRule       = &model.Rule{Rule: failure(manifest.StrimziReference)}
)

// addFault records a fault that the manifest reader found. The fault can raise the severity
// of its rule, and replace the rule's explanation and advice.
func addFault(n *model.Node, fault finding.Finding) {
	rule, _ := Lookup(fault.Rule) // the catalogue has every rule of package manifest
	f := rule.ReportAt(n, fault.Key, fault.Place, fault.Message)
	f.Severity = max(fault.Severity, f.Severity)
	f.Evidence = append(f.Evidence, fault.Evidence...)
	if fault.Why != "" {
		f.Why = fault.Why
	}
	f.Fix = fault.Fix.Or(f.Fix)
}
