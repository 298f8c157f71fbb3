package collect

import (
	"context"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// compareAddresses adds to [QuorumQuery.Probes] the listed addresses that lead to another quorum.
// The first answer decides which quorum a route describes, so the other answers would go unnoticed.
func (q *querier) compareAddresses(ctx context.Context, clusters []*clusterInputs) {
	led := sliceutil.Filter(clusters, func(cluster *clusterInputs) bool { return cluster.leaderRoute() != nil })
	if q.isStateOnly { // otherwise, route.probe has done this
		forEachQuery(led, func(cluster *clusterInputs) { cluster.probeListed(ctx, q.connector) })
	}

	// The files and the Kubernetes workloads of several clusters can be examined together, but
	// addresses are taken to be those of one cluster.
	for i, cluster := range led {
		first := led[0].leaderRoute()
		r := cluster.leaderRoute()
		isBareAddress := r.Address != "" && !r.IsForwarded && !r.IsViaLocalBroker && len(cluster.nodes) == 0
		if other := r.Status.Value; i > 0 && isBareAddress && first.Status.Value.HasOtherClusterID(other) {
			probe := quorum.EndpointProbe{Server: other.Answered, Other: other, IsListed: true}
			first.Probes.Endpoints = append(first.Probes.Endpoints, probe)
		}
	}
}

// probeListed sets the Probes of the route to the leader, for the servers of all routes.
func (c *clusterInputs) probeListed(ctx context.Context, connector Connector) {
	leader := c.leaderRoute()
	var servers []string
	for _, r := range c.routes {
		servers = append(servers, r.options.Servers...)
	}
	if len(servers) < 2 {
		return
	}

	conn, err := connector.Connect(leader.options)
	if err != nil {
		return // cannot happen, because the same options have led to the leader
	}
	defer conn.Close()
	leader.Probes = quorum.ProbeListed(ctx, conn, leader.Status.Value, servers)
}
