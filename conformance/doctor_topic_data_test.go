//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// These tests follow the risky fixes for a broker's files and for lost brokers. Their cluster has
// tiered and ordinary topics, each with one replica and with two.

// singleTopic is an ordinary topic whose only replica is on broker 11.
const singleTopic = "single"

// runbookScripts returns the shell scripts that follow a heading on a page in docs/runbooks.
func runbookScripts(t *testing.T, page, heading string) []string {
	t.Helper()
	_, section, found := strings.Cut(mustReadFile(t, filepath.Join("..", "docs", "runbooks", page)), heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}

	var scripts []string
	for _, block := range strings.Split(section, "```sh\n")[1:] {
		script, _, _ := strings.Cut(block, "```")
		scripts = append(scripts, script)
	}
	return scripts
}

func mustCopyDir(t *testing.T, from, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// printedFixes runs kraftctl and returns the fixes of its findings.
func printedFixes(t *testing.T, k *kafkaRelease, args ...string) []finding.Fix {
	t.Helper()
	args = slices.Concat(args, []string{"--kafka-version", k.version, "--output", "json"})
	got := runCommand(t, t.TempDir(), kraftctl(t), args...)

	var report struct{ Findings []finding.Fix }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of kraftctl %v: %v\n%v", args, err, got)
	}
	return report.Findings
}

// waitForProcedure waits until kraftctl recommends a procedure, and returns that fix.
func waitForProcedure(t *testing.T, k *kafkaRelease, procedure *risky.Procedure, args ...string) finding.Fix {
	t.Helper()
	var fix finding.Fix
	eventually(t, "kraftctl recommends "+procedure.Name, func() error {
		fixes := printedFixes(t, k, args...)
		i := slices.IndexFunc(fixes, func(f finding.Fix) bool { return slices.Contains(f.Procedures, procedure.Name) })
		if i < 0 {
			time.Sleep(time.Second)
			return fmt.Errorf("the fixes are %q", fixes)
		}
		fix = fixes[i]
		return nil
	})

	t.Log("fix:", fix)
	return fix
}

// followProcedure waits until kraftctl recommends a procedure, runs the commands in that fix, and
// returns its text. It fails if the fix has no commands.
func followProcedure(t *testing.T, k *kafkaRelease, procedure *risky.Procedure, args ...string) string {
	t.Helper()
	fix := waitForProcedure(t, k, procedure, args...)
	operator{kafka: k}.follow(t, fix.Options)
	return fix.Text
}

// waitOnBroker11 is like followOnBroker11 for a fix without commands, which the caller follows.
func (c *tieredCluster) waitOnBroker11(t *testing.T, procedure *risky.Procedure) {
	t.Helper()
	if fix := waitForProcedure(t, c.kafka, procedure, "doctor", c.nodes[11].conf); len(fix.Commands()) > 0 {
		t.Fatalf("the test does not run the commands of the fix for %s: %s", procedure.Name, fix)
	}
}

// followOnBroker11 is followProcedure for doctor on the configuration file of broker 11.
func (c *tieredCluster) followOnBroker11(t *testing.T, procedure *risky.Procedure) string {
	t.Helper()
	return followProcedure(t, c.kafka, procedure, "doctor", c.nodes[11].conf)
}

// TestLogDirectoryFixes repairs the files of broker 11. The other broker is stopped first, so that
// broker 11 becomes the leader with whatever the repair has left.
func TestLogDirectoryFixes(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)
	c.createPartition(t, singleTopic, nil, 11)
	c.produce(t, singleTopic, 100)

	steps := []func(*testing.T){c.repairFiles, c.recreateMetaProperties, c.setDuplicatesAside, c.ignoreLeftovers}
	for _, step := range steps {
		step(t)
		c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
	}
}

