// This file collects [facts.Cluster.LeaderSnapshot] and [facts.Cluster.LeaderDeletions].

package online

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// needsLeaderSnapshot reports whether a node depends on the leader to keep its replicas.
func needsLeaderSnapshot(c *facts.Cluster) bool {
	return slices.ContainsFunc(c.Nodes, func(n *facts.Node) bool { return len(n.UnlistedReplicas()) > 0 })
}

// FetchLeaderSnapshot sets c.LeaderSnapshot and c.LeaderDeletions from the active controller. It does
// nothing unless c.LiveMetadata is known.
func FetchLeaderSnapshot(c *facts.Cluster, connector Connector, controllers kafka.Options) {
	if !c.LiveMetadata.Known() || !needsLeaderSnapshot(c) {
		return
	}

	var snapshot *copies.LeaderSnapshot
	var deletions []clusterid.ID
	err := connector.ReadClusterLog(controllers, func(log *metalog.Log) (err error) {
		if snapshot, err = copies.ReadLeaderSnapshot(log); err != nil {
			return err
		}
		deletions, err = findDeletions(log, c.LiveMetadata.Value.Image, c.Nodes)
		return err
	})

	// The search for deletions can download every segment. If only that fails, the snapshot is still valid.
	c.LeaderSnapshot = facts.Observe(snapshot)
	if snapshot == nil {
		c.LeaderSnapshot = facts.NotKnown[*copies.LeaderSnapshot](QueryErrorReason(err))
	}
	c.LeaderDeletions = facts.Observe(deletions)
	if err != nil {
		c.LeaderDeletions = facts.NotKnown[[]clusterid.ID](QueryErrorReason(err))
	}
}

// ReadLeaderSnapshot sets c.LeaderSnapshot and c.LeaderDeletions from the controller with the most
// up-to-date log, which is the one that is predicted to win an election. logs has each node's log.
func ReadLeaderSnapshot(c *facts.Cluster, logs map[*facts.Node]*metalog.Log) {
	if c.LiveMetadata.Known() || len(c.Nodes) < 2 {
		return
	}
	leader := c.NewestAmong(func(n *facts.Node) bool { return n.Settings().IsController() && logs[n] != nil })
	if leader == nil || !needsLeaderSnapshot(c) {
		return
	}
	c.LeaderSnapshot = facts.Gather(func() (*copies.LeaderSnapshot, error) {
		return copies.ReadLeaderSnapshot(logs[leader])
	})
	c.LeaderDeletions = facts.Gather(func() ([]clusterid.ID, error) {
		return findDeletions(logs[leader], leader.MetadataLog.Value.State.Image, c.Nodes)
	})
}

// findDeletions searches the leader's log for the deletions of topics that the nodes' own logs lack.
// state is the metadata at the end of log.
func findDeletions(log *metalog.Log, state *image.Image, nodes []*facts.Node) ([]clusterid.ID, error) {
	unknown := map[clusterid.ID]bool{}
	for _, n := range nodes {
		for _, r := range n.UnlistedReplicas() {
			if state.Topics.ByID(r.TopicID) == nil {
				unknown[r.TopicID] = true
			}
		}
	}
	return ondisk.FindDeletedTopics(log, unknown)
}
