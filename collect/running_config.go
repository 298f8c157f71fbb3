package collect

import (
	"context"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// BrokerConfigs holds the configuration that each running broker reports, by broker ID.
type BrokerConfigs map[int32]Fact[map[string]remote.BrokerConfig]

// remoteConfigsOf returns the configurations that the probed brokers have reported.
func remoteConfigsOf(probes []*BrokerProbe) BrokerConfigs {
	configs := BrokerConfigs{}
	for _, probe := range probes {
		if probe.config != nil {
			configs[probe.NodeID] = *probe.config
		}
	}
	return configs
}

// queryAllConfigs queries both the responding local brokers and the remote brokers.
func (c *collector) queryAllConfigs(cluster *clusterInputs) BrokerConfigs {
	connector := c.connector
	configs := BrokerConfigs{}
	if len(cluster.facts.RemoteConfigs) > 0 {
		isRemote := func(id int32) bool { return cluster.localNode(id) == nil }
		configs = remoteConfigsOf(c.probeBrokers(cluster, connector, isRemote))
	}

	for _, node := range cluster.nodes {
		if node.isRespondingBroker() {
			configs[node.member.ID] = node.queryRunningConfig(connector)
		}
	}
	return configs
}

// queryBrokerConfig returns the configuration that the broker at address reports.
func queryBrokerConfig(conn *remote.Cluster, address string, brokerID int32) Fact[map[string]remote.BrokerConfig] {
	running, err := conn.BrokerConfigs(context.Background(), address, []int32{brokerID})
	if err != nil {
		return NotKnown[map[string]remote.BrokerConfig](queryErrorReason(err))
	}
	return Observe(running)
}

// queryRunningConfig returns the configuration that a responding local broker reports.
func (n *configuredNode) queryRunningConfig(connector Connector) Fact[map[string]remote.BrokerConfig] {
	conn, err := connector.Connect(n.brokerOptions())
	if err != nil {
		return NotKnown[map[string]remote.BrokerConfig](queryErrorReason(err))
	}
	defer conn.Close()

	return queryBrokerConfig(conn, conn.Servers()[0], n.member.ID)
}
