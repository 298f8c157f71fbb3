package remote

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicPartition identifies a partition by the name of its topic.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// LogEndOffsets asks a broker for the log end offsets of partitions that it leads. It returns
// the offsets that the broker reported, and the first error among the other partitions.
//
// The request is sent in the name of the broker replicaID, because a client is told only the
// high watermark, which lags behind after a leader election (ReplicaManager.fetchOffset).
func (c *Cluster) LogEndOffsets(
	ctx context.Context, server string, replicaID int32, partitions []TopicPartition,
) (map[TopicPartition]int64, error) {
	const latestTimestamp = -1

	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = replicaID
	topicIndex := map[string]int{}
	for _, partition := range partitions {
		index, isListed := topicIndex[partition.Topic]
		if !isListed {
			index = len(request.Topics)
			topicIndex[partition.Topic] = index
			request.Topics = append(request.Topics, kmsg.ListOffsetsRequestTopic{Topic: partition.Topic})
		}

		query := kmsg.NewListOffsetsRequestTopicPartition()
		query.Partition = partition.Partition
		query.Timestamp = latestTimestamp
		request.Topics[index].Partitions = append(request.Topics[index].Partitions, query)
	}

	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	offsets := map[TopicPartition]int64{}
	var firstErr error
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			if err := kerr.ErrorForCode(answer.ErrorCode); err == nil {
				offsets[TopicPartition{Topic: topic.Topic, Partition: answer.Partition}] = answer.Offset
			} else if firstErr == nil {
				firstErr = fmt.Errorf("%s: partition %s-%d: %w", server, topic.Topic, answer.Partition, err)
			}
		}
	}
	if firstErr == nil && len(offsets) < len(partitions) {
		firstErr = fmt.Errorf("%s reported only %d of %d partitions", server, len(offsets), len(partitions))
	}
	return offsets, firstErr
}
