//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// This file contains the scenarios of TestDisasters that endanger the older records of a
// partition, whose end offset stays the same.

// closedRecords is the number of records that fillFirstSegment writes to a partition's first segment.
const closedRecords = 500

// segmentedConfigs returns the settings of a topic for fillFirstSegment.
func segmentedConfigs(cleanupPolicy string) map[string]string {
	return map[string]string{
		"cleanup.policy":            cleanupPolicy,
		"retention.ms":              thirtyDays,
		"segment.ms":                oneDay,
		"min.cleanable.dirty.ratio": "0.01",
	}
}

// sameKey is a hook of a producer that gives all records one key.
type sameKey struct{}

// OnProduceRecordBuffered implements [kgo.HookProduceRecordBuffered].
func (sameKey) OnProduceRecordBuffered(record *kgo.Record) { record.Key = []byte("account") }

// fillFirstSegment writes records with one key to each partition. The last ones are so much newer
// than the others that Kafka begins a second segment.
func fillFirstSegment(t *testing.T, c *disasterCluster, topic string) {
	t.Helper()
	c.produceWith(t, c.client(t, kgo.WithHooks(sameKey{}, backdate{by: 48 * time.Hour})), topic, closedRecords)
	c.produceWith(t, c.client(t, kgo.WithHooks(sameKey{})), topic, closedRecords)
}

// waitForCompaction waits until the first segment of each partition has only one record left.
func waitForCompaction(t *testing.T, c *disasterCluster, topic string) {
	t.Helper()
	for partition, values := range c.written[topic] {
		c.written[topic][partition] = values[closedRecords-1:]

		eventually(t, "Kafka compacts "+topic, func() error {
			start := map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}
			client := c.client(t, kgo.ConsumePartitions(start))
			defer client.Close()

			records := client.PollRecords(requestContext(t), 1).Records()
			if len(records) == 0 || records[0].Offset != closedRecords-1 {
				return fmt.Errorf("partition %d does not begin at offset %d", partition, closedRecords-1)
			}
			return nil
		})
	}
}

// compactNewTopic waits until the log cleaner of every broker has compacted a new topic.
func compactNewTopic(t *testing.T, c *disasterCluster, topic string) {
	t.Helper()
	c.createAssignedTopic(t, topic, segmentedConfigs("compact"), []int32{4, 5, 6}, []int32{5, 6, 4}, []int32{6, 4, 5})
	fillFirstSegment(t, c, topic)
	waitForCompaction(t, c, topic)
}

// reviveCompaction recovers from a backup in which two topics are compacted. One of them has had
// the policy "delete" since, and needs all of its records.
func reviveCompaction(t *testing.T, c *disasterCluster) {
	const ledger, balances = "ledger", "balances"

	// Kafka rejects any change to a topic whose minimum lag exceeds its maximum lag.
	configs := segmentedConfigs("compact")
	configs["max.compaction.lag.ms"] = oneDay
	c.createAssignedTopic(t, ledger, configs, []int32{4, 5, 6})
	c.createAssignedTopic(t, balances, segmentedConfigs("compact"), []int32{5, 6, 4})
	archive := backUp(t, c.nodes[1])

	changes := []kadm.AlterConfig{
		{Name: "cleanup.policy", Value: new("delete")},
		{Name: "max.compaction.lag.ms", Op: kadm.DeleteConfig},
	}
	altered, err := c.admin(t).AlterTopicConfigs(requestContext(t), changes, ledger)
	if err != nil || altered[0].Err != nil {
		t.Fatalf("end the compaction of %s: %v, %+v", ledger, err, altered)
	}
	compactNewTopic(t, c, "before") // the brokers have applied the change by then
	fillFirstSegment(t, c, ledger)
	c.produceWith(t, c.client(t, kgo.WithHooks(sameKey{}, backdate{by: 48 * time.Hour})), balances, closedRecords)

	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 1, 2, 3)
	c.destroyMetadataLogs(t, 4, 5, 6)

	plan := c.plan(t, append(c.brokerDirs(4, 5, 6), archive, "--dead", "1,2,3", "--as-node", "1")...)
	mustNotRequireConsent(t, plan)
	applied := c.carryOut(t, plan)

	c.produceWith(t, c.client(t, kgo.WithHooks(sameKey{})), balances, 1)
	compactNewTopic(t, c, "after")
	c.mustWork(t)

	// Each command names the first topic that is still suspended.
	follows(t, risky.ResumeCompaction)
	values := map[string]string{"MILLISECONDS": thirtyDays, "BYTES": "-1", "MIN_LAG": "0", "MAX_LAG": oneDay}
	admin := operator{kafka: c.kafka, placeholders: values}
	verified := plan.verify(t, applied)
	admin.run(t, verified.commandWith(t, balances+" --add-config min.compaction.lag.ms"))
	admin.run(t, verified.commandWith(t, balances+" --delete-config"))
	waitForCompaction(t, c, balances)

	admin.run(t, plan.verify(t, applied).commandWith(t, ledger+" --add-config cleanup.policy=delete"))
	compactNewTopic(t, c, "resumed")
}

