//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// queryReport is the union of the JSON fields that the tests read from the ready and quorum
// commands.
type queryReport struct {
	Changed        bool
	Steps          []string `json:"actions"`
	LeaderID       int
	Next           []string
	FaultTolerance int                        `json:"faultTolerance"`
	Problems       []struct{ Message string } `json:"findings"`
	Voters         []struct{ NodeID int }
	Checks         []struct{ Role, State, Reason string }
}

// mustQuery runs kraftctl with the node's configuration and returns the JSON output. It
// fails the test unless the exit code is wantCode.
func (n *node) mustQuery(t *testing.T, wantCode int, args ...string) queryReport {
	t.Helper()
	before := time.Now()
	got := runCommand(t, n.dir, kraftctl(t),
		append(args, "-c", n.conf, "--output", "json", "--kafka-version", n.kafka.version)...)
	t.Logf("node %d: %s: %d after %v\n%s%s",
		n.id, strings.Join(args, " "), got.code, time.Since(before).Round(time.Millisecond), got.stdout, got.stderr)
	if got.code != wantCode {
		t.Fatalf("%v: exit %d, want %d", args, got.code, wantCode)
	}

	var report queryReport
	if got.stdout != "" {
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			t.Fatal(err)
		}
	}
	return report
}

// TestVotersComeAndGo adds voters to a running cluster, replaces the disk of one and
// removes another, each with a single command. It also verifies that ready tracks a
// controller and a broker through a stop and a start.
func TestVotersComeAndGo(t *testing.T) {
	t.Parallel()
	for _, version := range sample(3, []string{newestVersion, "3.9.2", "4.0.2", "4.1.2", "4.3.1"}) {
		t.Run(version, func(t *testing.T) { votersComeAndGo(t, version) })
	}
}

// votersComeAndGo runs TestVotersComeAndGo on one Kafka version.
func votersComeAndGo(t *testing.T, version string) {
	t.Helper()
	beginParallel(t)
	k := fetchKafka(t, version)
	first := newNode(t, k, 1, "controller")
	second := newNode(t, k, 2, "controller")
	third := newNode(t, k, 3, "controller")
	broker := newNode(t, k, 11, "broker")
	dynamicQuorum(t, first, second, third, broker)
	first.format(t, "--standalone")
	for _, n := range []*node{second, third, broker} {
		n.format(t, "--no-initial-controllers")
	}

	h := newHost(t, k)
	broker.mustQuery(t, exitProblem, "ready")
	h.start(t, first, second, third, broker)
	first.mustQuery(t, exitOK, "ready", "--wait", "60s")
	broker.mustQuery(t, exitOK, "ready", "--wait", "60s")

	// A controller is ready only after it has become a voter.
	second.mustQuery(t, exitProblem, "ready")
	mustChangeQuorumOnce(t, second, "add-controller")
	second.mustQuery(t, exitOK, "ready", "--wait", "60s")
	third.mustQuery(t, exitOK, "quorum", "add-controller")
	status := broker.mustQuery(t, exitOK, "quorum", "status")
	if len(status.Voters) != 3 || status.FaultTolerance != 1 {
		t.Errorf("status is %+v, want 3 voters and fault tolerance 1", status)
	}

	replaceVoterDisk(t, h, third)

	// The broker is ready only while it is running.
	h.send(t, "stop 11")
	broker.mustQuery(t, exitProblem, "ready")
	h.start(t, broker)
	broker.mustQuery(t, exitOK, "ready", "--wait", "60s")

	mustChangeQuorumOnce(t, first, "remove-controller")
	third.mustQuery(t, exitOK, "ready", "--wait", "60s") // another leader was elected
	waitForObserverFinding(t, broker)

	// With one of its two voters stopped, the quorum has no majority.
	h.send(t, "stop 3")
	waitUntilNotReady(t, second)
	second.mustQuery(t, exitProblem, "quorum", "status")
	broker.mustQuery(t, exitProblem, "ready")
}

// waitForObserverFinding waits until "quorum status" lists two voters, and reports the
// controller that has left the quorum but is still running.
func waitForObserverFinding(t *testing.T, broker *node) {
	t.Helper()
	eventually(t, "the new leader hears from node 1, which runs without a vote", func() error {
		got := runCommand(t, "", kraftctl(t), "quorum", "status", "-c", broker.conf, "--output", "json")

		// Only voters have endpoints.
		if voters := strings.Count(got.stdout, "endpoints"); voters != 2 {
			return fmt.Errorf("%d voters, want 2: %s", voters, got.stdout)
		}
		if got.code != exitProblem || !strings.Contains(got.stdout, "controller-is-observer") {
			return fmt.Errorf("want the finding controller-is-observer, got %v", got)
		}
		return nil
	})
}

// waitUntilNotReady waits until "kraftctl ready" fails for a node.
func waitUntilNotReady(t *testing.T, n *node) {
	t.Helper()
	eventually(t, fmt.Sprintf("node %d is not ready", n.id), func() error {
		got := runCommand(t, "", kraftctl(t), "ready", "-c", n.conf, "--kafka-version", n.kafka.version)
		if got.code != exitProblem {
			return errors.New(got.stdout)
		}
		return nil
	})
}

