// This file maps the addresses of Kafka's listeners to the pods and ports that serve them.

package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// defaultControllerPort is the port in Kafka's example configurations.
const defaultControllerPort = 9093

const (
	// prepareTimeout is how long kubectl may take to open the first port-forward, and
	// stragglerTimeout how much longer the other port-forwards are waited for.
	prepareTimeout   = 10 * time.Second
	stragglerTimeout = 6 * time.Second
)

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

	port    int
	isGuess bool // nothing in the pod's specification refers to the port
}

// settings returns the member's configuration, or nil if it is not known.
func (m *Member) settings() *config.Node {
	if !m.Config.Known() {
		return nil
	}
	return m.Config.Value.Node
}

// ControllerListeners returns a listener for each member that is, or may be, a controller.
func (w *Workload) ControllerListeners() []Listener {
	var listeners []Listener
	for _, member := range w.Members {
		settings := member.settings()
		if settings != nil && !settings.IsController() {
			continue
		}
		if member.pod.Metadata.Labels["strimzi.io/controller-role"] == "false" {
			continue
		}

		if listener, ok := w.configuredListener(member, (*config.Node).ControllerListenerName); ok {
			listeners = append(listeners, listener)
		} else {
			listeners = append(listeners, w.assumedControllerListener(member))
		}
	}
	return listeners
}

// BrokerListeners returns the inter-broker listener of each member that is known to be a broker.
func (w *Workload) BrokerListeners() []Listener {
	var listeners []Listener
	for _, member := range w.Members {
		listener, ok := w.configuredListener(member, func(n *config.Node) string { return n.InterBrokerListenerName })
		if ok && member.settings().IsBroker() {
			listeners = append(listeners, listener)
		}
	}
	return listeners
}

// configuredListener returns the listener whose name nameIn finds in the member's
// configuration. It returns false if the configuration is unknown or has no such listener.
func (w *Workload) configuredListener(member *Member, nameIn func(*config.Node) string) (Listener, bool) {
	settings := member.settings()
	if settings == nil {
		return Listener{}, false
	}
	name := nameIn(settings)
	bound, ok := findEndpoint(settings.Listeners, name)
	if !ok {
		return Listener{}, false
	}

	// An address that several pods share, such as that of a Service, does not identify this one.
	var candidates []string
	if name == settings.ControllerListenerName() {
		candidates = quorumServers(settings)
	}
	if advertised, ok := findEndpoint(advertisedEndpoints(settings), name); ok {
		candidates = append(candidates, advertised.HostPort.String())
	}
	server := remote.Server(w.hostName(member), bound.Port)
	for _, candidate := range candidates {
		if target, ok := w.route(candidate); ok && target.pod == member.Name() && target.port == bound.Port {
			server = candidate
			break
		}
	}
	return Listener{
		Member:   member,
		NodeID:   settings.NodeID,
		Server:   server,
		Protocol: bound.Protocol,
		port:     bound.Port,
	}, true
}

// assumedControllerListener guesses the controller listener of a member whose
// configuration is unknown, from the names of its container ports.
func (w *Workload) assumedControllerListener(member *Member) Listener {
	listener := Listener{Member: member, NodeID: -1, port: defaultControllerPort, isGuess: true}
	source := "the usual port"
	for _, port := range member.kafka.Ports {
		if controllerPortName().MatchString(port.Name) {
			listener.port = port.ContainerPort
			listener.isGuess = false
			source = fmt.Sprintf("the container port named %q", port.Name)
			break
		}
	}
	listener.Server = remote.Server(w.hostName(member), listener.port)
	listener.Assumption = fmt.Sprintf("the controllers listen on port %d (%s)", listener.port, source)
	return listener
}

// ControllerServers returns the addresses at which to look for the quorum leader. For a
// single pod or a StatefulSet of brokers, they include controllers outside of the workload.
func (w *Workload) ControllerServers() []string {
	listeners := w.ControllerListeners()
	servers := text.FormatEach(listeners, func(listener Listener) string { return listener.Server })
	if len(servers) > 0 && w.Kind != SinglePod {
		return servers
	}

	if settings := w.Members[0].settings(); settings != nil {
		for _, server := range quorumServers(settings) {
			if _, ok := w.route(server); ok && !slices.Contains(servers, server) {
				servers = append(servers, server)
			}
		}
	}
	return servers
}

// quorumServers returns the controller addresses in a configuration.
func quorumServers(settings *config.Node) []string {
	voters := text.FormatEach(settings.Voters, func(voter config.Voter) string { return voter.HostPort.String() })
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
	if w.set != nil {
		service = cmp.Or(service, w.set.Spec.ServiceName)
	}
	if !objectName().MatchString(service) {
		return member.Name()
	}
	return member.Name() + "." + service + "." + w.Address.Namespace + ".svc"
}

// route returns the pod and the port to which an address leads inside the cluster.
func (w *Workload) route(server string) (podPort, bool) {
	host, portText, _ := net.SplitHostPort(server)
	port, err := strconv.Atoi(portText)
	if err != nil || host == "" || port <= 0 {
		return podPort{}, false
	}
	namespace := w.Address.Namespace

	// A load balancer or a node port can map the advertised port to a different one.
	var advertisers []podPort
	for _, member := range w.Members {
		if bound, ok := member.listenerAdvertisedAs(server); ok {
			advertisers = append(advertisers, podPort{namespace: namespace, pod: member.Name(), port: bound.Port})
		}
	}
	if len(advertisers) == 1 {
		return advertisers[0], true
	}

	name, isInNamespace := podNameIn(host, namespace)
	for _, member := range w.Members {
		if host == member.PodIP() || isInNamespace && name == member.Name() {
			return podPort{namespace: namespace, pod: member.Name(), port: port}, true
		}
	}

	// The pod may have been scaled away, or belong to another StatefulSet.
	_, hasOrdinal := ordinalOf(name, name[:strings.LastIndexByte(name, '-')+1])
	isPodOfSet := isInNamespace && hasOrdinal && strings.Contains(name, "-")
	return podPort{namespace: namespace, pod: name, port: port}, isPodOfSet
}

