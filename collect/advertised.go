package collect

import (
	"context"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Advertised is the result of connecting to the brokers at their advertised addresses, as
// clients and other brokers do.
type Advertised struct {
	// ClientID is the local broker whose inter-broker settings were used. It is nil if the
	// user's own client settings were used.
	ClientID *int32 `json:"clientId,omitempty"`

	Brokers []*AdvertisedBroker `json:"brokers,omitempty"`
}

// AdvertisedBroker is a broker that the cluster lists as live.
type AdvertisedBroker struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address"`

	// Failure is the reason why the broker did not answer. It is also nil if no connection was
	// attempted, because the broker is a local node that is not ready, or because an
	// earlier broker has the same address.
	Failure *Reason `json:"failure,omitempty"`
}

// probeAdvertised connects to each broker at its advertised address. The fact is not
// collected if no broker is available to list the addresses.
func (c *clusterInputs) probeAdvertised(connector Connector) Fact[Advertised] {
	bootstrap, found := c.findBootstrapBroker(connector)
	if !found {
		return Fact[Advertised]{}
	}
	brokers, err := listBrokers(connector, bootstrap.options)
	if err != nil {
		return NotKnown[Advertised](queryErrorReason(err))
	}

	// Resolve redirects connections to the address on which a local broker listens. Clients
	// on other machines cannot do that, so the advertised addresses are tried without it.
	options := bootstrap.options
	options.Resolve = nil
	conn, err := connector.Connect(options)
	if err != nil {
		return NotKnown[Advertised](queryErrorReason(err))
	}
	defer conn.Close()

	forEachQuery(c.brokersToContact(brokers), func(broker *AdvertisedBroker) {
		if _, err := conn.Versions(context.Background(), broker.Address); err != nil {
			broker.Failure = new(ReasonOf(classifyConnectionError(err), err))
		}
	})
	return Observe(Advertised{ClientID: bootstrap.localID, Brokers: brokers})
}

// brokersToContact omits the local nodes that are not ready, and all but the first of the
// brokers that share an address.
func (c *clusterInputs) brokersToContact(brokers []*AdvertisedBroker) []*AdvertisedBroker {
	var selected []*AdvertisedBroker
	seenAddresses := map[string]bool{}
	for _, broker := range brokers {
		isUnready := slices.ContainsFunc(c.nodes, func(node *configuredNode) bool {
			return node.member.ID == broker.NodeID && !node.ready
		})
		if isUnready || seenAddresses[broker.Address] {
			continue
		}
		seenAddresses[broker.Address] = true
		selected = append(selected, broker)
	}
	return selected
}

// bootstrapBroker is a broker through which the other brokers can be listed.
type bootstrapBroker struct {
	options remote.Options
	localID *int32 // the ID of the local node; nil if the user passed the broker's address
}

// findBootstrapBroker returns a responding local broker, or else a broker whose address the
// user passed. It returns false if there is neither.
func (c *clusterInputs) findBootstrapBroker(connector Connector) (bootstrapBroker, bool) {
	if node := c.localBroker(); node != nil {
		return bootstrapBroker{options: node.brokerOptions(), localID: new(node.member.ID)}, true
	}
	for _, r := range c.routes {
		isDirect := r.Address != "" && !r.IsForwarded
		options := r.options
		if r.broker != "" {
			options.Servers = []string{r.broker} // the first server may be down
		}
		if isDirect && (r.broker != "" || isBrokerListener(connector, options)) {
			return bootstrapBroker{options: options}, true
		}
	}
	return bootstrapBroker{}, false
}

// isBrokerListener reports whether the first server in options answers as a broker.
func isBrokerListener(connector Connector, options remote.Options) bool {
	conn, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer conn.Close()

	isBroker, err := conn.IsBroker(context.Background(), options.Servers[0])
	return err == nil && isBroker
}

// listBrokers returns the live brokers with the addresses that they advertise on the
// listener that options connect to.
func listBrokers(connector Connector, options remote.Options) ([]*AdvertisedBroker, error) {
	conn, err := connector.Connect(options)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	described, err := conn.DescribeCluster(context.Background(), conn.Servers()[0])
	if err != nil {
		return nil, err
	}

	var brokers []*AdvertisedBroker
	for _, broker := range described.Brokers {
		address := remote.Server(broker.Host, broker.Port)
		brokers = append(brokers, &AdvertisedBroker{NodeID: broker.NodeID, Address: address})
	}
	return brokers, nil
}

// classifyConnectionError returns the cause of a failure to connect to one server.
func classifyConnectionError(err error) Cause {
	switch {
	case remote.IsLate(err):
		return TimedOut
	case remote.IsLocal(err) || remote.IsUnusable(err):
		return LocalError
	case remote.IsAuthenticationFailure(err):
		return LoginRefused
	case remote.IsUnknownHost(err):
		return UnknownHost
	default:
		return NoAnswer
	}
}
