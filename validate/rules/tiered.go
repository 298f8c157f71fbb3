package rules

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about tiered storage.

const tieringKey = "remote.log.storage.system.enable"

var tieredMetadataUnreachableRule = &model.Rule{
	Rule:      warning("tiered-metadata-unreachable"),
	Range:     release.Range{Since: release.V3_6, Until: release.V4_1},
	CheckNode: checkTieredMetadataUnreachable,
}

// checkTieredMetadataUnreachable reports a broker that keeps running although it has no address
// for __remote_log_metadata. Later Kafka versions shut down, which [RefusedAtStart] reports.
func checkTieredMetadataUnreachable(n *model.Node, r *model.Rule) {
	if n.LacksRemoteMetadataAddress() {
		r.Report(n, tieringKey, "%s is true, but %s is not set", tieringKey, config.RemoteMetadataListenerKey).
			Advise("%s", text.Sentence(n.RemoteMetadataListenerHint()))
	}
}

var controllerWithoutTieringRule = &model.Rule{
	Rule:         warning("controller-without-tiering"),
	Range:        release.Since(release.V3_6),
	CheckCluster: checkControllerWithoutTiering,
}

// checkControllerWithoutTiering reports dedicated controllers that reject the tiered topics for
// which a broker is configured.
func checkControllerWithoutTiering(c *model.Cluster, r *model.Rule) {
	broker, found := sliceutil.Find(c.Brokers, func(n *model.Node) bool { return n.Bool(tieringKey) })
	if !found {
		return
	}

	for _, n := range c.Controllers {
		if n.OnlyController() && !n.Bool(tieringKey) && !n.IsUnknown(tieringKey) {
			r.Report(n, tieringKey, "%s is true on a broker but not on this controller", tieringKey).
				CompareWith(broker, tieringKey, "a broker with tiered storage")
		}
	}
}

// checkRemoteMetadataFactor reports the first broker that cannot create __remote_log_metadata
// because the cluster has too few brokers.
func checkRemoteMetadataFactor(c *model.Cluster, r *model.Rule) {
	for _, n := range c.Brokers {
		key, factor, ok := n.RemoteMetadataReplicas()
		if !ok || !hasFewerBrokers(c, factor) {
			continue
		}

		consequence := "tiered storage will not work."
		if n.ExitsWithoutRemoteMetadata() {
			consequence = "the broker will shut down about two minutes after it starts."
		}
		why := "Kafka cannot create the __remote_log_metadata topic. Unless the topic already exists, " + consequence
		topic := topicFactor{key: key, isEssential: n.ExitsWithoutRemoteMetadata(), why: why}
		reportExcessiveFactor(c, r, n, topic, factor)
		return
	}
}
