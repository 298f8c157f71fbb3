package kafka

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The timestamps that select the ends of a log in a ListOffsets request.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// LogEndOffsets asks a broker for the log end offsets of partitions that it leads. It returns
// the offsets that the broker reported, and the first error among the other partitions.
//
// The request identifies itself as the broker replicaID, because a client receives only the
// high watermark, which lags behind after a leader election (ReplicaManager.fetchOffset).
func (c *Cluster) LogEndOffsets(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition,
) (map[metadata.TopicPartition]int64, error) {
	return c.listOffsets(ctx, server, replicaID, partitions, latestTimestamp)
}

// LogStartOffsets is like [Cluster.LogEndOffsets] for the first offsets of the partitions. The
// log of a tiered partition starts in remote storage.
func (c *Cluster) LogStartOffsets(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition,
) (map[metadata.TopicPartition]int64, error) {
	return c.listOffsets(ctx, server, replicaID, partitions, earliestTimestamp)
}

// LogStartEpochs is like [Cluster.LogStartOffsets], but returns the leader epochs at those offsets. An
// epoch is -1 if the broker does not know it.
func (c *Cluster) LogStartEpochs(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition,
) (map[metadata.TopicPartition]int64, error) {
	positions, err := c.listPositions(ctx, server, replicaID, partitions, earliestTimestamp)
	epochs := map[metadata.TopicPartition]int64{}
	for name, position := range positions {
		epochs[name] = int64(position.Epoch)
	}
	return epochs, err
}

// listOffsets returns only the offsets of [Cluster.listPositions].
func (c *Cluster) listOffsets(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition, timestamp int64,
) (map[metadata.TopicPartition]int64, error) {
	positions, err := c.listPositions(ctx, server, replicaID, partitions, timestamp)
	offsets := make(map[metadata.TopicPartition]int64, len(positions))
	for name, position := range positions {
		offsets[name] = position.Offset
	}
	return offsets, err
}

// listPositions queries the given timestamp, in as many requests as the size of a response requires.
func (c *Cluster) listPositions(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition, timestamp int64,
) (map[metadata.TopicPartition]metalog.OffsetAndEpoch, error) {
	offsets := map[metadata.TopicPartition]metalog.OffsetAndEpoch{}
	var firstErr error
	for chunk := range slices.Chunk(partitions, partitionsPerRequest) {
		reported, err := c.requestOffsets(ctx, server, replicaID, chunk, timestamp)
		firstErr = WorstError(firstErr, err)
		if reported == nil {
			break
		}
		maps.Copy(offsets, reported)
	}
	return offsets, firstErr
}

// requestOffsets sends one ListOffsets request. The map is nil if the whole request fails.
func (c *Cluster) requestOffsets(
	ctx context.Context, server string, replicaID int32, partitions []metadata.TopicPartition, timestamp int64,
) (map[metadata.TopicPartition]metalog.OffsetAndEpoch, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = replicaID
	request.Topics = offsetQueries(partitions, timestamp)

	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	offsets := map[metadata.TopicPartition]metalog.OffsetAndEpoch{}
	var firstErr error
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			name := metadata.TopicPartition{Topic: topic.Topic, Partition: answer.Partition}
			if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
				firstErr = cmp.Or(firstErr, fmt.Errorf("%s: partition %s: %w", server, name, err))
				continue
			}
			offsets[name] = metalog.OffsetAndEpoch{Offset: answer.Offset, Epoch: answer.LeaderEpoch}
		}
	}

	if firstErr == nil && len(offsets) < len(partitions) {
		return offsets, fmt.Errorf("%s reported only %d of %d partitions", server, len(offsets), len(partitions))
	}
	return offsets, firstErr
}

// offsetQueries groups partitions by topic for a ListOffsets request, preserving their order.
func offsetQueries(partitions []metadata.TopicPartition, timestamp int64) []kmsg.ListOffsetsRequestTopic {
	var topics []kmsg.ListOffsetsRequestTopic
	topicIndex := map[string]int{}
	for _, partition := range partitions {
		index, isListed := topicIndex[partition.Topic]
		if !isListed {
			index = len(topics)
			topicIndex[partition.Topic] = index
			topics = append(topics, kmsg.ListOffsetsRequestTopic{Topic: partition.Topic})
		}

		query := kmsg.NewListOffsetsRequestTopicPartition()
		query.Partition = partition.Partition
		query.Timestamp = timestamp
		topics[index].Partitions = append(topics[index].Partitions, query)
	}
	return topics
}

// groupByTopic returns the partition numbers of each topic.
func groupByTopic(partitions []metadata.TopicPartition) map[string][]int32 {
	groups := map[string][]int32{}
	for _, partition := range partitions {
		groups[partition.Topic] = append(groups[partition.Topic], partition.Partition)
	}
	return groups
}
