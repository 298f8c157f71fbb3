package validate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func controllerProtocol(n *node) string { return n.protocol(n.controllerName()) }

func securityProtocolDiffers(c *cluster, r *Rule) {
	deviating(c.nodes, c.controllers, controllerProtocol, nil, func(n, ref *node) {
		own, theirs := controllerProtocol(n), controllerProtocol(ref)
		r.at(n, n.given(protocolsKey, controllerKey),
			"this node connects to the controllers with %s, but the controllers use %s", own, theirs).
			advise("Map listener %s to %s in listener.security.protocol.map.", n.controllerName(), theirs).
			pointAt(listenerEntry(n.controllerName())).
			see(ref, ref.given(protocolsKey, controllerKey), "the controllers' security protocol is set here")
	})
	named, internal := map[string][]*node{}, map[string]bool{}
	var order []string
	for _, n := range c.brokers {
		internal[n.interBroker] = true
		for _, e := range n.brokerEndpoints(n.listeners) {
			if named[e.Name] == nil {
				order = append(order, e.Name)
			}
			named[e.Name] = append(named[e.Name], n)
		}
	}
	for _, name := range order {
		deviating(named[name], named[name], func(n *node) string { return n.protocol(name) }, nil, func(n, ref *node) {
			r.at(n, n.given(protocolsKey, listenersKey), "listener %s uses %s on this broker but %s on other brokers",
				name, n.protocol(name), ref.protocol(name)).
				advise("Map listener %s to the same protocol in listener.security.protocol.map on all brokers.",
					name).pointAt(listenerEntry(name)).
				asIf(!internal[name], finding.Warning).
				see(ref, ref.given(protocolsKey, listenersKey), "one of the other brokers, for comparison")
		})
	}
}

// enables reports whether a listener of the node takes a mechanism; one whose mechanisms are not known may.
func (n *node) enables(listener, mechanism string) bool {
	_, enabled := n.listenerSetting(listener, mechanismsKey)
	return config.HasReference(enabled) || slices.Contains(java.List(enabled, ","), mechanism)
}

// logsIn reports whether clients log in at a listener of the node.
func (n *node) logsIn(listener string) bool { return strings.HasPrefix(n.protocol(listener), "SASL_") }

func saslMechanismDiffers(c *cluster, r *Rule) {
	check := func(clients, servers []*node, listener func(server *node) string, key, who string) {
		for _, alike := range agreement(clients, func(n *node) string { return n.value(key) }) {
			mechanism := alike[0].value(key)
			i := slices.IndexFunc(servers, func(s *node) bool { return s.logsIn(listener(s)) && !s.enables(listener(s), mechanism) })
			if i < 0 {
				continue
			}
			setting, enabled := servers[i].listenerSetting(listener(servers[i]), mechanismsKey)
			for _, n := range alike {
				r.at(n, key, "%s with %s, but the receiving node enables only %s", who, mechanism, enabled).
					advise("Add %s to %s in %s, or set %s to an enabled mechanism.", mechanism, setting,
						servers[i].src.Path, key).see(servers[i], setting, "%s is not enabled here", mechanism)
			}
		}
	}
	clients := only(c.nodes, func(n *node) bool { return n.logsIn(n.controllerName()) })
	check(clients, c.controllers, (*node).controllerName, ctrlMechanism, "this node authenticates to controllers")
	// A broker that does not enable its own mechanism is sasl-mechanism-not-enabled.
	clients = only(c.brokers, func(n *node) bool {
		return n.logsIn(n.interBroker) && n.enables(n.interBroker, n.text(brokerMechanism))
	})
	for _, alike := range agreement(clients, func(n *node) string { return n.interBroker }) {
		name := alike[0].interBroker
		servers := only(c.brokers, func(n *node) bool { _, ok := find(n.listeners, name); return ok })
		check(alike, servers, func(*node) string { return name }, brokerMechanism,
			"this broker authenticates to other brokers")
	}
}

func scramBetweenControllers(n *node, r *Rule) {
	mechanism := n.text(ctrlMechanism)
	if n.controller && len(n.Voters)+len(n.BootstrapServers) > 1 && n.logsIn(n.controllerName()) && strings.HasPrefix(mechanism, "SCRAM-") {
		r.at(n, ctrlMechanism, "no leader can be elected because the controllers authenticate to each other with %s",
			mechanism)
	}
}

func duplicateNodeID(c *cluster, r *Rule) {
	for _, n := range c.nodes {
		if first := c.ids[n.id]; n.hasID && first != n {
			label := "the other node with this ID"
			if own, other := n.place(n.idKey()),
				first.place(first.idKey()); own.File == other.File && own.Line == other.Line {
				label = "both nodes take their ID from this line"
			}
			r.at(n, n.idKey(), "%s %d is also used by %s", n.idKey(), n.id, first.src.Path).
				because(EffectOfSharedID(n.Roles, first.Roles)).see(first, first.idKey(), "%s", label)
		}
	}
}

