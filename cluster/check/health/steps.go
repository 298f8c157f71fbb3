// This file has the steps that the fixes of several checks share.

package health

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// nameNodes is like [text.Nodes], but abbreviates a long list.
func nameNodes(noun string, ids []int32) string {
	const maxNamed = 10
	if len(ids) <= maxNamed {
		return text.Nodes(noun, ids)
	}
	return noun + "s " + text.JoinFirstTen(text.Strings(ids))
}

func startFix(noun string, ids ...int32) finding.Fix {
	return finding.Fixf("Start %s.", nameNodes(noun, ids)).Does(finding.Start(ids...))
}

func restartFix(noun string, id int32) finding.Fix {
	return finding.Fixf("Restart %s %d.", noun, id).Does(finding.Restart(id))
}

// hungNodeFix is the advice for a node that accepts connections, but does not respond.
func hungNodeFix(id int32) finding.Fix {
	return finding.Fixf("Check whether the process of node %d is suspended, or is stalled by garbage collection "+
		"or a disk.", id).
		Casef("If the node does not recover").Then(restartFix("node", id))
}

// askControllerFix replaces advice that a broker's view of the metadata cannot justify.
func askControllerFix(health *brokerHealth) finding.Fix {
	if health.lacksLeader { // only the leader serves the metadata log
		return finding.Advice("Run this check again when the quorum has a leader.")
	}
	return finding.Advice("Get the next step from the metadata log.").Run(finding.QueryController)
}

// failedDiskFix is the advice for a running broker with an offline log directory.
func failedDiskFix(broker int32) finding.Fix {
	return finding.Fixf("Look for disk errors in the server log of broker %d and in dmesg.", broker).
		Thenf("Once the disk is usable, restart the broker.").Does(finding.Restart(broker)).
		Casef("To replace the disk").Thenf("Follow the runbook.").See("lost-disk")
}
