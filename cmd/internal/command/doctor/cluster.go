package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

// cluster is a cluster with its nodes on this machine, or the one at an address.
type cluster struct {
	*examination
	// name distinguishes it from others; "" when there is one.
	name  string
	nodes []*node
	ways  []*way
	state *image.Image // the metadata by the leader; nil when no leader answers
}

// way is how some nodes look for the controllers, or the address that a person gave.
type way struct {
	remote.Options
	place  finding.Place
	nodes  []*node
	conn   *remote.Cluster
	status *quorum.Status
	err    error
}

func (e *examination) clusters(report *validate.Report) []*cluster {
	byName, of := map[string]*cluster{}, map[string]string{}
	for _, file := range report.Files {
		of[file.Path] = file.Cluster
	}
	var all []*cluster
	for _, n := range e.nodes {
		c := byName[of[n.File]]
		if c == nil {
			c = &cluster{examination: e, name: of[n.File]}
			byName[of[n.File]], all = c, append(all, c)
		}
		c.nodes = append(c.nodes, n)
		c.addWay(n)
	}
	for _, address := range e.addresses {
		servers, err := remote.ParseAddress(address)
		if err != nil {
			e.skip(address, err)
			continue
		}
		all = append(all, &cluster{examination: e, ways: []*way{{Options: remote.Options{Servers: servers}, place: finding.Place{File: address}}}})
	}
	return all
}

func (c *cluster) find(rule *finding.Rule, place finding.Place, fix, format string, args ...any) {
	f := rule.At(place, format, args...)
	f.Fix = fix
	c.add(f)
}

func (c *cluster) add(found ...finding.Finding) {
	for _, f := range found {
		f.Cluster = c.name
		c.examination.add(f)
	}
}

