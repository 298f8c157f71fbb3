// This file collects [facts.Cluster.LeaderSnapshot].

package online

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/collect/ondisk"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// needsLeaderSnapshot reports whether a node depends on the leader to keep its replicas.
func needsLeaderSnapshot(c *facts.Cluster) bool {
	return slices.ContainsFunc(c.Nodes, func(n *facts.Node) bool { return len(n.UnlistedReplicas()) > 0 })
}

// FetchLeaderSnapshot sets [facts.Cluster.LeaderSnapshot] from the active controller. It does nothing
// unless c.LiveMetadata is known.
func FetchLeaderSnapshot(c *facts.Cluster, connector Connector, controllers remote.Options) {
	if !c.LiveMetadata.Known() || !needsLeaderSnapshot(c) {
		return
	}
	err := connector.ReadClusterLog(controllers, func(log *metalog.Log) error {
		snapshot, err := examineLeaderLog(log, c.LiveMetadata.Value.Image, c.Nodes)
		c.LeaderSnapshot = facts.Observe(snapshot)
		return err
	})
	if err != nil {
		c.LeaderSnapshot = facts.NotKnown[*copies.LeaderSnapshot](QueryErrorReason(err))
	}
}

// ReadLeaderSnapshot sets [facts.Cluster.LeaderSnapshot] from the controller with the most up-to-date
// log, which is the one that is predicted to win an election. logs has each node's log.
func ReadLeaderSnapshot(c *facts.Cluster, logs map[*facts.Node]*metalog.Log) {
	if c.LiveMetadata.Known() || len(c.Nodes) < 2 {
		return
	}
	leader := c.NewestAmong(func(n *facts.Node) bool { return n.Settings().IsController() && logs[n] != nil })
	if leader != nil && needsLeaderSnapshot(c) {
		c.LeaderSnapshot = facts.Gather(func() (*copies.LeaderSnapshot, error) {
			return examineLeaderLog(logs[leader], leader.MetadataLog.Value.State.Image, c.Nodes)
		})
	}
}

// examineLeaderLog reads the leader's snapshot, and searches its segments for the deletions that the
// nodes' own logs lack. state is the metadata at the end of log.
func examineLeaderLog(log *metalog.Log, state *image.Image, nodes []*facts.Node) (*copies.LeaderSnapshot, error) {
	snapshot, err := copies.ReadLeaderSnapshot(log)
	if err != nil {
		return nil, err
	}

	unknown := map[clusterid.ID]bool{}
	for _, n := range nodes {
		for _, r := range n.UnlistedReplicas() {
			if state.Topics.ByID(r.TopicID) == nil {
				unknown[r.TopicID] = true
			}
		}
	}

	// The search can download every segment. If it fails, the snapshot is still valid, and the
	// replicas are reported as if the leader's retention had removed the deletions.
	snapshot.DeletedTopics, _ = ondisk.FindDeletedTopics(log, unknown)
	return snapshot, nil
}
