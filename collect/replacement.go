// This file collects the signs that another machine has taken over a node's ID.

package collect

import (
	"context"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// LacksRegisteredDirectories reports whether the node has run as a broker, but has none of the directories
// in its registration in state. A new disk does not count, because no broker has used it.
func (n *Node) LacksRegisteredDirectories(state *image.Image) bool {
	settings := n.Settings()
	broker := state.Brokers[settings.NodeID]
	if !settings.IsBroker() || broker == nil || len(broker.Directories) == 0 {
		return false
	}

	isUsed := false
	for _, dir := range n.Directories {
		id := dir.Meta.Value.DirectoryID
		if id == nil || slices.Contains(broker.Directories, *id) {
			return false
		}
		isUsed = isUsed || dir.UsedByBroker && slices.Contains(settings.LogDirs, dir.Path)
	}
	return isUsed
}

// LacksVoterDisk reports whether state has a voter with the node's ID, but with none of its directory IDs.
func (n *Node) LacksVoterDisk(state *image.Image) bool {
	voter := state.Voters[n.Settings().NodeID]
	if voter == nil || voter.Directory == clusterid.Zero || len(n.Directories) == 0 {
		return false
	}
	return !slices.ContainsFunc(n.Directories, func(dir *Directory) bool {
		id := dir.Meta.Value.DirectoryID
		return id == nil || *id == voter.Directory
	})
}

// addVoterDirectories sets VoterDirectories. It skips damage, which the survey of the log reports.
func (l *MetadataLog) addVoterDirectories(log *metalog.Log, node *Node) error {
	if !timeline.IsRecoveryBetween(0, l.EndEpoch) || !node.LacksVoterDisk(l.State.Image) {
		return nil
	}
	add := func(voters *metadata.VotersRecord) {
		for _, key := range metalog.VoterKeys(voters) {
			if key.ID == node.Settings().NodeID && !slices.Contains(l.VoterDirectories, key.Directory) {
				l.VoterDirectories = append(l.VoterDirectories, key.Directory)
			}
		}
	}

	for _, snapshot := range log.Snapshots {
		if snapshot.Offset == 0 {
			continue // the quorum may never have had the voters with which a disk was formatted
		}
		voters, _, err := log.SnapshotVoters(snapshot)
		if err != nil {
			return err
		}
		add(voters)
	}
	for batch, err := range log.BatchesSkippingNoOps(metalog.Whole()) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); err != nil && !isDamage {
			return err
		}
		if err == nil && batch.Control() {
			add(batch.Voters())
		}
	}
	return nil
}

// IsBehindFollower reports whether a process with the node's ID follows the leader, and has records that
// the node's metadata log lacks. Unlike being caught up, that is not true of a node that has just stopped.
// status may be nil.
func (n *Node) IsBehindFollower(status *quorum.Status) bool {
	if status == nil || !n.MetadataLog.Known() || n.Ready || n.Running {
		return false
	}
	end := n.MetadataLog.Value.EndOffset
	return end > 0 && slices.ContainsFunc(slices.Concat(status.Voters, status.Observers), func(r quorum.Replica) bool {
		return r.ID == n.Settings().NodeID && r.IsCaughtUp() && r.LogEndOffset > end
	})
}

// probeOtherProcess queries the leader for [Node.IsBehindFollower], and waits at most [promptTimeout].
func (n *Node) probeOtherProcess(connector Connector, options remote.Options) bool {
	cluster, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	status, err := quorum.Describe(ctx, cluster, cluster.Servers()...)
	return err == nil && n.IsBehindFollower(status)
}
