package online

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// brokerAccess holds the settings for connecting to the brokers that are not local nodes.
type brokerAccess struct {
	options kafka.Options
	// addresses maps a broker ID to the address of a listener that accepts options.
	addresses map[int32]string
}

// BrokerQuery identifies the brokers of a running cluster for [QueryBrokerValues] and [ConnectBrokers].
type BrokerQuery struct {
	State *image.Image
	// Controllers and Status are the options with which the quorum was reached, and its answer.
	Controllers kafka.Options
	Status      *quorum.Status
	// Forwarded has the address of each broker that a port-forward can reach. If it is not
	// nil, QueryBrokerValues skips the other brokers.
	Forwarded map[int32]string
}

// inputs returns the cluster, and the settings for its brokers that follow from those of the quorum.
func (query BrokerQuery) inputs() (*Cluster, brokerAccess) {
	leader := &Route{Options: query.Controllers, QuorumQuery: &facts.QuorumQuery{Status: facts.Observe(query.Status)}}
	c := &Cluster{Routes: []*Route{leader}, Metadata: facts.Observe(&facts.Metadata{Image: query.State})}
	access := brokerAccess{options: query.Controllers, addresses: query.Forwarded}
	access.options.Role = kafka.Broker
	return c, access
}

// QueryBrokerValues returns the effective values of some configuration keys on the unfenced
// brokers, by node ID. It returns an error only if there are brokers and none has answered.
func QueryBrokerValues(connector Connector, query BrokerQuery, keys ...string) (map[int32]map[string]string, error) {
	c, access := query.inputs()
	isReachable := func(id int32) bool { return query.Forwarded == nil || query.Forwarded[id] != "" }
	targets := c.brokerTargets(isReachable)

	var mutex sync.Mutex
	var lastErr error
	values := map[int32]map[string]string{}
	forEachLimited(targets, c.metadataRoute().concurrency(maxConcurrentProbes), func(target *brokerTarget) {
		var configs map[string]kafka.BrokerConfig
		err := c.connectToBroker(connector, target, func() brokerAccess { return access })
		if err == nil {
			defer target.conn.Close()
			ids := []int32{target.NodeID}
			configs, err = target.conn.BrokerConfigs(context.Background(), target.Address, ids, keys...)
		}

		mutex.Lock()
		defer mutex.Unlock()
		if err != nil {
			lastErr = err
			return
		}
		values[target.NodeID] = map[string]string{}
		for key, config := range configs {
			if config.Value != nil {
				values[target.NodeID][key] = *config.Value
			}
		}
	})

	if len(values) == 0 {
		return nil, lastErr
	}
	return values, nil
}

// findBrokerAccess chooses the settings for connecting to remote brokers. It prefers those
// with which a broker has answered, and falls back to those with which the active
// controller has answered.
//
// The result has no Resolve mapping, which redirects connections to a local node.
func (c *Cluster) findBrokerAccess(connector Connector) brokerAccess {
	if bootstrap, found := c.findBootstrapBroker(connector); found {
		access := brokerAccess{options: bootstrap.options, addresses: map[int32]string{}}
		// After an error, connectToBroker falls back to the registered listeners.
		brokers, _ := listBrokers(connector, bootstrap.options)
		for _, broker := range brokers {
			access.addresses[broker.NodeID] = broker.Address
		}
		access.options.Resolve = nil
		return access
	}

	leader := c.metadataRoute()
	access := brokerAccess{options: leader.Options, addresses: leader.forwardedBrokers}
	access.options.Resolve = nil
	access.options.Role = kafka.Broker
	return access
}

// connectToBroker sets the connection and the address of a target. It calls findAccess only
// if the target is not a responding local broker.
func (c *Cluster) connectToBroker(
	connector Connector, target *brokerTarget, findAccess func() brokerAccess,
) error {
	if node := c.localNode(target.NodeID); node != nil && node.isRespondingBroker() {
		options := node.brokerOptions()
		return c.tryServers(connector, target, options, options.Servers[:1])
	}

	access := findAccess()
	if address := access.addresses[target.NodeID]; address != "" {
		return c.tryServers(connector, target, access.options, []string{address})
	}
	return c.tryRegisteredListeners(connector, target, access.options)
}

// tryRegisteredListeners connects to one of the listeners that a broker has registered in
// the cluster metadata. It uses those with the security protocol of options, or else those
// without security.
func (c *Cluster) tryRegisteredListeners(
	connector Connector, target *brokerTarget, options kafka.Options,
) error {
	// A controller's own settings may not fit any listener of the broker, but a listener
	// without security needs none.
	unsecured := kafka.Options{Servers: options.Servers, Role: kafka.Broker, Dial: options.Dial}
	unsecured.Tunnel = options.Tunnel
	for _, candidate := range []kafka.Options{options, unsecured} {
		// Connect does not use the network. It only determines the protocol here.
		conn, err := connector.Connect(candidate)
		if err != nil {
			return err
		}
		var servers []string
		for _, endpoint := range target.broker.Endpoints {
			if endpoint.Protocol == conn.Protocol() {
				servers = append(servers, endpoint.Address())
			}
		}
		if len(servers) > 0 {
			return c.tryServers(connector, target, candidate, servers)
		}
	}
	return fault.New(fault.Usage, "pass the client settings for the brokers with --broker-command-config",
		"broker %d %w", target.NodeID, errNoListener)
}

// errNoListener means that the client settings suit none of the listeners of a broker.
var errNoListener = errors.New("has no listener with the security protocol that kraftctl is using")

// tryServers sets the connection and the address of a target to the first of servers that
// answers as that broker.
func (c *Cluster) tryServers(
	connector Connector, target *brokerTarget, options kafka.Options, servers []string,
) error {
	options.Servers = servers
	conn, err := connector.Connect(options)
	if err != nil {
		return err
	}

	answers := kafka.First(context.Background(), servers, func(ctx context.Context, server string) (string, error) {
		return server, c.verifyBroker(ctx, conn, server, target.NodeID)
	})
	answer := answers[0] // the only success, or else the failure of the first server
	if answer.Err != nil {
		_ = conn.Close() // the error of the query is more useful
		return answer.Err
	}
	target.conn = conn
	target.Address = answer.Value
	return nil
}

// verifyBroker returns an error if server may not be the broker with the given ID. An
// address such as localhost:9092 leads to a different broker on each machine.
func (c *Cluster) verifyBroker(ctx context.Context, conn *kafka.Cluster, server string, id int32) error {
	described, err := conn.DescribeCluster(ctx, server)
	if err != nil {
		return err
	}
	if identity.ClustersDiffer(described.ClusterID, c.ClusterID()) {
		return fmt.Errorf("%s belongs to a different cluster", server)
	}
	if node := c.localNode(id); node != nil && node.isRespondingBroker() {
		return nil // the address is from the node's own configuration
	}
	for _, other := range described.Brokers {
		if other.NodeID != id && kafka.Server(other.Host, other.Port) == server {
			return fmt.Errorf("%s may lead to the wrong broker, because broker %d advertises the same address",
				server, other.NodeID)
		}
	}
	return nil
}
