//go:build conformance

package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// maxOutageError is how far the log's start and end of an outage may be from those that a producer sees.
const maxOutageError = 2 * time.Second

// TestOutages causes three outages under steady writes, and finds them in a copy of the controller's disk.
func TestOutages(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)

	// Kafka 4 keeps eligible leader replicas, and so writes other records than Kafka 3.
	for _, version := range []string{"3.9.2", newestVersion} {
		t.Run(version, func(t *testing.T) { testOutages(t, fetchKafka(t, version)) })
	}
}

func testOutages(t *testing.T, k *kafkaRelease) {
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 2, 3, 4)
	twoDisks, onlyReplica, follower := brokers[0], brokers[1], brokers[2]
	twoDisks.set("log.dirs", twoDisks.logDir+","+twoDisks.logDir+"2")
	twoDisks.set("metadata.log.dir", twoDisks.logDir+"-metadata")
	nodes := append([]*node{controller}, brokers...)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)

	// Kafka puts the two replicas of broker 2 on different disks.
	admin := connect(t, twoDisks.address())
	createAssignedTopic(t, admin, "ledger", nil, []int32{3})
	createAssignedTopic(t, admin, "payments", map[string]string{"min.insync.replicas": "2"}, []int32{2, 4})
	createAssignedTopic(t, admin, "audit", nil, []int32{2})
	ledger := startSteadyWriter(t, twoDisks, "ledger")
	payments := startSteadyWriter(t, twoDisks, "payments")
	audit := startSteadyWriter(t, twoDisks, "audit")

	ledgerPause := ledger.pauseDuring(t, func() { restartAfterPause(t, onlyReplica) })
	paymentsPause := payments.pauseDuring(t, func() { restartAfterPause(t, follower) })

	audit.waitForWrite(t)
	failedID := directoryIDOf(t, twoDisks, "audit-0")
	failedAt := time.Now()
	failDiskWith(t, twoDisks, "audit-0")
	eventually(t, "the controller has recorded the failed directory", func() error {
		if !slices.ContainsFunc(readOutages(t, controller.logDir), isOutage("directory-failed", "")) {
			return fmt.Errorf("directory %s has no outage", failedID)
		}
		return nil
	})
	killNodes(nodes...)

	disk := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(disk, os.DirFS(controller.logDir)); err != nil {
		t.Fatal(err)
	}
	t.Log(runCommand(t, t.TempDir(), kraftctl(t), "inspect", "timeline", disk, "--limit", "1"))
	outages := readOutages(t, disk)

	offline := onlyOutage(t, outages, "partition-offline", "ledger")
	offline.mustMatch(t, ledgerPause)
	if offline.Cause != "controlled-shutdown" || offline.BeganEarlier {
		t.Errorf("got %+v, want an outage that begins with a controlled shutdown", offline)
	}
	onlyOutage(t, outages, "under-min-isr", "payments").mustMatch(t, paymentsPause)

	directory := onlyOutage(t, outages, "directory-failed", "")
	if directory.DirectoryID != failedID {
		t.Errorf("got %+v, want an outage of directory %s", directory, failedID)
	}
	for _, o := range []outage{directory, onlyOutage(t, outages, "partition-offline", "audit")} {
		t.Logf("the log shows %q %s after the failure", o.Text, o.StartTime.Sub(failedAt))
		if o.Outcome != "not-ended" || o.Cause != "directory-failure" || o.StartTime.Before(failedAt) {
			t.Errorf("got %+v, want an outage that follows the failure at %s and has not ended", o, failedAt)
		}
	}
	mustListOnlyPartition(t, disk, failedID, "audit")
}

// restartAfterPause stops a broker cleanly, and starts it after a pause that is longer than any delay of a write.
func restartAfterPause(t *testing.T, n *node) {
	t.Helper()
	n.stop(t)
	time.Sleep(3 * maxOutageError)
	startAll(t, n)
}

// directoryIDOf returns the ID of the log directory of n that has a partition.
func directoryIDOf(t *testing.T, n *node, partition string) string {
	t.Helper()
	for _, disk := range n.dataDisks() {
		if exists(filepath.Join(disk, partition)) {
			return textBetween(mustReadFile(t, filepath.Join(disk, "meta.properties")), "directory.id=", "\n")
		}
	}
	t.Fatalf("node %d has no directory %s", n.id, partition)
	return ""
}

