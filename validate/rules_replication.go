package validate

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about replication factors, minimum ISR sizes and racks.

const (
	defaultFactorKey = "default.replication.factor"
	offsetsFactorKey = "offsets.topic.replication.factor"
	autoCreateKey    = "auto.create.topics.enable"
	minISRKey        = "min.insync.replicas"
)

// topicFactor describes a key that sets the replication factor of topics that brokers create.
type topicFactor struct {
	key          string
	checkDefault bool   // report the factor even if no broker sets the key
	isOptional   bool   // many development clusters never create the topic
	why          string // the effect of too few brokers
}

var topicFactors = []topicFactor{
	{
		key: defaultFactorKey,
		why: "Creating a topic with the default replication factor will fail with INVALID_REPLICATION_FACTOR.",
	},
	{
		key:          offsetsFactorKey,
		checkDefault: true,
		why:          "Kafka cannot create the __consumer_offsets topic, so consumer groups will not work.",
	},
	{
		key:          "transaction.state.log.replication.factor",
		checkDefault: true,
		isOptional:   true,
		why:          "Kafka cannot create the __transaction_state topic, so transactions will not work.",
	},
	{
		key: "share.coordinator.state.topic.replication.factor",
		why: "Kafka cannot create the __share_group_state topic, so share groups will not work.",
	},
}

// findNodeWith returns the first node whose value of a numeric key matches, and that
// value. It returns nil if there is no such node.
func findNodeWith(nodes []*node, key string, matches func(int64) bool) (*node, int64) {
	for _, n := range nodes {
		if value, ok := n.Int(key); ok && matches(value) {
			return n, value
		}
	}
	return nil, 0
}

// canCountBrokers reports whether the sources appear to include all brokers. If a controller is
// missing, brokers may be missing as well.
func (c *cluster) canCountBrokers() bool { return !c.partial && hasAllVoters(c.nodes) }

// hasFewerBrokers reports whether the cluster has too few brokers for a replication factor.
func (c *cluster) hasFewerBrokers(factor int64) bool {
	// A node that names no controller cannot be grouped with the rest of its cluster.
	isUngrouped := func(n *node) bool { return n.kraft && !n.IsSet(votersKey) && !n.IsSet(bootstrapKey) }
	return factor > int64(len(c.brokers)) && !slices.ContainsFunc(c.brokers, isUngrouped)
}

// whereToSet qualifies a fix that is reported for one node, but applies to each node that uses key.
func (c *cluster) whereToSet(key string) string {
	if key == defaultFactorKey && slices.ContainsFunc(c.controllers, (*node).onlyController) {
		return " on all controllers and brokers"
	}
	if len(c.brokers) == 1 {
		return ""
	}
	return " on all brokers"
}

// checkReplicationFactorExceedsBrokers reports replication factors that the brokers cannot satisfy.
func checkReplicationFactorExceedsBrokers(c *cluster, r *Rule) {
	if !c.canCountBrokers() {
		return
	}

	for _, topic := range topicFactors {
		if topic.key == offsetsFactorKey && c.isComplete() {
			continue // reported as an error by consumer-groups-cannot-work
		}

		users := c.brokers
		if topic.key == defaultFactorKey && len(c.brokers) > 0 {
			users = slices.Concat(c.brokers, c.controllers) // the controllers create the other topics
		}

		// Prefer a node that sets the key, because its file has a line to point at.
		explicit := sliceutil.Filter(users, func(n *node) bool { return n.IsSet(topic.key) })
		if n, factor := findNodeWith(explicit, topic.key, c.hasFewerBrokers); n != nil {
			reportExcessiveFactor(c, r, n, topic, factor)
			continue
		}

		if !topic.checkDefault {
			continue
		}
		if n, factor := findNodeWith(c.brokers, topic.key, c.hasFewerBrokers); n != nil {
			reportExcessiveFactor(c, r, n, topic, factor)
		}
	}

	checkRemoteMetadataFactor(c, r)
}

// reportExcessiveFactor records the finding for a replication factor of n.
func reportExcessiveFactor(c *cluster, r *Rule, n *node, topic topicFactor, factor int64) {
	value := strconv.FormatInt(factor, 10)
	if !n.IsSet(topic.key) {
		value += " by default"
	}
	f := r.at(n, topic.key, "%s is %s, but the cluster has only %s",
		topic.key, value, text.Count(len(c.brokers), "broker")).
		because(topic.why).
		severityIf(topic.isOptional && c.profile != Production, finding.Info).
		advise("Set %s to %d%s, or add brokers.", topic.key, len(c.brokers), c.whereToSet(topic.key))
	c.questionGrouping(f)
}

