//go:build conformance

package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file produces records during TestLifecycle, remembers which ones Kafka acknowledged,
// and checks after each step that they can still be read.

// lifecycleTopicNames are the names of the random topics. The list is short, so that
// topics are often recreated under the same name.
var lifecycleTopicNames = []string{"orders", "payments", "audit.log", "clicks-1"}

// lifecycleTopic is a topic that must exist. Recreating a deleted topic creates a new
// lifecycleTopic.
type lifecycleTopic struct {
	name       string
	partitions []*lifecyclePartition

	// stopProducer is nil while the topic has no traffic.
	stopProducer func()
}

// lifecyclePartition is the expected assignment and content of a partition.
type lifecyclePartition struct {
	topic    string
	index    int32
	replicas []*lifecycleNode

	// sent is the number of records sent so far. Only the producer goroutine uses it.
	sent int

	mu sync.Mutex

	// acknowledged maps the unique value of each acknowledged record to its offset.
	acknowledged map[string]int64

	// excusedFrom is the first offset that the current step itself may have destroyed, for
	// example by cutting the power, or nothingExcused. Records from this offset on do not
	// count as lost.
	excusedFrom int64
}

// nothingExcused is the value of excusedFrom when every acknowledged record must survive.
const nothingExcused = math.MaxInt64

// String returns the name of the partition's directory.
func (p *lifecyclePartition) String() string {
	return fmt.Sprintf("%s-%d", p.topic, p.index)
}

// unusedTopicName returns a random one of the lifecycleTopicNames that no topic has.
func (c *lifecycle) unusedTopicName() string {
	unused := slices.DeleteFunc(slices.Clone(lifecycleTopicNames), func(name string) bool {
		return slices.ContainsFunc(c.topics, func(topic *lifecycleTopic) bool { return topic.name == name })
	})
	return pickOne(c.random, unused)
}

// createRandomTopic creates a topic with two partitions, each on three random brokers.
func (c *lifecycle) createRandomTopic(t *testing.T, name string) {
	t.Helper()
	const (
		minISR   = 2
		replicas = 3
	)
	first := shuffled(c.random, c.nodes)[:replicas]
	second := shuffled(c.random, c.nodes)[:replicas]
	c.createTopic(t, name, minISR, first, second)
}

// createTopic creates a topic with one partition for each list of replicas. Its traffic
// starts at the end of the step, when no broker can still have an older topic of this name.
func (c *lifecycle) createTopic(t *testing.T, name string, minISR int, replicas ...[]*lifecycleNode) *lifecycleTopic {
	t.Helper()
	topic := &lifecycleTopic{name: name}
	var assignment [][]int32
	for i, nodes := range replicas {
		assignment = append(assignment, brokerIDs(nodes))
		topic.partitions = append(topic.partitions, &lifecyclePartition{
			topic:        name,
			index:        int32(i),
			replicas:     nodes,
			acknowledged: map[string]int64{},
			excusedFrom:  nothingExcused,
		})
	}

	c.logf(t, "creating topic %s on brokers %v", name, assignment)
	createAssignedTopic(t, c.client, name, map[string]string{"min.insync.replicas": strconv.Itoa(minISR)},
		assignment...)
	c.topics = append(c.topics, topic)
	t.Cleanup(topic.stopTraffic)
	return topic
}

func (c *lifecycle) deleteTopic(t *testing.T, topic *lifecycleTopic) {
	t.Helper()
	c.logf(t, "deleting topic %s", topic.name)
	c.await(t, "topic "+topic.name+" is deleted", func(ctx context.Context) error {
		_, err := kadm.NewClient(c.client).DeleteTopic(ctx, topic.name)
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			// An earlier attempt succeeded, but its broker shut down before it responded.
			return nil
		}
		return err
	})
	topic.stopTraffic()
	c.topics = slices.DeleteFunc(c.topics, func(other *lifecycleTopic) bool { return other == topic })
}

// checkInSync returns an error unless every partition has a leader and its expected
// replicas, all of them in sync.
func (topic *lifecycleTopic) checkInSync(metadata *kmsg.MetadataResponse) error {
	i := slices.IndexFunc(metadata.Topics, func(other kmsg.MetadataResponseTopic) bool {
		return *other.Topic == topic.name
	})
	if i < 0 || len(metadata.Topics[i].Partitions) != len(topic.partitions) {
		return fmt.Errorf("topic %s is missing or incomplete", topic.name)
	}
	for _, got := range metadata.Topics[i].Partitions {
		partition := topic.partitions[got.Partition]
		want := brokerIDs(partition.replicas)
		isInSync := slices.Equal(got.Replicas, want) && len(got.ISR) == len(want)
		if got.Leader < 0 || !isInSync {
			return fmt.Errorf("%s has leader %d, replicas %v and ISR %v, want replicas and ISR %v",
				partition, got.Leader, got.Replicas, got.ISR, want)
		}
	}
	return nil
}

// newClient returns a client that the caller must close. A client remembers topic IDs, so
// one that is shared between topics would fail when a name is reused.
func (c *lifecycle) newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	var seeds []string
	for _, n := range c.nodes {
		seeds = append(seeds, n.address())
	}
	client, err := kgo.NewClient(slices.Concat(quickRetries(), options, []kgo.Opt{kgo.SeedBrokers(seeds...)})...)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// startTraffic writes to every partition of a topic until stopTraffic is called.
