//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file runs the cluster of the recovery tests: it starts the nodes, writes records,
// causes a disaster, and checks afterwards that the records have survived.

// A rescue is a cluster that is about to lose nodes, together with the state of the
// simulated operator who recovers it. The servers share a few JVMs.
type rescue struct {
	kafka *kafkaRelease
	nodes map[int]*node // by node ID

	hosts       map[int]*jvmHost // the JVM in which each node runs, by node ID
	restartHost *jvmHost         // the JVM for the nodes that the plan starts

	dir string // the operator's working directory
	bin string // directory with kraftctl and stand-ins for Kafka's scripts

	fillerFile    string    // file that fills the survivor's disk, or "" for none
	absent        []int     // IDs of the nodes that the operator does not bring back yet
	recoveryStart time.Time // reference for the times in the test log

	configs map[string]*string            // configuration of new topics
	written map[string]map[int32][]string // produced values by topic and partition
}

// usesDynamicQuorum reports whether the quorum is dynamic. The recovery tests use a static
// quorum only on Kafka 3.x.
func (r *rescue) usesDynamicQuorum() bool {
	return r.kafka.major() != "3"
}

// newRescue formats and starts the cluster of a case, and gives every node a snapshot.
func newRescue(t *testing.T, k *kafkaRelease, c *disasterCase) *rescue {
	t.Helper()
	r := &rescue{
		kafka:         k,
		nodes:         map[int]*node{},
		hosts:         map[int]*jvmHost{},
		dir:           t.TempDir(),
		recoveryStart: time.Now(),
		configs: map[string]*string{
			"min.insync.replicas":            kadm.StringPtr("2"),
			"unclean.leader.election.enable": kadm.StringPtr(fmt.Sprint(c.unclean)),
		},
		written: map[string]map[int32][]string{},
	}

	nodes := newRescueNodes(t, k, c)
	allowAging(nodes...)
	var controllerArgs []string // additional arguments of format
	if r.usesDynamicQuorum() {
		dynamicQuorum(t, nodes...)
		controllerArgs = []string{"--initial-controllers", initialControllers(nodes...)}
	} else {
		staticQuorum(t, nodes...)
	}

	// A crash kills a whole JVM. The nodes that will be lost therefore share one JVM, the
	// surviving brokers share another, and each surviving controller has its own.
	doomedHost := newHost(t, k)
	brokerHost := newHost(t, k)
	for _, n := range nodes {
		r.nodes[n.id] = n
		if c.fullDisk && slices.Contains(c.survivors, n.id) {
			mountSmallDisk(t, n.logDir)
			r.fillerFile = filepath.Join(n.logDir, "filler")
		}
		if n.isController() {
			n.format(t, controllerArgs...)
		} else {
			n.format(t)
		}

		switch {
		case c.losesData(n.id):
			r.hosts[n.id] = doomedHost
		case n.isController():
			r.hosts[n.id] = newHost(t, k)
		default:
			r.hosts[n.id] = brokerHost
		}
	}

	r.startCluster(t)
	forceSnapshot(t, connect(t, "", r.seedBrokers()), nodes...)
	r.writeScripts(t)
	return r
}

// startCluster starts the controllers, and then, once they have elected a leader, the other
// nodes. It waits until every broker responds.
func (r *rescue) startCluster(t *testing.T) {
	t.Helper()
	nodes := r.sortedNodes()
	for _, n := range sliceutil.Filter(nodes, (*node).isController) {
		r.hosts[n.id].start(t, n)
	}
	waitForLeader(t, r.allHosts()...)
	for _, n := range sliceutil.Reject(nodes, (*node).isController) {
		r.hosts[n.id].start(t, n)
	}
	for _, n := range sliceutil.Filter(nodes, (*node).isBroker) {
		waitForBroker(t, n)
	}
}

// sortedNodes returns the nodes in the order of their IDs.
func (r *rescue) sortedNodes() []*node {
	var nodes []*node
	for _, id := range sliceutil.SortedKeys(r.nodes) {
		nodes = append(nodes, r.nodes[id])
	}
	return nodes
}

// newRescueNodes returns the nodes of a case in the order of their IDs, without a quorum
// configuration.
func newRescueNodes(t *testing.T, k *kafkaRelease, c *disasterCase) []*node {
	t.Helper()
	var nodes []*node
	for _, id := range sliceutil.SortedKeys(c.roles) {
		n := newNode(t, k, id, c.roles[id])
		if id == c.lostDisk {
			n.set("log.dirs", n.logDir+","+secondDisk(n))
		}
		if c.pods {
			n.set("controller.quorum.auto.join.enable", "true")
		}
		nodes = append(nodes, n)
	}
	if c.tls {
		useTLS(t, nodes)
	}
	return nodes
}

