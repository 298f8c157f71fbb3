package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var idleBroker = finding.Register(finding.Rule{
	Slug:     "broker-leads-nothing",
	Severity: finding.Info,
	What: "A running broker leads no partition and Kafka will not change that. Either the broker has no replicas, " +
		"or it has restarted and auto.leader.rebalance.enable is false.",
	Why: "The other brokers serve all clients, and may be overloaded.",
	Fix: "Elect the preferred leaders with kafka-leader-election.sh, or assign partitions to the broker with " +
		"kafka-reassign-partitions.sh.",
})

var leadershipCheck = &check.Check{
	Subject: "the distribution of the leaders",
	Rules:   []*finding.Rule{idleBroker},
	Needs:   collect.KindLiveMetadata,
	Optional: collect.KindStoredMetadata | collect.KindLeader | collect.KindRemoteConfigs |
		collect.KindRunningConfig,
	Cluster: checkLeadership,
}

// minPartitionsPerBroker is the average from which an idle broker cannot be chance.
const minPartitionsPerBroker = 4

// brokerLoad counts the partitions of one broker.
type brokerLoad struct {
	replicas, leaders int
	preferred         int // those of which it is the preferred leader, and in sync
}

// checkLeadership reports the brokers that will keep serving no clients.
func checkLeadership(p *check.Pass) {
	metadata, source := p.ObservedMetadata()
	if metadata == nil || metadata.Topics.Partitions() < minPartitionsPerBroker*len(metadata.Brokers) {
		return
	}
	if len(p.Cluster.BrokerView.Doubts()) > 0 {
		return // a broker may lead partitions that were not seen
	}
	loads := countLoads(metadata)
	isRebalanceOff := slices.Contains(runningValues(p, "auto.leader.rebalance.enable"), "false")

	var empty, demoted []int32
	for _, id := range sliceutil.SortedKeys(loads) {
		broker := metadata.Brokers[id]
		switch load := loads[id]; {
		case broker.Fenced || len(broker.Cordoned) > 0 || load.leaders > 0:
		case load.replicas == 0:
			empty = append(empty, id)
		case load.preferred > 0 && isRebalanceOff:
			demoted = append(demoted, id)
		}
	}

	if len(demoted) > 0 {
		f := idleBroker.At(source, "no partition is led by %s", text.Nodes("broker", demoted))
		f = f.WithEvidence("auto.leader.rebalance.enable is false, so leadership does not return after a restart")
		f.Fix = finding.Advice("Elect the preferred leaders.").Run(toolCommand("kafka-leader-election.sh",
			brokerConnection(metadata), "--election-type", "preferred", "--all-topic-partitions"))
		p.Report(f)
	}
	if len(empty) > 0 {
		f := idleBroker.At(source, "no replica is assigned to %s", text.Nodes("broker", empty))
		f.Why = "Kafka does not move existing partitions to a new broker. " + f.Why
		f.Fix = finding.Advice("To spread the load, reassign partitions with kafka-reassign-partitions.sh.")
		p.Report(f)
	}
}

// countLoads returns the load of each registered broker.
func countLoads(metadata *image.Image) map[int32]*brokerLoad {
	loads := map[int32]*brokerLoad{}
	for id := range metadata.Brokers {
		loads[id] = &brokerLoad{}
	}
	for _, partition := range metadata.Topics.All() {
		for i, id := range partition.Replicas {
			load := loads[id]
			if load == nil {
				continue
			}
			load.replicas++
			if id == partition.Leader {
				load.leaders++
			}
			if i == 0 && slices.Contains(partition.ISR, id) {
				load.preferred++
			}
		}
	}
	return loads
}