func (r *Rule) atMeta(m *metaFile, key, format string, args ...any) *draft {
	f := r.at(m.owner, key, format, args...)
	f.Place = m.place(key)
	return f
}

func clusterIDDiffers(c *cluster, r *Rule) {
	if slices.ContainsFunc(c.nodes, func(n *node) bool { return n.formattedOtherwise(r) }) {
		return
	}
	if own := only(c.nodes, func(n *node) bool { return n.kraft && n.src.Container.OwnCluster }); len(own) > 0 && len(c.nodes) > 1 {
		r.at(own[0], "cluster.id", "no cluster.id is set, so the image generates a different ID for each node").
			advise("Generate an ID with kraftctl random-uuid, and set it on all nodes as " +
				"KAFKA_KRAFT_CLUSTER_ID (KAFKA_CLUSTER_ID since Kafka 4.0).")
	}
	want, whose := c.knownID(), "but other nodes have"
	if c.clusterID != "" {
		whose = "but the expected ID is"
	}
	first := slices.IndexFunc(c.metas, func(m *metaFile) bool { return m.ClusterID == want })
	for _, m := range c.metas {
		if m.NoClusterID || m.ClusterID == want {
			continue
		}
		f := r.atMeta(m, "cluster.id", "cluster.id is %s, %s %s", m.ClusterID, whose, want)
		if first >= 0 && c.clusterID == "" {
			f.also(c.metas[first].place("cluster.id"), "a log directory with cluster ID "+want)
		}
	}
}

// formattedOtherwise reports whether the disk of a container belongs to another cluster than it is given the ID of.
func (n *node) formattedOtherwise(r *Rule) bool {
	given := only(n.metas, func(m *metaFile) bool { return m.Given != nil })
	for _, m := range n.metas {
		if m.Given == nil && len(given) > 0 && m.ClusterID != given[0].ClusterID {
			r.atMeta(given[0], "cluster.id", "cluster.id is %s, but the node's disk has %s", given[0].ClusterID,
				m.ClusterID).
				because("Kafka's storage tool will reject the disk, and the container will exit.").
				advise("To keep the data, set the container's cluster ID to %s.", m.ClusterID).
				also(m.place("cluster.id"), "the cluster ID on the disk")
			return true
		}
	}
	return false
}

func metaNodeIDDiffers(c *cluster, r *Rule) {
	for _, n := range c.nodes {
		var f *draft
		for _, m := range n.metas {
			if !n.hasID || m.NoNodeID || m.NodeID == n.id {
				continue
			}
			if f == nil {
				f = r.at(n, n.idKey(), "%s is %d, but the log directory was formatted for node %d", n.idKey(), n.id,
					m.NodeID).because("The node will fail to start, because its ID must match the ID in meta.properties.")
			}
			key := nodeIDKey
			if m.Version == 0 {
				key = brokerIDKey
			}
			f.also(m.place(key), "the node ID stored in the log directory")
		}
	}
}

func directoryIDDuplicate(c *cluster, r *Rule) {
	withID := only(c.metas, func(m *metaFile) bool { return m.DirectoryID != nil })
	for _, same := range groupBy(withID, func(m *metaFile) string { return m.DirectoryID.String() }) {
		for _, m := range same[1:] {
			r.atMeta(m, "directory.id", "directory.id is the same as in %s", same[0].Path).
				also(same[0].place("directory.id"), "the other log directory with this ID")
		}
	}
}

