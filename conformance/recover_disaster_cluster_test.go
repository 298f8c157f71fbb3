//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file contains the cluster of TestDisasters. A disaster destroys some of the cluster's
// disks. The cluster remembers every record that its clients wrote, and checks after
// "kraftctl recover" that those records can still be read.

const (
	// mainTopic exists before every disaster. The consumer group and the producers use it.
	mainTopic     = "precious"
	consumerGroup = "billing"

	replicationFactor = 3
)

// disasterSettings replicate the internal topics, so that consumer offsets and transactions
// can survive, and shorten the waits of a restart.
var disasterSettings = map[string]string{
	"offsets.topic.replication.factor":              "3",
	"transaction.state.log.replication.factor":      "3",
	"transaction.state.log.min.isr":                 "2",
	"min.insync.replicas":                           "2",
	"auto.create.topics.enable":                     "false",
	"replica.fetch.backoff.ms":                      "200",
	"replica.high.watermark.checkpoint.interval.ms": "1000",
	"log.initial.task.delay.ms":                     "1000",
	"log.retention.check.interval.ms":               "1000",
	"log.cleaner.backoff.ms":                        "1000",
	"authorizer.class.name":                         "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
	"super.users":                                   "User:ANONYMOUS",
}

// layout describes the cluster that a disaster strikes.
type layout struct {
	// roles is the value of process.roles by node ID.
	roles map[int]string
	// twoDisks are the nodes with a second log directory. The first one has the metadata log.
	twoDisks []int
	// separateBrokerJVM lets the controllers crash while the brokers keep running.
	separateBrokerJVM bool
}

// disasterCluster is a cluster together with what its clients expect to find in it.
type disasterCluster struct {
	*rescue // the nodes, their JVMs and the written records

	// consumed is the number of records in each partition of mainTopic that the consumer
	// group has committed.
	consumed map[int32]int
	// sequence makes the values of all records distinct.
	sequence int
}

// newDisasterCluster starts a cluster, and has producers, a transaction and a consumer group
// use it. The quorum is static on Kafka 3.x and dynamic on later versions.
func newDisasterCluster(t *testing.T, k *kafkaRelease, l layout) *disasterCluster {
	t.Helper()
	c := &disasterCluster{
		rescue: &rescue{
			kafka:         k,
			nodes:         map[int]*node{},
			hosts:         map[int]*jvmHost{},
			dir:           t.TempDir(),
			recoveryStart: time.Now(),
			written:       map[string]map[int32][]string{},
		},
		consumed: map[int32]int{},
	}

	controllerHost := newHost(t, k)
	brokerHost := controllerHost
	if l.separateBrokerJVM {
		brokerHost = newHost(t, k)
	}
	for id, roles := range l.roles {
		n := newDisasterNode(t, k, id, roles)
		if slices.Contains(l.twoDisks, id) {
			n.set("log.dirs", n.logDir+","+secondDisk(n))
		}
		c.nodes[id] = n
		c.hosts[id] = brokerHost
		if n.isController() {
			c.hosts[id] = controllerHost
		}
	}
	c.writeConfigs(t)
	c.writeScripts(t)
	c.bootstrap(t, controllerHost)

	c.createTopic(t, mainTopic, 3)
	c.mustHaveFullISRs(t)
	c.produce(t, mainTopic, 2000)
	c.commitTransaction(t)
	c.mustResumeGroup(t)
	c.produce(t, mainTopic, 100)
	c.mustHaveFullISRs(t)
	mustBeNewerThanSnapshots(t, c.client(t), mainTopic, c.sortedNodes()...)
	c.logPhase(t, "the cluster is in use")
	return c
}

