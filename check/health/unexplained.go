package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// quoteUnexplainedWarning adds the most frequent warning of the Raft and replica fetcher threads to
// the main symptom, if the report names no cause. Restarts also cause such warnings, so they are
// not findings. findings must be in their final order.
func quoteUnexplainedWarning(findings []finding.Finding, clusters []*collect.Cluster) {
	symptom := slices.IndexFunc(findings, func(f finding.Finding) bool {
		return f.IsSymptom && f.Severity > finding.Info
	})
	if symptom < 0 || findings[0].IsCause() {
		return
	}

	var best collect.LogError
	var origin string
	consider := func(warning *collect.LogError, log string) {
		if warning != nil && warning.Count > best.Count {
			best = *warning
			origin = log
		}
	}
	for _, cluster := range clusters {
		if name := findings[symptom].Cluster; name != "" && cluster.Name != "" && cluster.Name != name {
			continue
		}
		for _, node := range cluster.Nodes {
			if log := node.ServerLog; log != nil {
				consider(log.ReplicationWarning, log.Path)
			}
		}
		for _, log := range cluster.ServerLogs {
			consider(log.ReplicationWarning, log.Path)
		}
		for _, pod := range cluster.Pods {
			if pod.Log != nil {
				consider(pod.Log.ReplicationWarning, "the log of pod "+pod.Name)
			}
		}
	}

	quotesIt := func(f finding.Finding) bool { return slices.Contains(f.Evidence, best.Message) }
	if best.Count == 0 || slices.ContainsFunc(findings, quotesIt) {
		return
	}
	frequency := "once"
	if best.Count > 1 {
		frequency = describeRepetition(best)
	}
	findings[symptom] = findings[symptom].WithEvidence(
		"possibly related, logged "+frequency+" in "+origin+":", best.Message)
}
