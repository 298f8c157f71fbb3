// This file lets a diagnosis on a broker's host see at least what one through its address sees.

package online

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// isRespondingBroker reports whether the node answers clients. A broker does that even while it
// is fenced or behind, or while its controller role is not ready.
func (n *Node) isRespondingBroker() bool {
	return n.BrokerResponds || n.IsReadyBroker()
}

// localBroker returns a responding local broker, preferably a ready one, or nil.
func (c *Cluster) localBroker() *Node {
	if node, found := sliceutil.Find(c.Nodes, (*Node).IsReadyBroker); found {
		return node
	}
	node, _ := sliceutil.Find(c.Nodes, (*Node).isRespondingBroker)
	return node
}

// addLocalBrokerRoute adds the address of a local broker to a cluster whose metadata the controllers
// in the configuration files have not provided, as if the user had passed that address.
func (q *Querier) addLocalBrokerRoute(cluster *Cluster) {
	node := cluster.localBroker()
	if node == nil || cluster.Metadata.Known() || slices.ContainsFunc(cluster.Routes, (*Route).canUseBrokerView) {
		return
	}
	server := node.brokerOptions().Servers[0]
	query := &facts.QuorumQuery{Address: kafka.Scheme + server, IsViaLocalBroker: true}
	r := &Route{QuorumQuery: query, Options: node.brokerOptions(), broker: server}

	// Queries that have just failed are not repeated, because each could wait for another timeout.
	leader := cluster.LeaderRoute()
	leaderless, isLeaderless := sliceutil.Find(cluster.Routes, func(r *Route) bool {
		return r.Status.Reason.Cause == facts.NoLeader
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
		r.queryStatus(q.Connector, q.Now)
		r.broker = server
		if r.Status.Known() {
			cluster.fetchMetadataVia(q.Connector, r)
		}
	}
	if cluster.Metadata.Known() || r.canUseBrokerView() {
		cluster.Routes = append(cluster.Routes, r)
	}
}

// fetchMetadataVia sets the cluster's metadata, or else the route's MetadataFailure.
func (c *Cluster) fetchMetadataVia(connector Connector, r *Route) {
	r.skipSilentControllers(connector)
	if metadata := fetchMetadata(connector, r.Options); metadata.Known() {
		c.Metadata = metadata
	} else {
		r.MetadataFailure = &metadata.Reason
	}
}
