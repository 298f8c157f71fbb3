//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// ensure runs "kraftctl ensure" for the node. Later flags take precedence.
func (n *node) ensure(t *testing.T, flags ...string) commandResult {
	t.Helper()
	args := []string{"ensure", "-c", n.conf, "-t", clusterID, "--kafka-version", n.kafka.version}
	return runCommand(t, n.dir, kraftctl(t), append(args, flags...)...)
}

// mustBlock fails unless ensure exited with wantCode and printed wantText and a token. It returns
// the flag that passes the token.
func mustBlock(t *testing.T, got commandResult, wantCode int, wantText string) (allowFlag string) {
	t.Helper()
	match := allowToken.FindStringSubmatch(got.stderr)
	if got.code != wantCode || !strings.Contains(got.stderr, wantText) || match == nil {
		t.Fatalf("ensure: want exit code %d, %q and a token, got %v", wantCode, wantText, got)
	}
	t.Log(got.stderr)
	return "--allow=" + match[1]
}

// TestUnmountedDisk starts a node with two disks while the disk with a partition's only replica
// is not mounted.
func TestUnmountedDisk(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	mountPoint := n.logDir + "2"
	n.set("log.dirs", n.logDir+","+mountPoint)
	allowAging(n)
	staticQuorum(t, n)
	n.format(t)
	h := newHost(t, n.kafka)
	h.start(t, n)
	waitForBroker(t, n)

	// Kafka spreads the topics over the disks.
	var topic string
	client := connect(t, n.address())
	forceSnapshot(t, client, n)
	for _, name := range []string{"one", "two"} {
		createTopic(t, client, name, 1)
		produce(t, client, name, "kept")
		if exists(filepath.Join(mountPoint, name+"-0")) {
			topic = name
		}
	}
	mustBeNewerThanSnapshots(t, client, topic, n)
	h.send(t, "stop 1")

	disk := filepath.Join(n.dir, "unmounted")
	if err := errors.Join(os.Rename(mountPoint, disk), os.Mkdir(mountPoint, 0o755)); err != nil {
		t.Fatal(err)
	}
	mustBlock(t, n.ensure(t), exitRefused, "partitions: "+topic+"-0")

	// Removing the mount point fails unless it is still empty.
	if err := errors.Join(os.Remove(mountPoint), os.Rename(disk, mountPoint)); err != nil {
		t.Fatal(err)
	}
	n.ensure(t).mustSucceed(t, "ensure with the disk mounted")
	h.start(t, n)
	waitForBroker(t, n)
	if got := consume(t, n.address(), topic); got != "kept" {
		t.Fatalf("consumed %q from topic %s, want the original record", got, topic)
	}
	if !sampling.IsFullSuite() {
		return
	}

	// The disk is really lost. The partition then starts again at offset 0.
	h.send(t, "stop 1")
	mustRemoveAll(t, mountPoint)
	n.ensure(t, mustBlock(t, n.ensure(t), exitRefused, "is the disk mounted?")).mustSucceed(t, "the override")
	n.ensure(t).mustSucceed(t, "ensure after the override")
	h.start(t, n)
	waitForBroker(t, n)
	h.send(t, "stop 1") // Kafka may need a second start to recreate the replica
	h.start(t, n)
	waitForBroker(t, n)
	produce(t, connect(t, n.address()), topic, "new")
	if got := consume(t, n.address(), topic); got != "new" {
		t.Fatalf("the first record of topic %s is %q, want the new record", topic, got)
	}
}

// TestCorruptSegmentBeforeSnapshot corrupts an old segment of the only voter. The printed fix
// keeps all topics, whereas the override loses the topic that is newer than the snapshot.
func TestCorruptSegmentBeforeSnapshot(t *testing.T) {
	t.Parallel()
	const allTopics = 27
	tests := []struct {
		name       string
		segment    int64
		followsFix bool
		wantTopics int
	}{
		{name: "rename", segment: 938, followsFix: true, wantTopics: allTopics},
		{name: "recover", segment: 11277, followsFix: true, wantTopics: allTopics},
		{name: "override", segment: 938, wantTopics: allTopics - 1},
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			n := newNode(t, fetchKafka(t, "4.3.1"), 1, "controller")
			n.logDir = filepath.Join(n.dir, "node")
			n.set("log.dirs", n.logDir)
			staticQuorum(t, n)
			runCommand(t, "../inspect/verify/testdata", "tar", "-xzf", "startup-damage.tar.gz", "-C", n.dir).
				mustSucceed(t, "tar")

			segment := filepath.Join(n.logDir, metalog.PartitionDir, metalog.SegmentName(test.segment))
			content := []byte(mustReadFile(t, segment))
			content[3000] ^= 1
			mustWriteFile(t, segment, string(content), 0o644)

			flags := []string{"-t", "auto"}
			refusal := n.ensure(t, flags...)
			allow := mustBlock(t, refusal, exitRefused, "would delete 200 metadata records")
			if test.followsFix {
				repairCorruptSegment(t, n)
			} else {
				flags = append(flags, allow)
			}
			n.ensure(t, flags...).mustSucceed(t, "ensure")

			newHost(t, n.kafka).start(t, n)
			n.mustQuery(t, exitOK, "ready", "--wait", "120s")
			topics := runCommand(t, n.dir, kraftctl(t), "inspect", "topics", "kafka://"+n.controllerAddress(),
				"--output", "jsonl").mustSucceed(t, "inspect topics")
			if got := strings.Count(topics.stdout, "\n"); got != test.wantTopics {
				t.Errorf("the cluster has %d topics, want %d:\n%s", got, test.wantTopics, topics.stdout)
			}
		})
	}
}

