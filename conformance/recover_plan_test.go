//go:build conformance

package conformance

import (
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

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// This file plays the operator who runs the commands of a recovery plan. The seed is the
// recovered metadata log that recover apply installs on the stopped nodes.

// recoveryPlan is the part of the JSON output of recover plan that the tests read.
type recoveryPlan struct {
	recoverOutput
	dir  string   // the operator's working directory
	args []string // the arguments of recover plan

	Hash  string
	Out   string // path of the seed
	Mode  string `json:"quorumKind"`
	Loss  struct{ Safe bool }
	Nodes []struct {
		ID                int `json:"nodeId"`
		UnseenDirectories []string
	}
	TopicData struct {
		RecordLosses []struct {
			Cause           string
			TopicPartitions []string
		}
		StaleBackups []struct {
			ID     int `json:"nodeId"`
			Reason string
		}
	}
}

// A nodeCommand is a shell command to run on the machine of a node.
type nodeCommand struct {
	Node int // 0 for the operator's machine
	Line string
}

// runRecoverIn runs a recover command in dir, and decodes its output into report. It fails if the
// command refuses or cannot do its work.
func runRecoverIn(t *testing.T, dir string, args []string, report any) commandResult {
	t.Helper()
	t.Logf("$ kraftctl %s", strings.Join(args, " "))
	got := runCommand(t, dir, kraftctl(t), append(slices.Clip(args), "--output", "json")...)
	if err := json.Unmarshal([]byte(got.stdout), report); err != nil || got.code > exitProblem {
		t.Fatalf("recover %s failed with %v\nJSON error: %v", args[1], got, err)
	}
	return got
}

// requestPlanIn runs recover plan in dir.
func requestPlanIn(t *testing.T, dir string, args []string) recoveryPlan {
	t.Helper()
	plan := recoveryPlan{dir: dir, args: slices.Clone(args)}
	plan.commandResult = runRecoverIn(t, dir, append([]string{"recover", "plan"}, args...), &plan)
	return plan
}

// onlyCommand returns the arguments of the one printed kraftctl command that begins with words.
func (o recoverOutput) onlyCommand(t *testing.T, words string) []string {
	t.Helper()
	commands := o.commands(words)
	if len(commands) != 1 {
		t.Fatalf("the steps have %d %s commands, want 1: %+v", len(commands), words, o.NextSteps)
	}
	return commands[0]
}

// commandWith returns the first printed command that contains text.
func (o recoverOutput) commandWith(t *testing.T, text string) finding.Command {
	t.Helper()
	command, isFound := sliceutil.Find(o.NextSteps.Commands(), func(command finding.Command) bool {
		return strings.Contains(command.String(), text)
	})
	if !isFound {
		t.Fatalf("no printed command contains %q: %+v", text, o.NextSteps)
	}
	return command
}

// kraftctlCommand returns the shell command that runs kraftctl with args.
func kraftctlCommand(args []string) nodeCommand {
	return nodeCommand{Line: finding.NewCommand("kraftctl", args...).String()}
}

// run runs recover apply or verify in the directory of the plan.
func (p recoveryPlan) run(t *testing.T, args []string) recoverOutput {
	t.Helper()
	var output recoverOutput
	output.commandResult = runRecoverIn(t, p.dir, args, &output)
	t.Logf("exit %d: %+v", output.code, output.NextSteps)
	return output
}

// applyAsPrinted runs the plan's recover apply command, which may not cover all nodes.
func (p recoveryPlan) applyAsPrinted(t *testing.T) recoverOutput {
	t.Helper()
	return p.run(t, p.onlyCommand(t, "recover apply"))
}

// resumeArgs returns the arguments that apply the saved plan to nodes.
func (p recoveryPlan) resumeArgs(nodes ...*node) []string {
	files := sliceutil.Map(nodes, func(n *node) string { return n.conf })
	return append([]string{"recover", "apply", "--out", p.Out, "--hash", p.Hash}, files...)
}

// apply runs the plan's recover apply command. If that asks for more configuration files, apply passes
// those of nodes. It fails unless the cluster may then start.
func (p recoveryPlan) apply(t *testing.T, nodes ...*node) recoverOutput {
	t.Helper()
	applied := p.applyAsPrinted(t)
	if len(applied.commands("recover apply")) > 0 {
		applied = p.run(t, p.resumeArgs(nodes...))
	}
	applied.mustSucceed(t, "recover apply")
	return applied
}

// verify runs the recover verify command that apply has printed. Every check must pass, except that a
// plan without the brokers' disks has no end offsets to compare.
func (p recoveryPlan) verify(t *testing.T, applied recoverOutput) recoverOutput {
	t.Helper()
	var report struct {
		recoverOutput
		Checks []struct{ Name, Verdict string }
	}
	report.commandResult = runRecoverIn(t, p.dir, applied.onlyCommand(t, "recover verify"), &report)
	if !slices.Contains(p.args, allowUnseenBrokers) {
		report.mustSucceed(t, "recover verify")
	}
	for _, check := range report.Checks {
		lacksOffsets := check.Name == "end offsets" && check.Verdict == "not-checked"
		if check.Verdict != "passed" && !lacksOffsets {
			t.Fatalf("recover verify failed with %v", report.commandResult)
		}
	}
	return report.recoverOutput
}

// carryOut applies a plan and finishes the recovery. It returns the output of recover apply.
func (r *rescue) carryOut(t *testing.T, plan recoveryPlan) recoverOutput {
	t.Helper()
	applied := r.apply(t, plan)
	r.finish(t, plan, applied)
	return applied
}

// apply applies a plan to the nodes that are not absent. Repeating the command must finish its work,
// so a first attempt may run on a full disk or be interrupted.
func (r *rescue) apply(t *testing.T, plan recoveryPlan) recoverOutput {
	t.Helper()
	command := kraftctlCommand(plan.onlyCommand(t, "recover apply"))
	if r.fillerFile != "" {
		r.runOnFullDisk(t, command)
	}
	if sampling.IsFullSuite() {
		r.sh(t, nodeCommand{Line: randomInterruption() + command.Line})
	}
	return plan.apply(t, sliceutil.Reject(r.sortedNodes(), r.isAbsent)...)
}

func (r *rescue) isAbsent(n *node) bool {
	return slices.Contains(r.absent, n.id)
}

// finish starts the nodes that recover apply has named, verifies the recovery, and adds the voters.
func (r *rescue) finish(t *testing.T, plan recoveryPlan, applied recoverOutput) {
	t.Helper()
	r.startAsPrinted(t, applied)
	for _, args := range plan.verify(t, applied).commands("quorum add-controller") {
		r.run(t, kraftctlCommand(args))
	}
}

// startAsPrinted starts the nodes that recover apply has named.
func (r *rescue) startAsPrinted(t *testing.T, applied recoverOutput) {
	t.Helper()
	r.launch(t, applied.nodesTo(finding.VerbStart, r.sortedNodes())...)
}

// launch starts nodes in r.restartHost without waiting for them.
func (r *rescue) launch(t *testing.T, nodes ...*node) {
	t.Helper()
	r.prepareRestartHost(t)
	for _, n := range nodes {
		r.hosts[n.id] = r.restartHost
	}
	r.restartHost.start(t, nodes...)
}

// prepareRestartHost starts r.restartHost unless it is running.
func (r *rescue) prepareRestartHost(t *testing.T) {
	t.Helper()
	if r.restartHost == nil || r.restartHost.proc.hasExited() {
		r.restartHost = newHost(t, r.kafka)
		r.restartHost.send(t, "list") // wait until the JVM listens
	}
}

// replan follows a plan that asks to kill nodes or to back up brokers, and returns the next plan.
func (r *rescue) replan(t *testing.T, plan recoveryPlan) recoveryPlan {
	t.Helper()
	next := plan.onlyCommand(t, "recover plan")
	for _, step := range plan.NextSteps.Steps() {
		if step.Action.Verb == finding.VerbStop {
			r.killAsPrinted(t, step)
		}
	}
	for _, args := range plan.commands("backup") {
		r.run(t, kraftctlCommand(args))
	}
	return r.requestPlan(t, next[2:])
}

// killAsPrinted runs the command of a step that kills a node, and waits until the node has exited.
func (r *rescue) killAsPrinted(t *testing.T, step finding.Step) {
	t.Helper()
	n := r.nodes[int(step.Action.NodeIDs[0])]
	if checkLocked(n.logDir) != nil {
		return // nodes share a JVM, so killing one of them also stops the others
	}
	r.run(t, nodeCommand{Node: n.id, Line: strings.Replace(step.Command.String(), "LOG_DIR", n.logDir, 1)})
	eventually(t, "the killed node exits", func() error {
		if !r.hosts[n.id].proc.hasExited() {
			return errors.New("its JVM is running")
		}
		return nil
	})
}

// runOnFullDisk runs a command on a disk that has room for only some of the files that it
// writes, and verifies that it fails. It frees the space afterwards.
func (r *rescue) runOnFullDisk(t *testing.T, command nodeCommand) {
	t.Helper()
	fillDisk(t, r.fillerFile)
	output, code := r.sh(t, command)
	if code != exitFailed || !strings.Contains(string(output), "no space left") {
		t.Errorf("exit %d on a full disk, want %d and \"no space left\":\n%s", code, exitFailed, output)
	}
	if err := os.Remove(r.fillerFile); err != nil {
		t.Fatal(err)
	}
}

// fillDisk creates a file that leaves only a few pages of its file system free.
func fillDisk(t *testing.T, path string) {
	t.Helper()
	const (
		pageSize  = 4096
		freePages = 4
	)
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}

	// The size includes the last page, which did not fit.
	page := make([]byte, pageSize)
	var size int64
	for {
		size += pageSize
		if _, err := file.Write(page); err != nil {
			break
		}
	}
	if err := errors.Join(file.Truncate(size-freePages*pageSize), file.Close()); err != nil {
		t.Fatal(err)
	}
}

