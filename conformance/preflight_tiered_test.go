//go:build conformance

package conformance

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// These tests follow kraftctl's advice on partitions whose records are in remote storage, and
// count the records afterwards.

const (
	replicatedTiered   = "ledger" // on brokers 11 and 12
	unreplicatedTiered = "sensor" // on broker 11
	ordinaryTopic      = "jobs"   // on brokers 11 and 12
)

// newFilledTieredCluster returns a cluster with two tiered topics and an ordinary one.
func newFilledTieredCluster(t *testing.T) *tieredCluster {
	t.Helper()
	c := newTieredCluster(t, "4.3.1")
	c.createPartition(t, replicatedTiered, tieredTopicConfigs, 11, 12)
	c.createPartition(t, unreplicatedTiered, tieredTopicConfigs, 11)
	c.createPartition(t, ordinaryTopic, nil, 11, 12)
	c.produce(t, ordinaryTopic, 100)
	c.produceToRemote(t, 1000, replicatedTiered, unreplicatedTiered)
	mustBeNewerThanSnapshots(t, c.client(t), replicatedTiered, c.sortedNodes()...)
	c.logPhase(t, "the records are in remote storage")
	return c
}

// TestTieredStorage takes one cluster through three incidents, because starting it is slow.
func TestTieredStorage(t *testing.T) {
	beginParallel(t)
	c := newFilledTieredCluster(t)

	c.repairEpochsFromStoppedReplica(t)
	c.logPhase(t, "the leader epochs are repaired")
	c.recoverWithoutMetadata(t)
	c.logPhase(t, "the metadata is recovered")
	c.loseOnlyReplica(t)
	c.logPhase(t, "Kafka has deleted the remote segments of the lost replica")
}

