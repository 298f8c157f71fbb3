package forecast

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// runCollected runs the checks of doctor that are possible for nodes that were collected on
// other machines; see [collect.Combine]. Their facts cover only the disks.
func runCollected(collected *collect.Cluster) *Report {
	// A running node is not about to start, and its replicas were changing while they were
	// read. The log of a running controller is still the best source of the metadata.
	cluster := *collected
	cluster.Nodes = nil
	var newest *collect.MetadataLog
	for _, node := range collected.Nodes {
		// In a pod, the image or an init container formats an empty volume.
		if len(collected.Pods) > 0 && node.IsUnformatted() {
			cluster.Partial = true
			continue
		}
		if !node.Running {
			cluster.Nodes = append(cluster.Nodes, node)
			continue
		}
		cluster.Partial = true

		log := node.MetadataLog.Value
		hasLog := node.Settings().IsController() && node.MetadataLog.Known() && log.EndOffset > 0
		if hasLog && (newest == nil || log.End().Compare(newest.End()) > 0) {
			newest = log
		}
	}
	if newest != nil {
		cluster.LiveMetadata = collect.Observe(newest.State)
	}

	report := Run(&cluster, Disks)
	for _, node := range collected.Nodes {
		report.Findings = append(report.Findings, collectedDiskProblems(node)...)
	}
	if len(collected.Pods) > 0 {
		findings, notChecked := checkPods(collected.Pods)
		report.Findings = slices.Concat(report.Findings, findings, checkLostVolumes(collected))
		report.NotChecked = append(report.NotChecked, notChecked...)
		report.NotChecked = append(report.NotChecked, finding.Skipped{
			What:    "the certificates of the pods, and the replicas of running brokers",
			Because: "these checks require running 'kraftctl doctor' inside Kafka's container",
		})
		return report
	}

	for _, node := range collected.Nodes {
		if node.Running && len(node.BrokerDirectories()) > 0 {
			report.NotChecked = append(report.NotChecked, finding.Skipped{
				What: fmt.Sprintf("the replicas of broker %d", node.StoredNodeID()),
				Because: "the broker was running; " +
					"to compare its replicas with the running cluster, run 'kraftctl doctor' on its host",
			})
		}
	}
	report.NotChecked = append(report.NotChecked, finding.Skipped{
		What:    "the configurations, certificates and server logs of the collected nodes",
		Because: "'kraftctl collect' reads only a node's disks; run 'kraftctl doctor' on the node's host",
	})
	return report
}

// collectedDiskProblems names the node in each finding, because the nodes of a cluster
// usually have the same paths.
func collectedDiskProblems(node *collect.Node) []finding.Finding {
	id := node.StoredNodeID()
	if id < 0 {
		id = node.Settings().NodeID
	}
	evidence := fmt.Sprintf("on the host of node %d", id)

	var problems []finding.Finding
	for _, dir := range node.Directories {
		if f, isFull := fullDiskFinding(dir); isFull {
			problems = append(problems, f.WithEvidence(evidence))
		}
		if f, isUnusable := unusableDirectoryFinding(dir); isUnusable {
			problems = append(problems, f.WithEvidence(evidence))
		}
	}
	return problems
}
