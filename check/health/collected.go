package health

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// runCollected runs the checks of doctor that are possible for nodes that were collected on
// other machines; see [collect.Combine]. Their facts cover only the disks.
func runCollected(collected *collect.Cluster) *check.Report {
	report := check.Run(stoppedNodesOf(collected), start.DiskChecks())
	for _, node := range collected.Nodes {
		report.Findings = append(report.Findings, collectedDiskProblems(node)...)
	}
	if len(collected.Pods) > 0 {
		findings, notChecked := checkPods(collected.Pods)
		report.Findings = slices.Concat(report.Findings, findings, checkLostVolumes(collected))
		report.NotChecked = append(report.NotChecked, notChecked...)
		report.NotChecked = append(report.NotChecked, finding.Skipped{
			What:    "the certificates of the pods, and the partition replicas of running brokers",
			Because: "these checks work only inside a pod; run 'kraftctl doctor' in each pod's Kafka container",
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

// stoppedNodesOf returns a copy of collected with only the nodes whose start can be
// simulated. A running node is not about to start, and its replicas were changing while
// they were read.
func stoppedNodesOf(collected *collect.Cluster) *collect.Cluster {
	cluster := *collected
	cluster.Nodes = nil

	var running []*collect.Node
	for _, node := range collected.Nodes {
		switch {
		case len(collected.Pods) > 0 && node.IsUnformatted():
			// In a pod, the image or an init container formats an empty volume.
			cluster.Partial = true
		case node.Running:
			cluster.Partial = true
			running = append(running, node)
		default:
			cluster.Nodes = append(cluster.Nodes, node)
		}
	}

	// The log of a running controller is still the best source of the metadata.
	if newest := newestControllerLog(running); newest != nil {
		cluster.LiveMetadata = collect.Observe(newest.State)
	}
	return &cluster
}

// newestControllerLog returns the most up-to-date metadata log of the controllers among
// nodes, or nil if none of them has any records.
func newestControllerLog(nodes []*collect.Node) *collect.MetadataLog {
	var newest *collect.MetadataLog
	for _, node := range nodes {
		log := node.MetadataLog.Value
		hasRecords := node.MetadataLog.Known() && log.EndOffset > 0
		if !node.Settings().IsController() || !hasRecords {
			continue
		}
		if newest == nil || log.End().Compare(newest.End()) > 0 {
			newest = log
		}
	}
	return newest
}

// collectedDiskProblems returns the findings about a node's full and unusable disks. Each
// finding names the node, because the nodes of a cluster usually have the same paths.
func collectedDiskProblems(node *collect.Node) []finding.Finding {
	id := node.StoredNodeID()
	if id < 0 {
		id = node.Settings().NodeID
	}
	evidence := fmt.Sprintf("on the host of node %d", id)

	var problems []finding.Finding
	for _, dir := range node.Directories {
		if f, isFull := start.FullDiskFinding(dir); isFull {
			problems = append(problems, f.WithEvidence(evidence))
		}
		if f, isUnusable := start.UnusableDirectoryFinding(dir); isUnusable {
			problems = append(problems, f.WithEvidence(evidence))
		}
	}
	return problems
}
