package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// State is whether a node serves a role.
type State string

const (
	Ready    State = "ready"
	NotReady State = "not ready"
	Unclear  State = "unclear" // the node answers, but that not all could be seen that makes it ready
)

// Check is the answer for one role of a node.
type Check struct {
	Role   string `json:"role"`
	State  State  `json:"state"`
	Reason string `json:"reason"`         // says what was seen, or what is missing
	Hint   string `json:"hint,omitempty"` // says what to do next; it may be empty
}

// CheckListener checks the role that the first server of c is for; "" finds out which that is. The error is one that waiting does not cure.
func CheckListener(ctx context.Context, c *remote.Cluster, role string, self Member) (Check, error) {
	server := c.Servers()[0]
	var err error
	if role == "" {
		var broker bool
		if broker, err = c.IsBroker(ctx, server); err == nil {
			role = map[bool]string{true: "broker", false: "controller"}[broker]
		}
	}
	var check Check
	switch role {
	case "broker":
		check, err = checkBroker(ctx, c, server, self)
	case "controller":
		check, err = checkController(ctx, c, server, self)
	}
	if known, ok := errors.AsType[*fault.Error](err); ok && !remote.IsClientError(err) {
		check, err = Check{State: NotReady, Reason: err.Error(), Hint: known.Hint}, nil
	}
	check.Role = cmp.Or(role, "node")
	return check, err
}

// checkBroker asks a broker for the live brokers and, through it, the leader for what it has heard from this broker. Its own list is
// true only as long as it follows the leader: one that is cut off takes itself for live forever.
func checkBroker(ctx context.Context, c *remote.Cluster, server string, self Member) (Check, error) {
	cluster, err := c.DescribeCluster(ctx, server)
	if err != nil {
		return Check{}, err
	}
	live := false
	for _, broker := range cluster.Brokers {
		if self.ID < 0 && remote.Server(broker.Host, broker.Port) == server {
			self.ID = broker.NodeID
		}
		live = live || broker.NodeID == self.ID
	}
	status, err := ask(ctx, c, server)
	if remote.IsClientError(err) {
		return Check{State: Unclear, Reason: "it answers; whether it follows the controllers cannot be seen: " + err.Error()}, nil
	}
	if err != nil {
		return Check{State: NotReady, Reason: "it answers, but no leader of the controllers does"}, nil //nolint:nilerr // it is the answer
	}
	if self.ID < 0 {
		return Check{State: Unclear, Reason: "it answers and reaches the leader; which broker it is cannot be seen, because none is advertised as " + server}, nil
	}
	check := follows(status, slices.Concat(status.Observers, status.Voters), self)
	if check.State == Ready && !live {
		return Check{State: NotReady, Reason: fmt.Sprintf("broker %d is fenced: the cluster does not count it among the live brokers", self.ID)}, nil
	}
	return check, nil
}

// checkController looks for the controller at the leader, wherever that is: what a follower says of itself is worth nothing.
func checkController(ctx context.Context, c *remote.Cluster, server string, self Member) (Check, error) {
	status, err := ask(ctx, c, server)
	if _, led := errors.AsType[*notLeaderError](err); led {
		status, err = Describe(ctx, c, c.Servers()...)
	} else if err == nil {
		self.ID = status.LeaderID
	}
	if err != nil {
		return Check{}, err
	}
	if self.ID < 0 {
		for _, voter := range status.Voters {
			if slices.ContainsFunc(voter.Endpoints, func(e string) bool { return strings.HasSuffix(e, "://"+server) }) {
				self.ID = voter.ID
			}
		}
	}
	if self.ID < 0 {
		return Check{State: Unclear, Reason: "it answers; which controller it is cannot be seen, because no voter is known as " + server}, nil
	}
	if find(status.Voters, self.ID, self.DirectoryID) == nil && find(status.Observers, self.ID, self.DirectoryID) != nil {
		return Check{State: NotReady, Reason: fmt.Sprintf("controller %d follows the leader, but is no voter: kraftctl quorum join makes it one", self.ID)}, nil
	}
	check := follows(status, status.Voters, self)
	if check.State == Ready {
		if serves, err := Serves(ctx, c, status); err != nil || !serves {
			return Check{State: NotReady, Reason: fmt.Sprintf("the leader, %d, still loads the metadata: no broker can register yet", status.LeaderID)}, err
		}
	}
	return check, nil
}

