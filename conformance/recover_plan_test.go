//go:build conformance

package conformance

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// recoveryPlan is what the tests read of the JSON of recover.
type recoveryPlan struct {
	Hash   string
	Out    string
	Mode   string `json:"quorumKind"`
	Loss   struct{ Safe bool }
	Chosen struct{ Name string }
	Seed   struct{ NodeID int }
	Nodes  []struct {
		ID                int `json:"nodeId"`
		UnseenDirectories []string
	}
	Steps []recoveryStep
}

type recoveryStep struct {
	Title, Text string
	Commands    []nodeCommand `json:"nodeCommands"`
}

// nodeCommand is a line to be typed on the machine of a node.
type nodeCommand struct {
	Node int    `json:"nodeId"`
	Line string `json:"command"`
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// carryOut runs the commands of a plan as they are printed. It then runs --continue on one node
// after the other and follows the instructions, until kraftctl reports that the recovery is complete.
func (r *rescue) carryOut(t *testing.T, plan recoveryPlan) {
	t.Helper()
	last := r.prepare(t, plan)
	for _, n := range plan.Nodes {
		isDecommissioned := r.nodes[n.ID] == nil
		if !isDecommissioned && !slices.ContainsFunc(last, func(c nodeCommand) bool { return c.Node == n.ID }) {
			last = append(last, nodeCommand{n.ID, "kraftctl recover --continue " + plan.Out + ".report.json -c " + r.nodes[n.ID].conf})
		}
	}
	last = slices.DeleteFunc(last, func(c nodeCommand) bool { return slices.Contains(r.absent, c.Node) })
	if r.full != "" {
		r.typeOnFullDisk(t, last[0])
	}
	deadline := time.Now().Add(3 * patience)
	for i, back := 0, 0; time.Now().Before(deadline); i++ {
		switch r.runContinue(t, last[i%len(last)]) {
		case "finished":
			return
		case "continue":
			if back++; back == len(last) && len(r.absent) > 0 {
				return
			}
			continue
		case "stop", "restart":
			i-- // the same machine again; while Kafka starts, the next one may be ready
		}
		back = 0
	}
	t.Fatalf("the recovery does not end within %v", 3*patience)
}

// typeOnFullDisk types a line that finds room for some of the files it writes, and then makes room for all.
func (r *rescue) typeOnFullDisk(t *testing.T, command nodeCommand) {
	t.Helper()
	file, err := os.Create(r.full)
	if err != nil {
		t.Fatal(err)
	}
	size := int64(0)
	for page := make([]byte, 4096); err == nil; size += int64(len(page)) {
		_, err = file.Write(page)
	}
	if err := errors.Join(file.Truncate(size-4*4096), file.Close()); err != nil {
		t.Fatal(err)
	}
	if said, code := r.sh(t, command); code != 4 || !strings.Contains(string(said), "no space left") {
		t.Errorf("exit %d on a full disk", code)
	}
	if err := os.Remove(r.full); err != nil {
		t.Fatal(err)
	}
}

// prepare runs the commands of a plan before those that go on with the recovery, which it returns.
func (r *rescue) prepare(t *testing.T, plan recoveryPlan) (last []nodeCommand) {
	t.Helper()
	for _, step := range plan.Steps {
		t.Logf("STEP %s. %s", step.Title, step.Text)
		for _, command := range step.Commands {
			if strings.Contains(command.Line, "--continue") {
				last = append(last, command)
				continue
			}
			r.run(t, command)
		}
	}
	return last
}

// startPods makes the seed on the volume of its node, puts the plan on the others, and starts every pod as Kubernetes does: over and over, until
// its init container succeeds.
func (r *rescue) startPods(t *testing.T, plan recoveryPlan) {
	t.Helper()
	r.prepare(t, plan)
	report, err := os.ReadFile(plan.Out + ".report.json")
	if err != nil {
		t.Fatal(err)
	}
	left := sortedIDs(r.nodes)
	for _, id := range left {
		if err := os.WriteFile(filepath.Join(r.nodes[id].dir, "seed.report.json"), report, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ensure := fmt.Sprintf("kraftctl ensure -t %s --kafka-version %s --first-deployment-until 2020-01-01T00:00:00Z -c ", clusterID, r.kafka.version)
	if r.kafka.major() != "3" {
		ensure = strings.Replace(ensure, "-t", "--quorum auto --first-voter 1 -t", 1)
	}
	eventually(t, "every pod starts", func() error {
		left = slices.DeleteFunc(left, func(id int) bool {
			_, code := r.sh(t, nodeCommand{id, ensure + r.nodes[id].conf})
			if code == 0 {
				r.run(t, nodeCommand{id, "kafka-server-start.sh -daemon " + r.nodes[id].conf})
			}
			return code == 0
		})
		if len(left) > 0 {
			return fmt.Errorf("the init containers of %v fail", left)
		}
		return nil
	})
}

// runContinue types the line that goes on with a recovery, and does what it asks for.
func (r *rescue) runContinue(t *testing.T, command nodeCommand) (task string) {
	t.Helper()
	if os.Getenv(everyDisaster) != "" { // it is killed at any moment, or finds no room for a file, and typed again
		way := fmt.Sprintf("timeout -s KILL 0.%03d ", rand.IntN(500))
		if rand.IntN(4) == 0 {
			way = fmt.Sprintf("ulimit -f %d; ", rand.IntN(100))
		}
		r.sh(t, nodeCommand{command.Node, way + command.Line})
	}
	said, code := r.sh(t, nodeCommand{command.Node, command.Line + " --wait 3s --output json 2>&1"})
	var turn struct {
		Task     string
		Commands []string
	}
	if err := json.Unmarshal(said, &turn); err != nil {
		if code != 1 && code != 4 {
			t.Fatalf("exit %d, %v", code, err)
		}
		return "wait"
	}
	for _, line := range turn.Commands {
		r.run(t, nodeCommand{command.Node, line})
	}
	return turn.Task
}

// run runs a command of a node until it succeeds.
func (r *rescue) run(t *testing.T, command nodeCommand) {
	t.Helper()
	eventually(t, command.Line+" succeeds", func() error {
		if _, code := r.sh(t, command); code != 0 {
			time.Sleep(2 * time.Second)
			return fmt.Errorf("exit %d", code)
		}
		return nil
	})
	if strings.HasPrefix(command.Line, "kafka-server-start.sh ") {
		r.hosts[command.Node] = r.later
		eventually(t, "the node runs", func() error {
			lock, err := fsx.OS{}.LockNode(r.nodes[command.Node].logDir)
			if _, held := errors.AsType[*fsx.HeldError](err); held {
				return nil
			}
			if err != nil {
				return err
			}
			return cmp.Or(lock.Close(), errors.New("it does not hold its log directory"))
		})
	}
}

// sh runs a command as it stands on the machine of a node.
func (r *rescue) sh(t *testing.T, command nodeCommand) (said []byte, code int) {
	t.Helper()
	if r.later == nil || r.later.proc.hasExited() {
		r.later = newHost(t, r.kafka)
		r.later.ask(t, "list") // it listens
	}
	h := r.hosts[command.Node]
	if h == nil || h.proc.hasExited() {
		h = r.later
	}
	sh := exec.Command("sh", "-c", command.Line)
	sh.Dir = r.dir
	sh.Env = append(os.Environ(), "PATH="+r.bin+":"+os.Getenv("PATH"), fmt.Sprintf("NODE=%d", command.Node),
		fmt.Sprintf("RUNS_IN=%d", h.port), fmt.Sprintf("STARTS_IN=%d", r.later.port), fmt.Sprintf("JVM=%d", h.proc.cmd.Process.Pid))
	begun := time.Now()
	said, err := sh.CombinedOutput()
	t.Logf("node %d $ %s\n%s(from %v to %v)", command.Node, command.Line, said, begun.Sub(r.struck).Round(100*time.Millisecond), time.Since(r.struck).Round(100*time.Millisecond))
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return said, sh.ProcessState.ExitCode()
}

// writeScripts puts Kafka's scripts where the commands find them: they start and stop the servers in our JVMs.
func (r *rescue) writeScripts(t *testing.T) {
	t.Helper()
	r.bin = t.TempDir()
	for name, text := range map[string]string{
		"kafka-server-start.sh": "exec 3<>/dev/tcp/127.0.0.1/$STARTS_IN; echo \"start $2\" >&3; cat <&3",
		"kafka-server-stop.sh":  "if [ \"$SIGNAL\" = KILL ]; then kill -9 $JVM; else exec 3<>/dev/tcp/127.0.0.1/$RUNS_IN; echo \"stop $NODE\" >&3; cat <&3; fi",
	} {
		if err := os.WriteFile(filepath.Join(r.bin, name), []byte("#!/bin/bash\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(kraftctl(t), filepath.Join(r.bin, "kraftctl")); err != nil {
		t.Fatal(err)
	}
}

// TestNewAddresses gives all controllers of a quorum whose voters are in the log new addresses at once. Kafka never finds together again: the
// voters look for each other at the old ones. With the new addresses in one copy they do, and lose nothing.
func TestNewAddresses(t *testing.T) {
	onlyInFull(t)
	begin(t)
	r := newRescue(t, theKafka(t, "4.3.1"), &disasterCase{roles: apart})
	r.write(t, "precious", 600)
	var args []string
	var nodes []*node
	for _, h := range r.allHosts() {
		h.proc.stop(0)
	}
	for _, id := range sortedIDs(r.nodes) {
		n := r.nodes[id]
		nodes, args = append(nodes, n), append(args, "--config", n.conf)
		if n.isController() {
			old := fmt.Sprint(n.control)
			n.control = freePort(t)
			n.set("listeners", strings.ReplaceAll(n.property("listeners"), old, fmt.Sprint(n.control)))
			args = append(args, n.logDir, "--set-endpoint", fmt.Sprintf("%d=CONTROLLER://127.0.0.1:%d", n.id, n.control))
		}
	}
	dynamicQuorum(t, nodes...) // as a step of the plan asks for
	plan := r.planned(t, args)
	if plan.Mode != "endpoints" || !plan.Loss.Safe {
		t.Fatalf("mode %s, safe %v", plan.Mode, plan.Loss.Safe)
	}
	r.carryOut(t, plan)
	r.mustBeWhole(t)
}

// TestTheDeadReturn has two nodes that were only without power. They lead, with all records, when somebody has put the seed in place of the third
// node's log, who then goes back as the runbook says.
func TestTheDeadReturn(t *testing.T) {
	onlyInFull(t)
	begin(t)
	r := newRescue(t, theKafka(t, "4.3.1"), &disasterCase{roles: together})
	r.write(t, "precious", 600)
	for _, h := range r.allHosts() {
		h.proc.stop(0)
	}
	one := r.nodes[1]
	plan := r.planned(t, []string{one.logDir, "--dead", "2,3", "--force-standalone", "--config", one.conf, "--out", filepath.Join(one.dir, "seed")})
	next := r.prepare(t, plan)[0]
	r.run(t, next) // and nobody starts the node, as it asks for
	for id := 2; id <= 3; id++ {
		r.run(t, nodeCommand{id, "kafka-server-start.sh -daemon " + r.nodes[id].conf})
	}
	eventually(t, "it says that the dead are back", func() error {
		if said, code := r.sh(t, next); code != 3 || !strings.Contains(string(said), "recovery is no longer needed") {
			return fmt.Errorf("exit %d", code)
		}
		return nil
	})
	const log = "__cluster_metadata-0"
	r.run(t, nodeCommand{1, fmt.Sprintf("cd %s && mv %s %[2]s.recovered-stray && mv %[2]s.????????-stray %[2]s", one.logDir, log)})
	r.run(t, nodeCommand{1, "kafka-server-start.sh -daemon " + one.conf})
	r.mustBeWhole(t)
}