// repairEpochsFromStoppedReplica damages a leader-epoch-checkpoint while both brokers are stopped.
func (c *tieredCluster) repairEpochsFromStoppedReplica(t *testing.T) {
	t.Helper()
	c.stopNodes(t, 12, 11)
	file := filepath.Join(c.partitionDir(11, replicatedTiered), "leader-epoch-checkpoint")

	mustRemoveAll(t, file)
	c.mustRefuseStart(t, 11, "tiered-epochs-missing")

	mustWriteFile(t, file, "\x00\x00\x00\x00", 0o644)
	follows(t, risky.CopyLeaderEpochs)
	followProcedure(t, c.kafka, risky.CopyLeaderEpochs,
		"preflight", "-c", c.nodes[1].conf, "-c", c.nodes[11].conf, "-c", c.nodes[12].conf)

	c.ensureAndStart(t, 11, 12)
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// recoverWithoutMetadata deletes every metadata log, and recovers from backups of the brokers.
func (c *tieredCluster) recoverWithoutMetadata(t *testing.T) {
	t.Helper()
	c.stopNodes(t, 12, 11, 1)
	c.destroyFirstDisks(t, 1)
	c.destroyMetadataLogs(t, 11, 12)

	args := []string{"--without-metadata", "--dead", "1"}
	for _, id := range []int{11, 12} {
		archive := filepath.Join(c.dir, fmt.Sprintf("broker%d.tar.zst", id))
		c.run(t, nodeCommand{Node: id, Line: "kraftctl backup -c " + c.nodes[id].conf + " --out " + archive})
		args = append(args, archive)
	}
	for _, n := range c.sortedNodes() {
		args = append(args, "--config", n.conf)
	}
	plan := c.requestPlan(t, args)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)

	// The operator restores the topics' settings, as kraftctl asks.
	for _, topic := range []string{replicatedTiered, unreplicatedTiered} {
		setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, topic, tieredTopicConfigs)
	}
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// loseOnlyReplica checks that the refusal to start without a partition's only replica leaves
// time to copy the remote segments, and that Kafka really deletes them.
func (c *tieredCluster) loseOnlyReplica(t *testing.T) {
	t.Helper()
	c.stopNodes(t, 11)
	segmentCount := len(c.remoteSegments(t, unreplicatedTiered))
	mustRemoveAll(t, c.partitionDir(11, unreplicatedTiered))

	output := c.mustRefuseStart(t, 11, "tiered-replica-lost")
	if got := len(c.remoteSegments(t, unreplicatedTiered)); got == 0 || got != segmentCount {
		t.Fatalf("%d remote segments exist after the refusal, want %d", got, segmentCount)
	}

	follows(t, procedures.GiveUpTieredReplica)
	if got, want := c.countRemoteRecords(t, unreplicatedTiered), len(c.written[unreplicatedTiered][0]); got != want {
		t.Fatalf("LOST: the remote segments that the operator can copy have %d records, want %d", got, want)
	}

	token := regexp.MustCompile(`tiered-replica-lost\.11\.[0-9a-f]+`).Find(output)
	c.run(t, nodeCommand{Node: 11, Line: c.ensureCommand(11) + " --allow " + string(token)})
	c.startNodes(t, c.nodes[11])
	eventually(t, "Kafka deletes the remote segments, as predicted", func() error {
		if segments := c.remoteSegments(t, unreplicatedTiered); len(segments) > 0 {
			return fmt.Errorf("%d segments are left", len(segments))
		}
		return nil
	})

	c.written[unreplicatedTiered][0] = nil
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// TestTieredEpochRepairs covers the repairs that do not copy the epochs of a stopped replica.
func TestTieredEpochRepairs(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)

	// Broker 12 keeps running and gets further records, so broker 11 must copy the partition.
	c.stopNodes(t, 11)
	c.produce(t, replicatedTiered, 10)
	mustWriteFile(t, filepath.Join(c.partitionDir(11, replicatedTiered), "leader-epoch-checkpoint"), "\x00", 0o644)
	follows(t, risky.RefetchReplica)
	followProcedure(t, c.kafka, risky.RefetchReplica, "ensure", "-t", "auto", "-c", c.nodes[11].conf)
	c.ensureAndStart(t, 11)
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)

	// The only replica, which has had two leader epochs, gets a file as the runbook describes.
	c.stopNodes(t, 11)
	file := filepath.Join(c.partitionDir(11, unreplicatedTiered), "leader-epoch-checkpoint")
	mustRemoveAll(t, file)
	c.mustRefuseStart(t, 11, "tiered-epochs-missing")

	follows(t, procedures.RebuildLeaderEpochs)
	script := runbookScripts(t, "tiered-topics.md", "### Rebuild the file")[0]
	script = strings.ReplaceAll(script, "/var/lib/kafka/data", c.nodes[11].logDir)
	c.run(t, nodeCommand{Node: 11, Line: script})
	t.Logf("rebuilt %s:\n%s", file, mustReadFile(t, file))
	c.ensureAndStart(t, 11)
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// TestTieredRecoveryFromBackup recovers from a backup in which one tiered topic is still
// compacted, and which lacks the other one.
func TestTieredRecoveryFromBackup(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	follows(t, procedures.RestoreBackup)
	c := newTieredCluster(t, "4.3.1")
	c.createPartition(t, replicatedTiered, map[string]string{"cleanup.policy": "compact"}, 11, 12)
	archive := c.backUpController(t)

	setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, replicatedTiered,
		map[string]string{"cleanup.policy": "delete"})
	setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, replicatedTiered, tieredTopicConfigs)
	c.createPartition(t, unreplicatedTiered, tieredTopicConfigs, 11)
	c.produceToRemote(t, 1000, replicatedTiered, unreplicatedTiered)

	// After a crash, only __remote_log_metadata shows which topics are tiered.
	c.cutPower()
	c.destroyFirstDisks(t, 1)
	c.destroyMetadataLogs(t, 11, 12)
	c.carryOut(t, c.plan(t, append(c.brokerDirs(11, 12), archive, "--dead", "1", "--as-node", "1")...))

	for _, topic := range []string{replicatedTiered, unreplicatedTiered} {
		setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, topic, tieredTopicConfigs)
	}
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// TestTieredRecoveryWithoutEpochs recovers a partition whose preferred replica has lost its
// leader-epoch-checkpoint.
func TestTieredRecoveryWithoutEpochs(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)

	c.stopNodes(t, 12, 11, 1)
	c.destroyFirstDisks(t, 1)
	c.destroyMetadataLogs(t, 11, 12)
	mustRemoveAll(t, filepath.Join(c.partitionDir(11, replicatedTiered), "leader-epoch-checkpoint"))

	args := append(c.brokerDirs(11, 12), "--without-metadata", "--dead", "1")
	for _, n := range c.sortedNodes() {
		args = append(args, "--config", n.conf)
	}
	plan := c.requestPlan(t, args)
	applied := c.apply(t, plan)
	if !applied.NextSteps.Prohibits(finding.Start(11)) {
		t.Fatalf("broker 11 must not start, but recover apply ended with %v", applied.commandResult)
	}

	// The intact replica leads, so the other one can copy the partition.
	c.startAsPrinted(t, applied)
	mustBeReady(t, c.nodes[1], c.nodes[12])
	check := nodeCommand{Node: 11, Line: applied.commandWith(t, "kraftctl ensure").String()}
	if output, _ := c.sh(t, check); !bytes.Contains(output, []byte("node 11 copies the records from the leader")) {
		t.Fatalf("want the advice to copy the replica from the leader, got:\n%s", output)
	}
	followProcedure(t, c.kafka, risky.RefetchReplica, "preflight", "-c", c.nodes[11].conf)

	c.finish(t, plan, plan.run(t, plan.resumeArgs(c.sortedNodes()...)))
	for _, topic := range []string{replicatedTiered, unreplicatedTiered} {
		setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, topic, tieredTopicConfigs)
	}
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
}

