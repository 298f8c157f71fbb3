package plantext

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// writeTieredStorage writes the section on tiered topics, if there are any.
func (w *planWriter) writeTieredStorage(p *recovery.Plan) {
	data := &p.TopicData
	if len(data.TieredTopics) == 0 {
		return
	}
	w.section("Tiered storage")

	if kept := data.TieredTopicNames(reconcile.TieringKept); len(kept) > 0 {
		w.item("The source log already has %s=true for %s: %s.",
			facts.RemoteStorageKey, text.Count(len(kept), "topic"), text.JoinFirstTen(kept))
	}
	if restored := data.TieredTopicNames(reconcile.TieringRestored); len(restored) > 0 {
		w.item("The recovery sets %s=true for %s that used tiered storage: %s. Without that "+
			"setting, Kafka would discard the records in remote storage. The brokers' disks will grow until you "+
			"set local.retention.ms or local.retention.bytes again.",
			facts.RemoteStorageKey, text.Count(len(restored), "topic"), text.JoinFirstTen(restored))
	}
	w.writeTieringDoubts(data.TieredTopics)

	w.item("Every broker and controller must start with %s=true, and every broker with its previous remote.log.*, "+
		"rsm.config.* and rlmm.config.* settings. A broker without them discards the records in remote storage. "+
		"A controller without that setting rejects changes to tiered topics.", facts.RemoteStorageSystemKey)

	for _, adoption := range data.Adoptions {
		if adoption.Topic == coordinator.RemoteLogTopic {
			w.item("%s is recovered with %s. The brokers will exit unless that number equals "+
				"rlmm.config.remote.log.metadata.topic.num.partitions (50 by default). If the number is too low, "+
				"pass the missing log directories and create the plan again.",
				adoption.Topic, text.Count(adoption.Count, "partition"))
		}
	}
}

// writeTieringDoubts writes one item for each assumption, open question or changed policy.
func (w *planWriter) writeTieringDoubts(topics []reconcile.TieredTopic) {
	// Topics that differ only in their names share an item.
	var groups []reconcile.TieredTopic
	names := map[reconcile.TieredTopic][]string{}
	for _, topic := range topics {
		group := reconcile.TieredTopic{
			State:        topic.State,
			Assumption:   topic.Assumption,
			FormerPolicy: topic.FormerPolicy,
		}
		if names[group] == nil {
			groups = append(groups, group)
		}
		names[group] = append(names[group], topic.Topic)
	}

	for _, group := range groups {
		list := text.JoinFirstTen(names[group])
		switch {
		case group.State == reconcile.TieringUnknown:
			w.item("kraftctl cannot tell whether these topics have records in remote storage, because %s: %s. "+
				"If any of them was tiered, DO NOT APPLY THIS PLAN. Create the plan again, and add --tiered-topic "+
				"TOPIC for each tiered topic. If you set %s=true after a broker has started, Kafka deletes the "+
				"remote records.",
				group.Assumption, list, facts.RemoteStorageKey)
		case group.FormerPolicy != "":
			w.item("The recovery changes cleanup.policy from %s to delete for these topics, because a compacted "+
				"topic cannot be tiered: %s.", group.FormerPolicy, list)
		case group.Assumption != "":
			w.item("No remote segment was found for these topics: %s. The plan assumes that %s.",
				list, group.Assumption)
		}
	}
}
