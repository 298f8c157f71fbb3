// This file lets a diagnosis on a broker's host see at least what one through its address sees.

package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// isRespondingBroker reports whether the node answers clients. A broker does that even while it
// is fenced or behind, or while its controller role is not ready.
func (n *configuredNode) isRespondingBroker() bool {
	return n.brokerResponds || n.isReadyBroker()
}

// localBroker returns a responding local broker, preferably a ready one, or nil.
func (c *clusterInputs) localBroker() *configuredNode {
	if node, found := sliceutil.Find(c.nodes, (*configuredNode).isReadyBroker); found {
		return node
	}
	node, _ := sliceutil.Find(c.nodes, (*configuredNode).isRespondingBroker)
	return node
}

// addLocalBrokerRoute adds the address of a local broker to a cluster whose metadata the controllers
// in the configuration files have not provided, as if the user had passed that address.
func (q *querier) addLocalBrokerRoute(cluster *clusterInputs) {
	node := cluster.localBroker()
	if node == nil || cluster.metadata.Known() || slices.ContainsFunc(cluster.routes, (*route).canUseBrokerView) {
		return
	}
	server := node.brokerOptions().Servers[0]
	query := &QuorumQuery{Address: remote.Scheme + server, IsViaLocalBroker: true}
	r := &route{QuorumQuery: query, options: node.brokerOptions(), broker: server}

	// Queries that have just failed are not repeated, because each could wait for another timeout.
	leader := cluster.leaderRoute()
	leaderless, isLeaderless := sliceutil.Find(cluster.routes, func(r *route) bool {
		return r.Status.Reason.Cause == NoLeader
	})
	switch {
	case leader != nil:
		r.Status = leader.Status
		r.awaitProgress = leader.awaitProgress
		r.MetadataFailure = leader.MetadataFailure
		r.HasReachedController = leader.Status.Value.Answered != leader.broker
	case isLeaderless && node.brokerLacksLeader:
		r.Status = leaderless.Status
	default:
		r.queryStatus(q.connector, q.now)
		r.broker = server
		if r.Status.Known() {
			cluster.fetchMetadataVia(q.connector, r)
		}
	}
	if cluster.metadata.Known() || r.canUseBrokerView() {
		cluster.routes = append(cluster.routes, r)
	}
}

// fetchMetadataVia sets the cluster's metadata, or else the route's MetadataFailure.
func (c *clusterInputs) fetchMetadataVia(connector Connector, r *route) {
	r.skipSilentControllers(connector)
	if metadata := fetchMetadata(connector, r.options); metadata.Known() {
		c.metadata = metadata
	} else {
		r.MetadataFailure = &metadata.Reason
	}
}
