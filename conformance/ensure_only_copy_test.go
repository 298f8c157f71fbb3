//go:build conformance

package conformance

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestRandomDamageOfOnlyVoter starts the only voter on disks that TestCommandsAgreeOnLoss also
// uses. ensure must refuse exactly those starts that lose metadata records.
func TestRandomDamageOfOnlyVoter(t *testing.T) {
	t.Parallel()
	const (
		disks        = 20
		seedInterval = 10
	)
	var seeds []uint64
	for i := range uint64(disks) {
		seeds = append(seeds, i*seedInterval)
	}

	intact := corpus.Load(t, "../inspect/verify/testdata", "startup-damage")
	for _, seed := range sample(2, seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			beginParallel(t)
			files, fault := corpus.DamageAtRandom(intact, "node/"+metalog.PartitionDir, seed)
			n := newNode(t, fetchKafka(t, "4.3.1"), 1, "controller")
			staticQuorum(t, n)
			if err := os.CopyFS(n.logDir, mustSub(t, files, "node")); err != nil {
				t.Fatal(err)
			}

			verdict := n.ensure(t, "-t", "auto")
			needed := batchesAfterSnapshot(t, mustSub(t, intact, "node"), mustSub(t, files, "node"))
			before := findBatchesOnDisk(t, n, needed)

			n.start(t)
			started := staysRunning(t, n)
			n.proc.stop(time.Second)
			after := findBatchesOnDisk(t, n, needed)

			// The node was stopped cleanly, so a producer snapshot proves every batch, and no loss
			// looks like an unfinished write.
			hasDeleted := !slices.Equal(before, after)
			lacksRecords := started && slices.Contains(before, false)

			t.Logf("%s: ensure exited with %d; Kafka started: %t, deleted valid batches: %t, runs without batches: %t",
				fault, verdict.code, started, hasDeleted, lacksRecords)
			wantCode := exitOK
			if hasDeleted || lacksRecords {
				wantCode = exitRefused
			}
			if verdict.code != wantCode {
				t.Errorf("ensure: want exit code %d, got %v", wantCode, verdict)
			}
		})
	}
}

// TestOnlyVoterRecoversFromBroker corrupts the log of the only voter, which has no snapshot, and
// follows the printed fix. The broker's copy of the log has the records.
func TestOnlyVoterRecoversFromBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	staticQuorum(t, controller, broker)
	controller.format(t)
	broker.format(t)

	h := newHost(t, k)
	h.start(t, controller, broker)
	waitForBroker(t, broker)
	writeOrders(t, broker, int32(broker.id))
	h.send(t, "stop 11")
	h.send(t, "stop 1")

	segment := filepath.Join(controller.logDir, metalog.PartitionDir, metalog.SegmentName(0))
	data := []byte(mustReadFile(t, segment))
	data[bytes.Index(data, []byte("orders"))] ^= 1
	mustWriteFile(t, segment, string(data), 0o644)
	mustBlock(t, controller.ensure(t), exitRefused, "is the only voter and would delete")

	fix := printedFixes(t, k, "ensure", "-t", clusterID, "-c", controller.conf)[0]
	args := lastCommand(t, fix.Options).With(broker.logDir).Args[3:]
	requestPlanIn(t, controller.dir, args).apply(t, controller, broker)

	controller.ensure(t).mustSucceed(t, "ensure")
	h.start(t, controller, broker)
	waitForBroker(t, broker)
	checkOrders(t, broker)
}

// TestForgottenVoters corrupts the log of the first controller of a dynamic quorum before the
// records that add the other voters.
func TestForgottenVoters(t *testing.T) {
	requireFullSuite(t)
	for _, followsFix := range []bool{true, false} {
		t.Run(fmt.Sprint("follows the fix: ", followsFix), func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, "4.3.1")
			nodes := newNodes(t, k, "controller", 1, 2, 3)
			first, others := nodes[0], nodes[1:]
			dynamicQuorum(t, nodes...)
			first.format(t, "--standalone")
			for _, n := range others {
				n.format(t, "--no-initial-controllers")
			}

			h := newHost(t, k)
			h.start(t, nodes...)
			first.mustQuery(t, exitOK, "ready", "--wait", "120s")
			for _, n := range others {
				n.mustQuery(t, exitOK, "quorum", "add-controller")
			}
			for _, n := range nodes {
				h.send(t, fmt.Sprintf("stop %d", n.id))
			}

			segment := filepath.Join(first.logDir, metalog.PartitionDir, metalog.SegmentName(0))
			data := []byte(mustReadFile(t, segment))
			data[bytes.Index(data, []byte("metadata.version"))] ^= 1
			mustWriteFile(t, segment, string(data), 0o644)
			mustBlock(t, first.ensure(t), exitRefused, "Start controllers 2 and 3, and wait until there is a leader")

			if !followsFix {
				h.start(t, first)
				first.mustQuery(t, exitOK, "ready", "--wait", "120s") // a leader, without the other two voters
				return
			}

			h.start(t, others...)
			others[0].mustQuery(t, exitOK, "ready", "--wait", "120s")
			repair := awaitRejoinFix(t, first, controllersURL(others[0]))
			rejoinOperator(t, others...).follow(t, repair.Options)

			first.ensure(t).mustSucceed(t, "ensure")
			h.start(t, first)
			first.mustQuery(t, exitOK, "ready", "--wait", "120s")
			if status := queryQuorumStatus(t, controllersURL(first)); len(status.Voters) != len(nodes) {
				t.Errorf("node 1 reports the quorum %+v, want %d voters", status, len(nodes))
			}
		})
	}
}

func mustSub(t *testing.T, files fs.FS, dir string) fs.FS {
	t.Helper()
	sub, err := fs.Sub(files, dir)
	if err != nil {
		t.Fatal(err)
	}
	return sub
}

// batchesAfterSnapshot returns the batches in the log directory intact that no snapshot in the
// log directory damaged covers.
func batchesAfterSnapshot(t *testing.T, intact, damaged fs.FS) [][]byte {
	t.Helper()
	open := func(dir fs.FS) *metalog.Log {
		log, err := metalog.OpenLog(dir, metalog.PartitionDir, metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}
		return log
	}

	snapshot, _ := open(damaged).SnapshotBefore(metalog.End)
	var batches [][]byte
	for batch, err := range open(intact).Batches(snapshot.Offset) {
		if err != nil {
			t.Fatal(err)
		}
		batches = append(batches, bytes.Clone(batch.Data))
	}
	return batches
}

// findBatchesOnDisk reports for each batch whether its length, checksum and records are in the
// node's segments. It compares bytes, so that the result does not depend on kraftctl's reader.
func findBatchesOnDisk(t *testing.T, n *node, batches [][]byte) []bool {
	t.Helper()
	paths, err := fs.Glob(os.DirFS(n.logDir), metalog.PartitionDir+"/*.log")
	if err != nil {
		t.Fatal(err)
	}
	var segments []byte
	for _, path := range paths {
		segments = append(segments, mustReadFile(t, filepath.Join(n.logDir, path))...)
	}

	const lengthField, epochField, crcField = 8, 12, 17
	found := make([]bool, len(batches))
	for i, batch := range batches {
		start := bytes.Index(segments, batch[crcField:]) - crcField
		found[i] = start >= 0 && bytes.HasPrefix(segments[start+lengthField:], batch[lengthField:epochField])
	}
	return found
}