// bootstrap formats and starts all nodes, and gives them a snapshot. The controllers run in
// controllerHost.
func (c *disasterCluster) bootstrap(t *testing.T, controllerHost *jvmHost) {
	t.Helper()
	for _, n := range c.sortedNodes() {
		if n.isController() && c.usesDynamicQuorum() {
			n.format(t, "--initial-controllers", initialControllers(c.controllers()...))
		} else {
			n.format(t)
		}
	}

	// The controllers start first. On Kafka 4.3.1, a broker that started long before the
	// first election never registered.
	controllerHost.start(t, c.controllers()...)
	waitForLeader(t, controllerHost)
	c.startNodes(t, sliceutil.Reject(c.sortedNodes(), (*node).isController)...)
	c.waitForBrokers(t, c.sortedNodes()...)
	forceSnapshot(t, c.client(t), c.sortedNodes()...)
}

// newDisasterNode returns a node with the disasterSettings.
func newDisasterNode(t *testing.T, k *kafkaRelease, id int, roles string) *node {
	t.Helper()
	n := newNode(t, k, id, roles)
	for key, value := range disasterSettings {
		n.set(key, value)
	}
	return n
}

// secondDisk returns the path of the second log directory of a node that has two.
func secondDisk(n *node) string {
	return n.logDir + "-2"
}

func (c *disasterCluster) logPhase(t *testing.T, phase string) {
	t.Helper()
	t.Logf("PHASE after %v: %s", time.Since(c.recoveryStart).Round(time.Second), phase)
}

func (c *disasterCluster) controllers() []*node {
	return sliceutil.Filter(c.sortedNodes(), (*node).isController)
}

// writeConfigs writes the configuration of every node, with the current list of controllers.
func (c *disasterCluster) writeConfigs(t *testing.T) {
	t.Helper()
	allowAging(c.sortedNodes()...)
	if c.usesDynamicQuorum() {
		dynamicQuorum(t, c.sortedNodes()...)
	} else {
		staticQuorum(t, c.sortedNodes()...)
	}
}

// startNodes starts nodes, and waits until the brokers among them are unfenced.
func (c *disasterCluster) startNodes(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		c.hosts[n.id].start(t, n)
	}
	c.waitForBrokers(t, nodes...)
}

func (c *disasterCluster) waitForBrokers(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if n.isBroker() {
			waitForBroker(t, n)
		}
	}
}

// stopNode shuts a node down gracefully.
func (c *disasterCluster) stopNode(t *testing.T, id int) {
	t.Helper()
	c.hosts[id].send(t, fmt.Sprintf("stop %d", id))
}

// cutPower kills all nodes at the same moment.
func (c *disasterCluster) cutPower() {
	c.killAllHosts()
}

// destroyFirstDisks deletes the log directory that has the metadata log. For most nodes, it is
// the only one.
func (c *disasterCluster) destroyFirstDisks(t *testing.T, ids ...int) {
	t.Helper()
	for _, id := range ids {
		mustRemoveAll(t, c.nodes[id].logDir)
	}
}

// client connects to the brokers. It notices a new leader sooner than a default client does.
func (c *disasterCluster) client(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	defaults := []kgo.Opt{
		c.seedBrokers(),
		kgo.MetadataMinAge(200 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond }),
		kgo.RequestRetries(150),
		kgo.UnknownTopicRetries(-1), // no limit
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}
	return connect(t, "", append(defaults, options...)...)
}

func (c *disasterCluster) admin(t *testing.T) *kadm.Client {
	t.Helper()
	return kadm.NewClient(c.client(t))
}

