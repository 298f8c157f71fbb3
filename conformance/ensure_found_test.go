//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestFoundOrJoin runs the same ensure command before every start of three controllers, in
// every start order, and verifies that they form exactly one cluster. The first voter must
// rejoin that cluster after losing its disk, even during the first deployment.
func TestFoundOrJoin(t *testing.T) {
	t.Parallel()
	// Each order lists indexes of nodes.
	startOrders := [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}}

	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := newNodes(t, k, "controller", 1, 2, 3)
			dynamicQuorum(t, nodes...)
			h := newHost(t, k)

			for i, order := range startOrders {
				// Alternate between a generated and an explicit cluster ID.
				id := "auto"
				if i%2 == 1 {
					id = clusterID
				}
				bootstrapInOrder(t, h, nodes, order, id)
			}
			rejoinRunningCluster(t, h, nodes)
			rejoinStoppedCluster(t, h, nodes)
		})
	}
}

// bootstrapInOrder erases all nodes and starts them in the given order. A node for which
// ensure waits is tried again after the others.
func bootstrapInOrder(t *testing.T, h *jvmHost, nodes []*node, order []int, id string) {
	t.Helper()
	for _, n := range nodes {
		h.send(t, fmt.Sprintf("stop %d", n.id))
		mustRemoveAll(t, n.logDir)
	}

	deadline := time.Now().Add(time.Hour)
	pending := order
	for len(pending) > 0 {
		var waiting []int
		for _, i := range pending {
			if started := nodes[i].tryStart(t, h, id, deadline); !started {
				waiting = append(waiting, i)
			}
		}
		pending = waiting
	}
	mustFormOneCluster(t, nodes)
}

// rejoinRunningCluster erases the first voter during the first deployment. The voter must
// join the running cluster instead of bootstrapping another.
func rejoinRunningCluster(t *testing.T, h *jvmHost, nodes []*node) {
	t.Helper()
	first := nodes[0]
	h.send(t, "stop 1")
	mustRemoveAll(t, first.logDir)

	if started := first.tryStart(t, h, "auto", time.Now().Add(time.Hour)); !started {
		t.Fatal("the first voter did not join the running cluster")
	}
	mustFormOneCluster(t, nodes)
}

// rejoinStoppedCluster erases the first voter after the first deployment, while all nodes
// are stopped. The voter must wait for the other controllers.
func rejoinStoppedCluster(t *testing.T, h *jvmHost, nodes []*node) {
	t.Helper()
	first := nodes[0]
	for _, n := range nodes {
		h.send(t, fmt.Sprintf("stop %d", n.id))
	}
	mustRemoveAll(t, first.logDir)

	pastDeadline := time.Now().Add(-time.Hour)
	if started := first.tryStart(t, h, clusterID, pastDeadline); started {
		t.Fatal("the first voter started although no controller could confirm whether a cluster exists")
	}

	h.start(t, nodes[1:]...)
	eventually(t, "the first voter joins", func() error {
		if started := first.tryStart(t, h, "auto", pastDeadline); !started {
			return errors.New("ensure is still waiting")
		}
		return nil
	})
	mustFormOneCluster(t, nodes)
}

// tryStart runs ensure with the given cluster ID and --first-deployment-until, starts the
// node if ensure succeeds, and reports whether it did.
func (n *node) tryStart(t *testing.T, h *jvmHost, id string, until time.Time) bool {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "ensure", "-c", n.conf, "-t", id, "--kafka-version", n.kafka.version,
		"--first-voter", "1", "--first-deployment-until", until.Format(time.RFC3339))
	t.Logf("node %d: %d\n%s%s", n.id, got.code, got.stdout, got.stderr)
	switch got.code {
	case exitOK:
		h.start(t, n)
		return true
	case exitProblem: // other nodes must start first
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
		n.mustQuery(t, exitOK, "quorum", "add-controller", "--wait", "60s")
		clusters[n.metaProperty(t, "cluster.id")] = true
	}
	status := nodes[0].mustQuery(t, exitOK, "quorum", "status")
	if len(clusters) != 1 {
		t.Fatalf("the nodes have the cluster IDs %v, want only one", clusters)
	}
	if len(status.Voters) != len(nodes) {
		t.Fatalf("the voters are %+v, want all %d nodes", status.Voters, len(nodes))
	}
	if len(status.Problems) > 0 {
		t.Fatalf("quorum status reports %+v, want no problems", status.Problems)
	}
}

// TestNewControllerBecomesVoter prepares a controller that is not among the bootstrap servers,
// and follows the step that ensure prints.
func TestNewControllerBecomesVoter(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	first := newNode(t, k, 1, "controller")
	dynamicQuorum(t, first)
	first.format(t, "--standalone")
	h := newHost(t, k)
	h.start(t, first)
	first.mustQuery(t, exitOK, "ready", "--wait", "60s")

	second := newNode(t, k, 2, "controller")
	second.set("controller.quorum.bootstrap.servers", first.controllerAddress())
	second.writeConf(t)
	got := second.ensure(t, "--first-voter", "1").mustSucceed(t, "ensure")
	t.Log(got)
	if strings.Contains(got.stderr, "forwarded") {
		t.Errorf("ensure suspects a forwarded port: %v", got)
	}

	h.start(t, second)
	eventually(t, "node 2 is an observer", func() error {
		if status := queryQuorumStatus(t, "-c", first.conf); len(status.Observers) == 0 {
			return fmt.Errorf("the status is %+v", status)
		}
		return nil
	})
	second.mustQuery(t, exitProblem, "ready") // only a voter is ready

	arguments := textBetween(got.stderr, "run:\n  kraftctl ", "\n")
	if arguments == "" {
		t.Fatalf("ensure printed no command that adds the voter: %v", got)
	}
	runScript(t, k, kraftctl(t)+" "+arguments, "")
	second.mustQuery(t, exitOK, "ready", "--wait", "60s")
	if status := second.mustQuery(t, exitOK, "quorum", "status"); len(status.Voters) != 2 {
		t.Errorf("the voters are %+v, want both controllers", status.Voters)
	}
}
