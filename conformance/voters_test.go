//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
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
	for _, version := range sample(2, []string{"3.9.2", "4.0.2", "4.1.2", "4.3.1", "4.4.0"}) {
		t.Run(version, func(t *testing.T) { votersComeAndGo(t, version) })
	}
}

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
	broker.mustQuery(t, 1, "ready")
	h.start(t, first, second, third, broker)
	first.mustQuery(t, 0, "ready", "--wait", "60s")
	broker.mustQuery(t, 0, "ready", "--wait", "60s")

	second.mustQuery(t, 1, "ready")
	if !second.mustQuery(t, 0, "quorum", "join").Changed || second.mustQuery(t, 0, "quorum", "join").Changed {
		t.Error("want the first join of node 2 to change the quorum, and the second not to")
	}
	second.mustQuery(t, 0, "ready", "--wait", "60s")
	third.mustQuery(t, 0, "quorum", "join")
	if status := broker.mustQuery(t, 0, "quorum", "status"); len(status.Voters) != 3 || status.FaultTolerance != 1 {
		t.Errorf("status is %+v, want 3 voters and fault tolerance 1", status)
	}

	// Replace the disk of a voter.
	h.send(t, "stop 3")
	third.mustQuery(t, 1, "ready")
	if err := os.RemoveAll(third.logDir); err != nil {
		t.Fatal(err)
	}
	third.format(t, "--no-initial-controllers")
	h.start(t, third)
	if done := third.mustQuery(t, 0, "quorum", "join"); len(done.Steps) != 2 {
		t.Errorf("joining with a replaced disk took the steps %q, want 2 steps", done.Steps)
	}
	third.mustQuery(t, 0, "ready", "--wait", "60s")

	h.send(t, "stop 11")
	broker.mustQuery(t, 1, "ready")
	h.start(t, broker)
	broker.mustQuery(t, 0, "ready", "--wait", "60s")

	if !first.mustQuery(t, 0, "quorum", "leave").Changed || first.mustQuery(t, 0, "quorum", "leave").Changed {
		t.Error("want the first leave of node 1 to change the quorum, and the second not to")
	}
	third.mustQuery(t, 0, "ready", "--wait", "60s") // another leader was elected
	eventually(t, "the new leader hears from node 1, which runs without a vote", func() error {
		got := runCommand(t, "", kraftctl(t), "quorum", "status", "-c", broker.conf, "--output", "json")
		if got.code != 1 || strings.Count(got.stdout, "endpoints") != 2 ||
			!strings.Contains(got.stdout, "controller-never-votes") {
			return errors.New(got.stdout)
		}
		return nil
	})

	h.send(t, "stop 3")
	eventually(t, "node 2 steps down without a majority", func() error {
		got := runCommand(t, "", kraftctl(t), "ready", "-c", second.conf, "--kafka-version", version)
		if got.code != 1 {
			return errors.New(got.stdout)
		}
		return nil
	})
	second.mustQuery(t, 1, "quorum", "status")
	broker.mustQuery(t, 1, "ready")
}

// TestUpgradeQuorum converts a static quorum to a dynamic one, and follows the steps that
// make-dynamic prints until voters can be removed and added. make-dynamic must refuse on
// the versions where Kafka reports success without converting the quorum.
func TestUpgradeQuorum(t *testing.T) {
	for version, supported := range map[string]bool{"3.9.2": false, "4.0.2": false, "4.1.2": true, "4.3.1": true} {
		t.Run(version, func(t *testing.T) {
			if version == "4.0.2" || version == "4.1.2" {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, "controller"),
				newNode(t, k, 2, "controller"),
				newNode(t, k, 3, "controller"),
				newNode(t, k, 11, "broker"),
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}

			h := newHost(t, k)
			h.start(t, nodes...)
			first := nodes[0]
			broker := "kafka://" + nodes[3].address()
			for _, n := range nodes {
				n.mustQuery(t, 0, "ready", "--wait", "60s")
			}
			first.mustQuery(t, 2, "quorum", "leave")
			if !supported {
				first.mustQuery(t, 2, "quorum", "make-dynamic", "--yes")
				return
			}

			plan := first.mustQuery(t, 0, "quorum", "make-dynamic", "--dry-run")
			if len(plan.Steps) != 1 || len(plan.Next) != 3 {
				t.Fatalf("the plan is %+v, want 1 action and 3 next steps", plan)
			}
			first.mustQuery(t, 0, "quorum", "make-dynamic", "--yes")
			for _, n := range nodes {
				n.props = slices.DeleteFunc(n.props, func(line string) bool {
					return strings.HasPrefix(line, "controller.quorum.voters=")
				})
			}
			dynamicQuorum(t, nodes...)

			for remaining := len(nodes); remaining > 0; remaining-- {
				got := runCommand(t, "", kraftctl(t), "quorum", "make-dynamic", broker).mustSucceed(t, "make-dynamic")
				t.Log(got.stdout)
				if strings.Count(got.stdout, "next: ") != remaining {
					t.Fatalf("want %d remaining steps", remaining)
				}
				for _, n := range nodes {
					if strings.Contains(got.stdout, fmt.Sprintf("nothing to do\nnext: restart node %d ", n.id)) {
						h.send(t, fmt.Sprintf("stop %d", n.id))
						h.start(t, n)
						n.mustQuery(t, 0, "ready", "--wait", "60s")
						waitForBroker(t, nodes[3])
					}
				}
			}

			if first.mustQuery(t, 0, "quorum", "make-dynamic", "--yes").Next != nil || !first.mustQuery(t, 0,
				"quorum", "leave").Changed || !first.mustQuery(t, 0, "quorum", "join").Changed {
				t.Error("want no remaining steps, and node 1 able to leave and rejoin")
			}
		})
	}
}
