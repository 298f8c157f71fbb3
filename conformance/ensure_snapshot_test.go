//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// This file follows the fixes for snapshots that have valid checksums but the wrong content.

// A snapshotLab has the only voter 1, controller 2 as an observer, and broker 11.
type snapshotLab struct {
	*metadataLab
	voter, observer *node
}

func startSnapshotLab(t *testing.T, version string) snapshotLab {
	t.Helper()
	k := fetchKafka(t, version)
	controllers := newNodes(t, k, "controller", 1, 2)
	l := snapshotLab{voter: controllers[0], observer: controllers[1]}
	l.metadataLab = newMetadataLab(t, append(controllers, newNode(t, k, 11, "broker"))...)
	dynamicQuorum(t, l.nodes...)
	l.voter.format(t, "--standalone")
	l.observer.format(t, "--no-initial-controllers")
	l.broker.format(t)
	l.start(t, l.nodes...)

	waitForBroker(t, l.broker)
	const topic = "topic00"
	client := connect(t, l.broker.address())
	createTopic(t, client, topic, 1)
	produce(t, client, topic, topic)
	l.topics = []string{topic}
	return l
}

// addObserver runs "quorum add-controller" for controller 2.
func (l snapshotLab) addObserver(t *testing.T) commandResult {
	t.Helper()
	return runCommand(t, l.observer.dir, kraftctl(t), "quorum", "add-controller", "-c", l.observer.conf)
}

// mustHaveOneState checks the cluster, and that the snapshots which the nodes then write match their logs.
func (l snapshotLab) mustHaveOneState(t *testing.T) {
	t.Helper()
	l.checkAndWrite(t)
	l.stop(t, l.nodes...)
	args := []string{"inspect", "compare"}
	for _, n := range l.nodes {
		n.ensure(t, "--strict").mustSucceed(t, "ensure")
		args = append(args, n.logDir)
	}
	runCommand(t, "", kraftctl(t), args...).mustSucceed(t, "inspect compare")
}

func metadataLogOf(n *node) string { return filepath.Join(n.logDir, metalog.PartitionDir) }

// TestSnapshotOfAnotherHistory lets nodes write snapshots in a history that is then replaced.
func TestSnapshotOfAnotherHistory(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			l := startSnapshotLab(t, version)
			l.replaceHistory(t)
			saved := filepath.Join(t.TempDir(), "returning")
			copyDisks(t, l.observer.logDir, saved)

			l.runInOrder(t, "before the truncation", l.adoptLeaderHistory)
			l.stop(t, l.observer)
			copyDisks(t, saved, l.observer.logDir)
			l.runInOrder(t, "after the truncation", l.renameForeignSnapshot)
			l.mustHaveOneState(t)
		})
	}
}

// replaceHistory lets all nodes write a snapshot, and then starts the voter alone from an earlier copy
// of its disk. The broker keeps only its metadata log, so that its replicas match the earlier copy.
func (l snapshotLab) replaceHistory(t *testing.T) {
	t.Helper()
	l.stop(t, l.nodes...)
	earlier := t.TempDir()
	copyDisks(t, l.voter.logDir, filepath.Join(earlier, "voter"))
	copyDisks(t, l.broker.logDir, filepath.Join(earlier, "broker"))

	l.start(t, l.nodes...)
	waitForBroker(t, l.broker)
	forceSnapshot(t, connect(t, l.broker.address()), l.nodes...)
	l.stop(t, l.nodes...)

	copyDisks(t, metadataLogOf(l.broker), filepath.Join(earlier, "broker", metalog.PartitionDir))
	copyDisks(t, filepath.Join(earlier, "broker"), l.broker.logDir)
	copyDisks(t, filepath.Join(earlier, "voter"), l.voter.logDir)

	// Like a recovery, continue in an epoch that the old quorum has not reached.
	state := filepath.Join(metadataLogOf(l.voter), "quorum-state")
	epoch := regexp.MustCompile(`"leaderEpoch":\d+`)
	mustWriteFile(t, state, epoch.ReplaceAllString(mustReadFile(t, state), `"leaderEpoch":1000`), 0o644)

	l.observer.ensure(t).mustSucceed(t, "ensure without a leader")
	l.start(t, l.voter)
	mustBeReady(t, l.voter)
}

// adoptLeaderHistory follows the fix for the two nodes that have not contacted the new leader.
func (l snapshotLab) adoptLeaderHistory(t *testing.T) {
	follows(t, risky.DiscardDivergedLog)
	for _, n := range []*node{l.observer, l.broker} {
		mustBlock(t, n.ensure(t), exitRefused, "snapshot-diverged")
		operator{
			kafka:        l.kafka,
			cases:        []string{"the running quorum has the right history"},
			placeholders: map[string]string{"LEADER_LOG": metadataLogOf(l.voter)},
		}.follow(t, awaitProcedure(t, risky.DiscardDivergedLog, "doctor", n).FixOptions)
		n.ensure(t).mustSucceed(t, "ensure after the fix")
		l.start(t, n)
	}
	waitForBroker(t, l.broker)
	if got := consume(t, l.broker.address(), l.topics[0]); got != l.topics[0] {
		t.Fatalf("the first record is %q, want %q", got, l.topics[0])
	}
}

