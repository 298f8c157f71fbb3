//go:build conformance

package conformance

import (
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// liveVersions are the Kafka versions whose metadata log is read over the network.
var liveVersions = []string{"3.5.2", "3.9.2", "4.1.2", "4.3.1", newestVersion}

// controllersURL returns the kafka:// URL of the controllers among nodes.
func controllersURL(nodes ...*node) string {
	var controllers []string
	for _, n := range nodes {
		if n.isController() {
			controllers = append(controllers, n.controllerAddress())
		}
	}
	return kafka.Scheme + strings.Join(controllers, ",")
}

// TestLiveBackup verifies that a backup over the network matches the leader's log byte for
// byte, and that a node restored from it has all of the cluster's metadata.
func TestLiveBackup(t *testing.T) {
	t.Parallel()
	for _, version := range sample(2, liveVersions) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			n := newSnapshottingNode(t, k)

			startAll(t, n)
			populateForBackup(t, n)
			before := describeCluster(t, n.address())
			archive := filepath.Join(t.TempDir(), "live.tar.zst")
			backup := runCommand(t, n.dir, kraftctl(t), "backup", controllersURL(n), "--all", "--out", archive)
			backup.mustSucceed(t, "backup")
			t.Log(backup.stdout)
			n.stop(t)
			mustMatchDisk(t, archive, n)

			id := n.metaProperty(t, "cluster.id")
			deleteLogDirs(t, n)
			if k.atLeast("3.7") {
				mustRestore(t, archive, n, "--dead", "1")
			} else {
				mustRestore(t, archive, n, "--dead", "1", "--cluster-id", id)
			}

			startAll(t, n)
			if after := describeCluster(t, n.address()); !slices.Equal(before, after) {
				t.Errorf("the restored cluster differs\nbefore:\n%s\nafter:\n%s",
					strings.Join(before, "\n"), strings.Join(after, "\n"))
			}
			mustLogIn(t, n)
			mustRoundTripRecord(t, n.address())
		})
	}
}

// newSnapshottingNode returns a formatted combined node with an authorizer and the user
// alice, which writes snapshots frequently.
func newSnapshottingNode(t *testing.T, k *kafkaRelease) *node {
	t.Helper()
	n := newNode(t, k, 1, combinedRoles)
	n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	n.set("super.users", "User:ANONYMOUS")
	n.set("metadata.log.max.record.bytes.between.snapshots", "3000")
	if k.atLeast("4.1") {
		dynamicQuorum(t, n)
		n.format(t, "--standalone", "--add-scram", alice)
	} else {
		staticQuorum(t, n)
		n.format(t, "--add-scram", alice)
	}
	return n
}

// mustMatchDisk checks that the batches in a backup are a large, unchanged part of the node's
// metadata log.
func mustMatchDisk(t *testing.T, archive string, n *node) {
	t.Helper()

	// The node kept writing after the backup, so the disk has more batches.
	backedUp := readLogBatches(t, archive)
	onDisk := readLogBatches(t, n.logDir)
	if len(backedUp) < len(onDisk)/2 {
		t.Errorf("the backup has %d bytes, want at least half of the %d on disk", len(backedUp), len(onDisk))
	}
	if !bytes.Contains(onDisk, backedUp) {
		t.Error("the batches in the backup differ from those on disk")
	}
}

// readLogBatches returns the concatenated batches of the metadata log in a directory or
// archive.
func readLogBatches(t *testing.T, path string) []byte {
	t.Helper()
	src, err := inputfs.Open(path, inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	dirs, err := metalog.Find(src.FS, src.Dir, src.DisplayPath)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("metalog.Find(%s) = %v, %v; want one directory", path, dirs, err)
	}
	var all []byte
	for b, err := range dirs[0].Log.Batches(0) {
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b.Data...)
	}
	return all
}

// TestLiveFollow follows the metadata log while topics are created, snapshots are taken
// and leaders are killed. Every committed record must appear exactly once and in order.
func TestLiveFollow(t *testing.T) {
	t.Parallel()
	versions := []string{"4.3.1"}
	duration := 15 * time.Second
	if sampling.IsFullSuite() {
		versions = liveVersions
		duration = 2 * time.Minute
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			broker := newNode(t, k, 4, "broker")
			nodes := append(newNodes(t, k, "controller", 1, 2, 3), broker)
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.set("metadata.log.max.record.bytes.between.snapshots", "100000")
				n.writeConf(t)
				n.format(t)
			}

			startAll(t, nodes...)
			stopFollowing := followLog(t, controllersURL(nodes...))
			topics, kills := createTopicsAndKillLeaders(t, nodes, broker, duration)
			time.Sleep(2 * time.Second) // let the last records reach all nodes
			followed := stopFollowing()
			for _, n := range nodes {
				n.stop(t)
			}

			onDisk := runCommand(t, broker.dir, kraftctl(t), "inspect", "dump", broker.logDir, "--from", "1",
				"--output", "jsonl", "--jq", recordFields)
			onDisk.mustSucceed(t, "dump")

			records := strings.Count(followed, "\n")
			t.Logf("%d topics, %d leaders killed, %d records followed", topics, kills, records)
			if kills == 0 {
				t.Error("no leader was killed, want at least one")
			}
			if records < topics {
				t.Errorf("followed %d records, want at least one for each of the %d topics", records, topics)
			}
			mustBeginWithLines(t, onDisk.stdout, followed)
		})
	}
}