// startPods starts nodes as Kubernetes starts pods: it retries each init container, which runs
// ensure, until it succeeds.
func (r *rescue) startPods(t *testing.T, waiting ...int) {
	t.Helper()
	eventually(t, "every pod starts", func() error {
		var failed []int
		for _, id := range waiting {
			if started := r.tryStartPod(t, id); !started {
				failed = append(failed, id)
			}
		}
		waiting = failed
		if len(waiting) > 0 {
			return fmt.Errorf("the init containers of %v fail", waiting)
		}
		return nil
	})
}

// tryStartPod runs ensure for a node, after the end of the first deployment. It starts Kafka
// if ensure succeeds, and reports whether it did.
func (r *rescue) tryStartPod(t *testing.T, id int) bool {
	t.Helper()
	conf := r.nodes[id].conf
	ensure := []string{"kraftctl", "ensure"}
	if r.usesDynamicQuorum() {
		ensure = append(ensure, "--first-voter", "1")
	}
	ensure = append(ensure, "-t", clusterID, "--kafka-version", r.kafka.version,
		"--first-deployment-until", "past", "-c", conf)

	if _, code := r.sh(t, nodeCommand{Node: id, Line: strings.Join(ensure, " ")}); code != exitOK {
		return false
	}
	r.run(t, nodeCommand{Node: id, Line: "kafka-server-start.sh -daemon " + conf})
	return true
}

