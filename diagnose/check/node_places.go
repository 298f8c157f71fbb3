// This file names a node's configuration in findings and in printed commands.

package check

import (
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Place returns the node's configuration file, and the position of the value of the first of keys
// that the file sets.
func (n *Node) Place(keys ...string) finding.Place {
	pos := n.Pos(keys...)
	return finding.Place{File: n.File, Line: pos.Line, Column: pos.Column}
}

// QuorumPlace returns the place in the configuration file that names the controllers.
func (n *Node) QuorumPlace() finding.Place {
	return n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers")
}

// ConfigArgument returns the node's configuration file for a printed command. It returns a
// placeholder if only directories were passed, because n.File is then one of those.
func (n *Node) ConfigArgument() string {
	if n.Facts.MayHaveOtherDirectories {
		return ConfigPlaceholder
	}
	return n.File
}

// SettingsLocation names the place where the user edits the node's settings. kraftctl derives the
// configuration of a pod, so that is not a file.
func (n *Node) SettingsLocation() string {
	switch {
	case n.Pod == nil:
		return n.File
	case n.Pod.Strimzi != nil:
		return "the resources of Strimzi cluster " + n.Pod.Strimzi.Name
	default:
		return "the manifests of " + n.Pod.Workload
	}
}

// DoctorCommand returns the command that diagnoses the node together with its configuration.
func (n *Node) DoctorCommand() finding.Command {
	if n.Pod != nil {
		return finding.NewCommand("kraftctl", "doctor", n.Pod.Workload).With(n.Pod.ClusterFlags...)
	}
	return finding.NewCommand("kraftctl", "doctor", n.ConfigArgument())
}

// ConfigPlaceholder stands in a printed command for the configuration of a node of which only
// directories were passed.
const ConfigPlaceholder = "CONFIG_FILE"