// createTopic creates a replicated topic and waits until its partitions have leaders.
func (c *disasterCluster) createTopic(t *testing.T, topic string, partitions int32) {
	t.Helper()
	admin := c.admin(t)
	eventually(t, "topic "+topic+" is created", func() error {
		_, err := admin.CreateTopic(requestContext(t), partitions, replicationFactor, nil, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})
	c.expectPartitions(t, topic, partitions)
}

// addPartition gives mainTopic one more partition.
func (c *disasterCluster) addPartition(t *testing.T) {
	t.Helper()
	count := len(c.written[mainTopic]) + 1
	responses, err := c.admin(t).UpdatePartitions(requestContext(t), count, mainTopic)
	if err := errors.Join(err, responses.Error()); err != nil {
		t.Fatalf("add a partition to %s: %v", mainTopic, err)
	}
	c.expectPartitions(t, mainTopic, int32(count))
}

// expectPartitions records that a topic has count partitions, and waits until clients see them.
func (c *disasterCluster) expectPartitions(t *testing.T, topic string, count int32) {
	t.Helper()
	if c.written[topic] == nil {
		c.written[topic] = map[int32][]string{}
	}
	for partition := range count {
		if c.written[topic][partition] == nil {
			c.written[topic][partition] = []string{}
		}
	}

	// Listing the end offsets asks the leader of each partition.
	admin := c.admin(t)
	eventually(t, "the partitions of "+topic+" have leaders", func() error {
		ends, err := admin.ListEndOffsets(requestContext(t), topic)
		if err == nil && len(ends[topic]) != int(count) {
			return fmt.Errorf("got %d partitions, want %d", len(ends[topic]), count)
		}
		return errors.Join(err, ends.Error())
	})
}

// produce has a new idempotent producer write count records to each partition of a topic.
func (c *disasterCluster) produce(t *testing.T, topic string, count int) {
	t.Helper()
	client := c.client(t, kgo.ProducerBatchMaxBytes(4096))
	defer client.Close()
	c.produceWith(t, client, topic, count)
}

// produceWith writes count records to each partition of a topic, and adds them to c.written.
func (c *disasterCluster) produceWith(t *testing.T, client *kgo.Client, topic string, count int) {
	t.Helper()
	var records []*kgo.Record
	for partition := range c.written[topic] {
		for range count {
			c.sequence++
			value := fmt.Sprintf("record %d", c.sequence)
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)})
			c.written[topic][partition] = append(c.written[topic][partition], value)
		}
	}
	if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
		t.Fatalf("produce to %s: %v", topic, err)
	}
}

// commitTransaction writes one record to each partition of mainTopic in a transaction. The
// transactional ID is always the same, so the coordinator continues from its stored state.
func (c *disasterCluster) commitTransaction(t *testing.T) {
	t.Helper()
	client := c.client(t, kgo.TransactionalID("payments"))
	defer client.Close()

	if err := client.BeginTransaction(); err != nil {
		t.Fatalf("begin a transaction: %v", err)
	}
	c.produceWith(t, client, mainTopic, 1)
	if err := client.EndTransaction(requestContext(t), kgo.TryCommit); err != nil {
		t.Fatalf("commit a transaction: %v", err)
	}
}

// mustBeRecovered checks that the cluster has all of its data and is fully usable, both now
// and after a rolling restart.
func (c *disasterCluster) mustBeRecovered(t *testing.T) {
	t.Helper()
	c.logPhase(t, "kraftctl reports that the recovery is complete")
	c.mustWork(t)
	c.logPhase(t, "the recovered cluster works")

	for _, n := range c.sortedNodes() {
		c.stopNode(t, n.id)
		c.startNodes(t, n)
		c.mustHaveFullISRs(t)
		c.mustHaveAllVoters(t)
	}
	c.mustWork(t)
	c.logPhase(t, "the cluster works after a rolling restart")
}

