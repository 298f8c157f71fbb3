//go:build conformance

package conformance

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file creates the recovery plans of TestDisasters and checks their consent flags.

// The consent flags. "kraftctl recover apply" refuses a risky plan unless the operator
// passes the flag that accepts the risk.
const (
	acceptDataLoss     = "--accept-data-loss"
	allowUnseenBrokers = "--allow-unseen-brokers"
)

// brokerDirs returns the arguments that pass the log directories of brokers.
func (r *rescue) brokerDirs(ids ...int) []string {
	var args []string
	for _, id := range ids {
		args = append(args, r.nodes[id].logDir)
	}
	return args
}

// plan creates a recovery plan from args and the configuration files of all nodes.
func (c *disasterCluster) plan(t *testing.T, args ...string) recoveryPlan {
	t.Helper()
	args = slices.Clone(args)
	for _, n := range c.sortedNodes() {
		args = append(args, "--config", n.conf)
	}

	// The text is for whoever reads the log of a failed test.
	t.Log(runCommand(t, c.dir, kraftctl(t), append([]string{"recover", "plan"}, args...)...).stdout)
	return c.requestPlan(t, args)
}

// mustRequireConsent checks that the plan's recover apply command has exactly the given consent
// flags.
func mustRequireConsent(t *testing.T, plan recoveryPlan, want ...string) {
	t.Helper()
	apply := plan.onlyCommand(t, "recover apply")
	var got []string
	for _, word := range apply {
		if word == acceptDataLoss || word == allowUnseenBrokers {
			got = append(got, word)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the recover apply command has the consent flags %v, want %v: %s", got, want, apply)
	}
}

// mustNotRequireConsent checks that the plan's recover apply command has no consent flag.
func mustNotRequireConsent(t *testing.T, plan recoveryPlan) {
	t.Helper()
	mustRequireConsent(t, plan)
}

// mustRefuseWithout checks that recover apply writes nothing if it has every consent flag but one.
func mustRefuseWithout(t *testing.T, plan recoveryPlan, flag string) {
	t.Helper()
	args := append([]string{"recover", "apply", "--hash", plan.Hash, acceptDataLoss, allowUnseenBrokers}, plan.args...)
	args = slices.DeleteFunc(args, func(arg string) bool { return arg == flag })

	got := runCommand(t, plan.dir, kraftctl(t), args...)
	if got.code != exitRefused || !strings.Contains(got.stderr, flag) {
		t.Fatalf("recover apply without %s: want a refusal that names the flag, got %v", flag, got)
	}
	if exists(filepath.Join(plan.dir, plan.Out)) {
		t.Fatalf("recover apply without %s created %s", flag, plan.Out)
	}
}

// resumeCommand returns the command that applies a saved plan to a node.
func (r *rescue) resumeCommand(plan recoveryPlan, id int) nodeCommand {
	return kraftctlCommand(plan.resumeArgs(r.nodes[id]))
}

// abandonPlan expects that broker 4 is refused because it has newer metadata than a plan. As the
// refusal advises, it stops all nodes and recovers again with the brokers' disks.
func (c *disasterCluster) abandonPlan(t *testing.T, plan recoveryPlan) {
	t.Helper()
	args := c.mustRefuseWithNewPlan(t, c.resumeCommand(plan, 4), `kraftctl recover plan (.* --abandon-epoch .*)`)
	c.cutPower()

	secondPlan := c.requestPlan(t, append(args, c.brokerDirs(5, 6)...))
	mustNotRequireConsent(t, secondPlan)
	c.carryOut(t, secondPlan)
}

// mustRefuseWithNewPlan runs a command that kraftctl must refuse, and returns the arguments
// of the recover command that the refusal suggests. The first group of pattern must
// capture those arguments.
func (c *disasterCluster) mustRefuseWithNewPlan(t *testing.T, command nodeCommand, pattern string) []string {
	t.Helper()
	output, code := c.sh(t, command)
	match := regexp.MustCompile(pattern).FindStringSubmatch(string(output))
	if code != exitRefused || match == nil {
		t.Fatalf("%s: exit %d, want exit %d and a command that creates a new plan:\n%s",
			command.Line, code, exitRefused, output)
	}
	return strings.Fields(match[1])
}
