package quorum

import (
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// The roles in [Listener] and [Check].
const (
	roleBroker     = "broker"
	roleController = "controller"
)

// Listener is the listener on which a node serves one of its roles.
type Listener struct {
	Role string // "broker", "controller", or "" if only the address is known
	Self Member // the node that has the listener

	// Options connect to the listener from the node's own machine. The listener is the
	// first server. The other servers are used to find the leader.
	kafka.Options
}

// Listeners returns one listener for each role of node.
func Listeners(node *config.Node) ([]Listener, error) {
	// MemberOf returns the node ID even on error, and that is enough to identify the node.
	// Its endpoints are not used, so they need no host name.
	self, _ := MemberOf(node, "")

	var listeners []Listener
	if node.IsBroker() {
		options, err := withOwnListener(kafka.Options{}, node, node.InterBrokerListenerName, node.AdvertisedListeners)
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, Listener{Role: roleBroker, Self: self, Options: options})
	}

	if node.IsController() && len(node.AdvertisedControllerListeners) > 0 {
		// A follower does not know whether it is caught up, so the options must also lead to
		// the other controllers.
		quorumOptions := ControllerOptions(node)
		if len(quorumOptions.Servers) == 0 {
			return nil, quorumOptions.Unusable
		}
		name := node.ControllerListenerName()
		options, err := withOwnListener(quorumOptions, node, name, node.AdvertisedControllerListeners)
		if err != nil {
			return nil, err
		}
		listeners = append(listeners, Listener{Role: roleController, Self: self, Options: options})
	}
	return listeners, nil
}

// withOwnListener returns a copy of options whose first server is the named listener of
// node, and which uses the security settings of that listener. endpoints are the node's
// advertised endpoints for the listener's role.
func withOwnListener(
	options kafka.Options, node *config.Node, name string, endpoints []config.Endpoint,
) (kafka.Options, error) {
	hasName := func(endpoint config.Endpoint) bool { return strings.EqualFold(endpoint.Name, name) }
	advertised, isAdvertised := sliceutil.Find(endpoints, hasName)
	bound, isBound := sliceutil.Find(node.Listeners, hasName)
	if !isAdvertised || !isBound {
		return options, fault.New(fault.Usage, "", "%s does not define listener %s", node.File, name)
	}

	if advertised.Host == "" {
		advertised.Host = "localhost"
	}
	server := advertised.HostPort.String()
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
