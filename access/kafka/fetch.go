package kafka

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file reads the metadata log and its snapshots from the quorum leader.

const (
	metadataTopic = "__cluster_metadata"

	largeFetchBytes = 8 << 20  // for bulk reads; a few large requests cost the leader least
	smallFetchBytes = 32 << 10 // for requests that need few records or none

	// currentEpoch is a placeholder that fetch replaces with the leader's epoch. The leader
	// accepts that epoch with any offset in its log.
	currentEpoch = -1

	// offsetPastEnd is a fetch offset that yields the state of the log without any records.
	offsetPastEnd = math.MaxInt64
)

// logPosition is a position between two records of the log.
type logPosition struct {
	offset int64 // of the following record
	epoch  int32 // of the preceding record, or currentEpoch
}

// atOffset returns the position before offset, for when the preceding epoch is unknown.
func atOffset(offset int64) logPosition {
	return logPosition{offset: offset, epoch: currentEpoch}
}

// logCorruption is invalid data that one leader has sent.
type logCorruption struct {
	offset      int64 // where the invalid data starts
	leaderEpoch int32 // identifies the leader; another one may have a valid copy
	err         error // wraps a *DamageError
}

// fetch returns approximately maxBytes of valid batches that start at from. Up to Kafka 4.2,
// the leader may send more.
//
// If valid batches are followed by corrupt data, fetch returns the valid batches, and reports
// the corruption when the caller asks for the next offset.
func (l *leader) fetch(from logPosition, maxBytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	if l.isKnownCorrupt(from.offset) {
		return nil, l.corruption.err
	}
	resp, err := l.fetchUnvalidated(from, maxBytes)
	if err != nil {
		return nil, err
	}

	validSize, validEnd, batchErr := validateBatches(resp.RecordBatches, from.offset)
	resp.RecordBatches = resp.RecordBatches[:validSize]

	// A response may end with an incomplete batch, as long as it has a complete one as well.
	endsInsideBatch := validSize > 0 && isTruncatedBatch(batchErr)
	if batchErr == nil || endsInsideBatch {
		return resp, nil
	}

	l.corruption = &logCorruption{
		offset:      validEnd,
		leaderEpoch: l.epoch,
		err:         l.corruptionError("log at offset", validEnd, batchErr),
	}
	if validSize == 0 {
		return nil, l.corruption.err
	}
	return resp, nil
}

// isKnownCorrupt reports whether the current leader has already sent invalid data for offset.
func (l *leader) isKnownCorrupt(offset int64) bool {
	return l.corruption != nil && l.corruption.offset == offset && l.corruption.leaderEpoch == l.epoch
}

// fetchUnvalidated is like fetch, but returns the batches as the leader has sent them.
func (l *leader) fetchUnvalidated(from logPosition, maxBytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	var resp *kmsg.FetchResponseTopicPartition
	err := l.retry(func(ctx context.Context, server string) (err error) {
		// The leader's epoch can change between attempts.
		position := from
		if position.epoch == currentEpoch {
			position.epoch = l.epoch
		}
		resp, _, err = l.cluster.fetchLog(ctx, server, l.epoch, position, maxBytes)
		if err != nil {
			return err
		}
		return l.checkResponse(resp, from.offset)
	})
	return resp, err
}

// fetchFromStart fetches from offset 0. If the leader has a snapshot, the response has the ID
// of the newest one instead of records. Otherwise, the offset of that ID is negative.
func (l *leader) fetchFromStart() (*kmsg.FetchResponseTopicPartition, error) {
	return l.fetch(logPosition{}, smallFetchBytes)
}

// snapshotIDOf returns the ID of the snapshot to which a Fetch response refers.
func snapshotIDOf(resp *kmsg.FetchResponseTopicPartition) logPosition {
	return logPosition{offset: resp.SnapshotID.EndOffset, epoch: resp.SnapshotID.Epoch}
}

// checkResponse returns an error if the response to a fetch from offset is not usable.
func (l *leader) checkResponse(resp *kmsg.FetchResponseTopicPartition, offset int64) error {
	switch {
	case resp.ErrorCode == kerr.KafkaStorageError.Code:
		return l.corruptionError("log at offset", offset, kerr.KafkaStorageError)
	case resp.ErrorCode != 0:
		return fault.New(fault.Failure,
			"check the leader's server log, or pass the log directory of any controller instead of an address",
			"the quorum leader %s did not send the metadata log from offset %d: %w",
			l.server, offset, kerr.ErrorForCode(resp.ErrorCode))
	case resp.HighWatermark < 0:
		return fault.New(fault.Failure,
			"make sure that a majority of the controllers are running and can reach the leader",
			"the quorum leader %s has not established a high watermark yet", l.server)
	}
	return nil
}

