package validate

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	defaultFactorKey = "default.replication.factor"
	offsetsFactorKey = "offsets.topic.replication.factor"
)

// topicFactors are the replication factors of topics brokers make; unset says that the default counts, too.
var topicFactors = []struct {
	key   string
	unset bool
	why   string
}{
	{defaultFactorKey, false, "Creating a topic with the default replication factor will fail with " +
		"INVALID_REPLICATION_FACTOR."},
	{offsetsFactorKey, true, "Kafka cannot create the __consumer_offsets topic, so consumer groups will not work."},
	{
		"transaction.state.log.replication.factor", true,
		"Kafka cannot create the __transaction_state topic, so transactions will not work.",
	},
	{
		"share.coordinator.state.topic.replication.factor", false,
		"Kafka cannot create the __share_group_state topic, so share groups will not work.",
	},
}

// firstWith returns the first node whose number for a key is known and fits; nil when there is none.
func firstWith(nodes []*node, key string, fits func(int64) bool) (*node, int64) {
	for _, n := range nodes {
		if number, ok := n.Int(key); ok && fits(number) {
			return n, number
		}
	}
	return nil, 0
}

func (c *cluster) hasFewerBrokers(factor int64) bool { return factor > int64(len(c.brokers)) }

func replicationFactorExceedsBrokers(c *cluster, r *Rule) {
	if c.partial || !lacksNoController(c.nodes) {
		return
	}
	for _, topic := range topicFactors {
		among, set := only(c.brokers, func(n *node) bool { return n.IsSet(topic.key) }), ""
		n, factor := firstWith(among, topic.key, c.hasFewerBrokers)
		if n == nil && topic.unset {
			n, factor = firstWith(c.brokers, topic.key, c.hasFewerBrokers)
			set = " by default"
		}
		if n != nil && !(topic.key == offsetsFactorKey && c.whole()) { // that is consumer-groups-cannot-work
			r.at(n, topic.key, "%s is %d%s, but the cluster has only %s", topic.key, factor, set,
				text.Count(len(c.brokers), "broker")).
				because(topic.why).
				advise("Set %s to %d, or add brokers.", topic.key, len(c.brokers)).
				edit(finding.SetValue, topic.key, strconv.Itoa(len(c.brokers)))
		}
	}
}

// whole reports whether there are certainly no other brokers: one file starts all nodes, and none of its controllers is missing.
func (c *cluster) whole() bool {
	d := c.deployment()
	return d != nil && !d.Scattered && !d.LeftOut && !c.partial && lacksNoController(c.nodes)
}

func consumerGroupsCannotWork(c *cluster, r *Rule) {
	if n, factor := firstWith(c.brokers, offsetsFactorKey, c.hasFewerBrokers); n != nil && c.whole() {
		r.at(n, offsetsFactorKey, "offsets.topic.replication.factor is %d, but the cluster has only %s", factor,
			text.Count(len(c.brokers), "broker")).
			advise("Set offsets.topic.replication.factor to %d.", len(c.brokers))
	}
}

func defaultReplicationOne(c *cluster, r *Rule) {
	if len(c.controllers) == 0 || len(c.brokers) < 3 {
		return
	}
	first := c.controllers[0]
	if factor, ok := first.Int(defaultFactorKey); ok && factor == 1 {
		r.at(first, defaultFactorKey, "default.replication.factor is 1 although the cluster has %d brokers",
			len(c.brokers))
	}
}

func topicDefaultsDiffer(c *cluster, r *Rule) {
	if len(c.controllers) == 0 {
		return
	}
	first := c.controllers[0]
	for _, key := range []string{"num.partitions", defaultFactorKey} {
		own, known := first.Int(key)
		if n, other := firstWith(c.brokers, key, func(other int64) bool { return other != own }); known && n != nil {
			r.at(first, key, "%s is %d on this controller but %d on a broker", key, own, other).
				advise("Set %s to the same value on controllers and brokers.", key).
				asIf(c.release >= release.V4_3, finding.Info).see(n, key, "the broker's value")
		}
	}
}

func minISRFromController(c *cluster, r *Rule) {
	const key = "min.insync.replicas"
	for _, n := range c.controllers {
		own, known := n.Int(key)
		if b, theirs := firstWith(c.brokers, key, func(theirs int64) bool { return theirs > own }); known && b != nil && !n.broker {
			r.at(n, key, "min.insync.replicas is %d on this controller, which overrides the brokers' value of %d", own,
				theirs).
				advise("Set min.insync.replicas=%d on all controllers.", theirs).
				see(b, key, "this broker's value is overridden")
		}
	}
}

