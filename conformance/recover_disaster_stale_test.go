//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// This file contains the scenarios of TestDisasters in which something from the past must
// not take effect again: an old setting, a counter, or a recovered metadata log (a seed).

const (
	// auditTopic has a retention of one day in the backup, and of 30 days afterwards.
	auditTopic = "audit"

	oneDay     = "86400000"
	thirtyDays = "2592000000"
)

// useBackupTwice loses every metadata log twice, and recovers from the same backup each time.
// The backup has a shorter retention than the age of the surviving records. The operator
// passes no disks at first, and follows the commands that collect them.
func useBackupTwice(t *testing.T, c *disasterCluster) {
	c.createAssignedTopic(t, auditTopic, map[string]string{"retention.ms": oneDay}, []int32{4, 5, 6})
	archive := backUp(t, c.nodes[1])
	setRetention(t, c, auditTopic, thirtyDays)
	produceOldRecords(t, c, auditTopic, 1000)

	loseAllMetadataLogs := func() {
		c.mustHaveFullISRs(t)
		c.cutPower()
		c.destroyFirstDisks(t, 1, 2, 3)
		c.destroyMetadataLogs(t, 4, 5, 6)
	}
	args := []string{archive, "--dead", "1,2,3", "--as-node", "1"}

	loseAllMetadataLogs()
	withoutDisks := c.plan(t, args...)
	mustRefuseWithout(t, withoutDisks, allowUnseenBrokers)
	c.carryOut(t, c.replan(t, withoutDisks))

	// These producers get IDs from the first recovery. The second one must not reuse them.
	c.mustWork(t)

	loseAllMetadataLogs()
	args = append(args, "--out", "second-seed")
	plan := c.plan(t, append(args, c.brokerDirs(4, 5, 6)...)...)
	mustNotRequireConsent(t, plan)
	applied := c.carryOut(t, plan)

	// verify fails if retention has advanced a start offset.
	waitForRetentionCheck(t, c)
	resumeRetentionAsPrinted(t, c, plan.verify(t, applied))
}

// replaceStaleBackups destroys two controllers while the brokers keep running. The operator first
// passes backups that do not show the brokers' present disks, and then follows the printed steps.
func replaceStaleBackups(t *testing.T, c *disasterCluster) {
	backUpNode := func(id int, name, wantState string) string {
		got := runCommand(t, c.dir, kraftctl(t), "backup", "-c", c.nodes[id].conf, "--out", name)
		got.mustSucceed(t, "backup")
		if !strings.Contains(got.stdout, wantState) {
			t.Fatalf("the backup of node %d does not report %q:\n%s", id, wantState, got.stdout)
		}
		runCommand(t, c.dir, kraftctl(t), "backup", "verify", name).mustSucceed(t, "backup verify")
		return name
	}

	c.stopNode(t, 4)
	beforeRestart := backUpNode(4, "broker4.tar.zst", "Kafka was stopped")
	c.startNodes(t, c.nodes[4])
	c.produce(t, mainTopic, 100)
	c.mustHaveFullISRs(t)
	whileRunning := backUpNode(5, "broker5.tar.zst", "Kafka was running")
	nightly := backUpNode(2, "controller2.tar.zst", "Kafka was running")

	c.hosts[1].proc.kill()
	c.destroyFirstDisks(t, 2, 3)
	survivor := backUpNode(1, "controller1.tar.zst", "Kafka was stopped")

	stale := c.plan(t, survivor, nightly, beforeRestart, whileRunning, "--dead", "2,3")
	reasons := map[int]string{}
	for _, saved := range stale.TopicData.StaleBackups {
		reasons[saved.ID] = saved.Reason
	}
	if want := map[int]string{4: "ran-later", 5: "was-running"}; !maps.Equal(reasons, want) {
		t.Fatalf("stale backups = %v, want %v", reasons, want)
	}
	mustRefuseWithout(t, stale, allowUnseenBrokers)

	c.carryOut(t, c.replan(t, stale))
}

// setRetention sets retention.ms, and waits until every broker has the new value.
func setRetention(t *testing.T, c *disasterCluster, topic, milliseconds string) {
	t.Helper()
	change := []kadm.AlterConfig{{Name: "retention.ms", Value: &milliseconds}}
	if _, err := c.admin(t).AlterTopicConfigs(requestContext(t), change, topic); err != nil {
		t.Fatalf("set the retention of %s: %v", topic, err)
	}
	mustHaveRetention(t, c, topic, milliseconds)
}

