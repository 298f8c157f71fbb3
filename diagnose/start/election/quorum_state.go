package election

import (
	"fmt"
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// QuorumStateContradicts is the rule for controllers that disagree about the leader of an epoch.
var QuorumStateContradicts = finding.Register(finding.Rule{
	Slug:     "quorum-state-inconsistent",
	Severity: finding.Error,
	// The usual fix is a start, which would destroy the last copy of the metadata.
	Causes: finding.Causes{InCluster: []*finding.Rule{clusterrules.MetadataLost}},
	What: "A controller's quorum-state file disagrees with the other controllers about the leader of an epoch. " +
		"The file was deleted, edited or restored from an older copy.",
	Why: "The controller will exit as soon as it contacts the other controllers.",
	Fix: "Run 'kraftctl doctor' with the log directories of all controllers, because the conflict can also mean " +
		"a split brain.\nIf the logs have not diverged, start the other controllers first and wait until they elect " +
		"a leader.\nStart the controller that has the conflicting quorum-state file.",
})

// QuorumStateCheck finds a controller that exits when another voter tells it who led an
// epoch (KafkaRaftClient.maybeHandleCommonResponse; seen on 3.9.2, 4.1.2 and 4.3.1).
var QuorumStateCheck = &check.Check{
	Subject:  "the metadata log",
	Needs:    facts.KindMetadataLog | facts.KindVoters,
	EachNode: checkQuorumState,
}

func checkQuorumState(p *check.Pass, n *check.Node) {
	for _, other := range p.Nodes {
		otherState := other.Log.QuorumState
		isOtherVoter := other != n && other.IsVoter()
		if !isOtherVoter || !infer.RemembersLeader(otherState) {
			continue
		}

		// The former leader is affected even if a new disk has cost it its vote.
		wasLeader := n.IsController() && otherState.LeaderID == n.NodeID
		isAffected := n.IsVoterFor(other) || wasLeader
		if !isAffected || !contradictsLeader(n, otherState) {
			continue
		}

		place := finding.Place{File: filepath.Join(n.MetadataLogDir, metalog.PartitionDir, "quorum-state")}
		f := QuorumStateContradicts.At(place,
			"the quorum-state of %s conflicts with %s, which recorded node %d as leader of epoch %d",
			n.Title(), other.Title(), otherState.LeaderID, otherState.LeaderEpoch)

		// If the conflict comes from a split brain, the finding about the diverged logs prohibits these starts.
		f.Fix = startAfterLeaderFix(n)
		p.Exit(n, f, fmt.Sprintf(
			"Received request or response with leader OptionalInt[%d] and epoch %d "+
				"which is inconsistent with current leader",
			otherState.LeaderID, otherState.LeaderEpoch))
	}
}

// contradictsLeader reports whether a node cannot accept the leader in another node's
// quorum-state.
func contradictsLeader(n *check.Node, otherState *metalog.Quorum) bool {
	// If the node's quorum-state is missing or older than its log, the node starts in the
	// last epoch of the log without knowing a leader.
	const noLeader = -1
	own := metalog.Quorum{LeaderID: noLeader, LeaderEpoch: n.Log.EndEpoch}
	if state := n.Log.QuorumState; state != nil && state.LeaderEpoch >= n.Log.EndEpoch {
		own = *state
	}
	sameEpoch := own.LeaderEpoch == otherState.LeaderEpoch

	// If the other node names this node as the leader, this node must remember being leader.
	if otherState.LeaderID == n.NodeID {
		disagreesOnLeader := sameEpoch && own.LeaderID != n.NodeID
		return otherState.LeaderEpoch > own.LeaderEpoch || disagreesOnLeader
	}
	if !sameEpoch || !infer.RemembersLeader(&own) || own.LeaderID == otherState.LeaderID {
		return false
	}

	// The two files name different leaders for one epoch. The log shows which is wrong.
	logged := n.Log.State.Leader
	return logged.Epoch != own.LeaderEpoch || logged.ID != own.LeaderID
}
