package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// An outdated setting deletes records at the start of a partition, which its end offset does
// not show. This file records the start offsets that the last step of a recovery verifies.

// expectStartOffsets adds start offsets to data.Ends, for a source log that may be stale. The
// error comes from [collect.Directory.Load].
//
// It omits the topics from which Kafka deletes nothing by itself. Their start offsets move
// only at the request of a client, as those of Kafka Streams' repartition topics do constantly.
func expectStartOffsets(e *evidence, data *TopicData) error {
	isTiered := map[string]bool{}
	for _, topic := range data.TieredTopics {
		isTiered[topic.Topic] = topic.State != reconcile.TieringUnknown
	}

	// The start offset on any other broker is unknown, and may be higher.
	isUnknown := func(id int32) bool {
		return !slices.Contains(data.StoppedBrokers, id) || slices.Contains(data.UnseenBrokers, id)
	}

	for _, inventory := range e.opts.Inventories {
		if inventory.Running {
			continue
		}
		defaults := e.retentionDefaults(inventory.BrokerID)
		for _, dir := range inventory.Directories {
			loaded, err := dir.Load()
			if err != nil {
				return err
			}
			for _, replica := range loaded.Contents.Value.Replicas {
				end, isPlanned := data.Ends.Find(replica.Topic, replica.Partition)
				if !isPlanned || slices.ContainsFunc(end.PossibleLeaders(), isUnknown) {
					continue
				}

				start, isKnown := logStartOffset(replica, isTiered[replica.Topic])
				if !isKnown {
					continue
				}

				// A topic that is not in the source log gets unlimited retention.
				policy := defaults.withTopicConfigs(topicConfigs(e.state, replica.Topic))
				canExpire := policy.isLimited() && e.state.Topics.ByID(replica.TopicID) != nil
				if isTiered[replica.Topic] || canExpire {
					data.Ends.RaiseStart(replica.Topic, replica.Partition, start)
				}
			}
		}
	}
	return nil
}

// logStartOffset returns the first offset that consumers can read from a replica, if the disk
// shows it.
func logStartOffset(replica *collect.Replica, isTiered bool) (offset int64, isKnown bool) {
	// Without leader epochs, only a log that has no local or remote records shows its start.
	if len(replica.Epochs) == 0 {
		return replica.EndOffset, !replica.HasRecords && !isTiered
	}

	// Whenever the log start offset moves, Kafka moves the first entry of
	// leader-epoch-checkpoint with it (LeaderEpochFileCache.truncateFromStartAsyncFlush). For a
	// tiered partition, that offset precedes the local segments.
	firstEpochStart := replica.Epochs[0].Offset
	if isTiered {
		return firstEpochStart, true
	}
	return max(firstEpochStart, replica.FirstSegmentOffset), true
}
