//go:build conformance

package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file contains the clients of a random disaster, and their record of what Kafka acknowledged.

// clientPatience limits one operation of a client, and is also the transaction timeout.
const clientPatience = 20 * time.Second

// transactionEnd is how a producer finishes.
type transactionEnd int

const (
	noTransaction transactionEnd = iota
	endsCommitted
	endsAborted
	endsUnknown // the transaction was left open, or its end was not acknowledged
)

type partitionName struct {
	topic string
	index int32
}

func (p partitionName) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

type recordPosition struct {
	partition partitionName
	offset    int64
}

type ackedRecord struct {
	recordPosition
	end transactionEnd
}

type ackedTopic struct {
	id             [16]byte
	factor, minISR int
	configs        map[string]string // shared between ledgers, so never modified

	// A backdated topic receives records that its initial retention would delete, but only after
	// the retention has been raised. Old metadata then endangers those records.
	backdated, retentionRaised bool
}

// clientLedger is what Kafka has acknowledged, without the topics that were deleted since.
type clientLedger struct {
	topics map[string]ackedTopic
	users  []string // the principals that have an ACL

	// offsets are the values that the group's last commit may have, since a failed commit can
	// still take effect.
	offsets map[partitionName][]int64

	// leaderEpochs are the last ones that the brokers reported before the crash.
	leaderEpochs map[partitionName]int32

	mutex       sync.Mutex             // guards the next fields while a producer is open
	records     map[string]ackedRecord // by value
	producerIDs map[int64]bool
}

func newClientLedger() *clientLedger {
	return &clientLedger{
		topics:  map[string]ackedTopic{},
		offsets: map[partitionName][]int64{},
		records: map[string]ackedRecord{},

		leaderEpochs: map[partitionName]int32{},
		producerIDs:  map[int64]bool{},
	}
}

func (l *clientLedger) clone() *clientLedger {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return &clientLedger{
		topics:  maps.Clone(l.topics),
		users:   slices.Clone(l.users),
		offsets: maps.Clone(l.offsets),
		records: maps.Clone(l.records),

		leaderEpochs: maps.Clone(l.leaderEpochs),
		producerIDs:  maps.Clone(l.producerIDs),
	}
}

// client connects to the running brokers, and returns the context for one operation.
func (c *randomCluster) client(t *testing.T, options ...kgo.Opt) (context.Context, *kgo.Client) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clientPatience)
	t.Cleanup(cancel)
	defaults := []kgo.Opt{
		kgo.SeedBrokers(sliceutil.Map(sliceutil.Filter(c.brokers, c.isRunning), (*node).address)...),
		kgo.DisableClientMetrics(),
		kgo.RequestRetries(80),
		kgo.UnknownTopicRetries(-1),
		kgo.FetchMaxWait(200 * time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(512),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // the judge searches the segments for values
	}
	return ctx, connect(t, "", slices.Concat(quickRetries(), defaults, c.login, options)...)
}

// partitionView is a partition as the brokers describe it.
type partitionView struct {
	partitionName
	topicID       [16]byte
	leader        int32
	leaderEpoch   int32
	replicas, isr []int32
}

// describe returns all partitions, sorted by name. It returns an error unless the running brokers agree.
func (c *randomCluster) describe(t *testing.T) ([]partitionView, error) {
	t.Helper()
	if !slices.ContainsFunc(c.brokers, c.isRunning) {
		return nil, errors.New("no broker is running")
	}
	ctx, client := c.client(t)
	defer client.Close()

	var agreed []partitionView
	for i, broker := range client.SeedBrokers() {
		response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
		if err != nil {
			return agreed, err
		}
		var views []partitionView
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				name := partitionName{*topic.Topic, p.Partition}
				views = append(views, partitionView{name, topic.TopicID, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR})
			}
		}
		slices.SortFunc(views, func(a, b partitionView) int { return strings.Compare(a.String(), b.String()) })
		isSame := slices.EqualFunc(agreed, views, func(a, b partitionView) bool {
			return a.topicID == b.topicID && a.leader == b.leader && slices.Equal(a.isr, b.isr)
		})
		if i > 0 && !isSame {
			return agreed, errors.New("the brokers have different metadata")
		}
		agreed = views
	}
	return agreed, nil
}

