package impact

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Step is the restart of one node.
type Step struct {
	Node   int32    `json:"nodeId"`
	Roles  []string `json:"roles"`
	Active bool     `json:"isLeader"`
	Down   bool     `json:"isDown"` // it is down already
	Report *Report  `json:"impact"` // what does not work until the node is back
}

// Loss reports whether something does not work meanwhile.
func (s Step) Loss() bool { return s.Report.Loss() }

// Rolling returns an order in which all nodes can be restarted, one at a time, if each is back and in sync before the next one stops. What is
// down already comes first, the active controller as late as it can. A step loses something only where no order avoids it.
func (c *Cluster) Rolling() []Step {
	left, o := c.needed(), c.outlook()
	var steps []Step
	for len(left) > 0 {
		// The impact of a restart can only get smaller as others return to the replicas in sync.
		next := 0
		least := o.lossesWithout(left[0].Node)
		for i := 1; i < len(left) && least != (losses{}); i++ {
			if candidate := o.lossesWithout(left[i].Node); candidate.isLessThan(least) {
				next = i
				least = candidate
			}
		}

		step := left[next]
		step.Report = o.without(step.Node)
		steps = append(steps, step)
		o.restart(step.Node)
		left = slices.Delete(left, next, next+1)
	}
	return steps
}

// Parallel returns an order in which all nodes can be restarted, those of a step together: the brokers of a rack where that stops nothing, else one
// node. If a node or replica is missing now, it ends with what to wait for.
func (c *Cluster) Parallel() []*Next {
	left := c.needed()
	if missing := c.missing(left); len(missing) > 0 {
		return []*Next{Wait(text.Some(missing))}
	}
	var steps []*Next
	known := c.predictions()
	for len(left) > 0 {
		next := c.least(left, true, known)
		if next.Report.Loss() {
			if one := c.least(left, false, known); one.Report.losses().isLessThan(next.Report.losses()) {
				next = one
			}
		}
		steps = append(steps, next)
		left = slices.DeleteFunc(left, func(s Step) bool { return slices.Contains(next.Nodes, s.Node) })
	}
	return steps
}

