// This file combines the backups that each have some directories of one node.

package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Complements reports whether two collected nodes can be different parts of one node. A node
// that was collected with its configuration already has all of its directories.
func (n *Node) Complements(other *Node) bool {
	areParts := n.MayHaveOtherDirectories && other.MayHaveOtherDirectories
	overlap := slices.ContainsFunc(other.Directories, func(dir *Directory) bool { return n.Directory(dir.Path) != nil })
	haveTwoLogs := n.HasMetadataLog() && other.HasMetadataLog()
	return areParts && !overlap && !haveTwoLogs
}

// Merge adds the directories of another backup of the same node, unless n already has them.
func (n *Node) Merge(other *Node) {
	added := sliceutil.Filter(other.Directories, func(dir *Directory) bool { return n.Directory(dir.Path) == nil })
	n.Directories = slices.SortedFunc(slices.Values(slices.Concat(n.Directories, added)), compareByPath)
	n.Running = n.Running || other.Running
}
