package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// partitionsPerRequest keeps a response below maxResponseBytes even if each partition belongs to
// a different topic with a name of the maximum length.
const partitionsPerRequest = 2500

// The isolation levels of a ListOffsets request.
const (
	readUncommitted = 0 // the log ends at the high watermark
	readCommitted   = 1 // the log ends at the last stable offset
)

// UnstableOffsets returns the partitions in which an open transaction blocks consumers with
// isolation.level=read_committed, each with the number of offsets that they cannot read.
// The broker must lead the partitions. If some partitions cannot be queried, it returns
// the results for the others along with an error.
func (c *Cluster) UnstableOffsets(
	ctx context.Context, server string, partitions []metadata.TopicPartition,
) (map[metadata.TopicPartition]int64, error) {
	unstable := map[metadata.TopicPartition]int64{}
	var firstErr error
	for chunk := range slices.Chunk(partitions, partitionsPerRequest) {
		// The high watermark is read first. Otherwise, records that arrive between the two
		// requests would look like an open transaction.
		highWatermarks, err := c.latestOffsets(ctx, server, chunk, readUncommitted)
		if err != nil {
			return unstable, err
		}
		stableOffsets, err := c.latestOffsets(ctx, server, chunk, readCommitted)
		if err != nil {
			return unstable, err
		}
		firstErr = cmp.Or(firstErr, stableOffsets.firstErr)

		for partition, stable := range stableOffsets.byPartition {
			if gap := highWatermarks.byPartition[partition] - stable; gap > 0 {
				unstable[partition] = gap
			}
		}
	}
	return unstable, firstErr
}

// listedOffsets is the content of a ListOffsets response.
type listedOffsets struct {
	byPartition map[metadata.TopicPartition]int64 // omits the partitions that failed
	firstErr    error                             // the first error of a single partition; see partitionError
}

// latestOffsets returns the end offset of each partition at the given isolation level.
// It returns an error only if the whole request fails.
func (c *Cluster) latestOffsets(
	ctx context.Context, server string, partitions []metadata.TopicPartition, isolation int8,
) (listedOffsets, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	request.Topics = offsetQueries(partitions, latestTimestamp)
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return listedOffsets{}, err
	}

	offsets := listedOffsets{byPartition: map[metadata.TopicPartition]int64{}}
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			if answer.ErrorCode == 0 {
				name := metadata.TopicPartition{Topic: topic.Topic, Partition: answer.Partition}
				offsets.byPartition[name] = answer.Offset
			} else if offsets.firstErr == nil {
				offsets.firstErr = partitionError(server, "Describe", topic.Topic, answer.ErrorCode)
			}
		}
	}
	return offsets, nil
}

// partitionError converts the error code of one partition into an error. It returns nil for
// success, and if the partition is merely being created, deleted or moved to another leader.
// operation is the ACL operation on the topic that the request requires.
func partitionError(server, operation, topic string, code int16) error {
	switch code {
	case 0, kerr.UnknownTopicOrPartition.Code, kerr.NotLeaderForPartition.Code, kerr.LeaderNotAvailable.Code,
		kerr.OffsetNotAvailable.Code:
		return nil
	case kerr.TopicAuthorizationFailed.Code:
		return fmt.Errorf("%s %w the %s permission on topic %s", server, errDenied, operation, truncate(topic))
	default:
		return fmt.Errorf("%s: topic %s: %w", server, truncate(topic), kerr.ErrorForCode(code))
	}
}

// OpenTransaction is a transaction that has records in a partition, but no end marker yet.
type OpenTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producerId"`
	StartOffset int64  `json:"startOffset"`

	// ProducerEpoch is the latest that the partition has seen. It rejects records with an earlier one.
	ProducerEpoch int32 `json:"producerEpoch,omitempty"`

	// LastTimestamp is that of the producer's last record, in milliseconds since 1970. The
	// producer usually sets it, so it need not be the time of the write.
	LastTimestamp int64 `json:"lastTimestamp,omitempty"`
}

// TopicPartition returns the partition to which the transaction has written.
func (t OpenTransaction) TopicPartition() metadata.TopicPartition {
	return metadata.TopicPartition{Topic: t.Topic, Partition: t.Partition}
}

