package validate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// voterMap returns what controller.quorum.voters says, in one comparable form.
func voterMap(n *node) string {
	if len(n.voters) != len(n.list(votersKey)) { // some cannot be read
		return ""
	}
	last := map[int32]string{}
	for _, v := range n.voters {
		last[v.ID] = fmt.Sprintf("%d@%s", v.ID, v.HostPort)
	}
	return asSet(slices.Collect(maps.Values(last)))
}

func isController(n *node) bool { return n.controller }
func isMigrating(n *node) bool  { return n.migrating }

// quorumSize returns the number of voters: as listed, or else the controllers there are, which without all files says nothing.
func (c *cluster) quorumSize() (int, bool) {
	if len(c.controllers) == 0 {
		return 0, false
	}
	ids := map[int32]bool{}
	if ref := c.quorum; ref != nil {
		for _, v := range ref.voters {
			ids[v.ID] = true
		}
		return len(ids), true
	}
	for _, n := range c.controllers {
		if !n.hasID || len(n.bootstrap) == 0 {
			return 0, false
		}
		ids[n.id] = true
	}
	return len(ids), !c.partial
}

func quorumKey(n *node) string { return n.given(votersKey, bootstrapKey) }

func evenQuorum(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size > 0 && size%2 == 0 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "%d voters tolerate the loss of %d, the same as %s", size, size/2-1, text.Count(size-1, "voter"))
	}
}

func singleController(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "there is one controller, and nobody takes over when it fails")
	}
}

func quorumTooLarge(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size > 5 && size%2 == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "%d voters make commits slower than 5 do", size)
	}
}

func controllersOnOneHost(c *cluster, r *Rule) {
	ref := c.quorum
	if ref == nil || len(c.controllers) == 0 {
		return
	}
	seen := map[string]config.Voter{}
	for _, v := range ref.voters {
		other, taken := seen[v.Host]
		seen[v.Host] = v
		if taken && isNamed(v.Host) && other.ID != v.ID && other.Port != v.Port {
			r.at(ref, votersKey, "voters %d and %d are on one host, %s", other.ID, v.ID, v.Host)
		}
	}
}

func votersDiffer(c *cluster, r *Rule) {
	deviating(c.nodes, c.nodes, voterMap, isController, func(n, ref *node) {
		if difference := compareVoters(n, ref); difference != "" {
			r.at(n, votersKey, "%s", difference).see(ref, votersKey, "most nodes have this")
		}
	})
}

// compareVoters returns how two lists of voters certainly differ; empty when they may be the same.
func compareVoters(n, ref *node) string {
	for _, v := range n.voters {
		other, ok := ref.voter(v.ID)
		switch {
		case !ok:
			return fmt.Sprintf("voter %d is not among those of most nodes", v.ID)
		case other.Port != v.Port, hostsDiffer(other.Host, v.Host):
			return fmt.Sprintf("voter %d is at %s, and on most nodes at %s", v.ID, v.HostPort, other.HostPort)
		}
	}
	for _, v := range ref.voters {
		if _, ok := n.voter(v.ID); !ok {
			return fmt.Sprintf("voter %d is missing", v.ID)
		}
	}
	return ""
}

// scheme is how a node finds the quorum; a node with both keys fits either.
func scheme(n *node) string {
	voters, bootstrap := len(n.list(votersKey)) > 0 || n.unknown(votersKey), len(n.list(bootstrapKey)) > 0 || n.unknown(bootstrapKey)
	switch {
	case voters && !bootstrap:
		return "static voters"
	case bootstrap && !voters:
		return "bootstrap servers"
	}
	return ""
}

func mixedQuorumConfig(c *cluster, r *Rule) {
	deviating(c.nodes, c.nodes, scheme, isController, func(n, ref *node) {
		r.at(n, quorumKey(n), "this node has %s, and most have %s", scheme(n), scheme(ref)).see(ref, quorumKey(ref), "most nodes have this")
	})
}