// repairCorruptSegment runs the commands that a refusal for a corrupt segment leads to.
func repairCorruptSegment(t *testing.T, n *node) {
	t.Helper()
	fix := printedFixes(t, n.kafka, "ensure", "-t", "auto", "-c", n.conf)[0]
	if slices.Contains(fix.Procedures, risky.RenameCoveredSegments.Name) {
		follows(t, risky.RenameCoveredSegments)
		operator{kafka: n.kafka}.follow(t, fix.Options)
		return
	}

	// The log was recorded with a broker whose disks are not part of the test data.
	args := lastCommand(t, fix.Options).Args[3:]
	requestPlanIn(t, n.dir, append(args, allowUnseenBrokers)).apply(t, n)
}

// TestControllersWithoutLogs takes three controllers through a start before the first election,
// the loss of their metadata logs, and a disk of another cluster.
func TestControllersWithoutLogs(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := newNodes(t, k, "controller", 1, 2, 3)
			staticQuorum(t, nodes...)
			h := newHost(t, k)
			start := func(n *node, flags ...string) {
				n.ensure(t, flags...).mustSucceed(t, "ensure")
				h.start(t, n)
			}
			for _, n := range nodes {
				n.format(t)
			}

			// A controller that was killed before the first election has lost nothing.
			early := newHost(t, k)
			early.start(t, nodes[0])
			eventually(t, "node 1 has written its quorum-state", func() error {
				_, err := os.Stat(filepath.Join(nodes[0].logDir, metalog.PartitionDir, "quorum-state"))
				return err
			})
			early.proc.kill()
			for _, n := range nodes {
				start(n)
			}
			mustBeReady(t, nodes...)
			mustRefuseForeignVolume(t, nodes)

			for _, n := range nodes {
				h.send(t, fmt.Sprintf("stop %d", n.id))
			}
			var allow string
			for _, n := range nodes[1:] {
				runCommand(t, filepath.Join(n.logDir, metalog.PartitionDir), "sh", "-c", "rm -f *.log *.checkpoint").
					mustSucceed(t, "rm")
				allow = mustBlock(t, n.ensure(t), exitProblem, "has lost its metadata log")
			}

			// With the override on one of them, the intact log wins, and the other can follow.
			start(nodes[0])
			start(nodes[2], allow)
			start(nodes[1], "--wait", "50s")
			mustBeReady(t, nodes...)
		})
	}
}

// mustBeReady waits until "kraftctl ready" succeeds for each node.
func mustBeReady(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		n.mustQuery(t, exitOK, "ready", "--wait", "120s")
	}
}

// mustRefuseForeignVolume checks that "--cluster-id auto" compares a broker's disk with the
// running controllers.
func mustRefuseForeignVolume(t *testing.T, controllers []*node) {
	t.Helper()
	broker := newNode(t, controllers[0].kafka, 11, "broker")
	broker.set("controller.quorum.voters", controllers[0].property("controller.quorum.voters"))
	broker.writeConf(t)
	const otherClusterID = "6T7tzqz1TfqDwRgDFjJ3rA"
	runCommand(t, broker.dir, kraftctl(t), "format", "-c", broker.conf, "-t", otherClusterID,
		"--kafka-version", broker.kafka.version).mustSucceed(t, "format")

	allow := mustBlock(t, broker.ensure(t, "-t", "auto"), exitRefused, "but its controllers have "+clusterID)
	broker.ensure(t, "-t", "auto", allow).mustSucceed(t, "the override")
	controllers[0].ensure(t, "-t", "auto").mustSucceed(t, "ensure with the cluster's own disk")
}

// TestReadyOfFencedBroker checks a broker whose heartbeats are too rare for its session, so that
// it is fenced while it keeps running. It also checks a controller whose file has a typo.
func TestReadyOfFencedBroker(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			requireFullSuite(t)
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			healthy := newNode(t, k, 11, "broker")
			fenced := newNode(t, k, 12, "broker")
			fenced.set("broker.heartbeat.interval.ms", "40000")
			fenced.set("broker.session.timeout.ms", "90000") // only the controller's value counts
			nodes := []*node{controller, healthy, fenced}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}
			newHost(t, k).start(t, nodes...)
			waitForBroker(t, healthy)
			waitForBroker(t, fenced)

			admin := kadm.NewClient(connect(t, healthy.address()))
			eventually(t, "broker 12 is fenced", func() error {
				brokers, err := admin.ListBrokers(requestContext(t))
				if err != nil || len(brokers) != 1 {
					return fmt.Errorf("the brokers are %v (%w)", brokers, err)
				}
				return nil
			})

			// No broker advertises localhost.
			shell := authShell{dir: t.TempDir()}
			shell.expect(t, exitProblem, "broker 12 is fenced", "ready", "kafka://"+fenced.address())
			shell.expect(t, exitProblem, "broker 12 is fenced", "ready",
				fmt.Sprintf("kafka://localhost:%d", fenced.brokerPort))
			shell.expect(t, exitOK, "broker ready", "ready", "kafka://"+healthy.address())
			shell.expect(t, exitOK, "broker unknown", "ready", fmt.Sprintf("kafka://localhost:%d", healthy.brokerPort))

			controller.set("num.io.threads", "eight")
			controller.writeConf(t)
			mustBeReady(t, controller)
		})
	}
}