// ledgerPartitions returns the partitions of the topics in the ledger, as far as a broker reports them.
func (c *randomCluster) ledgerPartitions(t *testing.T) []partitionView {
	t.Helper()
	views, err := c.describe(t)
	if err != nil {
		c.logf(t, "describe: %v", err)
	}
	return sliceutil.Filter(views, func(p partitionView) bool { return c.ledger.topics[p.topic].id == p.topicID })
}

// writablePartitions returns the partitions on which a write is not expected to time out.
func (c *randomCluster) writablePartitions(t *testing.T) []partitionView {
	t.Helper()
	isDown := func(id int32) bool { return !c.running[int(id)] }
	return sliceutil.Filter(c.ledgerPartitions(t), func(p partitionView) bool {
		topic := c.ledger.topics[p.topic]
		isAvailable := !isDown(p.leader) && !slices.ContainsFunc(p.isr, isDown) && len(p.isr) >= topic.minISR
		return isAvailable && (!topic.backdated || topic.retentionRaised)
	})
}

// createTopic creates a topic, adds it to the ledger, and waits until the brokers report it.
func (c *randomCluster) createTopic(t *testing.T, name string, topic ackedTopic, configs map[string]string,
	replicas ...[]int32,
) error {
	t.Helper()
	c.logf(t, "create %s on %v with %v", name, replicas, configs)
	ctx, client := c.client(t)
	defer client.Close()
	response, err := newCreateTopicRequest(name, configs, replicas...).RequestWith(ctx, client)
	if err != nil {
		return err
	}
	created := response.Topics[0]
	if err := responseError(created.ErrorCode, created.ErrorMessage); err != nil {
		return err
	}

	topic.id = created.TopicID
	topic.configs = configs
	c.ledger.topics[name] = topic
	c.await(t, "the brokers report topic "+name, func() error {
		views, err := c.describe(t)
		if err == nil && !slices.ContainsFunc(views, func(p partitionView) bool { return p.topicID == topic.id }) {
			return errors.New("the topic is unknown")
		}
		return err
	})
	return nil
}

// newProducerIDs has each running broker assign a producer ID from its own block.
func (c *randomCluster) newProducerIDs(t *testing.T) []int64 {
	t.Helper()
	var ids []int64
	c.await(t, "every broker assigns a producer ID", func() error {
		ctx, client := c.client(t)
		defer client.Close()
		var failures []error
		for _, broker := range client.SeedBrokers() {
			response, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, broker)
			if err == nil {
				err = responseError(response.ErrorCode, nil)
			}
			if err == nil {
				ids = append(ids, response.ProducerID)
			}
			failures = append(failures, err)
		}
		return errors.Join(failures...)
	})
	return ids
}

// ledgerProducer is an idempotent producer that adds its acknowledged records to the ledger.
type ledgerProducer struct {
	cluster *randomCluster
	client  *kgo.Client
	end     transactionEnd
	pending sync.WaitGroup

	// These fields may be read after close.
	acked []string
	err   error
}

// send begins to write one record to each of the partitions.
func (p *ledgerProducer) send(ctx context.Context, partitions []partitionView) {
	ledger := p.cluster.ledger
	for _, partition := range partitions {
		p.cluster.sequence++
		value := fmt.Sprintf("<r%d>", p.cluster.sequence)
		record := kgo.KeyStringRecord(value, value)
		record.Topic = partition.topic
		record.Partition = partition.index
		if ledger.topics[partition.topic].backdated {
			record.Timestamp = time.Now().Add(-2 * initialRetention)
		}

		p.pending.Add(1)
		p.client.Produce(ctx, record, func(record *kgo.Record, err error) {
			defer p.pending.Done()
			ledger.mutex.Lock()
			defer ledger.mutex.Unlock()
			if err != nil {
				p.err = fmt.Errorf("write to %v: %w", partition, err)
				return
			}
			p.acked = append(p.acked, value)
			ledger.producerIDs[record.ProducerID] = true
			ledger.records[value] = ackedRecord{recordPosition{partition.partitionName, record.Offset}, p.end}
		})
	}
}

func (p *ledgerProducer) close() {
	p.client.Close()
	p.pending.Wait()
}

