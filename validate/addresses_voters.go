package validate

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file checks the addresses with which containers connect to the controllers.

// checkVoterUnreachable reports voter addresses that a container cannot reach. Each voter
// is reported once per cluster, on the first node that cannot reach it.
func checkVoterUnreachable(c *cluster, r *Rule) {
	handled := map[config.HostPort]bool{}
	for _, n := range sliceutil.Filter(c.nodes, func(n *node) bool { return n.site() != nil }) {
		for _, v := range n.voters {
			isOwnEntry := v.ID == n.id && !n.broker // a dedicated controller does not connect to itself
			if isOwnEntry || handled[v.HostPort] {
				continue
			}

			route := n.resolve(v.Host)
			if c.isUnresolvable(n, v, route) {
				handled[v.HostPort] = true
				c.reportUnresolvableVoter(n, r, v, route)
			} else if route.Service != nil {
				handled[v.HostPort] = true
				c.checkVoterService(n, r, v, route)
			}
		}
		if len(n.voters) == 0 {
			c.checkBootstrapHosts(n, r)
		}
	}
}

// isUnresolvable reports whether the files contradict the host that n has for a voter.
func (c *cluster) isUnresolvable(n *node, v config.Voter, route manifest.Route) bool {
	if route.WhyUnresolvable == "" || route.InOwnHostsFile {
		return false
	}
	if n.src.Container.InPod && route.IsCertain {
		return true
	}

	// A voter outside the deployment may run on a machine of that name.
	target := c.ids[v.ID]
	if target == nil || target.src.Deployment != n.src.Deployment || target.site() == nil {
		return false
	}
	return !target.mayBeReachedOnMachine(v.Port) || target.isMisspelledAs(v.Host, n.site())
}

// mayBeReachedOnMachine reports whether an unknown host with this port may be the machine that runs the node.
func (n *node) mayBeReachedOnMachine(port int) bool {
	network := n.src.Container.Network
	isPublished := follow(manifest.Route{ToMachine: true}, port, n).node != nil
	return isPublished || network.Host || network.HasUnknownPorts || network.Proxied[port]
}

// reportUnresolvableVoter reports the host of a voter. The fix corrects all such hosts in the list.
func (c *cluster) reportUnresolvableVoter(n *node, r *Rule, v config.Voter, route manifest.Route) {
	var edits []addressEdit
	for _, voter := range n.voters {
		target := c.ids[voter.ID]

		// A pod resolves its own name, but its replicas share the list.
		isWrong := func(from *node) bool { return c.isUnresolvable(from, voter, from.resolve(voter.Host)) }
		isWrongForPeer := target == n && n.src.Container.InPod && slices.ContainsFunc(c.nodes, isWrong)
		if target == nil || target.site() == nil || !isWrong(n) && !isWrongForPeer {
			continue
		}
		s := target.server(quorumChannel, target.controllerName())
		if correct, ok := s.addressFrom(n.site(), voter.HostPort); ok {
			edits = append(edits, addressEdit{entry: voterEntry(voter), from: voter.HostPort, to: correct})
		}
	}

	message := "host %s in controller.quorum.voters does not exist"
	isCertain := route.IsCertain
	if !n.src.Container.InPod {
		message = "this container cannot resolve host %s in controller.quorum.voters"
		isCertain = isCertain && !c.ids[v.ID].mayBeReachedOnMachine(v.Port)
	}
	f := r.at(n, votersKey, message, v.Host).
		evidence("%s", route.WhyUnresolvable).
		pointAt(voterEntry(v)).
		severityIf(!isCertain, finding.Warning)
	if fix := cmp.Or(n.adviseVoters(edits...), route.Fix); fix != "" {
		f.advise("%s", fix)
	}
}

// checkBootstrapHosts reports bootstrap servers that are wrong names for the controllers in the files.
func (c *cluster) checkBootstrapHosts(n *node, r *Rule) {
	var wrong []config.HostPort
	unlisted := sliceutil.Filter(c.controllers, func(other *node) bool {
		return other.site() != nil && other.src.Deployment == n.src.Deployment
	})
	for _, address := range n.bootstrap {
		route := n.resolve(address.Host)
		unlisted = sliceutil.Reject(unlisted, func(other *node) bool {
			return follow(route, address.Port, other).node != nil
		})
		if route.WhyUnresolvable != "" && !route.InOwnHostsFile {
			wrong = append(wrong, address)
		}
	}

	// The order of bootstrap servers has no meaning, so any unlisted controller can take an entry.
	var edits []addressEdit
	for i, address := range wrong[:min(len(wrong), len(unlisted))] {
		s := unlisted[i].server(quorumChannel, unlisted[i].controllerName())
		correct, ok := s.addressFrom(n.site(), address)
		if ok && !s.node.mayBeReachedOnMachine(address.Port) {
			edits = append(edits, addressEdit{entry: addressEntry(address.String()), from: address, to: correct})
		}
	}
	if len(edits) > 0 {
		first := edits[0]
		r.at(n, bootstrapKey, "this container cannot resolve a host in %s", bootstrapKey).
			evidence("%s: %s", first.from, n.resolve(first.from.Host).WhyUnresolvable).
			pointAt(first.entry).
			warn().
			advise("%s", n.adviseAddresses(bootstrapKey, edits...))
	}
}

// checkVoterService reports a voter whose Service does not lead to it.
func (c *cluster) checkVoterService(n *node, r *Rule, v config.Voter, route manifest.Route) {
	service := route.Service
	reached := follow(route, v.Port, c.controllers...)
	usesServicePorts := route.Pod == "" && !service.Headless
	mayExposePort := slices.Contains(service.Ports, v.Port) || slices.Contains(service.Ports, manifest.UnknownPort)

	// If the Service waits for readiness that needs a quorum, pods-never-ready applies instead.
	isDeadlocked := !service.PublishesNotReady && n.readinessNeedsQuorum()

	var f *draft
	related := relatedService(service)
	switch {
	case usesServicePorts && !mayExposePort:
		f = r.at(n, votersKey, "Service %s does not expose port %d of controller %d", service.Name, v.Port, v.ID).
			evidence("controller.quorum.voters contains %s", v).
			advise("Add port %d to Service %s.", v.Port, service.Name)
	case !reached.isUnclear() && reached.port != v.Port && !reached.node.isControllerName(reached.listener):
		related = relatedPort(service, v.Port)
		f = r.at(n, votersKey, "Service %s does not lead to the listener of controller %d", service.Name, v.ID).
			evidence("%s", describeServicePort(service, v.Port, reached)).
			warn().
			advise("In Service %s, use the port of the controller listener as the targetPort of port %d.",
				service.Name, v.Port)
	case reached.node == nil && c.ids[v.ID] != nil && !route.InOwnHostsFile && service.SelectsNothing():
		f = r.at(n, votersKey, "the selector of Service %s does not match controller %d", service.Name, v.ID).
			warn().
			advise("Use the labels of the pod as the selector of Service %s.", service.Name)
	case needsHeadlessService(route) && !isDeadlocked:
		f = r.at(n, votersKey, "host %s in controller.quorum.voters may not resolve", v.Host).
			because("Kubernetes guarantees DNS names for pods only under a headless Service.").
			warn().
			advise("Set clusterIP: None in Service %s."+recreateService, service.Name)
	default:
		return
	}
	f.pointAt(voterEntry(v))
	f.Related = append(f.Related, related)
}
