package online

import (
	"context"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
)

// remoteConfigsOf returns the configurations that the probed or contacted brokers have reported.
func remoteConfigsOf(probes []*facts.BrokerProbe, contacts []*facts.Contact) facts.BrokerConfigs {
	configs := facts.BrokerConfigs{}
	for _, contact := range contacts {
		if contact.Config.WasRequested() {
			configs[contact.NodeID] = contact.Config
		}
	}
	for _, probe := range probes {
		if probe.Config.WasRequested() {
			configs[probe.NodeID] = probe.Config
		}
	}
	return configs
}

// queryAllConfigs queries both the responding local brokers and the remote brokers.
func (q *Querier) queryAllConfigs(cluster *Cluster) facts.BrokerConfigs {
	configs := facts.BrokerConfigs{}
	if len(cluster.Facts.RemoteConfigs) > 0 {
		isRemote := func(id int32) bool { return cluster.localNode(id) == nil }
		configs = remoteConfigsOf(q.probeBrokers(cluster, isRemote), nil)
	}

	for _, node := range cluster.Nodes {
		if node.isRespondingBroker() {
			configs[node.Member.ID] = node.queryRunningConfig(q.Connector)
		}
	}
	return configs
}

// queryBrokerConfig returns the configuration that the broker at address reports.
// Without keys, it requests all settings.
func queryBrokerConfig(
	conn *kafka.Cluster, address string, brokerID int32, keys ...string,
) facts.Fact[map[string]kafka.BrokerConfig] {
	running, err := conn.BrokerConfigs(context.Background(), address, []int32{brokerID}, keys...)
	if err != nil {
		return facts.NotKnown[map[string]kafka.BrokerConfig](QueryErrorReason(err))
	}
	return facts.Observe(running)
}

// queryRunningConfig returns the configuration that a responding local broker reports.
func (n *Node) queryRunningConfig(connector Connector) facts.Fact[map[string]kafka.BrokerConfig] {
	conn, err := connector.Connect(n.brokerOptions())
	if err != nil {
		return facts.NotKnown[map[string]kafka.BrokerConfig](QueryErrorReason(err))
	}
	defer conn.Close()

	return queryBrokerConfig(conn, conn.Servers()[0], n.Member.ID)
}

func (q *Querier) addRunningConfig(node *Node) {
	if node.isRespondingBroker() {
		node.RunningConfig = node.queryRunningConfig(q.Connector)
	}
}
