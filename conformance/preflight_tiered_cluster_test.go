//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file contains a cluster with tiered storage. Its remote storage is a directory that
// Kafka's test plugin LocalTieredStorage manages.

// tieredBrokerSettings make the brokers copy and delete segments within a second. They use
// the default metadata manager, which stores its state in __remote_log_metadata.
var tieredBrokerSettings = map[string]string{
	"remote.log.storage.manager.class.name":     "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
	"remote.log.metadata.manager.listener.name": "PLAINTEXT",
	"remote.log.manager.task.interval.ms":       fmt.Sprint(remoteTaskInterval.Milliseconds()),

	"rlmm.config.remote.log.metadata.topic.num.partitions":     "2",
	"rlmm.config.remote.log.metadata.topic.replication.factor": "2",
	"rlmm.config.remote.log.metadata.topic.min.isr":            "1",

	"log.retention.check.interval.ms":               "500",
	"log.initial.task.delay.ms":                     "500",
	"replica.fetch.backoff.ms":                      "200",
	"replica.high.watermark.checkpoint.interval.ms": "1000",
	"auto.create.topics.enable":                     "false",
}

// remoteTaskInterval is how often a leader copies segments and deletes remote ones.
const remoteTaskInterval = 500 * time.Millisecond

// tieredTopicConfigs keep all records, but only in remote storage. Kafka rolls a segment
// whose records have exceeded the local retention, so even a few records are copied.
var tieredTopicConfigs = map[string]string{
	"remote.storage.enable": "true",
	"retention.ms":          "-1",
	"local.retention.ms":    "1000",
	"file.delete.delay.ms":  "0",
}

// tieredCluster has controller 1 and brokers 11 and 12, which share one JVM.
type tieredCluster struct {
	*disasterCluster
	remoteDir string // stands for the remote storage
}

// newTieredCluster starts a cluster without topics. Kafka must be version 4.3 or later.
func newTieredCluster(t *testing.T, version string) *tieredCluster {
	t.Helper()
	return newTieredClusterOf(t, version, map[int]string{1: "controller", 11: "broker", 12: "broker"})
}

// newTieredClusterOf is like newTieredCluster, but takes the value of process.roles by node ID.
// At least two nodes must be brokers.
func newTieredClusterOf(t *testing.T, version string, rolesByID map[int]string) *tieredCluster {
	t.Helper()
	k := fetchKafkaWithTieredStorage(t, version)
	c := &tieredCluster{
		disasterCluster: &disasterCluster{rescue: &rescue{
			kafka:         k,
			nodes:         map[int]*node{},
			hosts:         map[int]*jvmHost{},
			dir:           t.TempDir(),
			recoveryStart: time.Now(),
			written:       map[string]map[int32][]string{},
		}},
		remoteDir: t.TempDir(),
	}

	c.restartHost = newHost(t, k)
	for id, roles := range rolesByID {
		n := newNode(t, k, id, roles)
		n.set("remote.log.storage.system.enable", "true")
		if n.isBroker() {
			n.set("rsm.config.dir", c.remoteDir)
			for key, value := range tieredBrokerSettings {
				n.set(key, value)
			}
		}
		c.nodes[id] = n
		c.hosts[id] = c.restartHost
	}

	c.writeConfigs(t)
	c.writeScripts(t)
	writeTools(t, k, c.bin)
	c.bootstrap(t, c.restartHost)
	return c
}

// fetchKafkaWithTieredStorage is like fetchKafka, but adds the jars of LocalTieredStorage.
func fetchKafkaWithTieredStorage(t *testing.T, version string) *kafkaRelease {
	t.Helper()
	k := fetchKafka(t, version)
	dir, err := cacheDir()
	if err != nil {
		t.Fatal(err)
	}
	classifier := "test"
	if k.atLeast("4.4") {
		classifier = "test-fixtures"
	}

	mavenMutex.Lock()
	defer mavenMutex.Unlock()
	for _, artifact := range []string{"kafka-storage", "kafka-clients"} {
		jar := filepath.Join(dir, fmt.Sprintf("%s-%s-%s.jar", artifact, version, classifier))
		k.classpath += string(os.PathListSeparator) + jar
		if exists(jar) {
			continue
		}

		coordinates := fmt.Sprintf("org.apache.kafka:%s:%s:jar:%s", artifact, version, classifier)
		maven := exec.Command("mvn", "-q", "-B", "-f", filepath.Join("pom", "pom.xml"), "dependency:copy",
			"-Dartifact="+coordinates, "-DoutputDirectory="+dir)
		if out, err := maven.CombinedOutput(); err != nil {
			t.Fatalf("mvn could not fetch %s: %v\n%s", coordinates, err, out)
		}
	}
	return k
}

