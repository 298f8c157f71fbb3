package remote

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file queries a broker about its log directories and its open transactions.

// partitionsPerRequest keeps a response below maxResponseBytes even if each partition belongs to
// a different topic with a name of the maximum length.
const partitionsPerRequest = 2500

// groupByTopic returns the partition numbers of each topic.
func groupByTopic(partitions []TopicPartition) map[string][]int32 {
	groups := map[string][]int32{}
	for _, partition := range partitions {
		groups[partition.Topic] = append(groups[partition.Topic], partition.Partition)
	}
	return groups
}

// LogDir is a log directory as its broker reports it.
type LogDir struct {
	Path      string `json:"path"`
	IsOffline bool   `json:"isOffline,omitempty"`

	// TotalBytes and FreeBytes describe the file system. Both are 0 if they are unknown.
	TotalBytes int64 `json:"totalBytes,omitempty"`
	FreeBytes  int64 `json:"freeBytes,omitempty"`

	// Replicas are those of the requested partitions that are in this directory.
	Replicas []ReplicaSize `json:"replicas,omitempty"`
}

// ReplicaSize is the total size of the segments of a replica.
type ReplicaSize struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Bytes     int64  `json:"bytes"`
}

// LogDirs returns the log directories of a broker, with the sizes of the given partitions.
// The list of partitions may be empty.
func (c *Cluster) LogDirs(ctx context.Context, server string, partitions []TopicPartition) ([]LogDir, error) {
	// A null list would select all partitions.
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Topics = []kmsg.DescribeLogDirsRequestTopic{}
	for topic, ids := range groupByTopic(partitions) {
		request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: ids})
	}
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.ResponseError(server, "Describe", response.ErrorCode, nil); err != nil {
		return nil, err
	}

	var dirs []LogDir
	for _, described := range response.Dirs {
		dirs = append(dirs, newLogDir(described))
	}
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%s did not report any log directory", server)
	}
	return dirs, nil
}

// newLogDir converts one directory of a DescribeLogDirs response.
func newLogDir(described kmsg.DescribeLogDirsResponseDir) LogDir {
	dir := LogDir{
		Path:      truncateMessage(&described.Dir),
		IsOffline: described.ErrorCode == kerr.KafkaStorageError.Code,
	}
	hasSizes := described.TotalBytes > 0 && described.UsableBytes >= 0
	if described.ErrorCode == 0 && hasSizes {
		dir.TotalBytes = described.TotalBytes
		dir.FreeBytes = described.UsableBytes
	}

	for _, topic := range described.Topics {
		for _, replica := range topic.Partitions {
			// A future replica is the incomplete target of a move between directories.
			if replica.IsFuture {
				continue
			}
			size := ReplicaSize{Topic: topic.Topic, Partition: replica.Partition, Bytes: replica.Size}
			dir.Replicas = append(dir.Replicas, size)
		}
	}
	return dir
}

// UnstableOffsets returns the partitions in which an open transaction blocks consumers with
// isolation.level=read_committed, each with the number of offsets that they cannot read.
// The broker must lead the partitions. If some partitions cannot be queried, it returns
// the results for the others along with an error.
func (c *Cluster) UnstableOffsets(
	ctx context.Context, server string, partitions []TopicPartition,
) (map[TopicPartition]int64, error) {
	const (
		readUncommitted = 0
		readCommitted   = 1
	)

	unstable := map[TopicPartition]int64{}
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
		if firstErr == nil {
			firstErr = stableOffsets.firstErr
		}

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
	byPartition map[TopicPartition]int64 // omits the partitions that failed
	firstErr    error                    // the first error of a single partition; see partitionError
}

