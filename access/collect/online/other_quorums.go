package online

import (
	"context"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// CompareAddresses adds to [facts.QuorumQuery.Probes] the listed addresses that lead to another quorum.
// The first answer decides which quorum a route describes, so the other answers would go unnoticed.
func (q *Querier) CompareAddresses(ctx context.Context, clusters []*Cluster) {
	led := sliceutil.Filter(clusters, func(cluster *Cluster) bool { return cluster.LeaderRoute() != nil })
	if q.IsStateOnly { // otherwise, Route.probe has done this
		ForEachQuery(led, func(cluster *Cluster) { cluster.probeListed(ctx, q.Connector) })
	}

	// The files and the Kubernetes workloads of several clusters can be examined together, but
	// addresses are taken to be those of one cluster.
	for i, cluster := range led {
		first := led[0].LeaderRoute()
		r := cluster.LeaderRoute()
		isBareAddress := r.Address != "" && !r.IsForwarded && !r.IsViaLocalBroker && len(cluster.Nodes) == 0
		if other := r.Status.Value; i > 0 && isBareAddress && first.Status.Value.HasOtherClusterID(other) {
			probe := quorum.EndpointProbe{Server: other.Answered, Other: other, IsListed: true}
			first.Probes.Endpoints = append(first.Probes.Endpoints, probe)
		}
	}
}

// probeListed sets the Probes of the route to the leader, for the servers of all routes.
func (c *Cluster) probeListed(ctx context.Context, connector Connector) {
	leader := c.LeaderRoute()
	var servers []string
	for _, r := range c.Routes {
		servers = append(servers, r.Options.Servers...)
	}
	if len(servers) < 2 {
		return
	}

	conn, err := connector.Connect(leader.Options)
	if err != nil {
		return // cannot happen, because the same options have led to the leader
	}
	defer conn.Close()
	leader.Probes = quorum.ProbeListed(ctx, conn, leader.Status.Value, servers)
}
