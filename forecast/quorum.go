package forecast

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/forecast/preflight"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// voters returns those that a node knows, and whether the metadata log names them. From 3.9 on records decide, where there are any.
func (n *node) voters() (ids []int32, inLog bool) {
	if n.state != nil && len(n.state.Voters) > 0 && release.Since(release.V3_9).Contains(n.situation.Release) {
		return slices.Sorted(maps.Keys(n.state.Voters)), true
	}
	return n.VoterIDs(), false
}

// votes reports whether a node is a voter for another one: by its ID and, where records name the voters, by its disk.
func (n *node) votes(by *node) bool {
	ids, inLog := by.voters()
	return n.IsController() && n.runs() && slices.Contains(ids, n.NodeID) && (!inLog || n.hasDiskOf(by.state.Voters[n.NodeID]))
}

// hasDiskOf reports whether the node's disk is that of a voter, or has no ID yet.
func (n *node) hasDiskOf(voter *image.Voter) bool {
	return n.directoryID == nil || *n.directoryID == voter.Directory
}

// reaches is nil when a node finds a controller where its configuration, or the metadata log, says that it is, and is let in.
func (n *node) reaches(server *node, electing bool) error {
	if n == server && electing {
		return nil
	}
	state := server.state
	if electing {
		state = nil
	}
	_, inLog := n.voters()
	switch {
	case !inLog && !slices.ContainsFunc(n.addresses(), server.listensAt):
		return &connectionError{
			cause:  "wrong controller address",
			detail: fmt.Sprintf("none of the controller addresses in %s matches a listener of %s", n.File, server.Title()),
			fix:    fmt.Sprintf("Correct the address of %s in controller.quorum.voters or controller.quorum.bootstrap.servers in %s.", server.Title(), n.File),
		}
	case inLog && electing:
		if at, ok := n.recorded(server.NodeID); ok && !server.listensAt(at) {
			return &connectionError{
				cause:  "a controller's address has changed",
				detail: fmt.Sprintf("the metadata log lists %s at %s, but the node no longer listens there", server.Title(), at.HostPort),
				fix:    oldAddresses,
			}
		}
	}
	if err := server.refusal(n, state); err != nil {
		return err
	}
	return server.refusesController(n)
}

type candidate struct {
	*node
	grants  []int32 // the voters that vote for it
	renamed []int32 // those of them whose host has another name now than in the metadata log
}

// contradictions finds controllers that do not remember who led an epoch, or remember another leader than the others. They hear of that leader as
// soon as they start, and stop (org.apache.kafka.raft.KafkaRaftClient.maybeHandleCommonResponse; seen on 3.9.2, 4.1.2 and 4.3.1).
func (s *situation) contradictions() {
	for _, n := range s.nodes {
		for _, other := range s.nodes {
			if n != other && n.votes(other) && other.votes(other) && other.quorum != nil && other.quorum.LeaderID >= 0 && n.contradicts(*other.quorum) {
				n.ends(otherLeader.At(finding.Place{File: n.log.Path("quorum-state")}, "the quorum-state of %s conflicts with %s, which recorded node %d as leader of epoch %d",
					n.Title(), other.Title(), other.quorum.LeaderID, other.quorum.LeaderEpoch),
					fmt.Sprintf("Received request or response with leader OptionalInt[%d] and epoch %d which is inconsistent with current leader", other.quorum.LeaderID, other.quorum.LeaderEpoch))
			}
		}
	}
}

// contradicts reports whether a node does not get over the leader that another one remembers: itself, in an epoch of which it knows nothing, or
// another one than it remembers for the same epoch.
func (n *node) contradicts(other metalog.Quorum) bool {
	known := metalog.Quorum{LeaderID: -1, LeaderEpoch: n.logEnd.Epoch}
	if n.quorum != nil && n.quorum.LeaderEpoch >= n.logEnd.Epoch {
		known = *n.quorum
	}
	switch {
	case other.LeaderID == n.NodeID:
		return other.LeaderEpoch > known.LeaderEpoch || other.LeaderEpoch == known.LeaderEpoch && known.LeaderID != n.NodeID
	case known.LeaderID < 0 || known.LeaderEpoch != other.LeaderEpoch || known.LeaderID == other.LeaderID:
		return false
	}
	return n.state.Leader.Epoch != known.LeaderEpoch || n.state.Leader.ID != known.LeaderID // the log decides who is right
}