// repairFiles damages one file after the other, and then starts the brokers.
func (c *tieredCluster) repairFiles(t *testing.T) {
	const lostTopic = "lost"
	c.createPartition(t, lostTopic, nil, 11)
	c.produce(t, lostTopic, 10)
	c.stopNodes(t, 12, 11)
	logDir := c.nodes[11].logDir

	follows(t, risky.WriteTopicID)
	damages := []func(file string){
		func(file string) { mustWriteFile(t, file, "", 0o644) },
		func(file string) { mustWriteFile(t, file, "garbage", 0o644) },
		func(file string) { mustRemoveAll(t, file) },
	}
	for _, damage := range damages {
		for _, topic := range []string{singleTopic, ordinaryTopic, unreplicatedTiered} {
			damage(filepath.Join(c.partitionDir(11, topic), "partition.metadata"))
		}
		c.followOnBroker11(t, risky.WriteTopicID)
	}

	follows(t, risky.RenameForeignFile, risky.MoveForeignDirectory)
	mustWriteFile(t, filepath.Join(c.partitionDir(11, singleTopic), "5.log"), "notes", 0o644)
	c.followOnBroker11(t, risky.RenameForeignFile)
	mustCopyDir(t, c.partitionDir(11, singleTopic), filepath.Join(logDir, "copy"))
	c.waitOnBroker11(t, risky.MoveForeignDirectory)
	runInLogDir(t, c.nodes[11], "mv copy ..")

	follows(t, risky.StartWithoutOnlyReplica)
	mustRemoveAll(t, c.partitionDir(11, lostTopic))
	c.waitOnBroker11(t, risky.StartWithoutOnlyReplica)
	c.written[lostTopic][0] = nil

	follows(t, risky.RenameCorruptCheckpoint)
	for _, file := range []string{
		ordinaryTopic + "-0/leader-epoch-checkpoint", singleTopic + "-0/leader-epoch-checkpoint",
		"replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint",
	} {
		mustWriteFile(t, filepath.Join(logDir, file), "\x00\x00\x00\x00", 0o644)
	}
	c.followOnBroker11(t, risky.RenameCorruptCheckpoint)

	c.ensureAndStart(t, 11, 12)
	c.produce(t, lostTopic, 10)
	c.produce(t, ordinaryTopic, 10)
	c.mustBeLedByPreferredReplica(t, ordinaryTopic)
}

// recreateMetaProperties corrupts the identity of the disk that has the only replica of a tiered
// partition. If Kafka took the disk for a new one, it would delete the remote segments.
func (c *tieredCluster) recreateMetaProperties(t *testing.T) {
	c.stopNodes(t, 12, 11)
	mustWriteFile(t, filepath.Join(c.nodes[11].logDir, "meta.properties"), "version=1\nnode.id=x\n", 0o644)

	follows(t, risky.RecreateMetaProperties)
	c.followOnBroker11(t, risky.RecreateMetaProperties)
	c.ensureAndStart(t, 11, 12)
}

// setDuplicatesAside gives broker 11 a second disk with outdated copies of its partitions. The
// outdated copy of the tiered partition is the larger one.
func (c *tieredCluster) setDuplicatesAside(t *testing.T) {
	broker := c.nodes[11]
	topics := []string{singleTopic, unreplicatedTiered}
	saved := t.TempDir()
	for _, topic := range topics {
		c.produce(t, topic, 100)
	}
	c.stopNodes(t, 11)
	for _, topic := range topics {
		mustCopyDir(t, c.partitionDir(11, topic), filepath.Join(saved, topic+"-0"))
	}

	c.ensureAndStart(t, 11)
	c.produce(t, singleTopic, 10)
	c.produceToRemote(t, 10, unreplicatedTiered)
	c.stopNodes(t, 12, 11)

	// The outdated copies come first, so the order of log.dirs does not give the answer away.
	broker.set("log.dirs", secondDisk(broker)+","+broker.logDir)
	broker.set("metadata.log.dir", broker.logDir)
	broker.writeConf(t)
	c.run(t, nodeCommand{Node: 11, Line: c.ensureCommand(11)})
	mustCopyDir(t, saved, secondDisk(broker))

	follows(t, risky.SetDuplicateReplicaAside)
	c.followOnBroker11(t, risky.SetDuplicateReplicaAside)
	c.ensureAndStart(t, 11, 12)
}

