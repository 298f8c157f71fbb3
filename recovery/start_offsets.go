package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// An outdated setting deletes records at the start of a partition, which its end offset does
// not show. This file records the start offsets that the last step of a recovery verifies.

// expectStartOffset raises the start offset in [reconcile.Result.Ends] to that of a stopped
// broker's replica. topic is the entry for the replica's topic name.
//
// It omits the topics from which Kafka deletes nothing by itself. Their start offsets move
// only at the request of a client, as those of Kafka Streams' repartition topics do constantly.
func (p *retentionPlanner) expectStartOffset(replica *facts.Replica, topic *examinedTopic) {
	// A topic that is not in the source log gets unlimited retention.
	canExpire := topic.policy.IsLimited() && (topic.owns(replica) || p.state.Topics.ByID(replica.TopicID) != nil)
	if !topic.isTiered && !canExpire {
		return
	}

	end := reconcile.FindEnd(topic.ends, replica.Partition)
	start, isKnown := reconcile.LogStartOffset(replica, topic.isTiered)
	if end == nil || !isKnown {
		return
	}
	if expected, _ := end.StartOffset(); start <= expected {
		return // the replicas of a partition usually agree
	}

	// The start offset on any other broker is unknown, and may be higher.
	isUnknown := func(id int32) bool { return !p.isFullyExamined[id] }
	if !slices.ContainsFunc(end.PossibleLeaders(), isUnknown) {
		end.RaiseStart(start)
	}
}