// renameForeignSnapshot starts the observer without ensure, and follows the fix once Kafka has
// truncated its log.
func (l snapshotLab) renameForeignSnapshot(t *testing.T) {
	l.start(t, l.observer)
	forceSnapshot(t, connect(t, l.broker.address()), l.voter)

	follows(t, risky.MoveCorruptSnapshot)
	f := awaitProcedure(t, risky.MoveCorruptSnapshot, "doctor", l.observer)
	if got := l.addObserver(t); got.code != exitRefused || !strings.Contains(got.stderr, "snapshot") {
		t.Fatalf("add-controller: want a refusal because of the snapshot, got %v", got)
	}

	l.stop(t, l.observer)
	mustBlock(t, l.observer.ensure(t), exitRefused, "a history that its log has replaced")
	operator{kafka: l.kafka}.follow(t, f.FixOptions)
	l.observer.ensure(t).mustSucceed(t, "ensure after the fix")
	l.start(t, l.observer)
	l.addObserver(t).mustSucceed(t, "add-controller after the fix")
}

// TestSnapshotWithWrongVoters follows both fixes for a snapshot that lacks voter 2. Kafka's defect depends
// on a race, so the test edits a real snapshot instead.
func TestSnapshotWithWrongVoters(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			l := startSnapshotLab(t, version)
			l.addObserver(t).mustSucceed(t, "add-controller")
			l.checkAndWrite(t)
			l.runInOrder(t, "controller with its segments", l.renameSnapshotWithWrongVoters)
			l.runInOrder(t, "broker without its segments", l.changeVotersAgain)
			l.mustHaveOneState(t)
		})
	}
}

func (l snapshotLab) renameSnapshotWithWrongVoters(t *testing.T) {
	l.stop(t, l.voter)
	removeVoterFromSnapshot(t, l.voter, l.observer)
	if got := l.voter.ensure(t); got.code != exitOK || !strings.Contains(got.stderr, "snapshot-voters-differ") {
		t.Fatalf("ensure: want a warning about the voters, got %v", got)
	}

	follows(t, risky.MoveCorruptSnapshot)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.MoveCorruptSnapshot, "preflight", l.voter).FixOptions)
	l.start(t, l.voter)
	l.checkAndWrite(t)
}

func (l snapshotLab) changeVotersAgain(t *testing.T) {
	// The broker must know the leader in order to become ready.
	follower := l.observer
	if queryQuorumStatus(t, "-c", l.broker.conf).LeaderID == follower.id {
		follower = l.voter
	}
	l.stop(t, l.broker)
	removeVoterFromSnapshot(t, l.broker, follower)
	removeMetadataSegments(t, l.broker)
	l.start(t, l.broker)
	mustBeReady(t, l.broker)

	follows(t, risky.RemoveVoter, risky.AddVoter)
	operator{kafka: l.kafka, placeholders: map[string]string{"VOTER_CONFIG_FILE": follower.conf}}.
		follow(t, awaitProcedure(t, risky.RemoveVoter, "doctor", l.broker).FixOptions)
}

// removeMetadataSegments leaves a stopped node only its snapshots, so that its log has no history.
func removeMetadataSegments(t *testing.T, n *node) {
	t.Helper()
	for _, pattern := range []string{"*.log", "*index", "*.snapshot"} {
		for _, file := range globFiles(t, metadataLogOf(n), pattern) {
			mustRemoveAll(t, file)
		}
	}
}

// removeVoterFromSnapshot rewrites the first batch of the newest snapshot of a stopped node.
func removeVoterFromSnapshot(t *testing.T, n, voter *node) {
	t.Helper()
	path := slices.Max(n.snapshotFiles(t))
	data := []byte(mustReadFile(t, path))
	header, err := record.ParseHeader(data)
	if err != nil {
		t.Fatal(err)
	}

	var bodies []metadata.Control
	var decoder metadata.Decoder
	var records record.Iterator
	records.Start(&header, data[:header.Size()])
	for records.Next() {
		body, err := decoder.DecodeControl(records.Record().ControlType(), records.Record().Value)
		if err != nil {
			t.Fatal(err)
		}
		if set, isVoters := body.(*metadata.VotersRecord); isVoters {
			isRemoved := func(v metadata.Voter) bool { return int(v.VoterId) == voter.id }
			set.Voters = slices.DeleteFunc(set.Voters, isRemoved)
		}
		bodies = append(bodies, body)
	}

	edited := metalog.BatchBuilder{Epoch: header.LeaderEpoch}
	edited.Control(header.MaxTimestamp, bodies...)
	mustWriteFile(t, path, fmt.Sprintf("%s%s", edited.Data, data[header.Size():]), 0o644)
}
