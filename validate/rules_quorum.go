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
		r.at(first, quorumKey(first), "the number of voters should be odd: %d voters tolerate %s, the same as %s", size,
			text.Count(size/2-1, "failure"), text.Count(size-1, "voter")).
			advise("%s", resizeQuorum(first, "3 or 5"))
	}
}

func singleController(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "the quorum has only 1 controller").
			advise("%s", resizeQuorum(first, "3"))
	}
}

func quorumTooLarge(c *cluster, r *Rule) {
	if size, ok := c.quorumSize(); ok && size > 5 && size%2 == 1 {
		first := c.controllers[0]
		r.at(first, quorumKey(first), "the quorum has %d voters, more than the recommended 5", size).
			advise("%s", resizeQuorum(first, "3 or 5"))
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
			r.at(ref, votersKey, "voters %d and %d are on the same host, %s", other.ID, v.ID, v.Host).
				pointAt(voterEntry(v))
		}
	}
}

func votersDiffer(c *cluster, r *Rule) {
	deviating(c.nodes, c.nodes, voterMap, isController, func(n, ref *node) {
		if difference, voter := compareVoters(n, ref); difference != "" {
			r.at(n, votersKey, "%s", difference).pointAt(voterEntry(voter)).
				see(ref, votersKey, "one of the other nodes, for comparison")
		}
	})
}

// compareVoters returns how two lists of voters certainly differ; empty when they may be the same.
func compareVoters(n, ref *node) (difference string, voter config.Voter) {
	for _, v := range n.voters {
		other, ok := ref.voter(v.ID)
		switch {
		case !ok:
			return fmt.Sprintf("voter %d is listed on this node but not on other nodes", v.ID), v
		case other.Port != v.Port, hostsDiffer(other.Host, v.Host):
			return fmt.Sprintf("voter %d is %s on this node but %s on other nodes", v.ID, v.HostPort, other.HostPort), v
		}
	}
	for _, v := range ref.voters {
		if _, ok := n.voter(v.ID); !ok {
			return fmt.Sprintf("voter %d is listed on other nodes but not on this node", v.ID), v
		}
	}
	return "", config.Voter{}
}

// scheme is how a node finds the quorum; a node with both keys fits either.
func scheme(n *node) string {
	voters, bootstrap := len(n.list(votersKey)) > 0 || n.unknown(votersKey), len(n.list(bootstrapKey)) > 0 || n.unknown(bootstrapKey)
	switch {
	case voters && !bootstrap:
		return votersKey
	case bootstrap && !voters:
		return bootstrapKey
	}
	return ""
}

func mixedQuorumConfig(c *cluster, r *Rule) {
	deviating(c.nodes, c.nodes, scheme, isController, func(n, ref *node) {
		r.at(n, quorumKey(n), "this node uses %s, but other nodes use %s", scheme(n), scheme(ref)).
			see(ref, quorumKey(ref), "one of the other nodes, for comparison")
	})
}

