package collect

import (
	"context"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// BrokerConfigs holds the configuration that each running broker reports, by broker ID.
type BrokerConfigs map[int32]Fact[map[string]remote.BrokerConfig]

// RunningConfigOf returns the configuration that a local or remote broker has reported.
func (c *Cluster) RunningConfigOf(id int32) Fact[map[string]remote.BrokerConfig] {
	if config, isQueried := c.RemoteConfigs[id]; isQueried {
		return config
	}
	for _, node := range c.Nodes {
		isQueried := node.RunningConfig.Known() || node.RunningConfig.Reason.Cause != NotCollected
		if isQueried && node.Settings().NodeID == id {
			return node.RunningConfig
		}
	}
	for _, probe := range c.BrokerProbes {
		if probe.NodeID == id && probe.Failure != nil {
			return NotKnown[map[string]remote.BrokerConfig](*probe.Failure)
		}
	}
	return NotKnown[map[string]remote.BrokerConfig](Reason{Message: fmt.Sprintf("broker %d was not queried", id)})
}

// remoteConfigsOf returns the configurations that the probed or contacted brokers have reported.
func remoteConfigsOf(probes []*BrokerProbe, contacts []*Contact) BrokerConfigs {
	configs := BrokerConfigs{}
	for _, contact := range contacts {
		if contact.config.Known() || contact.config.Reason.Cause != NotCollected {
			configs[contact.NodeID] = contact.config
		}
	}
	for _, probe := range probes {
		if probe.config != nil {
			configs[probe.NodeID] = *probe.config
		}
	}
	return configs
}

// queryAllConfigs queries both the responding local brokers and the remote brokers.
func (q *querier) queryAllConfigs(cluster *clusterInputs) BrokerConfigs {
	connector := q.connector
	configs := BrokerConfigs{}
	if len(cluster.facts.RemoteConfigs) > 0 {
		isRemote := func(id int32) bool { return cluster.localNode(id) == nil }
		configs = remoteConfigsOf(q.probeBrokers(cluster, connector, isRemote), nil)
	}

	for _, node := range cluster.nodes {
		if node.isRespondingBroker() {
			configs[node.member.ID] = node.queryRunningConfig(connector)
		}
	}
	return configs
}

// queryBrokerConfig returns the configuration that the broker at address reports.
// Without keys, it requests all settings.
func queryBrokerConfig(
	conn *remote.Cluster, address string, brokerID int32, keys ...string,
) Fact[map[string]remote.BrokerConfig] {
	running, err := conn.BrokerConfigs(context.Background(), address, []int32{brokerID}, keys...)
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
