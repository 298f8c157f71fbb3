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

// asked runs kraftctl on a node's configuration and returns its JSON. It fails unless the exit code is the wanted one.
func (n *node) asked(t *testing.T, code int, args ...string) (report struct {
	Changed        bool
	Steps          []string `json:"actions"`
	LeaderID       int
	Next           []string
	FaultTolerance int                        `json:"faultTolerance"`
	Problems       []struct{ Message string } `json:"findings"`
	Voters         []struct{ NodeID int }
	Checks         []struct{ Role, State, Reason string }
},
) {
	t.Helper()
	before := time.Now()
	got := runCommand(t, n.dir, kraftctl(t), append(args, "-c", n.conf, "--output", "json", "--kafka-version", n.kafka.version)...)
	t.Logf("node %d: %s: %d after %v\n%s%s", n.id, strings.Join(args, " "), got.code, time.Since(before).Round(time.Millisecond), got.stdout, got.stderr)
	if got.code != code {
		t.Fatalf("it exits with %d, want %d", got.code, code)
	}
	if got.stdout != "" {
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			t.Fatal(err)
		}
	}
	return report
}

// TestVotersComeAndGo adds voters to a running cluster, replaces the disk of one, and removes it, with one command each. ready follows a
// controller and a broker through stop and start.
func TestVotersComeAndGo(t *testing.T) {
	for _, version := range sample(2, []string{"3.9.2", "4.0.2", "4.1.2", "4.3.1", "4.4.0"}) {
		t.Run(version, func(t *testing.T) { votersComeAndGo(t, version) })
	}
}

func votersComeAndGo(t *testing.T, version string) {
	t.Helper()
	begin(t)
	k := theKafka(t, version)
	first, second, third, broker := newNode(t, k, 1, "controller"), newNode(t, k, 2, "controller"), newNode(t, k, 3, "controller"), newNode(t, k, 11, "broker")
	dynamicQuorum(t, first, second, third, broker)
	first.format(t, "--standalone")
	for _, n := range []*node{second, third, broker} {
		n.format(t, "--no-initial-controllers")
	}
	h := newHost(t, k)
	broker.asked(t, 1, "ready")
	h.start(t, first, second, third, broker)
	first.asked(t, 0, "ready", "--wait", "60s")
	broker.asked(t, 0, "ready", "--wait", "60s")

	second.asked(t, 1, "ready")
	if !second.asked(t, 0, "quorum", "join").Changed || second.asked(t, 0, "quorum", "join").Changed {
		t.Error("node 2 does not join once")
	}
	second.asked(t, 0, "ready", "--wait", "60s")
	third.asked(t, 0, "quorum", "join")
	if status := broker.asked(t, 0, "quorum", "status"); len(status.Voters) != 3 || status.FaultTolerance != 1 {
		t.Errorf("%+v", status)
	}

	h.ask(t, "stop 3")
	third.asked(t, 1, "ready")
	if err := os.RemoveAll(third.logDir); err != nil {
		t.Fatal(err)
	}
	third.format(t, "--no-initial-controllers")
	h.start(t, third)
	if done := third.asked(t, 0, "quorum", "join"); len(done.Steps) != 2 {
		t.Errorf("a replaced disk takes the steps %q", done.Steps)
	}
	third.asked(t, 0, "ready", "--wait", "60s")

	h.ask(t, "stop 11")
	broker.asked(t, 1, "ready")
	h.start(t, broker)
	broker.asked(t, 0, "ready", "--wait", "60s")

	if !first.asked(t, 0, "quorum", "leave").Changed || first.asked(t, 0, "quorum", "leave").Changed {
		t.Error("node 1 does not leave once")
	}
	third.asked(t, 0, "ready", "--wait", "60s") // another leader was elected
	eventually(t, "the new leader hears from node 1, which runs without a vote", func() error {
		got := runCommand(t, "", kraftctl(t), "quorum", "status", "-c", broker.conf, "--output", "json")
		if got.code != 1 || strings.Count(got.stdout, "endpoints") != 2 || !strings.Contains(got.stdout, "controller-never-votes") {
			return errors.New(got.stdout)
		}
		return nil
	})

	h.ask(t, "stop 3")
	eventually(t, "node 2 steps down without a majority", func() error {
		if got := runCommand(t, "", kraftctl(t), "ready", "-c", second.conf, "--kafka-version", version); got.code != 1 {
			return errors.New(got.stdout)
		}
		return nil
	})
	second.asked(t, 1, "quorum", "status")
	broker.asked(t, 1, "ready")
}

// TestUpgradeQuorum makes a static quorum dynamic, and follows the steps that upgrade lists, until voters can be removed and added. Where Kafka
// only says that it did, upgrade refuses.
func TestUpgradeQuorum(t *testing.T) {
	for version, can := range map[string]bool{"3.9.2": false, "4.0.2": false, "4.1.2": true, "4.3.1": true} {
		t.Run(version, func(t *testing.T) {
			if version == "4.0.2" || version == "4.1.2" {
				onlyInFull(t)
			}
			begin(t)
			k := theKafka(t, version)
			nodes := []*node{newNode(t, k, 1, "controller"), newNode(t, k, 2, "controller"), newNode(t, k, 3, "controller"), newNode(t, k, 11, "broker")}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}
			h := newHost(t, k)
			h.start(t, nodes...)
			first, broker := nodes[0], "kafka://"+nodes[3].address()
			for _, n := range nodes {
				n.asked(t, 0, "ready", "--wait", "60s")
			}
			first.asked(t, 2, "quorum", "leave")
			if !can {
				first.asked(t, 2, "quorum", "make-dynamic", "--yes")
				return
			}
			if plan := first.asked(t, 0, "quorum", "make-dynamic", "--dry-run"); len(plan.Steps) != 1 || len(plan.Next) != 3 {
				t.Fatal("no plan")
			}
			first.asked(t, 0, "quorum", "make-dynamic", "--yes")
			for _, n := range nodes {
				n.props = slices.DeleteFunc(n.props, func(line string) bool { return strings.HasPrefix(line, "controller.quorum.voters=") })
			}
			dynamicQuorum(t, nodes...)
			for left := len(nodes); left > 0; left-- {
				got := runCommand(t, "", kraftctl(t), "quorum", "make-dynamic", broker).mustSucceed(t, "make-dynamic")
				t.Log(got.stdout)
				if strings.Count(got.stdout, "next: ") != left {
					t.Fatalf("not %d steps are left", left)
				}
				for _, n := range nodes {
					if strings.Contains(got.stdout, fmt.Sprintf("nothing to do\nnext: restart node %d ", n.id)) {
						h.ask(t, fmt.Sprintf("stop %d", n.id))
						h.start(t, n)
						n.asked(t, 0, "ready", "--wait", "60s")
						eventually(t, "the broker answers", func() error { return answers(nodes[3].address()) })
					}
				}
			}
			if first.asked(t, 0, "quorum", "make-dynamic", "--yes").Next != nil || !first.asked(t, 0, "quorum", "leave").Changed || !first.asked(t, 0, "quorum", "join").Changed {
				t.Error("the voters are not free")
			}
		})
	}
}
