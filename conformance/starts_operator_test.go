//go:build conformance

package conformance

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file plays the operator of a cell, who types the shortest command and follows what it prints.

// fixConditions has a phrase from each condition that the operator can meet, and whether it holds. The
// cluster has run, its controllers have their disks, and what the broker has lost is gone.
var fixConditions = map[string]bool{
	"To keep the records":      true,
	"Otherwise":                true,
	"is permanently lost":      true,
	"If the disk was restored": true,

	"cannot get a leader without":    false,
	"has never run":                  false,
	"is not mounted":                 false,
	"newer copy of the disk":         false,
	"have lost their metadata logs":  false,
	"If the disk was not restored":   false,
	"is running with another path":   false,
	"that you removed from log.dirs": false,
}

// What ensure prints when it begins to wait.
const (
	awaitsLeaderNote   = "the quorum has no reachable leader"
	awaitsReplicasNote = "to compare the replicas"
)

// commandFor returns the cell's command for the broker, and ensure for any other node.
func (c *cellCluster) commandFor(n *node) []string {
	command := []string{"ensure", n.conf, "-t", clusterID, "--kafka-version", c.cell.version, "--output", "json"}
	if n != c.broker || c.cell.command != "format" || exists(filepath.Join(n.dataDisks()[0], "meta.properties")) {
		return command
	}
	command[0] = "format"
	if c.cell.disk == oneOfTwoEmpty {
		command = append(command, "--ignore-formatted") // as the hint of the shorter command says
	}
	return command
}

// runFirstCommand is like runOn for the broker. The nodes for which the command waits return meanwhile.
func (c *cellCluster) runFirstCommand(t *testing.T) (hasPassed bool, fixes []finding.Fix) {
	t.Helper()
	args := c.commandFor(c.broker)
	switch {
	case c.cell.bootsFirst() && c.cell.disk.isIntact():
		args = append(args, "--wait", "1h") // only the return of the leader can end this wait in time
	case c.cell.bootsFirst():
		args = append(args, "--wait", "1m") // as in deploy/systemd
	}

	stdout := c.path("first-command.json")
	shell := append([]string{"-c", `exec "$@" >"$0"`, stdout, c.binary}, args...)
	command := startProgram(t, c.path(operatorDir), c.path("first-command.log"), "sh", shell)
	defer command.kill()
	for began := time.Now(); !command.hasExited(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > 2*waitTimeout {
			c.fatalf(t, "the command is still waiting: %s", mustReadFile(t, command.log))
		}
		returning := c.awaitedNodes(mustReadFile(t, command.log))
		if len(returning) > 0 {
			c.hasWaited = true
			c.startAndAwait(t, returning...)
		}
	}

	got := commandResult{stdout: mustReadFile(t, stdout), stderr: mustReadFile(t, command.log)}
	got.code = command.cmd.ProcessState.ExitCode()
	c.logf(t, "$ kraftctl %s\n%v", strings.Join(args, " "), got)
	return c.interpret(t, args, got)
}

// awaitedNodes returns the stopped nodes that return after the command has printed notes.
func (c *cellCluster) awaitedNodes(notes string) []*node {
	var nodes []*node
	switch {
	case strings.Contains(notes, awaitsReplicasNote) && c.cell.peer != peerLate:
		nodes = c.nodes
	case strings.Contains(notes, awaitsLeaderNote):
		nodes = c.controllers
	}
	return sliceutil.Reject(nodes, func(n *node) bool { return n == c.broker || c.isRunning(n) })
}

// runOn runs the command for a node. It returns the fixes only if the command has failed.
func (c *cellCluster) runOn(t *testing.T, n *node) (hasPassed bool, fixes []finding.Fix) {
	t.Helper()
	args := c.commandFor(n)
	return c.interpret(t, args, c.run(t, args...))
}

