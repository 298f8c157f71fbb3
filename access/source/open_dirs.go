package source

import (
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file groups the log directories that [Open] finds into nodes.

// addTarget adds the backup, or else the log directories, that an argument refers to.
func (b *setBuilder) addTarget(argument string, target Target) {
	var dirs []Dir
	for _, log := range target.Logs {
		dirs = append(dirs, newDir(target, log))
	}
	if target.BackupArchive != nil {
		b.set.Nodes = append(b.set.Nodes, &Node{Name: argument, Backup: target.BackupArchive, Dirs: dirs})
		return
	}
	b.noteArchivedConfigs(target)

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
	if node.Backup != nil || node.Dirs[0].IsLocal != d.IsLocal {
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
	return ownErr == nil && otherErr == nil && identity.SameCluster(own.ClusterID, other.ClusterID) &&
		own.NodeID == other.NodeID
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

// FindLogDirectories returns the log directories in and below paths. areDisks is false if one of the
// paths cannot be a disk of a node on this machine: it is an address, an archive, an earlier point,
// an unpacked backup, or a flat copy of a metadata log.
func (o *Opener) FindLogDirectories(paths []string) (dirs []string, areDisks bool, err error) {
	for _, argument := range paths {
		if ClassifyPath(argument) != Directory {
			return nil, false, nil
		}

		// A log directory is not searched. It may have a failed disk, or the output of a recovery.
		found := []string{argument}
		if !HasMetadataLog(argument) {
			target, err := o.OpenTarget(argument, pathHint)
			if err != nil {
				return nil, false, err
			}

			found = nil
			for _, log := range target.Logs {
				if !log.LogDir().Nested && newDir(target, log).hasMetadataLog() {
					return nil, false, nil
				}
				found = append(found, log.LogDir().Path)
			}
		}

		switch {
		case len(found) == 0:
			return nil, false, AllLogDirs.notFoundError(argument)
		case slices.ContainsFunc(found, isUnpackedBackup):
			return nil, false, nil
		case fsx.Same(fsx.OS{}, found[0], argument):
			found = found[:1]
		}
		dirs = append(dirs, found...)
	}
	return dirs, true, nil
}

// isUnpackedBackup reports whether dir has the manifest of an archive that kraftctl has written.
func isUnpackedBackup(dir string) bool {
	return archive.KindOf(fsx.Dir(fsx.OS{}, dir)) != ""
}
