//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file makes the sources of a node's identity disagree, and follows the fixes.

// TestBrokerIdentities gives a broker a wrong cluster ID, an old disk, and one disk too few.
func TestBrokerIdentities(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	l := newMetadataLab(t, newNode(t, k, 1, "controller"), newNode(t, k, 12, "broker"), newNode(t, k, 11, "broker"))
	staticQuorum(t, l.nodes...)
	for _, n := range l.nodes {
		n.format(t)
	}
	l.runInOrder(t, "wrong cluster ID", l.formatWithRightClusterID)
	l.runInOrder(t, "restored disk", l.restoreLastReplica)
	l.runInOrder(t, "missing directory", l.returnMissingDirectory)
}

// TestBrokerWithOnlyPartitions deletes meta.properties and the metadata log of the broker with a partition's
// only replica. With a new directory ID, Kafka 3.9 would leave that partition without a leader.
func TestBrokerWithOnlyPartitions(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "3.9.2")
	l := newMetadataLab(t, newNode(t, k, 1, "controller"), newNode(t, k, 11, "broker"))
	staticQuorum(t, l.nodes...)
	for _, n := range l.nodes {
		n.format(t)
	}
	l.start(t, l.nodes...)
	n := l.broker
	waitForBroker(t, n)
	createAssignedTopic(t, connect(t, n.address()), "single", nil, []int32{11})
	produceRange(t, n, "single", 0, 20)

	l.stop(t, n)
	mustRemoveAll(t, filepath.Join(n.logDir, "meta.properties"))
	mustRemoveAll(t, filepath.Join(n.logDir, metalog.PartitionDir))
	follows(t, risky.RecreateMetaProperties)
	fix := awaitProcedure(t, risky.RecreateMetaProperties, "preflight", n)
	operator{kafka: k, placeholders: map[string]string{"CLUSTER_ID": clusterID}}.follow(t, fix.FixOptions)

	l.start(t, n)
	waitForBroker(t, n)
	mustHaveRecordCount(t, n, "single", 20)
}

// TestClonedBroker turns a copy of a running broker's disks into a second broker.
func TestClonedBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	controller := newNode(t, k, 1, "controller")
	original := newNode(t, k, 11, "broker")
	clone := newNode(t, k, 12, "broker")
	for _, n := range []*node{clone, original} {
		n.set("log.dirs", n.logDir+","+filepath.Join(n.dir, "second"))
	}
	l := newMetadataLab(t, controller, clone, original)
	staticQuorum(t, l.nodes...)
	controller.format(t)
	original.format(t)
	l.start(t, controller, original)
	waitForBroker(t, original)
	client := connect(t, original.address())
	createAssignedTopic(t, client, "orders", nil, []int32{11})
	produceRange(t, original, "orders", 0, 20)

	l.stop(t, original)
	mustCopyDir(t, original.logDir, clone.logDir)
	mustCopyDir(t, filepath.Join(original.dir, "second"), filepath.Join(clone.dir, "second"))
	l.start(t, original)
	waitForBroker(t, original)

	follows(t, risky.SetClonedDataAside)
	fix := awaitProcedure(t, risky.SetClonedDataAside, "preflight", clone)
	operator{kafka: k, cases: []string{"is a clone"}}.follow(t, fix.FixOptions)
	if !exists(filepath.Join(clone.logDir+".cloned", "meta.properties")) {
		t.Errorf("the fix has not kept the copied files in %s.cloned", clone.logDir)
	}

	l.start(t, clone)
	waitForBroker(t, clone)
	reassignPartition(t, client, "orders", 0, 11, 12)
	eventually(t, "the clone is in sync", func() error {
		topics, err := kadm.NewClient(connect(t, clone.address())).ListTopics(requestContext(t), "orders")
		if isr := topics["orders"].Partitions[0].ISR; !slices.Contains(isr, 12) {
			return errors.Join(fmt.Errorf("the ISR is %v", isr), err)
		}
		return nil
	})
	mustHaveRecordCount(t, original, "orders", 20)
	l.stop(t, original)
	mustHaveRecordCount(t, clone, "orders", 20)
}