// mustWork checks that the cluster is healthy, that it accepts records and transactions, and
// that consumers receive every record in c.written.
func (c *disasterCluster) mustWork(t *testing.T) {
	t.Helper()
	c.mustHaveFullISRs(t)
	c.mustHaveAllVoters(t)

	// A broker acknowledges and drops the first batch of a producer whose ID was used before.
	// Only reading the records afterwards shows that.
	const newProducers = 12
	for range newProducers {
		c.produce(t, mainTopic, 1)
	}
	c.commitTransaction(t)

	for topic, want := range c.written {
		client := c.client(t, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		mustRead(t, client, "topic "+topic, want)
		client.Close()
	}
	c.mustResumeGroup(t)
}

// mustHaveAllVoters waits until every controller is a voter.
func (c *disasterCluster) mustHaveAllVoters(t *testing.T) {
	t.Helper()
	var ids []int32
	for _, n := range c.controllers() {
		ids = append(ids, int32(n.id))
	}
	client := c.client(t)
	defer client.Close()
	mustHaveVotersVia(t, client, ids...)
}

// mustHaveFullISRs waits until every partition, including the internal ones, has a leader and
// all of its replicas are in sync.
func (c *disasterCluster) mustHaveFullISRs(t *testing.T) {
	t.Helper()
	admin := c.admin(t)
	defer admin.Close()

	eventually(t, "all ISRs are full", func() error {
		topics, err := admin.ListTopicsWithInternal(requestContext(t))
		if err != nil {
			return err
		}
		for topic, partitions := range c.written {
			if got := len(topics[topic].Partitions); got != len(partitions) {
				return fmt.Errorf("topic %s has %d partitions, want %d", topic, got, len(partitions))
			}
		}

		for _, topic := range topics {
			if err := checkFullISRs(topic); err != nil {
				return err
			}
		}
		return topics.Error()
	})
}

// checkFullISRs returns an error unless every partition of a topic has a leader and the
// expected number of replicas, all of them in sync.
func checkFullISRs(topic kadm.TopicDetail) error {
	want := replicationFactor
	switch topic.Topic {
	case unreplicatedTopic:
		want = 1
	case twoReplicaTopic:
		want = 2
	}
	for _, p := range topic.Partitions {
		hasFullISR := len(p.Replicas) == want && len(p.ISR) == want
		if p.Leader < 0 || !hasFullISR {
			return fmt.Errorf("%s-%d has leader %d, replicas %v and ISR %v; want %d in-sync replicas",
				p.Topic, p.Partition, p.Leader, p.Replicas, p.ISR, want)
		}
	}
	return nil
}

// mustResumeGroup checks that the consumer group receives exactly the records after its last
// commit, and commits them. A group that has lost its offsets starts at the first record.
func (c *disasterCluster) mustResumeGroup(t *testing.T) {
	t.Helper()
	want := map[int32][]string{}
	for partition, values := range c.written[mainTopic] {
		want[partition] = values[c.consumed[partition]:]
		c.consumed[partition] = len(values)
	}

	client := c.client(t,
		kgo.ConsumerGroup(consumerGroup),
		kgo.ConsumeTopics(mainTopic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.DisableAutoCommit(),
	)
	defer client.Close()

	mustRead(t, client, "consumer group "+consumerGroup, want)
	if err := client.CommitUncommittedOffsets(requestContext(t)); err != nil {
		t.Fatalf("commit the offsets of group %s: %v", consumerGroup, err)
	}
}

// mustRead checks that a consumer receives exactly the given values from each partition,
// in order. consumer names the client in failure messages.
func mustRead(t *testing.T, client *kgo.Client, consumer string, want map[int32][]string) {
	t.Helper()
	remaining := maps.Clone(want)
	isDone := func(_ int32, values []string) bool { return len(values) == 0 }
	maps.DeleteFunc(remaining, isDone)

	ctx := requestContext(t)
	for len(remaining) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			var missing []string
			for partition, values := range remaining {
				missing = append(missing, fmt.Sprintf("%d in partition %d", len(values), partition))
			}
			t.Fatalf("LOST: %s: %v; records not received: %s", consumer, err, strings.Join(missing, ", "))
		}

		for _, record := range fetches.Records() {
			values := remaining[record.Partition]
			if len(values) == 0 {
				t.Fatalf("LOST: %s: partition %d has %q at offset %d, want no more records",
					consumer, record.Partition, record.Value, record.Offset)
			}
			if values[0] != string(record.Value) {
				t.Fatalf("LOST: %s: partition %d has %q at offset %d, want %q",
					consumer, record.Partition, record.Value, record.Offset, values[0])
			}
			remaining[record.Partition] = values[1:]
		}
		maps.DeleteFunc(remaining, isDone)
	}
}
