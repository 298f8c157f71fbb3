// This file tells from the disks of a node which ID it has, and where it stores partitions.

package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// StoredNodeID returns the first node ID in the node's directories, or -1 if none has one.
func (n *Node) StoredNodeID() int32 {
	for _, dir := range n.Directories {
		if id := dir.Meta.Value.NodeID; id != nil {
			return *id
		}
	}
	return UnknownNodeID
}

// BrokerDirectories returns the directories in which the node stores partitions. There are
// none if the node is only a controller.
func (n *Node) BrokerDirectories() []*Directory {
	if !n.MayHaveOtherDirectories {
		return sliceutil.Filter(n.Directories, func(dir *Directory) bool {
			return HoldsReplicas(n.Settings(), dir.Path)
		})
	}

	// Without a configuration, only the files show the node's roles.
	if !slices.ContainsFunc(n.Directories, func(dir *Directory) bool { return dir.UsedByBroker }) {
		return nil
	}
	return sliceutil.Reject(n.Directories, func(dir *Directory) bool {
		return dir.HasMetadataLog && !dir.UsedByBroker // a separate metadata.log.dir
	})
}
