package impact

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A Step is the restart of one node.
type Step struct {
	Node   int32    `json:"nodeId"`
	Roles  []string `json:"roles"`
	Active bool     `json:"isLeader"` // whether the node is the active controller
	Down   bool     `json:"isDown"`   // whether the node is already down
	Report *Report  `json:"impact"`   // the impact until the node is back
}

// Loss reports whether the step affects availability or can lose records.
func (s Step) Loss() bool { return s.Report.Loss() }

// Rolling returns an order in which to restart all nodes one at a time, assuming that each
// node is back in sync before the next one stops. Nodes that are already down come first,
// and the active controller comes as late as possible. A step causes a loss only if no
// order avoids it.
func (c *Cluster) Rolling() []Step {
	pending := c.nodesInService()
	o := c.outlook()

	var steps []Step
	for len(pending) > 0 {
		// A greedy choice is enough, because the impact of a restart can only shrink as
		// other nodes rejoin the ISRs.
		next := 0
		least := o.lossesWithout(pending[0].Node)
		for i := 1; i < len(pending) && least != (losses{}); i++ {
			if candidate := o.lossesWithout(pending[i].Node); candidate.isLessThan(least) {
				next = i
				least = candidate
			}
		}

		step := pending[next]
		step.Report = o.without(step.Node)
		steps = append(steps, step)
		o.restart(step.Node)
		pending = slices.Delete(pending, next, next+1)
	}
	return steps
}

// Parallel returns an order in which to restart all nodes, where the nodes of a step
// restart together. A step has the brokers of a rack, unless a single node causes a smaller
// loss. If a node or replica is missing now, the only step is to wait for it.
func (c *Cluster) Parallel() []*Next {
	pending := c.nodesInService()
	if reasons := c.reasonsToWait(pending); len(reasons) > 0 {
		return []*Next{Wait(text.JoinFirstTen(reasons))}
	}

	var steps []*Next
	cache := c.predictions()
	for len(pending) > 0 {
		next := c.safestStep(pending, byRack, cache)
		if next.Report.Loss() {
			single := c.safestStep(pending, byNode, cache)
			if single.Report.losses().isLessThan(next.Report.losses()) {
				next = single
			}
		}
		steps = append(steps, next)
		pending = slices.DeleteFunc(pending, func(s Step) bool { return slices.Contains(next.Nodes, s.Node) })
	}
	return steps
}

// Nodes returns a step without a report for every node, in the preferred restart order:
// nodes that are down, then the others by ID, then the active controller.
func (c *Cluster) Nodes() []Step {
	controllers := slices.AppendSeq(slices.Clone(c.voters()), maps.Keys(c.State.Controllers))
	all := slices.AppendSeq(slices.Clone(controllers), maps.Keys(c.State.Brokers))
	slices.Sort(all)

	var nodes []Step
	for _, id := range slices.Compact(all) {
		broker := c.State.Brokers[id]
		roles := config.Roles{Broker: broker != nil, Controller: slices.Contains(controllers, id)}
		nodes = append(nodes, Step{
			Node:   id,
			Roles:  roles.Names(),
			Active: id == c.State.Leader.ID,
			Down:   slices.Contains(c.Silent, id) || (broker != nil && broker.Fenced),
		})
	}

	rank := func(s Step) int {
		switch {
		case s.Down:
			return 0
		case s.Active:
			return 2
		}
		return 1
	}
	slices.SortStableFunc(nodes, func(a, b Step) int { return rank(a) - rank(b) })
	return nodes
}

// Next reports which nodes may restart now. Its JSON form is stable at Version 1.
type Next struct {
	Version int `json:"version"`
	// Nodes may restart now, all at once. If it is empty and Done is false, Reason
	// explains why no node may restart.
	Nodes  []int32 `json:"nodeIds"`
	Done   bool    `json:"done"`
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
	return &Next{Version: 1, Nodes: []int32{}, Reason: waitPrefix + reason}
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
	reason := fmt.Sprintf("restarting %s %s affect availability, and no remaining node is safer: %s",
		text.Nodes("node", n.Nodes), verb, strings.Join(text.FormatEach(n.Report.lines(), strings.TrimSpace), "; "))
	return &Next{Version: 1, Nodes: []int32{}, Reason: stopPrefix + reason, Report: n.Report}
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
	return c.safestStep(pending, grouping(racks), c.predictions())
}

// A grouping selects whether the brokers of a rack restart together.
type grouping bool