// TestTieredSettingLost replaces the controller's metadata log with a copy from before two topics
// were tiered, without a recovery.
func TestTieredSettingLost(t *testing.T) {
	t.Parallel()
	requireFullSuite(t)
	layouts := map[string]map[int]string{
		"dedicated": {1: "controller", 11: "broker", 12: "broker"},
		"combined":  {11: combinedRoles, 12: "broker"},
	}
	for name, roles := range layouts {
		t.Run(name, func(t *testing.T) {
			beginParallel(t)
			newTieredClusterOf(t, "4.3.1", roles).loseTieringSetting(t)
		})
	}
}

func (c *tieredCluster) loseTieringSetting(t *testing.T) {
	t.Helper()
	topics := []string{replicatedTiered, unreplicatedTiered}
	c.createPartition(t, replicatedTiered, nil, 11, 12)
	c.createPartition(t, unreplicatedTiered, nil, 11)
	enableTiering := func() {
		for _, topic := range topics {
			setConfigs(t, c.client(t), kmsg.ConfigResourceTypeTopic, topic, tieredTopicConfigs)
		}
	}

	controller := c.controllers()[0]
	metadataLog := filepath.Join(controller.logDir, metalog.PartitionDir)
	snapshot := filepath.Join(c.dir, "snapshot")
	mustCopyDir(t, metadataLog, snapshot)
	enableTiering()
	c.produceToRemote(t, 1000, topics...)

	c.stopNodes(t, 12, 11, controller.id)
	c.destroyMetadataLogs(t, controller.id, 11, 12)
	mustCopyDir(t, snapshot, metadataLog)
	if !controller.isBroker() {
		c.startNodes(t, controller)
		c.run(t, nodeCommand{Node: controller.id, Line: "kraftctl ready -c " + controller.conf})
	}

	// The fix is withheld until the restored controller has fenced broker 12.
	follows(t, risky.RestoreTieringSetting)
	fix := waitForProcedure(t, c.kafka, risky.RestoreTieringSetting, "ensure", "-t", "auto", "-c", c.nodes[11].conf)
	c.mustRefuseStart(t, 11, "tiered-setting-lost")
	if controller.isBroker() {
		c.startControllerRoleOnly(t, controller)
	}
	operator{kafka: c.kafka}.follow(t, fix.Options)
	if controller.isBroker() {
		c.stopNodes(t, controller.id)
		c.ensureAndStart(t, controller.id)
	}

	// The other brokers have also lost their metadata logs, which is a second reason to refuse them.
	brokers := sliceutil.Reject([]int{11, 12}, func(id int) bool { return id == controller.id })
	for _, id := range brokers {
		fix := waitForProcedure(t, c.kafka, risky.CopyLeaderMetadataLog, "ensure", "-t", "auto", "-c", c.nodes[id].conf)
		rejoinOperator(t, controller).follow(t, fix.Options)
	}
	c.ensureAndStart(t, brokers...)
	enableTiering()
	c.mustKeepTieredRecords(t, topics...)
}

// startControllerRoleOnly starts a combined node without its broker role, as the runbook describes.
func (c *tieredCluster) startControllerRoleOnly(t *testing.T, n *node) {
	t.Helper()
	script := strings.NewReplacer(
		"server.properties", n.conf,
		"controller-only.properties", filepath.Join(n.dir, "controller-only.properties"),
		"HOST:9093", n.controllerAddress(),
	).Replace(runbookScripts(t, "tiered-topics.md", "## Restore the topic's setting")[0])
	c.run(t, nodeCommand{Node: n.id, Line: script})
}

// backUpController returns the path of a new backup of controller 1.
func (c *tieredCluster) backUpController(t *testing.T) string {
	t.Helper()
	archive := filepath.Join(c.dir, "backup.tar.zst")
	c.run(t, nodeCommand{Node: 1, Line: "kraftctl backup " + c.nodes[1].logDir + " --out " + archive})
	return archive
}

func (c *tieredCluster) ensureCommand(id int) string {
	return "kraftctl ensure --kafka-version 4.3 -t auto -c " + c.nodes[id].conf
}

// ensureAndStart starts brokers, each after ensure has allowed it.
func (c *tieredCluster) ensureAndStart(t *testing.T, ids ...int) {
	t.Helper()
	var nodes []*node
	for _, id := range ids {
		if output, code := c.sh(t, nodeCommand{Node: id, Line: c.ensureCommand(id)}); code != exitOK {
			t.Fatalf("ensure on broker %d: exit %d, want %d:\n%s", id, code, exitOK, output)
		}
		nodes = append(nodes, c.nodes[id])
	}
	c.startNodes(t, nodes...)
}

// mustRefuseStart checks that ensure refuses a broker because of a rule, and returns its output.
func (c *tieredCluster) mustRefuseStart(t *testing.T, id int, rule string) []byte {
	t.Helper()
	output, code := c.sh(t, nodeCommand{Node: id, Line: c.ensureCommand(id)})
	if code != exitRefused || !strings.Contains(string(output), "["+rule+"]") {
		t.Fatalf("ensure on broker %d: exit %d, want exit %d and the rule %s:\n%s", id, code, exitRefused, rule, output)
	}
	return output
}