func migrationInconsistent(c *cluster, r *Rule) {
	with := only(c.nodes, func(n *node) bool { return n.migrating && (n.controller || n.zkBroker) })
	for _, n := range c.nodes {
		if len(with) > 0 && !n.migrating && (n.controller || !n.kraft) && !n.unknown(migrationKey) && !n.unknown(rolesKey) {
			r.at(n, migrationKey, "zookeeper.metadata.migration.enable is true on other nodes but not on this node").
				see(with[0], migrationKey, "a node with the migration enabled")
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

var migrationZookeeperDiffers = differ(ensemble, zookeeperKey,
	"zookeeper.connect differs from other nodes in the migration")

func migrationBridge(c *cluster, r *Rule) {
	if i := slices.IndexFunc(c.nodes, isMigrating); i >= 0 {
		r.at(c.nodes[i], migrationKey,
			"zookeeper.metadata.migration.enable is true on Kafka %s, but Kafka 3.9 is recommended", c.nodes[i].Release)
	}
}

const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// ZooKeeperAuthorizerName returns the simple name of an authorizer class, and reports whether
// the class is one of Kafka's authorizers that store ACLs in ZooKeeper.
func ZooKeeperAuthorizerName(class string) (name string, needsZooKeeper bool) {
	name = class[strings.LastIndexByte(class, '.')+1:]
	isKafkaClass := strings.HasPrefix(class, "kafka.security.auth")
	return name, isKafkaClass && (name == "AclAuthorizer" || name == "SimpleAclAuthorizer")
}

func zookeeperAuthorizer(n *node, r *Rule) {
	if name, needsZooKeeper := ZooKeeperAuthorizerName(n.text(authorizerKey)); n.kraft && needsZooKeeper {
		r.at(n, authorizerKey, "%s stores ACLs in ZooKeeper and does not work on a KRaft node", name).
			edit(finding.SetValue, authorizerKey, standardAuthorizer)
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
			r.at(n, votersKey, "controller.quorum.voters has port %d for controller %d, but its listener uses port %d",
				own.Port, n.id, e.Port).pointAt(voterEntry(own)).see(n, key, "the controller listener is defined here")
			continue
		}
		other := owners[own.Host]
		if other == nil && n.src.Deployment == nil {
			other = c.neighbours[own.Host]
		}
		hosts := n.hosts()
		mayBe := func(host string) bool { return !hostsDiffer(host, own.Host) }
		if other != nil && other != n && len(hosts) > 0 && !slices.ContainsFunc(hosts, mayBe) {
			r.at(n, votersKey, "voter %d is listed with host %s, which belongs to the node in %s", n.id, own.Host,
				other.src.Path).
				pointAt(voterEntry(own)).
				see(other, other.advertisedBy, "the node that uses this host")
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
	var missing []int32
	for _, v := range ref.voters {
		if ref.src.Deployment != nil && isIP(v.Host) {
			continue // on another machine, where another file starts it
		}
		if ref.src.Container.Routes[v.Host].Nowhere != "" {
			continue // that is voter-unreachable
		}
		if c.ids[v.ID] == nil && !slices.Contains(missing, v.ID) {
			missing = append(missing, v.ID)
		}
	}
	if len(missing) > 0 {
		r.at(ref, votersKey, "controller.quorum.voters lists %s, but no matching node configuration was found",
			text.Nodes("voter",
				missing)).
			pointAt(func(entry string) bool { return strings.HasPrefix(entry, fmt.Sprintf("%d@", missing[0])) })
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
		f := r.at(n, rolesKey, "process.roles is not set on this node but is set on other nodes")
		if n.Release < release.V4_0 {
			f.Why = "Kafka " + n.Release.String() + " will start this node as a ZooKeeper broker."
		}
	}
}

func controllerListenerNameDiffers(c *cluster, r *Rule) {
	deviating(c.nodes, c.controllers, (*node).controllerName, nil, func(n, ref *node) {
		// In a static quorum, the name matters only between controllers, and only since KIP-853.
		exits := n.controller && n.Release >= release.V3_9 &&
			!slices.Contains(ref.ControllerListenerNames, n.controllerName())
		r.at(n, controllerKey, "controller.listener.names is %s on this node but %s on the controllers",
			n.controllerName(), ref.controllerName()).
			asIf(len(n.voters) > 0 && !exits, finding.Info).
			see(ref, controllerKey, "the controllers' listener name is set here")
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
			r.at(n, bootstrapKey, "no controller listens on %s", text.Some(slices.Compact(wrong))).
				pointAt(addressEntry(wrong[0])).asIf(len(wrong) < len(n.bootstrap), finding.Warning).
				see(c.controllers[0], c.controllers[0].advertisedBy, "a controller's address is set here")
		}
	}
}

func bootstrapSet(n *node) string { return asSet(text.Strings(n.bootstrap)) }

var bootstrapServersDiffer = differ(bootstrapSet, bootstrapKey,
	"controller.quorum.bootstrap.servers differs from other nodes")

func duplicateVoterID(n *node, r *Rule) {
	seen := map[int32]config.Voter{}
	for _, v := range n.voters {
		if earlier, twice := seen[v.ID]; twice {
			r.at(n, votersKey, "voter %d is listed twice, as %s and %s", v.ID, earlier.HostPort, v.HostPort).
				pointAt(voterEntry(v))
		}
		seen[v.ID] = v
	}
}

func duplicateVoterEndpoint(n *node, r *Rule) {
	seen := map[config.HostPort]int32{}
	for _, v := range n.voters {
		at := v.HostPort
		if other, twice := seen[at]; twice && other != v.ID {
			r.at(n, votersKey, "voters %d and %d have the same address, %s", other, v.ID, at).pointAt(voterEntry(v))
		}
		seen[at] = v.ID
	}
}

func voterUnroutable(n *node, r *Rule) {
	n.quorumAddresses(func(key string, h config.HostPort) {
		switch {
		case h.Host == "":
			r.at(n, key, "an entry in %s has no host", key).
				because("Kafka 4.0 and later will exit. Older versions connect to the local host instead "+
					"of the controller.").pointAt(addressEntry(h.String())).
				asIf(n.Release < release.V4_0, finding.Warning)
		case config.IsWildcard(h.Host) && !(n.Release < release.V3_8 && h.Port == 0): // up to 3.7, 0.0.0.0:0 stands for an address to be filled in later
			r.at(n, key, "%s contains the wildcard address %s", key, h).pointAt(addressEntry(h.String()))
		}
	})
}

// resizeQuorum returns the fix that changes the number of controllers to count.
func resizeQuorum(controller *node, count string) string {
	// Strimzi generates the voter list from its node pools.
	if strings.HasPrefix(controller.src.Container.Name, "KafkaNodePool/") {
		return "Change replicas in the KafkaNodePool so that the cluster has " + count + " controllers. " +
			"Strimzi then updates " + votersKey + "."
	}
	return "Run " + count + " controllers, and list them in " + quorumKey(controller) + "."
}