// ignoreLeftovers stops broker 11 while it deletes one replica and moves another to its second disk.
func (c *tieredCluster) ignoreLeftovers(t *testing.T) {
	const throttle = "replica.alter.log.dirs.io.max.bytes.per.second"
	broker := c.nodes[11]
	admin := c.admin(t)
	waitForLeftovers := func(want int) {
		eventually(t, fmt.Sprintf("broker 11 has %d leftover directories", want), func() error {
			found := globFiles(t, broker.dir, "data*/*-future")
			found = append(found, globFiles(t, broker.dir, "data*/*-delete")...)
			if len(found) != want {
				return fmt.Errorf("found %v", found)
			}
			return nil
		})
	}

	// The first fetch of a move is not throttled, so the replica must be larger than one fetch.
	c.produce(t, singleTopic, 200_000)
	setConfigs(t, c.client(t), kmsg.ConfigResourceTypeBroker, "11", map[string]string{throttle: "1"})
	var move kadm.AlterReplicaLogDirsReq
	move.Add(secondDisk(broker), kadm.TopicsSet{singleTopic: {0: {}}})
	_, moveErr := admin.AlterBrokerReplicaLogDirs(requestContext(t), 11, move)
	_, deleteErr := admin.DeleteTopic(requestContext(t), ordinaryTopic)
	if err := errors.Join(moveErr, deleteErr); err != nil {
		t.Fatal(err)
	}
	delete(c.written, ordinaryTopic)
	waitForLeftovers(2)
	c.stopNodes(t, 11)
	waitForLeftovers(2)

	follows(t, risky.IgnoreLeftoverReplicas)
	c.waitOnBroker11(t, risky.IgnoreLeftoverReplicas)
	broker.set("log.segment.delete.delay.ms", "1000")
	broker.writeConf(t)
	c.ensureAndStart(t, 11)
	setConfigs(t, c.client(t), kmsg.ConfigResourceTypeBroker, "11", map[string]string{throttle: "100000000"})
	waitForLeftovers(0)
}

// TestTopicIDsOfTwoTopics repairs all partitions of two topics with one command: first after their
// partition.metadata files were deleted, and then after they were all given the ID of one topic.
func TestTopicIDsOfTwoTopics(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)

	topics := []string{"orders", "young"}
	client := connect(t, n.address(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	assignments := [][]int32{{1}, {1}, {1}}
	for _, topic := range topics {
		createAssignedTopic(t, client, topic, nil, assignments...)
		for i := range recordCount {
			produceIndex(t, client, topic, len(assignments), i)
		}
	}

	ordersID := mustReadFile(t, filepath.Join(n.logDir, "orders-0", "partition.metadata"))
	damages := []func(file string){
		func(file string) { mustRemoveAll(t, file) },
		func(file string) { mustWriteFile(t, file, ordersID, 0o644) },
	}
	follows(t, risky.WriteTopicID)
	for _, damage := range damages {
		n.stop(t)
		for _, file := range globFiles(t, n.logDir, "[oy]*/partition.metadata") {
			damage(file)
		}
		followProcedure(t, n.kafka, risky.WriteTopicID, "preflight", n.conf)
		startAll(t, n)
		for _, topic := range topics {
			mustReadIndexes(t, n.address(), topic, len(assignments), recordCount)
		}
	}
}

// TestDuplicateReplicaOnOldKafka sets a replica aside on the last version that fails to start if a
// directory is named *-stray.
func TestDuplicateReplicaOnOldKafka(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "3.6.0"), 1, combinedRoles)
	n.set("log.dirs", n.logDir+","+secondDisk(n))
	allowAging(n)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	forceSnapshot(t, client, n)
	createTopic(t, client, singleTopic, 1)
	mustBeNewerThanSnapshots(t, client, singleTopic, n)
	produce(t, client, singleTopic, "kept")
	n.stop(t)

	original := filepath.Join(n.logDir, singleTopic+"-0")
	duplicate := filepath.Join(secondDisk(n), singleTopic+"-0")
	if !exists(original) {
		original, duplicate = duplicate, original
	}
	mustCopyDir(t, original, duplicate)

	follows(t, risky.SetDuplicateReplicaAside)
	followProcedure(t, n.kafka, risky.SetDuplicateReplicaAside, "preflight", n.conf)
	startAll(t, n)
	mustHaveVoters(t, n.address(), 1)
	if got := consume(t, n.address(), singleTopic); got != "kept" {
		t.Errorf("consumed %q, want kept", got)
	}
}

