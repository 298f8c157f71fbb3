package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// Task is what comes next for a node.
type Task string

// The tasks. The first ones are kraftctl's, the others those of a person.
const (
	// PlaceSeed puts the seed in the place of the metadata log.
	PlaceSeed Task = "place-seed"
	// SetAside puts the metadata log of before the recovery aside.
	SetAside Task = "set-aside"
	Join     Task = "join" // makes the controller a voter

	Stop  Task = "stop"
	Start Task = "start"
	// Restart starts a controller again that leads alone, because a person gave it no other voters for the time being.
	Restart  Task = "restart"
	Wait     Task = "wait"     // it is not the node's turn yet, or it has something to do that takes time
	Continue Task = "continue" // this node is done, and others are not
	Finished Task = "finished" // everything is as it was before the disaster
)

// Turn is where a node stands in a recovery, and what comes next. Its JSON form is stable at Version 1.
type Turn struct {
	Version  int      `json:"version"`
	NodeID   int32    `json:"nodeId"`
	Task     Task     `json:"task"`
	Continue bool     `json:"continue"` // Next can be done now; otherwise it says what to wait for
	Done     []string `json:"actions"`  // what was done for the node by this run
	Next     []string `json:"next"`
	Commands []string `json:"commands"` // what a person runs for it on this machine
	Others   []int32  `json:"nodeIds"`  // the nodes that come next
	// Leader and Epoch are those of the controllers, -1 when there is none.
	Leader int32   `json:"leaderId"`
	Epoch  int32   `json:"epoch"`
	Voters []int32 `json:"voterIds"`
	// Partitions is how many there are. Offline are those without a leader, Behind those with fewer in-sync replicas than before the disaster.
	Partitions int      `json:"partitionCount"`
	Offline    []string `json:"offlinePartitions"`
	Behind     []string `json:"underReplicatedPartitions"`
}

func (t *Turn) next(task Task, format string, args ...any) {
	t.Task, t.Continue = task, task != Wait && task != Stop
	t.Next = append(t.Next, fmt.Sprintf(format, args...))
}

// Ours reports whether the task is one of kraftctl, and not of a person.
func (t *Turn) Ours() bool { return slices.Contains([]Task{PlaceSeed, SetAside, Join}, t.Task) }

// Turn returns what comes next for a node. c is nil while no controller leads; waiting means that the seed's node then runs, and waits for others.
// The next step follows from what is there alone, so that nothing has to be remembered between two steps.
func (p *Plan) Turn(m *Machine, c *Cluster, waiting bool) (*Turn, error) {
	i := slices.IndexFunc(p.Nodes, func(n Node) bool { return n.ID == m.Node.NodeID })
	if i < 0 {
		return nil, refuse("pass the configuration file of a node in the recovery plan with -c",
			"the recovery plan covers nodes %s, but %s configures node %d",
			text.IDs(idsOf(p.Nodes, func(n Node) int32 { return n.ID })), m.Node.File, m.Node.NodeID)
	}
	n := &p.Nodes[i]
	t := &Turn{
		Version: 1, NodeID: n.ID, Done: []string{}, Next: []string{}, Commands: []string{}, Others: []int32{}, Leader: -1, Epoch: -1, Voters: []int32{}, Offline: []string{}, Behind: []string{},
	}
	seed := n.ID == p.Seed.NodeID
	if m.Disk == Unfinished && !seed {
		return nil, refuse("run 'kraftctl recover --continue' with the --out directory of the interrupted recovery",
			"a different recovery was interrupted while it was replacing the metadata log in %s", m.Node.MetadataLogDir)
	}
	if m.Bare && !n.Dead && m.Node.IsBroker() && p.CopyOf == "" {
		return nil, refuse(fmt.Sprintf("mount the node's disks; if they are permanently lost, create a new plan with "+
			"node %d added to --dead", n.ID),
			"directory %s is empty, but the plan expects node %d to have its data; "+
				"starting the broker with an empty disk could cause Kafka to delete topic records",
			m.Node.MetadataLogDir, n.ID)
	}
	if c != nil {
		t.Leader, t.Epoch, t.Voters = c.LeaderID, c.LeaderEpoch, idsOf(c.Voters, func(v quorum.Replica) int32 { return v.ID })
		p.compare(c, t)
	}
	switch controller := m.Node.IsController(); {
	case seed && c == nil && m.Disk != Recovered, m.Disk == Unfinished:
		return t, p.placeSeed(t, m, waiting)
	case m.Runs && c != nil && (p.back(c, n) || m.Disk != Before || !controller):
		p.follow(t, m, c, n)
	case m.Runs && seed:
		p.waitForOthers(t, m)
	case m.Runs && controller && (m.Disk != Before || p.Mode == Endpoints):
		t.next(Wait, "Node %d is running, but no leader has been elected yet. "+
			"If this takes more than a minute, check the server log of node %d.", n.ID, p.Seed.NodeID)
	case m.Runs && controller:
		t.next(Stop, "Stop Kafka on this node. The node was started too early and still uses its old metadata log.")
	case m.Runs:
		t.next(Continue, "Broker %d can keep running.", n.ID)
		t.Others = append(t.Others, p.Seed.NodeID)
	case seed && c == nil || p.mayStart(t, m, c, waiting):
		p.start(t, m)
	}
	return t, nil
}

