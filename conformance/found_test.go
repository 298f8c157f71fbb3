//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

// TestFoundOrJoin runs the same ensure command before every start of three controllers, in
// every start order, and verifies that they form exactly one cluster. The first voter must
// rejoin that cluster after losing its disk, even during the first deployment.
func TestFoundOrJoin(t *testing.T) {
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, "controller"),
				newNode(t, k, 2, "controller"),
				newNode(t, k, 3, "controller"),
			}
			dynamicQuorum(t, nodes...)
			h := newHost(t, k)

			for i, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
				for _, n := range nodes {
					h.send(t, fmt.Sprintf("stop %d", n.id))
					if err := os.RemoveAll(n.logDir); err != nil {
						t.Fatal(err)
					}
				}

				id := "auto"
				if i%2 == 1 {
					id = clusterID
				}
				deadline := time.Now().Add(time.Hour)
				for len(order) > 0 {
					order = slices.DeleteFunc(order, func(i int) bool { return nodes[i].tryStart(t, h, id, deadline) })
				}
				mustFormOneCluster(t, nodes)
			}

			first := nodes[0]
			pastDeadline := time.Now().Add(-time.Hour)
			wipeFirstVoter := func() {
				if err := os.RemoveAll(first.logDir); err != nil {
					t.Fatal(err)
				}
			}
			h.send(t, "stop 1")
			wipeFirstVoter()
			if !first.tryStart(t, h, "auto", time.Now().Add(time.Hour)) {
				t.Fatal("the first voter does not join the cluster that runs")
			}
			mustFormOneCluster(t, nodes)

			for _, n := range nodes {
				h.send(t, fmt.Sprintf("stop %d", n.id))
			}
			wipeFirstVoter()
			if first.tryStart(t, h, clusterID, pastDeadline) {
				t.Fatal("the first voter started although no controller could confirm whether a cluster exists")
			}
			h.start(t, nodes[1:]...)
			eventually(t, "the first voter joins", func() error {
				if !first.tryStart(t, h, "auto", pastDeadline) {
					return errors.New("ensure is still waiting")
				}
				return nil
			})
			mustFormOneCluster(t, nodes)
		})
	}
}

// tryStart runs ensure with the given cluster ID and --first-deployment-until, starts the
// node if ensure succeeds, and reports whether it did.
func (n *node) tryStart(t *testing.T, h *jvmHost, id string, until time.Time) bool {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "ensure", "-c", n.conf, "-t", id, "--kafka-version", n.kafka.version,
		"--quorum", "auto", "--first-voter", "1", "--first-deployment-until", until.Format(time.RFC3339))
	t.Logf("node %d: %d\n%s%s", n.id, got.code, got.stdout, got.stderr)
	switch got.code {
	case 0:
		h.start(t, n)
		return true
	case 1:
		time.Sleep(time.Second)
		return false
	}
	t.Fatalf("ensure: exit %d, want 0 or 1", got.code)
	return false
}

// mustFormOneCluster adds all controllers as voters and verifies that they form one healthy
// cluster.
func mustFormOneCluster(t *testing.T, nodes []*node) {
	t.Helper()
	clusters := map[string]bool{}
	for _, n := range nodes {
		n.mustQuery(t, 0, "quorum", "join", "--wait", "60s")
		clusters[n.metaProperty(t, "cluster.id")] = true
	}
	status := nodes[0].mustQuery(t, 0, "quorum", "status")
	if len(clusters) != 1 || len(status.Voters) != len(nodes) || len(status.Problems) > 0 {
		t.Fatalf("clusters %v, %+v", clusters, status)
	}
}
