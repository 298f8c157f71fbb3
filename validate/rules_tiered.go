package validate

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file has the rules about tiered storage.

const tieringKey = "remote.log.storage.system.enable"

// checkTieredMetadataUnreachable reports a broker that keeps running although it has no address
// for __remote_log_metadata. Later Kafka versions shut down, which [RefusedAtStart] reports.
func checkTieredMetadataUnreachable(n *node, r *Rule) {
	if n.LacksRemoteMetadataAddress() {
		r.at(n, tieringKey, "%s is true, but %s is not set", tieringKey, config.RemoteMetadataListenerKey)
	}
}

// checkControllerWithoutTiering reports dedicated controllers that reject the tiered topics for
// which a broker is configured.
func checkControllerWithoutTiering(c *cluster, r *Rule) {
	broker, found := sliceutil.Find(c.brokers, func(n *node) bool { return n.Bool(tieringKey) })
	if !found {
		return
	}

	for _, n := range c.controllers {
		if n.onlyController() && !n.Bool(tieringKey) && !n.isUnknown(tieringKey) {
			r.at(n, tieringKey, "%s is true on a broker but not on this controller", tieringKey).
				compareWith(broker, tieringKey, "a broker with tiered storage")
		}
	}
}

// checkRemoteMetadataFactor reports the first broker that cannot create __remote_log_metadata
// because the cluster has too few brokers.
func checkRemoteMetadataFactor(c *cluster, r *Rule) {
	for _, n := range c.brokers {
		key, factor, ok := n.RemoteMetadataReplicas()
		if !ok || !c.hasFewerBrokers(factor) {
			continue
		}

		consequence := "tiered storage will not work."
		if n.ExitsWithoutRemoteMetadata() {
			consequence = "the broker will shut down about two minutes after it starts."
		}
		why := "Kafka cannot create the __remote_log_metadata topic. Unless the topic already exists, " + consequence
		reportExcessiveFactor(c, r, n, topicFactor{key: key, why: why}, factor)
		return
	}
}