func idsOf[T any](nodes []T, id func(T) int32) []int32 {
	ids := []int32{}
	for _, n := range nodes {
		ids = append(ids, id(n))
	}
	return ids
}

// placeSeed decides the turn of the seed's node before the seed is in place. The voters in the log name its directory ID.
func (p *Plan) placeSeed(t *Turn, m *Machine, waiting bool) error {
	hint := "if the log directory contains no other data, empty it and run the same command again"
	if m.Disk == Before {
		hint = "create a new recovery plan, and include this node's log directory in the arguments of 'kraftctl " +
			"recover'"
	}
	switch {
	case p.Mode != Static && m.DirectoryID != "" && m.DirectoryID != p.Seed.DirectoryID:
		return refuse(hint, "log directory %s has directory ID %s, but the recovery plan expects %s, so the node "+
			"would not be a voter",
			m.Node.MetadataLogDir, m.DirectoryID, p.Seed.DirectoryID)
	case m.Runs:
		t.next(Stop, "Stop Kafka on this node. "+whyKill)
	case waiting && m.Disk != Unfinished:
		return refuse("create a new recovery plan from the metadata logs of all controllers and brokers",
			"log directory %s was rolled back to an older state: another controller has already seen the epoch of "+
				"the recovered metadata log",
			m.Node.MetadataLogDir)
	default:
		t.next(PlaceSeed, "The next step replaces this node's metadata log with the recovered metadata log.")
	}
	return nil
}

// start is the turn of a node that may start now. A controller leaves its old metadata log behind, unless it keeps its vote.
func (p *Plan) start(t *Turn, m *Machine) {
	if m.Disk == Before && m.Node.IsController() && p.Mode != Endpoints {
		t.next(SetAside, "The next step moves the old metadata log aside so that this node fetches the log from the "+
			"leader.")
		return
	}
	if m.Node.IsController() && m.Node.Bool(impact.Unclean) {
		t.next(Wait, "Set %s=false in %s until all nodes have rejoined. "+
			"Otherwise a replica on an empty disk could be elected leader.", impact.Unclean, m.Node.File)
		return
	}
	t.next(Start, "Start Kafka on this node.")
}

func (p *Plan) waitForOthers(t *Turn, m *Machine) {
	others := p.first(configured(m))
	if p.Mode == Endpoints {
		others = slices.DeleteFunc(slices.Clone(p.Quorum.Voters), func(id int32) bool { return id == p.Seed.NodeID })
	}
	if len(others) == 0 {
		t.next(Wait, "Node %d is starting and will become the leader. "+
			"If this takes more than a minute, check its server log.", t.NodeID)
		return
	}
	t.next(Continue, "Node %d is running but needs more votes to become the leader. Continue the recovery on %s.",
		t.NodeID, text.Nodes("node", others))
	t.Others = others
}

