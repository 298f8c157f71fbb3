package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// maxActivityLength limits the characters of each quoted entry from the end of a log.
const maxActivityLength = 240

// quoteNodeActivity shows what a node is doing, if the report names no cause. It adds the end of
// the node's log, and the last errors in the logs next to it, to the first symptom for which a
// log is known. findings must be in their final order.
func quoteNodeActivity(findings []finding.Finding, clusters []*facts.Cluster) {
	if len(findings) == 0 || findings[0].IsCause() {
		return
	}

	for i, f := range findings {
		if !f.IsSymptom || f.Severity == finding.Info {
			continue
		}
		if log := logOfSymptom(f, clusters); log != nil {
			findings[i] = f.WithEvidence(describeActivity(log, f.Evidence)...)
			return
		}
	}
}

// A nodeLogFile is a server log, with what is known about the node or pod that writes it.
type nodeLogFile struct {
	*facts.ServerLog
	nodeID    *int32 // nil if it is unknown
	place     string // the node's configuration file, or the address of its pod
	isUnready bool
}

// logsOfCluster returns the server logs that may belong to the cluster with a name.
func logsOfCluster(name string, clusters []*facts.Cluster) []nodeLogFile {
	var logs []nodeLogFile
	for _, cluster := range clusters {
		if name != "" && cluster.Name != "" && cluster.Name != name {
			continue
		}
		for _, n := range cluster.Nodes {
			if settings := n.Settings(); n.ServerLog != nil {
				logs = append(logs, nodeLogFile{
					ServerLog: n.ServerLog, nodeID: &settings.NodeID, place: settings.File, isUnready: !n.Ready,
				})
			}
		}
		for _, pod := range cluster.Pods {
			if pod.Log != nil {
				logs = append(logs, nodeLogFile{
					ServerLog: pod.Log, nodeID: pod.NodeID, place: pod.Address, isUnready: pod.State != podstatus.Ready,
				})
			}
		}
		for _, log := range cluster.ServerLogs {
			logs = append(logs, nodeLogFile{ServerLog: log})
		}
	}
	return logs
}

// logOfSymptom returns the log of the node that f is about, or nil if that log is unknown. For a
// symptom of the whole cluster, it returns the log of the first node that is not ready, or else
// the only log.
func logOfSymptom(f finding.Finding, clusters []*facts.Cluster) *facts.ServerLog {
	logs := logsOfCluster(f.Cluster, clusters)
	if f.NodeID != nil {
		mayBeOfNode := func(log nodeLogFile) bool { return log.nodeID == nil || *log.nodeID == *f.NodeID }
		logs = sliceutil.Filter(logs, mayBeOfNode)
	}

	preferences := []func(nodeLogFile) bool{
		func(log nodeLogFile) bool { return f.NodeID != nil && log.nodeID != nil },
		func(log nodeLogFile) bool { return f.File == log.Path || f.File == log.place && log.isUnready },
		func(log nodeLogFile) bool { return log.isUnready },
		func(nodeLogFile) bool { return len(logs) == 1 },
	}
	for _, matches := range preferences {
		if log, found := sliceutil.Find(logs, matches); found {
			return log.ServerLog
		}
	}
	return nil
}

// describeActivity returns the lines of evidence for a log. It omits the end of the log if
// quoted already has the last entry.
func describeActivity(log *facts.ServerLog, quoted []string) []string {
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