// rejoinWithNewDisk starts a stopped cluster in which one controller has an empty disk. As ensure
// advises, the other nodes start first.
func (r *rescue) rejoinWithNewDisk(t *testing.T, controller *node) {
	t.Helper()
	r.launch(t, sliceutil.Reject(r.sortedNodes(), func(n *node) bool { return n == controller })...)
	r.startPods(t, controller.id)
	if r.usesDynamicQuorum() {
		r.run(t, nodeCommand{Node: controller.id, Line: "kraftctl quorum add-controller -c " + controller.conf})
	}
}

// randomInterruption returns a prefix for a shell command. The prefix either kills the
// command within half a second or, one time in four, limits the size of its files.
func randomInterruption() string {
	if rand.IntN(4) == 0 {
		return fmt.Sprintf("ulimit -f %d; ", rand.IntN(100))
	}
	return fmt.Sprintf("timeout -s KILL 0.%03d ", rand.IntN(500))
}

// run retries a command until it succeeds. If the command starts Kafka, run also waits
// until the server has locked its log directory.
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
		r.hosts[command.Node] = r.restartHost
		eventually(t, "the node runs", func() error { return checkLocked(r.nodes[command.Node].logDir) })
	}
}

// checkLocked returns an error unless a running node holds the lock of a log directory.
func checkLocked(logDir string) error {
	lock, err := fsx.OS{}.LockNode(logDir)
	if _, held := errors.AsType[*fsx.HeldError](err); held {
		return nil
	}
	if err != nil {
		return err
	}
	if err := lock.Close(); err != nil {
		return err
	}
	return errors.New("the log directory is not locked")
}

// sh runs a command unchanged in a shell and returns its combined output and exit code.
func (r *rescue) sh(t *testing.T, command nodeCommand) (output []byte, code int) {
	t.Helper()
	r.prepareRestartHost(t)

	sh := exec.Command("sh", "-c", command.Line)
	sh.Dir = r.dir
	sh.Env = append(os.Environ(),
		"PATH="+r.bin+":"+os.Getenv("PATH"),
		fmt.Sprintf("STARTS_IN=%d", r.restartHost.port),
	)

	begun := time.Now()
	output, err := sh.CombinedOutput()
	t.Logf("node %d $ %s\n%s(from %v to %v)", command.Node, command.Line, output,
		begun.Sub(r.recoveryStart).Round(100*time.Millisecond), time.Since(r.recoveryStart).Round(100*time.Millisecond))
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return output, sh.ProcessState.ExitCode()
}

// writeScripts fills r.bin with kraftctl and with a stand-in for kafka-server-start.sh, which starts
// the node in the JVM that listens on port $STARTS_IN.
func (r *rescue) writeScripts(t *testing.T) {
	t.Helper()
	r.bin = t.TempDir()
	const start = `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/$STARTS_IN; echo "start $2" >&3; cat <&3
`
	mustWriteFile(t, filepath.Join(r.bin, "kafka-server-start.sh"), start, 0o755)

	if err := os.Symlink(kraftctl(t), filepath.Join(r.bin, "kraftctl")); err != nil {
		t.Fatal(err)
	}
}
