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
			// The metadata does not show whether a controller is running, but a running broker needs one.
			if (id == n.NodeID || !n.IsBroker()) && p.mayBeRunning(broker) {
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
	return p.MayBeCopiedWhileRunning(n)
}

// mayBeRunning reports whether a registration can be that of a running process.
func (p *Pass) mayBeRunning(broker *image.Broker) bool {
	if broker.Fenced {
		return false
	}

	// A broker that stops after the controllers remains unfenced.
	n := p.PassedNode(broker.ID)
	return n == nil || !slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.CleanShutdown && dir.ShutdownEpoch == broker.Epoch
	})
}

// SkipCopiedReplicas records a difference between the replicas of n and other files, for a node for
// which [Pass.MayBeCopiedWhileRunning] is true.
func (p *Pass) SkipCopiedReplicas(n *Node) {
	p.skipCopied("whether the replicas of " + n.Title() + " have lost records")
}

// SkipCopiedMetadata is like [Pass.SkipCopiedReplicas] for a metadata log that is behind other files.
func (p *Pass) SkipCopiedMetadata() {
	p.skipCopied("whether the metadata logs have lost records")
}

func (p *Pass) skipCopied(what string) {
	p.SkipItem(finding.Skipped{
		What: what,
		Because: "the files do not match each other, which is normal for copies of running nodes, but a restored " +
			"or damaged disk can look the same",
		IsFailure: true,
		Fix: finding.Casef("If the cluster is running").Thenf("Pass kafka://HOST:PORT instead of the copies.").
			Casef("Otherwise").
			Thenf("Before you start any node, pass the configuration files of all nodes (as " +
				"ssh://HOST/PATH/server.properties). If the directories are the nodes' present disks, you can " +
				"instead pass them to 'kraftctl preflight'."),
	})
}