// deleteOlderSegments deletes the first segment of two replicas on broker 4, as an operator does
// when a disk is full. Broker 4 is the preferred leader of one. It has restarted since the other
// deletion, which leaves no trace on its disk.
func deleteOlderSegments(t *testing.T, c *disasterCluster) {
	const topic = "history"
	c.createAssignedTopic(t, topic, segmentedConfigs("delete"), []int32{4, 5, 6}, []int32{5, 4, 6})
	fillFirstSegment(t, c, topic)
	deleteFirstSegment := func(replica string) {
		files := globFiles(t, filepath.Join(c.nodes[4].logDir, replica), "00000000000000000000.*")
		if len(files) == 0 {
			t.Fatalf("broker 4 has no first segment of %s", replica)
		}
		for _, file := range files {
			mustRemoveAll(t, file)
		}
	}

	// Compaction and the deletion of records by a client are no reason to copy a replica again.
	compactNewTopic(t, c, "compacted")
	purgeFirstSegment(t, c, "purged")

	c.stopNode(t, 4)
	deleteFirstSegment(topic + "-1")
	c.startNodes(t, c.nodes[4])
	c.mustHaveFullISRs(t)
	if _, err := c.admin(t).ElectLeaders(requestContext(t), kadm.ElectPreferredReplica, nil); err != nil {
		t.Fatalf("elect the preferred leaders: %v", err)
	}

	c.cutPower()
	deleteFirstSegment(topic + "-0")
	c.destroyFirstDisks(t, 2, 3)

	plan := c.plan(t, append(c.brokerDirs(4, 5, 6), c.nodes[1].logDir, "--dead", "2,3")...)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
	c.mustWork(t)

	var setAside []string
	for _, id := range []int{4, 5, 6} {
		setAside = append(setAside, globFiles(t, c.nodes[id].logDir, "*.replicas-*/*")...)
	}
	if len(setAside) != 2 {
		t.Errorf("the recovery has set aside %v, want both replicas of %s on broker 4", setAside, topic)
	}
}

// purgeFirstSegment creates a topic, has a client delete its oldest records, and waits until
// broker 4 has deleted their segment.
func purgeFirstSegment(t *testing.T, c *disasterCluster, topic string) {
	t.Helper()
	c.createAssignedTopic(t, topic, segmentedConfigs("delete"), []int32{4, 5, 6})
	fillFirstSegment(t, c, topic)

	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, closedRecords, -1)
	deleted, err := c.admin(t).DeleteRecords(requestContext(t), offsets)
	if err := errors.Join(err, deleted.Error()); err != nil {
		t.Fatalf("delete records of %s: %v", topic, err)
	}
	c.written[topic][0] = c.written[topic][0][closedRecords:]

	eventually(t, "broker 4 deletes the first segment of "+topic, func() error {
		if exists(filepath.Join(c.nodes[4].logDir, topic+"-0", "00000000000000000000.log")) {
			return errors.New("the segment exists")
		}
		return nil
	})
}