func migrationInconsistent(c *cluster, r *Rule) {
	with := only(c.nodes, func(n *node) bool { return n.migrating && (n.controller || n.zkBroker) })
	for _, n := range c.nodes {
		if len(with) > 0 && !n.migrating && (n.controller || !n.kraft) && !n.unknown(migrationKey) && !n.unknown(rolesKey) {
			r.at(n, migrationKey, "the migration is not enabled here, and is elsewhere").see(with[0], migrationKey, "a node where it is enabled")
		}
	}
}

// ensemble is zookeeper.connect as servers in order and a chroot.
func ensemble(n *node) string {
	text := n.text(zookeeperKey)
	if !n.migrating || text == "" {
		return ""
	}
	servers, chroot, _ := strings.Cut(text, "/")
	return asSet(java.List(strings.ToLower(servers), ",")) + "/" + strings.Trim(chroot, "/")
}

var migrationZookeeperDiffers = differ(ensemble, zookeeperKey, "this node migrates from another ZooKeeper than most")

func migrationBridge(c *cluster, r *Rule) {
	if i := slices.IndexFunc(c.nodes, isMigrating); i >= 0 {
		r.at(c.nodes[i], migrationKey, "this migration runs on %s", c.nodes[i].Release)
	}
}

const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

func zookeeperAuthorizer(n *node, r *Rule) {
	class := n.text(authorizerKey)
	name := class[strings.LastIndexByte(class, '.')+1:]
	if n.kraft && strings.HasPrefix(class, "kafka.security.auth") && (name == "AclAuthorizer" || name == "SimpleAclAuthorizer") {
		r.at(n, authorizerKey, "%s keeps its ACLs in ZooKeeper, which a KRaft node does not have", name).edit(finding.SetValue, authorizerKey, standardAuthorizer)
	}
}

func migrationUnsupported(n *node, r *Rule) {
	if text, _ := n.Given(migrationKey); strings.EqualFold(text, "true") {
		r.at(n, migrationKey, "Kafka %s cannot migrate from ZooKeeper", n.Release)
	}
}

func voterEndpointMismatch(c *cluster, r *Rule) {
	owners := hostOwners(c.nodes)
	for _, n := range c.controllers {
		own, votes := n.voter(n.id)
		key, e, ok := n.controllerEndpoint()
		if !votes || !n.hasID || !ok {
			continue
		}
		if e.Port != own.Port && isPort(e.Port) && isPort(own.Port) {
			r.at(n, votersKey, "the others look for controller %d at port %d, and its listener is at %d", n.id, own.Port, e.Port).see(n, key, "the controller listener")
			continue
		}
		other := owners[own.Host]
		if other == nil && n.src.Deployment == nil {
			other = c.neighbours[own.Host]
		}
		hosts := n.hosts()
		mayBe := func(host string) bool { return !hostsDiffer(host, own.Host) }
		if other != nil && other != n && len(hosts) > 0 && !slices.ContainsFunc(hosts, mayBe) {
			r.at(n, votersKey, "the others look for controller %d at %s, which is the host of %s", n.id, own.Host, other.src.Path).
				see(other, other.advertisedBy, "the host of another node")
		}
	}
}

// hostOwners returns the nodes that go by each name; a name two nodes go by has none.
func hostOwners(nodes []*node) map[string]*node {
	owners := map[string]*node{}
	for _, n := range nodes {
		for _, host := range n.hosts() {
			if _, taken := owners[host]; taken {
				owners[host] = nil
				continue
			}
			owners[host] = n
		}
	}
	return owners
}

func voterNotAController(c *cluster, r *Rule) {
	ref := c.quorum
	if len(c.controllers) == 0 || ref == nil || c.partial || slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.hasID }) {
		return
	}
	var missing []string
	for _, v := range ref.voters {
		if ref.src.Deployment != nil && isIP(v.Host) {
			continue // on another machine, where another file starts it
		}
		if ref.src.Container.Routes[v.Host].Nowhere != "" {
			continue // that is voter-unreachable
		}
		if text := fmt.Sprint(v.ID); c.ids[v.ID] == nil && !slices.Contains(missing, text) {
			missing = append(missing, text)
		}
	}
	if len(missing) > 0 {
		r.at(ref, votersKey, "there is no node with the ID of voter %s", text.Some(missing))
	}
}