func rackPartial(c *cluster, r *Rule) {
	with := only(c.brokers, func(n *node) bool { return n.IsSet(rackKey) })
	for _, n := range c.brokers {
		if len(with) > 0 && !n.IsSet(rackKey) {
			r.at(n, rackKey, "broker.rack is not set on this broker but is set on other brokers").
				see(with[0], rackKey, "a broker that sets broker.rack")
		}
	}
}

func rackUnbalanced(c *cluster, r *Rule) {
	racks := agreement(c.brokers, func(n *node) string { return n.text(rackKey) })
	if len(racks) == 0 || c.partial || slices.ContainsFunc(c.brokers, func(n *node) bool { return n.unknown(rackKey) }) {
		return
	}
	first := racks[0][0]
	bySize := func(a, b []*node) int { return len(a) - len(b) }
	smallest, largest := len(slices.MinFunc(racks, bySize)), len(slices.MaxFunc(racks, bySize))
	var factor int64
	for _, n := range c.nodes {
		if f, ok := n.Int(defaultFactorKey); ok && n.IsSet(defaultFactorKey) {
			factor = max(factor, f)
		}
	}
	switch {
	case largest > smallest+1:
		r.at(first, rackKey, "racks are unbalanced, with between %d and %d brokers per rack", smallest, largest)
	case int64(len(racks)) < factor:
		r.at(first, rackKey, "the cluster has only %s, but default.replication.factor is %d", text.Count(len(racks),
			"rack"), factor)
	}
}

// commaUser is a principal behind a comma; in a distinguished name a comma is followed by an attribute and =.
var commaUser = text.LazyRegexp(`,\s*[A-Za-z]+:`)

func superUsersSeparator(n *node, r *Rule) {
	text, ok := n.Given(superUsersKey)
	if ok && commaUser().MatchString(text) {
		fixed := commaUser().ReplaceAllStringFunc(text, func(m string) string { return ";" + strings.TrimLeft(m, ", \t") })
		r.at(n, superUsersKey, "super.users is separated by commas instead of semicolons").
			edit(finding.SetValue, superUsersKey, fixed)
	}
}

// exposed reports the listeners among some that have a protocol, and that others than this machine reach.
func (r *Rule) exposed(n *node, among []config.Endpoint, protocol, message string) {
	for _, e := range among {
		if e.Protocol == protocol && !isLoopback(e.Host) {
			r.at(n, n.given(protocolsKey, listenersKey), message, e.Name).pointAt(listenerEntry(e.Name))
		}
	}
}

func authorizerOnPlaintext(n *node, r *Rule) {
	if n.value(authorizerKey) != none {
		r.exposed(n, n.listeners, "PLAINTEXT", "the authorizer treats every client of listener %s as User:ANONYMOUS")
	}
}

// isrPairs are the minimum ISRs and the replication factors they belong to. Where needsFactor says so, an unset factor says nothing.
var isrPairs = []struct {
	isr, factor string
	needsFactor bool
}{
	{"min.insync.replicas", "default.replication.factor", true},
	{"transaction.state.log.min.isr", "transaction.state.log.replication.factor", false},
	{"share.coordinator.state.topic.min.isr", "share.coordinator.state.topic.replication.factor", false},
}

// eachISR calls say for each pair whose values are known, and the key to point to.
func (n *node) eachISR(say func(key string, pairISR, pairFactor string, isr, factor int64)) {
	if !n.serves() {
		return
	}
	for _, p := range isrPairs {
		isr, ok := n.Int(p.isr)
		factor, ok2 := n.Int(p.factor)
		if ok && ok2 && (n.IsSet(p.factor) || !p.needsFactor) {
			say(n.given(p.isr, p.factor), p.isr, p.factor, isr, factor)
		}
	}
}

func minISRExceedsReplication(n *node, r *Rule) {
	n.eachISR(func(key, isrKey, factorKey string, isr, factor int64) {
		if isr > factor && factor > 0 {
			r.at(n, key, "%s=%d is greater than %s=%d", isrKey, isr, factorKey, factor).
				advise("Lower %s, or raise %s.", isrKey, factorKey).asIf(n.Release >= release.V3_7, finding.Info)
		}
	})
}

func minISRNoSpare(n *node, r *Rule) {
	n.eachISR(func(key, isrKey, factorKey string, isr, factor int64) {
		if isr == factor && factor > 1 {
			r.at(n, key, "%s and %s are both %d", isrKey, factorKey, isr).advise("Set %s to %d.", isrKey, factor-1)
		}
	})
}

