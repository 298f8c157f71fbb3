//go:build conformance

package conformance

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestDoctorFullDisk fills a broker's disk to 98%. doctor must report the full disk, and its
// fix must free enough space.
func TestDoctorFullDisk(t *testing.T) {
	const diskBytes = 64 << 20

	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	mountSmallDisk(t, n.logDir)

	// Apply a changed retention quickly.
	n.set("log.initial.task.delay.ms", "500")
	n.set("log.retention.check.interval.ms", "500")
	allowAging(n)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	ageCluster(t, n)

	createTopicOn(t, n, "large", map[string]string{"segment.bytes": "1048576", "file.delete.delay.ms": "0"})
	produceRandom(t, n, "large", 40<<20)

	// Use up the remaining space with a file that is not Kafka's.
	var disk syscall.Statfs_t
	if err := syscall.Statfs(n.logDir, &disk); err != nil {
		t.Fatal(err)
	}
	const wantFreeBytes = diskBytes * 2 / 100
	freeBytes := int64(disk.Bavail) * int64(disk.Bsize) //nolint:unconvert // needed on 32-bit systems
	filler := make([]byte, freeBytes-wantFreeBytes)
	if err := os.WriteFile(filepath.Join(n.logDir, "filler"), filler, 0o644); err != nil {
		t.Fatal(err)
	}

	// Only the oldest records of the large topic may be deleted.
	client := connect(t, n.address())
	createTopic(t, client, "small", 1)
	produce(t, client, "small", "kept")
	produce(t, client, "large", "newest")

	const wantTopics = "largest topics: large (40."
	if got := runDoctor(t, []*node{n}).firstFinding(); !strings.Contains(got, wantTopics) {
		t.Errorf("the first finding is %q, want one with %q", got, wantTopics)
	}

	// Without the broker's help, doctor measures the directory. It does so only below 1% of free space.
	rest := filepath.Join(n.logDir, "rest")
	mustWriteFile(t, rest, strings.Repeat("x", wantFreeBytes*2/3), 0o644)
	if got := runCommand(t, "", kraftctl(t), "doctor", n.logDir); !strings.Contains(got.stdout, wantTopics) {
		t.Errorf("doctor on the log directory does not print %q: %v", wantTopics, got)
	}
	if err := os.Remove(rest); err != nil {
		t.Fatal(err)
	}

	follows(t, risky.ReduceRetention)
	diagnoseAndFix(t, []*node{n}, "disk-full: the disk of broker 1 is 98% full")
	n.stop(t)
	startAll(t, n)

	mustHaveVoters(t, n.address(), 1)
	mustHaveRecentRecords(t, n)
	if got := consume(t, n.address(), "small"); got != "kept" {
		t.Errorf("consumed %q from topic small, want kept", got)
	}
	keptBytes := 0
	consumer := connect(t, n.address(), kgo.ConsumeTopics("large"))
	for last := ""; last != "newest"; {
		for _, last = range consumeValues(t, consumer, "large", 1)[0] {
			keptBytes += len(last)
		}
	}
	if want := 19 << 20; keptBytes < want {
		t.Errorf("topic large has kept %d bytes, want at least %d", keptBytes, want)
	}
}

// TestRunbookFullDisk follows the runbook for a node that a full disk has stopped.
func TestRunbookFullDisk(t *testing.T) {
	const diskBytes, records = 64 << 20, 50

	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	mountSmallDisk(t, n.logDir)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	createTopic(t, client, "orders", 1)
	for range records {
		produce(t, client, "orders", "kept")
	}

	filler := filepath.Join(n.logDir, "filler")
	if err := os.WriteFile(filler, make([]byte, diskBytes), 0o644); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk returned %v, want ENOSPC", err)
	}
	tooLarge := make([]byte, 256<<10)
	_, _ = rand.Read(tooLarge) // never fails; random data cannot be compressed
	client.Produce(requestContext(t), &kgo.Record{Topic: "orders", Value: tooLarge}, nil)
	eventually(t, "the node exits", func() error {
		if !n.proc.hasExited() {
			return errors.New("still running")
		}
		return nil
	})

	if got := runCommand(t, "", kraftctl(t), "doctor", n.conf); !strings.Contains(got.stdout, "largest topics: ") {
		t.Errorf("doctor does not list the topics on the full disk: %v", got)
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	runCommand(t, "", kraftctl(t), "preflight", n.conf, "--kafka-version", "4.3").mustSucceed(t, "preflight")
	startAll(t, n)

	// The client may have retried the large record, which then follows the others.
	values := consumeValues(t, connect(t, n.address(), kgo.ConsumeTopics("orders")), "orders", records)[0]
	if strings.Join(values[:records], "") != strings.Repeat("kept", records) {
		t.Errorf("the first %d records are not the acknowledged ones", records)
	}
}
