// This file has the steps that start and stop nodes.

package advice

import (
	"path"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// StartFix returns the step that starts n.
func StartFix(n *check.Node) finding.Fix {
	return finding.Fixf("Start %s.", n.Title()).Does(finding.Start(n.NodeID))
}

// StopIfRunning returns the step that stops the node, or an empty fix if it is stopped.
func StopIfRunning(n *check.Node) finding.Fix {
	if !n.Facts.IsAlreadyUp() {
		return finding.Fix{}
	}
	return finding.Fixf("Stop %s.", n.Title()).Does(finding.Stop(n.NodeID))
}

// KillFix returns the steps that kill a node, and no other node on its host. reason is a clause that
// follows "Kill node 1 on its host". A node takes its lock only some seconds after the JVM has started.
func KillFix(nodeID int32, metadataLogDir, reason string) finding.Fix {
	kill := finding.NewCommand("fuser", "-k", "-KILL", path.Join(metadataLogDir, facts.LockName))
	return finding.Fixf("Kill node %d on its host, %s. If the node is still starting and the command finds no "+
		"process, repeat the command.", nodeID, reason).Run(kill).Does(finding.Stop(nodeID))
}

// NameNodes is like [text.Nodes], but abbreviates a long list.
func NameNodes(noun string, ids []int32) string {
	const maxNamed = 10
	if len(ids) <= maxNamed {
		return text.Nodes(noun, ids)
	}
	return noun + "s " + text.JoinFirstTen(text.Strings(ids))
}

// StartNodesFix returns the step that starts some nodes. noun is their role, or "node".
func StartNodesFix(noun string, ids ...int32) finding.Fix {
	return finding.Fixf("Start %s.", NameNodes(noun, ids)).Does(finding.Start(ids...))
}

// RestartFix returns the step that restarts a node. noun is its role, or "node".
func RestartFix(noun string, id int32) finding.Fix {
	return finding.Fixf("Restart %s %d.", noun, id).Does(finding.Restart(id))
}