func (c *cellCluster) interpret(t *testing.T, args []string, got commandResult) (hasPassed bool, fixes []finding.Fix) {
	t.Helper()
	switch {
	case got.code == exitOK:
		return true, nil
	case got.code != exitProblem && got.code != exitRefused:
		c.fatalf(t, "%s has neither passed nor refused: %v", args[0], got)
	case args[0] == "ensure":
		return false, c.parseFixes(t, got)
	}

	// format prints the fixes of ensure, but only as text. They differ if the cluster has just changed.
	shared := sliceutil.Reject(args[1:], func(arg string) bool { return arg == "--ignore-formatted" })
	fixes = c.parseFixes(t, c.run(t, append([]string{"ensure", "--dry-run"}, shared...)...))
	return false, sliceutil.Filter(fixes, func(fix finding.Fix) bool {
		steps := fix.Steps()
		return len(steps) > 0 && strings.Contains(got.stderr, strings.TrimRight(steps[0].Text, ".:"))
	})
}

// startAsService starts the stopped ones among nodes, each broker after ensure has passed.
func (c *cellCluster) startAsService(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if !c.isRunning(n) && n.isBroker() {
			c.passEnsure(t, n)
		}
		if !c.isRunning(n) {
			c.launch(t, n)
		}
	}
}

// passEnsure follows the refusals of ensure for a node. The only reason to refuse an intact node is that its
// start would make Kafka elect the damaged broker.
func (c *cellCluster) passEnsure(t *testing.T, n *node) {
	t.Helper()
	hasPassed, fixes := c.runOn(t, n)
	if hasPassed {
		return
	}
	partition, err := c.partition()
	mayElectBroker := err == nil && c.isRunning(c.broker) && partition.Offline()
	isHarmless := n != c.broker && !c.isPeerDamaged && !mayElectBroker
	if isHarmless || c.cell.disk.isIntact() {
		c.fatalf(t, "ensure has refused node %d, whose start is harmless: %q", n.id, fixes)
	}
	c.wasPeerRefused = c.wasPeerRefused || n != c.broker
	c.followRefusals(t, n, fixes)
}

// parseFixes returns the fixes of the errors in a JSON report.
func (c *cellCluster) parseFixes(t *testing.T, got commandResult) []finding.Fix {
	t.Helper()
	var report struct {
		Findings []struct {
			finding.Fix
			Severity string
		}
	}
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		c.fatalf(t, "cannot parse the report: %v\n%v", err, got)
	}

	var fixes []finding.Fix
	for _, f := range report.Findings {
		if f.Severity == "error" {
			fixes = append(fixes, f.Fix)
		}
	}
	return fixes
}

// followRefusals follows the first fix of each refusal until the command passes for n.
func (c *cellCluster) followRefusals(t *testing.T, n *node, fixes []finding.Fix) {
	t.Helper()
	c.blocked = append(c.blocked, n)
	defer func() { c.blocked = c.blocked[:len(c.blocked)-1] }()

	const maxRefusals = 8
	for range maxRefusals {
		if len(fixes) == 0 || !c.followFix(t, fixes[0]) {
			time.Sleep(3 * time.Second) // the steps only say to wait
		}

		var hasPassed bool
		if hasPassed, fixes = c.runOn(t, n); hasPassed {
			return
		}
	}
	c.fatalf(t, "node %d is still refused after the steps were followed %d times: %q", n.id, maxRefusals, fixes)
}

// followFix performs the steps that apply, and reports whether any of them has changed the cluster.
func (c *cellCluster) followFix(t *testing.T, fix finding.Fix) (hasActed bool) {
	t.Helper()
	for _, option := range fix.Options {
		if !c.holds(t, option.If) {
			continue
		}
		for _, step := range option.Steps {
			c.logf(t, "step: %s", step.Text)
			if strings.Contains(step.Text, "can be started, do that first") {
				return c.startNamed(t, brokersIn(step.Text)) // the next refusal replaces the remaining steps
			}
			if strings.Contains(step.Text, "must in turn wait for") && len(c.blocked) > 1 {
				return c.followDoctor(t, c.blocked)
			}
			hasActed = c.followStep(t, step) || hasActed
		}
	}
	return hasActed
}

