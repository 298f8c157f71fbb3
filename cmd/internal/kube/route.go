// This file maps the addresses that Kafka advertises to the pods and ports that serve them.

package kube

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const (
	// prepareTimeout is how long [Workload.Prepare] waits for its port-forwards in total.
	prepareTimeout = 10 * time.Second

	// stragglerTimeout is how long it waits for the others after the first one has opened.
	stragglerTimeout = 6 * time.Second
)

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
		hasName := isInNamespace && name == member.Name()
		if hasName || host == member.PodIP() {
			return podPort{namespace: namespace, pod: member.Name(), port: port}, true
		}
	}

	// The pod may have been scaled away, or belong to another StatefulSet.
	_, _, hasOrdinal := splitPodName(name)
	isPodOfSet := isInNamespace && hasOrdinal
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
	const (
		namespaceLabel = 2
		domainLabel    = 3
	)
	labels := strings.Split(strings.ToLower(host), ".")
	name = labels[0]
	inOtherNamespace := len(labels) > namespaceLabel && labels[namespaceLabel] != namespace
	inOtherDomain := len(labels) > domainLabel && labels[domainLabel] != "svc"
	return name, !inOtherNamespace && !inOtherDomain && objectName().MatchString(name)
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
			if doubt := w.explainFalseRefusal(target); doubt != "" {
				return tunnelFailure(resolveHint, "%s, but %s", failure.Error(), doubt)
			}
			return err
		})
	}
}

// explainFalseRefusal returns why a connection to target could fail although the node is
// running, or "" if a failure proves that the node is down.
func (w *Workload) explainFalseRefusal(target podPort) string {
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
	started := 0
	for _, server := range servers {
		target, ok := w.route(server)
		if !ok {
			continue
		}
		if member := w.member(target.pod); member != nil && !member.IsKafkaRunning() {
			continue
		}
		started++
		go func() {
			_, err := f.open(ctx, target)
			results <- err
		}()
	}

	var failures []error
	for range started {
		err := <-results
		if err == nil {
			time.AfterFunc(stragglerTimeout, cancel)
			continue
		}
		failure, ok := errors.AsType[*remote.TunnelError](err)
		if ok && !failure.ServerIsDown && ctx.Err() == nil {
			failures = append(failures, failure.Reason)
		}
	}
	if started == 0 || len(failures) < started {
		return nil
	}

	// The results arrive in any order, so choose the error by its text to be deterministic.
	return slices.MinFunc(failures, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
}

// PodExpectation describes whether Kubernetes is meant to run the pod at an address.
type PodExpectation int

const (
	PodUnknown    PodExpectation = iota // the address does not belong to the workload
	PodExpected                         // the pod is a member of the workload
	PodScaledDown                       // the pod is gone, and its ordinal is beyond the StatefulSet's replica count
)

// ExpectationFor returns whether Kubernetes is meant to run the pod at a HOST:PORT.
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
