package online

import (
	"context"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
)

// probeAdvertised connects to each broker at its advertised address. The fact is not
// collected if no broker is available to list the addresses.
func (c *Cluster) probeAdvertised(connector Connector) facts.Fact[facts.Advertised] {
	bootstrap, found := c.findBootstrapBroker(connector)
	if !found {
		return facts.Fact[facts.Advertised]{}
	}
	brokers, err := listBrokers(connector, bootstrap.options)
	if err != nil {
		return facts.NotKnown[facts.Advertised](QueryErrorReason(err))
	}

	// Resolve redirects connections to the address on which a local broker listens. Clients
	// on other machines cannot do that, so the advertised addresses are tried without it.
	options := bootstrap.options
	options.Resolve = nil
	conn, err := connector.Connect(options)
	if err != nil {
		return facts.NotKnown[facts.Advertised](QueryErrorReason(err))
	}
	defer conn.Close()

	ForEachQuery(c.brokersToContact(brokers), func(broker *facts.AdvertisedBroker) {
		if _, err := conn.Versions(context.Background(), broker.Address); err != nil {
			broker.Failure = new(facts.ReasonOf(classifyConnectionError(err), err))
		}
	})
	return facts.Observe(facts.Advertised{ClientID: bootstrap.localID, Brokers: brokers})
}

// brokersToContact omits the local nodes that are not ready, and all but the first of the
// brokers that share an address.
func (c *Cluster) brokersToContact(brokers []*facts.AdvertisedBroker) []*facts.AdvertisedBroker {
	var selected []*facts.AdvertisedBroker
	seenAddresses := map[string]bool{}
	for _, broker := range brokers {
		isUnready := slices.ContainsFunc(c.Nodes, func(node *Node) bool {
			return node.Member.ID == broker.NodeID && !node.Ready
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
	options kafka.Options
	localID *int32 // the ID of the local node; nil if the user passed the broker's address
}

// findBootstrapBroker returns a responding local broker, or else a broker whose address the
// user passed. It returns false if there is neither.
func (c *Cluster) findBootstrapBroker(connector Connector) (bootstrapBroker, bool) {
	if node := c.localBroker(); node != nil {
		return bootstrapBroker{options: node.brokerOptions(), localID: new(node.Member.ID)}, true
	}
	for _, r := range c.Routes {
		isDirect := r.Address != "" && !r.IsForwarded
		options := r.Options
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
func isBrokerListener(connector Connector, options kafka.Options) bool {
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
func listBrokers(connector Connector, options kafka.Options) ([]*facts.AdvertisedBroker, error) {
	conn, err := connector.Connect(options)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	described, err := conn.DescribeCluster(context.Background(), conn.Servers()[0])
	if err != nil {
		return nil, err
	}

	var brokers []*facts.AdvertisedBroker
	for _, broker := range described.Brokers {
		address := kafka.Server(broker.Host, broker.Port)
		brokers = append(brokers, &facts.AdvertisedBroker{NodeID: broker.NodeID, Address: address})
	}
	return brokers, nil
}

// classifyConnectionError returns the cause of a failure to connect to one server.
func classifyConnectionError(err error) facts.Cause {
	switch {
	case errors.Is(err, errNoListener):
		return facts.ClientSettings
	case kafka.IsLate(err):
		return facts.TimedOut
	case kafka.IsLocal(err) || kafka.IsUnusable(err):
		return facts.LocalError
	case kafka.IsAuthenticationFailure(err):
		return facts.LoginRefused
	case kafka.IsUnknownHost(err):
		return facts.UnknownHost
	default:
		return facts.NoAnswer
	}
}