// changedVoters compares the voters of static quorums with those that the disks know. Up to 3.7 a node refuses others, which preflight says.
func (s *situation) changedVoters() {
	for _, n := range s.nodes {
		ids, inLog := n.voters()
		if inLog || !n.runs() || !n.IsController() || n.quorum == nil || len(ids) == 0 || len(n.quorum.Voters) == 0 {
			continue
		}
		known := slices.Sorted(slices.Values(n.quorum.Voters))
		if slices.Equal(ids, known) {
			continue
		}
		f := preflight.VotersChanged.At(n.Place("controller.quorum.voters"), "controller.quorum.voters lists voters %s, but the quorum-state of %s has %s",
			text.IDList(ids), n.Title(), text.IDList(known))
		if release.Until(release.V3_7).Contains(s.Release) {
			n.ends(f, fmt.Sprintf("Configured voter set: %v is different from the voter set read from the state file: %v.", ids, known))
			continue
		}
		if s.Partial {
			f.Severity = finding.Error // the disks of the others may be empty
		}
		alone := len(ids) == 1 && ids[0] == n.NodeID // it elects itself at once
		if f.Key = "controller.quorum.voters"; !alone && n.quorum.LeaderID >= 0 && !slices.Contains(ids, n.quorum.LeaderID) {
			f.Severity = finding.Error
			f.Why = fmt.Sprintf("The former leader, node %d, is no longer a voter, but %s will still report it as the leader. "+
				"Nodes that have no address for node %[1]d will exit with \"Unknown leader endpoints\".", n.quorum.LeaderID, n.Title())
			f.Fix = "Start the controllers first. Start the other nodes after 'kraftctl ready' reports a quorum leader."
		}
		s.find(f)
	}
}

// elect finds the controllers that can win an election. Which of several wins is a matter of chance.
func (s *situation) elect() {
	s.copies()
	s.contradictions()
	s.changedVoters()
	s.renamedListeners()
	var refusal error // the first
	for _, n := range s.nodes {
		ids, _ := n.voters()
		if !n.votes(n) || n.fate == Waits {
			continue
		}
		c := candidate{node: n}
		for _, voter := range s.nodes {
			if !voter.votes(n) || voter.logEnd.Compare(n.logEnd) > 0 {
				continue
			}
			if err := n.reaches(voter, true); err != nil {
				refusal = cmp.Or(refusal, err)
				continue
			}
			c.grants = append(c.grants, voter.NodeID)
			if at, ok := n.recorded(voter.NodeID); ok && voter != n && voter.renamed(at.Host) {
				c.renamed = append(c.renamed, voter.NodeID)
			}
		}
		if len(c.grants) > len(ids)/2 {
			s.candidates = append(s.candidates, c)
		}
	}
	switch {
	case len(s.candidates) > 0:
		s.severalClusters()
		s.renamedHosts()
		best := slices.MaxFunc(s.candidates, func(a, b candidate) int { return a.logEnd.Compare(b.logEnd) })
		s.leader, s.state = best.node, best.state
	case s.Partial:
		s.alone()
	default:
		s.leaderless(refusal)
	}
}

// alone is what can be said when others may lead: what the nodes know themselves of the cluster.
func (s *situation) alone() {
	for _, n := range s.nodes {
		ids, _ := n.voters()
		if n.IsController() && n.runs() && len(ids) == 0 && n.quorum != nil && slices.Equal(n.quorum.Voters, []int32{n.NodeID}) {
			s.leaderless(nil)
		}
		if n.state != nil && n.logEnd.Offset > 0 && (s.state == nil || n.logEnd.Compare(s.leader.logEnd) > 0) { // an empty log knows nothing of the others
			s.leader, s.state = n, n.state
		}
	}
	s.leader = nil
}

// because returns a finding with err as its evidence. The error's advice, if it has any, replaces the rule's.
func because(rule *finding.Rule, place finding.Place, headline string, err error) finding.Finding {
	f := rule.At(place, "%s", headline).WithEvidence(err.Error())
	if known, ok := errors.AsType[*connectionError](err); ok {
		f.Message += ": " + known.cause
		f.Why = cmp.Or(known.why, f.Why)
		f.Fix = known.fix
	}
	if known, ok := errors.AsType[*fault.Error](err); ok {
		f.Fix = cmp.Or(known.Hint, f.Fix)
	}
	return f
}

