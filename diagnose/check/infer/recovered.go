// This file decides whether a node has missed a recovery of its quorum.

package infer

import (
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// HasReturned reports whether the running quorum was recovered without the node: the node's log lacks
// the recovery, or the node has kept a snapshot of the old quorum.
func HasReturned(p *check.Pass, n *check.Node) bool {
	status := LeaderStatus(p, n)
	return status != nil && n.HasMetadataRecords() && hasMissedRecovery(n, status.LeaderEpoch)
}

// hasMissedRecovery is like [HasReturned], for a quorum that has reached currentEpoch.
func hasMissedRecovery(n *check.Node, currentEpoch int32) bool {
	epoch := n.Log.EndEpoch
	if fault := n.Log.SnapshotFault; fault.Is(metalog.OtherHistory) {
		epoch = min(epoch, metalog.ParseName(fault.Snapshots[0]).Epoch)
	}
	return recoveryepoch.IsBetween(epoch, currentEpoch)
}