func (c *cluster) addWay(n *node) {
	o := quorum.Controllers(n.Node)
	if len(o.Servers) == 0 {
		c.skip("the controllers of "+n.Title(), o.Unusable)
		return
	}
	if i := slices.IndexFunc(c.ways, func(w *way) bool { return slices.Equal(w.Servers, o.Servers) }); i >= 0 {
		c.ways[i].nodes = append(c.ways[i].nodes, n)
		return
	}
	c.ways = append(c.ways, &way{Options: o, place: n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers"), nodes: []*node{n}})
}

func (c *cluster) ask(app *cli.App) {
	var group sync.WaitGroup
	for _, w := range c.ways {
		group.Go(func() {
			if w.conn, w.err = app.Connect(w.Options); w.err == nil {
				w.status, w.err = quorum.Describe(context.Background(), w.conn, w.conn.Servers()...)
				_ = w.conn.Close()                   // it ends with the first half of the time
				w.conn, _ = c.app.Connect(w.Options) // it worked before
			}
		})
	}
	for _, n := range c.nodes {
		group.Go(func() { c.askNode(app, n) })
	}
	group.Wait()
	if w := c.leads(); w != nil {
		state, err := cli.StateOf(c.app, w.Options)
		if errors.Is(err, remote.ErrDamaged) {
			server, what, _ := strings.Cut(err.Error(), ": ")
			c.add(damagedLeader.At(finding.Place{File: server}, "the active controller's metadata log is corrupt").WithEvidence(what))
			err = errors.New("the active controller's metadata log is corrupt, and no other metadata log is available")
		}
		if c.state = state; err != nil {
			c.skip("partitions", err)
		}
	}
	for _, n := range c.nodes { // that one does not vote is a finding about the controllers
		n.ready = n.ready || c.observes(n) && !slices.ContainsFunc(n.unready, func(check quorum.Check) bool { return check.Role == "broker" })
	}
}

func (c *cluster) leads() *way {
	i := slices.IndexFunc(c.ways, func(w *way) bool { return w.status != nil })
	if i < 0 {
		return nil
	}
	return c.ways[i]
}

// id returns the cluster ID by the leader, or else that of most disks; "" when nobody knows.
func (c *cluster) id() string {
	if w := c.leads(); w != nil && w.status.ClusterID != "" {
		return w.status.ClusterID
	}
	count, best := map[string]int{}, ""
	for _, n := range c.nodes {
		if count[n.self.ClusterID]++; n.self.ClusterID != "" && count[n.self.ClusterID] > count[best] {
			best = n.self.ClusterID
		}
	}
	return best
}

// merged puts an address to the nodes of the cluster that answers there.
func merged(all []*cluster) []*cluster {
	var kept []*cluster
	for _, c := range all {
		i := slices.IndexFunc(kept, func(other *cluster) bool { return len(c.nodes) == 0 && c.id() != "" && c.id() == other.id() })
		if i < 0 {
			kept = append(kept, c)
			continue
		}
		if kept[i].state == nil {
			kept[i].state = c.state
		}
		kept[i].ways = append(kept[i].ways, c.ways...)
	}
	return kept
}

func (c *cluster) close() {
	for _, w := range c.ways {
		if w.conn != nil {
			_ = w.conn.Close() // it was only asked
		}
	}
}

func (c *cluster) examine() {
	c.certificates()
	c.start()
	c.controllers()
	var group sync.WaitGroup
	for _, n := range c.nodes {
		group.Go(func() { c.examineNode(n) })
	}
	group.Wait()
	if c.state != nil {
		c.checked("partitions")
		c.brokers(c.state, remote.Scheme+c.leads().status.Answered, true)
		c.disks(c.state)
	}
}

func (c *cluster) controllers() {
	ctx, leads := context.Background(), c.leads()
	for _, w := range c.ways {
		for _, n := range w.nodes {
			if leads != nil && n.self.ClusterID != "" && leads.status.ClusterID != "" && n.self.ClusterID != leads.status.ClusterID {
				f := forecast.OtherCluster.At(finding.Place{File: n.MetadataLogDir}, "%s has cluster ID %s, but its controllers have %s",
					n.Title(), n.self.ClusterID, leads.status.ClusterID)
				f.Fix = fmt.Sprintf("Mount the correct disk on %s, or point the node at the controllers of its own cluster.", n.Title())
				c.add(f)
			}
		}
		if w.status == nil {
			c.noLeader(w)
		} else if len(w.nodes) > 0 {
			c.brokersForControllers(ctx, w)
		}
	}
	if leads == nil {
		return
	}
	c.checked("controllers")
	findings, skipped := quorum.Findings(ctx, leads.conn, leads.status, len(leads.nodes) > 0)
	for _, one := range skipped {
		c.skip(one.What, errors.New(one.Because))
	}
	for _, f := range findings {
		f.Place = leads.place
		if f.NodeID != nil && c.withID(*f.NodeID) != nil {
			n := c.withID(*f.NodeID)
			if f.Place = n.Place(); c.observes(n) {
				f.Fix = fmt.Sprintf("kraftctl quorum join -c %s --kafka-version %s", text.ShellQuote(n.File), c.release)
			}
		}
		c.add(f)
	}
}

func (c *cluster) observes(n *node) bool {
	w := c.leads()
	return w != nil && n.IsController() && slices.ContainsFunc(w.status.Observers, func(r quorum.Replica) bool {
		return r.ID == n.NodeID && (n.self.DirectoryID == "" || r.DirectoryID == n.self.DirectoryID) && r.Follows()
	})
}

// brokersForControllers finds nodes that look for the controllers at the port of a broker, which answers what it is asked about them.
func (c *cluster) brokersForControllers(ctx context.Context, w *way) {
	fix := "Configure the addresses of the controllers instead. Controllers usually listen on port 9093."
	if servers := c.leads().status.BootstrapServers(); servers != "" {
		fix = "Configure the addresses of the controllers instead: controller.quorum.bootstrap.servers=" + servers
	}
	for _, server := range w.Servers {
		if broker, err := w.conn.IsBroker(ctx, server); err == nil && broker {
			c.find(controllersAddress, w.place, fix, "%s expects a controller at %s, but that address is a broker listener", w.nodes[0].Title(), server)
		}
	}
}

func (c *cluster) noLeader(w *way) {
	known, ok := errors.AsType[*cli.ExitError](w.err)
	if len(w.nodes) > 0 && remote.RefusesLogin(w.err) {
		c.checked("controllers")
		f := controllers.At(w.place, "%s cannot authenticate to the controllers", w.nodes[0].Title())
		f.Why = "A node that cannot authenticate to the controllers cannot join the cluster."
		f.Fix = known.Hint
		c.add(f.WithEvidence(w.err.Error()))
		return
	}
	if !ok || remote.IsClientError(w.err) || len(w.nodes) == 0 && remote.Closed(w.err) {
		c.skip("the controllers", w.err)
		return
	}
	c.checked("controllers")
	slices.Sort(known.Details)
	start := "the controllers that are down"
	var down []int32
	for _, n := range c.nodes {
		if n.IsController() && !n.up {
			down = append(down, n.NodeID)
		}
	}
	if len(down) > 0 {
		start = text.Nodes("node", down)
	}
	f := controllers.At(w.place, "%v", known).WithEvidence(known.Details...)
	f.Fix = fmt.Sprintf("Start %s. If no leader responds after that, %s. If at least half of the controllers "+
		"have lost their disks, see: kraftctl recover --help", start, known.Hint)
	c.add(f)
}
