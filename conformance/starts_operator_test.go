//go:build conformance

package conformance

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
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

// runOnBroker runs the cell's command. It returns the fixes only if the command has failed.
func (c *cellCluster) runOnBroker(t *testing.T) (hasPassed bool, fixes []finding.Fix) {
	t.Helper()
	args := []string{c.broker.conf, "-t", clusterID, "--kafka-version", c.cell.version, "--output", "json"}
	command := append([]string{c.cell.command}, args...)
	if c.cell.command == "format" && c.cell.disk == oneOfTwoEmpty {
		command = append(command, "--ignore-formatted") // as the hint of the shorter command says
	}

	got := c.run(t, command...)
	switch {
	case got.code == exitOK:
		return true, nil
	case got.code != exitProblem && got.code != exitRefused:
		c.fatalf(t, "%s has neither passed nor refused: %v", c.cell.command, got)
	case c.cell.command == "ensure":
		return false, c.parseFixes(t, got)
	}

	// format prints the fixes of ensure, but only as text. They differ if the cluster has just changed.
	fixes = c.parseFixes(t, c.run(t, append([]string{"ensure", "--dry-run"}, args...)...))
	return false, sliceutil.Filter(fixes, func(fix finding.Fix) bool {
		steps := fix.Steps()
		return len(steps) > 0 && strings.Contains(got.stderr, strings.TrimRight(steps[0].Text, ".:"))
	})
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

// followRefusals follows the first fix of each refusal until the command passes.
func (c *cellCluster) followRefusals(t *testing.T, fixes []finding.Fix) {
	t.Helper()
	const maxRefusals = 8
	for range maxRefusals {
		if len(fixes) == 0 || !c.followFix(t, fixes[0]) {
			time.Sleep(3 * time.Second) // the steps only say to wait
		}

		var hasPassed bool
		if hasPassed, fixes = c.runOnBroker(t); hasPassed {
			return
		}
	}
	c.fatalf(t, "%s still refuses after its steps were followed %d times: %q", c.cell.command, maxRefusals, fixes)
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
			hasActed = c.followStep(t, step) || hasActed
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
	if step.Action.Verb != finding.VerbStart {
		return false
	}

	// The broker itself starts only when its command has passed.
	named := sliceutil.Filter(c.nodes, func(n *node) bool {
		isNamed := len(step.Action.NodeIDs) == 0 || slices.Contains(step.Action.NodeIDs, int32(n.id))
		return isNamed && n != c.broker && !c.isRunning(n)
	})
	c.startAndAwait(t, named...)
	return len(named) > 0
}

// passesPreflight reports whether preflight exits with 0 for the files of all nodes.
func (c *cellCluster) passesPreflight(t *testing.T) bool {
	t.Helper()
	files := sliceutil.Map(c.nodes, func(n *node) string { return n.conf })
	got := c.run(t, slices.Concat([]string{"preflight", "--kafka-version", c.cell.version}, files)...)
	if got.code != exitOK && got.code != exitProblem {
		c.fatalf(t, "preflight has given no verdict: %v", got)
	}
	return got.code == exitOK
}