// questionGrouping replaces the advice to lower a replication factor if the cluster may have more
// brokers than were grouped with it. That advice would hide the real fault, and remove redundancy.
func (c *cluster) questionGrouping(f *draft) {
	other := c.possibleBroker()
	if other == nil {
		return
	}

	f.evidence("this finding assumes that %s belongs to another cluster", other.src.Path)
	f.Fix = finding.Advice(
		"If the nodes should form one cluster, use 'kraftctl validate --cluster' to find the settings that differ.").
		Thenf("Change %s only if the clusters are meant to be separate.", f.Key)
}

// checkConsumerGroupsCannotWork reports a cluster that certainly has too few brokers for
// __consumer_offsets.
func checkConsumerGroupsCannotWork(c *cluster, r *Rule) {
	if !c.isComplete() {
		return
	}

	if n, factor := findNodeWith(c.brokers, offsetsFactorKey, c.hasFewerBrokers); n != nil {
		f := r.at(n, offsetsFactorKey, "offsets.topic.replication.factor is %d, but the cluster has only %s", factor,
			text.Count(len(c.brokers), "broker")).
			advise("Set offsets.topic.replication.factor to %d%s.", len(c.brokers), c.whereToSet(offsetsFactorKey))
		c.questionGrouping(f)
	}
}

// checkDefaultReplicationOne reports a cluster of at least 3 brokers in which a controller
// creates topics with only one replica by default.
func checkDefaultReplicationOne(c *cluster, r *Rule) {
	const minBrokers = 3
	if len(c.brokers) < minBrokers {
		return
	}

	if n, _ := findNodeWith(c.controllers, defaultFactorKey, isOne); n != nil {
		r.at(n, defaultFactorKey, "default.replication.factor is 1 although the cluster has %d brokers",
			len(c.brokers))
	}
}

func isOne(factor int64) bool { return factor == 1 }

// checkOffsetsReplicationOne reports a cluster that replicates its topics by default, but not
// __consumer_offsets. Kafka's sample files set the factor of that topic to 1.
func checkOffsetsReplicationOne(c *cluster, r *Rule) {
	n, _ := findNodeWith(c.brokers, offsetsFactorKey, isOne)
	if n == nil {
		return
	}

	// Since Kafka 4.3, the default belongs in the controllers' files.
	deciding := slices.Concat([]*node{n}, c.controllers)
	ref, defaultFactor := findNodeWith(deciding, defaultFactorKey, func(factor int64) bool { return factor > 1 })

	// With more replicas than brokers, no consumer group would work.
	factor := defaultFactor
	if c.canCountBrokers() && c.hasFewerBrokers(factor) {
		factor = int64(len(c.brokers))
	}
	if factor < 2 {
		return
	}

	f := r.at(n, offsetsFactorKey, "%s is 1, but other topics get %d replicas by default",
		offsetsFactorKey, defaultFactor)
	f.Fix = finding.Fixf("Set %s to %d on all brokers.", offsetsFactorKey, factor).
		Thenf("If __consumer_offsets already exists, add replicas to it with kafka-reassign-partitions.sh.")
	if ref != n {
		f.compareWith(ref, defaultFactorKey, "the default for other topics")
	}
}

// isrPairs lists each minimum ISR setting with the replication factor of the same topics.
var isrPairs = []struct {
	isrKey, factorKey string
	needsFactor       bool // compare the pair only if factorKey is set
}{
	{isrKey: minISRKey, factorKey: defaultFactorKey, needsFactor: true},
	{isrKey: "transaction.state.log.min.isr", factorKey: "transaction.state.log.replication.factor"},
	{isrKey: "share.coordinator.state.topic.min.isr", factorKey: "share.coordinator.state.topic.replication.factor"},
}

// minISR holds the keys of one of [isrPairs] and their values on a broker.
type minISR struct {
	isrKey, factorKey string
	isr, factor       int64
}

// minISRs returns those of [isrPairs] whose values are known. It returns nil unless the node
// is a broker.
func (n *node) minISRs() []minISR {
	if !n.servesClients() {
		return nil
	}

	var settings []minISR
	for _, pair := range isrPairs {
		if pair.needsFactor && !n.IsSet(pair.factorKey) {
			continue
		}
		isr, hasISR := n.Int(pair.isrKey)
		factor, hasFactor := n.Int(pair.factorKey)
		if hasISR && hasFactor {
			s := minISR{isrKey: pair.isrKey, factorKey: pair.factorKey, isr: isr, factor: factor}
			settings = append(settings, s)
		}
	}
	return settings
}