func follows(status *Status, replicas []Replica, self Member) Check {
	row := find(replicas, self.ID, self.DirectoryID)
	switch {
	case status.LeaderID < 0:
		return Check{State: NotReady, Reason: "the controllers have no leader"}
	case status.HighWatermark < 0:
		return Check{State: NotReady, Reason: fmt.Sprintf("the leader, %d, has no majority behind it yet", status.LeaderID)}
	case row == nil:
		return Check{State: NotReady, Reason: fmt.Sprintf("the leader, %d, has not heard from node %d", status.LeaderID, self.ID)}
	case row.CaughtUpAgo < 0:
		return Check{State: NotReady, Reason: fmt.Sprintf("node %d has not caught up with the leader, %d, yet", self.ID, status.LeaderID)}
	case !row.Follows():
		return Check{State: NotReady, Reason: fmt.Sprintf("node %d is %s behind, for %s", self.ID, text.Count(row.Lag, "record"),
			(time.Duration(row.CaughtUpAgo) * time.Millisecond).Round(time.Second))}
	case row.ID == status.LeaderID:
		return Check{State: Ready, Reason: fmt.Sprintf("node %d leads", self.ID)}
	}
	return Check{State: Ready, Reason: fmt.Sprintf("node %d follows the leader, %d", self.ID, status.LeaderID)}
}

// An active controller writes a record every 500 ms (metadata.max.idle.interval.ms), so that its high watermark moves within idle.
const idle, glance = 700 * time.Millisecond, 50 * time.Millisecond

// Serves reports whether the leader does its work. After an election it first replays the whole log, which takes a minute with a million
// partitions, and refuses the requests of brokers and administrators meanwhile. s is what this leader answered a moment ago.
//
// One whose high watermark moves does. Else a heartbeat for a broker that nobody has shows it: the answer is certain, but leaves a line in the
// leader's log. Where the login lacks the permission for it, the leader counts as loading. A broker that answered for the leader cannot be
// asked: that counts as serving.
func Serves(ctx context.Context, c *remote.Cluster, s *Status) (bool, error) {
	if takes, err := c.Takes(ctx, s.Answered, kmsg.BrokerHeartbeat); err != nil || !takes {
		return true, err
	}
	for range idle / glance {
		time.Sleep(glance)
		now, err := ask(ctx, c, s.Answered)
		if err != nil || now.HighWatermark != s.HighWatermark {
			return err == nil, err
		}
	}
	heartbeat := kmsg.NewPtrBrokerHeartbeatRequest()
	heartbeat.BrokerID, heartbeat.BrokerEpoch = math.MaxInt32, -1
	answer, err := heartbeat.RequestWith(ctx, c.At(s.Answered))
	if err != nil {
		return false, err
	}
	refused := kerr.ErrorForCode(answer.ErrorCode)
	return !errors.Is(refused, kerr.NotController) && !errors.Is(refused, kerr.ClusterAuthorizationFailed), nil
}

type (
	// Finding is for users of the library, who cannot name an internal type.
	Finding = finding.Finding
	// Skipped is what was not checked.
	Skipped = finding.Skipped
)

var (
	otherDisk = finding.Register(finding.Rule{
		Slug: "voter-other-disk", Severity: finding.Warning,
		What: "A controller runs with another disk than the one that is a voter.",
		Why:  "It follows the leader, but does not vote. One more failure can stop the cluster.",
		Fix:  "Run kraftctl quorum join on the node.",
	})
	neverVotes = finding.Register(finding.Rule{
		Slug: "controller-never-votes", Severity: finding.Warning,
		What: "A controller follows the leader of a dynamic quorum, and is no voter.",
		Why:  "It does not help when a voter fails. Where a single controller votes and its disk is lost, nobody can lead any more.",
		Fix:  "Run kraftctl quorum join on the node, or stop it if it is not needed.",
	})
	lagging = finding.Register(finding.Rule{
		Slug: "voter-behind", Severity: finding.Warning,
		What: "A voter is behind the leader, or has not been in contact with it.",
		Why:  "It cannot take over, and does not count towards the majority that commits records.",
		Fix:  "Start the node, or read its log.",
	})
	loading = finding.Register(finding.Rule{
		Slug: "leader-loading", Severity: finding.Warning,
		What: "The leader of the controllers is elected, and still loads the metadata.",
		Why:  "Until it has done so, no broker can register and nothing can be changed. With a million partitions that takes a minute.",
		Fix:  "Wait, and stop no other node meanwhile.",
	})
	noSpare = finding.Register(finding.Rule{
		Slug: "no-spare-voter", Severity: finding.Warning,
		What: "Just as many voters follow the leader as are needed for a majority.",
		Why:  "The cluster stops when one more voter fails.",
		Fix:  "Start the voters that are down, or replace them: kraftctl quorum join.",
	})
	unreachable = finding.Register(finding.Rule{
		Slug: "controller-unreachable", Severity: finding.Warning,
		What: "A controller does not answer at the address that the cluster knows.",
		Why:  "Other nodes use the same address, and cannot reach it either.",
		Fix:  "Start the controller, or correct its address.",
	})
	secondCluster = finding.Register(finding.Rule{
		Slug: "second-cluster", Severity: finding.Warning,
		What: "A controller at one of the addresses belongs to another cluster.",
		Why:  "Nodes that begin there join the wrong cluster, or none.",
		Fix:  "Correct the addresses of the controllers in the configurations.",
	})
)

// Rules are the rules of [Findings].
var Rules = []*finding.Rule{otherDisk, neverVotes, lagging, loading, noSpare, unreachable, secondCluster}

