//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file follows the risky fixes that start, format, add or remove voters.

// TestVoterFixes takes three controllers through the loss of a log, a disk and a machine.
func TestVoterFixes(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	l := startThreeVoters(t)
	l.runInOrder(t, "start order", l.startInAdvisedOrder)
	l.runInOrder(t, "new disk", l.replaceControllerDisk)
	l.runInOrder(t, "lost machine", l.removeLostController)
}

// startInAdvisedOrder stops a cluster in which controller 3 has missed a topic, and corrupts
// the log of controller 2. Those two could elect a leader without the topic.
func (l *metadataLab) startInAdvisedOrder(t *testing.T) {
	first := l.nodes[0]
	second := l.nodes[1]
	third := l.nodes[2]
	l.stop(t, third)
	const topic = "topic01"
	client := connect(t, l.broker.address())
	createTopic(t, client, topic, 1)
	produce(t, client, topic, topic)
	l.topics = append(l.topics, topic)
	l.stop(t, first, second, l.broker)

	logDir := filepath.Join(second.logDir, metalog.PartitionDir)
	for _, snapshot := range globFiles(t, logDir, "*.checkpoint")[1:] {
		mustRemoveAll(t, snapshot)
	}
	segment := filepath.Join(logDir, metalog.SegmentName(0))
	mustWriteFile(t, segment, strings.Replace(mustReadFile(t, segment), topic, "damaged", 1), 0o644)

	// Without the only complete log, no start is safe.
	if advice := compareConclusion(t, second.logDir, third.logDir); !strings.Contains(advice, "Do not start") {
		t.Fatalf("the log of controller 1 was not read, but the advice is: %s", advice)
	}

	follows(t, risky.StartCompleteVoters)
	conclusion := compareConclusion(t, first.logDir, second.logDir, third.logDir)
	if !strings.Contains(conclusion, "Do not start node 2 before a leader is elected") {
		t.Fatalf("want a warning about controller 2, got: %s", conclusion)
	}
	advice := awaitProcedure(t, risky.StartCompleteVoters, "doctor", first, second, third).Fix
	if !strings.Contains(advice, "Start nodes 1 and 3 first") || !strings.Contains(advice, "node 2 only after") {
		t.Fatalf("want controller 2 to start last, got: %s", advice)
	}
	l.start(t, third, first)
	mustBeReady(t, first, third)
	l.start(t, second, l.broker)
	l.checkAndWrite(t)
}

// replaceControllerDisk gives controller 3 an empty disk. The printed command must not format
// the disk while no other controller is reachable.
func (l *metadataLab) replaceControllerDisk(t *testing.T) {
	n := l.nodes[2]
	l.stop(t, l.nodes...)
	mustRemoveAll(t, n.logDir)

	follows(t, risky.FormatNewDisk)
	options := awaitProcedure(t, risky.FormatNewDisk, "preflight", n).FixOptions
	format := lastCommand(t, options)
	l.pasteLine(t, "! "+format.String())
	if exists(filepath.Join(n.logDir, "meta.properties")) {
		t.Fatalf("%s formatted the disk although no controller is running", format)
	}
	l.start(t, l.nodes[0], l.nodes[1], l.broker)
	mustBeReady(t, l.nodes[0], l.nodes[1])
	operator{kafka: l.kafka, cases: []string{"in an existing cluster"}}.follow(t, options)
	l.start(t, n)

	follows(t, risky.AddVoter)
	eventually(t, "doctor prints the command that adds the voter", func() error {
		if f := awaitProcedure(t, risky.AddVoter, "doctor", n); len(commandsOf(f.FixOptions...)) == 0 {
			return fmt.Errorf("the fix is %q", f.Fix)
		}
		return nil
	})
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.AddVoter, "doctor", n).FixOptions)
	l.checkAndWrite(t)
}

// removeLostController stops controller 3 permanently, and removes its vote.
func (l *metadataLab) removeLostController(t *testing.T) {
	lost := l.nodes[2]
	l.stop(t, lost)

	follows(t, risky.RemoveVoter)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.RemoveVoter, "doctor", l.nodes[0]).FixOptions)

	l.nodes = slices.Delete(l.nodes, 2, 3)
	l.stop(t, l.nodes...)
	dynamicQuorum(t, l.nodes...)
	l.start(t, l.nodes...)
	l.checkAndWrite(t)
}

// TestMergeSeparateQuorums formats two controllers with --standalone. The second one has the
// topics, and a broker has joined each of them.
func TestMergeSeparateQuorums(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	mistaken := newNode(t, k, 1, "controller")
	original := newNode(t, k, 2, "controller")
	misled := newNode(t, k, 12, "broker")
	broker := newNode(t, k, 11, "broker")
	all := []*node{mistaken, original, misled, broker}
	l := newMetadataLab(t, all...)
	for _, pair := range [][]*node{{mistaken, misled}, {original, broker}} {
		dynamicQuorum(t, pair...)
		pair[0].format(t, "--standalone")
		pair[1].format(t, "--no-initial-controllers")
		l.start(t, pair...)
		waitForBroker(t, pair[1])
	}
	l.nodes = []*node{original, broker}
	l.checkAndWrite(t)
	l.nodes = all
	l.stop(t, all...)
	dynamicQuorum(t, all...)

	follows(t, risky.DiscardDivergedLog, risky.AddVoter)
	start := func(t *testing.T, nodes ...*node) {
		l.start(t, nodes...)
		mustBeReady(t, original)
	}
	f := awaitProcedure(t, risky.DiscardDivergedLog, "preflight", all...)
	operator{kafka: k, nodes: all, start: start}.follow(t, f.FixOptions)
	l.start(t, broker)
	mustBeReady(t, misled)
	if got := consume(t, misled.address(), l.topics[0]); got != l.topics[0] {
		t.Errorf("broker 12 leads to the record %q, want %q", got, l.topics[0])
	}

	l.stop(t, misled)
	l.nodes = []*node{mistaken, original, broker}
	l.checkAndWrite(t)
}

