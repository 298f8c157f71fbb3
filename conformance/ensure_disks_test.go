//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestDisks verifies that a starting broker treats its replicas as preflight predicted.
func TestDisks(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	for _, topic := range []string{"kept", "lost", "other"} {
		createTopic(t, client, topic, 1)
		produce(t, client, topic, topic)
	}
	client.Close()
	n.stop(t)

	// Simulate a stale disk. It has a replica of the deleted topic "gone" and one of an
	// earlier topic named "other", and it lacks the replica of "lost".
	if err := os.CopyFS(filepath.Join(n.logDir, "gone-0"), os.DirFS(filepath.Join(n.logDir, "kept-0"))); err != nil {
		t.Fatal(err)
	}
	assignUnknownTopicID(t, filepath.Join(n.logDir, "gone-0"))
	assignUnknownTopicID(t, filepath.Join(n.logDir, "other-0"))
	mustRemoveAll(t, filepath.Join(n.logDir, "lost-0"))

	got := runCommand(t, n.dir, kraftctl(t), "preflight", "--kafka-version", "4.3", n.conf)
	for _, want := range []string{
		"not in the cluster metadata: gone-0",
		"the topic ID differs from the cluster metadata: other-0",
		"has the only replica [last-replica-lost]\n  partitions: lost-0",
	} {
		if got.code != exitProblem || !strings.Contains(got.stdout, want) {
			t.Fatalf("preflight: want exit code %d and %q, got %v", exitProblem, want, got)
		}
	}

	startAll(t, n)
	wantMatches := map[string]int{
		"gone-0":          0,
		"gone-0.*-stray":  1,
		"other-0":         1,
		"other-0.*-stray": 1,
		"lost-0":          1,
		"kept-0":          1,
	}
	eventually(t, "the broker does as predicted", func() error {
		for pattern, want := range wantMatches {
			if found := globFiles(t, n.logDir, pattern); len(found) != want {
				return fmt.Errorf("%s matches %v, want %d directories", pattern, found, want)
			}
		}
		return nil
	})
	if got := consume(t, n.address(), "kept"); got != "kept" {
		t.Errorf("consumed %q from topic kept, want kept", got)
	}
}

// assignUnknownTopicID gives a replica a topic ID that the cluster does not have.
func assignUnknownTopicID(t *testing.T, replicaDir string) {
	t.Helper()
	file := filepath.Join(replicaDir, "partition.metadata")
	header, _, _ := strings.Cut(mustReadFile(t, file), "topic_id")
	mustWriteFile(t, file, header+"topic_id: 4L6g3nShT-eMCtK--X86sw", 0o644)
}

// TestStrayPutBack renames stray replicas back by hand, and keeps their indexes. preflight must name
// the index files, and retention deletes the records of a replica whose files are not removed.
func TestStrayPutBack(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	n.set("log.initial.task.delay.ms", "1000")
	n.set("log.retention.check.interval.ms", "1000") // the first check can precede the partition's election
	allowAging(n)
	staticQuorum(t, n)
	n.format(t)

	// Recreating the topics with new IDs turns the first replicas into strays.
	recreateTopics(t, n, "old", "orders", "kept", "lost")
	recreateTopics(t, n, "", "kept", "lost")

	// The indexes of kept-0 are removed as preflight advises.
	restoreStrayReplica(t, n, "kept-0")
	follows(t, risky.RebuildIndexes)
	followProcedure(t, n.kafka, risky.RebuildIndexes, "preflight", "-c", n.conf)
	runCommand(t, n.dir, kraftctl(t), "preflight", "--kafka-version", "4.3", "-c", n.conf).mustSucceed(t, "preflight")

	// The indexes of lost-0 stay.
	restoreStrayReplica(t, n, "lost-0")
	mustReportUntrimmedIndex(t, n)

	startAll(t, n)
	eventually(t, "retention deletes the records of lost-0", func() error {
		if exists(filepath.Join(n.logDir, "lost-0", "00000000000000000000.log")) {
			return errors.New("the first segment still exists")
		}
		return nil
	})
	if got := consume(t, n.address(), "kept"); got != "old" {
		t.Errorf("consumed %q from topic kept, want old", got)
	}
	mustHaveVoters(t, n.address(), 1)
}

// recreateTopics deletes the metadata log of a stopped node, and runs the node to create
// topics, of which the last must be "lost". Each topic gets one record, unless value is empty.
func recreateTopics(t *testing.T, n *node, value string, topics ...string) {
	t.Helper()
	runInLogDir(t, n, "rm -rf __cluster_metadata-0")
	startAll(t, n)

	client := connect(t, n.address())
	forceSnapshot(t, client, n)
	for _, topic := range topics {
		createTopic(t, client, topic, 1)
		if value != "" {
			produce(t, client, topic, value)
		}
	}
	mustBeNewerThanSnapshots(t, client, topics[0], n)
	client.Close()

	eventually(t, "the broker has both replicas", func() error {
		_, err := os.Stat(filepath.Join(n.logDir, "lost-0", "partition.metadata"))
		return err
	})
	n.stop(t)
}

// restoreStrayReplica replaces a partition's replica with its stray predecessor, which
// receives the current topic ID.
func restoreStrayReplica(t *testing.T, n *node, partition string) {
	t.Helper()
	const script = "cp %[1]s/partition.metadata %[1]s.*-stray/; rm -r %[1]s; mv %[1]s.*-stray %[1]s"
	runInLogDir(t, n, fmt.Sprintf(script, partition))
}

// mustReportUntrimmedIndex checks that preflight reports the rule time-index-untrimmed.
func mustReportUntrimmedIndex(t *testing.T, n *node) {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "preflight", "--kafka-version", "4.3", "-c", n.conf)
	if got.code != exitProblem || !strings.Contains(got.stdout, "[time-index-untrimmed]") {
		t.Fatalf("preflight: want exit code %d and time-index-untrimmed, got %v", exitProblem, got)
	}
}

// runInLogDir runs a shell script in the node's log directory.
func runInLogDir(t *testing.T, n *node, script string) {
	t.Helper()
	runCommand(t, n.logDir, "sh", "-ec", script).mustSucceed(t, script)
}