func (c *lifecycle) startTraffic(t *testing.T, topic *lifecycleTopic) {
	t.Helper()

	// An idempotent producer cannot continue after a power failure has erased its last
	// sequence numbers. Duplicates do not matter here.
	client := c.newClient(t,
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.DisableIdempotentWrite(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProduceRequestTimeout(5*time.Second),
	)
	ctx, cancel := context.WithCancel(context.Background())
	var producers sync.WaitGroup
	for _, partition := range topic.partitions {
		producers.Go(func() { partition.produce(ctx, client) })
	}
	topic.stopProducer = func() {
		cancel()
		client.Close()
		producers.Wait()
	}
}

func (topic *lifecycleTopic) stopTraffic() {
	if topic.stopProducer != nil {
		topic.stopProducer()
		topic.stopProducer = nil
	}
}

// produce writes one record at a time until ctx is canceled. Errors are expected while
// nodes are down.
func (p *lifecyclePartition) produce(ctx context.Context, client *kgo.Client) {
	for ctx.Err() == nil {
		p.sent++
		value := strconv.Itoa(p.sent)
		record := &kgo.Record{Topic: p.topic, Partition: p.index, Value: []byte(value)}
		if client.ProduceSync(ctx, record).FirstErr() == nil {
			p.mu.Lock()
			p.acknowledged[value] = record.Offset
			p.mu.Unlock()
		}
		time.Sleep(150 * time.Millisecond)
	}
}

// waitForTraffic starts the producers that are not running, and waits until every partition
// has acknowledged several more records.
func (c *lifecycle) waitForTraffic(t *testing.T) {
	t.Helper()
	const newRecords = 3
	want := map[*lifecyclePartition]int{}
	for _, topic := range c.topics {
		if topic.stopProducer == nil {
			c.startTraffic(t, topic)
		}
		for _, partition := range topic.partitions {
			want[partition] = len(partition.acknowledgedRecords()) + newRecords
		}
	}

	c.await(t, "every partition accepts writes", func(context.Context) error {
		for partition, atLeast := range want {
			if got := len(partition.acknowledgedRecords()); got < atLeast {
				return fmt.Errorf("%s has acknowledged %d records, want at least %d", partition, got, atLeast)
			}
		}
		return nil
	})
}

func (p *lifecyclePartition) acknowledgedRecords() map[string]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.acknowledged)
}

// nextOffset returns the offset after the highest acknowledged one.
func (p *lifecyclePartition) nextOffset() int64 {
	var next int64
	for _, offset := range p.acknowledgedRecords() {
		next = max(next, offset+1)
	}
	return next
}

// excuseFrom permits the loss of the records from offset on, until settleLosses is called.
func (p *lifecyclePartition) excuseFrom(offset int64) {
	p.excusedFrom = min(p.excusedFrom, offset)
}

// missingRecords holds, for each partition of a topic, the acknowledged records that
// could not be read, as a map from value to offset.
type missingRecords []map[string]int64

// readTopic consumes a whole topic and returns the acknowledged records that it lacks.
func (c *lifecycle) readTopic(t *testing.T, topic *lifecycleTopic) missingRecords {
	t.Helper()
	var missing missingRecords
	for _, partition := range topic.partitions {
		missing = append(missing, partition.acknowledgedRecords())
	}

	c.await(t, "topic "+topic.name+" is read", func(ctx context.Context) error {
		client := c.newClient(t, kgo.ConsumeTopics(topic.name), kgo.FetchMaxWait(100*time.Millisecond))
		defer client.Close()

		return topic.consumeToEnd(ctx, client, func(record *kgo.Record) {
			delete(missing[record.Partition], string(record.Value))
		})
	})
	return missing
}

// consumeToEnd calls visit for each record of the topic, at least up to the end offsets at
// the time of the call. The client must be a new consumer of the topic.
func (topic *lifecycleTopic) consumeToEnd(ctx context.Context, client *kgo.Client, visit func(*kgo.Record)) error {
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic.name)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}

	// unread has the end offset of each partition that is not read completely yet.
	unread := map[int32]int64{}
	for _, partition := range topic.partitions {
		end, ok := ends.Lookup(topic.name, partition.index)
		if !ok {
			return fmt.Errorf("%s has no end offset", partition)
		}
		if end.Offset > 0 {
			unread[partition.index] = end.Offset
		}
	}

	for len(unread) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		fetches.EachRecord(func(record *kgo.Record) {
			visit(record)
			if record.Offset+1 >= unread[record.Partition] {
				delete(unread, record.Partition)
			}
		})
	}
	return nil
}

// losses describes the missing records that are not excused, with one entry for each partition.
func (topic *lifecycleTopic) losses(missing missingRecords) []string {
	var losses []string
	for i, partition := range topic.partitions {
		offsets := slices.Sorted(maps.Values(missing[i]))
		offsets = slices.DeleteFunc(offsets, func(offset int64) bool { return offset >= partition.excusedFrom })
		if len(offsets) > 0 {
			losses = append(losses, fmt.Sprintf("%s lost %d acknowledged records (offsets %d to %d)",
				partition, len(offsets), offsets[0], offsets[len(offsets)-1]))
		}
	}
	return losses
}

// settleLosses returns the topic's losses and prepares for the next step. It forgets the
// missing records, so that they are reported only once, and excuses no further loss.
func (topic *lifecycleTopic) settleLosses(missing missingRecords) []string {
	losses := topic.losses(missing)
	for i, partition := range topic.partitions {
		partition.excusedFrom = nothingExcused
		partition.mu.Lock()
		for value := range missing[i] {
			delete(partition.acknowledged, value)
		}
		partition.mu.Unlock()
	}
	return losses
}
