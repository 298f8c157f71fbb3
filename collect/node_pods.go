package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// addNodePods sets [facts.ClusterSurvey.NodePods] for the clusters with a k8s:// address. Call it after
// the queries, during which a rolling update may have moved to the next pod.
func (c *collector) addNodePods() {
	for _, cluster := range c.clusters {
		facts := cluster.Facts
		var pods []podstatus.NodePod
		for _, query := range facts.Quorums {
			if source.IsKubernetes(query.Address) {
				pods = append(pods, c.Opener.NodePods(query.Address, serversOfNodes(facts))...)
			}
		}

		// The earlier answers of the cluster may show a node whose replacement has since finished.
		for i, pod := range pods {
			wasReplaced := func(earlier podstatus.NodePod) bool {
				return earlier.Name == pod.Name && earlier.Intent == podstatus.Replacing
			}
			if pod.State == podstatus.Ready && slices.ContainsFunc(facts.NodePods, wasReplaced) {
				pods[i].Intent = podstatus.Replacing
			}
		}
		facts.NodePods = pods
	}
}

// serversOfNodes returns the HOST:PORT addresses of the voters and registered brokers, by node ID.
func serversOfNodes(cluster *facts.Cluster) map[int32][]string {
	servers := map[int32][]string{}
	if leader := cluster.LeaderQuery(); leader != nil {
		for _, voter := range leader.Status.Value.Voters {
			servers[voter.ID] = voter.Servers()
		}
	}
	if cluster.LiveMetadata.Known() {
		for id, broker := range cluster.LiveMetadata.Value.Brokers {
			for _, endpoint := range broker.Endpoints {
				servers[id] = append(servers[id], endpoint.Address())
			}
		}
	}
	return servers
}