var uniform = [][]string{
	{"min.insync.replicas"},
	{"unclean.leader.election.enable"},
	{"auto.create.topics.enable"},
	{"message.max.bytes"},
	{"compression.type"},
	{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
	{"log.retention.bytes"},
	{"log.cleanup.policy"},
	{"offsets.topic.num.partitions"},
	{"offsets.topic.replication.factor"},
	{"transaction.state.log.num.partitions"},
	{"transaction.state.log.replication.factor"},
}

var inMilliseconds = map[string]int64{"log.retention.ms": 1, "log.retention.minutes": 60_000, "log.retention.hours": 3_600_000}

// comparable returns the value of the first of some keys that is set, or of the default, in a form that can be compared.
func (n *node) comparable(keys []string) string {
	key := n.given(keys...)
	text, ok := n.Text(key)
	number, isNumber := n.Int(key)
	switch def, _ := release.LookupConfigKey(n.Release, key); {
	case !ok || n.unknown(key) || inMilliseconds[key] > 0 && !isNumber:
		return ""
	case inMilliseconds[key] > 0:
		return strconv.FormatInt(max(number*inMilliseconds[key], -1), 10)
	case def.Type == release.TypeList:
		return cmp.Or(asSet(java.List(text, ",")), none)
	}
	return cmp.Or(strings.ToLower(text), none)
}

func brokerDefaultsDiffer(c *cluster, r *Rule) { r.settingsDiffer(c.brokers, uniform, "brokers") }

// settingsDiffer compares settings that somebody has set. Of several keys for one thing the first that is set counts.
func (r *Rule) settingsDiffer(nodes []*node, settings [][]string, who string) {
	for _, keys := range settings {
		if !slices.ContainsFunc(nodes, func(n *node) bool { return slices.ContainsFunc(keys, n.IsSet) }) {
			continue
		}
		deviating(nodes, nodes, func(n *node) string { return n.comparable(keys) }, nil, func(n, ref *node) {
			theirs := ref.given(keys...)
			key := theirs
			if own := n.given(keys...); n.IsSet(own) {
				key = own
			}
			r.at(n, key, "%s differs from other %s", key, who).evidence("this node: %s", n.shown(key)).
				evidence("other %s: %s", who, ref.shown(theirs)).
				because(cmp.Or(effectOfDifference(key), r.Why)).
				advise("Set %s to the same value on all %s.", key, who).
				see(ref, theirs, "one of the other %s, for comparison", who)
		})
	}
}

func (n *node) shown(key string) string {
	if !n.IsSet(key) {
		return key + " defaults to " + cmp.Or(n.text(key), none)
	}
	return key + " is " + n.text(key)
}

// value returns the value of a key as a trait.
func (n *node) value(key string) string {
	if n.unknown(key) {
		return ""
	}
	return cmp.Or(n.text(key), none)
}

func authorizer(n *node) string {
	if n.zkBroker { // it has one of ZooKeeper's until it has migrated
		return ""
	}
	return n.value(authorizerKey)
}

var authorizerDiffers = presenceDiffers(authorizer, authorizerKey)

func superUsers(n *node) string {
	if class := authorizer(n); class == "" || class == none || n.unknown(superUsersKey) {
		return ""
	}
	return cmp.Or(asSet(java.List(n.text(superUsersKey), ";")), none)
}

var superUsersDiffer = differ(superUsers, superUsersKey, "super.users differs from other nodes")

const secretKey, masterKey = "delegation.token.secret.key", "delegation.token.master.key"

// delegationSecret returns the secret of delegation tokens; up to 3.9 its old name does as well.
func delegationSecret(n *node) string {
	if n.Release < release.V4_0 {
		return n.value(n.given(secretKey, masterKey))
	}
	return n.value(secretKey)
}

var delegationSecretDiffers = presenceDiffers(delegationSecret, secretKey, masterKey, secretKey)

const (
	sessionKey   = "broker.session.timeout.ms"
	heartbeatKey = "broker.heartbeat.interval.ms"
)

func sessionTimeoutTooShort(c *cluster, r *Rule) {
	slowest, interval := outermost(c.brokers, heartbeatKey, 1)
	shortest, session := outermost(c.controllers, sessionKey, -1)
	if slowest != nil && shortest != nil && session < 2*interval {
		r.at(slowest, heartbeatKey, "broker.heartbeat.interval.ms=%d is too long for broker.session.timeout.ms=%d",
			interval, session).asIf(session <= interval, finding.Error).
			see(shortest, sessionKey, "the controller with the shortest session timeout")
	}
}

// outermost returns the first node with the greatest number of a key, or with the smallest for a sign of -1; nil when no number is known.
func outermost(nodes []*node, key string, sign int64) (found *node, number int64) {
	for _, n := range nodes {
		if value, ok := n.Int(key); ok && (found == nil || sign*value > sign*number) {
			found, number = n, value
		}
	}
	return found, number
}

var quorumTimeouts = [][]string{
	{"controller.quorum.election.timeout.ms"},
	{"controller.quorum.fetch.timeout.ms"},
	{"controller.quorum.election.backoff.max.ms"},
	{"controller.quorum.request.timeout.ms"},
}

func quorumTimeoutsDiffer(c *cluster, r *Rule) {
	r.settingsDiffer(c.controllers, quorumTimeouts, "controllers")
}

// EffectOfSharedID says what happens when two nodes with the given roles have the same ID.
func EffectOfSharedID(a, b config.Roles) string {
	switch {
	case a.Controller && b.Controller:
		return "Two controllers with the same ID count as one voter."
	case a.Controller && !a.Broker, b.Controller && !b.Broker:
		return "Node IDs must be unique across brokers and controllers."
	}
	return "The broker that starts second will be rejected with DUPLICATE_BROKER_REGISTRATION."
}

// effectOfDifference says what happens when brokers disagree on a key that is not read
// by the partition leader. It returns "" for all other keys.
func effectOfDifference(key string) string {
	switch {
	case key == "auto.create.topics.enable":
		return "Whether a topic is created automatically depends on which broker the client contacts."
	case strings.HasPrefix(key, "offsets.topic."), strings.HasPrefix(key, "transaction.state.log."):
		return "The internal topic gets the value of whichever broker happens to create it."
	}
	return ""
}
