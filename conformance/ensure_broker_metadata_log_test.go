//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A rejoinLab has one controller, and a broker that loses its metadata log again and again.
type rejoinLab struct {
	*metadataLab
	controller *node
}

// TestBrokerWithoutMetadataLog follows each fix for a broker whose newest topic is newer than the
// leader's snapshot. The controller always starts after the broker, which makes Kafka lose that
// topic's records unless the fix works. The last two subtests prove that.
func TestBrokerWithoutMetadataLog(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			l := rejoinLab{newMetadataLab(t, controller, newNode(t, k, 11, "broker")), controller}
			staticQuorum(t, l.nodes...)
			for _, n := range l.nodes {
				n.format(t)
			}
			l.start(t, l.nodes...)
			l.checkAndWrite(t)

			l.runInOrder(t, "missing log", l.replaceMissingLog)
			if !sampling.IsFullSuite() {
				return
			}
			for range 10 {
				l.runInOrder(t, "corrupt log", l.replaceCorruptLog)
			}
			l.runInOrder(t, "corrupt batch", l.replaceTruncatedLog)
			l.runInOrder(t, "guide", l.followGuide)
			l.runInOrder(t, "new snapshot", l.refetchAfterSnapshot)
			l.runInOrder(t, "outdated log", l.replaceOutdatedLog)
			l.runInOrder(t, "torn tail", l.startWithTornTail)
			l.runInOrder(t, "empty log", l.replaceEmptyLog)
			l.runInOrder(t, "missing log without the fix", func(t *testing.T) { l.loseNewestTopic(t, l.moveLogAside) })
			l.writeNewestTopic(t, connect(t, l.broker.address()))
			l.runInOrder(t, "empty log without the fix", func(t *testing.T) { l.loseNewestTopic(t, l.emptyLog) })
		})
	}
}

func (l rejoinLab) replaceMissingLog(t *testing.T) {
	l.stop(t, l.nodes...)
	l.moveLogAside(t)
	l.ensure(t, exitProblem)
	got := runCommand(t, "", kraftctl(t), "preflight", l.controller.conf, l.broker.conf,
		"--kafka-version", l.kafka.version)
	if want := "can become stray: topic00-0"; !strings.Contains(got.stdout, want) {
		t.Errorf("preflight of the stopped cluster does not print %q: %v", want, got)
	}

	l.start(t, l.controller)
	mustBeReady(t, l.controller)
	l.ensure(t, exitRefused)
	follows(t, risky.CopyLeaderMetadataLog)
	f := awaitProcedure(t, risky.CopyLeaderMetadataLog, "doctor", l.broker)
	rejoinOperator(t, l.controller).follow(t, f.FixOptions)
	l.mustRejoin(t)
}

func (l rejoinLab) replaceCorruptLog(t *testing.T) {
	fix := l.corruptLog(t)
	rejoinOperator(t, l.controller).follow(t, fix.Options)
	l.mustRejoin(t)
}

// replaceTruncatedLog corrupts a batch before the snapshot. Kafka would discard all segments.
func (l rejoinLab) replaceTruncatedLog(t *testing.T) {
	l.stop(t, l.broker)
	l.corruptRecordOf(t, l.topics[0])

	l.ensure(t, exitRefused)
	f := awaitProcedure(t, risky.CopyLeaderMetadataLog, "preflight", l.broker)
	rejoinOperator(t, l.controller).follow(t, f.FixOptions)
	l.mustRejoin(t)
}

func (l rejoinLab) followGuide(t *testing.T) {
	l.stop(t, l.broker)
	l.moveLogAside(t)
	l.pasteLine(t, documentedScript(t, "../docs/runbooks/log-directories.md", risky.CopyLeaderMetadataLog,
		map[string]string{"copy": filepath.Join(l.controller.logDir, metalog.PartitionDir), "log": l.brokerLog()}))
	l.mustRejoin(t)
}

