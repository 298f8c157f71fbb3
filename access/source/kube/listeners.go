// This file finds the controller and broker listeners of the pods of a workload.

package kube

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// defaultControllerPort is the port in Kafka's example configurations.
const defaultControllerPort = 9093

// unknownNodeID is the [Listener.NodeID] of a member whose configuration is not known.
const unknownNodeID = -1

// controllerPortName matches names such as "controller", and Strimzi's "tcp-ctrlplane".
var controllerPortName = text.LazyRegexp(`control|ctrl|raft|quorum`)

// Listener is a port on which a [Member] serves one of its roles.
type Listener struct {
	Member *Member
	NodeID int32 // -1 if the configuration is not known

	// Server is a HOST:PORT that [Workload.Dialer] maps to this listener. Where possible, it
	// is the name that the other nodes use, which is the one in a TLS certificate.
	Server string

	Protocol string // such as SASL_SSL; empty if it is not known

	// Assumption describes how the port was chosen if the configuration is not known.
	Assumption string

	port    int  // the port inside the pod
	isGuess bool // port is only the default, because the pod's specification names none
}

// ControllerListeners returns a listener for each member that is, or may be, a controller.
func (w *Workload) ControllerListeners() []Listener {
	var listeners []Listener
	for _, member := range w.Members {
		settings := member.Config
		if settings != nil && !settings.IsController() {
			continue
		}
		if member.pod.Metadata.Labels[strimziControllerLabel] == "false" {
			continue
		}

		listeners = append(listeners, w.controllerListener(member))
	}
	return listeners
}

// controllerListener returns the controller listener in the member's configuration. If that
// is not known, it returns an assumed listener.
func (w *Workload) controllerListener(member *Member) Listener {
	if settings := member.Config; settings != nil {
		if listener, ok := w.configuredListener(member, settings.ControllerListenerName()); ok {
			return listener
		}
	}
	return w.assumedControllerListener(member)
}

// BrokerListeners returns the inter-broker listener of each member that is known to be a broker.
func (w *Workload) BrokerListeners() []Listener {
	var listeners []Listener
	for _, member := range w.Members {
		settings := member.Config
		if settings == nil || !settings.IsBroker() {
			continue
		}
		if listener, ok := w.configuredListener(member, settings.InterBrokerListenerName); ok {
			listeners = append(listeners, listener)
		}
	}
	return listeners
}

// configuredListener returns the named listener of a member whose configuration is known.
// It returns false if the configuration has no such listener.
func (w *Workload) configuredListener(member *Member, name string) (Listener, bool) {
	settings := member.Config
	bound, ok := findEndpoint(settings.Listeners, name)
	if !ok {
		return Listener{}, false
	}

	// Collect the addresses under which other nodes may know the listener.
	var candidates []string
	if name == settings.ControllerListenerName() {
		candidates = quorumServers(settings)
	}
	if advertised, ok := findEndpoint(advertisedEndpoints(settings), name); ok {
		candidates = append(candidates, advertised.HostPort.String())
	}
	return Listener{
		Member:   member,
		NodeID:   settings.NodeID,
		Server:   w.chooseServer(member, bound.Port, candidates),
		Protocol: bound.Protocol,
		port:     bound.Port,
	}, true
}

// chooseServer returns the first candidate that leads to a port of the member, or else the
// address under the pod's own DNS name. An address that several pods share, such as that of
// a Service, does not lead to any particular pod.
func (w *Workload) chooseServer(member *Member, port int, candidates []string) string {
	for _, candidate := range candidates {
		target, ok := w.route(candidate)
		if ok && target.pod == member.Name() && target.port == port {
			return candidate
		}
	}
	return kafka.Server(w.hostName(member), port)
}

// assumedControllerListener guesses the controller listener of a member whose
// configuration is unknown, from the names of its container ports.
func (w *Workload) assumedControllerListener(member *Member) Listener {
	named, isNamed := sliceutil.Find(member.kafka.Ports, func(port containerPort) bool {
		return controllerPortName().MatchString(port.Name)
	})

	port := defaultControllerPort
	source := "the usual port"
	if isNamed {
		port = named.ContainerPort
		source = fmt.Sprintf("the container port named %q", named.Name)
	}
	return Listener{
		Member:     member,
		NodeID:     unknownNodeID,
		Server:     kafka.Server(w.hostName(member), port),
		Assumption: fmt.Sprintf("the controllers listen on port %d (%s)", port, source),
		port:       port,
		isGuess:    !isNamed,
	}
}

// ControllerServers returns the addresses at which to look for the quorum leader. For a
// single pod or a StatefulSet of brokers, they include controllers outside of the workload.
func (w *Workload) ControllerServers() []string {
	listeners := w.ControllerListeners()
	servers := sliceutil.Map(listeners, func(listener Listener) string { return listener.Server })
	if len(servers) > 0 && w.Kind != SinglePod {
		return servers
	}

	// The nodes of a cluster share one quorum, so the configuration of any member will do.
	settings := w.Members[0].Config
	if settings == nil {
		return servers
	}
	for _, server := range quorumServers(settings) {
		_, leadsToPod := w.route(server)
		if leadsToPod && !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
	}
	return servers
}

// quorumServers returns the controller addresses in a configuration.
func quorumServers(settings *config.Node) []string {
	voters := sliceutil.Map(settings.Voters, func(voter config.Voter) string { return voter.HostPort.String() })
	return append(voters, settings.BootstrapServers...)
}

func advertisedEndpoints(settings *config.Node) []config.Endpoint {
	return slices.Concat(settings.AdvertisedControllerListeners, settings.AdvertisedListeners)
}

func findEndpoint(endpoints []config.Endpoint, name string) (config.Endpoint, bool) {
	return sliceutil.Find(endpoints, func(endpoint config.Endpoint) bool { return endpoint.Name == name })
}

// hostName returns the DNS name that a headless Service gives to a member.
func (w *Workload) hostName(member *Member) string {
	service := member.pod.Spec.Subdomain
	if service == "" && w.set != nil {
		service = w.set.Spec.ServiceName
	}
	if !objectName().MatchString(service) {
		return member.Name()
	}
	return member.Name() + "." + service + "." + w.Address.Namespace + ".svc"
}
