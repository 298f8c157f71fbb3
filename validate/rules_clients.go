package validate

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// takers are the nodes that took something first which only one can have.
type takers map[config.HostPort]*node

func (t takers) take(what config.HostPort, n *node) *node {
	t[what] = cmp.Or(t[what], n)
	return t[what]
}

func advertisedCollision(c *cluster, r *Rule) {
	seen := takers{}
	for _, n := range c.nodes {
		entries := n.advertised
		if !n.hasAdvertised {
			entries = n.brokerEndpoints(entries)
		}
		for _, e := range entries {
			at := e.HostPort
			if config.IsWildcard(e.Host) || !isPort(e.Port) || isLoopback(e.Host) && !c.development {
				continue // on loopback each machine has its own; that is advertised-localhost
			}
			if first := seen.take(at, n); first != n {
				r.at(n, n.advertisedBy, "address %s is also advertised by %s", at, first.src.Path).
					pointAt(listenerEntry(e.Name)).
					see(first, first.advertisedBy, "the other node that advertises this address")
			}
		}
	}
}

func advertisedLocalhost(c *cluster, r *Rule) {
	if !c.named || len(c.nodes) < 2 && !c.partial {
		return
	}
	for _, n := range c.brokers {
		for _, e := range n.brokerEndpoints(n.advertised) {
			if !isLoopback(e.Host) {
				continue
			}
			if e.Name == n.interBroker {
				r.at(n, n.advertisedBy, "inter-broker listener %s advertises the loopback address %s", e.Name,
					e.HostPort).pointAt(listenerEntry(e.Name))
			} else if c.profile == Production {
				r.at(n, n.advertisedBy, "listener %s advertises the loopback address %s", e.Name, e.HostPort).
					because("Clients on other hosts will connect to their own host instead of this broker.").
					pointAt(listenerEntry(e.Name)).warn()
			}
		}
	}
}

func clientsSentToLocalhost(n *node, r *Rule) {
	for _, l := range n.brokerEndpoints(n.listeners) {
		e, advertised := find(n.advertised, l.Name)
		clients := only(n.src.Container.Network.Clients, func(c manifest.Client) bool { return c.Port == l.Port })
		if !advertised || !isLoopback(e.Host) || len(clients) == 0 {
			continue
		}
		var names []string
		for _, c := range clients {
			if !slices.Contains(names, c.Name) {
				names = append(names, c.Name)
			}
		}
		host := clients[0].Host
		r.at(n, n.advertisedBy, "listener %s advertises %s, which other containers cannot reach", l.Name, e.HostPort).
			evidence("services that connect to %s:%d: %s", host, l.Port, text.Some(names)).
			pointAt(listenerEntry(l.Name)).
			advise("Use %s://%s:%d in advertised.listeners. For clients on the host, add a listener on a "+
				"separate port, such as HOST://localhost:29092.", l.Name, host, l.Port).
			also(clients[0].Place, "a client that uses this listener")
	}
}

// listenerUnreachable finds listeners that are bound to localhost although others look for them elsewhere, and those of a container that are bound to an
// address that it does not have.
func listenerUnreachable(n *node, r *Rule) {
	network := n.src.Container.Network
	contained := n.src.Deployment != nil && !network.Host
	for _, l := range n.listeners {
		at := config.HostPort{}
		if own, votes := n.voter(n.id); votes && n.isControllerName(l.Name) {
			at = own.HostPort
		} else if e, ok := find(n.advertised, l.Name); ok && n.hasAdvertised {
			at = e.HostPort
		}
		elsewhere := slices.ContainsFunc(n.voters, func(v config.Voter) bool { return v.ID != n.id && v.Port == at.Port })
		switch {
		case isLoopback(l.Host) && isNamed(at.Host):
			r.at(n, listenersKey, "listener %s binds to %s, but remote connections use %s", l.Name, l.Host, at).
				pointAt(listenerEntry(l.Name)).
				asIf(!n.isControllerName(l.Name) || !elsewhere && !contained, finding.Warning).
				because("Connections from other hosts will be refused unless a proxy forwards them.").
				advise("Use %s://:%d in listeners.", l.Name, l.Port)
		case !contained:
		case isIP(l.Host) && isNamed(l.Host) && !slices.Contains(network.Addresses, l.Host):
			r.at(n, listenersKey, "listener %s cannot bind to %s, which is not an address of the container", l.Name,
				l.Host).pointAt(listenerEntry(l.Name)).
				because("Kafka will exit with \"Cannot assign requested address\".").
				advise("Use %s://:%d in listeners, and put the IP address in advertised.listeners.", l.Name, l.Port)
		case isLoopback(l.Host) && slices.Contains(network.Published, l.Port):
			r.at(n, listenersKey, "port %d is published, but listener %s binds to %s inside the container", l.Port,
				l.Name, l.Host).pointAt(listenerEntry(l.Name)).warn().
				because("Connections from outside the container will be refused.").
				advise("Use %s://:%d in listeners.", l.Name, l.Port)
		}
	}
}

