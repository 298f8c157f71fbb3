//go:build conformance

package conformance

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file makes a new cluster resemble one that has run for hours: every node has a metadata
// snapshot, and a topic is newer than that snapshot. A broker that starts without its metadata log
// can mark the replicas of such a topic as stray, which never happens in a cluster without snapshots.
//
// Call allowAging before the configuration is written, ageCluster when the nodes are running, and
// mustHaveRecentRecords at the end. A test that already counts the records of its own topic can
// instead create that topic between forceSnapshot and mustBeNewerThanSnapshots.

const (
	// recentTopic is the topic that ageCluster creates, with recentRecords records in one partition.
	recentTopic   = "recent"
	recentRecords = 100

	// bytesBetweenSnapshots is more metadata than a test writes by itself, so the snapshot of
	// forceSnapshot remains the newest. An idle cluster writes about 9 KB per minute.
	bytesBetweenSnapshots = 128_000
)

// allowAging configures nodes so that forceSnapshot does not have to write 20 MB of metadata.
func allowAging(nodes ...*node) {
	for _, n := range nodes {
		n.set("metadata.log.max.record.bytes.between.snapshots", fmt.Sprint(bytesBetweenSnapshots))
	}
}

// ageCluster makes the running nodes write a snapshot, and then fills recentTopic, which has a
// replica on each broker among them.
func ageCluster(t *testing.T, nodes ...*node) {
	t.Helper()
	brokers := sliceutil.Filter(nodes, (*node).isBroker)
	client := connect(t, brokers[0].address())
	defer client.Close()
	forceSnapshot(t, client, nodes...)

	var replicas []int32
	for _, n := range brokers {
		replicas = append(replicas, int32(n.id))
	}
	createAssignedTopic(t, client, recentTopic, nil, replicas)
	mustBeNewerThanSnapshots(t, client, recentTopic, nodes...)

	var records []*kgo.Record
	for _, value := range recentValues() {
		records = append(records, &kgo.Record{Topic: recentTopic, Value: []byte(value)})
	}
	if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
		t.Fatalf("produce to %s: %v", recentTopic, err)
	}
}

// mustHaveRecentRecords checks that the cluster of a broker still has the records of ageCluster.
func mustHaveRecentRecords(t *testing.T, broker *node) {
	t.Helper()
	client := connect(t, broker.address(), kgo.ConsumeTopics(recentTopic))
	defer client.Close()
	mustRead(t, client, "topic "+recentTopic, map[int32][]string{0: recentValues()})
}

func recentValues() []string {
	values := make([]string, recentRecords)
	for i := range values {
		values[i] = fmt.Sprintf("record %d", i)
	}
	return values
}

// forceSnapshot makes each of the running nodes write a new snapshot. Kafka has no request for
// that, so it fills the log by adding and removing the quota of a client with a very long ID.
func forceSnapshot(t *testing.T, client *kgo.Client, nodes ...*node) {
	t.Helper()
	before := map[int][]string{}
	for _, n := range nodes {
		before[n.id] = n.snapshotFiles(t)
	}

	removals := []bool{false, true, false, true}
	clientID := strings.Repeat("x", bytesBetweenSnapshots/len(removals))
	for _, remove := range removals {
		change := []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &clientID}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "request_percentage", Value: 100, Remove: remove}},
		}}
		eventually(t, "the quota is changed", func() error {
			results, err := kadm.NewClient(client).AlterClientQuotas(requestContext(t), change)
			if err != nil {
				return err
			}
			return results[0].Err
		})
	}

	eventually(t, "every node has a new snapshot", func() error {
		for _, n := range nodes {
			if slices.Equal(n.snapshotFiles(t), before[n.id]) {
				return fmt.Errorf("node %d still has %v; was allowAging called?", n.id, before[n.id])
			}
		}
		return nil
	})
}

// mustBeNewerThanSnapshots checks that every node has a snapshot, and that no snapshot has the topic.
func mustBeNewerThanSnapshots(t *testing.T, client *kgo.Client, topic string, nodes ...*node) {
	t.Helper()
	var id kadm.TopicID
	eventually(t, "topic "+topic+" is listed", func() error {
		topics, err := kadm.NewClient(client).ListTopics(requestContext(t), topic)
		id = topics[topic].ID
		return cmp.Or(err, topics.Error())
	})

	for _, n := range nodes {
		snapshots := n.snapshotFiles(t)
		if len(snapshots) == 0 {
			t.Fatalf("node %d has no snapshot", n.id)
		}
		for _, snapshot := range snapshots {
			if strings.Contains(mustReadFile(t, snapshot), string(id[:])) {
				t.Fatalf("%s has topic %s, want a topic that is newer than every snapshot", snapshot, topic)
			}
		}
	}
}

// snapshotFiles returns the paths of a node's metadata snapshots, except the one that formatting writes.
func (n *node) snapshotFiles(t *testing.T) []string {
	t.Helper()
	dir := filepath.Join(cmp.Or(n.property("metadata.log.dir"), n.logDir), metalog.PartitionDir)
	return sliceutil.Reject(globFiles(t, dir, "*.checkpoint"), func(path string) bool {
		return filepath.Base(path) == metalog.SnapshotName(0, 0)
	})
}
