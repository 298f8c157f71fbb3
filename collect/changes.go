package collect

import (
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxLocalLag is the number of records by which a node's own metadata log may be behind the
// leader's and still stand in for it. An idle leader appends two records per second.
const maxLocalLag = 2

// readRecentChanges returns the recent changes in a cluster's metadata log. c.facts must
// be set. The fact is not collected if neither a local log nor the leader is available.
//
// A local log is preferred if it is up to date. It has more snapshots to start from than the
// leader serves, and it is available even if a change has locked kraftctl out.
func (s *Survey) readRecentChanges(c *surveyedCluster) Fact[*timeline.Recent] {
	local := c.facts.NodeWithNewestLog()
	leader := c.leaderRoute()
	canFetch := c.metadata.Known() && leader != nil

	if local != nil {
		end := local.MetadataLog.Value.State.Provenance
		isUpToDate := canFetch && end.Offset >= c.metadata.Value.Provenance.Offset-maxLocalLag
		if isUpToDate || !canFetch {
			return gather(func() (*timeline.Recent, error) { return readLocalChanges(local, end) })
		}
	}
	if !canFetch {
		return Fact[*timeline.Recent]{}
	}

	var recent *timeline.Recent
	err := s.request.Connector.ReadClusterLog(leader.options, func(log *metalog.Log) (err error) {
		recent, err = timeline.ReadRecent(log, c.metadata.Value.Provenance)
		return err
	})
	if err != nil {
		return NotKnown[*timeline.Recent](queryErrorReason(err))
	}
	return Observe(recent)
}

// readLocalChanges reads the recent changes in a node's own metadata log, up to end.
// A node without a log has no changes.
func readLocalChanges(node *Node, end image.Provenance) (*timeline.Recent, error) {
	log, err := openMetadataLog(node)
	if log == nil || err != nil {
		return &timeline.Recent{}, err
	}
	return timeline.ReadRecent(log, end)
}

// NodeWithNewestLog returns the node whose own metadata log is the most up to date. It
// returns nil if no node has a log with records. A node with the disk of another cluster
// does not count.
func (c *Cluster) NodeWithNewestLog() *Node {
	clusterID := ""
	if leader := c.LeaderQuery(); leader != nil {
		clusterID = leader.Status.Value.ClusterID
	}

	var best *Node
	for _, node := range c.Nodes {
		log := node.MetadataLog
		isForeign := clusterID != "" && node.ClusterID() != clusterID
		lacksRecords := !log.Known() || log.Value.EndOffset == 0
		if lacksRecords || isForeign {
			continue
		}
		if best == nil || log.Value.End().Compare(best.MetadataLog.Value.End()) > 0 {
			best = node
		}
	}
	return best
}