// leaderless reports why nobody leads. All nodes that run wait for it.
func (s *situation) leaderless(refusal error) {
	if s.votersLost() || s.disksLost() {
		return
	}
	for _, n := range s.nodes {
		if n.fate != Starts {
			continue
		}
		place := n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers")
		switch ids, _ := n.voters(); {
		case len(ids) == 0:
			f := noVoters.At(place, "no leader can be elected: neither the configuration file nor the metadata log lists any voters")
			f.Key, f.Fix = "controller.quorum.voters", s.votersLine()
			n.waits(f)
		case refusal != nil:
			n.waits(because(noLeader, place, "no leader can be elected", refusal))
		default:
			n.waits(noLeader.At(place, "no leader can be elected: a majority of the voters is not available").WithEvidence(s.missing(ids)))
		}
	}
}

// votersLost reports whether so many voters have other disks now than those that vote that nobody can ever lead.
func (s *situation) votersLost() bool {
	var knows *node // by the log that goes furthest
	for _, n := range s.nodes {
		if _, inLog := n.voters(); inLog && (knows == nil || n.logEnd.Compare(knows.logEnd) > 0) {
			knows = n
		}
	}
	if knows == nil {
		return false
	}
	var lost []int32
	var f finding.Finding
	for _, n := range s.nodes {
		if voter, ok := knows.state.Voters[n.NodeID]; ok && n.IsController() && !n.hasDiskOf(voter) {
			lost, f.Place = append(lost, n.NodeID), finding.Place{File: n.MetadataLogDir}
		}
	}
	if all := len(knows.state.Voters); all-len(lost) > all/2 {
		return false
	}
	f = noLeader.At(f.Place, "no leader can be elected: the disk was replaced on %s", text.Nodes("controller", lost))
	if knows.logEnd.Offset > 0 {
		f = f.WithEvidence("a controller can vote only with the directory ID that is recorded in the metadata log")
		f.Fix = "If the original disks are permanently lost, recover the quorum. " + s.recovery(lost)
	} else {
		f.Message = "no leader can be elected: directory ID mismatch on " + text.Nodes("controller", lost)
		f = f.WithEvidence(fmt.Sprintf("the --initial-controllers list that was used to format %s has a "+
			"different directory ID for %s", knows.Title(), text.Nodes("controller", lost)))
		f.Fix = "No controller has run yet, so empty the controllers' log directories and format them all with the " +
			"same --initial-controllers list, including the directory IDs."
	}
	for _, n := range s.nodes {
		n.waits(f)
	}
	return true
}

// recovery returns the command that shows the way out when voters are lost for good, with all copies of the metadata that are left.
func (s *situation) recovery(lost []int32) string {
	copies, leader := "", lost[0] // a new machine may have its ID
	for _, n := range s.nodes {
		if n.log == nil || n.logEnd.Offset == 0 || slices.Contains(lost, n.NodeID) {
			continue
		}
		copies += " " + text.ShellQuote(n.MetadataLogDir)
		if n.IsController() && slices.Contains(lost, leader) {
			leader = n.NodeID
		}
	}
	return recoverWith(copies, lost, leader, true, true)
}

func (s *situation) missing(ids []int32) string {
	var up []int32
	for _, n := range s.nodes {
		if n.runs() && slices.Contains(ids, n.NodeID) {
			up = append(up, n.NodeID)
		}
	}
	if len(up) == 0 {
		return fmt.Sprintf("none of the voters %s is reachable or about to start", text.IDList(ids))
	}
	return fmt.Sprintf("an election needs %d of the voters %s, but only %s will start and no other voter is reachable",
		len(ids)/2+1, text.IDList(ids), text.Nodes("node", up))
}

// votersLine returns the setting that names the controllers among the nodes.
func (s *situation) votersLine() string {
	var voters []string
	for _, c := range s.nodes {
		for _, l := range c.Listeners {
			if c.IsController() && c.forControllers(l.Name) {
				voters = append(voters, fmt.Sprintf("%d@%s:%d", c.NodeID, l.Host, l.Port))
			}
		}
	}
	return "Set controller.quorum.voters=" + strings.Join(voters, ",") +
		" on every node. A static quorum does not get its voters from controller.quorum.bootstrap.servers."
}