// mustListOnlyPartition checks that inspect partitions finds only the partition of topic in a log directory.
func mustListOnlyPartition(t *testing.T, disk, directoryID, topic string) {
	t.Helper()
	result := runCommand(t, t.TempDir(), kraftctl(t), "inspect", "partitions", disk, directoryID, "-o", "json")
	var report struct{ Rows []struct{ Topic string } }
	if err := json.Unmarshal([]byte(result.mustSucceed(t, "inspect partitions").stdout), &report); err != nil {
		t.Fatal(err)
	}
	if len(report.Rows) != 1 || report.Rows[0].Topic != topic {
		t.Errorf("got the partitions %v in directory %s, want only that of %s", report.Rows, directoryID, topic)
	}
}

// An outage is an element of "outages" in the report of inspect timeline.
type outage struct {
	Kind, Outcome, Cause string
	StartTime, EndTime   time.Time
	BeganEarlier         bool
	DirectoryID          string
	Topics               []string
	Text                 string
}

func readOutages(t *testing.T, disk string) []outage {
	t.Helper()
	result := runCommand(t, t.TempDir(), kraftctl(t), "inspect", "timeline", disk, "-o", "json")
	var report struct{ Outages []outage }
	if err := json.Unmarshal([]byte(result.mustSucceed(t, "inspect timeline").stdout), &report); err != nil {
		t.Fatal(err)
	}
	return report.Outages
}

// isOutage returns a test for the outages of a kind that include topic, or for all of them if topic is empty.
func isOutage(kind, topic string) func(outage) bool {
	return func(o outage) bool { return o.Kind == kind && (topic == "" || slices.Contains(o.Topics, topic)) }
}

// onlyOutage returns the outage that [isOutage] selects, and fails the test unless there is exactly one.
func onlyOutage(t *testing.T, outages []outage, kind, topic string) outage {
	t.Helper()
	found := sliceutil.Filter(outages, isOutage(kind, topic))
	if len(found) != 1 {
		t.Fatalf("got %+v, want one %s outage of %q", found, kind, topic)
	}
	return found[0]
}

// mustMatch checks that o agrees with the period in which writes failed.
func (o outage) mustMatch(t *testing.T, pause writePause) {
	t.Helper()
	startError := o.StartTime.Sub(pause.from)
	endError := o.EndTime.Sub(pause.to)
	t.Logf("%s: the start differs by %s and the end by %s from a pause of %s",
		o.Text, startError, endError, pause.to.Sub(pause.from))
	if startError.Abs() > maxOutageError || endError.Abs() > maxOutageError {
		t.Errorf("got %+v, want an outage from %s to %s, within %s", o, pause.from, pause.to, maxOutageError)
	}
}

// A steadyWriter keeps writing to a topic with acks=all, and notes the time of each acknowledgment.
type steadyWriter struct {
	mu   sync.Mutex
	acks []time.Time
}

// A writePause is the period between two consecutive acknowledgments.
type writePause struct{ from, to time.Time }

func startSteadyWriter(t *testing.T, seed *node, topic string) *steadyWriter {
	t.Helper()

	// With the default intervals, the client would notice the end of an outage seconds late.
	const interval = 100 * time.Millisecond
	client := connect(t, seed.address(), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.DisableIdempotentWrite(),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(interval), kgo.MetadataMaxAge(2*interval),
		kgo.RetryBackoffFn(func(int) time.Duration { return interval }))

	w := new(steadyWriter)
	var writing sync.WaitGroup
	writing.Go(func() {
		for ctx := t.Context(); ctx.Err() == nil; time.Sleep(interval) {
			attempt, cancel := context.WithTimeout(ctx, time.Second)
			if client.ProduceSync(attempt, &kgo.Record{Topic: topic}).FirstErr() == nil {
				w.mu.Lock()
				w.acks = append(w.acks, time.Now())
				w.mu.Unlock()
			}
			cancel()
		}
	})
	t.Cleanup(writing.Wait)
	return w
}

// waitForWrite waits for the next acknowledgment, and returns all so far.
func (w *steadyWriter) waitForWrite(t *testing.T) (acks []time.Time) {
	t.Helper()
	start := time.Now()
	eventually(t, "a write is acknowledged", func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		acks = slices.Clone(w.acks)
		if len(acks) == 0 || acks[len(acks)-1].Before(start) {
			return fmt.Errorf("no write was acknowledged since %s", start)
		}
		return nil
	})
	return acks
}

// pauseDuring returns the longest pause of the writes from before disturb until they succeed again.
func (w *steadyWriter) pauseDuring(t *testing.T, disturb func()) writePause {
	t.Helper()
	countBefore := len(w.waitForWrite(t))
	disturb()
	acks := w.waitForWrite(t)

	var longest writePause
	for i := countBefore; i < len(acks); i++ {
		if acks[i].Sub(acks[i-1]) > longest.to.Sub(longest.from) {
			longest = writePause{from: acks[i-1], to: acks[i]}
		}
	}
	return longest
}
