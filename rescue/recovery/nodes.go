package recovery

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// Endpoint is the address of one listener of a voter.
type Endpoint struct {
	Voter    int32  `json:"-"`        // its node ID
	Listener string `json:"listener"` // the listener's name, in upper case
	Host     string `json:"host"`
	Port     uint16 `json:"port"`
}

// Address is host:port.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

func (e Endpoint) String() string { return e.Listener + "://" + e.Address() }

// endpointSyntax is ID=LISTENER://host:port, the host being an IPv6 address in brackets or a name.
var endpointSyntax = text.LazyRegexp(`^(\d{1,9})=([A-Za-z0-9_.-]+)://(\[[0-9A-Fa-f:.%]+\]|[0-9A-Za-z%._-]+):(\d{1,5})$`)

// ParseEndpoint reads ID=LISTENER://host:port.
func ParseEndpoint(text string) (Endpoint, error) {
	m := endpointSyntax().FindStringSubmatch(text)
	if m == nil {
		return Endpoint{}, fmt.Errorf("invalid endpoint %q for --set-endpoint: must have the form "+
			"ID=LISTENER://host:port", text)
	}
	id, _ := strconv.Atoi(m[1]) // nine digits at most
	port, err := strconv.ParseUint(m[4], 10, 16)
	if err != nil || port == 0 {
		return Endpoint{}, fmt.Errorf("invalid endpoint %q for --set-endpoint: port %s is not between 1 and 65535",
			text, m[4])
	}
	return Endpoint{Voter: int32(id), Listener: strings.ToUpper(m[2]), Host: strings.Trim(m[3], "[]"), Port: uint16(port)}, nil
}

// Node is a node of the cluster and what becomes of it.
type Node struct {
	ID      int32    `json:"nodeId"`
	Roles   []string `json:"roles"` // "broker", "controller" or both, as the configuration says, or else the metadata
	Dead    bool     `json:"dead"`
	Running bool     `json:"running"` // a process holds its directory
	// Unseen are the IDs of its log directories that were not given, although others of them were: they may be lost.
	Unseen []string `json:"unseenDirectories"`
	Task   string   `json:"task"`

	voter bool // it voted so far
	ahead bool // a broker whose metadata log has something that the seed has not: while it runs, it cannot follow it
}

func (p *planner) findNodes() error {
	for _, id := range union([]int32{p.plan.Seed.NodeID}, p.plan.Quorum.Voters, sortedKeys(p.state.Brokers), sortedKeys(p.opts.Configs), p.reconciled.AssignedBrokers) {
		n := Node{ID: id, Roles: p.roles(id), Dead: slices.Contains(p.opts.Dead, id) && !p.keeps(id), Unseen: p.unseen(id), voter: p.voter(id)}
		for _, c := range p.answer.Ranked {
			if c.NodeID == id {
				n.Running = n.Running || c.InUse != ""
				n.ahead = n.ahead || !n.voter && !n.Dead && c != p.chosen && c.Prefix != nil && copies.Agree(p.chosen, c).Until < c.End
			}
		}
		n.Task = p.task(&n)
		p.plan.Nodes = append(p.plan.Nodes, n)
	}
	return nil
}

func (p *planner) task(n *Node) string {
	switch {
	case n.ID == p.plan.Seed.NodeID:
		return "receives the recovered metadata log and becomes the quorum leader"
	case p.plan.Mode == Endpoints && n.voter:
		return "keeps its log directory and fetches the new addresses from the leader"
	case n.Dead:
		return "must stay stopped until its recovery step, then rejoins with empty disks"
	case n.voter:
		return "must stay stopped until its recovery step, then rejoins without its old metadata log"
	case n.ahead:
		return "has newer metadata than the recovered log; stop it, and start it after a leader is elected"
	case p.isDecommissioned(n.ID):
		return "is fenced and has no replicas, so the recovery does not need it"
	case slices.Contains(p.plan.TopicData.StoppedBrokers, n.ID):
		return "must stay stopped until a leader is elected, then starts with its data"
	}
	return "keeps running; start it if it is stopped"
}

// isDecommissioned reports whether a broker is registered only because Kafka never removes
// a registration by itself.
func (p *planner) isDecommissioned(id int32) bool {
	broker := p.state.Brokers[id]
	return broker != nil && broker.Fenced && !slices.Contains(p.reconciled.AssignedBrokers, id)
}

// keeps reports whether a dead broker has a surviving log directory that it had registered.
func (p *planner) keeps(broker int32) bool {
	return slices.ContainsFunc(directoriesOf(p.opts.Inventories), func(dir *collect.Directory) bool {
		meta := dir.Meta.Value
		if *meta.NodeID != broker {
			return false
		}
		return len(dir.Contents.Value.Replicas) > 0 || meta.DirectoryID != nil && p.ownerOf(*meta.DirectoryID) == broker
	})
}

