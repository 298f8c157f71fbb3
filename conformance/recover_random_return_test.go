//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file lets nodes return that the operator has listed in --dead. Their disks were only
// unreachable, so recover plan and recover apply have not seen them.

// nodeReturn describes which dead nodes return, and how.
type nodeReturn struct {
	nodes []*node

	// wasCutOff is true if the dead nodes kept running as a quorum of their own, and wrote snapshots.
	// Otherwise, they were switched off.
	wasCutOff bool
	// isEarly is true if the nodes are running when the recovered nodes start. A majority then has its
	// own leader, as when a network partition ends.
	isEarly    bool
	usesEnsure bool

	// cures has the headline of the finding whose fix was followed, by node ID. One fix must be enough.
	cures map[int]string
}

func (r nodeReturn) includes(n *node) bool { return slices.Contains(r.nodes, n) }

// hasReturningNodes selects two of any five consecutive disasters.
func hasReturningNodes(disaster int) bool { return disaster%5 == 2 || disaster%5 == 4 }

// planReturn turns the destruction of some dead nodes into an absence. Their disks move to returningImage.
func (c *randomCluster) planReturn(t *testing.T, random *rand.Rand, d *clusterDamage) {
	t.Helper()
	nodes := c.unreplacedNodes(d)
	if len(nodes) == 0 || d.source == noMetadata {
		return
	}

	// Without a network partition, running brokers would follow the dead nodes.
	d.returning = nodeReturn{
		nodes:      nodes,
		wasCutOff:  happens(random, 75) && len(c.running) == 0,
		isEarly:    happens(random, 50),
		usesEnsure: happens(random, 50),
		cures:      map[int]string{},
	}
	d.forgetsSeed = false
	c.destroyedf(t, "nodes %v return (cut off: %t, early: %t, ensure: %t)",
		sliceutil.Map(nodes, func(n *node) int { return n.id }),
		d.returning.wasCutOff, d.returning.isEarly, d.returning.usesEnsure)

	copyDisks(t, c.path(crashImage), c.path(returningImage))
	for _, n := range sliceutil.Filter(c.controllers, d.isDead) {
		copyDisks(t, c.lastDisksOf(n), c.path(returningImage, n.name()))
	}
	if d.returning.wasCutOff {
		c.swapDisks(t, returningImage)
		c.runOldQuorum(t, d.dead)
		c.swapDisks(t, returningImage)
	}
	for _, n := range nodes {
		mustRemoveAll(t, c.path(currentDisks, n.name()))
	}
}

// lastDisksOf returns where the disks of a dead voter are kept as they were when it stopped. If the cluster
// kept running, crashImage can lack the voter's last vote, so that it would vote twice in one epoch.
func (c *randomCluster) lastDisksOf(n *node) string { return c.path("last-" + n.name()) }

// unreplacedNodes returns the dead nodes that a recovery can do without. It needs one controller of a
// dynamic quorum, and a majority of a static one.
func (c *randomCluster) unreplacedNodes(d *clusterDamage) []*node {
	needed := c.shape.voters/2 + 1
	if c.shape.dynamic {
		needed = 1
	}
	replacements := max(0, needed-len(sliceutil.Reject(c.controllers, d.isDead)))

	// The controllers are the first nodes.
	unreplaced := sliceutil.Filter(c.nodes, d.isDead)[replacements:]
	return sliceutil.Reject(unreplaced, func(n *node) bool { return n == d.restored })
}

// swapDisks exchanges the current disks with an image. No node may be running.
func (c *randomCluster) swapDisks(t *testing.T, image string) {
	t.Helper()
	current, other, spare := c.path(currentDisks), c.path(image), c.path("swapped")
	if err := errors.Join(os.Rename(current, spare), os.Rename(other, current), os.Rename(spare, other)); err != nil {
		t.Fatal(err)
	}
}

// runOldQuorum runs a majority of the voters, and any other dead nodes, until each has a new snapshot.
func (c *randomCluster) runOldQuorum(t *testing.T, nodes []*node) {
	t.Helper()
	setSnapshotInterval := func(milliseconds string) {
		for _, n := range nodes {
			n.set("metadata.log.max.snapshot.interval.ms", milliseconds)
			n.writeConf(t)
		}
	}
	setSnapshotInterval("2000")
	defer setSnapshotInterval("3600000") // the default

	c.launchUntil(t, "Successfully wrote snapshot", nodes...)
	c.kill(t, nodes...)
}

// mountReturningDisks ends the absence of the nodes, but does not start them.
func (c *randomCluster) mountReturningDisks(t *testing.T, r nodeReturn) {
	t.Helper()
	for _, n := range r.nodes {
		copyDisks(t, c.path(returningImage, n.name()), c.path(currentDisks, n.name()))
	}
}

