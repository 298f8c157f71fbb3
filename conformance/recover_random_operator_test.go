//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file is the operator of the random disasters. No other file knows the recovery procedure.
// The operator composes the first command, and then follows only the printed steps.

// recoverOutput is the result of recover plan, apply or verify.
type recoverOutput struct {
	commandResult
	Verdict   string
	Checks    []struct{ Name, Verdict string }
	Findings  []doctorFinding
	NextSteps finding.Fix
	TopicData lossClaims
}

// commands returns the arguments of the printed kraftctl commands that begin with the given words.
func (o recoverOutput) commands(words string) [][]string {
	var commands [][]string
	for _, command := range o.NextSteps.Commands() {
		if strings.HasPrefix(command.String(), "kraftctl "+words+" ") {
			commands = append(commands, command.Args[1:])
		}
	}
	return commands
}

// nodesTo returns the nodes that the unconditional steps start or stop.
func (o recoverOutput) nodesTo(verb finding.Verb, nodes []*node) []*node {
	var ids []int32
	for _, option := range o.NextSteps.Options {
		for _, step := range option.Steps {
			if option.If == "" && step.Action.Verb == verb {
				ids = append(ids, step.Action.NodeIDs...)
			}
		}
	}
	return nodesWithIDs(nodes, ids)
}

func nodesWithIDs(nodes []*node, ids []int32) []*node {
	return sliceutil.Filter(nodes, func(n *node) bool { return slices.Contains(ids, int32(n.id)) })
}

// fails reports whether a check of recover verify has failed.
func (o recoverOutput) fails(check string) bool {
	return slices.Contains(o.Checks, struct{ Name, Verdict string }{check, "failed"})
}

// runRecover runs a recover command, and fails if it refuses or cannot do its work.
func (c *randomCluster) runRecover(t *testing.T, args ...string) recoverOutput {
	t.Helper()
	output := recoverOutput{commandResult: c.run(t, append(slices.Clip(args), "-o", "json")...)}
	if err := json.Unmarshal([]byte(output.stdout), &output); err != nil || output.code > exitProblem {
		c.fatalf(t, "recover %s failed with %v\nJSON error: %v", args[1], output.commandResult, err)
	}
	return output
}

func (c *randomCluster) printedCommand(t *testing.T, output recoverOutput, words string) []string {
	t.Helper()
	commands := output.commands(words)
	if len(commands) == 0 {
		c.fatalf(t, "the steps lack a %s command: %v", words, output.NextSteps)
	}
	return commands[0]
}

// recoverFrom recovers the cluster, and returns what the applied plan said about losses.
func (c *randomCluster) recoverFrom(t *testing.T, d *clusterDamage, random *rand.Rand) lossClaims {
	t.Helper()
	c.kill(t, c.controllers...)
	plan := c.plan(t, d)
	apply := c.printedCommand(t, plan, "recover apply")
	if slices.Contains(apply, "--accept-data-loss") {
		c.decided("--accept-data-loss")
	}
	if happens(random, 50) {
		c.interruptApply(t, random, apply)
	}

	// apply has no reason to hold back a node that it has seen.
	seen := sliceutil.Reject(c.nodes, d.returning.includes)
	applied := c.runRecover(t, apply...)
	mayStart := applied.nodesTo(finding.VerbStart, seen)
	for _, n := range sliceutil.Reject(seen, c.isRunning) {
		isForbidden := applied.code != exitOK || applied.NextSteps.Prohibits(finding.Start(int32(n.id)))
		if isForbidden || !slices.Contains(mayStart, n) {
			c.fatalf(t, "recover apply does not let node %d start: %v", n.id, applied.commandResult)
		}
	}

	// Service managers ignore a printed order.
	pause := pickOne(random, []time.Duration{0, time.Second, 3 * time.Second})
	mayStart = shuffled(random, mayStart)
	if n, found := sliceutil.Find(mayStart, func(n *node) bool { return !n.isController() }); found && d.forgetsSeed {
		c.startWithoutMetadata(t, n)
	}
	if len(d.returning.nodes) > 0 {
		c.startAroundReturn(t, d.returning, pause, mayStart)
	} else {
		if d.firstBroker != nil {
			c.startBeforeOtherBrokers(t, d.firstBroker)
		}
		c.supervise(t, pause, mayStart...)
		c.awaitStartup(t, c.nodes...)
	}

	verify := c.printedCommand(t, applied, "recover verify")
	for _, n := range d.returning.nodes {
		verify = append(verify, n.conf)
	}
	c.finishRecovery(t, verify, d.returning)
	c.toleratesExits = false
	return plan.TopicData
}

// startWithoutMetadata starts a broker without the seed, without ensure, and before any controller. The
// broker then loads its partitions as soon as it has the leader's snapshot; see TestSeedSnapshot.
func (c *randomCluster) startWithoutMetadata(t *testing.T, n *node) {
	t.Helper()
	c.destroyedf(t, "broker %d starts first, without the seed", n.id)
	mustRemoveAll(t, n.metadataLog())
	c.launchUntil(t, awaitsMetadata, n)
}

// plan creates plans until one does not ask to stop a node.
func (c *randomCluster) plan(t *testing.T, d *clusterDamage) recoverOutput {
	t.Helper()
	for {
		plan := c.runRecover(t, c.planArguments(d)...)
		mustStop := plan.nodesTo(finding.VerbStop, sliceutil.Filter(c.nodes, c.isRunning))
		if len(mustStop) == 0 {
			return plan
		}
		c.kill(t, mustStop...)
	}
}

// planArguments names every reachable node by its configuration, and tells kraftctl what is lost.
func (c *randomCluster) planArguments(d *clusterDamage) []string {
	args := []string{"recover", "plan"}
	var dead []string
	for _, n := range c.nodes {
		if d.isDead(n) {
			dead = append(dead, fmt.Sprint(n.id))
		}
		if d.returning.includes(n) {
			continue
		}
		args = append(args, n.conf)
		if hasDiskLeft := len(sliceutil.Reject(n.allDisks(), d.isLost)) > 0; hasDiskLeft {
			for _, disk := range sliceutil.Filter(n.dataDisks(), d.isLost) {
				dead = append(dead, d.lostDisks[disk])
			}
		}
	}

	if d.source == onlyBackup {
		args = append(args, c.path(historyBackup))
	}
	if d.source == noMetadata {
		args = append(args, "--without-metadata", "--release-version", c.shape.version[:len("4.0")])
	} else if len(sliceutil.Reject(c.controllers, d.isDead)) == 0 {
		args = append(args, "--as-node", "1")
		if c.shape.dynamic {
			args = append(args, "--set-endpoint", "1=CONTROLLER://"+c.nodes[0].controllerAddress())
		}
	}
	return append(args, "--dead="+strings.Join(dead, ","))
}