// TestLostBrokerFixes replaces the disk of broker 12, and then follows doctor step by step to
// remove broker 11, which is lost with the last in-sync replica of every partition.
func TestLostBrokerFixes(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)
	const movingTopic = "moving"
	c.createPartition(t, singleTopic, nil, 11)
	c.createPartition(t, movingTopic, nil, 12)
	c.produce(t, singleTopic, 100)
	c.produce(t, movingTopic, 100)

	// Broker 12 misses the last records of the replicated topics, and these are lost.
	c.mustBeLedByPreferredReplica(t, ordinaryTopic)
	c.stopNodes(t, 12)
	for _, topic := range []string{ordinaryTopic, replicatedTiered} {
		replicated := len(c.written[topic][0])
		c.produce(t, topic, 10)
		c.written[topic][0] = c.written[topic][0][:replicated]
	}
	c.stopNodes(t, 11)
	c.ensureAndStart(t, 12)
	reassignPartition(t, c.client(t), movingTopic, 0, 11)

	// The controller's disk does not show whether its metadata is current.
	for _, fix := range printedFixes(t, c.kafka, "doctor", c.nodes[1].logDir) {
		if len(fix.Procedures) > 0 {
			t.Errorf("doctor on a directory recommends %v: %s", fix.Procedures, fix)
		}
	}

	doctor := []string{"doctor", controllersURL(c.nodes[1])}
	follows(t, risky.RestartPartitionEmpty, risky.CancelReassignment, risky.ElectUncleanLeader)
	fix := followProcedure(t, c.kafka, risky.RestartPartitionEmpty, doctor...)
	if want := "Do not elect a leader for " + unreplicatedTiered + "-0"; !strings.Contains(fix, want) {
		t.Errorf("the fix lacks the warning %q: %s", want, fix)
	}
	c.written[singleTopic][0] = nil
	followProcedure(t, c.kafka, risky.CancelReassignment, doctor...)
	followProcedure(t, c.kafka, risky.ElectUncleanLeader, doctor...)
	for _, topic := range []string{singleTopic, movingTopic, ordinaryTopic, replicatedTiered} {
		c.produce(t, topic, 10)
	}

	c.disregardTieredWarning(t)
	c.moveAllPartitionsTo(t, 12)
	follows(t, risky.UnregisterBroker)
	followProcedure(t, c.kafka, risky.UnregisterBroker, doctor...)

	delete(c.nodes, 11)
	c.stopNodes(t, 12)
	c.ensureAndStart(t, 12)
	c.mustKeepTieredRecords(t, replicatedTiered)
}

// disregardTieredWarning checks that the fixes have kept the remote segments of the partition whose
// only replica is lost, and that the election of which doctor warns really deletes them.
func (c *tieredCluster) disregardTieredWarning(t *testing.T) {
	t.Helper()
	if got, want := c.countRemoteRecords(t, unreplicatedTiered), len(c.written[unreplicatedTiered][0]); got != want {
		t.Fatalf("LOST: remote storage has %d records of %s, want %d", got, unreplicatedTiered, want)
	}

	reassignPartition(t, c.client(t), unreplicatedTiered, 0, 12)
	partitions := kadm.TopicsSet{unreplicatedTiered: {0: {}}}
	if _, err := c.admin(t).ElectLeaders(requestContext(t), kadm.ElectLiveReplica, partitions); err != nil {
		t.Fatal(err)
	}
	eventually(t, "Kafka deletes the remote segments, as doctor warns", func() error {
		if segments := c.remoteSegments(t, unreplicatedTiered); len(segments) > 0 {
			return fmt.Errorf("%d segments are left", len(segments))
		}
		return nil
	})
	c.written[unreplicatedTiered][0] = nil
}

// moveAllPartitionsTo reassigns every partition to one broker.
func (c *tieredCluster) moveAllPartitionsTo(t *testing.T, broker int32) {
	t.Helper()
	client := c.client(t)
	topics, err := kadm.NewClient(client).ListTopicsWithInternal(requestContext(t))
	if err != nil {
		t.Fatal(err)
	}
	topics.EachPartition(func(p kadm.PartitionDetail) { reassignPartition(t, client, p.Topic, p.Partition, broker) })
}

// TestReplaceBrokerDisk follows docs/runbooks/lost-disk.md for a broker with replicas of a tiered
// and an ordinary topic. The broker then serves all records alone.
func TestReplaceBrokerDisk(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newFilledTieredCluster(t)
	c.stopNodes(t, 12, 11)
	c.destroyFirstDisks(t, 12)

	follows(t, procedures.ReplaceBrokerDisk)
	format := strings.NewReplacer("server.properties", c.nodes[12].conf, "CLUSTER_ID", clusterID).
		Replace(runbookScripts(t, "lost-disk.md", "## Replace the disk")[0])
	c.ensureAndStart(t, 11)
	c.run(t, nodeCommand{Node: 12, Line: "KRAFTCTL_KAFKA_VERSION=4.3 " + format})
	c.startNodes(t, c.nodes[12])
	c.mustKeepTieredRecords(t, replicatedTiered, unreplicatedTiered)
	waitForReplicas(t, c.client(t))

	c.stopNodes(t, 11)
	for _, topic := range []string{replicatedTiered, ordinaryTopic} {
		mustRead(t, c.client(t, kgo.ConsumeTopics(topic)), "topic "+topic, c.written[topic])
	}
}