// checkMinISRExceedsReplication reports a minimum ISR that is larger than the number of replicas.
func checkMinISRExceedsReplication(n *node, r *Rule) {
	checkOffsetsBelowMinISR(n, r)

	for _, s := range n.minISRs() {
		if s.isr > s.factor && s.factor > 0 {
			// Since Kafka 3.7, the minimum is capped at the replication factor, so the
			// setting is only misleading.
			key := n.firstSetKey(s.isrKey, s.factorKey)
			r.at(n, key, "%s=%d is greater than %s=%d", s.isrKey, s.isr, s.factorKey, s.factor).
				advise("Lower %s, or raise %s.", s.isrKey, s.factorKey).
				severityIf(n.Release >= release.V3_7, finding.Info)
		}
	}
}

// checkOffsetsBelowMinISR reports a broker on which every write to __consumer_offsets fails. Unlike
// the other internal topics, that topic has no minimum of its own.
func checkOffsetsBelowMinISR(n *node, r *Rule) {
	if !n.servesClients() || n.Release >= release.V3_7 {
		return
	}

	isr, hasISR := n.Int(minISRKey)
	factor, hasFactor := n.Int(offsetsFactorKey)
	if hasISR && hasFactor && isr > factor && factor > 0 {
		key := n.firstSetKey(offsetsFactorKey, minISRKey)
		r.at(n, key, "%s=%d is greater than %s=%d", minISRKey, isr, offsetsFactorKey, factor).
			because("Writes to __consumer_offsets will fail with NOT_ENOUGH_REPLICAS, so no consumer group will work.").
			advise("Lower %s, or raise %s before Kafka creates __consumer_offsets.", minISRKey, offsetsFactorKey)
	}
}

// checkMinISRNoSpare reports a minimum ISR that tolerates no replica failure.
func checkMinISRNoSpare(n *node, r *Rule) {
	for _, s := range n.minISRs() {
		if s.isr == s.factor && s.factor > 1 {
			key := n.firstSetKey(s.isrKey, s.factorKey)
			r.at(n, key, "%s and %s are both %d", s.isrKey, s.factorKey, s.isr).
				advise("Set %s to %d on every node that sets it.", s.isrKey, s.factor-1)
		}
	}
}

// checkRackPartial reports brokers without a rack in a cluster that uses racks.
func checkRackPartial(c *cluster, r *Rule) {
	withRack := sliceutil.Filter(c.brokers, func(n *node) bool { return n.IsSet(rackKey) })
	for _, n := range c.brokers {
		if len(withRack) > 0 && !n.IsSet(rackKey) {
			r.at(n, rackKey, "broker.rack is not set on this broker but is set on other brokers").
				compareWith(withRack[0], rackKey, "a broker that sets broker.rack")
		}
	}
}

// checkRackUnbalanced reports racks of uneven size, and fewer racks than replicas.
func checkRackUnbalanced(c *cluster, r *Rule) {
	racks := groupByTrait(c.brokers, func(n *node) string { return n.text(rackKey) })
	hasUnknownRack := slices.ContainsFunc(c.brokers, func(n *node) bool { return n.isUnknown(rackKey) })
	if len(racks) == 0 || c.partial || hasUnknownRack {
		return
	}

	factor := highestDefaultFactor(c.nodes)
	first := racks[0][0] // the findings concern the cluster, so any broker with a rack will do
	sizes := sliceutil.Map(racks, func(rack []*node) int { return len(rack) })
	smallest := slices.Min(sizes)
	largest := slices.Max(sizes)
	switch {
	case largest > smallest+1:
		r.at(first, rackKey, "racks are unbalanced, with between %d and %d brokers per rack", smallest, largest)
	case int64(len(racks)) < factor:
		r.at(first, rackKey, "the cluster has only %s, but default.replication.factor is %d",
			text.Count(len(racks), "rack"), factor)
	}
}

// highestDefaultFactor returns the highest default.replication.factor that one of nodes sets
// explicitly, or 0 if none does.
func highestDefaultFactor(nodes []*node) int64 {
	var highest int64
	for _, n := range nodes {
		if factor, ok := n.Int(defaultFactorKey); ok && n.IsSet(defaultFactorKey) {
			highest = max(highest, factor)
		}
	}
	return highest
}