// OpenTransactions returns the open transactions in partitions that a broker leads (KIP-664).
// If some partitions cannot be queried, it returns the results for the others along with
// the first error.
func (c *Cluster) OpenTransactions(
	ctx context.Context, server string, partitions []metadata.TopicPartition,
) ([]OpenTransaction, error) {
	request := kmsg.NewPtrDescribeProducersRequest()
	for topic, ids := range groupByTopic(partitions) {
		request.Topics = append(request.Topics, kmsg.DescribeProducersRequestTopic{Topic: topic, Partitions: ids})
	}
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	var open []OpenTransaction
	var firstErr error
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			firstErr = cmp.Or(firstErr, partitionError(server, "Read", topic.Topic, partition.ErrorCode))
			open = append(open, openTransactionsIn(topic.Topic, partition)...)
		}
	}
	return open, firstErr
}

// openTransactionsIn converts one partition of a DescribeProducers response.
func openTransactionsIn(topic string, partition kmsg.DescribeProducersResponseTopicPartition) []OpenTransaction {
	var open []OpenTransaction
	for _, producer := range partition.ActiveProducers {
		// A negative offset means that the producer has no open transaction.
		if producer.CurrentTxnStartOffset < 0 {
			continue
		}
		open = append(open, OpenTransaction{
			Topic:         topic,
			Partition:     partition.Partition,
			ProducerID:    producer.ProducerID,
			ProducerEpoch: producer.ProducerEpoch,
			StartOffset:   producer.CurrentTxnStartOffset,
			LastTimestamp: producer.LastTimestamp,
		})
	}
	return open
}

// Transaction is the state of a transactional producer according to its coordinator.
type Transaction struct {
	ID         string `json:"transactionalId"`
	ProducerID int64  `json:"producerId"`
	State      string `json:"state"` // such as Ongoing or CompleteCommit

	ProducerEpoch  int32 `json:"producerEpoch,omitempty"`
	StartTimestamp int64 `json:"startTimestamp,omitempty"` // milliseconds since 1970
	TimeoutMillis  int32 `json:"timeoutMs,omitempty"`

	// Partitions will receive an end marker. They have the form TOPIC-PARTITION.
	Partitions []string `json:"partitions,omitempty"`
}

// Transactions returns the state of those producers in producerIDs that the broker at server
// coordinates. Kafka silently omits the transactional IDs that the client may not describe;
// see [Cluster.HidesTransactions].
func (c *Cluster) Transactions(ctx context.Context, server string, producerIDs []int64) ([]Transaction, error) {
	ids, err := c.transactionalIDs(ctx, server, producerIDs)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		return nil, nil
	}

	request := kmsg.NewPtrDescribeTransactionsRequest()
	request.TransactionalIDs = ids
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	var transactions []Transaction
	for _, state := range response.TransactionStates {
		if err := c.ResponseError(server, "Describe", state.ErrorCode, nil); err != nil {
			return nil, err
		}
		transactions = append(transactions, newTransaction(state))
	}
	return transactions, nil
}

// transactionalIDs returns the transactional IDs of those producers in producerIDs that the
// broker at server coordinates.
func (c *Cluster) transactionalIDs(ctx context.Context, server string, producerIDs []int64) ([]string, error) {
	request := kmsg.NewPtrListTransactionsRequest()
	request.ProducerIDFilters = producerIDs
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.ResponseError(server, "Describe", response.ErrorCode, nil); err != nil {
		return nil, err
	}

	var ids []string
	for _, state := range response.TransactionStates {
		ids = append(ids, state.TransactionalID)
	}
	return ids, nil
}

// newTransaction converts one entry of a DescribeTransactions response.
func newTransaction(state kmsg.DescribeTransactionsResponseTransactionState) Transaction {
	transaction := Transaction{
		ID:             truncate(state.TransactionalID),
		ProducerID:     state.ProducerID,
		ProducerEpoch:  int32(state.ProducerEpoch),
		State:          truncate(state.State),
		StartTimestamp: state.StartTimestamp,
		TimeoutMillis:  state.TimeoutMillis,
	}
	for _, topic := range state.Topics {
		for _, id := range topic.Partitions {
			partition := metadata.TopicPartition{Topic: topic.Topic, Partition: id}
			transaction.Partitions = append(transaction.Partitions, partition.String())
		}
	}
	return transaction
}

// HidesTransactions reports whether a broker denies the Describe permission on an arbitrary
// transactional ID. The result of [Cluster.Transactions] may then be incomplete.
func (c *Cluster) HidesTransactions(ctx context.Context, server string) (bool, error) {
	request := kmsg.NewPtrDescribeTransactionsRequest()
	request.TransactionalIDs = []string{ClientID + "-permission-check"}
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return false, err
	}
	isDenied := func(state kmsg.DescribeTransactionsResponseTransactionState) bool {
		return state.ErrorCode == kerr.TransactionalIDAuthorizationFailed.Code
	}
	return slices.ContainsFunc(response.TransactionStates, isDenied), nil
}