func (l rejoinLab) refetchAfterSnapshot(t *testing.T) {
	forceSnapshot(t, connect(t, l.broker.address()), l.nodes...)
	advice := l.corruptLog(t)
	if !slices.Contains(advice.Procedures, risky.RefetchMetadataLog.Name) {
		t.Fatalf("the leader's snapshot has every replica, but the advice is: %s", advice)
	}
	follows(t, risky.RefetchMetadataLog)
	operator{kafka: l.kafka}.follow(t, advice.Options)
	l.mustRejoin(t)
}

// replaceOutdatedLog restores an older log. The leader's snapshot has every replica, but the broker
// downloads it only after the log has been moved aside.
func (l rejoinLab) replaceOutdatedLog(t *testing.T) {
	outdated := filepath.Join(t.TempDir(), "log")
	l.stop(t, l.broker)
	if err := os.CopyFS(outdated, os.DirFS(l.brokerLog())); err != nil {
		t.Fatal(err)
	}
	l.mustRejoin(t)
	forceSnapshot(t, connect(t, l.broker.address()), l.nodes...)

	l.stop(t, l.broker)
	mustRemoveAll(t, l.brokerLog())
	if err := os.Rename(outdated, l.brokerLog()); err != nil {
		t.Fatal(err)
	}
	l.ensure(t, exitRefused)
	f := awaitProcedure(t, risky.RefetchMetadataLog, "doctor", l.broker)
	rejoinOperator(t, l.controller).follow(t, f.FixOptions)
	l.mustRejoin(t)
}

// startWithTornTail ends the broker's log in the middle of the record of the newest topic.
func (l rejoinLab) startWithTornTail(t *testing.T) {
	l.stop(t, l.broker)
	segment := slices.Max(globFiles(t, l.brokerLog(), "*.log"))
	before, _, found := strings.Cut(mustReadFile(t, segment), slices.Max(l.topics))
	if !found {
		t.Fatalf("%s does not have the newest topic", segment)
	}
	mustWriteFile(t, segment, before, 0o644)

	// Only a clean stop writes this producer snapshot. It would prove that complete records were lost.
	mustRemoveAll(t, slices.Max(globFiles(t, l.brokerLog(), "*.snapshot")))
	l.mustRejoin(t)
}

func (l rejoinLab) replaceEmptyLog(t *testing.T) {
	l.stop(t, l.broker)
	l.emptyLog(t)

	l.ensure(t, exitRefused)
	f := awaitProcedure(t, risky.CopyLeaderMetadataLog, "doctor", l.broker)
	rejoinOperator(t, l.controller).follow(t, f.FixOptions)
	l.mustRejoin(t)
}

// loseNewestTopic only calls removeLog, and starts the broker although ensure refuses.
func (l rejoinLab) loseNewestTopic(t *testing.T, removeLog func(*testing.T)) {
	l.stop(t, l.broker)
	removeLog(t)
	l.ensure(t, exitRefused)
	l.startBrokerFirst(t)

	topic := slices.Max(l.topics)
	admin := kadm.NewClient(connect(t, l.broker.address()))
	eventually(t, "the broker serves "+topic+" without its record", func() error {
		ends, err := admin.ListEndOffsets(requestContext(t), topic)
		if err != nil {
			return err
		}
		if end, found := ends.Lookup(topic, 0); !found || end.Err != nil || end.Offset != 0 {
			return fmt.Errorf("the end of the partition is %+v", end)
		}
		return nil
	})
}

func (l *metadataLab) brokerLog() string {
	return filepath.Join(l.broker.logDir, metalog.PartitionDir)
}

func (l rejoinLab) moveLogAside(t *testing.T) {
	t.Helper()
	operator{kafka: l.kafka}.run(t, copies.MoveAsideCommand(l.broker.logDir, release.LevelStray))
}

// emptyLog leaves the log as a power failure can before the broker's first flush: with an empty segment.
func (l rejoinLab) emptyLog(t *testing.T) {
	t.Helper()
	removeMetadataSegments(t, l.broker)
	for _, snapshot := range l.broker.snapshotFiles(t) {
		mustRemoveAll(t, snapshot)
	}
	mustWriteFile(t, filepath.Join(l.brokerLog(), "00000000000000000000.log"), "", 0o644)
}