// brokersIn returns the IDs in the first sentence of a step.
func brokersIn(text string) []int32 {
	sentence, _, _ := strings.Cut(text, ". ")
	var ids []int32
	for word := range strings.FieldsSeq(sentence) {
		if id, err := strconv.ParseInt(strings.TrimSuffix(word, ","), 10, 32); err == nil {
			ids = append(ids, int32(id))
		}
	}
	return ids
}

// followDoctor copies the replicas as doctor prints it for the files of some nodes.
func (c *cellCluster) followDoctor(t *testing.T, nodes []*node) (hasActed bool) {
	t.Helper()
	files := sliceutil.Map(nodes, func(n *node) string { return n.conf })
	got := c.run(t, append([]string{"doctor", "--kafka-version", c.cell.version, "--output", "json"}, files...)...)
	for _, fix := range c.parseFixes(t, got) {
		if slices.Contains(fix.Procedures, risky.CopyReplica.Name) {
			hasActed = c.followFix(t, fix) || hasActed
		}
	}
	return hasActed
}

func (c *cellCluster) holds(t *testing.T, condition string) bool {
	t.Helper()
	if condition == "" {
		return true
	}
	for _, phrase := range sliceutil.SortedKeys(fixConditions) {
		if strings.Contains(condition, phrase) {
			return fixConditions[phrase]
		}
	}
	c.fatalf(t, "cannot tell whether this holds; add it to fixConditions: %s", condition)
	return false
}

func (c *cellCluster) followStep(t *testing.T, step finding.Step) (hasActed bool) {
	t.Helper()
	if !step.Command.IsZero() {
		if got := c.paste(t, step.Command.String()); got.code != exitOK {
			c.fatalf(t, "the printed command %s failed with %v", step.Command, got)
		}
		return true
	}

	switch step.Action.Verb {
	case finding.VerbStart:
		return c.startNamed(t, step.Action.NodeIDs)
	case finding.VerbStop:
		named := sliceutil.Filter(c.nodes, func(n *node) bool {
			return slices.Contains(step.Action.NodeIDs, int32(n.id)) && c.isRunning(n)
		})
		c.stop(t, "shutdown", named...)
		return len(named) > 0
	default:
		return false
	}
}

// startNamed starts the nodes with the given IDs, or all nodes if there are none, and reports whether any
// was stopped. A blocked node starts only when its own command has passed.
func (c *cellCluster) startNamed(t *testing.T, ids []int32) bool {
	t.Helper()
	named := sliceutil.Filter(c.nodes, func(n *node) bool {
		isNamed := len(ids) == 0 || slices.Contains(ids, int32(n.id))
		return isNamed && !slices.Contains(c.blocked, n) && !c.isRunning(n)
	})
	c.startAndAwait(t, named...)
	return len(named) > 0
}

// A preflightAnswer can neither pass nor forbid a start, as for a node that would wait for a quorum.
type preflightAnswer struct {
	hasPassed    bool
	forbidsStart bool // of the broker
}

// preflight runs that command on the files of some nodes.
func (c *cellCluster) preflight(t *testing.T, nodes ...*node) preflightAnswer {
	t.Helper()
	files := sliceutil.Map(nodes, func(n *node) string { return n.conf })
	command := []string{"preflight", "--kafka-version", c.cell.version, "--output", "json"}
	got := c.run(t, slices.Concat(command, files)...)

	var report struct{ Findings []finding.Fix }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || got.code != exitOK && got.code != exitProblem {
		c.fatalf(t, "preflight has given no verdict (%v): %v", err, got)
	}
	forbidsStart := func(fix finding.Fix) bool { return fix.Prohibits(finding.Start(int32(c.broker.id))) }
	return preflightAnswer{
		hasPassed:    got.code == exitOK,
		forbidsStart: slices.ContainsFunc(report.Findings, forbidsStart),
	}
}
