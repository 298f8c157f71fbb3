package validate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file has the rules about how Compose and Kubernetes start, connect and recreate nodes.

// readinessNeedsQuorum reports whether the node's health check passes only once there is a
// quorum. A broker opens its client ports only then, whereas a controller opens its port
// immediately. "kraftctl ready" waits for the quorum in both roles.
func (n *node) readinessNeedsQuorum() bool {
	if n.src.Container.ProbesQuorum {
		return true
	}
	return n.broker && slices.ContainsFunc(n.brokerEndpoints(n.listeners), func(e config.Endpoint) bool {
		return slices.Contains(n.src.Container.ProbedPorts, e.Port)
	})
}

// checkPodsNeverReady reports startup deadlocks.
func checkPodsNeverReady(c *cluster, r *Rule) {
	reportQuorumDeadlocks(c, r)
	for _, n := range c.nodes {
		if probe := n.src.Container.BlockedProbe; probe != nil && !c.blamesService(r, probe.Service) {
			reportBlockedProbe(n, r, probe)
		}
	}
}

// blamesService reports whether a finding of the rule already asks for a change to the Service.
func (c *cluster) blamesService(r *Rule, service *manifest.Service) bool {
	isService := func(related finding.Related) bool { return related.Place == service.Place }
	return slices.ContainsFunc(faultsOf(c.nodes), func(f *draft) bool {
		return f.rule == r && slices.ContainsFunc(f.Related, isService)
	})
}

// reportBlockedProbe reports a probe that waits for the readiness of its own pod. In a cluster
// of several nodes the finding is a warning, because another broker may answer the tool.
func reportBlockedProbe(n *node, r *Rule, probe *manifest.BlockedProbe) {
	route := fmt.Sprintf("%s connects to %s", probe.Tool, probe.Address)
	if probe.Listener != "" {
		route += ", which listener " + probe.Listener + " advertises"
	}

	message := fmt.Sprintf("the %s probe needs Service %s, which routes only to ready pods",
		strings.TrimSuffix(probe.Kind, "Probe"), probe.Service.Name)
	r.add(n, probe.Kind, probe.Place, message).
		severityIf(len(n.peers) > 1 || len(n.voters) > 1 || !n.controller, finding.Warning).
		evidence("%s", route).
		because("While no broker is ready, the probe cannot succeed, so the pod will never become ready.").
		advise("Use a tcpSocket probe, or set publishNotReadyAddresses: true in Service %s.", probe.Service.Name).
		addRelated(probe.Service.Place, "the Service is defined here")
}

// reportQuorumDeadlocks reports deadlocks in which a voter becomes ready only with
// a quorum, and the quorum needs that voter to be ready.
func reportQuorumDeadlocks(c *cluster, r *Rule) {
	quorumSize, isKnown := c.quorumSize()
	if !isKnown {
		return
	}

	// The files do not list the voters of a dynamic quorum, so every controller counts as one.
	voters := c.controllers
	if c.voterSource != nil {
		voters = sliceutil.Filter(c.controllers, func(n *node) bool {
			_, isVoter := c.voterSource.voter(n.id)
			return isVoter
		})
		if reportDependencyDeadlock(r, voters, quorumSize) {
			return
		}
	}

	waitingPods := sliceutil.Filter(voters, func(n *node) bool {
		return n.src.Container.InPod && n.readinessNeedsQuorum()
	})

	c.reportOrderedPods(r, waitingPods, quorumSize)
	c.reportUnpublishedPods(r, waitingPods, quorumSize)
}

// standaloneCaveat is the evidence for a deadlock that the first start of a dynamic quorum can avoid.
const standaloneCaveat = "a quorum that begins with one voter may start once, but not again after all pods have stopped"

// lacksMajority reports whether a quorum has no majority while some of its voters are absent.
func lacksMajority(quorumSize, absent int) bool {
	return !majority.Reached(quorumSize-absent, quorumSize)
}

// reportDependencyDeadlock reports Compose services that wait for a voter to become
// healthy, although that voter needs them. It returns true if it recorded a finding.
func reportDependencyDeadlock(r *Rule, voters []*node, quorumSize int) bool {
	for _, n := range sliceutil.Filter(voters, (*node).readinessNeedsQuorum) {
		service := n.src.Container.Name
		blocked := sliceutil.Filter(voters, func(other *node) bool {
			waitsForService := other.src.Container.After[service].Line > 0
			return waitsForService && other.src.Deployment == n.src.Deployment
		})
		if len(blocked) == 0 || !lacksMajority(quorumSize, len(blocked)) {
			continue
		}

		first := blocked[0]
		message := fmt.Sprintf("service %s will never start because it waits for service %s to become healthy",
			first.src.Container.Name, service)
		r.add(first, "depends_on", first.src.Container.After[service], message).
			because(fmt.Sprintf("The health check passes only after a majority of the %s have started.",
				text.Count(quorumSize, "controller"))).
			advise("Use condition: service_started in depends_on.")
		return true
	}
	return false
}