// corruptLog stops the broker, corrupts its newest snapshot and the record of its newest topic,
// and returns the advice of doctor.
func (l rejoinLab) corruptLog(t *testing.T) finding.Fix {
	t.Helper()
	l.stop(t, l.broker)
	newest := slices.Max(l.broker.snapshotFiles(t))
	content := []byte(mustReadFile(t, newest))
	content[len(content)/2] ^= 1
	mustWriteFile(t, newest, string(content), 0o644)
	l.corruptRecordOf(t, slices.Max(l.topics))
	return awaitRejoinFix(t, l.broker, controllersURL(l.controller))
}

func (l rejoinLab) corruptRecordOf(t *testing.T, topic string) {
	t.Helper()
	segment := slices.Max(globFiles(t, l.brokerLog(), "*.log"))
	mustWriteFile(t, segment, strings.Replace(mustReadFile(t, segment), topic, strings.ToUpper(topic), 1), 0o644)
}

// ensure checks the exit code of "kraftctl ensure" on the broker.
func (l rejoinLab) ensure(t *testing.T, want int) {
	t.Helper()
	got := runCommand(t, "", kraftctl(t), "ensure", "-c", l.broker.conf, "--cluster-id", clusterID,
		"--kafka-version", l.kafka.version)
	if got.code != want || strings.Contains(got.stderr, "replicas-without-metadata") != (want != exitOK) {
		t.Fatalf("want exit code %d from the check replicas-without-metadata, got %v", want, got)
	}
}

// mustRejoin checks that ensure lets the broker start, and that the start loses no record.
func (l rejoinLab) mustRejoin(t *testing.T) {
	t.Helper()
	l.ensure(t, exitOK)
	l.startBrokerFirst(t)
	l.checkAndWrite(t)
}

// startBrokerFirst keeps the controller stopped until the broker is waiting for it.
func (l rejoinLab) startBrokerFirst(t *testing.T) {
	t.Helper()
	l.stop(t, l.controller)
	logged := len(mustReadFile(t, l.proc.log))
	l.start(t, l.broker)
	eventually(t, "the broker waits for the controller", func() error {
		const message = "Waiting for the broker metadata publishers to be installed"
		if !strings.Contains(mustReadFile(t, l.proc.log)[logged:], message) {
			return fmt.Errorf("the broker has not logged %q", message)
		}
		return nil
	})
	l.start(t, l.controller)
	mustBeReady(t, l.nodes...)
}

// TestReturnedMetadataDisk replaces the disk that has a broker's metadata log, and later adds the old
// disk again to get its records back. Two topics were deleted in the meantime.
func TestReturnedMetadataDisk(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	tests := []struct {
		version     string
		roles       string // of the node whose disk returns
		controllers int    // the number of other nodes
	}{
		{version: "4.3.1", roles: "broker", controllers: 1},
		{version: "3.9.2", roles: "broker", controllers: 1},
		{version: "4.3.1", roles: "broker,controller", controllers: 2},
	}
	for _, tt := range tests {
		t.Run(tt.version+" "+strings.ReplaceAll(tt.roles, ",", " and "), func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, tt.version)
			var nodes []*node
			for id := 1; id <= tt.controllers; id++ {
				nodes = append(nodes, newNode(t, k, id, "controller"))
			}
			l := newMetadataLab(t, append(nodes, newNode(t, k, 11, tt.roles))...)

			for _, n := range l.nodes {
				// A replica that has changed its disk may stay offline until a preferred leader election.
				n.set("leader.imbalance.check.interval.seconds", "2")
			}
			staticQuorum(t, l.nodes...)
			for _, n := range l.nodes {
				n.format(t)
			}
			l.start(t, l.nodes...)
			l.checkAndWrite(t)

			l.replaceDiskAndDeleteTopics(t)
			l.returnOldDisk(t)
			l.start(t, l.broker)
			waitForBroker(t, l.broker)
			if got := consume(t, l.broker.address(), "again"); got != "recreated" {
				t.Errorf("the first record of the recreated topic is %q, want %q", got, "recreated")
			}
			l.deleteTopic(t, "again")
			l.checkAndWrite(t)
		})
	}
}

