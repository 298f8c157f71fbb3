//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// recordCount is the number of records that a diskLossCluster must not lose.
const recordCount = 20

// diskLossCluster is a cluster in which broker 13 loses a disk.
type diskLossCluster struct {
	lostDir    string // the deleted log directory
	kafka      *kafkaRelease
	controller *node
	others     []*node // brokers 11 and 12
	doomed     *node   // broker 13
	clusterID  string
}

// diskLossHosts are the JVMs in which the nodes of a diskLossCluster start. The two may be
// the same.
type diskLossHosts struct {
	surviving *jvmHost // the controller and brokers 11 and 12
	doomed    *jvmHost // broker 13
}

// newDiskLossCluster starts a controller and brokers 11, 12 and 13, and writes recordCount
// records to a topic that all brokers replicate. disks is the number of log directories of
// broker 13, which must be 1 or 2.
func newDiskLossCluster(t *testing.T, version string, disks int, hosts diskLossHosts) *diskLossCluster {
	t.Helper()
	k := fetchKafka(t, version)
	c := &diskLossCluster{
		kafka:      k,
		controller: newNode(t, k, 1, "controller"),
		doomed:     newNode(t, k, 13, "broker"),
		others:     []*node{newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")},
	}
	brokers := append([]*node{c.doomed}, c.others...)
	nodes := append([]*node{c.controller}, brokers...)
	allowAging(nodes...)
	staticQuorum(t, nodes...)
	if disks == 2 {
		c.doomed.set("log.dirs", c.doomed.logDir+","+c.doomed.logDir+"2")
	}
	for _, n := range nodes {
		n.writeConf(t)
		n.format(t)
	}

	hosts.surviving.start(t, c.controller)
	waitForLeader(t, hosts.surviving)
	hosts.surviving.start(t, c.others...)
	hosts.doomed.start(t, c.doomed)
	for _, n := range brokers {
		waitForBroker(t, n)
	}

	client := connect(t, c.doomed.address())
	forceSnapshot(t, client, nodes...)
	createAssignedTopic(t, client, "precious", map[string]string{"min.insync.replicas": "1"}, []int32{13, 11, 12})
	mustBeNewerThanSnapshots(t, client, "precious", nodes...)
	waitForReplicas(t, client)
	for i := range recordCount {
		produce(t, client, "precious", fmt.Sprint(i))
	}
	c.clusterID = c.doomed.metaProperty(t, "cluster.id")
	return c
}

// loseDisk deletes broker 13's log directory that holds the topic.
func (c *diskLossCluster) loseDisk(t *testing.T) {
	t.Helper()
	c.lostDir = c.doomed.logDir
	if !exists(filepath.Join(c.lostDir, "precious-0")) {
		c.lostDir += "2"
	}
	mustRemoveAll(t, c.lostDir)
}

// startOthers starts brokers 11 and 12 in h and waits for them.
func (c *diskLossCluster) startOthers(t *testing.T, h *jvmHost) {
	t.Helper()
	h.start(t, c.others...)
	for _, n := range c.others {
		waitForBroker(t, n)
	}
}

// ensure runs "kraftctl ensure" for broker 13, with no flag but the cluster ID and the version.
func (c *diskLossCluster) ensure(t *testing.T) commandResult {
	t.Helper()
	return runCommand(t, c.doomed.dir, kraftctl(t), "ensure", "-c", c.doomed.conf, "-t", c.clusterID,
		"--kafka-version", c.kafka.version)
}

// ensureUntil repeats ensure until isDone accepts the result, and returns that result.
func (c *diskLossCluster) ensureUntil(t *testing.T, description string, isDone func(commandResult) bool) commandResult {
	t.Helper()
	var got commandResult
	eventually(t, description, func() error {
		got = c.ensure(t)
		if !isDone(got) {
			return errors.New(got.stderr)
		}
		return nil
	})
	return got
}

// runPrintedElection runs the leader election command that a refusal of ensure printed,
// and verifies that ensure then succeeds.
func (c *diskLossCluster) runPrintedElection(t *testing.T, got commandResult) {
	t.Helper()
	if got.code != exitRefused {
		t.Fatalf("ensure must refuse and print an election command, got %v", got)
	}
	c.mustNotBeFormatted(t)
	followProcedure(t, c.kafka, risky.ElectUncleanLeader, "ensure", "-c", c.doomed.conf, "-t", c.clusterID)
	c.ensure(t).mustSucceed(t, "ensure, when another replica leads")
}

// mustRefuseFormat checks that format refuses the new disk of the last in-sync replica, but only for
// this cluster.
func (c *diskLossCluster) mustRefuseFormat(t *testing.T) {
	t.Helper()
	var flags []string
	if strings.Contains(c.doomed.property("log.dirs"), ",") {
		flags = []string{"--ignore-formatted"}
	}
	for _, args := range [][]string{append(flags, "--dry-run"), flags} {
		got := formatWithKraftctl(t, c.doomed, args...)
		if got.code != exitRefused || !strings.Contains(got.stderr, "[last-replica-lost]") {
			t.Fatalf("format %q must refuse the last replica, got %v", args, got)
		}
		c.mustNotBeFormatted(t)
	}

	formatWithKraftctl(t, c.doomed, "-t", "6T7tzqz1TfqDwRgDFjJ3rA", "--set", "log.dirs="+c.lostDir, "--dry-run").
		mustSucceed(t, "format for another cluster")
}

// mustNotBeFormatted checks that kraftctl has not recreated the lost log directory.
func (c *diskLossCluster) mustNotBeFormatted(t *testing.T) {
	t.Helper()
	if exists(c.lostDir) {
		t.Fatalf("kraftctl created %s, although the broker must not start yet", c.lostDir)
	}
}

// mustHaveAllRecords starts broker 13 on its new disk and verifies that all records are
// intact.
func (c *diskLossCluster) mustHaveAllRecords(t *testing.T) {
	t.Helper()
	newHost(t, c.kafka).start(t, c.doomed)
	waitForBroker(t, c.doomed)
	client := connect(t, c.doomed.address(), kgo.ConsumeTopics("precious"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	waitForReplicas(t, client)

	ctx := requestContext(t)
	for i := 0; i < recordCount; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("LOST: record %d: %v", i, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) != fmt.Sprint(i) {
				t.Errorf("record %d is %q, want its index", i, r.Value)
			}
			i++
		})
	}
}

