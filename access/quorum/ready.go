package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// State is the readiness of a node in one of its roles.
type State string

// The possible results of [CheckListener].
const (
	Ready    State = "ready"
	NotReady State = "not ready"
	Unknown  State = "unknown" // the node responds, but its readiness could not be verified
)

// Check is the result of checking one role of a node.
type Check struct {
	Role   string `json:"role"` // "broker", "controller", or "node" if the role is unknown
	State  State  `json:"state"`
	Reason string `json:"reason"`         // what was observed
	Hint   string `json:"hint,omitempty"` // what the user can do next

	// HintFlag is the flag that Hint recommends; see [fault.Error].
	HintFlag string `json:"-"`

	// IsLate is true if the state is NotReady only because kraftctl ran out of time.
	IsLate bool `json:"-"`
	// IsSilent is true if the listener accepted the connection, but never responded.
	IsSilent bool `json:"-"`
	// LacksLeader is true if the state is NotReady only because the quorum leader did not answer a
	// request that the broker forwarded.
	LacksLeader bool `json:"-"`
	// ControllerResponds is true if a request failed after the node had answered as a controller.
	ControllerResponds bool `json:"-"`
	// BrokerResponds is true if the node has answered as a broker, whatever the state.
	BrokerResponds bool `json:"-"`
}

func newCheck(state State, format string, args ...any) Check {
	return Check{State: state, Reason: fmt.Sprintf(format, args...)}
}

// CheckListener checks whether the node self, which is the first server of c, is ready.
// role is "broker", "controller", or "" to detect it. If self.ID is negative, the node is
// identified by its address. A node that is down results in NotReady. An error means that
// waiting will not help.
func CheckListener(ctx context.Context, c *kafka.Cluster, role string, self Member) (Check, error) {
	check, err := checkRole(ctx, c, role, self)
	check.BrokerResponds = c.RoleOf(c.Servers()[0]) == kafka.Broker
	if err == nil || kafka.IsClientError(err) {
		return check, err
	}

	// Any other failure of a request, such as a refused connection, may go away.
	explained, ok := errors.AsType[*fault.Error](err)
	if !ok {
		return check, err
	}
	return Check{
		Role:   check.Role,
		State:  NotReady,
		Reason: err.Error(),
		Hint:   explained.Hint,
		IsLate: kafka.IsLate(err),

		HintFlag:           explained.HintFlag,
		IsSilent:           kafka.IsSilent(err),
		ControllerResponds: c.RoleOf(c.Servers()[0]) == kafka.Controller,
		BrokerResponds:     check.BrokerResponds,
	}, nil
}

// checkRole is like CheckListener, but returns every failed request as an error. The Role of
// the result is set even then.
func checkRole(ctx context.Context, c *kafka.Cluster, role string, self Member) (check Check, err error) {
	server := c.Servers()[0]
	if role == "" {
		role, err = detectRole(ctx, c, server)
		if err != nil {
			return Check{Role: "node"}, err
		}
	}

	switch role {
	case roleBroker:
		check, err = checkBroker(ctx, c, server, self)
	case roleController:
		check, err = checkController(ctx, c, server, self)
	}
	check.Role = role
	return check, err
}

// detectRole returns roleBroker or roleController, depending on the listener at server.
func detectRole(ctx context.Context, c *kafka.Cluster, server string) (string, error) {
	isBroker, err := c.IsBroker(ctx, server)
	if err != nil {
		return "", err
	}
	if isBroker {
		return roleBroker, nil
	}
	return roleController, nil
}

// checkBroker checks that a broker is unfenced and caught up. The broker's own list of
// unfenced brokers is not enough: a broker that is cut off from the leader lists itself forever.
func checkBroker(ctx context.Context, c *kafka.Cluster, server string, self Member) (Check, error) {
	cluster, err := c.DescribeCluster(ctx, server)
	if err != nil {
		return Check{}, err
	}
	if self.ID < 0 {
		self.ID = brokerIDAt(cluster.Brokers, server)
	}

	// The list has only the unfenced brokers.
	isUnfenced := func(id int32) bool {
		return slices.ContainsFunc(cluster.Brokers, func(broker kmsg.DescribeClusterResponseBroker) bool {
			return broker.NodeID == id
		})
	}
	if self.ID >= 0 && !isUnfenced(self.ID) {
		return newCheck(NotReady, "broker %d is fenced", self.ID), nil
	}
	if len(cluster.Brokers) == 0 {
		return newCheck(NotReady, "the broker is fenced"), nil
	}

	// The broker forwards this request to the leader.
	status, err := queryStatus(ctx, c, server)
	switch {
	case kafka.IsClientError(err):
		return newCheck(Unknown, "the broker responds, but its replication status could not be checked: %v", err), nil
	case kafka.IsLate(err):
		return Check{}, err
	case err != nil:
		check := newCheck(NotReady, "the broker responds, but no quorum leader responded through it")
		check.LacksLeader = true
		return check, nil //nolint:nilerr // the failure is the result of the check
	case self.ID < 0:
		return checkUnlistedBroker(ctx, c, server, possiblyFenced(status, isUnfenced)), nil
	}

	// A broker is an observer, unless it is also a controller.
	check := checkReplication(status, slices.Concat(status.Observers, status.Voters), self)
	return confirmProgress(ctx, c, status, check)
}