const (
	byNode grouping = false
	byRack grouping = true
)

// safestStep returns the first step among the pending nodes that has the smallest loss.
func (c *Cluster) safestStep(pending []Step, group grouping, cache *predictions) *Next {
	best := &Next{Version: 1, Nodes: []int32{}, Done: len(pending) == 0, Reason: "all nodes have restarted"}
	tried := map[string]bool{}
	for _, step := range pending {
		broker := c.State.Brokers[step.Node]
		isDedicatedBroker := broker != nil && len(step.Roles) == 1
		isRackStep := group == byRack && isDedicatedBroker && broker.Rack.Valid
		name := fmt.Sprintf("node %d (%s)", step.Node, strings.Join(step.Roles, ", "))
		if isRackStep {
			name = "the brokers of rack " + broker.Rack.String
		}
		if tried[name] {
			continue
		}
		tried[name] = true

		nodes := []int32{step.Node}
		if isRackStep {
			nodes = c.brokersInRack(broker.Rack, pending)
		}
		report := cache.reportFor(name, nodes)
		if best.Report == nil || report.losses().isLessThan(best.Report.losses()) {
			best.Nodes = nodes
			best.Report = report
			best.Reason = "restart " + name + " next"
		}
		if !best.Report.Loss() {
			return best
		}
	}

	if !best.Done {
		best.Reason += ", although this will affect availability: " + strings.Join(best.Report.lines(), "; ")
	}
	return best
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
	outOfSync := map[int32]int{} // number of partitions by broker
	var moving []string
	receivers := map[int32]bool{}
	for topic, p := range c.State.Topics.Unsettled() {
		isMoving := false
		for _, id := range p.Replicas {
			switch {
			case slices.Contains(p.ISR, id):
				// The replica needs no waiting.
			case slices.Contains(p.Adding, id):
				isMoving = true
				receivers[id] = true
			default:
				outOfSync[id]++
			}
		}
		if isMoving {
			moving = append(moving, fmt.Sprintf("%s-%d", topic.Name, p.ID))
		}
	}

	var reasons []string
	if len(moving) > 0 {
		reasons = append(reasons, fmt.Sprintf("a reassignment is still copying %s (%s) to %s",
			text.Count(len(moving), "partition"), text.JoinFirstTen(moving),
			text.Nodes("broker", sliceutil.SortedKeys(receivers))))
	}
	for _, id := range c.Silent {
		isInService := slices.ContainsFunc(inService, func(s Step) bool { return s.Node == id })
		if isInService && outOfSync[id] == 0 {
			reasons = append(reasons,
				fmt.Sprintf("node %d is down or is not fetching metadata from the active controller", id))
		}
	}
	for _, id := range sliceutil.SortedKeys(outOfSync) {
		reasons = append(reasons,
			fmt.Sprintf("broker %d is not in the ISR of %s", id, text.Count(outOfSync[id], "partition")))
	}
	return reasons
}

// nodesInService is like [Cluster.Nodes], but omits decommissioned nodes that are still
// registered: fenced brokers without replicas, and silent controllers that are not voters.
func (c *Cluster) nodesInService() []Step {
	hasReplicas := map[int32]bool{}
	for _, p := range c.State.Topics.All() {
		for _, id := range p.Replicas {
			hasReplicas[id] = true
		}
	}

	voters := c.voters()
	return slices.DeleteFunc(c.Nodes(), func(s Step) bool {
		broker := c.State.Brokers[s.Node]
		servesAsBroker := hasReplicas[s.Node] || (broker != nil && !broker.Fenced)
		leftQuorum := len(voters) > 0 && !slices.Contains(voters, s.Node) && slices.Contains(c.Silent, s.Node)
		servesAsController := slices.Contains(s.Roles, "controller") && !leftQuorum
		return !servesAsBroker && !servesAsController
	})
}

// Restarted reports for each node in now whether it has registered with a new incarnation
// ID since the state then. Controllers register only from metadata.version 3.7-IV0 on, so
// their restarts cannot be detected at earlier levels.
func Restarted(then, now *image.Image) map[int32]bool {
	restarted := map[int32]bool{}
	for id, b := range now.Brokers {
		old := then.Brokers[id]
		restarted[id] = old == nil || old.Incarnation != b.Incarnation
	}
	for id, c := range now.Controllers {
		old := then.Controllers[id]
		restarted[id] = restarted[id] || old == nil || old.Incarnation != c.Incarnation
	}
	return restarted
}
