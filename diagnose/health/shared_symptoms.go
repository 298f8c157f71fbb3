// This file lists a symptom that many nodes have under the finding about the first of them.

package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// isNodeSymptom reports whether f is about one node, and can appear on every node of a cluster.
func isNodeSymptom(f finding.Finding) bool {
	canBeShared := check.HasRule(f, quorum.VoterBehind, clusterrules.NodeDown, clusterrules.BrokerDown,
		nodes.BrokerBehind, nodes.BrokerUnregistered, clusterrules.NotReady, clusterrules.ReplicasNotInSync,
		clusterrules.AdvertisedAddress, clusterrules.ConnectionRejected,
		configuration.DynamicConfigRejected, configuration.DeletedConfigReturns,
		configuration.OverriddenConfiguration, storage.DiskFull, clusterrules.LogDirectoryOffline,
		clusterrules.Certificate)
	return canBeShared && f.NodeID != nil
}

// isSameSymptom reports whether two findings have the same fault and consequence.
func isSameSymptom(x, y finding.Finding) bool {
	isSameFault := x.Rule == y.Rule && x.Key == y.Key && x.Cluster == y.Cluster
	return isSameFault && isNodeSymptom(x) && isNodeSymptom(y) && x.Why == y.Why
}

// groupSharedSymptoms keeps one finding for each symptom that several nodes have. findings must be
// sorted, and remain so.
func groupSharedSymptoms(findings []finding.Finding) []finding.Finding {
	grouped := []finding.Finding{}
	for len(findings) > 0 {
		first := findings[0]
		findings = findings[1:]
		isShared := func(f finding.Finding) bool { return isSameSymptom(first, f) }
		others := sliceutil.Filter(findings, isShared)

		otherNodes := map[int32]bool{}
		for _, other := range others {
			if *other.NodeID != *first.NodeID {
				otherNodes[*other.NodeID] = true
			}
		}

		// A few different repairs are easier to follow next to their own evidence.
		hasOneFix := !slices.ContainsFunc(others, func(f finding.Finding) bool { return !f.Fix.Equal(first.Fix) })
		if len(otherNodes) >= advice.MaxSeparateFixes || len(otherNodes) > 0 && hasOneFix {
			note := "the same problem affects " + text.Count(len(otherNodes), "other node")
			if !hasOneFix {
				note += "; run 'kraftctl doctor' again after this fix to get their steps"
			}
			findings = sliceutil.Reject(findings, isShared)
			first.Subject = finding.Subject{Topics: first.Topics}
			first = advice.WithOtherNodes(first.WithEvidence(note), others)
		}
		grouped = append(grouped, first)
	}
	return grouped
}