// Nodes returns all nodes, in the order in which they should be restarted if nothing else matters.
func (c *Cluster) Nodes() []Step {
	controllers := slices.AppendSeq(slices.Clone(c.voters()), maps.Keys(c.State.Controllers))
	all := slices.AppendSeq(slices.Clone(controllers), maps.Keys(c.State.Brokers))
	slices.Sort(all)
	var nodes []Step
	for _, id := range slices.Compact(all) {
		b := c.State.Brokers[id]
		roles := config.Roles{Broker: b != nil, Controller: slices.Contains(controllers, id)}
		nodes = append(nodes, Step{Node: id, Roles: roles.Names(), Active: id == c.State.Leader.ID, Down: slices.Contains(c.Silent, id) || b != nil && b.Fenced})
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
	// Nodes may restart now, all at once. Without any, Reason says what to wait for, unless all is done.
	Nodes  []int32 `json:"nodeIds"`
	Done   bool    `json:"done"`
	Reason string  `json:"reason"`
	Report *Report `json:"impact,omitempty"` // what does not work until they are back
}

const (
	waitPrefix = "wait: "
	stopPrefix = "stop: "
)

// Wait returns the answer that no node may restart yet.
func Wait(reason string) *Next {
	return &Next{Version: 1, Nodes: []int32{}, Reason: waitPrefix + reason}
}

// Loss reports whether something does not work meanwhile, or no node may restart.
func (n *Next) Loss() bool { return n.Report == nil || n.Report.Loss() }

// StopOnImpact returns n if its nodes can restart without affecting availability. Otherwise,
// it returns an answer that has no nodes and explains the impact.
func (n *Next) StopOnImpact() *Next {
	if len(n.Nodes) == 0 || !n.Report.Loss() && n.Report.Quorum != nil {
		return n
	}

	verb := "would"
	if !n.Report.Loss() {
		verb = "could" // the voters are unknown
	}
	reason := fmt.Sprintf("restarting %s %s affect availability, and no remaining node is safer: %s",
		text.Nodes("node", n.Nodes), verb, strings.Join(text.Each(n.Report.lines(), strings.TrimSpace), "; "))
	return &Next{Version: 1, Nodes: []int32{}, Reason: stopPrefix + reason, Report: n.Report}
}

// IsStopped reports whether [Next.StopOnImpact] has rejected the step. Waiting does not help then.
func (n *Next) IsStopped() bool {
	return len(n.Nodes) == 0 && n.Report != nil
}

// Next returns the step of a rolling restart that the state of this moment allows: one node, or with racks the brokers of one. While any node or
// replica is missing, none may stop. Brokers go first, the active controller last; where every step loses something, the least does.
// restarted are the nodes that are done.
func (c *Cluster) Next(restarted map[int32]bool, racks bool) *Next {
	left := c.needed()
	if missing := c.missing(left); len(missing) > 0 {
		return Wait(text.Some(missing))
	}
	return c.least(slices.DeleteFunc(left, func(s Step) bool { return restarted[s.Node] }), racks, c.predictions())
}

// least returns the step among the nodes that are left that loses least.
func (c *Cluster) least(left []Step, racks bool, known *predictions) *Next {
	n := &Next{Version: 1, Nodes: []int32{}, Done: len(left) == 0, Reason: "all nodes have restarted"}
	tried := map[string]bool{}
	for _, step := range left {
		nodes, name := []int32{step.Node}, fmt.Sprintf("node %d (%s)", step.Node, strings.Join(step.Roles, ", "))
		if b := c.State.Brokers[step.Node]; racks && b != nil && b.Rack.Valid && len(step.Roles) == 1 {
			name = "the brokers of rack " + b.Rack.String
			if !tried[name] {
				nodes = c.rack(b.Rack, left)
			}
		}
		if tried[name] {
			continue
		}
		tried[name] = true
		if r := known.of(name, nodes); n.Report == nil || r.losses().isLessThan(n.Report.losses()) {
			n.Nodes = nodes
			n.Report = r
			n.Reason = "restart " + name + " next"
		}
		if !n.Report.Loss() {
			return n
		}
	}
	if !n.Done {
		n.Reason += ", although this will affect availability: " + strings.Join(n.Report.lines(), "; ")
	}
	return n
}

// rack returns those of some nodes that are brokers of a rack, and do not vote.
func (c *Cluster) rack(name metadata.NullString, nodes []Step) (ids []int32) {
	for _, s := range nodes {
		if b := c.State.Brokers[s.Node]; b != nil && b.Rack == name && !slices.Contains(c.voters(), s.Node) {
			ids = append(ids, s.Node)
		}
	}
	slices.Sort(ids)
	return ids
}

// missing returns which nodes are not there, and in how many partitions a replica is not in sync. A broker that is gone and has no replicas is
// missed by nobody.
func (c *Cluster) missing(needed []Step) (reasons []string) {
	partitions := map[int32]int{}
	var moving []string
	receivers := map[int32]bool{}
	for topic, p := range c.State.Topics.Unsettled() {
		isMoving := false
		for _, id := range p.Replicas {
			switch {
			case slices.Contains(p.ISR, id):
			case slices.Contains(p.Adding, id):
				isMoving = true
				receivers[id] = true
			default:
				partitions[id]++
			}
		}
		if isMoving {
			moving = append(moving, fmt.Sprintf("%s-%d", topic.Name, p.ID))
		}
	}

	if len(moving) > 0 {
		reasons = append(reasons, fmt.Sprintf("a reassignment is still copying %s (%s) to %s",
			text.Count(len(moving), "partition"), text.Some(moving),
			text.Nodes("broker", slices.Sorted(maps.Keys(receivers)))))
	}
	for _, id := range c.Silent {
		if partitions[id] == 0 && slices.ContainsFunc(needed, func(s Step) bool { return s.Node == id }) {
			reasons = append(reasons, fmt.Sprintf("node %d is down or is not fetching metadata from the active controller", id))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(partitions)) {
		reasons = append(reasons, fmt.Sprintf("broker %d is not in the ISR of %s", id, text.Count(partitions[id], "partition")))
	}
	return reasons
}

// needed returns all nodes but those that were taken out of service, and whose registration stays: brokers that are fenced and have no replicas, and
// controllers that are silent and do not vote.
func (c *Cluster) needed() []Step {
	replicas, voters := map[int32]bool{}, c.voters()
	for _, p := range c.State.Topics.All() {
		for _, id := range p.Replicas {
			replicas[id] = true
		}
	}
	return slices.DeleteFunc(c.Nodes(), func(s Step) bool {
		b := c.State.Brokers[s.Node]
		removed := len(voters) > 0 && !slices.Contains(voters, s.Node) && slices.Contains(c.Silent, s.Node)
		return !replicas[s.Node] && (b == nil || b.Fenced) && (removed || !slices.Contains(s.Roles, "controller"))
	})
}

// Restarted returns the nodes that run as another process than in an earlier state: a process registers once. Controllers register from
// metadata.version 3.7-IV0 on; before, nobody can say when they started.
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

const shown = 10

// Text returns the report for people.
func (r *Report) Text() string {
	r = text.Escaped(r)
	var b strings.Builder
	fmt.Fprintf(&b, "While %s down:\n", nodesAre(r.Down))
	for _, line := range r.lines() {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	if r.Already > 0 {
		fmt.Fprintf(&b, "%s already degraded or offline, regardless of this outage; see 'kraftctl inspect partitions "+
			"--under-replicated'.\n", text.Are("other partition", r.Already))
	}
	if r.Pausing > 0 {
		fmt.Fprintf(&b, "If a broker crashes instead of shutting down cleanly, %s will stall until its session expires (broker.session.timeout.ms, 9 s by default).\n",
			text.Count(r.Pausing, "partition"))
	}
	if len(r.Assumed) > 0 {
		fmt.Fprintf(&b, "Assuming Kafka's defaults (%s). If the brokers override them, pass a broker's server.properties with --config.\n",
			strings.Join(r.Assumed, ", "))
	}
	return b.String()
}

func (r *Report) lines() []string {
	var lines []string
	for rest := r.Partitions; len(rest) > 0; {
		n := slices.IndexFunc(rest, func(p Partition) bool { return p.Effect != rest[0].Effect })
		if n < 0 {
			n = len(rest)
		}
		lines = append(lines, text.Count(n, "partition")+" "+effectWords[rest[0].Effect])
		for _, p := range rest[:min(n, shown)] {
			lines = append(lines, "  "+p.line(r.Down))
		}
		if n > shown {
			lines = append(lines, fmt.Sprintf("  ... and %d more; use --output json to list all", n-shown))
		}
		rest = rest[n:]
	}
	if len(lines) == 0 {
		lines = append(lines, "all available partitions will remain available")
	}
	switch q := r.Quorum; {
	case q == nil:
		lines = append(lines, "the quorum was not checked because its voters are unknown; pass a controller's log directory")
	case !q.Majority:
		lines = append(lines, fmt.Sprintf("the quorum will lose its majority (%d of %d voters left), so partition "+
			"leaders, ISRs, topics and configs cannot change",
			len(q.Left), len(q.Voters)))
	case len(q.Left) < len(q.Voters):
		lines = append(lines, fmt.Sprintf("the quorum will keep its majority as long as %s up", nodesAre(q.Left)))
	}
	return lines
}

var effectWords = [...]string{
	LastCopy:      "will have only 1 in-sync replica",
	RefusesWrites: "will reject writes with acks=all",
	LosesRecords:  "may lose records because an out-of-sync replica will become leader (" + Unclean + ")",
	Offline:       "will go offline",
}

// line describes the effect on the partition while the nodes in down are stopped.
func (p *Partition) line(down []int32) string {
	name := fmt.Sprintf("%s-%d", p.Topic, p.Partition)
	switch p.Effect {
	case Offline:
		line := fmt.Sprintf("%s: no leader until %s back", name, nodesAre(p.WaitsFor))
		others := slices.DeleteFunc(slices.Clone(p.WaitsFor), func(id int32) bool { return slices.Contains(down, id) })
		if len(others) > 0 {
			line += fmt.Sprintf(" (%s already unavailable)", nodesAre(others))
		}
		return line
	case RefusesWrites:
		return fmt.Sprintf("%s: only %s (%s); %s is %d", name, text.Count(len(p.InSync), "in-sync replica"), text.Nodes("broker", p.InSync), MinISR, p.MinISR)
	}
	return fmt.Sprintf("%s: broker %d will be the leader", name, p.Leader)
}

// nodesAre is "node 3 is" or "nodes 1 and 3 are".
func nodesAre(ids []int32) string {
	return text.Nodes("node", ids) + map[bool]string{true: " is", false: " are"}[len(ids) == 1]
}

// Source is what the state was read from.
type Source struct {
	Arguments string // the shell words with which another command reads the same source
	IsCluster bool
}

// RollingText returns an order of restarts for people.
func RollingText(steps []Step, source Source) string {
	var b strings.Builder
	b.WriteString("Restart one node at a time, in this order:\n")
	for i, s := range steps {
		fmt.Fprintf(&b, "%3d. node %d (%s)", i+1, s.Node, strings.Join(s.Roles, ", "))
		if s.Active {
			b.WriteString(", the active controller")
		}
		if s.Down {
			b.WriteString(", currently down; start it and wait until it is ready")
		}
		b.WriteByte('\n')
		if s.Report.Loss() {
			for _, line := range s.Report.lines() {
				fmt.Fprintf(&b, "       %s\n", line)
			}
		}
	}
	b.WriteString(between(source))
	return b.String()
}

// ParallelText returns an order of restarts for people, in which several nodes may restart together.
func ParallelText(steps []*Next, source Source) string {
	var b strings.Builder
	b.WriteString("Restart the nodes in this order. Nodes in the same step can restart together:\n")
	for i, s := range steps {
		step := strings.Replace(text.Escape(s.Reason), " next", "", 1)
		if reason, waits := strings.CutPrefix(step, waitPrefix); waits {
			step = "wait before you restart any node, because " + reason
		}
		fmt.Fprintf(&b, "%3d. %s\n", i+1, step)
		if len(s.Nodes) > 1 {
			fmt.Fprintf(&b, "       nodes %s\n", text.IDs(s.Nodes))
		}
	}
	b.WriteString(between(source))
	return b.String()
}

func between(source Source) string {
	cluster := remote.Scheme + "HOST:PORT"
	if source.IsCluster {
		cluster = source.Arguments
	}
	return fmt.Sprintf(`Before you stop the next node, check that all nodes are back and no partitions are under-replicated:
  kraftctl quorum status %[2]s
  kraftctl inspect partitions %[1]s --under-replicated
The order can change after each restart. To get the next step from the live cluster, run 'kraftctl restart --next %[2]s'.
`, source.Arguments, cluster)
}

// Sentence returns the reason in a form that can be printed on its own.
func (n *Next) Sentence() string {
	if reason, waits := strings.CutPrefix(n.Reason, waitPrefix); waits {
		return "do not restart any node yet: " + reason
	}
	if reason, stops := strings.CutPrefix(n.Reason, stopPrefix); stops {
		return "do not restart any node: " + reason
	}
	return n.Reason
}
