//go:build conformance

package conformance

import (
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file has the disasters in which the disks suggest more, or less, loss than there is.

// restoreDisksOfVoters restores the disks of all controllers to a time before a topic was
// created. The logs agree with each other, so only the brokers' replicas show that they are old.
func restoreDisksOfVoters(t *testing.T, c *disasterCluster) {
	for _, n := range c.controllers() {
		runCommand(t, c.dir, "cp", "-a", n.logDir, n.logDir+".old").mustSucceed(t, "cp")
	}
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 300)

	c.cutPower()
	c.destroyMetadataLogs(t, 4, 5, 6)
	for _, n := range c.controllers() {
		mustRemoveAll(t, n.logDir)
		runCommand(t, c.dir, "mv", n.logDir+".old", n.logDir).mustSucceed(t, "mv")
	}

	plan := c.plan(t, append(c.brokerDirs(1, 2, 3, 4, 5, 6), "--dead", "1,2,3", "--as-node", "1")...)
	if plan.Loss.Safe {
		t.Error("the plan reports complete metadata, want a loss")
	}
	c.carryOut(t, plan)
}

// leaveTornAndUncommittedTails loses the last acknowledged record of an unreplicated partition. A
// cleanly stopped leader of another partition has a record that was never replicated.
func leaveTornAndUncommittedTails(t *testing.T, c *disasterCluster) {
	c.createAssignedTopic(t, twoReplicaTopic, map[string]string{"min.insync.replicas": "1"}, []int32{4, 5})
	c.produce(t, twoReplicaTopic, 1)
	c.stopNode(t, 4)
	repeatOnlyRecord(t, c.nodes[4], twoReplicaTopic+"-0")
	c.produce(t, twoReplicaTopic, 100)

	createUnreplicatedTopic(t, c, 6)
	c.produce(t, unreplicatedTopic, 100)
	flushed := maps.Clone(c.written[unreplicatedTopic])
	checkpoint := filepath.Join(c.nodes[6].logDir, "replication-offset-checkpoint")
	highWatermarks := mustReadFile(t, checkpoint)
	c.produce(t, unreplicatedTopic, 1)

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)
	tearLastBatch(t, c.nodes[6], unreplicatedTopic+"-0")
	mustWriteFile(t, checkpoint, highWatermarks, 0o644)
	c.written[unreplicatedTopic] = flushed

	plan := c.plan(t, append(c.brokerDirs(1, 4, 5, 6), "--dead", "2,3")...)
	mustReportLoss(t, plan, "no-intact-replica", unreplicatedTopic+"-0")
	mustReportLoss(t, plan, "diverged", twoReplicaTopic+"-0")
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// mustReportLoss checks that a plan lists exactly the given partitions for a cause.
func mustReportLoss(t *testing.T, plan recoveryPlan, cause string, partitions ...string) {
	t.Helper()
	for _, loss := range plan.TopicData.RecordLosses {
		if loss.Cause == cause && slices.Equal(loss.TopicPartitions, partitions) {
			return
		}
	}
	t.Errorf("the plan has the losses %+v, want %s in %v", plan.TopicData.RecordLosses, cause, partitions)
}

// tearLastBatch removes the last byte of a replica that has one segment.
func tearLastBatch(t *testing.T, broker *node, partition string) {
	t.Helper()
	segment := filepath.Join(broker.logDir, partition, metalog.SegmentName(0))
	if err := os.Truncate(segment, int64(len(mustReadFile(t, segment))-1)); err != nil {
		t.Fatal(err)
	}
}

// repeatOnlyRecord appends a copy of the only record of a replica at offset 1.
func repeatOnlyRecord(t *testing.T, broker *node, partition string) {
	t.Helper()
	segment := filepath.Join(broker.logDir, partition, metalog.SegmentName(0))
	first := mustReadFile(t, segment)
	second := []byte(first)
	binary.BigEndian.PutUint64(second, 1) // The checksum does not cover the base offset.
	mustWriteFile(t, segment, first+string(second), 0o644)
}