// createPartition creates a topic with one partition on the given brokers.
func (c *tieredCluster) createPartition(t *testing.T, topic string, configs map[string]string, replicas ...int32) {
	t.Helper()
	createAssignedTopic(t, c.client(t), topic, configs, replicas)
	c.expectPartitions(t, topic, 1)
}

// partitionDir returns the directory of a topic's first partition on a broker.
func (c *tieredCluster) partitionDir(id int, topic string) string {
	return filepath.Join(c.nodes[id].logDir, topic+"-0")
}

// produceToRemote writes count records to each topic, and waits until no broker has them on
// its disk anymore.
func (c *tieredCluster) produceToRemote(t *testing.T, count int, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		c.produce(t, topic, count)
	}

	for _, topic := range topics {
		emptySegment := fmt.Sprintf("%020d.log", len(c.written[topic][0]))
		eventually(t, "the records of "+topic+" are only in remote storage", func() error {
			for id := range c.nodes {
				segments, err := filepath.Glob(filepath.Join(c.partitionDir(id, topic), "*.log"))
				if err != nil {
					return err
				}
				if len(segments) > 1 || len(segments) == 1 && filepath.Base(segments[0]) != emptySegment {
					return fmt.Errorf("broker %d has the segments %v", id, segments)
				}
			}
			return nil
		})
	}
}

// remoteSegments returns the files of a topic's segments in remote storage.
func (c *tieredCluster) remoteSegments(t *testing.T, topic string) []string {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(c.remoteDir, "*", topic+"-0-*", "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	return segments
}

// stopNodes shuts nodes down gracefully, in the given order.
func (c *tieredCluster) stopNodes(t *testing.T, ids ...int) {
	t.Helper()
	for _, id := range ids {
		c.stopNode(t, id)
	}
}

// mustBeLedByPreferredReplica waits until all replicas of a topic are in sync, and the first
// one is the leader.
func (c *tieredCluster) mustBeLedByPreferredReplica(t *testing.T, topic string) {
	t.Helper()
	admin := c.admin(t)
	eventually(t, "the preferred replica leads "+topic, func() error {
		_, electErr := admin.ElectLeaders(requestContext(t), kadm.ElectPreferredReplica, kadm.TopicsSet{topic: {0: {}}})
		metadata, err := admin.Metadata(requestContext(t), topic)
		if err := errors.Join(electErr, err); err != nil {
			return err
		}
		p := metadata.Topics[topic].Partitions[0]
		if len(p.Replicas) == 0 || len(p.ISR) != len(p.Replicas) || p.Leader != p.Replicas[0] {
			return fmt.Errorf("the leader is %d, the replicas are %v and the ISR is %v", p.Leader, p.Replicas, p.ISR)
		}
		return nil
	})
}

// mustKeepTieredRecords checks that the preferred leaders of tiered topics delete no remote
// segment, and that consumers receive every record of every topic.
func (c *tieredCluster) mustKeepTieredRecords(t *testing.T, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		c.mustBeLedByPreferredReplica(t, topic)
	}

	// A new remote segment shows that the leader's tasks are running. The task that deletes
	// segments gives no such sign, so it gets a few more turns.
	c.produceToRemote(t, 10, topics...)
	time.Sleep(3 * remoteTaskInterval)

	c.mustHaveAllVoters(t)
	for _, topic := range slices.Sorted(maps.Keys(c.written)) {
		client := c.client(t, kgo.ConsumeTopics(topic))
		mustRead(t, client, "topic "+topic, c.written[topic])
		client.Close()
		t.Logf("topic %s: read all %d records; %d remote segments",
			topic, len(c.written[topic][0]), len(c.remoteSegments(t, topic)))
	}
}

// countRemoteRecords returns the number of distinct offsets in a topic's remote segments.
func (c *tieredCluster) countRemoteRecords(t *testing.T, topic string) int {
	t.Helper()
	offsets := map[int64]bool{}
	for _, segment := range c.remoteSegments(t, topic) {
		for rest := []byte(mustReadFile(t, segment)); len(rest) > 0; {
			var batch kmsg.RecordBatch
			if err := batch.ReadFrom(rest); err != nil {
				t.Fatalf("%s: %v", segment, err)
			}
			for i := range int64(batch.NumRecords) {
				offsets[batch.FirstOffset+i] = true
			}

			const headerBytes = 12 // the base offset and the length
			rest = rest[headerBytes+batch.Length:]
		}
	}
	return len(offsets)
}