// listenerAdvertisedAs returns the entry of listeners that the member advertises as server.
func (m *Member) listenerAdvertisedAs(server string) (config.Endpoint, bool) {
	settings := m.settings()
	if settings == nil {
		return config.Endpoint{}, false
	}
	for _, advertised := range advertisedEndpoints(settings) {
		if advertised.HostPort.String() == server && !isReachableOnLoopback(advertised.Host) {
			return findEndpoint(settings.Listeners, advertised.Name)
		}
	}
	return config.Endpoint{}, false
}

// podNameIn returns the first label of a name of the form POD[.SERVICE[.NAMESPACE[.svc...]]].
// ok is false for a name in another namespace or domain.
func podNameIn(host, namespace string) (name string, ok bool) {
	labels := strings.Split(strings.ToLower(host), ".")
	isInNamespace := len(labels) <= 2 || labels[2] == namespace && (len(labels) == 3 || labels[3] == "svc")
	return labels[0], isInNamespace && objectName().MatchString(labels[0])
}

// isReachableOnLoopback reports whether a listener that is bound to host accepts connections
// to localhost, which is where the container runtime sends those of a port-forward.
func isReachableOnLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || host == "localhost" || ip.IsUnspecified() || ip.IsLoopback()
}

// Dialer returns a function that connects to the pods through the port-forwards of f.
func (w *Workload) Dialer(f *Forwarder) remote.DialFunc {
	const resolveHint = "map the address to one that this machine can reach, with --resolve HOST:PORT=ADDRESS:PORT"

	return func(ctx context.Context, server string) (net.Conn, error) {
		target, ok := w.route(server)
		if !ok {
			return nil, tunnelFailure(resolveHint,
				"no pod in namespace %s is known to have this address", w.Address.Namespace)
		}

		return f.dial(ctx, target, func(err error) error {
			failure, ok := errors.AsType[*remote.TunnelError](err)
			if !ok || !failure.ServerIsDown {
				return err
			}
			if doubt := w.doubtAbout(target); doubt != "" {
				return tunnelFailure(resolveHint, "%s, but %s", failure.Error(), doubt)
			}
			return err
		})
	}
}

// doubtAbout returns why a running node could fail to answer at target, or "" if a failure
// proves that the node is down.
func (w *Workload) doubtAbout(target podPort) string {
	member := w.member(target.pod)
	if member == nil || !member.IsKafkaRunning() {
		return ""
	}

	if settings := member.settings(); settings != nil {
		for _, bound := range settings.Listeners {
			if bound.Port == target.port && !isReachableOnLoopback(bound.Host) {
				return "a port-forward cannot reach a listener that is bound only to " + bound.Host
			}
		}
		return ""
	}
	if assumed := w.assumedControllerListener(member); assumed.isGuess && assumed.port == target.port {
		return "the controller may listen on another port"
	}
	return ""
}

// member returns the member with a pod name, or nil.
func (w *Workload) member(name string) *Member {
	member, _ := sliceutil.Find(w.Members, func(member *Member) bool { return member.Name() == name })
	return member
}

// Prepare opens the port-forwards to some servers, so that the start of kubectl does not count
// toward the timeout of a request. It returns an error only if kubectl exited with an error of
// its own for all of them.
func (w *Workload) Prepare(f *Forwarder, servers []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), prepareTimeout)
	defer cancel()

	results := make(chan error, len(servers))
	count := 0
	for _, server := range servers {
		target, ok := w.route(server)
		if member := w.member(target.pod); !ok || member != nil && !member.IsKafkaRunning() {
			continue
		}
		count++
		go func() {
			_, err := f.open(ctx, target)
			results <- err
		}()
	}

	var failures []error
	for range count {
		err := <-results
		if failure, ok := errors.AsType[*remote.TunnelError](err); ok && !failure.ServerIsDown && ctx.Err() == nil {
			failures = append(failures, failure.Reason)
		} else if err == nil {
			time.AfterFunc(stragglerTimeout, cancel)
		}
	}
	if count == 0 || len(failures) < count {
		return nil
	}
	return slices.MinFunc(failures, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
}

// PodExpectation describes whether Kubernetes is meant to run the pod at an address.
type PodExpectation int

const (
	PodUnknown    PodExpectation = iota
	PodExpected                  // the pod is a member of the workload
	PodScaledDown                // the pod is gone, and its ordinal is beyond the StatefulSet's replica count
)

// ExpectationFor returns the fate of the pod at a HOST:PORT.
func (w *Workload) ExpectationFor(server string) PodExpectation {
	target, ok := w.route(server)
	switch {
	case !ok:
		return PodUnknown
	case w.member(target.pod) != nil:
		return PodExpected
	case w.set == nil:
		return PodUnknown
	}

	ordinal, belongsToSet := ordinalOf(target.pod, w.set.Metadata.Name+"-")
	if belongsToSet && ordinal >= w.set.Spec.Ordinals.Start+w.set.Spec.Replicas {
		return PodScaledDown
	}
	return PodUnknown
}
