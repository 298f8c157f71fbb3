package scenario

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// addAnswers lets each unfenced broker that the quorum leader hears from answer, unless the scenario has
// its own contacts.
func addAnswers(cluster *facts.Cluster) {
	leader := cluster.LeaderQuery()
	if leader == nil || !cluster.LiveMetadata.Known() || len(cluster.Contacts) > 0 {
		return
	}

	status := leader.Status.Value
	brokers := cluster.LiveMetadata.Value.Brokers
	for _, id := range sliceutil.SortedKeys(brokers) {
		_, isDown := sliceutil.Find(cluster.Nodes, func(n *facts.Node) bool {
			return n.Settings().NodeID == id && n.IsDown()
		})
		fetches := slices.ContainsFunc(slices.Concat(status.Voters, status.Observers), func(r quorum.Replica) bool {
			return r.ID == id && !r.HasStopped()
		})
		if isDown || brokers[id].Fenced || !fetches {
			continue
		}

		address := fmt.Sprintf("kafka%d:9092", id)
		cluster.Contacts = append(cluster.Contacts, &facts.Contact{NodeID: id, Address: address})
		if !cluster.RunningConfigOf(id).WasRequested() {
			if cluster.RemoteConfigs == nil {
				cluster.RemoteConfigs = facts.BrokerConfigs{}
			}
			cluster.RemoteConfigs[id] = facts.Observe(map[string]kafka.BrokerConfig{})
		}
	}
}
