//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestOnlyNodeRestoresStrays formats a cluster's only node again and uses it, and then follows the
// printed commands to get the older records back.
func TestOnlyNodeRestoresStrays(t *testing.T) {
	t.Parallel()
	const otherClusterID = "6T7tzqz1TfqDwRgDFjJ3rA"
	tests := []struct {
		version string
		quorum  func(*testing.T, ...*node)
		flags   []string // for formatting
	}{
		{version: newestVersion, quorum: dynamicQuorum, flags: []string{"--standalone"}},
		{version: "3.9.2", quorum: staticQuorum},
	}
	for i, test := range tests {
		t.Run(test.version, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			n := newShortRetentionNode(t, test.version)
			test.quorum(t, n)
			n.format(t, test.flags...)
			startAll(t, n)
			want := map[string][]string{}
			want["orders"] = writeNumbered(t, n, "orders", "old")
			want["clicks"] = writeNumbered(t, n, "clicks", "old")
			commitOffset(t, n, "orders", 42)
			n.stop(t)

			// The clients return at once, and create two of the old topics again.
			runInLogDir(t, n, "rm -r meta.properties __cluster_metadata-0")
			format := append([]string{"format", "--config", n.conf, "--cluster-id", otherClusterID}, test.flags...)
			n.kafka.storageTool(t, format...).mustSucceed(t, "format again")
			startAll(t, n)
			want["young"] = writeNumbered(t, n, "young", "old")
			writeNumbered(t, n, "clicks", "replaced")
			commitOffset(t, n, "young", 7)
			n.stop(t)
			copies := t.TempDir()
			runInLogDir(t, n, "cp -R orders-0.*-stray "+copies)

			follows(t, procedures.RebuildWithoutMetadata)
			fix := printedFixes(t, n.kafka, "doctor", n.conf)[0]
			steps := operator{cases: []string{"Otherwise"}}.selectSteps(t, fix.Options)
			plan := steps[len(steps)-1].Command.Args[1:]
			refusal := runCommand(t, n.dir, kraftctl(t), plan...)
			if !strings.Contains(refusal.stderr, "__consumer_offsets") || !strings.Contains(refusal.stderr, "clicks") {
				t.Fatalf("want a refusal that names both recreated topics, got %v", refusal)
			}
			_, move, _ := strings.Cut(refusal.stderr, "mkdir ")
			move, _, _ = strings.Cut(move, "\n")
			runCommand(t, n.dir, "sh", "-ec", "mkdir "+move).mustSucceed(t, "move the new topics aside")
			accepted := requestPlanIn(t, n.dir, plan[2:])
			applied := accepted.apply(t, n)

			mustKeepRecords(t, n, want)
			accepted.verify(t, applied)
			offsets, err := kadm.NewClient(connect(t, n.address())).FetchOffsets(requestContext(t), "readers")
			if got, _ := offsets.Lookup("orders", 0); err != nil || got.At != 42 {
				t.Errorf("committed offset of orders-0 = %d (%v), want 42", got.At, err)
			}
			n.stop(t)

			// The runbook reads the stray replicas of a larger cluster on a temporary node with a new ID.
			temporary := newShortRetentionNode(t, test.version)
			test.quorum(t, temporary)
			const moveStrays = `mkdir -p "$0"; mv ./*-stray "$0"`
			runCommand(t, copies, "sh", "-ec", moveStrays, temporary.logDir).mustSucceed(t, "move the copies")
			requestPlanIn(t, temporary.dir, []string{
				temporary.conf, "--dead", "1", "--without-metadata", "--cluster-id", clusterID,
				"--kafka-version", test.version, "--out", filepath.Join(temporary.dir, "seed"),
			}).apply(t, temporary)
			mustKeepRecords(t, temporary, map[string][]string{"orders": want["orders"]})
		})
	}
}

// newShortRetentionNode returns a combined node that applies retention within seconds.
func newShortRetentionNode(t *testing.T, version string) *node {
	t.Helper()
	n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
	n.set("log.initial.task.delay.ms", "1000")
	n.set("log.retention.check.interval.ms", "500")
	return n
}

// writeNumbered creates a topic unless it exists, and writes 100 records with a new producer.
func writeNumbered(t *testing.T, n *node, topic, prefix string) []string {
	t.Helper()
	client := connect(t, n.address())
	defer client.Close()
	createTopic(t, client, topic, 1)

	var values []string
	for i := range 100 {
		values = append(values, fmt.Sprint(prefix, i))
		produce(t, client, topic, values[i])
	}
	return values
}

// commitOffset commits an offset of partition 0 for the group "readers".
func commitOffset(t *testing.T, n *node, topic string, offset int64) {
	t.Helper()
	client := connect(t, n.address())
	defer client.Close()

	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	eventually(t, "the offset is committed", func() error {
		return kadm.NewClient(client).CommitAllOffsets(requestContext(t), "readers", offsets)
	})
}

// mustKeepRecords starts a node, and checks that its topics keep their records and accept new ones.
func mustKeepRecords(t *testing.T, n *node, want map[string][]string) {
	t.Helper()
	startAll(t, n)
	client := connect(t, n.address())
	defer client.Close()

	// The recovery sets unlimited retention, which would hide an untrimmed time index.
	week := []kadm.AlterConfig{{Name: "retention.ms", Value: new("604800000")}}
	for topic := range want {
		eventually(t, "the retention of "+topic+" is set", func() error {
			responses, err := kadm.NewClient(client).AlterTopicConfigs(requestContext(t), week, topic)
			if err != nil {
				return err
			}
			return responses[0].Err
		})
	}
	time.Sleep(5 * time.Second) // several retention checks

	for topic, old := range want {
		added := writeNumbered(t, n, topic, "new")
		consumer := connect(t, n.address(), kgo.ConsumeTopics(topic))
		mustRead(t, consumer, topic, map[int32][]string{0: append(old[:len(old):len(old)], added...)})
		consumer.Close()
	}
}
