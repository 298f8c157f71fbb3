package source

import (
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file groups the log directories that [Open] finds into nodes.

// addTarget adds the collection, or else the log directories, that an argument refers to.
func (b *setBuilder) addTarget(argument string, target Target) {
	var dirs []Dir
	for _, log := range target.Logs {
		dirs = append(dirs, newDir(target, log))
	}
	if target.Collection != nil {
		b.set.Nodes = append(b.set.Nodes, &Node{Name: argument, Collection: target.Collection, Dirs: dirs})
		return
	}

	// The directories of a node on this machine may be separate arguments. An archive shows the
	// node at another time, so its directories are combined only with each other.
	firstOfArgument := len(b.set.Nodes)
	for _, dir := range dirs {
		candidates := b.set.Nodes[firstOfArgument:]
		if dir.IsLocal {
			candidates = b.set.Nodes
		}
		if node, found := sliceutil.Find(candidates, dir.belongsTo); found {
			node.addDir(dir)
			continue
		}

		name := argument
		if len(dirs) > 1 {
			name = dir.Path
		}
		b.set.Nodes = append(b.set.Nodes, &Node{Name: name, Dirs: []Dir{dir}})
	}
}

// newDir returns the log directory that contains log, which belongs to target.
func newDir(target Target, log *metalog.Log) Dir {
	logDir := log.LogDir()
	root := log.Dir
	if logDir.Nested {
		root = path.Dir(root)
	}
	files, _ := fs.Sub(target.Src.FS, root) // fails only for an invalid path, and the log was found there

	return Dir{Path: logDir.Path, IsLocal: target.IsLocal(), Files: files, Log: log}
}

// belongsTo reports whether d is a directory of a node that consists of bare directories. A
// second directory with a metadata log is another copy of the node, and so does not belong to it.
func (d Dir) belongsTo(node *Node) bool {
	if node.Collection != nil || node.Dirs[0].IsLocal != d.IsLocal {
		return false
	}
	if slices.ContainsFunc(node.Dirs, d.isSame) {
		return true
	}
	if d.hasMetadataLog() && slices.ContainsFunc(node.Dirs, Dir.hasMetadataLog) {
		return false
	}

	own, ownErr := d.Log.LogDir().Properties()
	other, otherErr := node.Dirs[0].Log.LogDir().Properties()
	return ownErr == nil && otherErr == nil && own.ClusterID == other.ClusterID && own.NodeID == other.NodeID
}

// isSame reports whether two local directories are the same, possibly by different paths.
func (d Dir) isSame(other Dir) bool {
	return d.IsLocal && other.IsLocal && fsx.Same(fsx.OS{}, d.Path, other.Path)
}

// IsOneOf reports whether d is one of the log directories in a node's settings.
func (d Dir) IsOneOf(settings *config.Node) bool {
	isSame := func(dir string) bool { return fsx.Same(fsx.OS{}, d.Path, dir) }
	return d.IsLocal && slices.ContainsFunc(settings.Directories(), isSame)
}

// hasMetadataLog reports whether the directory has a segment or a snapshot.
func (d Dir) hasMetadataLog() bool {
	return len(d.Log.Segments) > 0 || len(d.Log.Snapshots) > 0
}

// addDir adds a directory to n, unless it was passed twice.
func (n *Node) addDir(dir Dir) {
	if !slices.ContainsFunc(n.Dirs, dir.isSame) {
		n.Dirs = append(n.Dirs, dir)
	}
}
