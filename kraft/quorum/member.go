package quorum

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file derives a node's identity and addresses from its configuration.

// Member identifies a node to the quorum.
type Member struct {
	ID          int32             // -1 if only the node's address is known
	DirectoryID string            // of the metadata log directory; empty if unknown
	ClusterID   string            // from meta.properties; empty if unknown
	Endpoints   []config.Endpoint // the advertised controller listeners
}

// MemberOf identifies a node from its configuration and its meta.properties. hostname is used
// for endpoints without a host. On error, the result still has the ID and the endpoints.
func MemberOf(node *config.Node, hostname string) (Member, error) {
	member := Member{ID: node.NodeID, Endpoints: slices.Clone(node.AdvertisedControllerListeners)}
	for i, endpoint := range member.Endpoints {
		if endpoint.Host == "" {
			member.Endpoints[i].Host = hostname
		}
	}

	dir := metaprops.Load(node.Disk, []string{node.MetadataLogDir})[0]
	if dir.Err != nil {
		return member, dir.Err
	}
	if dir.State != metaprops.Formatted || dir.Properties.DirectoryID == nil {
		return member, fault.New(fault.Usage, "if the node is new, format it with 'kraftctl ensure'",
			"log directory %s is not formatted, or was formatted by a Kafka version older than 3.7",
			node.MetadataLogDir)
	}

	member.DirectoryID = dir.Properties.DirectoryID.String()
	member.ClusterID = dir.Properties.ClusterID
	return member, nil
}

// ControllerOptions returns the addresses and security settings with which node connects to the
// controllers. If the configuration has no controllers, [remote.Connect] reports the error.
func ControllerOptions(node *config.Node) remote.Options {
	options := remote.Options{Servers: slices.Clone(node.BootstrapServers)}
	for _, voter := range node.Voters {
		if server := voter.HostPort.String(); !slices.Contains(options.Servers, server) {
			options.Servers = append(options.Servers, server)
		}
	}
	if len(options.Servers) == 0 || len(node.ControllerListenerNames) == 0 {
		err := fault.New(fault.Usage, "set controller.quorum.bootstrap.servers and controller.listener.names",
			"%s does not specify any controllers", node.File)
		return remote.Options{Unusable: err}
	}
	options.UseListener(node, node.ControllerListenerName())
	return options
}

// IsOnlyController reports whether node is a controller whose configuration refers to no
// other controller. A single bootstrap address does not prove that, because it can belong
// to another node or to a service in front of several controllers.
func IsOnlyController(node *config.Node) bool {
	if !node.IsController() {
		return false
	}
	if len(node.Voters) > 0 {
		return len(node.Voters) == 1
	}
	if len(node.BootstrapServers) != 1 {
		return false
	}

	// The only bootstrap server must be the node itself.
	for _, listener := range node.AdvertisedControllerListeners {
		for _, host := range []string{listener.Host, "localhost", "127.0.0.1", "::1"} {
			ownAddress := config.HostPort{Host: host, Port: listener.Port}
			if strings.EqualFold(node.BootstrapServers[0], ownAddress.String()) {
				return true
			}
		}
	}
	return false
}

// Listener is the listener on which a node serves one of its roles.
type Listener struct {
	Role string // "broker", "controller", or "" if only the address is known
	Self Member

	// Options connect to the listener from the node's own machine. The listener is the
	// first server. The other servers are used to find the leader.
	remote.Options
}

// Listeners returns one listener for each role of node.
func Listeners(node *config.Node) ([]Listener, error) {
	// MemberOf returns the node ID even on error, and that is enough to identify the node.
	self, _ := MemberOf(node, "")

	var listeners []Listener
	if node.IsBroker() {
		options, err := withOwnListener(remote.Options{}, node, node.InterBrokerListenerName, node.AdvertisedListeners)
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, Listener{Role: "broker", Self: self, Options: options})
	}

	if node.IsController() && len(node.AdvertisedControllerListeners) > 0 {
		peers := ControllerOptions(node)
		if len(peers.Servers) == 0 {
			return nil, peers.Unusable
		}
		options, err := withOwnListener(peers, node, node.ControllerListenerName(), node.AdvertisedControllerListeners)
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, Listener{Role: "controller", Self: self, Options: options})
	}
	return listeners, nil
}

// withOwnListener returns a copy of options whose first server is the named listener of
// node, and which uses the security settings of that listener. endpoints are the node's
// advertised endpoints for the listener's role.
func withOwnListener(
	options remote.Options, node *config.Node, name string, endpoints []config.Endpoint,
) (remote.Options, error) {
	hasName := func(endpoint config.Endpoint) bool { return strings.EqualFold(endpoint.Name, name) }
	advertised, isAdvertised := sliceutil.Find(endpoints, hasName)
	bound, isBound := sliceutil.Find(node.Listeners, hasName)
	if !isAdvertised || !isBound {
		return options, fault.New(fault.Usage, "", "%s does not define listener %s", node.File, name)
	}

	if advertised.Host == "" {
		advertised.Host = "localhost"
	}
	server := remote.Server(advertised.Host, advertised.Port)
	others := sliceutil.Reject(options.Servers, func(other string) bool { return other == server })
	options.Servers = append([]string{server}, others...)

	// The certificate has the advertised name, but the connection goes to the bound address.
	if config.IsWildcard(bound.Host) {
		bound.Host = "localhost"
	}
	if address := bound.HostPort.String(); address != server {
		options.Resolve = map[string]string{server: address}
	}
	options.UseListener(node, name)
	return options, nil
}