// startAroundReturn starts the recovered nodes, and brings the absent nodes back before or after that.
func (c *randomCluster) startAroundReturn(t *testing.T, r nodeReturn, pause time.Duration, recovered []*node) {
	t.Helper()
	c.mountReturningDisks(t, r)
	mayStart := func(n *node) bool { return c.mayStart(t, r, n) }
	recovered = sliceutil.Reject(recovered, c.isRunning)

	if r.isEarly {
		c.toleratesExits = true
		allowed := sliceutil.Filter(r.nodes, mayStart)
		if len(sliceutil.Filter(allowed, (*node).isController)) > c.shape.voters/2 {
			c.launchUntil(t, loadedMetadata, allowed...)
		} else {
			c.launch(t, allowed...)
		}

		// If ensure objects to the old quorum, the operator stops it, and it returns again later.
		if !slices.ContainsFunc(recovered, func(n *node) bool { return !mayStart(n) }) {
			for _, n := range recovered {
				c.launch(t, n)
				time.Sleep(pause)
			}
			return
		}
	}

	c.supervise(t, pause, recovered...)
	c.await(t, "the recovered quorum has a leader", func() error {
		c.restartStoppedNodes(t, r, sliceutil.Reject(c.nodes, r.includes))
		if _, err := c.describe(t); err != nil {
			return err // no broker has started yet
		}
		_, client := c.client(t)
		defer client.Close()
		_, err := describeQuorum(t, client)
		return err
	})
	c.toleratesExits = true
}

// restartStoppedNodes acts as the service manager while nodes return.
func (c *randomCluster) restartStoppedNodes(t *testing.T, r nodeReturn, nodes []*node) {
	t.Helper()
	for _, n := range sliceutil.Reject(nodes, c.isRunning) {
		if c.mayStart(t, r, n) {
			c.launch(t, n)
		}
	}
}

// mayStart runs ensure if the cluster uses it. If ensure refuses, the operator follows the printed cure.
func (c *randomCluster) mayStart(t *testing.T, r nodeReturn, n *node) bool {
	t.Helper()
	if !r.usesEnsure {
		return true
	}
	got := c.ensure(t, n, "-o", "json")
	if got.code == exitOK || got.code == ensureWaitCode {
		return got.code == exitOK
	}

	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || len(report.Findings) == 0 {
		c.fatalf(t, "ensure refused to start node %d without a finding: %v", n.id, got)
	}
	blocker := report.Findings[0]
	c.decided(fmt.Sprintf("followed ensure (%s)", blocker.Rule))
	c.cure(t, r, n.id, blocker)
	return false
}

// cureReturnedNodes follows what recover verify prints about returned nodes, and reports whether
// there was anything.
func (c *randomCluster) cureReturnedNodes(t *testing.T, r nodeReturn, verified recoverOutput) bool {
	t.Helper()
	if verified.fails("quorum") {
		c.decided("stopped the old quorum")
		c.followCure(t, r, verified.NextSteps.Options)
		return true
	}
	if !verified.fails("returned nodes") {
		return false
	}

	for _, f := range verified.Findings {
		c.decided(fmt.Sprintf("followed verify (%s)", f.Rule))
		c.cure(t, r, *f.NodeID, f)
	}
	return true
}

// cure follows the fix of a finding about a node, and fails if a returned node needs a second one.
func (c *randomCluster) cure(t *testing.T, r nodeReturn, id int, f doctorFinding) {
	t.Helper()
	if earlier, isCured := r.cures[id]; isCured {
		c.fatalf(t, "node %d needs a second fix after that for %q: %+v", id, earlier, f)
	}
	if slices.ContainsFunc(r.nodes, func(n *node) bool { return n.id == id }) {
		r.cures[id] = f.Message
	}
	c.followCure(t, r, f.FixOptions)
}

// keepsRecovery matches the conditions that apply to an operator who does not want the old quorum back.
var keepsRecovery = regexp.MustCompile("(continue|keep) the recovery")

// followCure follows the steps for returned nodes. It leaves the starts to the service manager.
func (c *randomCluster) followCure(t *testing.T, r nodeReturn, options []finding.Option) {
	t.Helper()
	recovered := sliceutil.Reject(c.controllers, r.includes)[0]
	hasActed := false
	for _, option := range options {
		if option.If != "" && !keepsRecovery.MatchString(option.If) {
			continue
		}
		for _, step := range option.Steps {
			if step.Action.Verb == finding.VerbStart {
				break // any later steps are the remaining work of recover verify
			}
			if step.Action.Verb == finding.VerbStop {
				named := nodesWithIDs(c.nodes, step.Action.NodeIDs)
				if len(named) == 0 {
					named = r.nodes // the operator knows which nodes have returned
				}
				c.kill(t, named...)
				hasActed = true
			}
			if step.Command.IsZero() {
				continue
			}

			hasActed = true
			placeholders := strings.NewReplacer("LEADER_LOG", recovered.metadataLog(), "SAVE_DIR", t.TempDir())
			line := placeholders.Replace(step.Command.String())
			if got := c.paste(t, line); got.code != exitOK {
				c.fatalf(t, "the cure %q failed with %v", line, got)
			}
		}
	}
	if !hasActed {
		c.fatalf(t, "the cure has no step to perform: %+v", options)
	}
}
