//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// startAgedCluster starts formatted nodes in one JVM, and calls ageCluster.
func startAgedCluster(t *testing.T, nodes ...*node) *jvmHost {
	t.Helper()
	h := newHost(t, nodes[0].kafka)
	h.start(t, nodes...)
	for _, n := range nodes {
		if n.isBroker() {
			waitForBroker(t, n)
		}
	}
	ageCluster(t, nodes...)
	return h
}

// mustServeRecentRecords runs ensure, starts a broker, counts its records, and stops it again.
func mustServeRecentRecords(t *testing.T, h *jvmHost, n *node) {
	t.Helper()
	n.ensure(t).mustSucceed(t, "ensure")
	h.start(t, n)
	waitForBroker(t, n)
	mustHaveRecentRecords(t, n)
	h.send(t, fmt.Sprintf("stop %d", n.id))
}

// setLogDirs writes the node's configuration with other log directories.
func (n *node) setLogDirs(t *testing.T, dirs ...string) {
	t.Helper()
	n.set("log.dirs", strings.Join(dirs, ","))
	n.writeConf(t)
}

// moveSubdirectory moves a partition to another log directory, which it creates if necessary.
func moveSubdirectory(t *testing.T, name, from, to string) {
	t.Helper()
	if err := os.MkdirAll(to, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
		t.Fatal(err)
	}
}

// TestChangedLogDirs moves a partition's only replica to a new disk and back. A directory may be
// removed from log.dirs only while it does not have that replica.
func TestChangedLogDirs(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			n := newNode(t, k, 11, "broker")
			allowAging(controller, n)
			staticQuorum(t, controller, n)
			controller.format(t)
			n.format(t)
			h := startAgedCluster(t, controller, n)
			h.send(t, "stop 11")

			const partition = recentTopic + "-0"
			moveSubdirectory(t, partition, n.logDir, secondDisk(n))
			n.setLogDirs(t, n.logDir, secondDisk(n))
			mustServeRecentRecords(t, h, n)

			n.setLogDirs(t, n.logDir)
			mustBlock(t, n.ensure(t), exitRefused, "partitions: "+partition)

			// The broker must report the replica's new location before the old directory is removed.
			moveSubdirectory(t, partition, secondDisk(n), n.logDir)
			if got := n.ensure(t).mustSucceed(t, "ensure"); !strings.Contains(got.stderr, "[directory-removed-early]") {
				t.Errorf("ensure must warn about the removed directory, got %v", got)
			}
			n.setLogDirs(t, n.logDir, secondDisk(n))
			mustServeRecentRecords(t, h, n)

			// Without the first directory, only the controller can tell what is missing.
			n.setLogDirs(t, secondDisk(n))
			mustBlock(t, n.ensure(t), exitRefused, "partitions: "+partition)

			n.setLogDirs(t, n.logDir)
			mustServeRecentRecords(t, h, n)
		})
	}
}

// TestReplicatedDiskRemoved removes a directory whose partition is in sync on another broker. The
// broker copies the records, and then serves them alone.
func TestReplicatedDiskRemoved(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			requireFullSuite(t)
			beginParallel(t)
			k := fetchKafka(t, version)
			n := newNode(t, k, 11, "broker")
			n.set("metadata.log.dir", filepath.Join(n.dir, "metadata"))
			n.setLogDirs(t, n.logDir, secondDisk(n))
			nodes := []*node{newNode(t, k, 1, "controller"), n, newNode(t, k, 12, "broker")}
			allowAging(nodes...)
			staticQuorum(t, nodes...)
			for _, each := range nodes {
				each.format(t)
			}
			h := startAgedCluster(t, nodes...)
			h.send(t, "stop 11")
			h.send(t, "stop 12")
			h.send(t, "stop 1")

			remaining := n.logDir
			if exists(filepath.Join(remaining, recentTopic+"-0")) {
				remaining = secondDisk(n)
			}
			n.setLogDirs(t, remaining)
			n.ensure(t).mustSucceed(t, "ensure without the disk")
			n.setLogDirs(t, remaining, filepath.Join(n.dir, "replacement"))
			n.ensure(t).mustSucceed(t, "ensure with a new disk")

			// The broker without the records starts first.
			h.start(t, nodes[0], n)
			waitForBroker(t, n)
			h.start(t, nodes[2])
			waitForBroker(t, nodes[2])
			waitForReplicas(t, connect(t, n.address()))
			h.send(t, "stop 12")
			mustHaveRecentRecords(t, n)
		})
	}
}

// TestMetadataLogDirAdded adds metadata.log.dir to the only voter of a dynamic quorum.
func TestMetadataLogDirAdded(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	allowAging(n)
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	h := startAgedCluster(t, n)
	h.send(t, "stop 1")

	newDir := filepath.Join(n.dir, "metadata")
	n.set("metadata.log.dir", newDir)
	n.writeConf(t)
	got := n.ensure(t, "--standalone")
	if got.code != exitRefused || !strings.Contains(got.stderr, "[metadata-log-elsewhere]") || exists(newDir) {
		t.Fatalf("ensure must refuse and leave %s alone, got %v", newDir, got)
	}

	// The operator formats the directory anyway with Kafka's tool, and moves the log.
	n.kafka.storageTool(t, "format", "-t", clusterID, "-c", n.conf, "--no-initial-controllers", "--ignore-formatted").
		mustSucceed(t, "format")
	moveSubdirectory(t, metalog.PartitionDir, n.logDir, newDir)
	if got := n.ensure(t); !strings.Contains(got.stderr, "[voter-directory-id-differs]") {
		t.Fatalf("ensure must report the directory ID, got %v", got)
	}

	follows(t, risky.MoveMetadataLogBack)
	followProcedure(t, n.kafka, risky.MoveMetadataLogBack, "preflight", n.conf)
	n.set("metadata.log.dir", n.logDir)
	n.writeConf(t)
	mustServeRecentRecords(t, h, n)
}
