//go:build conformance

package conformance

import (
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// Environment variables of TestLifecycle.
const (
	// lifecycleSeedVariable sets the seed. The seed determines the steps and their
	// targets, but not Kafka's timing.
	lifecycleSeedVariable = "KRAFTCTL_LIFECYCLE_SEED"

	// lifecycleStepsVariable replaces the random plan with a comma-separated list of steps.
	lifecycleStepsVariable = "KRAFTCTL_LIFECYCLE_STEPS"

	// lifecycleKeepVariable names a directory that receives the nodes' files as they were
	// whenever ensure blocked a start that would have caused no harm.
	lifecycleKeepVariable = "KRAFTCTL_LIFECYCLE_KEEP"

	// lifecycleBinaryVariable names a kraftctl binary to test instead of the current source.
	lifecycleBinaryVariable = "KRAFTCTL_LIFECYCLE_BINARY"
)

// The cluster is bootstrapped on the old Kafka version and upgraded to the new one.
const (
	lifecycleOldVersion = "3.9.2"
	lifecycleNewVersion = "4.3.1"
)

// lifecycleStep is one kind of operation or failure. A step begins with a healthy cluster
// and starts every node that it stopped.
type lifecycleStep struct {
	name string
	run  func(*lifecycle, *testing.T)

	// short and full are the number of times that the step occurs in the short run and in
	// the full run. Fixed counts guarantee the same coverage for every seed.
	short, full int
}

const upgradeStepName = "upgrade"

var lifecycleSteps = []lifecycleStep{
	{name: "restart", run: (*lifecycle).restartNode, full: 11},
	{name: "kill", run: (*lifecycle).killNode, full: 10},
	{name: "restart-cluster", run: (*lifecycle).restartCluster, full: 2},
	{name: "power-failure", run: (*lifecycle).cutPowerOfNode, full: 12},
	{name: "power-failure-of-cluster", run: (*lifecycle).cutPowerOfCluster, short: 1, full: 4},
	{name: "create-topic", run: (*lifecycle).createTopicStep, short: 1, full: 14},
	{name: "delete-topic", run: (*lifecycle).deleteTopicStep, full: 7},
	{name: "delete-topic-during-shutdown", run: (*lifecycle).deleteTopicDuringShutdown, short: 1, full: 7},
	{name: "reassign", run: (*lifecycle).reassignStep, short: 1, full: 13},
	{name: "reassign-during-shutdown", run: (*lifecycle).reassignDuringShutdown, short: 1, full: 5},
	{name: "restart-during-reassignment", run: (*lifecycle).restartDuringReassignment, full: 4},
	{name: "add-disk", run: (*lifecycle).addDiskToNode, full: 3},
	{name: "add-disks-while-stopped", run: (*lifecycle).addDisksWhileStopped, short: 1, full: 2},
	{name: "replace-disk", run: (*lifecycle).replaceDisk, full: 2},
	{name: "replace-metadata-disk", run: (*lifecycle).replaceMetadataDisk, full: 1},
	{name: "add-broker", run: (*lifecycle).addBroker, full: 1},
	{name: "add-broker-while-stopped", run: (*lifecycle).addBrokerWhileStopped, full: 1},
	{name: "wipe-last-replica", run: (*lifecycle).wipeLastReplica, short: 1, full: 2},
	{name: upgradeStepName, run: (*lifecycle).upgrade, short: 1, full: 1},
}

// TestLifecycle checks that ensure never causes an outage. It takes a cluster through
// random operations and failures under acks=all traffic, and runs ensure before every
// start of a node, as an init container would.
//
// The test fails in two cases:
//
//   - ensure blocks a start, and starting Kafka anyway causes no harm (see judgeBlocks).
//   - Acknowledged records are lost after a start that ensure allowed.
func TestLifecycle(t *testing.T) {
	beginParallel(t)
	seed := lifecycleSeed(t)
	plan := planLifecycle(t, seed)
	t.Logf("running %d steps with %s=%d", len(plan), lifecycleSeedVariable, seed)

	c := newLifecycle(t, seed)
	c.beginStep(t, 0, "bootstrap")
	c.bootstrap(t)
	c.finishStep(t)

	for i, step := range plan {
		c.beginStep(t, i+1, step.name)
		step.run(c, t)
		c.finishStep(t)
	}

	t.Logf("seed %d: %d steps in %v; %+v", seed, len(plan), time.Since(c.began).Round(time.Second), c.totals)
}

// lifecycleSeed returns the seed of this run. The default is constant because
// .ci/conformance repeats a failed test, and a different seed would hide the failure.
func lifecycleSeed(t *testing.T) uint64 {
	t.Helper()
	value := os.Getenv(lifecycleSeedVariable)
	if value == "" {
		return 1
	}
	seed, err := strconv.ParseUint(value, 10, 64)
	if err != nil {
		t.Fatalf("invalid value %q for %s: must be a non-negative integer", value, lifecycleSeedVariable)
	}
	return seed
}

// planLifecycle returns the steps to run, in order.
func planLifecycle(t *testing.T, seed uint64) []lifecycleStep {
	t.Helper()
	var plan []lifecycleStep
	if names := os.Getenv(lifecycleStepsVariable); names != "" {
		for name := range strings.SplitSeq(names, ",") {
			plan = append(plan, lifecycleStepNamed(t, name))
		}
		return plan
	}

	for _, step := range lifecycleSteps {
		times := step.short
		if sampling.IsFullSuite() {
			times = step.full
		}
		if step.name != upgradeStepName {
			plan = append(plan, slices.Repeat([]lifecycleStep{step}, times)...)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	plan = shuffled(random, plan)

	// The upgrade is in the middle third, so that both Kafka versions get their share of steps.
	third := len(plan) / 3
	return slices.Insert(plan, third+random.IntN(third+1), lifecycleStepNamed(t, upgradeStepName))
}

func lifecycleStepNamed(t *testing.T, name string) lifecycleStep {
	t.Helper()
	var names []string
	for _, step := range lifecycleSteps {
		if step.name == name {
			return step
		}
		names = append(names, step.name)
	}
	t.Fatalf("unknown step %q in %s: must be one of %s", name, lifecycleStepsVariable, strings.Join(names, ", "))
	return lifecycleStep{}
}

// pickOne returns a random element of a list that is not empty.
func pickOne[T any](random *rand.Rand, list []T) T {
	return list[random.IntN(len(list))]
}

// shuffled returns a copy of list in random order.
func shuffled[T any](random *rand.Rand, list []T) []T {
	list = slices.Clone(list)
	random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}