// corruptionError returns a [DamageError]. where is the text that precedes position in the
// message, such as "log at offset".
func (l *leader) corruptionError(where string, position int64, err error) error {
	problem := fmt.Sprintf("the quorum leader's metadata is corrupt: %s %d: %v", where, position, err)
	return fault.New(fault.Failure, "pass the log directory of another controller instead of an address; "+
		"to locate the corruption, run 'kraftctl inspect verify' on the leader's log directory",
		"%w", &DamageError{Server: l.server, Problem: problem})
}

// errNotServed means that the snapshot does not exist, the position is past its end, or the
// server is not the leader. Kafka does not distinguish these cases.
var errNotServed = errors.New("the quorum leader does not serve the snapshot")

// fetchSnapshotChunk returns up to maxBytes of a snapshot, starting at a byte position. A
// snapshot's ID is the position in the log at which the snapshot ends.
func (l *leader) fetchSnapshotChunk(
	id logPosition, position int64, maxBytes int32,
) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	var chunk *kmsg.FetchSnapshotResponseTopicPartition
	err := l.retry(func(ctx context.Context, server string) error {
		req := newFetchSnapshotRequest(l.epoch, id, position, maxBytes)
		resp, err := req.RequestWith(ctx, l.cluster.At(server))
		if err != nil {
			return err
		}

		hasPartition := len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1
		if resp.ErrorCode != 0 || !hasPartition {
			return errNotServed
		}
		partition := &resp.Topics[0].Partitions[0]
		if partition.ErrorCode != 0 {
			return errNotServed
		}
		chunk = partition
		return nil
	})
	return chunk, err
}

// newFetchSnapshotRequest returns the request for one chunk of a snapshot.
func newFetchSnapshotRequest(
	leaderEpoch int32, id logPosition, position int64, maxBytes int32,
) *kmsg.FetchSnapshotRequest {
	partition := kmsg.NewFetchSnapshotRequestTopicPartition()
	partition.CurrentLeaderEpoch = leaderEpoch
	partition.Position = position
	partition.SnapshotID.EndOffset = id.offset
	partition.SnapshotID.Epoch = id.epoch

	topic := kmsg.NewFetchSnapshotRequestTopic()
	topic.Topic = metadataTopic
	topic.Partitions = append(topic.Partitions, partition)

	req := kmsg.NewPtrFetchSnapshotRequest()
	req.MaxBytes = maxBytes
	req.Topics = append(req.Topics, topic)
	return req
}

// fetchLog sends one Fetch request for the metadata log. It also returns the leader's address
// if the response includes it. The caller must check the partition's error code.
func (c *Cluster) fetchLog(
	ctx context.Context, server string, leaderEpoch int32, from logPosition, maxBytes int32,
) (result *kmsg.FetchResponseTopicPartition, leaderAddress string, err error) {
	req := newFetchRequest(leaderEpoch, from, maxBytes)
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, "", err
	}
	if err := c.ResponseError(server, "ClusterAction", resp.ErrorCode, nil); err != nil {
		return nil, "", err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, "", fault.New(fault.Usage, "pass the controller's log directory instead of an address",
			"%s runs a Kafka version older than 3.3 and does not serve the metadata log", server)
	}

	result = &resp.Topics[0].Partitions[0]
	for _, node := range resp.Brokers {
		if node.NodeID == result.CurrentLeader.LeaderID {
			return result, Server(node.Host, node.Port), nil
		}
	}
	return result, "", nil
}

// newFetchRequest returns the request for approximately maxBytes of the metadata log.
func newFetchRequest(leaderEpoch int32, from logPosition, maxBytes int32) *kmsg.FetchRequest {
	// The constructors set required defaults. With a HighWatermark of 0, for example, the
	// leader would respond to every request immediately.
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset = from.offset
	partition.LastFetchedEpoch = from.epoch
	partition.CurrentLeaderEpoch = leaderEpoch
	partition.PartitionMaxBytes = maxBytes

	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = metalog.TopicID
	topic.Partitions = append(topic.Partitions, partition)

	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes = maxBytes
	req.Topics = append(req.Topics, topic)
	return req
}
