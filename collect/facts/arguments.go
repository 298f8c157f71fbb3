// This file records how the user has passed the nodes, so that a printed command can pass them in
// the same form. A path from a node's disks may exist only on another machine.

package facts

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/source"
)

// IsClusterAddress reports whether name, such as the file of a finding, refers to a running cluster
// or to one of its pods rather than to a file.
func IsClusterAddress(name string) bool { return source.IsCluster(name) || source.IsKubernetes(name) }

// Access holds what a printed command needs in addition to [Node.Arguments].
type Access struct {
	// UnreadHosts are the ssh:// arguments that could not be read, whichever cluster they belong to.
	UnreadHosts []string
	// UnreachableHosts is how many of UnreadHosts did not accept a connection.
	UnreachableHosts int
	// Flags are the flags for hosts and connections.
	Flags []string
}

// Arguments returns the arguments with which a kraftctl command on this machine reads the node
// again: its configuration file, its address, its archive or its log directories.
func (n *Node) Arguments() []string {
	switch {
	case len(n.CollectedFrom) > 0:
		return n.CollectedFrom
	case n.HasConfigFile() && n.Config.Value.locatesDirectories():
		return []string{n.Settings().File}
	default:
		exists := func(dir *Directory) bool { return !dir.Absent }
		return sliceutil.Map(sliceutil.Filter(n.Directories, exists), func(dir *Directory) string { return dir.Path })
	}
}

// locatesDirectories reports whether another command would find the node's directories in the file.
func (c *Config) locatesDirectories() bool {
	overridesDirectories := len(WithoutDirectories(c.Overrides)) < len(c.Overrides)
	file := c.Node.File
	isStream := file == inputfs.Stdin || file == "/dev/stdin" || strings.HasPrefix(file, "/dev/fd/")
	return !overridesDirectories && !isStream
}
