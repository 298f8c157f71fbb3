package impact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Next reports which nodes may restart now. Its JSON form is stable at Version 1.
type Next struct {
	Version int `json:"version"`
	// Nodes may restart now, all at once. If it is empty and Done is false, Reason
	// explains why no node may restart.
	Nodes  []int32 `json:"nodeIds"`
	Done   bool    `json:"done"` // all nodes have restarted
	Reason string  `json:"reason"`
	Report *Report `json:"impact,omitempty"` // the impact until Nodes are back
}

// The prefixes of a [Next.Reason] that allows no restart.
const (
	waitPrefix = "wait: "
	stopPrefix = "stop: "
)

// Wait returns the answer that no node may restart yet.
func Wait(reason string) *Next {
	return &Next{Version: jsonVersion, Nodes: []int32{}, Reason: waitPrefix + reason}
}

// Loss reports whether the step causes a loss, or has no report because no node may restart.
func (n *Next) Loss() bool { return n.Report == nil || n.Report.Loss() }

// StopOnImpact returns n if its nodes can restart without affecting availability. Otherwise,
// it returns an answer that has no nodes and explains the impact.
func (n *Next) StopOnImpact() *Next {
	if len(n.Nodes) == 0 {
		return n
	}
	isQuorumKnown := n.Report.Quorum != nil
	if isQuorumKnown && !n.Report.Loss() {
		return n
	}

	verb := "would"
	if !n.Report.Loss() {
		verb = "could" // the voters are unknown
	}
	impact := strings.Join(text.FormatEach(n.Report.lines(), strings.TrimSpace), "; ")
	reason := fmt.Sprintf("restarting %s %s affect availability, and no remaining node is safer: %s",
		text.Nodes("node", n.Nodes), verb, impact)
	return &Next{Version: jsonVersion, Nodes: []int32{}, Reason: stopPrefix + reason, Report: n.Report}
}

// IsStopped reports whether [Next.StopOnImpact] has rejected the step. Waiting does not help then.
func (n *Next) IsStopped() bool {
	return len(n.Nodes) == 0 && n.Report != nil
}

// Next returns the step of a rolling restart that the current state allows: one node or,
// if racks is true, the brokers of one rack. restarted holds the nodes that are done.
//
// No node may stop while any node or replica is missing. Otherwise, Next chooses the first
// step with the smallest loss, in the order of [Cluster.Nodes].
func (c *Cluster) Next(restarted map[int32]bool, racks bool) *Next {
	nodes := c.nodesInService()
	if reasons := c.reasonsToWait(nodes); len(reasons) > 0 {
		return Wait(text.JoinFirstTen(reasons))
	}

	pending := slices.DeleteFunc(nodes, func(s Step) bool { return restarted[s.Node] })
	group := byNode
	if racks {
		group = byRack
	}
	return c.safestStep(pending, group, newReportCache(c))
}

// A grouping selects whether the brokers of a rack restart together.
type grouping int

const (
	byNode grouping = iota
	byRack
)

// safestStep returns the first step among the pending nodes that has the smallest loss.
func (c *Cluster) safestStep(pending []Step, group grouping, cache *reportCache) *Next {
	if len(pending) == 0 {
		return &Next{Version: jsonVersion, Nodes: []int32{}, Done: true, Reason: "all nodes have restarted"}
	}

	var best *Next
	tried := map[string]bool{} // the brokers of a rack share one name
	for _, step := range pending {
		name, rack := c.nameStep(step, group)
		if tried[name] {
			continue
		}
		tried[name] = true

		nodes := []int32{step.Node}
		if rack.Valid {
			nodes = c.brokersInRack(rack, pending)
		}
		report := cache.reportFor(name, nodes)
		if best == nil || report.losses().isLessThan(best.Report.losses()) {
			best = &Next{Version: jsonVersion, Nodes: nodes, Reason: "restart " + name + " next", Report: report}
		}
		if !best.Report.Loss() {
			return best
		}
	}

	best.Reason += ", although this will affect availability: " + strings.Join(best.Report.lines(), "; ")
	return best
}

// nameStep returns the name of the step that restarts a node. rack is valid if the node
// restarts together with its rack, which only a broker without the controller role does.
func (c *Cluster) nameStep(step Step, group grouping) (name string, rack metadata.NullString) {
	broker := c.State.Brokers[step.Node]
	isDedicatedBroker := broker != nil && len(step.Roles) == 1
	if group == byRack && isDedicatedBroker && broker.Rack.Valid {
		return "the brokers of rack " + broker.Rack.String, broker.Rack
	}
	return fmt.Sprintf("node %d (%s)", step.Node, strings.Join(step.Roles, ", ")), metadata.NullString{}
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

// reasonsToWait describes the reassignments in progress, the nodes in inService that are
// down, and the replicas that are out of sync. It returns nil if there are none.
func (c *Cluster) reasonsToWait(inService []Step) []string {
	lag := c.findLaggingReplicas()

	var reasons []string
	if len(lag.moving) > 0 {
		reasons = append(reasons, fmt.Sprintf("a reassignment is still copying %s (%s) to %s",
			text.Count(len(lag.moving), "partition"), text.JoinFirstTen(lag.moving),
			text.Nodes("broker", sliceutil.SortedKeys(lag.receivers))))
	}
	for _, id := range c.Silent {
		isInService := slices.ContainsFunc(inService, func(s Step) bool { return s.Node == id })
		if isInService && lag.outOfSync[id] == 0 {
			reasons = append(reasons,
				fmt.Sprintf("node %d is down or is not fetching metadata from the active controller", id))
		}
	}
	for _, id := range sliceutil.SortedKeys(lag.outOfSync) {
		reasons = append(reasons,
			fmt.Sprintf("broker %d is not in the ISR of %s", id, text.Count(lag.outOfSync[id], "partition")))
	}
	return reasons
}

// laggingReplicas summarizes the replicas that are not in their partition's ISR.
type laggingReplicas struct {
	moving    []string       // the partitions that a reassignment is still copying
	receivers map[int32]bool // the brokers to which those partitions are being copied
	outOfSync map[int32]int  // the number of all other lagging replicas, by broker
}

// findLaggingReplicas tells the new replicas of reassignments from those that fell behind.
func (c *Cluster) findLaggingReplicas() laggingReplicas {
	lag := laggingReplicas{receivers: map[int32]bool{}, outOfSync: map[int32]int{}}
	for topic, p := range c.State.Topics.Unsettled() {
		isMoving := false
		for _, id := range p.Replicas {
			if slices.Contains(p.ISR, id) {
				continue
			}
			if slices.Contains(p.Adding, id) {
				isMoving = true
				lag.receivers[id] = true
			} else {
				lag.outOfSync[id]++
			}
		}
		if isMoving {
			lag.moving = append(lag.moving, fmt.Sprintf("%s-%d", topic.Name, p.ID))
		}
	}
	return lag
}
