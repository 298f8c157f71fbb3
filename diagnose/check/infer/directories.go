// This file decides whether a node still has its log directories.

package infer

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// PlannedDirectories returns the paths of the directories that ensure is about to format.
func PlannedDirectories(n *facts.Node) []string {
	var paths []string
	for _, dir := range n.Directories {
		if dir.WillBeFormatted {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}

// HasUnformattedLog reports whether the node's metadata log directory has no meta.properties.
func HasUnformattedLog(n *check.Node) bool {
	return n.MetadataDirectory().Meta.Value.State == facts.Unformatted
}

// OwnNestedLogDirs returns the names of the subdirectories of dir that are formatted for the node,
// but are neither in its configuration nor copies of its log directories.
func OwnNestedLogDirs(n *check.Node, dir *facts.Directory) []string {
	var names []string
	for _, name := range sliceutil.SortedKeys(dir.NestedLogDirs) {
		meta := dir.NestedLogDirs[name]
		isCopy := meta.DirectoryID != nil && n.Facts.DirectoryWithID(*meta.DirectoryID) != nil
		isConfigured := n.Facts.Directory(filepath.Join(dir.Path, name)) != nil
		clusterID := n.Facts.ClusterID()
		isOwn := meta.NodeID != nil && *meta.NodeID == n.NodeID &&
			(clusterID == "" || identity.SameCluster(clusterID, meta.ClusterID))
		if isOwn && !isCopy && !isConfigured {
			names = append(names, name)
		}
	}
	return names
}

// HasDirectories reports whether the broker still has the log directories with the given IDs.
func HasDirectories(n *check.Node, ids []clusterid.ID) bool {
	missing := 0
	for _, id := range ids {
		if !IsDirectoryPresent(n, id) {
			missing++
		}
	}

	// A directory whose meta.properties has lost its directory.id can be any of the missing ones.
	unidentified := 0
	for _, dir := range n.DataDirectories() {
		if dir.UsedByBroker && dir.Meta.Value.DirectoryID == nil {
			unidentified++
		}
	}
	return missing <= unidentified
}

// IsDirectoryPresent reports whether the directory with an ID is in log.dirs and has not been emptied.
func IsDirectoryPresent(n *check.Node, id clusterid.ID) bool {
	dir := n.Facts.DirectoryWithID(id)
	return dir != nil && dir.UsedByBroker && slices.Contains(n.LogDirs, dir.Path)
}

// HasAllData reports whether the node has its metadata log and, according to that log,
// every log directory whose loss would put records at risk.
func HasAllData(n *check.Node) bool {
	if !n.HasMetadataRecords() {
		return false
	}
	if !n.IsBroker() {
		return true
	}
	if registration := n.Log.State.Brokers[n.NodeID]; registration != nil && len(registration.Directories) > 0 {
		return HasDirectories(n, registration.Directories) || hasEveryEligibleReplica(n)
	}
	// Before metadata.version 3.7-IV2, brokers do not register their directories.
	return hasAssignedReplicas(n, n.Log.State.Image)
}

// hasAssignedReplicas reports whether the node has every replica that metadata assigns to
// it.
func hasAssignedReplicas(n *check.Node, metadata *image.Image) bool {
	for topic, partition := range n.LocalPartitions(metadata) {
		if _, ok := n.FindReplica(check.PartitionName(topic, &partition)); !ok {
			return false
		}
	}
	return true
}
