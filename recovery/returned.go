package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file covers the nodes that were declared dead, but return with their old disks.
//
// Such a node truncates its metadata log and follows the recovered quorum without lag. However, it
// keeps any snapshot that the old quorum wrote in the meantime, and never applies the recovered
// records before that snapshot. As a broker, it stays out of the ISRs. As the active controller, it
// keeps other brokers out of them (observed on 4.3.1).
//
// The invariant is that no node loads such a snapshot. Only the node's metadata log shows that. The
// checks of package start examine it, and have the fix that ensure, doctor and 'recover verify' print.

// directoryIDs returns the sorted directory IDs that state has for a node.
func directoryIDs(state *image.Image, id int32) []string {
	return slices.Compact(slices.Sorted(slices.Values(text.Strings(state.DirectoriesOf(id)))))
}

// IsFormerDirectory reports whether a dead node had a directory ID before the disaster. The ID that the
// plan gives to the seed's node does not count.
func (p *Plan) IsFormerDirectory(nodeID int32, directoryID string) bool {
	node := p.findNode(nodeID)
	if node == nil {
		return false
	}
	if directoryID == p.Seed.DirectoryID {
		return false // a replacement disk can get the ID of the lost one
	}
	return slices.Contains(node.FormerDirectories, directoryID)
}

// hasFormerDisk reports whether a dead node has a log directory from before the disaster. Any directory
// counts, because a broker does not register the ID of a separate metadata.log.dir.
func (p Rollout) hasFormerDisk(machine *Machine) bool {
	nodeID := machine.Node.NodeID
	if nodeID == p.Seed.NodeID && machine.DirectoryID == p.Seed.DirectoryID {
		return false
	}
	isFormer := func(dir metaprops.Directory) bool { return p.IsFormerDirectory(nodeID, dir.Properties.Directory()) }
	return p.IsFormerDirectory(nodeID, machine.DirectoryID) || slices.ContainsFunc(machine.Directories, isFormer)
}

// hasReturned reports whether a dead node has met the recovered quorum, and still has a snapshot with
// records that the seed does not keep.
func (p Rollout) hasReturned(machine *Machine) bool {
	node := p.findNode(machine.Node.NodeID)
	if node == nil || !node.Dead {
		return false
	}
	if !machine.HasSeenLeader {
		return false // it has not met the recovered quorum yet
	}
	for _, snapshot := range machine.Snapshots {
		// The old quorum wrote it, and the seed lacks some of its records.
		if snapshot.Epoch < p.Seed.Epoch && snapshot.Offset > p.Loss.Kept {
			return true
		}
	}
	return false
}

// isReplaced reports whether the recovered cluster knows a dead node only with new disks.
func (p Rollout) isReplaced(cluster *Cluster, node *Node) bool {
	if !node.Dead {
		return false
	}
	ids := directoryIDs(cluster.State, node.ID)
	for _, id := range ids {
		if slices.Contains(node.FormerDirectories, id) {
			return false
		}
	}
	return len(ids) > 0 // without any ID, nothing shows a new disk
}