// first returns the other voters of a static quorum that return first: one less than a majority. Without the seed's node they cannot elect
// anybody, with whatever disks they begin. Those that survive come before those that do not.
func (p *Plan) first(voters []int32) []int32 {
	ids := slices.DeleteFunc(slices.Clone(voters), func(id int32) bool { return id == p.Seed.NodeID })
	dead := func(id int32) int { return map[bool]int{true: 1}[slices.Contains(p.Quorum.Dead, id)] }
	slices.SortFunc(ids, func(a, b int32) int { return cmp.Or(cmp.Compare(dead(a), dead(b)), cmp.Compare(a, b)) })
	return ids[:min(len(voters)/2, len(ids))]
}

func configured(m *Machine) []int32 {
	return idsOf(m.Node.Voters, func(v config.Voter) int32 { return v.ID })
}

// mayStart reports whether a node may start that is not the seed's, and else says what has to come before.
func (p *Plan) mayStart(t *Turn, m *Machine, c *Cluster, waiting bool) bool {
	first := p.first(configured(m))
	turn := !m.Node.IsController() || p.Mode != Static || slices.Contains(first, t.NodeID) ||
		c != nil && !slices.ContainsFunc(first, func(id int32) bool { return c.Follower(id) == nil })
	switch {
	case c == nil && !waiting, c == nil && !m.Node.IsController():
		t.next(Wait, "The quorum has no leader. Recover node %d first.", p.Seed.NodeID)
		t.Others = append(t.Others, p.Seed.NodeID)
		if named := m.Node.BootstrapServers; len(named) > 0 && !slices.ContainsFunc(p.servers(), func(server string) bool { return slices.Contains(named, server) }) {
			t.next(Wait, "If that node is already running, update the controller addresses in %s: %s=%s.",
				m.Node.File, serversKey, strings.Join(p.servers(), ","))
		}
	case !turn:
		t.next(Wait, "Recover %s first. Otherwise voters with empty disks could elect one of themselves as leader.",
			text.Nodes("node", first))
		t.Others = first
	case c == nil:
		return p.decided(t, m)
	case m.Node.IsBroker() && p.Mode != Endpoints:
		for _, reason := range p.unsettled(c, t.NodeID, session(m.Node)) {
			t.next(Wait, "%s.", upper(reason))
		}
		return t.Task == ""
	default:
		return true
	}
	return false
}

// decided reports whether a node may return before a controller leads. Not if it is a broker that had the last in-sync replica of a partition:
// it would lead with an empty log.
func (p *Plan) decided(t *Turn, m *Machine) bool {
	var last []string
	for _, one := range p.Replicas.Stale {
		if m.Node.IsBroker() && one.Leader < 0 && slices.Contains(one.InSync, t.NodeID) {
			last = append(last, one.Partition)
		}
	}
	if len(last) > 0 {
		t.next(Wait, "Starting node %d would erase %s for which it was the only in-sync replica: %s. "+
			"Create a new plan with --accept-data-loss so that a surviving replica becomes the leader.",
			t.NodeID, text.Count(len(last), "partition"), text.Some(last))
	}
	return len(last) == 0
}

// session returns how long the controllers may take to notice that a broker does not run.
func session(node *config.Node) time.Duration {
	ms, ok := node.Int("broker.session.timeout.ms")
	if !ok {
		ms = 9000
	}
	return time.Duration(ms) * time.Millisecond
}