// latestOffsets returns the end offset of each partition at the given isolation level.
// It returns an error only if the whole request fails.
func (c *Cluster) latestOffsets(
	ctx context.Context, server string, partitions []TopicPartition, isolation int8,
) (listedOffsets, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	for name, ids := range groupByTopic(partitions) {
		topic := kmsg.ListOffsetsRequestTopic{Topic: name}
		for _, id := range ids {
			query := kmsg.NewListOffsetsRequestTopicPartition()
			query.Partition = id
			query.Timestamp = latestTimestamp
			topic.Partitions = append(topic.Partitions, query)
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return listedOffsets{}, err
	}

	offsets := listedOffsets{byPartition: map[TopicPartition]int64{}}
	for _, topic := range response.Topics {
		for _, answer := range topic.Partitions {
			if answer.ErrorCode == 0 {
				offsets.byPartition[TopicPartition{Topic: topic.Topic, Partition: answer.Partition}] = answer.Offset
			} else if offsets.firstErr == nil {
				offsets.firstErr = partitionError(server, "Describe", topic.Topic, answer.ErrorCode)
			}
		}
	}
	return offsets, nil
}

// partitionError returns the error for a code in the response for one partition. It is nil
// if the partition is merely being created, deleted or handed to another leader.
func partitionError(server, operation, topic string, code int16) error {
	switch code {
	case 0, kerr.UnknownTopicOrPartition.Code, kerr.NotLeaderForPartition.Code, kerr.LeaderNotAvailable.Code,
		kerr.OffsetNotAvailable.Code:
		return nil
	case kerr.TopicAuthorizationFailed.Code:
		return fmt.Errorf("%s denied the %s permission on topic %s", server, operation, truncateMessage(&topic))
	default:
		return fmt.Errorf("%s: topic %s: %w", server, truncateMessage(&topic), kerr.ErrorForCode(code))
	}
}

// OpenTransaction is a transaction that has records in a partition, but no end marker yet.
type OpenTransaction struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producerId"`
	StartOffset int64  `json:"startOffset"`

	// LastTimestamp is that of the producer's last record, in milliseconds since 1970. The
	// producer usually sets it, so it need not be the time of the write.
	LastTimestamp int64 `json:"lastTimestamp,omitempty"`
}

// TopicPartition returns the partition to which the transaction has written.
func (t OpenTransaction) TopicPartition() TopicPartition {
	return TopicPartition{Topic: t.Topic, Partition: t.Partition}
}

// OpenTransactions returns the open transactions in partitions that a broker leads (KIP-664).
// If some partitions cannot be queried, it returns the results for the others along with
// the first error.
func (c *Cluster) OpenTransactions(
	ctx context.Context, server string, partitions []TopicPartition,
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
			if firstErr == nil {
				firstErr = partitionError(server, "Read", topic.Topic, partition.ErrorCode)
			}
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

	StartTimestamp int64 `json:"startTimestamp,omitempty"` // milliseconds since 1970
	TimeoutMillis  int32 `json:"timeoutMs,omitempty"`

	// Partitions will receive an end marker. They have the form TOPIC-PARTITION.
	Partitions []string `json:"partitions,omitempty"`
}

// Transactions returns the state of those producers that a broker coordinates. Kafka silently
// omits the transactional IDs that the client may not describe; see [Cluster.HidesTransactions].
func (c *Cluster) Transactions(ctx context.Context, server string, producerIDs []int64) ([]Transaction, error) {
	list := kmsg.NewPtrListTransactionsRequest()
	list.ProducerIDFilters = producerIDs
	listed, err := list.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.ResponseError(server, "Describe", listed.ErrorCode, nil); err != nil {
		return nil, err
	}
	if len(listed.TransactionStates) == 0 {
		return nil, nil
	}

	describe := kmsg.NewPtrDescribeTransactionsRequest()
	for _, state := range listed.TransactionStates {
		describe.TransactionalIDs = append(describe.TransactionalIDs, state.TransactionalID)
	}
	described, err := describe.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	var transactions []Transaction
	for _, state := range described.TransactionStates {
		if err := c.ResponseError(server, "Describe", state.ErrorCode, nil); err != nil {
			return nil, err
		}
		transaction := Transaction{
			ID:             truncateMessage(&state.TransactionalID),
			ProducerID:     state.ProducerID,
			State:          truncateMessage(&state.State),
			StartTimestamp: state.StartTimestamp,
			TimeoutMillis:  state.TimeoutMillis,
		}
		for _, topic := range state.Topics {
			for _, id := range topic.Partitions {
				partition := TopicPartition{Topic: topic.Topic, Partition: id}
				transaction.Partitions = append(transaction.Partitions, partition.String())
			}
		}
		transactions = append(transactions, transaction)
	}
	return transactions, nil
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
