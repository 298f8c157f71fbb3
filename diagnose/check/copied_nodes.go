// This file decides whether the files that doctor compares can be from different moments.

package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// MayBeCopiedWhileRunning reports whether Kafka may have been writing to the directories of n while they
// were copied. Their files are then older or newer than each other and than those of other nodes, so
// being ahead or behind proves no loss.
func (p *Pass) MayBeCopiedWhileRunning(n *Node) bool {
	if !p.Cluster.Premises.MayBeCopies {
		return false // before a start, the directories are the node's disks
	}
	if !n.Facts.MayHaveOtherDirectories || n.Facts.IsRemote {
		return false // the disks were found through a configuration, or read on the node's host
	}
	if comparison := p.Cluster.LogComparison.Value; comparison != nil && comparison.Diverged {
		return false // the files are not moments of one history
	}
	if leader := p.Election.Leader; leader != nil && !leader.HasMetadataRecords() {
		return false // a running cluster has no leader with an empty log
	}

	// The controllers may have been copied before the broker was fenced.
	for _, state := range []*image.Image{p.Cluster.NewestMetadata(), p.Metadata} {
		if state == nil {
			continue
		}
		for id, broker := range state.Brokers {
			if id == n.NodeID && mayBeRunning(n, broker) {
				return true
			}

			// The metadata does not show whether a controller is running, but a running broker needs one. A
			// clean shutdown of that broker does not show when the controller was copied.
			if !n.IsBroker() && !broker.Fenced {
				return true
			}
		}
	}
	return false
}

// MayBeCopiedAfterMetadata reports whether the replicas of n can be newer than p.Metadata without any loss.
func (p *Pass) MayBeCopiedAfterMetadata(n *Node) bool {
	if p.MetadataSource == FromLiveCluster {
		return false // no copy is newer than the running cluster
	}
	if leader := p.Election.Leader; leader != nil && n.Facts.MayHaveOtherDirectories {
		if p.MayBeCopiedWhileRunning(leader) {
			return true // even a stopped broker may have run on after that copy
		}
	}
	return p.MayBeCopiedWhileRunning(n)
}

// mayBeRunning reports whether the registration of n can be that of a running process.
func mayBeRunning(n *Node, broker *image.Broker) bool {
	if broker.Fenced {
		return false
	}

	// A broker that stops after the controllers remains unfenced.
	return !slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.CleanShutdown && dir.ShutdownEpoch == broker.Epoch
	})
}

// SkipCopiedFiles records a difference that the time of a copy can explain, for a node for which
// [Pass.MayBeCopiedWhileRunning] or [Pass.MayBeCopiedAfterMetadata] is true.
func (p *Pass) SkipCopiedFiles() {
	p.SkipItem(finding.Skipped{
		What:      "whether a replica or a metadata log has lost records",
		Because:   "the files differ, as copies of running nodes do, but so do restored or damaged disks",
		IsFailure: true,
		Fix: finding.Casef("If the cluster is running").Thenf("Pass kafka://HOST:PORT instead of the copies.").
			Casef("Otherwise").
			Thenf("Before you start any node, pass the configuration files of all nodes (as " +
				"ssh://HOST/PATH/server.properties). If the directories are the nodes' present disks, you can " +
				"instead pass them to 'kraftctl preflight'."),
	})

	// Any start may act on the difference, so no fix may advise one without the comparison.
	type isRequired bool
	Cached(p, func() isRequired {
		p.Require(finding.Precondition{
			Concerns: func(finding.Finding) bool { return true },
			Guards: func(step finding.Step) bool {
				return step.Action.Verb == finding.VerbStart || step.Action.Verb == finding.VerbRestart
			},
			Fix: finding.Fixf("The copies do not match, so first pass the real disks of all nodes to 'kraftctl " +
				"preflight'. Continue only if it finds no problem."),
			Reminder: finding.Fixf("First pass the real disks of all nodes to 'kraftctl preflight'."),
		})
		return true
	})
}
