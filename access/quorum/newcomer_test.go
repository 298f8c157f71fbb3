package quorum_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file tests Newcomer.Decide against a model of a deployment with random failures.

// controller is the model of one node.
type controller struct {
	id          int32
	disk        int    // incremented whenever the disk is lost
	cluster     string // the cluster ID on the disk; empty if it is not formatted
	hasMetadata bool   // whether the disk has the metadata log of a cluster

	running        bool
	followedLeader bool // since the last start
	rejectsLogin   bool // whether queries from other controllers fail to authenticate
}

// link identifies the network connection between two controllers.
type link [2]int32

func linkBetween(a, b *controller) link {
	return link{min(a.id, b.id), max(a.id, b.id)}
}

// voter is an entry in the voter set. It is stale if the node now has another disk.
type voter struct {
	node *controller
	disk int
}

func (v voter) isStale() bool { return v.disk != v.node.disk }

// firstVoterID is the only node that may bootstrap the cluster.
const firstVoterID = 1

// deployment is a set of controllers that run 'kraftctl ensure' before every start.
type deployment struct {
	nodes       []*controller
	linkIsDown  map[link]bool
	now         time.Time
	until       time.Time // the value of --first-deployment-until
	generatesID bool      // whether the cluster ID is generated rather than given
	bootstraps  int       // how often a node has bootstrapped a cluster
	voters      []voter   // the voter set of the cluster; empty before the bootstrap

	needsRecovery bool // whether lostMajority was true at any time
}

// canReach reports whether both controllers are running and can connect to each other.
func (d *deployment) canReach(a, b *controller) bool {
	if !a.running || !b.running {
		return false
	}
	return a == b || !d.linkIsDown[linkBetween(a, b)]
}

// peers returns what quorum.Peers would report to node.
func (d *deployment) peers(node *controller) (peers []quorum.Peer) {
	for _, other := range d.nodes {
		peer := quorum.Peer{Server: fmt.Sprint("controller", other.id)}
		isReachable := other != node && other.running && !d.linkIsDown[linkBetween(node, other)]
		switch {
		case !isReachable:
			// An unreachable controller provides no evidence.
		case other.rejectsLogin:
			peer.Err = errors.New("login refused")
		case other.followedLeader:
			peer.Member = true
			peer.ClusterID = other.cluster
		}
		peers = append(peers, peer)
	}
	return peers
}

// start formats node if necessary, and starts it if it is then formatted.
func (d *deployment) start(t *rapid.T, node *controller) {
	if node.cluster == "" {
		d.format(t, node)
	}
	node.running = node.cluster != ""
}

// format calls Decide for an unformatted node and applies the decision. If Decide fails, the
// node stays unformatted.
func (d *deployment) format(t *rapid.T, node *controller) {
	self := quorum.Newcomer{ID: node.id, FirstVoter: firstVoterID, Until: d.until, Now: d.now, Blank: true}
	if !d.generatesID {
		self.ClusterID = "given"
	}
	peers := d.peers(node)
	if d.violatesAssumption(node, peers) {
		return
	}
	decision, err := self.Decide(peers)
	if err != nil {
		return
	}

	node.cluster = decision.ClusterID
	if decision.Found {
		d.bootstrap(t, node)
	}
}

// bootstrap makes node the only voter of a new cluster. The test fails if a cluster exists.
func (d *deployment) bootstrap(t *rapid.T, node *controller) {
	if member, exists := d.findMember(); exists {
		t.Fatalf("node %d bootstraps a second cluster; node %d has the first", node.id, member.id)
	}
	d.bootstraps++
	d.voters = []voter{{node: node, disk: node.disk}}
	node.hasMetadata = true
	if d.generatesID {
		node.cluster = fmt.Sprint("generated", d.bootstraps)
	}
}

// findMember returns a controller that has the metadata of a cluster.
func (d *deployment) findMember() (*controller, bool) {
	return sliceutil.Find(d.nodes, func(node *controller) bool { return node.hasMetadata })
}

// violatesAssumption reports the one case that Decide cannot detect, and that the operator
// rules out with --first-deployment-until: the first voter loses its disk before that time,
// while no peer can report the existing cluster.
func (d *deployment) violatesAssumption(node *controller, peers []quorum.Peer) bool {
	_, clusterExists := d.findMember()
	hasEvidence := slices.ContainsFunc(peers, func(peer quorum.Peer) bool { return peer.Member || peer.Err != nil })
	mayBootstrap := node.id == firstVoterID && d.now.Before(d.until)
	return mayBootstrap && clusterExists && !hasEvidence
}

