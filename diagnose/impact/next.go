package impact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Next is the decision about which nodes of a rolling restart may restart now. Its
// JSON form is stable at version 1.
type Next struct {
	Version int `json:"version"`
	// Nodes may restart now, all at once. If it is empty and Done is false, Reason
	// explains why no node may restart.
	Nodes  []int32 `json:"nodeIds"`
	Done   bool    `json:"done"` // all nodes have restarted
	Reason string  `json:"reason"`
	Report *Report `json:"impact,omitempty"` // the impact until Nodes are back

	advice advice
	name   string // what to restart, such as "node 1 (broker)"; set only for restartNow
	cause  string // why no node may restart; set only for waitForCluster and stopRestarting
}

// advice is the kind of a [Next].
type advice int

const (
	restartNow advice = iota
	finished
	waitForCluster
	stopRestarting
)

// Wait returns the decision that no node may restart yet, for the given reason.
func Wait(reason string) *Next {
	return &Next{
		Version: jsonVersion, Nodes: []int32{}, Reason: "wait: " + reason,
		advice: waitForCluster, cause: reason,
	}
}

// stop returns the decision that the rolling restart cannot continue. report may be nil.
func stop(reason string, report *Report) *Next {
	return &Next{
		Version: jsonVersion, Nodes: []int32{}, Reason: "stop: " + reason, Report: report,
		advice: stopRestarting, cause: reason,
	}
}

// Loss reports whether restarting n.Nodes affects availability or can lose records. It also
// returns true if n has no report, which is the case while waiting and when all are done.
func (n *Next) Loss() bool { return n.Report == nil || n.Report.Loss() }

// MayRejectWrites is [Report.MayRejectWrites] for the restart of n.Nodes.
func (n *Next) MayRejectWrites() bool { return n.Report != nil && n.Report.MayRejectWrites() }

// StopOnImpact returns n if its nodes are known to restart without affecting availability.
// Otherwise, it returns a decision that has no nodes and explains the impact.
func (n *Next) StopOnImpact() *Next {
	if len(n.Nodes) == 0 {
		return n
	}

	var verb string
	switch {
	case n.Report.Loss():
		verb = "would"
	case n.Report.Quorum == nil:
		verb = "could" // the voters are unknown, so the quorum may lose its majority
	case n.Report.AssumesMinISR():
		reason := fmt.Sprintf("restarting %s could block writes, because the brokers' %s is unknown",
			text.Nodes("node", n.Nodes), facts.MinISR)
		return stop(reason, n.Report)
	default:
		return n
	}

	impact := strings.Join(sliceutil.Map(n.Report.lines(), strings.TrimSpace), "; ")
	reason := fmt.Sprintf("restarting %s %s affect availability, and no other node that still needs a restart is "+
		"safer: %s", text.Nodes("node", n.Nodes), verb, impact)
	return stop(reason, n.Report)
}

// IsStopped reports whether n allows no restart for a reason that waiting does not resolve.
func (n *Next) IsStopped() bool {
	return n.advice == stopRestarting
}

// StopIfUntracked returns a decision to stop if a rolling restart could never finish, because
// the restart of a node that is not in skipped cannot be detected. Otherwise, it returns nil.
//
// A dedicated controller leaves no record of its start before metadata.version 3.7-IV0 (KIP-919).
func (c *Cluster) StopIfUntracked(skipped []int32) *Next {
	if c.State.Features[release.MetadataVersionFeature] >= release.LevelControllers {
		return nil
	}
	dedicated := sliceutil.Filter(c.voters(), func(id int32) bool { return c.State.Brokers[id] == nil })
	untracked := sliceutil.Reject(dedicated, func(id int32) bool { return slices.Contains(skipped, id) })
	if len(untracked) == 0 {
		return nil
	}

	reason := fmt.Sprintf("a restart of %s cannot be detected, because controllers do not register before "+
		"metadata.version 3.7-IV0. Restart each dedicated controller yourself, and wait until 'kraftctl quorum "+
		"status' succeeds before you restart the next. Then pass --skip %s to restart the other nodes",
		text.Nodes("controller", untracked), strings.Join(text.Strings(dedicated), ","))
	return stop(reason, nil)
}

// Next returns the step of a rolling restart that the current state allows: one node or,
// with [ByRack], the brokers of one rack. restarted holds the nodes that are done.
//
// No node may stop while any node or replica is missing. Otherwise, Next chooses the first
// step with the smallest loss, in the order of [Cluster.Nodes].
func (c *Cluster) Next(restarted map[int32]bool, group Grouping) *Next {
	nodes := c.nodesInService()
	if reasons := c.reasonsToWait(nodes); len(reasons) > 0 {
		return Wait(text.JoinFirstTen(reasons))
	}

	pending := slices.DeleteFunc(nodes, func(s Step) bool { return restarted[s.Node] })
	return c.safestStep(pending, group, newReportCache(c))
}

// A Grouping selects whether the brokers of a rack restart together.
type Grouping int

// The nodes that one step restarts.
const (
	ByNode Grouping = iota
	ByRack
)

// safestStep returns the first step among the pending nodes that has the smallest loss.
func (c *Cluster) safestStep(pending []Step, group Grouping, cache *reportCache) *Next {
	if len(pending) == 0 {
		const reason = "all nodes have restarted"
		return &Next{Version: jsonVersion, Nodes: []int32{}, Done: true, Reason: reason, advice: finished}
	}

	var best *Next
	triedNames := map[string]bool{} // the brokers of a rack share one name
	for _, step := range pending {
		rack := c.rackToRestartWith(step, group)
		name := stepName(step, rack)
		if triedNames[name] {
			continue
		}
		triedNames[name] = true

		nodes := []int32{step.Node}
		if rack.Valid {
			nodes = c.brokersInRack(rack, pending)
		}
		report := cache.reportFor(name, nodes)
		if best == nil || report.losses().isLessThan(best.Report.losses()) {
			best = &Next{Version: jsonVersion, Nodes: nodes, Reason: "restart " + name + " next", Report: report}
			best.name = name
		}
		if best.Report.losses().isZero() {
			return best // no later step can be safer
		}
	}

	if best.Report.Loss() {
		best.Reason += ", although this will affect availability: " + strings.Join(best.Report.lines(), "; ")
	}
	return best
}

// rackToRestartWith returns the rack that restarts together with the node of step, or null
// if the node restarts alone. A node with the controller role always restarts alone.
func (c *Cluster) rackToRestartWith(step Step, group Grouping) metadata.NullString {
	broker := c.State.Brokers[step.Node]
	isDedicatedBroker := broker != nil && len(step.Roles) == 1
	if group == ByRack && isDedicatedBroker {
		return broker.Rack
	}
	return metadata.NullString{}
}

// stepName describes what restarts: the rack unless it is null, or else the node of step.
func stepName(step Step, rack metadata.NullString) string {
	if rack.Valid {
		return "the brokers of rack " + rack.String
	}
	return fmt.Sprintf("node %d (%s)", step.Node, strings.Join(step.Roles, ", "))
}

// brokersInRack returns the sorted IDs of the nodes that are non-voting brokers in rack.
func (c *Cluster) brokersInRack(rack metadata.NullString, nodes []Step) []int32 {
	var ids []int32
	for _, s := range nodes {
		broker := c.State.Brokers[s.Node]
		isInRack := broker != nil && broker.Rack == rack
		if isInRack && !slices.Contains(c.voters(), s.Node) {
			ids = append(ids, s.Node)
		}
	}
	slices.Sort(ids)
	return ids
}
