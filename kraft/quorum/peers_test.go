package quorum_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// controller is one in a model of a cluster that is deployed and then has bad days.
type controller struct {
	id int32
	// disk counts the disks that the node has had. cluster is what the present one is formatted for, and member says that it holds metadata.
	disk    int
	cluster string
	member  bool
	// up says that the node runs, led that it has followed a leader since it started, blind that nobody can log in there.
	up, led, blind bool
}

type voter struct {
	node *controller
	disk int
}

// deployment is a set of controllers that run ensure before every start, and the only cluster that they may have.
type deployment struct {
	nodes   []*controller
	cut     map[[2]int32]bool
	now     time.Time
	until   time.Time
	auto    bool // the cluster's ID is not given
	founded int
	voters  []voter
}

func (d *deployment) reach(a, b *controller) bool {
	return a.up && b.up && (a == b || !d.cut[[2]int32{min(a.id, b.id), max(a.id, b.id)}])
}

// peers is what a node sees of the others, as facts about real controllers have it.
func (d *deployment) peers(n *controller) (peers []quorum.Peer) {
	for _, other := range d.nodes {
		p := quorum.Peer{Server: fmt.Sprint("controller", other.id)}
		switch {
		case other == n || !other.up || d.cut[[2]int32{min(n.id, other.id), max(n.id, other.id)}]:
		case other.blind:
			p.Err = errors.New("login refused")
		case other.led:
			p.Member, p.ClusterID = true, other.cluster
		}
		peers = append(peers, p)
	}
	return peers
}

// start runs ensure and, when the node is formatted, Kafka.
func (d *deployment) start(t *rapid.T, n *controller) {
	if n.cluster == "" {
		self := quorum.Newcomer{ID: n.id, FirstVoter: 1, Until: d.until, Now: d.now, Blank: true}
		if !d.auto {
			self.ClusterID = "given"
		}
		peers := d.peers(n)
		if d.breaksPromise(n, peers) {
			return
		}
		did, err := self.Decide(peers)
		switch {
		case err != nil:
			return
		case did.Found:
			if i := slices.IndexFunc(d.nodes, func(n *controller) bool { return n.member }); i >= 0 {
				t.Fatalf("node %d founds a second cluster; node %d has the first", n.id, d.nodes[i].id)
			}
			d.founded++
			n.cluster, n.member, d.voters = did.ClusterID, true, []voter{{n, n.disk}}
			if d.auto {
				n.cluster = fmt.Sprint("drawn", d.founded)
			}
		default:
			n.cluster = did.ClusterID
		}
	}
	n.up = true
}

// breaksPromise reports what no program can see: --first-deployment-until promises that the first voter does not lose its disk before that time
// while no other controller can say that there is a cluster.
func (d *deployment) breaksPromise(n *controller, peers []quorum.Peer) bool {
	return n.id == 1 && d.now.Before(d.until) && slices.ContainsFunc(d.nodes, func(n *controller) bool { return n.member }) &&
		!slices.ContainsFunc(peers, func(p quorum.Peer) bool { return p.Member || p.Err != nil })
}

// run lets the controllers elect a leader, follow it and become voters, as kraftctl quorum join makes them.
func (d *deployment) run() {
	leader := d.leader()
	for _, n := range d.nodes {
		if leader == nil || !d.reach(leader, n) || n.cluster != leader.cluster {
			continue
		}
		n.led, n.member = true, true
		before := d.voters
		d.voters = slices.DeleteFunc(slices.Clone(before), func(v voter) bool { return v.node == n })
		if d.voters = append(d.voters, voter{n, n.disk}); d.leader() == nil {
			d.voters = before
		}
	}
}

// leader is a voter that reaches a majority of them.
func (d *deployment) leader() *controller {
	for _, candidate := range d.voters {
		follow := 0
		for _, v := range d.voters {
			if v.disk == v.node.disk && d.reach(candidate.node, v.node) {
				follow++
			}
		}
		if candidate.disk == candidate.node.disk && follow > len(d.voters)/2 {
			return candidate.node
		}
	}
	return nil
}

// lost reports that most voters lost their disks, which is a case for recover.
func (d *deployment) lost() bool {
	remain := 0
	for _, v := range d.voters {
		if v.disk == v.node.disk {
			remain++
		}
	}
	return d.founded > 0 && remain <= len(d.voters)/2
}

// However controllers start, stop, lose disks and lose sight of each other, they never found a second cluster, and in the end all are in the first.
func TestOneClusterWhateverHappens(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := &deployment{cut: map[[2]int32]bool{}, now: time.Unix(0, 0), until: time.Unix(5, 0), auto: rapid.Bool().Draw(t, "auto")}
		for id := range int32(rapid.IntRange(1, 5).Draw(t, "controllers")) {
			d.nodes = append(d.nodes, &controller{id: id + 1})
		}
		lost := false
		one := rapid.SampledFrom(d.nodes)
		t.Repeat(map[string]func(*rapid.T){
			"": func(*rapid.T) {
				d.run()
				lost = lost || d.lost()
			},
			"start": func(t *rapid.T) {
				if n := one.Draw(t, "node"); !n.up {
					d.start(t, n)
				}
			},
			"stop": func(t *rapid.T) { n := one.Draw(t, "node"); n.up, n.led = false, false },
			"lose disk": func(t *rapid.T) {
				n := one.Draw(t, "node")
				*n = controller{id: n.id, disk: n.disk + 1, blind: n.blind}
			},
			"lock out": func(t *rapid.T) { n := one.Draw(t, "node"); n.blind = !n.blind },
			"cut or heal": func(t *rapid.T) {
				a, b := one.Draw(t, "node"), one.Draw(t, "other")
				link := [2]int32{min(a.id, b.id), max(a.id, b.id)}
				d.cut[link] = !d.cut[link]
			},
			"time passes": func(*rapid.T) { d.now = d.now.Add(time.Second) },
		})
		if lost {
			return
		}
		clear(d.cut)
		if d.founded == 0 {
			d.until = d.now.Add(time.Hour) // the hint of ensure
		}
		for range 2 {
			for _, n := range d.nodes {
				n.blind = false
				if !n.up {
					d.start(t, n)
				}
				d.run()
			}
		}
		for _, n := range d.nodes {
			if !n.led || len(d.voters) != len(d.nodes) {
				t.Fatalf("node %d has no way into the cluster of %d voters: %+v", n.id, len(d.voters), n)
			}
		}
	})
}
