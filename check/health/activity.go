package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxActivityLength limits the characters of each quoted entry from the end of a log.
const maxActivityLength = 240

// quoteNodeActivity shows what a node is doing, if the report names no cause. It adds the end of
// the node's log, and the last errors in the logs next to it, to the first symptom for which a
// log is known. findings must be in their final order.
func quoteNodeActivity(findings []finding.Finding, clusters []*collect.Cluster) {
	if len(findings) == 0 || isCause(findings[0]) {
		return
	}

	for i, f := range findings {
		if !isSymptom(f) {
			continue
		}
		if log := logOfSymptom(f, clusters); log != nil {
			findings[i] = f.WithEvidence(describeActivity(log, f.Evidence)...)
			return
		}
	}
}

// logOfSymptom returns the log of the node that f is about, or nil if that log is unknown. For a
// symptom of the whole cluster, it returns the log of the first node that is not ready, or else
// the only log.
func logOfSymptom(f finding.Finding, clusters []*collect.Cluster) *collect.ServerLog {
	var nodes []*collect.Node
	var unattributed []*collect.ServerLog
	for _, cluster := range clusters {
		if f.Cluster == "" || cluster.Name == "" || cluster.Name == f.Cluster {
			nodes = append(nodes, cluster.Nodes...)
			unattributed = append(unattributed, cluster.ServerLogs...)
		}
	}

	isSubject := func(n *collect.Node) bool {
		if f.NodeID != nil {
			return *f.NodeID == n.Settings().NodeID
		}
		return n.ServerLog != nil && f.File == n.ServerLog.Path || f.File == n.Settings().File && !n.Ready
	}
	if node, found := sliceutil.Find(nodes, isSubject); found && node.ServerLog != nil {
		return node.ServerLog
	}
	isPlace := func(log *collect.ServerLog) bool { return log.Path == f.File }
	if log, found := sliceutil.Find(unattributed, isPlace); found {
		return log
	}

	logs := unattributed
	for _, node := range nodes {
		switch {
		case f.NodeID != nil || node.ServerLog == nil:
		case !node.Ready:
			return node.ServerLog
		default:
			logs = append(logs, node.ServerLog)
		}
	}
	if len(logs) != 1 {
		return nil
	}
	return logs[0]
}

// describeActivity returns the lines of evidence for a log. It omits the end of the log if
// quoted already has the last entry.
func describeActivity(log *collect.ServerLog, quoted []string) []string {
	var lines []string
	if entries := log.LastEntries; len(entries) > 0 && !slices.Contains(quoted, entries[len(entries)-1]) {
		lines = append(lines, log.Path+" ends with:")
		for _, entry := range entries {
			lines = append(lines, "  "+text.Truncate(entry, maxActivityLength))
		}
	}
	for _, path := range sliceutil.SortedKeys(log.NeighborErrors) {
		lines = append(lines, "the last error in "+path+":", "  "+log.NeighborErrors[path])
	}
	return lines
}
