// This file collects what decides whether a starting broker can win an unclean election.

package online

import (
	"context"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// QueryElectionFacts sets [facts.Cluster.SilentBrokers] and [facts.Cluster.LeaderElectsUncleanly], if they
// can matter for one of the nodes.
func QueryElectionFacts(c *facts.Cluster, connector Connector, options kafka.Options) {
	c.SilentBrokers = nil
	c.LeaderElectsUncleanly = facts.Fact[bool]{}
	if !c.LiveMetadata.Known() {
		return
	}
	state := c.LiveMetadata.Value.Image
	starting := sliceutil.Filter(c.Nodes, func(n *facts.Node) bool {
		return !n.Ready && state.Topics.HasReplicaOn(n.Settings().NodeID)
	})
	if len(starting) == 0 {
		return
	}

	c.SilentBrokers = findSilentBrokers(c, connector, options)
	offline := replicatedPartitionsByBroker(state.Topics.Unsettled(), (*image.Partition).Offline)
	mayLackLeader := func(n *facts.Node) bool {
		id := n.Settings().NodeID
		isPeer := func(other int32) bool { return other != id }
		return len(offline[id]) > 0 || slices.ContainsFunc(c.SilentBrokers, isPeer)
	}
	if slices.ContainsFunc(starting, mayLackLeader) {
		c.LeaderElectsUncleanly = queryUncleanDefault(connector, options)
	}
}

// findSilentBrokers returns the unfenced brokers that have not just fetched the metadata log. If the
// leader does not describe the quorum, a broker must accept a connection instead.
func findSilentBrokers(c *facts.Cluster, connector Connector, options kafka.Options) []int32 {
	var status facts.Fact[*quorum.Status]
	if query := c.LeaderQuery(); query != nil {
		status = query.Status
	} else {
		status = describeQuorum(connector, options)
	}

	brokers := c.LiveMetadata.Value.Brokers
	unfenced := sliceutil.Reject(sliceutil.SortedKeys(brokers), func(id int32) bool { return brokers[id].Fenced })
	if status.Known() {
		return sliceutil.Filter(unfenced, func(id int32) bool {
			return id != status.Value.LeaderID && status.Value.IsSilent(id)
		})
	}

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	accepts := make([]bool, len(unfenced))
	sliceutil.ForEachConcurrently(unfenced, maxConcurrentQueries, func(i int, id int32) {
		servers := sliceutil.Map(brokers[id].Endpoints, func(e image.Endpoint) string {
			return kafka.Server(e.Host, int32(e.Port))
		})
		accepts[i] = len(servers) > 0 && acceptsConnection(ctx, connector, servers)
	})

	var silent []int32
	for i, id := range unfenced {
		if !accepts[i] {
			silent = append(silent, id)
		}
	}
	return silent
}

// queryUncleanDefault returns the active controller's value of [facts.Unclean].
func queryUncleanDefault(connector Connector, options kafka.Options) facts.Fact[bool] {
	cluster, err := connector.Connect(options)
	if err != nil {
		return facts.NotKnown[bool](QueryErrorReason(err))
	}
	defer cluster.Close()

	configs, err := cluster.LeaderConfigs(context.Background(), facts.Unclean)
	if err != nil {
		return facts.NotKnown[bool](QueryErrorReason(err))
	}
	value := configs[facts.Unclean].Value
	return facts.Observe(value != nil && strings.EqualFold(*value, "true"))
}