// mustHaveRetention waits until a topic has the given retention.ms.
func mustHaveRetention(t *testing.T, c *disasterCluster, topic, want string) {
	t.Helper()
	admin := c.admin(t)
	eventually(t, "topic "+topic+" has retention.ms="+want, func() error {
		described, err := admin.DescribeTopicConfigs(requestContext(t), topic)
		if err != nil {
			return err
		}
		for _, config := range described[0].Configs {
			if config.Key == "retention.ms" && config.MaybeValue() == want {
				return nil
			}
		}
		return errors.New("the topic has another value")
	})
}

// produceOldRecords writes count records from two days ago to each partition of a topic.
func produceOldRecords(t *testing.T, c *disasterCluster, topic string, count int) {
	t.Helper()
	client := c.client(t, kgo.WithHooks(backdate{by: 48 * time.Hour}))
	defer client.Close()
	c.produceWith(t, client, topic, count)
}

// backdate is a hook of a producer that moves the timestamps of its records into the past.
type backdate struct{ by time.Duration }

// OnProduceRecordBuffered implements [kgo.HookProduceRecordBuffered].
func (b backdate) OnProduceRecordBuffered(record *kgo.Record) {
	record.Timestamp = time.Now().Add(-b.by)
}

// waitForRetentionCheck waits until every broker has deleted expired records of a new topic.
// That proves that the brokers have had the opportunity to delete the recovered records.
func waitForRetentionCheck(t *testing.T, c *disasterCluster) {
	t.Helper()
	const topic = "expiring"
	c.createAssignedTopic(t, topic, map[string]string{"retention.ms": oneDay},
		[]int32{4, 5, 6}, []int32{5, 6, 4}, []int32{6, 4, 5})
	produceOldRecords(t, c, topic, 1)
	delete(c.written, topic)

	admin := c.admin(t)
	eventually(t, "retention deletes the records of "+topic, func() error {
		starts, err := admin.ListStartOffsets(requestContext(t), topic)
		for partition, start := range starts[topic] {
			if start.Offset <= 0 {
				return fmt.Errorf("partition %d starts at offset %d", partition, start.Offset)
			}
		}
		return err
	})
}

// resumeRetentionAsPrinted runs the command that recover verify prints for the suspended retention of
// auditTopic, with the topic's real retention.
func resumeRetentionAsPrinted(t *testing.T, c *disasterCluster, verified recoverOutput) {
	t.Helper()
	follows(t, risky.ResumeRetention)
	values := map[string]string{"MILLISECONDS": thirtyDays, "BYTES": "-1"}
	operator{kafka: c.kafka, placeholders: values}.run(t, verified.commandWith(t, "--topic "+auditTopic))
	mustHaveRetention(t, c, auditTopic, thirtyDays)
}

// loseEveryReplica destroys both replicas of a partition. The operator accepts that loss when
// applying the plan, so recover apply must let the replacement brokers start.
func loseEveryReplica(t *testing.T, c *disasterCluster) {
	follows(t, procedures.AcceptPlannedLoss)
	c.createAssignedTopic(t, twoReplicaTopic, nil, []int32{5, 6})
	c.produce(t, twoReplicaTopic, 100)
	c.mustHaveFullISRs(t)

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3, 5, 6)
	c.written[twoReplicaTopic] = map[int32][]string{0: {}}

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3,5,6", c.nodes[4].logDir)
	mustRequireConsent(t, plan, acceptDataLoss)
	c.carryOut(t, plan)
	c.produce(t, twoReplicaTopic, 100)
}

// replaceDiskOfSeedNode leaves the seed next to the log directory after a recovery. Later, the
// whole cluster stops, and the seed node is the first to start, with a new disk.
func replaceDiskOfSeedNode(t *testing.T, c *disasterCluster) {
	seedNode := c.nodes[1]
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)
	args := []string{seedNode.logDir, "--dead", "2,3", "--out", filepath.Join(seedNode.dir, "seed")}
	plan := c.plan(t, append(args, c.brokerDirs(4, 5, 6)...)...)
	c.carryOut(t, plan)
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 300)

	c.cutPower()
	c.destroyFirstDisks(t, 1)
	if output, code := c.sh(t, c.resumeCommand(plan, 1)); code != exitRefused {
		t.Fatalf("recover apply with a used seed: exit %d, want a refusal:\n%s", code, output)
	}
	if c.tryStartPod(t, 1) || exists(filepath.Join(seedNode.logDir, metalog.PartitionDir)) {
		t.Fatal("node 1 was prepared although the quorum has no leader")
	}
	c.rejoinWithNewDisk(t, seedNode)
}
