// This file records how the user has passed the nodes, so that a printed command can pass them in
// the same form. A path from a node's disks may exist only on another machine.

package facts

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// IsPodAddress reports whether name, such as the configuration file of a node, refers to a pod.
func IsPodAddress(name string) bool { return source.IsKubernetes(name) }

// Access holds what a printed command needs in addition to [Node.Arguments].
type Access struct {
	// UnreadHosts are the ssh:// arguments that could not be read, whichever cluster they belong to.
	UnreadHosts []string
	// UnreachableHosts is how many of UnreadHosts did not accept a connection.
	UnreachableHosts int
	// Flags are the flags for hosts and connections.
	Flags []string
}

// ControllerFlags returns Flags for a command that has the kafka:// address of a controller.
func (a Access) ControllerFlags() []string { return source.FlagsForController(a.Flags) }

// Arguments returns the arguments with which a kraftctl command on this machine reads the node
// again: its configuration file, its address, its archive or its log directories.
func (n *Node) Arguments() []string {
	switch {
	case len(n.CollectedFrom) > 0:
		return n.CollectedFrom
	case n.HasConfigFile() && n.Config.Value.locatesDirectories():
		return []string{n.Settings().File}
	}

	var paths []string
	for _, dir := range n.Directories {
		if !dir.Absent {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}

// PresentArguments is like [Node.Arguments], but selects the complete metadata log even if the node
// was passed as DIR@POINT.
func (n *Node) PresentArguments() []string { return sliceutil.Map(n.Arguments(), source.WithoutPoint) }

// ControllerArguments returns the arguments with which doctor queries the cluster's controllers, or
// nil if no address of a controller is known.
func (c *Cluster) ControllerArguments() []string {
	// A workload and a configuration file also provide the route and the credentials. They are of no
	// use if they have just led to a broker only.
	if c.BrokerView == nil {
		if len(c.Pods) > 0 && c.Pods[0].Workload != "" {
			return slices.Concat([]string{c.Pods[0].Workload}, c.Pods[0].ClusterFlags)
		}
		for _, n := range c.Nodes {
			if n.HasConfigFile() && n.Config.Value.locatesDirectories() {
				return slices.Concat([]string{n.Settings().File}, c.Access.Flags)
			}
		}
	}

	// The addresses on a copied disk are not used, because they can mean another cluster here.
	if leader := c.LeaderQuery(); leader != nil {
		for _, voter := range leader.Status.Value.Voters {
			if servers := voter.Servers(); len(servers) > 0 && voter.ID == leader.Status.Value.LeaderID {
				return slices.Concat([]string{kafka.Scheme + servers[0]}, c.Access.ControllerFlags())
			}
		}
	}

	// A copied configuration cannot be the argument, because its log directories would seem to be lost.
	for _, n := range c.Nodes {
		if len(n.CopiedControllers) > 0 {
			address := kafka.Scheme + strings.Join(n.CopiedControllers, ",")
			return slices.Concat([]string{address}, c.Access.ControllerFlags())
		}
	}
	return nil
}

// locatesDirectories reports whether another command would find the node's directories in the file.
func (c *Config) locatesDirectories() bool {
	overridesDirectories := len(WithoutDirectories(c.Overrides)) < len(c.Overrides)
	file := c.Node.File
	isStream := file == inputfs.Stdin || fsx.IsDescriptor(file)
	return !overridesDirectories && !isStream
}

// Host is the machine that has a node's disks. The zero Host is this machine.
type Host struct {
	login []string // the words that precede a remote command
}

// HostOf returns the host of a node, and whether a command on this machine can reach it.
func (c *Cluster) HostOf(n *Node) (Host, bool) {
	if !n.IsRemote {
		return Host{}, true
	}
	address, _ := sliceutil.Find(n.CollectedFrom, source.IsSSH)
	login := source.SSHLogin(address)
	if login == nil {
		return Host{}, false
	}

	// If kraftctl needs a wrapper such as "sudo -u kafka" to read the disks, so do other programs.
	if i := slices.Index(c.Access.Flags, "--remote-command"); i >= 0 {
		if words := strings.Fields(c.Access.Flags[i+1]); len(words) > 1 {
			login = append(login, words[:len(words)-1]...)
		}
	}
	return Host{login: login}, true
}

// IsLocal reports whether h is this machine.
func (h Host) IsLocal() bool { return h.login == nil }

// CommandLine returns the arguments with which this machine runs a program on h.
func (h Host) CommandLine(args []string) []string {
	if h.IsLocal() {
		return args
	}
	// ssh joins its arguments, and the remote shell splits them again.
	return slices.Concat(h.login, sliceutil.Map(args, text.ShellQuote))
}