// reportOrderedPods reports StatefulSets that create their pods one at a time, although
// the first pod cannot become ready alone.
func (c *cluster) reportOrderedPods(r *Rule, pods []*node, quorumSize int) {
	// The pods of one StatefulSet share the place of their podManagementPolicy.
	statefulSets := sliceutil.GroupBy(pods, func(n *node) finding.Place { return n.src.Container.Ordered })

	for _, statefulSet := range statefulSets {
		first := statefulSet[0]
		policy := first.src.Container.Ordered
		isOrdered := policy.Line > 0
		laterPods := len(statefulSet) - 1
		if !isOrdered || !lacksMajority(quorumSize, laterPods) {
			continue
		}

		f := r.add(first, "podManagementPolicy", policy, "the StatefulSet will never create its second pod").
			because(fmt.Sprintf("Kubernetes creates the second pod only after the first pod is ready. The first "+
				"pod cannot become ready until a majority of the %s are running.",
				text.Count(quorumSize, "controller"))).
			advise("Set podManagementPolicy: Parallel. The field is immutable, so you must " +
				"recreate an existing StatefulSet.")
		if c.voterSource == nil {
			f.Message = "the StatefulSet may never create its second pod"
			f.warn().evidence(standaloneCaveat)
		}
	}
}

// A podAddress is the host at which the nodes contact a controller in a pod.
type podAddress struct {
	pod   *node
	key   string            // the setting that has the host; empty if the files do not show the host
	entry func(string) bool // matches the entry in that setting
	host  string
	route manifest.Route
}

// addressOfPod returns the host of a controller in the voter set. A dynamic quorum stores the
// advertised address there (KIP-853), and uses its bootstrap servers only to find the leader.
// They merely suggest the host of a controller that advertises none.
func (c *cluster) addressOfPod(n *node) podAddress {
	at := func(key string, entry func(string) bool, host string) podAddress {
		return podAddress{pod: n, key: key, entry: entry, host: host, route: n.resolve(host)}
	}

	if c.voterSource != nil {
		voter, _ := c.voterSource.voter(n.id)
		return at(votersKey, voterEntry(voter), voter.Host)
	}
	if key, endpoint, ok := n.controllerEndpoint(); ok && !config.IsWildcard(endpoint.Host) {
		return at(key, listenerEntry(endpoint.Name), endpoint.Host)
	}
	for _, server := range n.bootstrap {
		address := at(bootstrapKey, addressEntry(server.String()), server.Host)
		if address.route.Pod != "" && follow(address.route, server.Port, n).node != nil {
			return address
		}
	}
	return podAddress{pod: n}
}

// reportUnpublishedPods reports voters behind a Service that routes only to ready pods.
func (c *cluster) reportUnpublishedPods(r *Rule, pods []*node, quorumSize int) {
	// Without an advertised host, a controller uses its fully qualified name, which is in its hosts file.
	canReachItself := func(a podAddress) bool { return a.route.InOwnHostsFile || a.key == bootstrapKey }

	var unpublished []podAddress
	for _, pod := range pods {
		a := c.addressOfPod(pod)
		needsOnlyItself := quorumSize == 1 && canReachItself(a)
		if a.route.Service != nil && !a.route.Service.PublishesNotReady && !needsOnlyItself {
			unpublished = append(unpublished, a)
		}
	}
	if len(unpublished) == 0 {
		return
	}

	// There is no deadlock if one unpublished voter and all the published ones are a majority.
	if quorumSize > 1 && !lacksMajority(quorumSize, len(unpublished)-1) {
		return
	}

	first := unpublished[0]
	service := first.route.Service
	settings := "publishNotReadyAddresses: true in Service " + service.Name + "."
	if first.route.Pod != "" && !service.Headless {
		settings = "clusterIP: None and " + settings + recreateService
	}

	f := r.at(first.pod, first.key, "the pods will never become ready because the controllers cannot reach each other").
		evidence("%s uses the host %s", first.key, first.host).
		because("The Service routes only to ready pods, but a pod becomes ready only after it reaches "+
			"the controllers.").
		pointAt(first.entry).
		advise("Set %s", settings)
	f.addRelated(service.Place, "the Service is defined here")

	// The first voter of a dynamic quorum can become ready alone, unless it needs the Service to do so.
	mayStartAlone := func(a podAddress) bool { return canReachItself(a) || !a.pod.broker }
	if c.voterSource == nil && (len(unpublished) < quorumSize || slices.ContainsFunc(unpublished, mayStartAlone)) {
		f.Message = "the pods may never become ready because the controllers cannot reach each other"
		f.warn().evidence(standaloneCaveat)
	}
}

