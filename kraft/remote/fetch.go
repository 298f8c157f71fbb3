package remote

import (
	"context"
	"errors"
	"math"
	"time"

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

// leader is a client for the quorum leader, the only node that serves the metadata log. It
// follows changes of leadership.
type leader struct {
	cluster *Cluster

	// While the leader is unknown, server is empty, and id and epoch describe the previous leader.
	leaderInfo

	following bool // see View.Follow

	// corruption remembers invalid data in the log, so that it is not requested again: the
	// leader logs an error for each such request. It is nil if none has been found.
	corruption *logCorruption
}

// logCorruption is invalid data that one leader has sent.
type logCorruption struct {
	offset      int64
	leaderEpoch int32
	err         error
}

// fetch returns approximately maxBytes of valid batches that start at from. Up to Kafka 4.2,
// the leader may send more.
func (l *leader) fetch(from logPosition, maxBytes int32) (*kmsg.FetchResponseTopicPartition, error) {
	if c := l.corruption; c != nil && c.offset == from.offset && c.leaderEpoch == l.epoch {
		return nil, c.err
	}

	var resp *kmsg.FetchResponseTopicPartition
	err := l.retry(func(ctx context.Context, server string) (err error) {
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
	if err != nil || len(resp.RecordBatches) == 0 {
		return resp, err
	}

	// Return the valid prefix. The caller learns of any corruption with its next request. A
	// response may end with an incomplete batch, as long as it has a complete one as well.
	size, nextOffset, err := validateBatches(resp.RecordBatches, from.offset)
	endsInsideBatch := size > 0 && isTruncatedBatch(err)
	if err != nil && !endsInsideBatch {
		l.corruption = &logCorruption{
			offset:      nextOffset,
			leaderEpoch: l.epoch,
			err:         l.corruptionError("log at offset", nextOffset, err),
		}
	}
	if size == 0 {
		return nil, l.corruption.err
	}
	resp.RecordBatches = resp.RecordBatches[:size]
	return resp, nil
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
			"make sure that a majority of the controllers are running and can reach the leader; see "+
				"'kraftctl quorum status'",
			"the quorum leader %s has not established a high watermark yet", l.server)
	}
	return nil
}

// corruptionError returns an [ErrDamaged]. where is the text that precedes position in the
// message, such as "log at offset".
func (l *leader) corruptionError(where string, position int64, err error) error {
	return fault.New(fault.Failure, "pass the log directory of another controller instead of an address; "+
		"to locate the corruption, run 'kraftctl inspect verify' on the leader's log directory",
		"%s: %w: %s %d: %v", l.server, ErrDamaged, where, position, err)
}

// errNotServed means that the snapshot does not exist, the position is past its end, or the
// server is not the leader. Kafka does not distinguish these cases.
var errNotServed = errors.New("the quorum leader does not serve the snapshot")

// fetchSnapshotChunk returns the part of a snapshot that starts at a byte position.
func (l *leader) fetchSnapshotChunk(id logPosition, position int64) (*kmsg.FetchSnapshotResponseTopicPartition, error) {
	var chunk *kmsg.FetchSnapshotResponseTopicPartition
	err := l.retry(func(ctx context.Context, server string) error {
		partition := kmsg.NewFetchSnapshotRequestTopicPartition()
		partition.CurrentLeaderEpoch = l.epoch
		partition.Position = position
		partition.SnapshotID.EndOffset = id.offset
		partition.SnapshotID.Epoch = id.epoch
		topic := kmsg.NewFetchSnapshotRequestTopic()
		topic.Topic = metadataTopic
		topic.Partitions = append(topic.Partitions, partition)
		req := kmsg.NewPtrFetchSnapshotRequest()
		req.MaxBytes = largeFetchBytes
		req.Topics = append(req.Topics, topic)

		resp, err := req.RequestWith(ctx, l.cluster.At(server))
		if err != nil {
			return err
		}
		hasPartition := len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1
		if resp.ErrorCode != 0 || !hasPartition || resp.Topics[0].Partitions[0].ErrorCode != 0 {
			return errNotServed
		}
		chunk = &resp.Topics[0].Partitions[0]
		return nil
	})
	return chunk, err
}

const (
	// initialBackoff is the first delay between attempts. It grows because the leader may
	// log an error for each attempt.
	initialBackoff = 200 * time.Millisecond
	maxBackoff     = time.Second

	// followTimeoutFactor extends the wait for a new leader; see View.Follow.
	followTimeoutFactor = 6
)

// retry calls request with the leader's address until it succeeds, fails in a way that
// waiting cannot fix, or has failed for the duration of [Options.Timeout].
func (l *leader) retry(request func(ctx context.Context, server string) error) error {
	ctx, cancel := l.cluster.withDeadline(context.Background())
	defer cancel()

	var giveUp <-chan time.Time // starts at the first failure
	for backoff := initialBackoff; ; backoff = min(2*backoff, maxBackoff) {
		retriable, err := l.attempt(ctx, request)
		if err == nil || !retriable {
			return err
		}

		if giveUp == nil {
			giveUp = time.After(l.retryTimeout())
		}
		select {
		case <-giveUp:
			return err
		case <-ctx.Done():
			return err
		case <-time.After(backoff):
		}
	}
}

// attempt locates the leader if necessary and calls request once. retriable reports whether
// a failure may be temporary.
func (l *leader) attempt(
	ctx context.Context, request func(ctx context.Context, server string) error,
) (retriable bool, err error) {
	if retriable, err := l.discover(ctx); err != nil {
		return retriable, err
	}
	if err := request(ctx, l.server); err != nil {
		l.server = "" // the leader may have changed
		return !IsClientError(err) && !errors.Is(err, errNotServed), err
	}
	return false, nil
}

// retryTimeout returns how long retry continues after the first failure.
func (l *leader) retryTimeout() time.Duration {
	if l.following {
		return followTimeoutFactor * l.cluster.options.Timeout
	}
	return l.cluster.options.Timeout
}

// fetchLog sends one Fetch request for the metadata log. It also returns the leader's address
// if the response includes it. The caller must check the partition's error code.
func (c *Cluster) fetchLog(
	ctx context.Context, server string, leaderEpoch int32, from logPosition, maxBytes int32,
) (result *kmsg.FetchResponseTopicPartition, leaderAddress string, err error) {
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
