//go:build conformance && linux

package conformance

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// clientTraffic is a producer and a consumer group that keep retrying, and that record their successes.
type clientTraffic struct {
	producer, consumer *kgo.Client
	ctx                context.Context
	stop               context.CancelFunc

	mutex       sync.Mutex
	lastSuccess map[string]time.Time // by activity, such as "write orders-0"
}

const commitActivity = "commit offsets"

// startTraffic starts clients in a namespace. They are idle until [clientTraffic.use] adds a topic.
func startTraffic(t *testing.T, ns *networkNamespace, seeds []string, login []kgo.Opt) *clientTraffic {
	t.Helper()
	c := &clientTraffic{lastSuccess: map[string]time.Time{commitActivity: {}}}
	c.ctx, c.stop = context.WithCancel(t.Context())
	options := append(slices.Concat(quickRetries(), login),
		kgo.WithContext(c.ctx),
		kgo.SeedBrokers(seeds...),
		kgo.Dialer(ns.dial),
		kgo.DisableClientMetrics(),
		kgo.RequestTimeoutOverhead(2*time.Second),
		kgo.MetadataMaxAge(3*time.Second),
	)
	c.producer = connect(t, "", slices.Concat(options, []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProduceRequestTimeout(3 * time.Second),
		kgo.UnknownTopicRetries(-1),
	})...)
	c.consumer = connect(t, "", slices.Concat(options, []kgo.Opt{
		kgo.ConsumerGroup(consumerGroup),
		kgo.ConsumeTopics(mainTopic),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.HeartbeatInterval(time.Second),
		kgo.SessionTimeout(6 * time.Second),
		kgo.RebalanceTimeout(6 * time.Second), // also limits the wait for a hung coordinator
		kgo.AutoCommitInterval(time.Second),
		kgo.AutoCommitCallback(c.recordCommit),
	})...)

	go func() {
		for c.ctx.Err() == nil {
			for _, record := range c.consumer.PollFetches(c.ctx).Records() {
				c.recordSuccess(fmt.Sprint("read ", partitionName{record.Topic, record.Partition}))
			}
		}
	}()
	return c
}

// use makes the clients write and read every partition of a topic twice a second.
func (c *clientTraffic) use(topic string, partitions int) {
	c.consumer.AddConsumeTopics(topic)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for index := range int32(partitions) {
		name := partitionName{topic, index}.String()
		c.lastSuccess["write "+name] = time.Time{}
		c.lastSuccess["read "+name] = time.Time{}
		go func() {
			for c.ctx.Err() == nil {
				record := &kgo.Record{Topic: topic, Partition: index, Value: []byte(name)}
				if c.producer.ProduceSync(c.ctx, record).FirstErr() == nil {
					c.recordSuccess("write " + name)
				}
				time.Sleep(500 * time.Millisecond)
			}
		}()
	}
}

func (c *clientTraffic) recordCommit(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse,
	err error,
) {
	if err != nil {
		return
	}
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			if partition.ErrorCode == 0 {
				c.recordSuccess(commitActivity)
			}
		}
	}
}

func (c *clientTraffic) recordSuccess(activity string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.lastSuccess[activity] = time.Now()
}

// failingSince returns the activities that have not succeeded since a point in time.
func (c *clientTraffic) failingSince(since time.Time) []string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return sliceutil.Filter(sliceutil.SortedKeys(c.lastSuccess), func(activity string) bool {
		return c.lastSuccess[activity].Before(since)
	})
}
