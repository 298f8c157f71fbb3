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

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

const (
	// prepareTimeout is how long [Workload.Prepare] waits for its port-forwards in total.
	prepareTimeout = 10 * time.Second

	// stragglerTimeout is how long [Workload.Prepare] waits for the remaining port-forwards
	// after the first one has opened.
	stragglerTimeout = 6 * time.Second
)

// route returns the pod and the port to which a HOST:PORT leads inside the cluster. It
// returns false if the address does not identify exactly one pod.
func (w *Workload) route(server string) (podPort, bool) {
	host, portText, err := net.SplitHostPort(server)
	if err != nil || host == "" {
		return podPort{}, false
	}
	port, err := strconv.Atoi(portText)
	if err != nil || port <= 0 {
		return podPort{}, false
	}
	namespace := w.Address.Namespace

	// Advertised addresses come first, because a load balancer or a node port can map the
	// advertised port to a different port of the pod.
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

	// A name such as kafka-2 may be a pod that was scaled away or belongs to another StatefulSet.
	if _, _, hasOrdinal := splitPodName(name); isInNamespace && hasOrdinal {
		return podPort{namespace: namespace, pod: name, port: port}, true
	}
	return podPort{}, false
}

// listenerAdvertisedAs returns the entry of the listeners setting that the member advertises
// as server. It ignores local addresses such as localhost, which do not identify a pod.
func (m *Member) listenerAdvertisedAs(server string) (config.Endpoint, bool) {
	settings := m.Config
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
// to localhost. The container runtime sends the connections of a port-forward to localhost.
func isReachableOnLoopback(host string) bool {
	return config.IsWildcard(host) || config.IsLoopback(host)
}

// resolveHint returns the advice for a server that no port-forward can reach.
func resolveHint(server string) string {
	return "pass --resolve " + server + "=ADDRESS:PORT, where ADDRESS:PORT is an address of that listener " +
		"that this machine can reach"
}

// Dialer returns a function that connects to the pods through the port-forwards of f.
func (w *Workload) Dialer(f *Forwarder) kafka.DialFunc {
	return func(ctx context.Context, server string) (net.Conn, error) {
		target, ok := w.route(server)
		if !ok {
			return nil, tunnelFailure(resolveHint(server),
				"cannot find a pod with this address in namespace %s", w.Address.Namespace)
		}
		return f.dial(ctx, target, func(err error) error { return w.qualifyRefusal(server, target, err) })
	}
}

// qualifyRefusal turns an error that reports target as down into an error of the tunnel if
// the node may in fact be running. It returns all other errors unchanged.
func (w *Workload) qualifyRefusal(server string, target podPort, err error) error {
	failure, ok := errors.AsType[*kafka.TunnelError](err)
	if !ok || !failure.ServerIsDown {
		return err
	}
	if doubt := w.explainFalseRefusal(target); doubt != "" {
		return tunnelFailure(resolveHint(server),
			"%s. This does not prove that the node is down: %s", failure.Error(), doubt)
	}
	return err
}

// explainFalseRefusal returns why a connection to target could fail although the node is
// running, or "" if a failure proves that the node is down.
func (w *Workload) explainFalseRefusal(target podPort) string {
	member := w.member(target.pod)
	if member == nil || !member.IsKafkaRunning() {
		return ""
	}

	if settings := member.Config; settings != nil {
		for _, bound := range settings.Listeners {
			if bound.Port == target.port && !isReachableOnLoopback(bound.Host) {
				return "its configuration binds the listener to " + bound.Host + ", which a port-forward cannot reach"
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

// Prepare opens the port-forwards to servers in parallel, so that the start of kubectl does
// not count toward the timeout of a request. It returns an error only if kubectl itself
// failed for every server, for example because of a missing permission. A pod that is down
// or slow is not an error.
func (w *Workload) Prepare(f *Forwarder, servers []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), prepareTimeout)
	defer cancel()

	targets := w.runningTargets(servers)
	if len(targets) == 0 {
		return nil
	}
	results := make(chan error, len(targets))
	for _, target := range targets {
		go func() {
			opened, err := f.open(ctx, target)
			if err == nil {
				f.release(opened)
			}
			results <- err
		}()
	}

	var kubectlFailures []error
	for range targets {
		err := <-results
		if err == nil {
			// The timer of the first success fires first, and the later ones have no effect.
			time.AfterFunc(stragglerTimeout, cancel)
			continue
		}
		if ctx.Err() != nil {
			continue // the port-forward may only be slow
		}
		if failure, ok := errors.AsType[*kafka.TunnelError](err); ok && !failure.ServerIsDown {
			kubectlFailures = append(kubectlFailures, failure.Reason)
		}
	}
	if len(kubectlFailures) < len(targets) {
		return nil
	}

	// The results arrive in any order, so choose the error by its text to be deterministic.
	return slices.MinFunc(kubectlFailures, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
}

// runningTargets returns the pod and port of each server. It omits servers that lead to no
// pod, and members that are not running Kafka.
func (w *Workload) runningTargets(servers []string) []podPort {
	var targets []podPort
	for _, server := range servers {
		target, ok := w.route(server)
		if !ok {
			continue
		}
		if member := w.member(target.pod); member == nil || member.IsKafkaRunning() {
			targets = append(targets, target)
		}
	}
	return targets
}

// PodExpectation describes whether Kubernetes is meant to run the pod at an address.
type PodExpectation int

const (
	PodUnknown    PodExpectation = iota // the address does not belong to the workload
	PodExpected                         // the pod is a member of the workload
	PodScaledDown                       // the pod is gone, and its StatefulSet or pool no longer includes it
)

// ExpectationFor returns whether Kubernetes is meant to run the pod at a HOST:PORT.
func (w *Workload) ExpectationFor(server string) PodExpectation {
	target, ok := w.route(server)
	switch {
	case !ok:
		return PodUnknown
	case w.member(target.pod) != nil:
		return PodExpected
	case w.isScaledAway(target.pod):
		return PodScaledDown
	default:
		return PodUnknown
	}
}

// isScaledAway reports whether a pod has the name of a member, but is no longer meant to exist. A
// StatefulSet without replicas is stopped rather than scaled down.
func (w *Workload) isScaledAway(podName string) bool {
	if set := w.set; set != nil {
		ordinal, belongsToSet := ordinalOf(podName, set.Metadata.Name+"-")
		return belongsToSet && set.Spec.Replicas > 0 && ordinal >= set.Spec.Ordinals.Start+set.Spec.Replicas
	}
	if w.Kind != Strimzi || len(w.Strimzi.Pools) == 0 {
		return false
	}

	_, id, hasID := splitPodName(podName)
	mayHaveNode := func(pool *StrimziResource) bool {
		awaitsNodeIDs := pool.NodeIDs == nil && pool.replicas > 0
		return awaitsNodeIDs || slices.ContainsFunc(pool.NodeIDs, func(other int32) bool { return int(other) == id })
	}
	belongsToCluster := hasID && strings.HasPrefix(podName, w.Strimzi.Name+"-")
	return belongsToCluster && !slices.ContainsFunc(w.Strimzi.Pools, mayHaveNode)
}
