package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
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

	// IsLate is true if the state is NotReady only because kraftctl ran out of time.
	IsLate bool `json:"-"`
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
		check, err = Check{State: NotReady, Reason: err.Error(), Hint: known.Hint, IsLate: remote.IsLate(err)}, nil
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
		return Check{State: Unclear, Reason: "the broker responds, but its replication status could not be checked: " + err.Error()}, nil
	}
	if remote.IsLate(err) {
		return Check{}, err
	}
	if err != nil {
		return Check{State: NotReady, Reason: "the broker responds, but no quorum leader responded through it"}, nil //nolint:nilerr // it is the answer
	}
	if self.ID < 0 {
		return Check{State: Unclear, Reason: "the broker responds and reaches the quorum leader, but its ID is " +
			"unknown because no broker advertises " + server}, nil
	}
	check := follows(status, slices.Concat(status.Observers, status.Voters), self)
	if check.State == Ready && !live {
		return Check{State: NotReady, Reason: fmt.Sprintf("broker %d is fenced", self.ID)}, nil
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
		return Check{State: Unclear, Reason: "the controller responds, but its ID is unknown because no voter " +
			"has the endpoint " + server}, nil
	}
	if find(status.Voters, self.ID, self.DirectoryID) == nil && find(status.Observers, self.ID, self.DirectoryID) != nil {
		return Check{State: NotReady, Reason: fmt.Sprintf(
			"controller %d is an observer; run 'kraftctl quorum join' to make it a voter", self.ID)}, nil
	}
	check := follows(status, status.Voters, self)
	if check.State == Ready {
		if serves, err := Serves(ctx, c, status); err != nil || !serves {
			return Check{State: NotReady, Reason: fmt.Sprintf(
				"the quorum leader (node %d) is still loading metadata, so brokers cannot register yet",
				status.LeaderID)}, err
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
		return Check{State: NotReady, Reason: fmt.Sprintf(
			"the quorum leader (node %d) has not been acknowledged by a majority of the voters yet", status.LeaderID)}
	case row == nil:
		return Check{State: NotReady, Reason: fmt.Sprintf("the quorum leader (node %d) has not heard from node %d",
			status.LeaderID, self.ID)}
	case row.CaughtUpAgo < 0:
		return Check{State: NotReady, Reason: fmt.Sprintf(
			"node %d has not caught up with the quorum leader (node %d) yet", self.ID, status.LeaderID)}
	case !row.Follows():
		return Check{State: NotReady, Reason: fmt.Sprintf("node %d is %s behind and last caught up %s ago",
			self.ID, text.Count(row.Lag, "record"),
			(time.Duration(row.CaughtUpAgo) * time.Millisecond).Round(time.Second))}
	case row.ID == status.LeaderID:
		return Check{State: Ready, Reason: fmt.Sprintf("node %d is the quorum leader", self.ID)}
	}
	return Check{State: Ready, Reason: fmt.Sprintf("node %d is caught up with the quorum leader (node %d)",
		self.ID, status.LeaderID)}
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
	// Place is the file or address that a Finding is about.
	Place = finding.Place
)

var (
	otherDisk = finding.Register(finding.Rule{
		Slug: "voter-other-disk", Severity: finding.Warning,
		What: "In a dynamic quorum, a controller is running with a different directory ID than the one that the " +
			"quorum has recorded for that voter. This happens when the controller's disk is replaced or " +
			"reformatted.",
		Why: "The controller replicates the metadata log but cannot vote, so the quorum tolerates fewer failures.",
		Fix: "Run 'kraftctl quorum join' on the controller.",
	})
	neverVotes = finding.Register(finding.Rule{
		Slug: "controller-never-votes", Severity: finding.Warning,
		What: "In a dynamic quorum, a controller is running but has not been added as a voter. It only replicates " +
			"the metadata log, as an observer.",
		Why: "An observer adds no fault tolerance. If the quorum has a single voter and its disk is lost, no " +
			"leader can be elected.",
		Fix: "Run 'kraftctl quorum join' on the controller, or stop the controller if it is not needed.",
	})
	lagging = finding.Register(finding.Rule{
		Slug: "voter-behind", Severity: finding.Warning,
		What: "A controller that is a voter has fallen behind the quorum leader in replicating the metadata log, " +
			"or has not contacted the current leader at all.",
		Why: "A lagging voter cannot take over as leader and does not count toward the majority that commits " +
			"metadata records.",
		Fix: "If the controller is down, start it. If it is running, look for connection or disk errors in its " +
			"server log.",
	})
	loading = finding.Register(finding.Rule{
		Slug: "leader-loading", Severity: finding.Warning,
		What: "A controller has been elected quorum leader, but is still loading the metadata log and does not " +
			"serve requests yet.",
		Why: "Brokers cannot register and metadata cannot change until loading finishes. Loading a million " +
			"partitions takes about a minute.",
		Fix: "Wait for the leader to finish loading, and do not stop any other node in the meantime.",
	})
	noSpare = finding.Register(finding.Rule{
		Slug: "no-spare-voter", Severity: finding.Warning,
		What: "So many voters are down or lagging that the remaining voters are only just a majority of the " +
			"controller quorum, for example 2 of 3.",
		Why: "If one more voter fails, the quorum will lose its majority and become unavailable.",
		Fix: "Start the voters that are down, or replace them with 'kraftctl quorum join'.",
	})
	unreachable = finding.Register(finding.Rule{
		Slug: "controller-unreachable", Severity: finding.Warning,
		What: "kraftctl cannot connect to a controller at the address that the other nodes use for that " +
			"controller.",
		Why: "Other nodes use the same address, so they cannot reach the controller either.",
		Fix: "If the controller is down, start it. Otherwise, make sure that its controller listener uses the " +
			"reported host and port.",
	})
	// SecondCluster is the rule for controllers that belong to, or would form, another cluster.
	SecondCluster = finding.Register(finding.Rule{
		Slug: "second-cluster", Severity: finding.Warning,
		What: "One of the cluster's controller addresses leads to a controller that belongs to a separate quorum " +
			"with its own leader.",
		Why: "Nodes that bootstrap from that address will join the wrong cluster or fail to join.",
		Fix: "Correct the controller addresses in the configuration files.",
	})
)

// Rules are the rules of [Assess].
var Rules = []*finding.Rule{otherDisk, neverVotes, lagging, loading, noSpare, unreachable, SecondCluster}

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