// write has a new producer write one record for each element of partitions.
func (c *randomCluster) write(t *testing.T, partitions []partitionView, end transactionEnd) error {
	t.Helper()
	return c.writeAs(t, fmt.Sprint("payments", c.sequence%3), partitions, end)
}

// writeAs is like write, with the transactional ID that a transaction uses.
func (c *randomCluster) writeAs(t *testing.T, id string, partitions []partitionView, end transactionEnd) error {
	t.Helper()
	if len(partitions) == 0 {
		return errors.New("no partition is writable")
	}
	var options []kgo.Opt
	if end != noTransaction {
		options = append(options, kgo.TransactionalID(id), kgo.TransactionTimeout(clientPatience))
	}
	ctx, client := c.client(t, options...)
	producer := &ledgerProducer{cluster: c, client: client}
	if end != noTransaction {
		producer.end = endsUnknown
		if err := client.BeginTransaction(); err != nil {
			producer.close()
			return err
		}
	}

	producer.send(ctx, partitions)
	err := client.Flush(ctx)
	if err == nil && (end == endsCommitted || end == endsAborted) {
		err = client.EndTransaction(ctx, end == endsCommitted)
	}
	producer.close()
	if err := errors.Join(err, producer.err); err != nil {
		return err
	}

	for _, value := range producer.acked {
		c.ledger.records[value] = ackedRecord{c.ledger.records[value].recordPosition, end}
	}
	return nil
}

// writeDuring writes to the partitions while action runs, and then waits until Kafka has
// acknowledged every record. action must not write.
func (c *randomCluster) writeDuring(t *testing.T, partitions []partitionView, action func()) error {
	t.Helper()
	_, client := c.client(t)
	producer := &ledgerProducer{cluster: c, client: client}
	sending, stopSending := context.WithCancel(t.Context())
	defer stopSending()
	defer client.Close()

	var sender sync.WaitGroup
	sender.Go(func() {
		for sending.Err() == nil {
			producer.send(t.Context(), partitions)
			time.Sleep(500 * time.Millisecond)
		}
	})
	action()
	stopSending()
	sender.Wait()

	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	err := client.Flush(ctx)
	producer.close()
	return errors.Join(err, producer.err)
}

// topicContents is what a consumer finds in all topics except the internal ones.
type topicContents struct {
	positions map[string]recordPosition // by value
	ends      map[partitionName]int64

	// unstable are the partitions that have an open transaction. They are not read with read_committed.
	unstable []partitionName
}

func (c *randomCluster) read(t *testing.T, isolation kgo.IsolationLevel) (topicContents, error) {
	t.Helper()
	// A partition may end with a transaction marker, so the markers are needed to recognize the end.
	ctx, client := c.client(t, kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords())
	defer client.Close()
	admin := kadm.NewClient(client)
	starts, startsErr := admin.ListStartOffsets(ctx)
	ends, endsErr := admin.ListEndOffsets(ctx)
	stable, stableErr := admin.ListCommittedOffsets(ctx)
	if err := errors.Join(startsErr, endsErr, stableErr, starts.Error(), ends.Error(), stable.Error()); err != nil {
		return topicContents{}, err
	}

	contents := topicContents{positions: map[string]recordPosition{}, ends: map[partitionName]int64{}}
	unread := map[partitionName]bool{}
	assignment := kadm.Offsets{}
	ends.Each(func(end kadm.ListedOffset) {
		name := partitionName{end.Topic, end.Partition}
		contents.ends[name] = end.Offset
		start := starts[end.Topic][end.Partition].Offset
		switch {
		case isolation == kgo.ReadCommitted() && stable[end.Topic][end.Partition].Offset < end.Offset:
			contents.unstable = append(contents.unstable, name)
		case start < end.Offset:
			unread[name] = true
			assignment.AddOffset(end.Topic, end.Partition, start, -1)
		}
	})

	client.AddConsumePartitions(assignment.KOffsets())
	for len(unread) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return topicContents{}, fmt.Errorf("read %v: %w", slices.Collect(maps.Keys(unread)), err)
		}
		for _, record := range fetches.Records() {
			name := partitionName{record.Topic, record.Partition}
			contents.positions[string(record.Value)] = recordPosition{name, record.Offset}
			if record.Offset+1 >= contents.ends[name] {
				delete(unread, name)
			}
		}
	}
	return contents, nil
}