// possiblyFenced returns the nodes that replicate the metadata log and may be fenced brokers.
// The voters count only if one of them is known to be a broker too.
func possiblyFenced(status *Status, isUnfenced func(id int32) bool) []Replica {
	isListed := func(replica Replica) bool { return isUnfenced(replica.ID) }
	nodes := status.Observers
	if slices.ContainsFunc(status.Voters, isListed) {
		nodes = slices.Concat(nodes, status.Voters)
	}
	return sliceutil.Reject(nodes, isListed)
}

// checkUnlistedBroker checks a broker whose address no unfenced broker advertises. Either the
// broker has another name, such as localhost, or it is one of suspects and thus fenced.
func checkUnlistedBroker(ctx context.Context, c *kafka.Cluster, server string, suspects []Replica) Check {
	unidentified := newCheck(Unknown, "the broker responds and reaches the quorum leader, but its ID is "+
		"unknown because no broker advertises %s", server)
	if len(suspects) == 0 {
		return unidentified
	}

	// A broker describes only its own configuration, and rejects other IDs as invalid. It logs
	// each rejection, so only the suspects are tried.
	var ids, running []int32
	for _, suspect := range suspects {
		ids = append(ids, suspect.ID)
		if !suspect.HasStopped() {
			running = append(running, suspect.ID)
		}
	}
	configs, err := c.BrokerConfigs(ctx, server, ids, "node.id")
	switch id := configs["node.id"].Value; {
	case id != nil:
		return newCheck(NotReady, "broker %s is fenced", *id)
	case errors.Is(err, kafka.ErrOtherBroker) || len(running) == 0:
		return unidentified
	}

	check := newCheck(NotReady, "the broker may be fenced: no unfenced broker advertises %s, and the broker "+
		"could be %s", server, text.Nodes("node", running))
	check.Hint = "pass the broker's advertised address or its configuration file, or grant the DescribeConfigs " +
		"permission on the cluster; " + finding.FirstACLWarning
	return check
}

// unknownID is the ID of a node that is known only by its address.
const unknownID = -1

// brokerIDAt returns the ID of the broker that advertises server, or unknownID.
func brokerIDAt(brokers []kmsg.DescribeClusterResponseBroker, server string) int32 {
	for _, broker := range brokers {
		if kafka.Server(broker.Host, broker.Port) == server {
			return broker.NodeID
		}
	}
	return unknownID
}

// voterIDAt returns the ID of the voter that has server as an endpoint, or unknownID. If
// several voters have that endpoint, it returns the last.
func voterIDAt(voters []Replica, server string) int32 {
	for _, voter := range slices.Backward(voters) {
		if slices.Contains(voter.Servers(), server) {
			return voter.ID
		}
	}
	return unknownID
}

// checkController checks that a controller is a voter and caught up with a leader that serves
// requests. Only the leader knows that, so it is queried even if server is a follower.
func checkController(ctx context.Context, c *kafka.Cluster, server string, self Member) (Check, error) {
	status, err := queryStatus(ctx, c, server)
	_, isFollower := errors.AsType[*notLeaderError](err)
	if isFollower {
		status, err = Describe(ctx, c, c.Servers()...)
	}
	if err != nil {
		return Check{}, err
	}

	if !isFollower {
		self.ID = status.LeaderID
	}
	if self.ID < 0 {
		self.ID = voterIDAt(status.Voters, server)
	}
	if self.ID < 0 {
		return newCheck(Unknown,
			"the controller responds, but its ID is unknown because no voter has the endpoint %s", server), nil
	}

	isVoter := findReplica(status.Voters, self.ID, self.DirectoryID) != nil
	isObserver := findReplica(status.Observers, self.ID, self.DirectoryID) != nil
	if isObserver && !isVoter {
		return newCheck(NotReady,
			"controller %d is an observer; run 'kraftctl quorum add-controller -c FILE' on its host to make it a voter",
			self.ID), nil
	}

	return confirmProgress(ctx, c, status, checkReplication(status, status.Voters, self))
}

// confirmProgress returns check, unless it is Ready although the quorum is not known to work.
func confirmProgress(ctx context.Context, c *kafka.Cluster, status *Status, check Check) (Check, error) {
	if check.State != Ready {
		return check, nil
	}
	if progress := WatchProgress(ctx, c, status); !progress.Works() {
		return newCheck(NotReady, "%s", progress.Reason), progress.Err
	}
	return check, nil
}

// checkReplication checks that self is among replicas and is caught up with the leader.
func checkReplication(status *Status, replicas []Replica, self Member) Check {
	replica := findReplica(replicas, self.ID, self.DirectoryID)
	leaderID := status.LeaderID
	switch {
	case leaderID < 0:
		return newCheck(NotReady, "the controllers have no leader")
	case status.HighWatermark < 0:
		return newCheck(NotReady,
			"the quorum leader (node %d) has not been acknowledged by a majority of the voters yet", leaderID)
	case replica == nil:
		return newCheck(NotReady, "the quorum leader (node %d) has not heard from node %d", leaderID, self.ID)
	case replica.CaughtUpAgo < 0 && !replica.IsCaughtUp():
		return newCheck(NotReady, "node %d has not caught up with the quorum leader (node %d) yet", self.ID, leaderID)
	case !replica.IsCaughtUp():
		return newCheck(NotReady, "node %d is %s behind and last caught up %s ago",
			self.ID, text.Count(replica.Lag, "record"), replica.timeBehind())
	case replica.ID == leaderID:
		return newCheck(Ready, "node %d is the quorum leader", self.ID)
	}
	return newCheck(Ready, "node %d is caught up with the quorum leader (node %d)", self.ID, leaderID)
}
