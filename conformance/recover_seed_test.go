//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestSeedSnapshot recovers a cluster whose brokers have replicas but no metadata log.
//
// Such a broker downloads the leader's newest snapshot, and races to load its partitions before
// the later records arrive. It wins that race if it was already waiting for the controller, and
// then marks every replica that the snapshot lacks as stray.
func TestSeedSnapshot(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			brokers := newNodes(t, k, "broker", 2, 3)
			nodes := append([]*node{controller}, brokers...)
			allowAging(nodes...)
			if k.atLeast("4.0") {
				dynamicQuorum(t, nodes...)
				controller.format(t, "--standalone")
			} else {
				staticQuorum(t, nodes...)
				controller.format(t)
			}

			h := newHost(t, k)
			h.start(t, controller)
			waitForLeader(t, h)
			for _, n := range brokers {
				n.format(t)
				h.start(t, n)
				waitForBroker(t, n)
			}
			ageCluster(t, nodes...)

			for _, n := range brokers {
				h.send(t, fmt.Sprintf("stop %d", n.id))
				mustRemoveAll(t, filepath.Join(n.logDir, metalog.PartitionDir))
			}
			h.send(t, "stop 1")
			archive := backUp(t, controller)
			deleteLogDirs(t, controller)
			mustRestore(t, archive, controller, brokers[0].logDir, brokers[1].logDir, "--dead", "1")

			// The brokers deliberately start without the recovered log, so that they download the snapshot.
			startWithoutController(t, h, brokers)
			h.start(t, controller)
			for _, n := range brokers {
				waitForBroker(t, n)
				if strays := globFiles(t, n.logDir, "*-stray"); len(strays) > 0 {
					t.Fatalf("LOST: broker %d has marked replicas as stray: %v", n.id, strays)
				}
			}
			mustHaveRecentRecords(t, brokers[0])
			runCommand(t, controller.dir, kraftctl(t), "inspect", "verify",
				"kafka://"+controller.controllerAddress()).mustSucceed(t, "inspect verify")
		})
	}
}

// TestSeedWithFirstSnapshot restores a log that has no snapshot yet. All of its records then have
// an older epoch than the oldest snapshot, and must still be readable over the network.
func TestSeedWithFirstSnapshot(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	const isDynamic = false
	n := newRestorableNode(t, fetchKafka(t, "3.9.2"), isDynamic)
	startAll(t, n)
	ageCluster(t, n) // makes the log too long for one request
	n.stop(t)
	for _, snapshot := range n.snapshotFiles(t) {
		mustRemoveAll(t, snapshot)
	}
	archive := backUp(t, n)
	mustRemoveAll(t, filepath.Join(n.logDir, metalog.PartitionDir))

	plan, applied := mustRestore(t, archive, n, "--dead", "1")
	startAll(t, n)
	plan.verify(t, applied)
	mustHaveRecentRecords(t, n)
}

// startWithoutController starts brokers, and waits until they need a controller to continue.
func startWithoutController(t *testing.T, h *jvmHost, brokers []*node) {
	t.Helper()
	const waiting = "Waiting for the controller to acknowledge that we are caught up"
	earlierBytes := len(mustReadFile(t, h.proc.log))
	h.start(t, brokers...)
	eventually(t, "the brokers wait for a controller", func() error {
		if got := strings.Count(mustReadFile(t, h.proc.log)[earlierBytes:], waiting); got < len(brokers) {
			return fmt.Errorf("%d of %d brokers are waiting", got, len(brokers))
		}
		return nil
	})
}

// discardFatalRecord recovers from logs that all have a record which no controller can replay. A
// topic is newer than that record, so the plan must take it from the brokers' disks.
func discardFatalRecord(t *testing.T, c *disasterCluster) {
	follows(t, procedures.EndSeedEarlier)
	var offset int64
	eventually(t, "the metadata log ends with a batch that has only a NoOpRecord", func() error {
		log := openNodeLog(t, c.nodes[4])
		isNoOp := false
		for record, err := range log.Records(metalog.Since(0), metalog.AllNoOps()) {
			if err != nil {
				return err
			}
			_, isNoOp = record.Record.(*metadata.NoOpRecord)
			offset = record.Offset
		}
		if !isNoOp {
			return fmt.Errorf("offset %d has another record", offset)
		}

		for batch, err := range log.Batches(0) {
			if err != nil || batch.BaseOffset == offset {
				return err
			}
		}
		return fmt.Errorf("offset %d shares its batch with earlier records", offset)
	})
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 300)
	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)
	for _, id := range []int{1, 4, 5, 6} {
		const unregisteredBroker = 9
		replaceRecord(t, c.nodes[id], offset, &metadata.FenceBrokerRecord{Id: unregisteredBroker})
	}

	line := "kraftctl recover plan --dead 2,3 " + strings.Join(c.brokerDirs(1, 4, 5, 6), " ")
	args := c.mustRefuseWithNewPlan(t, nodeCommand{Node: 1, Line: line},
		fmt.Sprintf(`run: kraftctl recover plan (.* --end-offset %d)\n`, offset))
	c.carryOut(t, c.plan(t, args...))
}

func openNodeLog(t *testing.T, n *node) *metalog.Log {
	t.Helper()
	displayPath := filepath.Join(n.logDir, metalog.PartitionDir)
	log, err := metalog.OpenLog(os.DirFS(n.logDir), metalog.PartitionDir, displayPath)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// replaceRecord replaces a batch of one record in the only metadata segment of a stopped node.
func replaceRecord(t *testing.T, n *node, offset int64, replacement metadata.Record) {
	t.Helper()
	log := openNodeLog(t, n)
	segment := metalog.BatchBuilder{Next: offset}
	isReplaced := false
	for batch, err := range log.Batches(0) {
		switch {
		case err != nil:
			t.Fatal(err)
		case batch.BaseOffset == offset:
			isReplaced = true
			segment.Epoch = batch.LeaderEpoch
			segment.Values(batch.MaxTimestamp, metadata.AppendFramed(nil, replacement, 0))
		default:
			segment.Data = append(segment.Data, batch.Data...)
		}
	}
	if !isReplaced {
		t.Fatalf("no batch of %s begins at offset %d", log.Path(""), offset)
	}
	mustWriteFile(t, log.Path(metalog.SegmentName(0)), string(segment.Data), 0o644)

	// The later batches have moved.
	for _, index := range globFiles(t, n.logDir, metalog.PartitionDir, "*index") {
		mustRemoveAll(t, index)
	}
}