// Findings returns what is wrong with the controllers: as their leader sees them, and by what answers at the voters' endpoints and at the servers
// of c. Where a voter follows the leader, an endpoint that does not answer matters only to another node: inside says that c connects as
// one does. Elsewhere the endpoint may have no meaning, or want another login. It is then skipped.
func Findings(ctx context.Context, c *remote.Cluster, s *Status, inside bool) (findings []Finding, skipped []Skipped) {
	findings, skipped = []Finding{}, []Skipped{}
	add := func(rule *finding.Rule, format string, args ...any) *finding.Finding {
		findings = append(findings, rule.At(finding.Place{File: remote.Scheme + c.Servers()[0]}, format, args...))
		return &findings[len(findings)-1]
	}
	for i := range s.Voters {
		voter := &s.Voters[i]
		switch other := s.Follower(voter.ID); {
		case voter.Follows():
		case other != nil && other.DirectoryID != "":
			add(otherDisk, "node %d runs with the disk %s, but %s votes: run 'kraftctl quorum join' there", voter.ID, other.DirectoryID, voter.DirectoryID).NodeID = &voter.ID
		case voter.CaughtUpAgo < 0:
			add(lagging, "voter %d has not been in contact with this leader", voter.ID).NodeID = &voter.ID
		default:
			add(lagging, "voter %d is %d records behind, for %s", voter.ID, voter.Lag, (time.Duration(voter.CaughtUpAgo) * time.Millisecond).Round(time.Second)).NodeID = &voter.ID
		}
	}
	if s.Dynamic() {
		for _, node := range s.others(ctx, c, false) {
			if find(s.Observers, node.NodeID, "") != nil {
				add(neverVotes, "controller %d follows the leader, and does not vote: run 'kraftctl quorum join' there", node.NodeID).NodeID = &node.NodeID
			}
		}
	}
	if len(s.Voters) > 2 && s.Spare() <= 0 {
		add(noSpare, "the cluster stops when one more voter fails")
	}
	serves := make(chan bool, 1)
	go func() {
		is, err := Serves(ctx, c, s)
		serves <- is || err != nil // who does not answer any more is another matter
	}()
	elsewhere := map[string][]string{} // by what is wrong with them from here
	for _, p := range s.probe(ctx, c) {
		switch {
		case p.problem == "":
		case p.rule != nil && (inside || p.certain):
			add(p.rule, "%s", p.problem)
		default:
			reason := strings.TrimPrefix(p.problem, p.server)
			elsewhere[reason] = append(elsewhere[reason], p.server)
		}
	}
	if !<-serves {
		add(loading, "node %d leads, and still loads the metadata: no broker can register yet", s.LeaderID).NodeID = &s.LeaderID
	}
	for _, reason := range slices.Sorted(maps.Keys(elsewhere)) {
		servers := elsewhere[reason]
		skipped = append(skipped, finding.Skipped{What: "the controllers at " + text.Some(servers), Because: servers[0] + reason})
	}
	return findings, skipped
}

// others returns the brokers, or the controllers, that do not vote. Only a server of their kind knows them: nil when another one has answered.
func (s *Status) others(ctx context.Context, c *remote.Cluster, brokers bool) []kmsg.DescribeClusterResponseBroker {
	if broker, err := c.IsBroker(ctx, s.Answered); err != nil || broker != brokers {
		return nil
	}
	cluster, err := c.DescribeCluster(ctx, s.Answered)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(cluster.Brokers, func(node kmsg.DescribeClusterResponseBroker) bool { return s.Voter(node.NodeID) != nil })
}

// probed is what is wrong at a server, if anything. It is certain when it does not depend on where one asks. Without a rule it is not known.
type probed struct {
	rule            *finding.Rule
	server, problem string
	certain         bool
}

// mostProbed is at how many endpoints to ask: a server can name any number.
const mostProbed = 100

func (s *Status) probe(ctx context.Context, c *remote.Cluster) []probed {
	late := map[string]bool{}
	for i := range s.Voters {
		for _, server := range s.Voters[i].servers() {
			late[server] = !s.Voters[i].Follows()
		}
	}
	servers := slices.Sorted(maps.Keys(late))
	for _, server := range c.Servers() {
		if _, known := late[server]; !known {
			servers = append(servers, server)
		}
	}
	servers = servers[:min(len(servers), mostProbed)]
	found := make([]probed, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			p := &found[i]
			p.server = server
			if _, err := c.Versions(ctx, server); remote.IsLate(err) || remote.IsLocal(err) {
				p.problem = strings.TrimPrefix(err.Error(), server)
			} else if err != nil {
				p.rule, p.problem, p.certain = unreachable, err.Error(), late[server]
			} else if other, err := ask(ctx, c, server); err == nil && other.Voter(s.LeaderID) == nil {
				id := clusterOf(ctx, c, server)
				p.rule, p.problem = secondCluster, fmt.Sprintf("%s belongs to a second cluster, which node %d leads", server, other.LeaderID)
				p.certain = id != "" && id == s.ClusterID
			}
		})
	}
	all.Wait()
	return found
}