// recordFields is the jq expression for the fields that TestLiveFollow compares.
const recordFields = "[.offset, .epoch, .type, .data]"

// followLog starts "inspect dump --watch". The returned function interrupts the command and
// returns its output, which has one line per record.
func followLog(t *testing.T, url string) (stop func() string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(kraftctl(t), "inspect", "dump", url, "--watch", "--from", "1",
		"--output", "jsonl", "--jq", recordFields)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.SysProcAttr = killOnParentExit()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	return func() string {
		if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil || stderr.Len() > 0 {
			t.Errorf("inspect dump --watch ended with error %v and stderr %q, want neither", err, &stderr)
		}
		return stdout.String()
	}
}

// createTopicsAndKillLeaders creates topics for the given duration, and now and then kills
// and restarts the quorum leader. The nodes must be in the order of their IDs, starting at 1.
func createTopicsAndKillLeaders(t *testing.T, nodes []*node, broker *node, duration time.Duration) (topics, kills int) {
	t.Helper()
	const (
		topicsPerRound     = 20
		topicsBeforeKill   = 100
		topicsBetweenKills = 400
	)

	client := connect(t, broker.address())
	deadline := time.Now().Add(duration)
	for time.Now().Before(deadline) {
		for range topicsPerRound {
			createTopic(t, client, fmt.Sprintf("topic-%d", topics), 1)
			topics++
		}

		// The leader is killed after 100 topics, after 500, after 900, and so on.
		if topics%topicsBetweenKills != topicsBeforeKill {
			continue
		}

		status, err := describeQuorum(t, client)
		if err != nil || status.leader < 1 {
			continue // there is no known leader to kill
		}
		leader := nodes[status.leader-1]
		killNodes(leader)
		kills++
		createTopic(t, client, fmt.Sprintf("after-%d", kills), 1)
		startAll(t, leader)
	}
	return topics, kills
}

// mustBeginWithLines checks that the dump of the disk begins with the complete lines of the
// followed output.
func mustBeginWithLines(t *testing.T, onDisk, followed string) {
	t.Helper()
	want := strings.SplitAfter(onDisk, "\n")
	got := strings.SplitAfter(followed, "\n")
	for i := range strings.Count(followed, "\n") {
		if i >= len(want) {
			t.Fatalf("followed line %d is %q, but the dump of the disk has ended", i+1, got[i])
		}
		if got[i] != want[i] {
			t.Fatalf("followed line %d is %q, want %q as on the disk", i+1, got[i], want[i])
		}
	}
}

// TestLiveUncommitted verifies that records that a majority has not replicated are shown
// only with --uncommitted, and are then marked as such.
func TestLiveUncommitted(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	nodes := newNodes(t, k, "controller", 1, 2, 3)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.set("controller.quorum.fetch.timeout.ms", "10000") // keeps an isolated leader in office
		n.writeConf(t)
		n.format(t)
	}

	startAll(t, nodes...)
	for _, n := range nodes {
		n.mustQuery(t, exitOK, "ready", "--wait", "60s")
	}
	status := nodes[0].mustQuery(t, exitOK, "quorum", "status")
	leader := nodes[status.LeaderID-1]

	// Freeze the followers, so that the leader's next records are not committed.
	defer killNodes(nodes...) // a frozen node cannot shut down
	for _, n := range nodes {
		if n == leader {
			continue
		}
		if err := n.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
	}

	time.Sleep(3 * time.Second) // the leader appends two records a second
	lastRecords := func(flags ...string) string {
		args := []string{
			"inspect", "dump", controllersURL(leader),
			"--type", "no-op,feature-level,leader-change", // a new quorum may not have committed three no-ops
			"--reverse", "--limit", "3", "--output", "jsonl", "--jq", ".uncommitted",
		}
		return runCommand(t, nodes[0].dir, kraftctl(t), append(args, flags...)...).mustSucceed(t, "dump").stdout
	}
	if committed := lastRecords(); committed != "null\nnull\nnull\n" {
		t.Errorf("without --uncommitted, the last records have uncommitted=%q, want null three times", committed)
	}
	if all := lastRecords("--uncommitted"); all != "true\ntrue\ntrue\n" {
		t.Errorf("with --uncommitted, the last records have uncommitted=%q, want true three times", all)
	}
}