// TestClusterIDWithCarriageReturn adds a broker to a cluster whose ID kraftctl refuses for a new cluster.
func TestClusterIDWithCarriageReturn(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	staticQuorum(t, controller, broker)
	controller.format(t)
	controller.replaceInFile(t, "data/meta.properties", clusterID, clusterID+`\r`)
	broker.writeConf(t)

	if got := broker.ensure(t, "-t", clusterID+"\r"); got.code != 2 || !strings.Contains(got.stderr, "U+000D") {
		t.Fatalf("ensure without a running controller: want exit code 2 and the character, got %v", got)
	}

	controller.start(t)
	eventually(t, "ensure accepts the ID of the running cluster", func() error {
		if got := broker.ensure(t, "-t", clusterID+"\r"); got.code != 0 {
			return fmt.Errorf("%v", got)
		}
		return nil
	})
	startAll(t, broker)
}

func (l *metadataLab) formatWithRightClusterID(t *testing.T) {
	n := l.nodes[1]
	n.replaceInFile(t, "data/meta.properties", clusterID, "XcZZOzUqS4yHOjhMQB6JLQ")
	l.start(t, l.nodes[0], l.broker)
	waitForBroker(t, l.broker)
	n.start(t)
	eventually(t, "the controller rejects the broker", func() error {
		if !strings.Contains(mustReadFile(t, n.proc.log), "INCONSISTENT_CLUSTER_ID") {
			return fmt.Errorf("no rejection in %s", n.proc.log)
		}
		return nil
	})
	n.proc.kill()

	follows(t, risky.FormatAgain)
	awaitProcedure(t, risky.FormatAgain, "preflight", n)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.FormatAgain, "doctor", n).FixOptions)
	l.start(t, n)
	l.checkAndWrite(t)
}

// restoreLastReplica restores the last in-sync replica to a time when it had 20 of 60 records.
func (l *metadataLab) restoreLastReplica(t *testing.T) {
	n := l.nodes[1]
	client := connect(t, l.broker.address())
	createAssignedTopic(t, client, "orders", nil, []int32{11, 12})
	produceRange(t, l.broker, "orders", 0, 20)
	l.stop(t, n)
	snapshot := t.TempDir()
	mustCopyDir(t, n.logDir, snapshot)
	l.start(t, n)
	waitForBroker(t, n)
	waitForReplicas(t, client)
	produceRange(t, l.broker, "orders", 20, 60)

	l.stop(t, n, l.broker) // in reverse order
	mustRemoveAll(t, n.logDir)
	mustCopyDir(t, snapshot, n.logDir)
	l.start(t, l.broker)
	waitForBroker(t, l.broker)

	follows(t, risky.ElectUncleanLeader)
	awaitProcedure(t, risky.ElectUncleanLeader, "preflight", n)
	f := waitForFirstFinding(t, []*node{n}, "disk-outdated: ")
	mustBlock(t, n.ensure(t), exitRefused, "If you have a newer copy of the disk")
	operator{kafka: l.kafka}.follow(t, f.FixOptions)
	n.ensure(t, "--wait", "1m").mustSucceed(t, "ensure after the election")
	l.start(t, n)
	waitForBroker(t, n)
	waitForReplicas(t, client)
	mustHaveRecordCount(t, n, "orders", 60)
}

// returnMissingDirectory starts a broker without the directory of a partition's only replica.
func (l *metadataLab) returnMissingDirectory(t *testing.T) {
	n := l.nodes[1]
	both := n.logDir + "," + filepath.Join(n.dir, "second")
	setDirectories := func(dirs string) {
		n.set("log.dirs", dirs)
		n.writeConf(t)
	}
	l.stop(t, n)
	setDirectories(both)
	n.ensure(t).mustSucceed(t, "ensure")
	l.start(t, n)
	waitForBroker(t, n)

	// Kafka chooses the directory with the fewest partitions.
	createAssignedTopic(t, connect(t, n.address()), "single", nil, []int32{12})
	produceRange(t, n, "single", 0, 20)
	runDoctor(t, l.nodes)
	l.stop(t, n)
	setDirectories(n.logDir)
	l.start(t, n)
	waitForFirstFinding(t, l.nodes, "partition-recreated: broker 12 ")

	l.stop(t, n)
	setDirectories(both)
	follows(t, risky.SetDuplicateReplicaAside)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.SetDuplicateReplicaAside, "preflight", n).FixOptions)
	l.start(t, n)
	waitForBroker(t, n)
	mustHaveRecordCount(t, n, "single", 20)
	waitUntilUnreported(t, l.nodes, "partition-recreated")
}

