package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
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

// LacksReportedVoterDisk is like [Node.LacksVoterDisk] for a caller that has not fetched the leader's log.
// status may be nil.
func (n *Node) LacksReportedVoterDisk(status *quorum.Status) bool {
	nodeID := n.Settings().NodeID
	if status == nil || !status.IsDynamic() || status.Voter(nodeID) == nil {
		return false
	}
	id, err := clusterid.Parse(status.Voter(nodeID).DirectoryID)
	return err == nil && n.DirectoryWithID(id) == nil
}

// DirectoryWithID returns the node's directory with the given directory ID, or nil.
func (n *Node) DirectoryWithID(id clusterid.ID) *Directory {
	for _, dir := range n.Directories {
		if own := dir.Meta.Value.DirectoryID; own != nil && *own == id {
			return dir
		}
	}
	return nil
}

// IsBehindFollower reports whether a process with the node's ID follows the leader, and has records that
// the node's metadata log lacks. Unlike being caught up, that is not true of a node that has just stopped.
// status may be nil.
func (n *Node) IsBehindFollower(status *quorum.Status) bool {
	if status == nil || !n.MetadataLog.Known() || n.IsAlreadyUp() {
		return false
	}
	end := n.MetadataLog.Value.EndOffset
	return end > 0 && slices.ContainsFunc(slices.Concat(status.Voters, status.Observers), func(r quorum.Replica) bool {
		return r.ID == n.Settings().NodeID && r.IsCaughtUp() && r.LogEndOffset > end
	})
}
