// This file finds the ready nodes, the leader and the metadata of each cluster.

package online

import (
	"context"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
)

// ContactClusters contacts each cluster, and each address that the user passed. The result has
// another cluster for each address that leads to none of clusters.
func (q *Querier) ContactClusters(
	ctx context.Context, clusters []*Cluster, addresses []*source.Cluster,
) []*Cluster {
	for _, address := range addresses {
		query := &facts.QuorumQuery{Address: address.Address, IsForwarded: address.Options.Dial != nil}
		addressRoute := &Route{Options: address.Options, forwardedBrokers: address.Brokers, QuorumQuery: query}
		clusters = append(clusters, &Cluster{Routes: []*Route{addressRoute}})
	}

	ForEachQuery(clusters, func(cluster *Cluster) { q.contact(ctx, cluster) })
	clusters = mergeAddresses(clusters)
	ForEachQuery(clusters, q.addLocalBrokerRoute)
	return clusters
}

// contact determines which nodes are ready and which controller is the leader, and
// fetches the cluster metadata.
func (q *Querier) contact(ctx context.Context, cluster *Cluster) {
	var group sync.WaitGroup
	group.Go(func() {
		ForEachQuery(cluster.Routes, func(r *Route) {
			r.queryStatus(q.Connector, q.Now)
			q.awaitElection(ctx, r)
			r.watchProgress(q.Connector)
		})
	})
	if !q.IsStateOnly {
		ForEachQuery(cluster.Nodes, func(node *Node) { node.queryReadiness(ctx, q.Connector, q.Now) })
	}
	group.Wait()
	cluster.discountSlowLeader()

	leader := cluster.LeaderRoute()
	if leader == nil {
		ForEachQuery(cluster.Routes, func(r *Route) { r.nameSilentControllers(q.Connector) })
		return
	}
	for _, node := range cluster.Nodes {
		node.noteObserver(leader.Status.Value)
	}
	q.greetBrokers(cluster, leader)
	cluster.fetchMetadataVia(q.Connector, leader)
}

// awaitElection repeats a query to which a controller has answered that it is not the leader. That is
// normal for a moment whenever the active controller is restarted.
func (q *Querier) awaitElection(ctx context.Context, r *Route) {
	const attempts = 4

	defer func() { r.Options.Fresh = false }()
	r.Options.Fresh = true
	for range attempts {
		// A server that hangs has already cost more time than an election takes.
		mayBeElecting := r.Status.Reason.Cause == facts.NoLeader && !r.isUnanswered && !r.Status.Reason.IsSilent
		if !mayBeElecting || !Sleep(ctx, facts.SettlingTime/attempts) {
			return
		}
		r.queryStatus(q.Connector, q.Now)
	}
}