// TestReplacedVoterWithoutLeader stops a voter before the replacement of another's disk is complete.
func TestReplacedVoterWithoutLeader(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	l := startThreeVoters(t)
	n := l.nodes[2]
	l.stop(t, n)
	mustRemoveAll(t, n.logDir)
	n.format(t, "--no-initial-controllers")
	l.start(t, n)
	waitForFirstFinding(t, l.nodes, "voter-rejoined-with-new-disk: ")

	l.stop(t, l.nodes[0])
	waitForFirstFinding(t, l.nodes, "voter-directory-id-differs: node 3 ")
	waitForFirstFinding(t, []*node{n}, "voter-directory-id-differs: node 3 ")

	l.start(t, l.nodes[0])
	follows(t, risky.AddVoter)
	operator{kafka: l.kafka}.follow(t, waitForFirstFinding(t, []*node{n}, "voter-rejoined-with-new-disk: ").FixOptions)
	l.checkAndWrite(t)
	waitUntilUnreported(t, l.nodes, "voter-directory-id-differs")
}

// TestStartRestoresQuorum verifies that preflight counts a controller that runs without a leader.
func TestStartRestoresQuorum(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	l := startThreeVoters(t)
	l.stop(t, l.nodes[0], l.nodes[1])

	// A voter that is stopping can still elect the last one, which then leads without committing anything.
	eventually(t, "the last controller does not lead", func() error {
		if _, err := queryQuorumHighWatermark(l.nodes[2]); !errors.Is(err, kerr.NotLeaderForPartition) {
			return errors.Join(errors.New("it has not denied that"), err)
		}
		return nil
	})

	preflight := func(n *node) commandResult {
		return runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--kafka-version", l.kafka.version)
	}
	if got := preflight(l.nodes[0]); got.code != exitOK {
		t.Errorf("preflight on a node whose start restores the quorum: want exit code 0, got %v", got)
	}
	if got := preflight(l.nodes[2]); got.code != exitProblem {
		t.Errorf("preflight on the only running node: want exit code 1, got %v", got)
	}
	l.start(t, l.nodes[0], l.nodes[1])
	l.checkAndWrite(t)
}

// TestUnregisteredController makes the voter's address work only after its registration has timed out.
func TestUnregisteredController(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "3.9.2"), 1, "controller")
	l := newMetadataLab(t, n)
	address := loopback(freePort(t))
	n.set("controller.quorum.voters", "1@"+address)
	n.writeConf(t)
	n.format(t)
	l.start(t, n)
	eventually(t, "the registration times out", func() error {
		if !strings.Contains(mustReadFile(t, l.proc.log), "channel manager timed out") {
			return fmt.Errorf("no timeout in %s", l.proc.log)
		}
		return nil
	})
	startPortForwardAt(t, address, n.controllerAddress())

	f := waitForFirstFinding(t, nil, "controller-registration-missing: controller 1 ", controllersURL(n))
	operator{kafka: l.kafka, nodes: l.nodes, start: l.start, stop: l.stop}.follow(t, f.FixOptions)
	mustBeReady(t, n)

	// A cluster is unhealthy until it has a broker.
	broker := newNode(t, n.kafka, 2, "broker")
	broker.set("controller.quorum.voters", n.property("controller.quorum.voters"))
	broker.writeConf(t)
	broker.format(t)
	l.start(t, broker)
	mustBeReady(t, broker)
	waitForFirstFinding(t, nil, noFindings, controllersURL(n))
}

// produceRange writes the numbers from first up to, but not including, end.
func produceRange(t *testing.T, broker *node, topic string, first, end int) {
	t.Helper()
	client := connect(t, broker.address())
	for i := first; i < end; i++ {
		produce(t, client, topic, fmt.Sprint(i))
	}
}

func mustHaveRecordCount(t *testing.T, broker *node, topic string, want int) {
	t.Helper()
	if got := countDistinctRecords(t, []string{broker.address()}, topic, want); got != want {
		t.Fatalf("topic %s has %d records, want %d", topic, got, want)
	}
}

func waitUntilUnreported(t *testing.T, nodes []*node, rule string) {
	t.Helper()
	eventually(t, "doctor no longer reports "+rule, func() error {
		findings := runDoctor(t, nodes).Findings
		if slices.ContainsFunc(findings, func(f doctorFinding) bool { return f.Rule == rule }) {
			return fmt.Errorf("the findings are %+v", findings)
		}
		return nil
	})
}