// allHosts returns the distinct JVMs in which the nodes run.
func (r *rescue) allHosts() []*jvmHost {
	var hosts []*jvmHost
	for _, h := range r.hosts {
		if !slices.Contains(hosts, h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// killAllHosts kills every JVM, as a power failure would.
func (r *rescue) killAllHosts() {
	for _, h := range r.allHosts() {
		h.proc.kill()
	}
}

// seedBrokers returns the client option that lists the addresses of all brokers.
func (r *rescue) seedBrokers() kgo.Opt {
	var addresses []string
	for _, n := range r.nodes {
		if n.isBroker() {
			addresses = append(addresses, n.address())
		}
	}
	return kgo.SeedBrokers(addresses...)
}

// brokerCount returns the number of brokers that are not absent.
func (r *rescue) brokerCount() int {
	count := 0
	for id, n := range r.nodes {
		if n.isBroker() && !slices.Contains(r.absent, id) {
			count++
		}
	}
	return count
}

// write creates a topic with a replica on every broker, produces count records, and waits
// until all replicas are in sync.
func (r *rescue) write(t *testing.T, topic string, count int) {
	t.Helper()
	const partitions = 6
	client := connect(t, "", r.seedBrokers(), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	eventually(t, "the topic is created", func() error {
		replicas := int16(r.brokerCount())
		_, err := kadm.NewClient(client).CreateTopic(requestContext(t), partitions, replicas, r.configs, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})

	if isFirstTopic := len(r.written) == 0; isFirstTopic {
		mustBeNewerThanSnapshots(t, client, topic, r.sortedNodes()...)
	}

	var records []*kgo.Record
	for i := range count {
		records = append(records, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "record %d", i)})
	}
	if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	// ProduceSync has filled in the partition of each record.
	values := map[int32][]string{}
	for _, record := range records {
		values[record.Partition] = append(values[record.Partition], string(record.Value))
	}
	r.written[topic] = values
	r.mustBeInSync(t)
}

// inflict causes the disaster: it kills the affected nodes and deletes the lost disks.
func (r *rescue) inflict(t *testing.T, c *disasterCase) {
	t.Helper()
	for _, n := range r.sortedNodes() {
		if !c.losesData(n.id) {
			continue
		}
		r.hosts[n.id].proc.kill()

		dir := n.logDir
		if n.id == c.lostDisk && !c.losesFirstDisk {
			dir = secondDisk(n)
		}
		mustRemoveAll(t, dir)
	}

	if c.outage {
		r.killAllHosts()
	}
}

// destroyMetadataLogs deletes the metadata logs of nodes, and keeps their topic data.
func (r *rescue) destroyMetadataLogs(t *testing.T, ids ...int) {
	t.Helper()
	for _, id := range ids {
		mustRemoveAll(t, filepath.Join(r.nodes[id].logDir, metalog.PartitionDir))
	}
}

// mustBeInSync waits until every partition has a leader and all of its replicas in the ISR.
func (r *rescue) mustBeInSync(t *testing.T) {
	t.Helper()
	admin := kadm.NewClient(connect(t, "", r.seedBrokers()))
	eventually(t, "every replica is in sync", func() error {
		topics, err := admin.ListTopics(requestContext(t), slices.Collect(maps.Keys(r.written))...)
		if err != nil {
			return err
		}
		for _, topic := range topics {
			for _, p := range topic.Partitions.Sorted() {
				if p.Leader < 0 || len(p.ISR) != r.brokerCount() {
					return fmt.Errorf("%s-%d has leader %d and ISR %v", topic.Topic, p.Partition, p.Leader, p.ISR)
				}
			}
		}
		return topics.Error()
	})
}

// mustHaveAllRecords verifies that every partition still has the written records in their
// original order, and that every topic accepts a new record.
func (r *rescue) mustHaveAllRecords(t *testing.T) {
	t.Helper()
	r.mustBeInSync(t)
	for topic, written := range r.written {
		client := connect(t, "", r.seedBrokers(),
			kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		count := 0
		for _, values := range written {
			count += len(values)
		}

		got := consumeValues(t, client, topic, count)
		for partition, want := range written {
			if !slices.Equal(got[partition], want) {
				t.Errorf("LOST: the %d records of %s-%d differ from the %d that were written",
					len(got[partition]), topic, partition, len(want))
			}
		}
		produce(t, client, topic, "after")
	}
}

// consumeValues polls a consumer of topic until it has received at least count records, and
// returns their values by partition.
func consumeValues(t *testing.T, client *kgo.Client, topic string, count int) map[int32][]string {
	t.Helper()
	values := map[int32][]string{}
	ctx := requestContext(t)
	for remaining := count; remaining > 0; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("LOST: %d records of %s are missing: %v", remaining, topic, err)
		}
		for _, record := range fetches.Records() {
			values[record.Partition] = append(values[record.Partition], string(record.Value))
			remaining--
		}
	}
	return values
}