func advertisedMissing(c *cluster, r *Rule) {
	for _, n := range c.brokers {
		for _, e := range n.brokerEndpoints(n.listeners) {
			if len(c.nodes) > 1 && !n.hasAdvertised && e.Host == "" {
				r.at(n, listenersKey,
					"advertised.listeners is not set, so listener %s advertises an auto-detected host name", e.Name).
					pointAt(listenerEntry(e.Name))
			}
		}
	}
}

func interBrokerListenerDiffers(c *cluster, r *Rule) {
	offers := func(n *node, name string) bool { _, ok := find(n.advertised, name); return ok }
	brokers := only(c.brokers, func(n *node) bool { return offers(n, n.interBroker) })
	deviating(brokers, brokers, func(n *node) string { return n.interBroker }, nil, func(n, ref *node) {
		lacking := func(b *node) bool {
			return b.interBroker == ref.interBroker && offers(b, ref.interBroker) && !offers(b, n.interBroker)
		}
		if offers(n, ref.interBroker) && !slices.ContainsFunc(c.brokers, lacking) {
			return // being rolled from one to the other
		}
		r.at(n, n.given(interBrokerKey, listenersKey),
			"the inter-broker listener is %s on this broker but %s on other brokers", n.interBroker, ref.interBroker).
			see(ref, ref.given(interBrokerKey, listenersKey), "one of the other brokers, for comparison")
	})
}

// machine names the machine a listener is on; empty when its bind address does not say, and for a container, which has ports
// and directories of its own. When everything is on loopback there is one machine.
func (c *cluster) machine(n *node, e config.Endpoint) string {
	switch {
	case n.src.Deployment != nil:
		return ""
	case c.development:
		return "this machine"
	case isNamed(e.Host):
		return e.Host
	}
	return ""
}

func portConflict(c *cluster, r *Rule) {
	seen := takers{}
	for _, n := range c.nodes {
		if !n.serves() && !n.IsSet(listenersKey) {
			continue // what it would open is the least of its troubles
		}
		for _, e := range n.listeners {
			at := config.HostPort{Host: c.machine(n, e), Port: e.Port}
			if at.Host == "" || !isPort(e.Port) {
				continue
			}
			if first := seen.take(at, n); first != n {
				r.at(n, listenersKey, "port %d on %s is also used by %s", e.Port, at.Host, first.src.Path).
					pointAt(listenerEntry(e.Name)).see(first, listenersKey, "the other node that listens on this port")
			}
		}
	}
}

func dataDirShared(c *cluster, r *Rule) {
	type place struct{ machine, dir string }
	type user struct {
		node *node
		key  string
	}
	seen := map[place]user{}
	for _, n := range c.nodes {
		use := func(at place, key, message string) {
			if first, taken := seen[at]; !taken {
				seen[at] = user{n, key}
			} else if first.node != n {
				r.at(n, key, "%s is also used by %s", message, first.node.src.Path).
					advise("Set %s to a separate directory for each node.", key).
					see(first.node, first.key, "the other node that uses this directory")
			}
		}
		for _, dir := range slices.Sorted(maps.Keys(n.src.Container.Storage)) {
			if source := n.src.Container.Storage[dir].Source; source != "" {
				use(place{"volume", source}, logDirsKey, "storage "+source)
			}
		}
		n.dataDirs(func(key, dir string) {
			for _, e := range n.listeners {
				if machine := c.machine(n, e); machine != "" {
					use(place{machine, path.Clean(dir)}, key, "log directory "+dir+" on "+machine)
				}
			}
		})
	}
}
