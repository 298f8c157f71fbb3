package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// LeaderComparison states whether the log of a quorum leader contains the history of another node.
type LeaderComparison struct {
	Leader quorum.Status `json:"leader"`
	copies.Inclusion

	// WrongVoters is set if the leader's log contradicts the voters in the node's snapshot.
	WrongVoters *metalog.SnapshotFault `json:"-"`
}

// SplitBrain compares the logs of two leaders of one cluster. Leader has at least as many
// voters as Rival.
type SplitBrain struct {
	LeaderComparison
	Rival quorum.Status `json:"rival"`
}

// RecordedVoters returns the voters in the node's quorum-state file, in ascending order.
func (n *Node) RecordedVoters() []int32 {
	if !n.MetadataLog.Known() || n.MetadataLog.Value.QuorumState == nil {
		return nil
	}
	return slices.Sorted(slices.Values(n.MetadataLog.Value.QuorumState.Voters))
}

// HasChangedVoters reports whether the node belongs to a static quorum, and has last run with
// other voters than those in controller.quorum.voters.
func (n *Node) HasChangedVoters() bool {
	recorded := n.RecordedVoters()
	configured := n.Settings().VoterIDs()
	if len(recorded) == 0 || len(configured) == 0 {
		return false
	}
	isDynamic := len(n.MetadataLog.Value.State.Voters) > 0 && n.Settings().Release >= release.V3_9
	return !isDynamic && !slices.Equal(recorded, configured)
}

// HasUnidentifiedLog reports whether a stopped node's metadata log may have records, and no
// meta.properties on that disk states their cluster. A file that is only planned states nothing.
// It is false for a bare directory, which may be an incomplete copy.
func (n *Node) HasUnidentifiedLog() bool {
	dir := n.Directory(n.Settings().MetadataLogDir)
	if dir == nil || !dir.HasMetadataLog || n.MayHaveOtherDirectories || n.IsAlreadyUp() {
		return false
	}

	// The file may be intact if the disk has failed, or if a recovery has renamed the file.
	meta := dir.Meta.Value
	isLost := dir.Meta.Known() && !meta.ReadFailed && meta.State != Recovering && !meta.HasClusterID()
	mayHaveRecords := !n.MetadataLog.Known() || n.MetadataLog.Value.EndOffset > 0
	return (isLost || dir.WillBeFormatted) && mayHaveRecords
}
