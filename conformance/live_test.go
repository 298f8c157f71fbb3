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

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// liveVersions are the Kafka versions whose metadata log is read over the network.
var liveVersions = []string{"3.5.2", "3.9.2", "4.1.2", "4.3.1", "4.4.0"}

// controllersURL returns the kafka:// URL of the controllers among nodes.
func controllersURL(nodes ...*node) string {
	var controllers []string
	for _, n := range nodes {
		if n.isController() {
			controllers = append(controllers, fmt.Sprintf("127.0.0.1:%d", n.controllerPort))
		}
	}
	return remote.Scheme + strings.Join(controllers, ",")
}

// TestLiveBackup verifies that a backup over the network matches the leader's log byte for
// byte, and that a node restored from it has all of the cluster's metadata.
func TestLiveBackup(t *testing.T) {
	for _, version := range sample(2, liveVersions) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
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

			startAll(t, n)
			populateForBackup(t, n)
			before := describeCluster(t, n.address())
			archive := filepath.Join(t.TempDir(), "live.tar.zst")
			t.Log(runCommand(t, n.dir, kraftctl(t), "backup", controllersURL(n), "--all",
				"--out", archive).mustSucceed(t, "backup").stdout)
			n.stop(t)

			live := readLogBatches(t, archive)
			disk := readLogBatches(t, n.logDir)
			if len(live) < len(disk)/2 || !bytes.Contains(disk, live) {
				t.Errorf("the %d bytes of the log are not those of the disk, which has %d", len(live), len(disk))
			}

			id := n.metaProperty(t, "cluster.id")
			deleteLogDirs(t, n)
			if k.atLeast("3.7") {
				mustRestore(t, archive, n)
			} else {
				mustRestore(t, archive, n, "--cluster-id", id, "--kafka-version", version)
			}

			startAll(t, n)
			if after := describeCluster(t, n.address()); !slices.Equal(before, after) {
				t.Errorf("before:\n%s\nafter:\n%s", strings.Join(before, "\n"), strings.Join(after, "\n"))
			}
			mustLogIn(t, n)
			mustRoundTripRecord(t, n.address())
		})
	}
}

// readLogBatches returns the concatenated batches of the metadata log in a directory or
// archive.
func readLogBatches(t *testing.T, path string) []byte {
	t.Helper()
	src, err := source.Open(path, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	dirs, err := metalog.Find(src.FS, src.Dir, src.DisplayPath)
	if err != nil || len(dirs) != 1 {
		t.Fatalf("%v, %v", dirs, err)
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
	versions := []string{"4.3.1"}
	duration := 15 * time.Second
	if isFullSuite() {
		versions = liveVersions
		duration = 2 * time.Minute
	}
	for _, version := range versions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, "controller"),
				newNode(t, k, 2, "controller"),
				newNode(t, k, 3, "controller"),
				newNode(t, k, 4, "broker"),
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.set("metadata.log.max.record.bytes.between.snapshots", "100000")
				n.writeConf(t)
				n.format(t)
			}

			startAll(t, nodes...)
			broker := nodes[3]

			const projection = "[.offset, .epoch, .type, .data]"
			var followed, stderr bytes.Buffer
			follow := exec.Command(kraftctl(t), "inspect", "dump", controllersURL(nodes...), "--follow", "--from", "1",
				"--output", "jsonl", "--jq", projection)
			follow.Stdout = &followed
			follow.Stderr = &stderr
			follow.SysProcAttr = killOnParentExit()
			if err := follow.Start(); err != nil {
				t.Fatal(err)
			}

			client := connect(t, broker.address())
			topics := 0
			kills := 0
			for end := time.Now().Add(duration); time.Now().Before(end); {
				for range 20 {
					createTopic(t, client, fmt.Sprintf("topic-%d", topics), 1)
					topics++
				}
				if topics%400 != 100 {
					continue
				}
				q, err := describeQuorum(t, client)
				if err != nil || q.leader < 1 {
					continue
				}
				leader := nodes[q.leader-1]
				killNodes(leader)
				kills++
				createTopic(t, client, fmt.Sprintf("after-%d", kills), 1)

				startAll(t, leader)
			}

			time.Sleep(2 * time.Second) // let the last records reach all nodes
			if err := follow.Process.Signal(syscall.SIGINT); err != nil {
				t.Fatal(err)
			}
			if err := follow.Wait(); err != nil || stderr.Len() > 0 {
				t.Errorf("%v\n%s", err, &stderr)
			}
			for _, n := range nodes {
				n.stop(t)
			}

			lines := strings.Count(followed.String(), "\n")
			onDisk := runCommand(t, broker.dir, kraftctl(t), "inspect", "dump", broker.logDir, "--from", "1",
				"--output", "jsonl", "--jq", projection)
			onDisk.mustSucceed(t, "dump")
			t.Logf("%d topics, %d leaders killed, %d records followed", topics, kills, lines)
			if kills == 0 || lines < topics {
				t.Error("want at least one killed leader, and at least one record per topic")
			}

			want := strings.SplitAfter(onDisk.stdout, "\n")
			for i, line := range strings.SplitAfter(followed.String(), "\n")[:lines] {
				if i >= len(want) || line != want[i] {
					t.Fatalf("line %d is %s, and on the broker's disk, of %d lines, %s",
						i, line, len(want), want[min(i, len(want)-1)])
				}
			}
		})
	}
}

// TestLiveUncommitted verifies that records that a majority has not replicated are shown
// only with --uncommitted, and are then marked as such.
func TestLiveUncommitted(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	nodes := []*node{newNode(t, k, 1, "controller"), newNode(t, k, 2, "controller"), newNode(t, k, 3, "controller")}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.set("controller.quorum.fetch.timeout.ms", "10000") // keeps an isolated leader in office
		n.writeConf(t)
		n.format(t)
	}

	startAll(t, nodes...)
	for _, n := range nodes {
		n.mustQuery(t, 0, "ready", "--wait", "60s")
	}
	leader := nodes[0].mustQuery(t, 0, "quorum", "status").LeaderID

	defer killNodes(nodes...) // a frozen node cannot shut down
	for _, n := range nodes {
		if n.id != leader {
			if err := n.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
		}
	}

	time.Sleep(3 * time.Second) // the leader appends two records a second
	lastRecords := func(args ...string) string {
		args = append([]string{
			"inspect",
			"dump",
			controllersURL(nodes[leader-1]),
			"--reverse",
			"--limit",
			"3",
			"--output",
			"jsonl",
			"--jq",
			".uncommitted",
		}, args...)
		return runCommand(t, nodes[0].dir, kraftctl(t), args...).mustSucceed(t, "dump").stdout
	}
	if committed := lastRecords(); committed != "null\nnull\nnull\n" {
		t.Errorf("without --uncommitted:\n%s", committed)
	}
	if all := lastRecords("--uncommitted"); all != "true\ntrue\ntrue\n" {
		t.Errorf("with --uncommitted:\n%s", all)
	}
}
