// This file records how the user has passed the nodes, so that a printed command can pass them in
// the same form. A path from a node's disks may exist only on another machine.

package collect

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/transport"
)

// Access holds what a printed command needs in addition to [Node.Arguments].
type Access struct {
	// UnreadHosts are the ssh:// arguments that could not be read, whichever cluster they belong to.
	UnreadHosts []string
	// UnreachableHosts is how many of UnreadHosts did not accept a connection.
	UnreachableHosts int
	// Flags are the flags for hosts and connections.
	Flags []string
}

// accessOf returns the value of [Cluster.Access]. opener may be nil.
func accessOf(set *source.Set, opener *source.Opener) Access {
	var access Access
	for _, input := range set.Unusable {
		if source.IsHost(input.Name) && !source.IsKubernetes(input.Name) {
			access.UnreadHosts = append(access.UnreadHosts, input.Name)
		}
		if failure, ok := errors.AsType[*transport.Error](input.Err); ok && failure.Problem == transport.Unreachable {
			access.UnreachableHosts++
		}
	}
	if opener != nil {
		access.Flags = opener.AccessFlags()
	}
	return access
}

// Arguments returns the arguments with which a kraftctl command on this machine reads the node
// again: its configuration file, its address, its archive or its log directories.
func (n *Node) Arguments() []string {
	switch {
	case len(n.collectedFrom) > 0:
		return n.collectedFrom
	case n.HasConfigFile() && n.Config.Value.locatesDirectories():
		return []string{n.Settings().File}
	default:
		exists := func(dir *Directory) bool { return !dir.Absent }
		return sliceutil.Map(sliceutil.Filter(n.Directories, exists), func(dir *Directory) string { return dir.Path })
	}
}

// locatesDirectories reports whether another command would find the node's directories in the file.
func (c *Config) locatesDirectories() bool {
	overridesDirectories := len(withoutDirectories(c.Overrides)) < len(c.Overrides)
	file := c.Node.File
	isStream := file == inputfs.Stdin || file == "/dev/stdin" || strings.HasPrefix(file, "/dev/fd/")
	return !overridesDirectories && !isStream
}
