package kafka

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// consumerReplicaID is the replica ID of a client that is not a broker.
const consumerReplicaID = -1

// EpochEnds asks the leader of some partitions where a leader epoch ends in each of its logs, as a follower
// does before it truncates its replica (KIP-279). An answer has an earlier epoch if the leader never had the
// given one. The result omits the partitions that remain unknown. The query requires the Describe
// permission on the topics.
func (c *Cluster) EpochEnds(
	ctx context.Context, server string, epochs map[metadata.TopicPartition]int32,
) (map[metadata.TopicPartition]metalog.OffsetAndEpoch, error) {
	ends, err := c.requestEpochEnds(ctx, server, epochs)

	// The leader forgets the epochs of the records that it deletes, and then answers with the start of its log
	// (LeaderEpochFileCache.endOffsetFor). The epoch may have ended anywhere before that.
	starts, startsErr := c.LogStartOffsets(ctx, server, consumerReplicaID, slices.Collect(maps.Keys(ends)))
	maps.DeleteFunc(ends, func(partition metadata.TopicPartition, end metalog.OffsetAndEpoch) bool {
		start, isKnown := starts[partition]
		return !isKnown || start > 0 && end.Offset <= start
	})
	return ends, WorstError(err, startsErr)
}

func (c *Cluster) requestEpochEnds(
	ctx context.Context, server string, epochs map[metadata.TopicPartition]int32,
) (map[metadata.TopicPartition]metalog.OffsetAndEpoch, error) {
	ends := map[metadata.TopicPartition]metalog.OffsetAndEpoch{}
	var firstErr error
	for chunk := range slices.Chunk(slices.Collect(maps.Keys(epochs)), partitionsPerRequest) {
		request := kmsg.NewPtrOffsetForLeaderEpochRequest()
		request.ReplicaID = consumerReplicaID
		for name, ids := range groupByTopic(chunk) {
			topic := kmsg.OffsetForLeaderEpochRequestTopic{Topic: name}
			for _, id := range ids {
				partition := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
				partition.Partition = id
				partition.LeaderEpoch = epochs[metadata.TopicPartition{Topic: name, Partition: id}]
				topic.Partitions = append(topic.Partitions, partition)
			}
			request.Topics = append(request.Topics, topic)
		}

		response, err := request.RequestWith(ctx, c.At(server))
		if err != nil {
			return ends, WorstError(firstErr, err)
		}
		for _, topic := range response.Topics {
			for _, answer := range topic.Partitions {
				firstErr = cmp.Or(firstErr, partitionError(server, "Describe", topic.Topic, answer.ErrorCode))
				if answer.ErrorCode == 0 && answer.EndOffset >= 0 {
					name := metadata.TopicPartition{Topic: topic.Topic, Partition: answer.Partition}
					ends[name] = metalog.OffsetAndEpoch{Offset: answer.EndOffset, Epoch: answer.LeaderEpoch}
				}
			}
		}
	}
	return ends, firstErr
}
