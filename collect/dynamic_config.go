package collect

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// DynamicConfigs returns the dynamic configs that apply to a broker.
func DynamicConfigs(state *image.Image, brokerID int32) config.Dynamic {
	return config.Dynamic{
		Default: state.Configs[image.Resource{Type: image.BrokerConfig}],
		Broker:  state.Configs[image.Resource{Type: image.BrokerConfig, Name: strconv.Itoa(int(brokerID))}],
	}
}

// NewestMetadata returns the live metadata, or else the state at the end of the most
// up-to-date metadata log. It returns nil if neither is known.
func (c *Cluster) NewestMetadata() *image.Image {
	if c.LiveMetadata.Known() {
		return c.LiveMetadata.Value.Image
	}

	var newest *MetadataLog
	for _, node := range c.Nodes {
		log := node.MetadataLog.Value
		if node.MetadataLog.Known() && (newest == nil || log.End().Compare(newest.End()) > 0) {
			newest = log
		}
	}
	if newest == nil {
		return nil
	}
	return newest.State.Image
}

// EffectiveConfig returns the configuration that a broker will run with after it has started
// in a cluster with the given metadata. It performs no I/O.
func (n *Node) EffectiveConfig(state *image.Image) *config.Effective {
	startup := config.Startup{
		File:           n.Config.Value.Verdict,
		Current:        DynamicConfigs(state, n.Settings().NodeID),
		UnusableStores: map[string]string{},
	}
	if n.MetadataLog.Known() {
		startup.Snapshot = n.MetadataLog.Value.SnapshotConfigs
	}
	for listener, stores := range n.DynamicStores {
		if failure := stores.Value.Failure; failure != nil {
			startup.UnusableStores[listener] = failure.Message
		}
	}
	return config.Resolve(startup)
}

// openDynamicStores returns [Node.DynamicStores].
func openDynamicStores(node *Node, state *image.Image) map[string]Fact[Stores] {
	settings := node.Settings()
	if state == nil || !settings.IsBroker() {
		return nil
	}

	dynamic := DynamicConfigs(state, settings.NodeID)
	var listeners []string
	for key := range dynamic.Broker {
		listener := config.TLSListenerOf(key)
		if _, usesTLS := node.Stores[listener]; usesTLS && !slices.Contains(listeners, listener) {
			listeners = append(listeners, listener)
		}
	}
	if len(listeners) == 0 {
		return nil
	}

	effective := node.Config
	effective.Value = &Config{Verdict: &config.Verdict{Node: node.Config.Value.WithDynamic(dynamic)}}
	stores := map[string]Fact[Stores]{}
	for _, listener := range listeners {
		stores[listener] = openListenerStores(effective, listener)
	}
	return stores
}

// BrokerConfigs holds the configuration that each running broker reports, by broker ID.
type BrokerConfigs map[int32]Fact[map[string]remote.BrokerConfig]

// queryRemoteConfigs queries the brokers that are not among the local nodes. It omits the
// brokers that are already known to be unreachable.
func (c *surveyedCluster) queryRemoteConfigs(connector Connector, advertised Fact[Advertised]) BrokerConfigs {
	isLocalOrUnreachable := func(broker *AdvertisedBroker) bool {
		isLocal := slices.ContainsFunc(c.nodes, func(n *surveyedNode) bool { return n.member.ID == broker.NodeID })
		return isLocal || broker.Failure != nil
	}
	brokers := slices.DeleteFunc(slices.Clone(advertised.Value.Brokers), isLocalOrUnreachable)
	if advertised.Known() && len(brokers) == 0 {
		return nil
	}

	options, _, found := c.findBroker(connector)
	switch {
	case !found:
		options, brokers = c.registeredBrokers()
	case !advertised.Known():
		// The other checks report a broker that does not answer.
		brokers, _ = listBrokers(connector, options)
	}
	brokers = slices.DeleteFunc(brokers, isLocalOrUnreachable)

	options.Resolve = nil
	configs := BrokerConfigs{}
	var mutex sync.Mutex
	forEach(brokers, func(broker *AdvertisedBroker) {
		running := queryBrokerConfig(connector, options, broker.Address, broker.NodeID)
		mutex.Lock()
		defer mutex.Unlock()
		configs[broker.NodeID] = running
	})
	return configs
}

// registeredBrokers returns the way to the unfenced brokers if the user passed only the address
// of a controller. The client settings for that controller can work only on a listener with the
// same security protocol.
func (c *surveyedCluster) registeredBrokers() (remote.Options, []*AdvertisedBroker) {
	leader := c.leaderRoute()
	if leader == nil || leader.Address == "" || leader.IsForwarded || !c.metadata.Known() {
		return remote.Options{}, nil
	}
	protocols := []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"} // in the order of their IDs
	protocol := strings.ToUpper(cmp.Or(leader.options.Properties["security.protocol"], "PLAINTEXT"))
	hasSameProtocol := func(e image.Endpoint) bool { return int(e.Protocol) == slices.Index(protocols, protocol) }

	var brokers []*AdvertisedBroker
	for id, broker := range c.metadata.Value.Brokers {
		if index := slices.IndexFunc(broker.Endpoints, hasSameProtocol); index >= 0 && !broker.Fenced {
			endpoint := broker.Endpoints[index]
			address := remote.Server(endpoint.Host, endpoint.Port)
			brokers = append(brokers, &AdvertisedBroker{NodeID: id, Address: address})
		}
	}
	return leader.options, brokers
}

// queryAllConfigs queries both the ready local brokers and the remote brokers.
func (c *surveyedCluster) queryAllConfigs(connector Connector) BrokerConfigs {
	configs := c.queryRemoteConfigs(connector, c.facts.Advertised)
	if configs == nil {
		configs = BrokerConfigs{}
	}
	for _, node := range c.nodes {
		if node.isReadyBroker() {
			configs[node.member.ID] = node.queryRunningConfig(connector)
		}
	}
	return configs
}

// queryBrokerConfig queries the broker at address, or the first server of options if address is "".
func queryBrokerConfig(
	connector Connector, options remote.Options, address string, brokerID int32,
) Fact[map[string]remote.BrokerConfig] {
	conn, err := connector.Connect(options)
	if err != nil {
		return NotKnown[map[string]remote.BrokerConfig](ReasonOf(classifyQueryError(err), err))
	}
	defer conn.Close()

	if address == "" {
		address = conn.Servers()[0]
	}
	running, err := conn.BrokerConfigs(context.Background(), address, []int32{brokerID})
	if err != nil {
		return NotKnown[map[string]remote.BrokerConfig](ReasonOf(classifyQueryError(err), err))
	}
	return Observe(running)
}