// TestEmptyDisk verifies that doctor, ensure and format protect a partition whose last in-sync
// replica has lost its disk. Kafka would elect the new, empty replica, and the other
// replicas would delete their records.
func TestEmptyDisk(t *testing.T) {
	t.Parallel()

	// The controllers of Kafka 3.6 do not report their cluster ID.
	diskCountByVersion := map[string]int{newestVersion: 1, "4.3.1": 1, "3.9.2": 2, "3.6.2": 1}
	for version, disks := range diskCountByVersion {
		t.Run(version, func(t *testing.T) {
			if version != "3.9.2" {
				requireFullSuite(t)
			}
			beginParallel(t)
			survivingHost := newHost(t, fetchKafka(t, version))
			doomedHost := newHost(t, fetchKafka(t, version))
			c := newDiskLossCluster(t, version, disks, diskLossHosts{surviving: survivingHost, doomed: doomedHost})

			// Make broker 13 the last in-sync replica before it fails.
			survivingHost.send(t, "stop 11")
			survivingHost.send(t, "stop 12")
			produce(t, connect(t, c.doomed.address()), "precious", "only on 13")
			doomedHost.proc.kill()
			c.loseDisk(t)
			c.startOthers(t, survivingHost)

			got := runCommand(t, c.doomed.dir, kraftctl(t), "doctor", c.doomed.conf)
			if first, _, _ := strings.Cut(got.stdout, "\n"); !strings.HasSuffix(first, "[last-replica-lost]") {
				t.Errorf("the first finding of doctor is not last-replica-lost:\n%s", got.stdout)
			}
			c.mustRefuseFormat(t)
			c.runPrintedElection(t, c.ensure(t))
			c.mustHaveAllRecords(t)
		})
	}
}

// TestEmptyDiskAfterOutage stops all nodes at once and deletes one disk. The broker
// without a disk has no log to recover, so it returns first, while the controller still
// has it in the ISR. On Kafka 3.9.2 that erased every partition, even though all replicas
// had been in sync.
func TestEmptyDiskAfterOutage(t *testing.T) {
	beginParallel(t)
	sharedHost := newHost(t, fetchKafka(t, "3.9.2"))
	c := newDiskLossCluster(t, "3.9.2", 1, diskLossHosts{surviving: sharedHost, doomed: sharedHost})
	sharedHost.proc.kill()
	c.loseDisk(t)

	// Without a controller, ensure cannot tell whether the start is safe.
	if got := c.ensure(t); got.code != exitProblem {
		t.Fatalf("ensure without a cluster: want exit code %d, got %v", exitProblem, got)
	}
	c.mustNotBeFormatted(t)

	restartedHost := newHost(t, c.kafka)
	restartedHost.start(t, c.controller)
	c.mustAskForOtherBrokers(t)
	c.mustNotBeFormatted(t)

	c.startOthers(t, restartedHost)
	got := c.ensureUntil(t, "the controller fences broker 13", func(result commandResult) bool {
		return result.code != exitProblem
	})
	if wasLastInSync := got.code != exitOK; wasLastInSync {
		c.runPrintedElection(t, got)
	}
	c.mustHaveAllRecords(t)
}

// mustAskForOtherBrokers checks that ensure asks for brokers 11 and 12 to be started, as soon
// as it reaches the controller. The restarted controller still has broker 13 in the ISR.
// ensure waits if the broker is not fenced yet, and refuses if it was fenced last.
func (c *diskLossCluster) mustAskForOtherBrokers(t *testing.T) {
	t.Helper()
	got := c.ensureUntil(t, "ensure gets the metadata from the controller", func(result commandResult) bool {
		return !strings.Contains(result.stderr, "[empty-disk]")
	})
	t.Logf("ensure: exit %d\n%s", got.code, got.stderr)

	waits := got.code == exitProblem && strings.Contains(got.stderr, "Make sure that brokers 11 and 12 are running")
	refuses := got.code == exitRefused && strings.Contains(got.stderr, "First start brokers 11 and 12")
	if !waits && !refuses {
		t.Fatalf("ensure must ask for brokers 11 and 12 to be started, got %v", got)
	}
}
