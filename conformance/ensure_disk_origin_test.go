//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// TestDiskOfAnotherCluster runs two clusters with the same node IDs and topic names. A controller and
// the broker of the first each get a disk of the second without meta.properties, and then their own.
func TestDiskOfAnotherCluster(t *testing.T) {
	t.Parallel()
	for _, quorum := range sample(1, []string{"dynamic", "static"}) {
		t.Run(quorum, func(t *testing.T) {
			beginParallel(t)
			other := startOriginLab(t, quorum)
			other.stop(t, other.nodes...)
			other.proc.kill()

			l := startOriginLab(t, quorum)
			for _, i := range []int{0, len(l.nodes) - 1} {
				n := l.nodes[i]
				l.stop(t, n)
				mustRemoveAll(t, filepath.Join(n.logDir, "meta.properties"))

				own := n.logDir + ".own"
				if err := os.Rename(n.logDir, own); err != nil {
					t.Fatal(err)
				}
				waitForOtherLeader(t, l.nodes[1], n)
				for _, foreign := range other.nodes {
					mustRefuseForeignDisk(t, n, foreign.logDir)
				}
				if err := os.Rename(own, n.logDir); err != nil {
					t.Fatal(err)
				}

				follows(t, risky.RecreateMetaProperties)
				fix := awaitProcedure(t, risky.RecreateMetaProperties, "preflight", n)
				operator{kafka: l.kafka}.follow(t, fix.FixOptions)
				l.start(t, n)
				l.checkAndWrite(t)
			}
		})
	}
}

// TestDiskOfRebuiltCluster rebuilds a cluster with the same ID. A controller and the broker then get their
// disks from before, with meta.properties. Each starts only after the fix has replaced its metadata log.
func TestDiskOfRebuiltCluster(t *testing.T) {
	beginParallel(t)
	earlier := startOriginLab(t, "static")
	earlier.stop(t, earlier.nodes...)
	earlier.proc.kill()

	l := startOriginLab(t, "static")
	for _, i := range []int{0, len(l.nodes) - 1} {
		n := l.nodes[i]
		l.stop(t, n)
		leader := l.nodes[1]
		waitForOtherLeader(t, leader, n)
		n.ensure(t).mustSucceed(t, "ensure on the node's own disk")

		own := n.logDir + ".own"
		if err := os.Rename(n.logDir, own); err != nil {
			t.Fatal(err)
		}
		mustCopyDir(t, earlier.nodes[i].logDir, n.logDir)

		// While the leader still counts the stopped node as caught up, the refusal can be node-replaced.
		mustBlock(t, n.ensure(t), exitRefused, fmt.Sprint("do not start node ", n.id))
		fix := awaitProcedure(t, risky.DiscardDivergedLog, "preflight", n)
		mustBlock(t, n.ensure(t), exitRefused, "metadata-lost")

		// The broker's current disk has the only replicas, so only the controller keeps the disk from before.
		if n == l.broker {
			mustRemoveAll(t, n.logDir)
			if err := os.Rename(own, n.logDir); err != nil {
				t.Fatal(err)
			}
		} else {
			follows(t, risky.DiscardDivergedLog)
			operator{
				kafka:        l.kafka,
				cases:        []string{"the running quorum has the right history"},
				placeholders: map[string]string{"LEADER_LOG": metadataLogOf(leader)},
			}.follow(t, fix.FixOptions)
		}
		n.ensure(t).mustSucceed(t, "ensure after the fix")
		l.start(t, n)
		l.checkAndWrite(t)
	}
}

// startOriginLab starts controllers 1, 2 and 3 in a "static" or "dynamic" quorum, and broker 11.
func startOriginLab(t *testing.T, quorum string) *metadataLab {
	t.Helper()
	k := fetchKafka(t, newestVersion)
	l := newMetadataLab(t, append(newNodes(t, k, "controller", 1, 2, 3), newNode(t, k, 11, "broker"))...)
	if quorum == "dynamic" {
		l.bootstrapDynamic(t)
		return l
	}

	staticQuorum(t, l.nodes...)
	for _, n := range l.nodes {
		n.format(t)
	}
	l.start(t, l.nodes...)
	l.checkAndWrite(t)
	return l
}

// mustRefuseForeignDisk mounts a copy of disk on n, without meta.properties, and removes it afterward.
func mustRefuseForeignDisk(t *testing.T, n *node, disk string) {
	t.Helper()
	meta := filepath.Join(n.logDir, "meta.properties")
	mustCopyDir(t, disk, n.logDir)
	defer mustRemoveAll(t, n.logDir)
	mustRemoveAll(t, meta)

	const finding = "metadata-log-unidentified"
	format := []string{"format", "-t", clusterID}
	if n.isController() && n.property("controller.quorum.voters") == "" {
		format = append(format, "--no-initial-controllers")
	}
	tests := []struct {
		args []string
		code int
		text string
	}{
		{format, 3, "has metadata records but no meta.properties"},
		{[]string{"ensure", "-t", clusterID}, 3, "meta.properties"},
		{[]string{"preflight"}, 1, finding},
		{[]string{"doctor"}, 1, finding},
	}
	for _, test := range tests {
		args := append([]string{"-c", n.conf, "--kafka-version", n.kafka.version}, test.args[1:]...)
		got := runCommand(t, n.dir, kraftctl(t), append(test.args[:1:1], args...)...)
		output := got.stdout + got.stderr
		t.Logf("%s on node %d:\n%s", test.args[0], n.id, output)

		usesDisk := strings.Contains(output, "kraftctl recover") || strings.Contains(output, "kraftctl ensure") ||
			strings.Contains(output, "--allow")
		if got.code != test.code || !strings.Contains(output, test.text) || usesDisk || exists(meta) {
			t.Fatalf("%s with disk %s: want exit code %d, %q, no way to use the disk and no new file; got %v",
				test.args[0], disk, test.code, test.text, got)
		}
	}
}