func (s *situation) join() {
	for _, n := range s.nodes {
		if !n.runs() || s.state == nil || n == s.leader && !n.IsBroker() {
			continue
		}
		var err error
		if s.leader != nil {
			err = n.reaches(s.leader, false)
		}
		place := n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers")
		if err != nil {
			n.waits(because(apart, place, n.Title()+" will not join the cluster", err))
			continue
		}
		if !n.IsBroker() {
			continue
		}
		for _, other := range s.nodes { // each can lead one day, also one whose log ends too early now
			if err := n.reaches(other, false); err != nil && other != s.leader && other.votes(other) {
				s.find(because(apart, place, n.Title()+" will not join the cluster if "+other.Title()+" is elected leader", err))
			}
		}
		n.load()
	}
}

// Leaderless are the rules for controllers of which none ever leads: all nodes wait for them.
var Leaderless = []*finding.Rule{noVoters, noLeader}

var (
	otherLeader = finding.Register(finding.Rule{
		Slug: "quorum-state-contradicts", Severity: finding.Error,
		What: "A controller's quorum-state file disagrees with the other controllers about the leader of an epoch. " +
			"The file was deleted, edited or restored from an older copy.",
		Why: "The controller will exit as soon as it contacts the other controllers.",
		Fix: "Start the other controllers first and wait until they elect a leader. Then start the controller " +
			"that has the conflicting quorum-state file.",
	})
	noVoters = finding.Register(finding.Rule{
		Slug: "quorum-without-voters", Severity: finding.Error,
		What: "A static quorum has no voters, because controller.quorum.voters is not set. " +
			"controller.quorum.bootstrap.servers only lists addresses to contact; it does not define voters.",
		Why: "No leader will be elected and brokers will not open their ports, but Kafka will not log an error.",
		Fix: "Set controller.quorum.voters on every node.",
	})
	noLeader = finding.Register(finding.Rule{
		Slug: "no-leader", Severity: finding.Error,
		What: "The controllers that are being started cannot elect a leader.",
		Why:  "Without an active controller, brokers cannot start and cluster metadata cannot change.",
		Fix:  "Start a majority of the voters and make sure that they can connect to each other.",
	})
	apart = finding.Register(finding.Rule{
		Slug: "never-joins", Severity: finding.Error,
		What: "A node cannot connect to the active controller, or the controller rejects it because of its cluster " +
			"ID, security protocol, credentials or certificate.",
		Why: "The node will keep running but will never become ready.",
		Fix: "Make the node's cluster ID, controller addresses and security settings match those of the controllers.",
	})
)

// addresses returns where a node looks for the controllers; those of controller.quorum.bootstrap.servers have the ID -1.
func (n *node) addresses() []config.Voter {
	var all []config.Voter
	for _, server := range n.BootstrapServers {
		host, port, err := net.SplitHostPort(server)
		if number, bad := strconv.Atoi(port); err == nil && bad == nil {
			all = append(all, config.Voter{ID: -1, HostPort: config.HostPort{Host: host, Port: number}})
		}
	}
	return append(all, n.Voters...)
}

// listensAt reports whether the node is a controller that is reached at an address. Of two hosts with names it is not known whether they are one.
func (n *node) listensAt(a config.Voter) bool {
	return n.IsController() && slices.ContainsFunc(slices.Concat(n.Listeners, n.AdvertisedControllerListeners), func(e config.Endpoint) bool {
		return e.Port == a.Port && n.forControllers(e.Name) && !differentHosts(e.Host, a.Host) && (a.ID < 0 || a.ID == n.NodeID)
	})
}

func (n *node) forControllers(listener string) bool {
	return slices.ContainsFunc(n.ControllerListenerNames, func(name string) bool { return strings.EqualFold(name, listener) })
}

// differentHosts reports whether two hosts are certainly not one: both are given by an IP address.
func differentHosts(a, b string) bool {
	one, err := netip.ParseAddr(a)
	other, err2 := netip.ParseAddr(b)
	return err == nil && err2 == nil && one != other && !one.IsUnspecified() && !other.IsUnspecified()
}
