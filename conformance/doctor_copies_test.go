//go:build conformance

package conformance

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

var copyCount = flag.Int("copies", 5, "how often TestCopiesOfBusyCluster copies each of its two clusters")

// TestCopiesOfBusyCluster copies the directories of healthy clusters one after another, while clients
// write, segments roll and expire, and topics come and go. No node stops, and the consumer finds every
// acknowledged record, so any problem that kraftctl reports is invented. The damaged twins of those copies
// have one node's disk from an earlier time, as after the restore of a snapshot, and must not pass.
func TestCopiesOfBusyCluster(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()

	t.Run("dedicated", func(t *testing.T) {
		beginParallel(t)
		k := fetchKafka(t, newestVersion)
		nodes := slices.Concat(newNodes(t, k, "controller", 1, 2, 3), newNodes(t, k, "broker", 11, 12, 13))
		staticQuorum(t, nodes...)
		copyBusyCluster(t, nodes)
	})
	t.Run("combined", func(t *testing.T) {
		beginParallel(t)
		nodes := newNodes(t, fetchKafka(t, "3.9.2"), combinedRoles, 11, 12, 13)
		dynamicQuorum(t, nodes...)
		copyBusyCluster(t, nodes, "--initial-controllers", initialControllers(nodes...))
	})
}

// busySettings make a node do in a minute what takes a production node days.
var busySettings = map[string]string{
	"metadata.log.max.record.bytes.between.snapshots": "4096",
	"metadata.log.segment.ms":                         "3000",
	"metadata.max.retention.ms":                       "10000",
	"replica.high.watermark.checkpoint.interval.ms":   "200",
	"log.flush.offset.checkpoint.interval.ms":         "200",
	"log.flush.start.offset.checkpoint.interval.ms":   "200",
	"log.retention.check.interval.ms":                 "500",
	"log.initial.task.delay.ms":                       "500",
	"log.segment.delete.delay.ms":                     "500",
	"log.index.size.max.bytes":                        "65536",

	// A slow machine must neither fence a broker nor depose the quorum leader.
	"broker.session.timeout.ms":          "60000",
	"controller.quorum.fetch.timeout.ms": "20000",
}

func copyBusyCluster(t *testing.T, nodes []*node, formatFlags ...string) {
	for _, n := range nodes {
		for key, value := range busySettings {
			n.set(key, value)
		}
		n.writeConf(t)
		n.format(t, formatFlags...)
	}
	newHost(t, nodes[0].kafka).start(t, nodes...)
	for _, n := range nodes {
		if n.isBroker() {
			waitForBroker(t, n)
		}
	}

	address := nodes[len(nodes)-1].address()
	client := connect(t, address, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	assignments := [][]int32{{11, 12, 13}, {12, 13, 11}, {13, 11, 12}}
	createAssignedTopic(t, client, "ledger", map[string]string{"segment.ms": "5000"}, assignments...)
	createAssignedTopic(t, client, "expiring", map[string]string{"segment.ms": "500", "retention.ms": "2000"},
		assignments...)
	createAssignedTopic(t, client, "single", nil, []int32{11})
	waitForReplicas(t, client)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var traffic sync.WaitGroup
	acknowledged := 0
	traffic.Go(func() { acknowledged = writeUntilDone(ctx, client, "ledger") })
	traffic.Go(func() { writeUntilDone(ctx, client, "expiring") })
	traffic.Go(func() { writeUntilDone(ctx, client, "single") })
	traffic.Go(func() { replaceTopicsUntilDone(ctx, client) })

	var copies [][]string
	for i := range *copyCount {
		copies = append(copies, copyOneAfterAnother(t, nodes, filepath.Join(t.ArtifactDir(), strconv.Itoa(i))))
	}
	stop()
	traffic.Wait()
	if found := countDistinctRecords(t, []string{address}, "ledger", acknowledged); found < acknowledged {
		t.Fatalf("the cluster has %d of %d acknowledged records, so it is not healthy", found, acknowledged)
	}

	for _, dirs := range copies {
		mustInventNothing(t, dirs)
	}

	// A cluster of combined nodes gets two twins too.
	for _, restored := range []*node{nodes[0], nodes[len(nodes)-1]} {
		twin := slices.Clone(copies[len(copies)-1])
		isRestored := func(dir string) bool { return filepath.Base(dir) == fmt.Sprint("node", restored.id) }
		twin[slices.IndexFunc(twin, isRestored)] = copies[0][slices.IndexFunc(copies[0], isRestored)]
		mustNotVouchFor(t, twin)
	}
}

// mustNotVouchFor fails if doctor passes some directories, or advises a start without a condition.
func mustNotVouchFor(t *testing.T, dirs []string) {
	t.Helper()
	got := runCommand(t, t.TempDir(), kraftctl(t), append([]string{"doctor", "--output", "json"}, dirs...)...)
	if got.code == exitOK || advisesPlainStart(t, got) {
		t.Errorf("doctor %s: got %v, want a problem or a doubt", dirs, got)
	}
}

// advisesPlainStart reports whether a JSON report of doctor has a start that nothing precedes or forbids.
func advisesPlainStart(t *testing.T, got commandResult) bool {
	t.Helper()
	var report struct{ Findings []finding.Fix }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of doctor: %v\n%v", err, got)
	}
	return slices.ContainsFunc(report.Findings, func(fix finding.Fix) bool {
		steps := fix.Steps()
		return len(fix.Forbids) == 0 && len(steps) > 0 && steps[0].Action.Verb == finding.VerbStart
	})
}