func (p *Plan) follow(t *Turn, m *Machine, c *Cluster, n *Node) {
	voters := idsOf(p.Seed.Voters, func(v Voter) int32 { return v.ID })
	static, first := p.Mode == Static, slices.DeleteFunc(p.first(voters), func(id int32) bool { return c.Follower(id) != nil })
	switch {
	case c.Follower(n.ID) == nil:
		t.next(Wait, "Node %d is running but has not caught up with the leader (node %d).", n.ID, c.LeaderID)
		return
	case static && m.Node.IsController() && len(c.Voters) < len(voters): // a person gave the leader no other voters for the time being
		if len(first) == 0 && n.ID == c.LeaderID {
			t.next(Restart, "List all voters in controller.quorum.voters, then restart Kafka on this node.")
			return
		}
		if t.Others = first; len(first) == 0 {
			t.Others = []int32{c.LeaderID}
		}
		t.next(Continue, "Node %d is the leader, but not all voters are configured on it yet. "+
			"Continue the recovery on %s.", c.LeaderID, text.Nodes("node", t.Others))
		return
	case !static && m.Node.IsController() && p.voted(n) && !c.votes(n.ID):
		t.next(Join, "The next step adds node %d as a voter.", n.ID)
		return
	}
	p.others(t, m, c, n)
}

// others says who comes next when this node runs. While the broker of the seed's node reads its logs, others can start.
func (p *Plan) others(t *Turn, m *Machine, c *Cluster, self *Node) {
	if !p.back(c, self) && (self.ID != p.Seed.NodeID || !p.registered(c, self.ID)) {
		t.next(Wait, "Broker %d is running but has not registered with the active controller.", self.ID)
		return
	}
	var reasons []string
	for i := range p.Nodes {
		n := &p.Nodes[i]
		if n == self || p.back(c, n) {
			continue
		}
		before := p.unsettled(c, n.ID, session(m.Node))
		if len(before) == 0 || !slices.Contains(n.Roles, roleBroker) {
			t.Others = append(t.Others, n.ID)
		}
		reasons = before
	}
	young := c.young(session(m.Node))
	switch {
	case len(t.Others) > 0:
		t.next(Continue, "Node %d is running. Continue the recovery on %s.", t.NodeID, text.Nodes("node", t.Others))
	case !p.back(c, self):
		t.next(Wait, "Broker %d has registered and is still loading its logs.", self.ID)
	case len(reasons) > 0:
		for _, reason := range reasons {
			t.next(Wait, "%s.", upper(reason))
		}
	case len(t.Offline) > 0:
		t.next(Wait, "%s offline because only lost brokers had the latest records: %s. "+
			"First stop the nodes that rejoined with empty disks, because Kafka could elect them as leaders. "+
			"Then run 'kraftctl doctor %s' to see how to elect a surviving replica.",
			text.Are("partition", len(t.Offline)), text.Some(t.Offline), text.ShellQuote(m.Node.File))
	case len(t.Behind) > 0:
		t.next(Wait, "%s still being replicated to the nodes that rejoined.", text.Are("partition", len(t.Behind)))
	case young != "":
		t.next(Wait, "%s.", upper(young))
	default:
		t.next(Finished, "The recovery is complete. Create a backup now.")
		if allowed := p.Replicas.Unclean; len(allowed) > 0 {
			t.next(Finished, "Unclean leader election is still disabled. To enable it again, run: %s",
				allowUnclean(allowed))
		}
	}
}

// Text returns the turn for people.
func (t *Turn) Text() string {
	t = text.Escaped(t)
	var b strings.Builder
	for _, done := range t.Done {
		fmt.Fprintf(&b, "done: %s\n", done)
	}
	if t.Leader >= 0 {
		fmt.Fprintf(&b, "Leader      node %d, epoch %d\nVoters      %s\n", t.Leader, t.Epoch, text.IDList(t.Voters))
		fmt.Fprintf(&b, "Partitions  %d total, %d offline, %d with fewer in-sync replicas than before the failure\n",
			t.Partitions, len(t.Offline), len(t.Behind))
	}
	for _, next := range t.Next {
		if t.Task == Wait {
			b.WriteString("Waiting: ")
		}
		b.WriteString(next + "\n")
	}
	for _, command := range t.Commands {
		fmt.Fprintf(&b, "      %s\n", command)
	}
	return b.String()
}
