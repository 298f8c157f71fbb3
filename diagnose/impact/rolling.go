package impact

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A Step is the restart of one node.
type Step struct {
	Node   int32    `json:"nodeId"`
	Roles  []string `json:"roles"`
	Active bool     `json:"isLeader"` // whether the node is the active controller
	Down   bool     `json:"isDown"`   // whether the node is already down
	Report *Report  `json:"impact"`   // the impact until the node is back; see [Detail]
}

// Loss reports whether the step affects availability or can lose records.
func (s Step) Loss() bool { return s.Report != nil && s.Report.Loss() }

// MayRejectWrites is [Report.MayRejectWrites] for the step.
func (s Step) MayRejectWrites() bool { return s.Report != nil && s.Report.MayRejectWrites() }

// A Detail selects the steps of a rolling restart that get a report.
type Detail int

const (
	// AllReports sets the report of every step.
	AllReports Detail = iota
	// LossReports leaves the report of a step nil unless the step may cause a loss. That is
	// much faster if many partitions are under-replicated.
	LossReports
)

// Rolling returns an order in which to restart all nodes one at a time, assuming that each
// node is back in sync before the next one stops. Nodes that are already down come first,
// and the active controller comes as late as possible. A step causes a loss only if no
// order avoids it.
func (c *Cluster) Rolling(detail Detail) []Step {
	pending := c.nodesInService()
	forecast := c.newOutlook()

	var steps []Step
	for len(pending) > 0 {
		// A greedy choice is enough, because the impact of a restart can only shrink as
		// other nodes rejoin the ISRs.
		next := indexOfSafest(pending, forecast)
		step := pending[next]
		if detail == AllReports || !forecast.lossesIfStopped(step.Node).isZero() {
			step.Report = forecast.reportIfStopped(step.Node)
		}
		steps = append(steps, step)
		forecast.restart(step.Node)
		pending = slices.Delete(pending, next, next+1)
	}
	return steps
}

// indexOfSafest returns the index of the first step with the smallest loss. steps must not
// be empty.
func indexOfSafest(steps []Step, forecast *outlook) int {
	safest := 0
	var smallestLoss losses
	for i, step := range steps {
		loss := forecast.lossesIfStopped(step.Node)
		if loss.isZero() {
			return i
		}
		if i == 0 || loss.isLessThan(smallestLoss) {
			safest = i
			smallestLoss = loss
		}
	}
	return safest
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
	cache := newReportCache(c)
	for len(pending) > 0 {
		next := c.safestStep(pending, ByRack, cache)
		if !next.Report.losses().isZero() {
			single := c.safestStep(pending, ByNode, cache)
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
	controllers := slices.Concat(c.voters(), sliceutil.SortedKeys(c.State.Controllers))
	ids := slices.Concat(controllers, sliceutil.SortedKeys(c.State.Brokers))
	slices.Sort(ids)
	ids = slices.Compact(ids)

	var down, others, active []Step
	for _, id := range ids {
		broker := c.State.Brokers[id]
		roles := config.Roles{Broker: broker != nil, Controller: slices.Contains(controllers, id)}
		isFenced := broker != nil && broker.Fenced
		step := Step{
			Node:   id,
			Roles:  roles.Names(),
			Active: id == c.State.Leader.ID,
			Down:   slices.Contains(c.Silent, id) || isFenced,
		}

		switch {
		case step.Down:
			down = append(down, step)
		case step.Active:
			active = append(active, step)
		default:
			others = append(others, step)
		}
	}
	return slices.Concat(down, others, active)
}

// nodesInService is like [Cluster.Nodes], but omits decommissioned nodes that are still
// registered: fenced brokers without replicas, and controllers that are neither voters
// nor fetching from the active controller.
func (c *Cluster) nodesInService() []Step {
	voters := c.voters()
	isDecommissioned := func(s Step) bool {
		broker := c.State.Brokers[s.Node]
		isUnfenced := broker != nil && !broker.Fenced

		// If the voters are unknown, any controller may be a voter.
		isNonVoter := len(voters) > 0 && !slices.Contains(voters, s.Node)
		leftQuorum := isNonVoter && slices.Contains(c.Silent, s.Node)
		servesAsController := slices.Contains(s.Roles, "controller") && !leftQuorum
		return !isUnfenced && !servesAsController && !c.State.Topics.HasReplicaOn(s.Node)
	}
	return slices.DeleteFunc(c.Nodes(), isDecommissioned)
}

// Restarted reports for each node in after whether it has registered with a new incarnation
// ID since before. Controllers register only from metadata.version 3.7-IV0 on, so their
// restarts cannot be detected at earlier levels.
func Restarted(before, after *image.Image) map[int32]bool {
	restarted := map[int32]bool{}
	for id, broker := range after.Brokers {
		old := before.Brokers[id]
		restarted[id] = old == nil || old.Incarnation != broker.Incarnation
	}

	// A combined node has restarted if either of its registrations is new.
	for id, controller := range after.Controllers {
		old := before.Controllers[id]
		isNew := old == nil || old.Incarnation != controller.Incarnation
		restarted[id] = restarted[id] || isNew
	}
	return restarted
}
