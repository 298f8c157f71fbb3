// This file looks up a node's log directories.

package check

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
)

// MetadataDirectory returns the facts about metadata.log.dir. They are all unknown if the
// directory was not examined.
func (n *Node) MetadataDirectory() *facts.Directory {
	if dir := n.Facts.Directory(n.MetadataLogDir); dir != nil {
		return dir
	}
	return &facts.Directory{Path: n.MetadataLogDir}
}

// DataDirectories returns the directories in log.dirs.
func (n *Node) DataDirectories() []*facts.Directory {
	var dirs []*facts.Directory
	for _, dir := range n.Facts.Directories {
		if slices.Contains(n.LogDirs, dir.Path) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// WasShutDownUncleanly reports whether a used directory in log.dirs lacks the marker of a clean shutdown.
func (n *Node) WasShutDownUncleanly() bool {
	if n.Facts.BrokerResponds {
		return false // every broker deletes its clean shutdown marker when it starts
	}
	return slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool {
		return dir.UsedByBroker && !dir.CleanShutdown
	})
}

// LoadedDirectories returns the directories from which a broker will load replicas.
func (n *Node) LoadedDirectories() []*facts.Directory {
	return slices.DeleteFunc(n.DataDirectories(), func(dir *facts.Directory) bool {
		return !dir.Contents.Known() || n.IsOffline(dir.Path)
	})
}

// IsOffline reports whether Kafka will treat a log directory as failed.
func (n *Node) IsOffline(path string) bool {
	_, offline := n.Offline[path]
	return offline
}

// pathOnHost returns the original path of a file in the copy of a remote node's metadata
// directory. It returns any other string unchanged.
func (n *Node) pathOnHost(file string) string {
	if !n.Facts.IsRemote || n.Facts.LogPath == "" {
		return file
	}
	if rest, isInCopy := strings.CutPrefix(file, n.Facts.LogPath+"/"); isInCopy {
		return path.Join(n.MetadataLogDir, rest)
	}
	return file
}