// converge lets the controllers follow the leader and become voters, as 'quorum add-controller' does.
func (d *deployment) converge() {
	leader := d.leader()
	if leader == nil {
		return
	}
	for _, node := range d.nodes {
		if !d.canReach(leader, node) || node.cluster != leader.cluster {
			continue
		}
		node.followedLeader = true
		node.hasMetadata = true

		// The change is undone if the new voter set has no majority.
		before := d.voters
		d.voters = sliceutil.Reject(before, func(v voter) bool { return v.node == node })
		d.voters = append(d.voters, voter{node: node, disk: node.disk})
		if d.leader() == nil {
			d.voters = before
		}
	}
}

// leader returns a voter that can reach a majority, or nil if there is none.
func (d *deployment) leader() *controller {
	for _, candidate := range d.voters {
		votes := 0
		for _, v := range d.voters {
			if !v.isStale() && d.canReach(candidate.node, v.node) {
				votes++
			}
		}
		if !candidate.isStale() && votes > len(d.voters)/2 {
			return candidate.node
		}
	}
	return nil
}

// lostMajority reports whether so many disks were lost that only 'kraftctl recover' can help.
func (d *deployment) lostMajority() bool {
	intact := 0
	for _, v := range d.voters {
		if !v.isStale() {
			intact++
		}
	}
	return d.bootstraps > 0 && intact <= len(d.voters)/2
}

// drawDeployment returns some unformatted controllers at the start of their first deployment.
func drawDeployment(t *rapid.T) *deployment {
	const (
		maxControllers  = 5
		firstDeployment = 5 * time.Second // short enough for "time passes" events to end it
	)
	start := time.Unix(0, 0)
	d := &deployment{
		linkIsDown:  map[link]bool{},
		now:         start,
		until:       start.Add(firstDeployment),
		generatesID: rapid.Bool().Draw(t, "generatesID"),
	}
	count := rapid.Int32Range(1, maxControllers).Draw(t, "controllers")
	for id := int32(1); id <= count; id++ {
		d.nodes = append(d.nodes, &controller{id: id})
	}
	return d
}

// events returns everything that can happen to the deployment, for [rapid.T.Repeat].
func (d *deployment) events() map[string]func(*rapid.T) {
	anyNode := rapid.SampledFrom(d.nodes)
	return map[string]func(*rapid.T){
		"start": func(t *rapid.T) {
			if node := anyNode.Draw(t, "node"); !node.running {
				d.start(t, node)
			}
		},
		"stop": func(t *rapid.T) {
			node := anyNode.Draw(t, "node")
			node.running = false
			node.followedLeader = false
		},
		"lose disk": func(t *rapid.T) {
			node := anyNode.Draw(t, "node")
			*node = controller{id: node.id, disk: node.disk + 1, rejectsLogin: node.rejectsLogin}
		},
		"reject or accept logins": func(t *rapid.T) {
			node := anyNode.Draw(t, "node")
			node.rejectsLogin = !node.rejectsLogin
		},
		"cut or heal": func(t *rapid.T) {
			between := linkBetween(anyNode.Draw(t, "node"), anyNode.Draw(t, "other"))
			d.linkIsDown[between] = !d.linkIsDown[between]
		},
		"time passes": func(*rapid.T) { d.now = d.now.Add(time.Second) },

		// rapid runs the action with the empty name after every other action.
		"": func(*rapid.T) {
			d.converge()
			if d.lostMajority() {
				d.needsRecovery = true
			}
		},
	}
}

// endFailures repairs the network and the credentials, and starts all nodes.
func (d *deployment) endFailures(t *rapid.T) {
	clear(d.linkIsDown)
	if d.bootstraps == 0 {
		d.until = d.now.Add(time.Hour) // as the error message advises
	}

	// A node that has to wait for a later node in the first round starts in the second.
	for range 2 {
		for _, node := range d.nodes {
			node.rejectsLogin = false
			if !node.running {
				d.start(t, node)
			}
			d.converge()
		}
	}
}

// Whatever restarts, disk losses and network partitions occur, the controllers never bootstrap
// a second cluster, which deployment.bootstrap checks. After the failures end, all controllers
// become voters of the first cluster.
func TestDecideNeverBootstrapsSecondCluster(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := drawDeployment(t)
		t.Repeat(d.events())
		if d.needsRecovery {
			return // Without a majority of the disks, the cluster cannot heal by itself.
		}

		d.endFailures(t)
		if len(d.voters) != len(d.nodes) {
			t.Fatalf("the cluster has %d voters, want %d", len(d.voters), len(d.nodes))
		}
		for _, node := range d.nodes {
			if !node.followedLeader {
				t.Fatalf("node %d did not join the cluster: %+v", node.id, node)
			}
		}
	})
}