// findVersionFix returns the fix that prepares the log directory of n for k with a procedure.
func findVersionFix(t *testing.T, n *node, k *kafkaRelease, procedure *risky.Procedure) (finding.Fix, bool) {
	t.Helper()
	return sliceutil.Find(printedFixes(t, k, "preflight", n.logDir, "-c", n.conf), func(fix finding.Fix) bool {
		return slices.Contains(fix.Procedures, procedure.Name)
	})
}

// moveContentsElsewhere empties the log directory of n.
func moveContentsElsewhere(t *testing.T, n *node) {
	t.Helper()
	elsewhere := t.TempDir()
	for _, file := range globFiles(t, n.logDir, "*") {
		if err := os.Rename(file, filepath.Join(elsewhere, filepath.Base(file))); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFormatAgain corrects two mistakes in formatting. After the node has had records, the same
// symptom must no longer lead to that advice.
func TestFormatAgain(t *testing.T) {
	t.Parallel()
	requireFullSuite(t)
	follows(t, risky.FormatAgain)

	t.Run("newer version", func(t *testing.T) {
		beginParallel(t)
		n := newNode(t, fetchKafka(t, "3.9.2"), 1, combinedRoles)
		l := newMetadataLab(t, n)
		staticQuorum(t, n)
		kraftctlFormatterFor("4.3.1")(t, n).mustSucceed(t, "format")
		tooNew := mustReadFile(t, filepath.Join(n.logDir, metalog.BootstrapName))

		fix, _ := findVersionFix(t, n, n.kafka, risky.FormatAgain)
		byHand := map[string]func(){"move the contents": func() { moveContentsElsewhere(t, n) }}
		operator{kafka: n.kafka, byHand: byHand}.follow(t, fix.Options)
		l.start(t, n)
		l.checkAndWrite(t)
		l.checkAndWrite(t)

		l.stop(t, n)
		mustRemoveAll(t, filepath.Join(n.logDir, metalog.PartitionDir))
		mustWriteFile(t, filepath.Join(n.logDir, metalog.BootstrapName), tooNew, 0o644)
		if fix, found := findVersionFix(t, n, n.kafka, risky.FormatAgain); found {
			t.Errorf("the node has replicas, but a fix is: %s", fix)
		}
	})

	t.Run("different initial controllers", func(t *testing.T) {
		beginParallel(t)
		k := fetchKafka(t, "4.3.1")
		controllers := newNodes(t, k, "controller", 1, 2, 3)
		l := newMetadataLab(t, append(slices.Clone(controllers), newNode(t, k, 11, "broker"))...)
		dynamicQuorum(t, l.nodes...)
		for i, lastCharacter := range []string{"Q", "g", "w"} {
			voters := strings.ReplaceAll(initialControllers(controllers...), "A", lastCharacter)
			controllers[i].format(t, "--initial-controllers", voters)
		}

		awaitProcedure(t, risky.FormatAgain, "preflight", controllers...)
		for _, n := range controllers {
			moveContentsElsewhere(t, n)
		}
		l.bootstrapDynamic(t)
		l.checkAndWrite(t)
	})
}

// TestDowngradeSteps follows the steps with which preflight prepares a node for an older Kafka.
func TestDowngradeSteps(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "3.9.2"), 1, combinedRoles)
	l := newMetadataLab(t, n)
	staticQuorum(t, n)
	n.format(t)
	l.start(t, n)
	l.checkAndWrite(t)

	follows(t, risky.DowngradeFeatures, risky.RenameBootstrapCheckpoint)
	older := fetchKafka(t, "3.7.2")
	stopAfterSnapshot := func() {
		forceSnapshot(t, connect(t, n.address()), n)
		eventually(t, "a snapshot includes the downgrade", func() error {
			fix, found := findVersionFix(t, n, older, risky.RenameBootstrapCheckpoint)
			if !found || strings.Contains(fix.Text, "snapshot") {
				return fmt.Errorf("the fix is %q", fix)
			}
			return nil
		})
		l.stop(t, n)
	}
	fix, _ := findVersionFix(t, n, older, risky.DowngradeFeatures)
	operator{
		kafka:        n.kafka,
		placeholders: map[string]string{"HOST:PORT": n.address()},
		byHand:       map[string]func(){"has written a snapshot": stopAfterSnapshot},
	}.follow(t, fix.Options)

	l.proc.kill()
	n.kafka = older
	l.jvmHost = newHost(t, n.kafka)
	l.start(t, n)
	l.checkAndWrite(t)
}
