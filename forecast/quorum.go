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
		return fmt.Errorf("%s does not listen where %s looks for it", server.Title(), n.File)
	case inLog && electing:
		if at, ok := n.recorded(server.NodeID); ok && !server.listensAt(at) {
			return fault.New(fault.Usage, oldAddresses, "%s does not listen at %s, where the metadata log has it", server.Title(), at.HostPort)
		}
	}
	if why := server.refusal(n, state); why != "" {
		return fmt.Errorf("%s refuses it: %s", server.Title(), why)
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
				n.ends(otherLeader.At(finding.Place{File: n.log.Path("quorum-state")}, "%s does not know what %s remembers: that node %d led epoch %d",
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
		f := preflight.VotersChanged.At(n.Place("controller.quorum.voters"), "the voters are %s, and by the quorum-state of %s they were %s", text.IDs(ids), n.Title(), text.IDs(known))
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
			f.Why = fmt.Sprintf("%s still says to the others that node %d leads. Where they do not know that node they stop: Unknown leader endpoints.", n.Title(), n.quorum.LeaderID)
			f.Fix = "Start the controllers first, and the other nodes when kraftctl ready says that a controller leads."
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
				refusal = cmp.Or(refusal, fmt.Errorf("%s: %w", n.Title(), err))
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

// because returns a finding whose message ends with err. The error's hint, if it has one, becomes the fix.
func because(rule *finding.Rule, place finding.Place, prefix string, err error) finding.Finding {
	f := rule.At(place, "%s%v", prefix, err)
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
			f := noVoters.At(place, "nobody can lead: neither the configuration nor the metadata log names a voter")
			f.Key, f.Fix = "controller.quorum.voters", s.votersLine()
			n.waits(f)
		case refusal != nil:
			n.waits(because(noLeader, place, "", refusal))
		default:
			n.waits(noLeader.At(place, "%s", s.missing(ids)))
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
	if f = noLeader.At(f.Place, "%s voted with another disk than this one, which is lost, and nobody can lead any more", text.Nodes("controller", lost)); knows.logEnd.Offset > 0 {
		f.Fix = s.recovery(lost)
	} else {
		f.Message = "nobody can lead: " + text.Nodes("controller", lost) + " has another directory ID than --initial-controllers gave it on " + knows.Title()
		f.Fix = "No controller has run yet: empty their log directories, and format all with the same --initial-controllers, directory IDs included."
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
		return fmt.Sprintf("none of the voters %s starts here or answers", text.IDs(ids))
	}
	return fmt.Sprintf("of the voters %s only %s starts here, none of the others answers, and a leader needs %d", text.IDs(ids), text.IDs(up), len(ids)/2+1)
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
		" in every configuration: a static quorum does not take its voters from controller.quorum.bootstrap.servers."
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
			n.waits(because(apart, place, n.Title()+" never joins the cluster: ", err))
			continue
		}
		if !n.IsBroker() {
			continue
		}
		for _, other := range s.nodes { // each can lead one day, also one whose log ends too early now
			if err := n.reaches(other, false); err != nil && other != s.leader && other.votes(other) {
				s.find(apart.At(place, "%s cannot join the cluster when %s leads, which is a matter of chance: %v", n.Title(), other.Title(), err))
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
		What: "The quorum-state of a controller does not agree with those of the others about who led an epoch: it is lost, or was edited or put back.",
		Why:  "The controller stops when it hears from the others.",
		Fix:  "Start it again when the other controllers have a leader: their next epoch settles it.",
	})
	noVoters = finding.Register(finding.Rule{
		Slug: "quorum-without-voters", Severity: finding.Error,
		What: "A static quorum has no voters: the configuration names only controller.quorum.bootstrap.servers, which say where to ask, not who votes.",
		Why:  "No controller ever leads, no broker opens its port, and no log has an error.",
		Fix:  "Set controller.quorum.voters again, in every configuration.",
	})
	noLeader = finding.Register(finding.Rule{
		Slug: "no-leader", Severity: finding.Error,
		What: "The controllers that start cannot elect a leader.",
		Why:  "No broker can start, and nothing in the cluster can change.",
		Fix:  "Start more than half of the voters, and let them reach each other.",
	})
	apart = finding.Register(finding.Rule{
		Slug: "never-joins", Severity: finding.Error,
		What: "A node cannot reach the leader of the controllers, or is not let in.",
		Why:  "It runs, and never gets ready.",
		Fix:  "Correct the address or the login.",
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