// mustChangeQuorumOnce runs "quorum add-controller" or "quorum remove-controller" twice, and checks that only the
// first run changes the quorum.
func mustChangeQuorumOnce(t *testing.T, n *node, command string) {
	t.Helper()
	if report := n.mustQuery(t, exitOK, "quorum", command); !report.Changed {
		t.Errorf("the first %s of node %d did not change the quorum", command, n.id)
	}
	if report := n.mustQuery(t, exitOK, "quorum", command); report.Changed {
		t.Errorf("the second %s of node %d changed the quorum, want no change", command, n.id)
	}
}

// replaceVoterDisk gives a voter an empty disk, and checks that it can rejoin the quorum.
func replaceVoterDisk(t *testing.T, h *jvmHost, voter *node) {
	t.Helper()
	h.send(t, fmt.Sprintf("stop %d", voter.id))
	voter.mustQuery(t, exitProblem, "ready")
	mustRemoveAll(t, voter.logDir)
	voter.format(t, "--no-initial-controllers")
	h.start(t, voter)

	// One step removes the voter with the old directory ID, and one adds the new one.
	if report := voter.mustQuery(t, exitOK, "quorum", "add-controller"); len(report.Steps) != 2 {
		t.Errorf("joining with a replaced disk took the steps %q, want 2 steps", report.Steps)
	}
	voter.mustQuery(t, exitOK, "ready", "--wait", "60s")
}

// TestUpgradeQuorum converts a static quorum to a dynamic one, and follows the steps that
// make-dynamic prints until voters can be removed and added. make-dynamic must refuse on
// the versions where Kafka reports success without converting the quorum.
func TestUpgradeQuorum(t *testing.T) {
	t.Parallel()
	tests := []struct {
		version       string
		supported     bool
		fullSuiteOnly bool
	}{
		{version: "3.9.2"},
		{version: "4.0.2", fullSuiteOnly: true},
		{version: "4.1.2", supported: true, fullSuiteOnly: true},
		{version: "4.3.1", supported: true},
	}
	for _, tt := range tests {
		t.Run(tt.version, func(t *testing.T) {
			if tt.fullSuiteOnly {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, tt.version)
			broker := newNode(t, k, 11, "broker")
			nodes := append(newNodes(t, k, "controller", 1, 2, 3), broker)
			allowAging(nodes...)
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}

			h := newHost(t, k)
			h.start(t, nodes...)
			first := nodes[0]
			for _, n := range nodes {
				n.mustQuery(t, exitOK, "ready", "--wait", "60s")
			}
			first.mustQuery(t, exitUsage, "quorum", "remove-controller")
			if !tt.supported {
				first.mustQuery(t, exitUsage, "quorum", "make-dynamic", "--yes")
				return
			}
			convertToDynamicQuorum(t, h, nodes, broker)
		})
	}
}

// convertToDynamicQuorum runs make-dynamic on the first of the nodes, follows the printed
// steps, and checks that the first node can then leave and join the quorum.
func convertToDynamicQuorum(t *testing.T, h *jvmHost, nodes []*node, broker *node) {
	t.Helper()
	first := nodes[0]
	writeOrders(t, broker, int32(broker.id))
	ageCluster(t, nodes...)

	follows(t, procedures.MakeQuorumDynamic)
	plan := first.mustQuery(t, exitOK, "quorum", "make-dynamic", "--dry-run")
	if len(plan.Steps) != 1 || len(plan.Next) != 3 {
		t.Fatalf("the plan is %+v, want 1 action and 3 next steps", plan)
	}
	first.mustQuery(t, exitOK, "quorum", "make-dynamic", "--yes")

	// Replace the list of voters with bootstrap servers in every configuration.
	for _, n := range nodes {
		n.props = slices.DeleteFunc(n.props, func(line string) bool {
			return strings.HasPrefix(line, "controller.quorum.voters=")
		})
	}
	dynamicQuorum(t, nodes...)
	restartAsAdvised(t, h, nodes, broker)

	if report := first.mustQuery(t, exitOK, "quorum", "make-dynamic", "--yes"); report.Next != nil {
		t.Errorf("the remaining steps are %q, want none", report.Next)
	}
	for _, command := range []string{"remove-controller", "add-controller"} {
		if report := first.mustQuery(t, exitOK, "quorum", command); !report.Changed {
			t.Errorf("quorum %s of node 1 did not change the quorum", command)
		}
	}
	mustHaveVoters(t, broker.address(), 1, 2, 3)
	checkOrders(t, broker)
	mustHaveRecentRecords(t, broker)
}

// restartAsAdvised restarts one node at a time in the order that make-dynamic prints, and
// checks that each restart leaves one step fewer.
func restartAsAdvised(t *testing.T, h *jvmHost, nodes []*node, broker *node) {
	t.Helper()
	for remaining := len(nodes); remaining > 0; remaining-- {
		got := runCommand(t, "", kraftctl(t), "quorum", "make-dynamic", "kafka://"+broker.address())
		got.mustSucceed(t, "make-dynamic")
		t.Log(got.stdout)
		if steps := strings.Count(got.stdout, "next: "); steps != remaining {
			t.Fatalf("make-dynamic printed %d remaining steps, want %d", steps, remaining)
		}

		for _, n := range nodes {
			isNext := strings.Contains(got.stdout, fmt.Sprintf("nothing to do\nnext: restart node %d ", n.id))
			if isNext {
				h.send(t, fmt.Sprintf("stop %d", n.id))
				h.start(t, n)
				n.mustQuery(t, exitOK, "ready", "--wait", "60s")
				waitForBroker(t, broker)
			}
		}
	}
}