func combinedInProduction(n *node, r *Rule) {
	if n.broker && n.controller {
		r.at(n, rolesKey, "process.roles combines the broker and controller roles on one node")
	}
}

func controllerListenerPlaintext(n *node, r *Rule) {
	if e, ok := find(n.listeners, n.controllerName()); ok && n.controller && e.Protocol == "PLAINTEXT" {
		r.at(n, n.given(protocolsKey, controllerKey), "controller listener %s has no encryption or authentication",
			e.Name).advise("Map listener %s to SSL or SASL_SSL in listener.security.protocol.map.", e.Name).
			evidence("%s is listed in controller.listener.names and uses PLAINTEXT", e.Name).
			pointAt(listenerEntry(e.Name))
	}
}

func votersByIP(n *node, r *Rule) {
	n.quorumAddresses(func(key string, at config.HostPort) {
		if isIP(at.Host) && isNamed(at.Host) {
			r.at(n, key, "%s uses the IP address %s instead of a host name", key, at.Host).
				advise("Use stable DNS names in %s.", key).pointAt(addressEntry(at.String()))
		}
	})
}

func metadataDirShared(n *node, r *Rule) {
	if !n.broker || !n.controller || n.unknown(metadataDirKey) || n.unknown(logDirsKey) {
		return
	}
	shared := func(dir string) bool { return path.Clean(dir) == path.Clean(n.MetadataLogDir) }
	if !n.IsSet(metadataDirKey) || slices.ContainsFunc(n.LogDirs, shared) {
		r.at(n, n.given(metadataDirKey, logDirsKey), "the metadata log shares a directory in log.dirs with topic data")
	}
}

func brokerListenerPlaintext(n *node, r *Rule) {
	if n.serves() {
		r.exposed(n, n.brokerEndpoints(n.listeners), "PLAINTEXT", "listener %s has no encryption or authentication")
	}
}

func saslWithoutTLS(n *node, r *Rule) {
	r.exposed(n, n.listeners, "SASL_PLAINTEXT", "listener %s uses SASL without encryption (SASL_PLAINTEXT)")
}

func allowEveryone(n *node, r *Rule) {
	const key = "allow.everyone.if.no.acl.found"
	if text, _ := n.Given(key); strings.EqualFold(text, "true") {
		r.at(n, key, "allow.everyone.if.no.acl.found is true").edit(finding.DeleteKey, key, "")
	}
}

func uncleanLeaderElection(n *node, r *Rule) {
	const key = "unclean.leader.election.enable"
	if n.IsSet(key) && n.Bool(key) {
		r.at(n, key, "unclean.leader.election.enable is true").edit(finding.SetValue, key, "false")
	}
}

func autoCreateTopics(n *node, r *Rule) {
	const key = "auto.create.topics.enable"
	if n.serves() && n.Bool(key) {
		if n.IsSet(key) {
			r.at(n, key, "%s is true", key).edit(finding.SetValue, key, "false")
		} else {
			r.at(n, key, "%s defaults to true", key).advise("Add %s=false.", key)
		}
	}
}

func authorizerMissing(n *node, r *Rule) {
	if n.IsSet(authorizerKey) {
		return
	}
	for _, e := range n.listeners {
		_, clientAuth := n.listenerSetting(e.Name, "ssl.client.auth")
		if n.logsIn(e.Name) || e.Protocol == "SSL" && strings.EqualFold(clientAuth, "required") {
			r.at(n, authorizerKey, "listener %s authenticates clients, but authorizer.class.name is not set", e.Name)
		}
	}
}

// internalSegmentKeys set the segment.bytes with which Kafka creates its internal topics.
var internalSegmentKeys = []struct{ key, topic string }{
	{"offsets.topic.segment.bytes", "__consumer_offsets"},
	{"transaction.state.log.segment.bytes", "__transaction_state"},
	{"share.coordinator.state.topic.segment.bytes", "__share_group_state"},
}

func internalTopicSegmentTooSmall(n *node, r *Rule) {
	for _, internal := range internalSegmentKeys {
		size, isValid := n.Int(internal.key)
		minimum, isBelow := release.TopicMinimum(n.Release, "segment.bytes", strconv.FormatInt(size, 10))
		if !n.broker || !isValid || !isBelow {
			continue
		}

		f := r.at(n, internal.key, "%s is %d, but a topic needs at least %d", internal.key, size, minimum)
		f.Why = "Kafka cannot create the topic " + internal.topic + ", so clients that depend on it will not work."
		f.advise("Set %s=%d.", internal.key, minimum)
		f.edit(finding.SetValue, internal.key, strconv.FormatInt(minimum, 10))
	}
}