// otherNodes returns all nodes except l.broker.
func (l *metadataLab) otherNodes() []*node {
	return l.nodes[:len(l.nodes)-1]
}

// deleteTopic deletes a topic, and waits for snapshots without it.
func (l *metadataLab) deleteTopic(t *testing.T, topic string) {
	t.Helper()
	waitForBroker(t, l.broker)
	client := connect(t, l.broker.address())
	if _, err := kadm.NewClient(client).DeleteTopic(requestContext(t), topic); err != nil {
		t.Fatal(err)
	}
	forceSnapshot(t, client, l.nodes...)
}

// replaceDiskAndDeleteTopics leaves the broker stopped, and its old disk at secondDisk. No log has the
// deletion of the topic "forgotten", and only the other nodes have that of "remembered". The topic
// "again" has been recreated.
func (l *metadataLab) replaceDiskAndDeleteTopics(t *testing.T) {
	client := connect(t, l.broker.address())
	for _, topic := range []string{"again", "forgotten", "remembered"} {
		createTopic(t, client, topic, 1)
		produce(t, client, topic, topic)
	}
	l.stop(t, l.broker)
	if err := os.Rename(l.broker.logDir, secondDisk(l.broker)); err != nil {
		t.Fatal(err)
	}
	formatWithKafka(t, l.broker).mustSucceed(t, "format") // kraftctl refuses to lose the only replicas

	l.start(t, l.broker)
	l.deleteTopic(t, "again")
	l.deleteTopic(t, "forgotten")
	l.stop(t, l.broker)
	l.stop(t, l.otherNodes()...)
	for _, n := range l.otherNodes() {
		removeMetadataSegments(t, n)
	}
	mustRemoveAll(t, l.brokerLog())

	l.start(t, l.nodes...)
	waitForBroker(t, l.broker)
	client = connect(t, l.broker.address())
	createTopic(t, client, "again", 1)
	produce(t, client, "again", "recreated")
	l.deleteTopic(t, "remembered")
	l.stop(t, l.broker)
	removeMetadataSegments(t, l.broker)
}

// returnOldDisk adds secondDisk to log.dirs, and follows each fix until ensure allows the start.
func (l *metadataLab) returnOldDisk(t *testing.T) {
	n := l.broker
	n.setLogDirs(t, n.logDir, secondDisk(n))
	follows(t, risky.SetUnusedMetadataLogAside, risky.MoveDeletedReplicas)
	moveDeletedReplicas := func() {
		operator{kafka: l.kafka, placeholders: map[string]string{"SAVE_DIR": t.TempDir()}}.
			follow(t, awaitProcedure(t, risky.MoveDeletedReplicas, "preflight", n).FixOptions)
	}
	followProcedure(t, l.kafka, risky.SetUnusedMetadataLogAside, "preflight", n.conf)
	moveDeletedReplicas() // the earlier topic "again"
	followProcedure(t, l.kafka, risky.SetDuplicateReplicaAside, "preflight", n.conf)

	// The deletion of "remembered" must be found whether the leader is running or stopped.
	const strays = "not in the cluster metadata: forgotten-0\n"
	mustBlock(t, n.ensure(t), exitRefused, strays)
	l.stop(t, l.otherNodes()...)
	args := []string{"preflight", "--kafka-version", l.kafka.version}
	for _, stopped := range l.nodes {
		args = append(args, stopped.conf)
	}
	if got := runCommand(t, t.TempDir(), kraftctl(t), args...); !strings.Contains(got.stdout, strays) {
		t.Errorf("preflight of the stopped cluster: got %v, want %q", got, strays)
	}
	l.start(t, l.otherNodes()...)
	mustBeReady(t, l.otherNodes()...)

	moveDeletedReplicas()
	n.ensure(t).mustSucceed(t, "ensure after the fixes")
}