// TestCopiesOfStoppedCluster passes the directories of a cleanly stopped cluster. With its real disk, the
// controller may start. With an older one, it loses a topic, and that disk also looks like an earlier copy.
func TestCopiesOfStoppedCluster(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range cellVersions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			c := startCellCluster(t, version, intactAfterStop)
			c.captureDisks(t, earlierImage)
			c.addTopic(t, "u", c.replicas()...)
			for _, n := range slices.Backward(c.nodes) {
				c.stop(t, "shutdown", n)
			}

			dirs := sliceutil.Map(c.nodes, func(n *node) string { return n.logDir })
			run := func(command string) commandResult {
				return c.run(t, append([]string{command, "--kafka-version", version, "--output", "json"}, dirs...)...)
			}
			if got := run("doctor"); !advisesPlainStart(t, got) {
				t.Errorf("doctor does not simply advise starting the intact cluster: %v", got)
			}
			run("preflight").mustSucceed(t, "preflight on the intact disks")

			c.restoreDisks(t, earlierImage, c.controllers...)
			mustNotVouchFor(t, dirs)
			if got := run("doctor"); strings.Contains(got.stdout, "Do not ") {
				t.Errorf("doctor has a prohibition, although the controller may only have been copied first: %v", got)
			}
			if got := run("preflight"); got.code != exitProblem || !strings.Contains(got.stdout, "Do not start") {
				t.Errorf("preflight, to which doctor refers, does not forbid the start: %v", got)
			}
		})
	}
}

// writeUntilDone writes distinct records, and returns how many of them were acknowledged.
func writeUntilDone(ctx context.Context, client *kgo.Client, topic string) (acknowledged int) {
	for i := 0; ctx.Err() == nil; i++ {
		if client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: fmt.Append(nil, i)}).FirstErr() == nil {
			acknowledged++
		}
		time.Sleep(10 * time.Millisecond)
	}
	return acknowledged
}

// replaceTopicsUntilDone creates a topic with one record every second, and deletes an older one. It also
// moves the leaders of the topic "expiring". A request that fails only makes the cluster less busy.
func replaceTopicsUntilDone(ctx context.Context, client *kgo.Client) {
	admin := kadm.NewClient(client)
	for i := 0; ctx.Err() == nil; i++ {
		topic := fmt.Sprint("job-", i)
		if _, err := admin.CreateTopic(ctx, 1, int16(1+i%3), nil, topic); err == nil {
			_ = client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr()
		}
		_, _ = admin.DeleteTopic(ctx, fmt.Sprint("job-", i-3))

		var order kadm.AlterPartitionAssignmentsReq
		order.Assign("expiring", 0, []int32{11 + int32(i%3), 11 + int32((i+1)%3), 11 + int32((i+2)%3)})
		_, _ = admin.AlterPartitionAssignments(ctx, order)
		_, _ = admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{"expiring": {0: {}}})
		time.Sleep(time.Second)
	}
}

// copyOneAfterAnother copies the log directories of the nodes in a random order, and returns the copies.
func copyOneAfterAnother(t *testing.T, nodes []*node, target string) []string {
	t.Helper()
	var dirs []string
	for _, i := range rand.Perm(len(nodes)) {
		time.Sleep(rand.N(2 * time.Second))
		dir := filepath.Join(target, fmt.Sprint("node", nodes[i].id))
		if err := copySlowly(nodes[i].logDir, dir); err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

// copySlowly copies a directory as cp -a does on a large disk: in no particular order, with time between
// the files, and without those that vanish after it has listed them.
func copySlowly(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o750); err != nil {
		return err
	}
	for _, i := range rand.Perm(len(entries)) {
		copyEntry := copySparseFile
		if entries[i].IsDir() {
			copyEntry = copySlowly
		}
		name := entries[i].Name()
		err := copyEntry(filepath.Join(from, name), filepath.Join(to, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		time.Sleep(rand.N(20 * time.Millisecond))
	}
	return nil
}

// copySparseFile copies a file without writing the zeros of a preallocated index.
func copySparseFile(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.WriteFile(to, bytes.TrimRight(data, "\x00"), 0o600); err != nil {
		return err
	}
	return os.Truncate(to, int64(len(data)))
}

// mustInventNothing checks the answers of the commands that compare the copies of a healthy cluster.
func mustInventNothing(t *testing.T, dirs []string) {
	t.Helper()
	run := func(args ...string) commandResult {
		return runCommand(t, t.TempDir(), kraftctl(t), append(args, dirs...)...)
	}

	got := run("doctor", "--output", "json")
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of doctor: %v\n%v", err, got)
	}
	if got.code == exitProblem || strings.Contains(got.stdout, "Do not ") {
		t.Errorf("doctor %s: got %v, want neither a problem nor a prohibition", dirs, run("doctor", "--verbose"))
	}

	// On a slow machine, retention can delete all of an earlier copy's offsets before the last copy.
	got = run("inspect", "compare", "--output", "json")
	if got.code != exitOK && !strings.Contains(got.stdout, `"no-overlap"`) {
		t.Errorf("inspect compare %s: got %v, want exit code 0", dirs, run("inspect", "compare"))
	}
}