// roles returns those of a node. A recovery that was not finished has taken votes away, so that the configuration counts for more than the metadata.
func (p *planner) roles(id int32) (roles []string) {
	if own := p.opts.Configs[id].Roles.Names(); len(own) > 0 {
		return own
	}
	hasInventory := slices.ContainsFunc(p.opts.Inventories, func(i reconcile.Inventory) bool { return i.BrokerID == id })
	if p.state.Brokers[id] != nil || hasInventory || p.reconciled != nil && slices.Contains(p.reconciled.AssignedBrokers, id) {
		roles = append(roles, roleBroker)
	}
	if roles == nil || p.voter(id) || id == p.plan.Seed.NodeID || p.state.Controllers[id] != nil {
		roles = append(roles, roleController)
	}
	return roles
}

// file returns the configuration of a node, as a word of a command. The only one that was given is likely to be at the same place on nodes with the same
// roles, unless its path has the ID of a node.
func (p *planner) file(n *Node) string {
	file := cmp.Or(p.opts.Configs[n.ID].File, "server.properties")
	for id, c := range p.opts.Configs {
		if len(p.opts.Configs) == 1 && slices.Equal(c.Roles.Names(), n.Roles) && !strings.Contains(c.File, fmt.Sprint(id)) {
			file = c.File
		}
	}
	return text.ShellQuote(file)
}

func (p *planner) those(have func(n *Node) bool) (list []*Node, ids []int32) {
	for i := range p.plan.Nodes {
		if n := &p.plan.Nodes[i]; have(n) {
			list, ids = append(list, n), append(ids, n.ID)
		}
	}
	return list, ids
}

func (p *planner) others() (ids []int32) {
	_, ids = p.those(func(n *Node) bool { return n.voter && n.ID != p.plan.Seed.NodeID })
	return ids
}

func (p *planner) keepInSync() {
	p.plan.InSync = map[string][][]int32{}
	for id := range p.state.Topics.IDs() {
		topic := p.state.Topics.ByID(id)
		replicas := make([][]int32, 0, topic.Len())
		for part := range topic.Partitions() {
			if part.ISR == nil {
				part.ISR = []int32{} // in JSON a list stays one
			}
			replicas = append(replicas, part.ISR)
		}
		p.plan.InSync[topic.Name] = replicas
	}
}

// unseen returns the log directories of a broker that are registered and not said to be lost, and of which --broker-dir names only others.
func (p *planner) unseen(id int32) []string {
	out, seen := []string{}, map[string]bool{}
	for _, b := range p.plan.Brokers {
		if b.NodeID == id && b.DirectoryID != "" {
			seen[b.DirectoryID] = true
		}
	}
	if b := p.state.Brokers[id]; b != nil && len(seen) > 0 && !slices.Contains(p.opts.Dead, id) {
		for _, dir := range b.Directories {
			if name := dir.String(); !seen[name] && !slices.Contains(p.opts.DeadDirectories, dir) {
				out = append(out, name)
			}
		}
	}
	return out
}

// refuseNewDisks refuses log directories that a broker has not registered and that have no replica: they are on new disks, whoever formatted them.
// A broker that starts on one leads with empty logs where it counts as in sync.
func (p *planner) refuseNewDisks() error {
	for _, b := range p.plan.Brokers {
		lost := strings.Join(p.unseen(b.NodeID), ",")
		if dir, err := clusterid.Parse(b.DirectoryID); err == nil && lost != "" && b.Partitions == 0 && p.ownerOf(dir) < 0 {
			dead := strings.Join(slices.Concat(text.Strings(p.opts.Dead), text.Strings(p.opts.DeadDirectories), []string{lost}), ",")
			return refuse(fmt.Sprintf("if log directory %s of broker %d is permanently lost, use --dead %s; "+
				"otherwise also pass that directory with --broker-dir", lost, b.NodeID, dead),
				"directory %s is a new disk: it contains no replicas, and broker %d has not registered it",
				b.Directory, b.NodeID)
		}
	}
	return nil
}

// Running returns the copies of controllers that a running node may change; while there are any, the seed cannot be made.
func (p *Plan) Running() []string {
	var out []string
	for _, c := range p.Copies {
		if c.InUse != "" && (c.Voter || c.NodeID != nil && *c.NodeID == p.Seed.NodeID) {
			out = append(out, fmt.Sprintf("%s is in use %s", c.Name, c.InUse))
		}
	}
	return out
}