// checkDataInPod reports data that is lost when Kubernetes recreates a pod.
//
// The finding is an error if a majority of the controllers would lose the metadata log while
// a broker keeps its data. That case is also reported for Compose files, whose containers are
// all recreated at once.
func checkDataInPod(c *cluster, r *Rule) {
	brokersKeepData := slices.ContainsFunc(c.brokers, (*node).hasPersistentLogDir)
	ephemeral := sliceutil.Filter(c.controllers, func(n *node) bool { return n.isEphemeral(n.MetadataLogDir) })
	quorumSize, _ := c.quorumSize() // if the size is unknown, one controller counts as a majority
	losesOnlyMetadata := brokersKeepData && majority.Reached(len(ephemeral), quorumSize)

	for _, n := range c.nodes {
		if slices.ContainsFunc(n.src.Container.Faults, isDataNotOnVolume) {
			continue // the manifest reader has already reported the node's storage
		}

		n.forEachDataDir(func(key, dir string) {
			if !n.isEphemeral(dir) {
				return
			}

			holdsQuorumMetadata := n.controller && dir == n.MetadataLogDir
			if losesOnlyMetadata && holdsQuorumMetadata {
				f := reportEphemeralDir(n, r, key, dir)
				f.Severity = finding.Error
				f.because("A recreated controller will have no topic metadata, so the brokers, which keep "+
					"their data, will mark all replicas as stray.").
					advise("%s", n.src.Container.Storage[dir].MountAdvice)

				// The fix for an unwritable directory adds a volume, and the two fixes must agree.
				isUnwritable := slices.ContainsFunc(n.src.Container.Faults, func(fault finding.Finding) bool {
					return fault.Rule == manifest.BindMountOwner && fault.Key == key
				})
				if logDir, found := sliceutil.Find(n.LogDirs, n.isPersistent); found && !isUnwritable {
					f.advise("Set %s=%s, which is on a persistent volume.", metadataDirKey, logDir)
				}
				if n.src.Container.IsStrimzi {
					f.advise("Keep the metadata log on a volume of type persistent-claim. With JBOD storage, that " +
						"log is on the volume with kraftMetadata: shared, or else on the volume with the lowest ID.")
				}
			} else if n.src.Container.InPod {
				reportEphemeralDir(n, r, key, dir)
			}
		})
	}
}

func isDataNotOnVolume(f finding.Finding) bool { return f.Rule == manifest.DataNotOnVolume }

// reportEphemeralDir records and returns the finding for a directory that is deleted with its
// pod or container. The finding is informational unless the node lists several controllers.
func reportEphemeralDir(n *node, r *Rule, key, dir string) *draft {
	place := n.src.Container.Storage[dir].Place
	message := key + " directory " + dir + " is on an emptyDir, which is deleted with the pod"
	if place.Line == 0 { // no volume is mounted
		place = n.placeAt(1, 1)
		message = key + " directory " + dir + " is not on a volume and is deleted with the container"
	}

	why := "A rescheduled pod starts with an empty directory, so the node loses its data."
	if n.controller {
		why += " If that happens to a majority of the controllers, the cluster metadata can be lost."
	}
	return r.add(n, key, place, message).severityIf(!n.listsSeveralControllers(), finding.Info).because(why)
}

// isEphemeral reports whether dir is known to be deleted with the node's container or pod.
func (n *node) isEphemeral(dir string) bool {
	volume, isKnown := n.src.Container.Storage[dir]
	return isKnown && volume.Source == ""
}

// hasPersistentLogDir reports whether a log directory of the node outlives its container.
func (n *node) hasPersistentLogDir() bool {
	return slices.ContainsFunc(n.LogDirs, n.isPersistent)
}

// isPersistent reports whether dir is known to outlive the node's container or pod.
func (n *node) isPersistent(dir string) bool { return n.src.Container.Storage[dir].Source != "" }