func processRolesMissing(c *cluster, r *Rule) {
	if !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.kraft }) {
		return
	}
	migrating := slices.ContainsFunc(c.nodes, isMigrating)
	for _, n := range c.nodes {
		if n.kraft || n.zkBroker || n.unknown(rolesKey) {
			continue
		}
		if migrating && n.IsSet(zookeeperKey) {
			continue // a ZooKeeper broker that does not know of the migration yet
		}
		f := r.at(n, rolesKey, "this file has no process.roles, and others have")
		if n.Release < release.V4_0 {
			f.Message += ": Kafka " + n.Release.String() + " takes it for a ZooKeeper broker"
		}
	}
}

func controllerListenerNameDiffers(c *cluster, r *Rule) {
	deviating(c.nodes, c.controllers, (*node).controllerName, nil, func(n, ref *node) {
		r.at(n, controllerKey, "the controllers call their listener %s, and this node calls it %s", ref.controllerName(), n.controllerName()).
			asIf(len(n.voters) > 0, finding.Info).see(ref, controllerKey, "the controllers' name")
	})
}

// controllerAddresses returns where the controllers of a cluster can be reached, as far as their files say.
func (c *cluster) controllerAddresses() (ports map[int]bool, exact map[config.HostPort]bool) {
	ports, exact = map[int]bool{}, map[config.HostPort]bool{}
	for _, n := range c.controllers {
		_, e, ok := n.controllerEndpoint()
		if !ok {
			continue
		}
		ports[e.Port], exact[e.HostPort] = true, true
		if !isNamed(e.Host) {
			for _, host := range n.hosts() {
				exact[config.HostPort{Host: host, Port: e.Port}] = true
			}
		}
		if own, votes := n.voter(n.id); votes { // a file with both quorum keys
			exact[own.HostPort] = true
		}
	}
	return ports, exact
}

func bootstrapEndpointMismatch(c *cluster, r *Rule) {
	ports, exact := c.controllerAddresses()
	if len(ports) == 0 || c.partial {
		return
	}
	owners := hostOwners(c.nodes)
	for _, n := range c.nodes {
		var wrong []string
		for _, b := range n.bootstrap {
			_, named := owners[b.Host]
			if !exact[b] && (named || c.neighbours[b.Host] != nil || !ports[b.Port]) && isPort(b.Port) && !config.IsWildcard(b.Host) {
				wrong = append(wrong, b.String())
			}
		}
		if len(wrong) > 0 {
			r.at(n, bootstrapKey, "no controller is at %s", text.Some(slices.Compact(wrong))).asIf(len(wrong) < len(n.bootstrap), finding.Warning).
				see(c.controllers[0], c.controllers[0].advertisedBy, "a controller is here")
		}
	}
}

func bootstrapSet(n *node) string { return asSet(text.Strings(n.bootstrap)) }

var bootstrapServersDiffer = differ(bootstrapSet, bootstrapKey, "this node has other bootstrap servers than most")

func duplicateVoterID(n *node, r *Rule) {
	seen := map[int32]config.Voter{}
	for _, v := range n.voters {
		if earlier, twice := seen[v.ID]; twice {
			r.at(n, votersKey, "voter %d is %s and %s; only the last counts", v.ID, earlier.HostPort, v.HostPort)
		}
		seen[v.ID] = v
	}
}

func duplicateVoterEndpoint(n *node, r *Rule) {
	seen := map[config.HostPort]int32{}
	for _, v := range n.voters {
		at := v.HostPort
		if other, twice := seen[at]; twice && other != v.ID {
			r.at(n, votersKey, "voters %d and %d are both at %s", other, v.ID, at)
		}
		seen[at] = v.ID
	}
}

func voterUnroutable(n *node, r *Rule) {
	n.quorumAddresses(func(key string, h config.HostPort) {
		switch {
		case h.Host == "":
			r.at(n, key, "an entry of %s has no host", key).asIf(n.Release < release.V4_0, finding.Warning)
		case config.IsWildcard(h.Host) && !(n.Release < release.V3_8 && h.Port == 0): // up to 3.7, 0.0.0.0:0 stands for an address to be filled in later
			r.at(n, key, "nobody can connect to %s", h)
		}
	})
}
