package quorum

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

var errStaticQuorum = fault.New(fault.Usage, "run 'kraftctl quorum make-dynamic' on the same cluster first",
	"cannot change the voters of a static quorum (controller.quorum.voters)")

// Join adds a controller to the voters, and does nothing if it is already a voter. It waits
// until the controller has caught up or ctx is done. If the voters include the same node with
// a replaced disk, that entry is removed first, provided that the others keep a majority.
// If dryRun is true, Join only reports the next step.
func Join(ctx context.Context, c *kafka.Cluster, member Member, dryRun bool) (*Change, error) {
	plan := func(s *Status) (*step, error) { return planJoin(ctx, c, s, member) }
	if dryRun {
		return previewStep(ctx, c, plan)
	}
	return applySteps(ctx, c, plan)
}

// planJoin returns the next step that makes member a voter, or nil if it already is one.
func planJoin(ctx context.Context, c *kafka.Cluster, s *Status, member Member) (*step, error) {
	if !s.IsDynamic() {
		return nil, errStaticQuorum
	}
	if s.ClusterID != "" && !identity.SameCluster(s.ClusterID, member.ClusterID) {
		return nil, fault.New(fault.Conflict,
			"set controller.quorum.bootstrap.servers to the controllers of this node's cluster",
			"node %d is formatted for cluster %s, but the controllers belong to cluster %s",
			member.ID, member.ClusterID, s.ClusterID)
	}

	// A voter with the same node ID is either member itself, another running node, or the
	// entry for a disk that was replaced.
	voter := s.Voter(member.ID)
	if voter != nil && voter.DirectoryID == member.DirectoryID {
		return nil, nil
	}
	if member.Refusal != nil {
		return nil, member.Refusal
	}
	if voter != nil && voter.IsCaughtUp() {
		return nil, fmt.Errorf(
			"another node is running as voter %d (directory ID %s); keep this node stopped, or change its node.id",
			member.ID, voter.DirectoryID)
	}

	// The voters are not changed until member has caught up as an observer.
	observer := findReplica(s.Observers, member.ID, member.DirectoryID)
	if observer == nil {
		return nil, fmt.Errorf(
			"the quorum leader (node %d) has not heard from node %d (directory ID %s); check that the "+
				"node is running", s.LeaderID, member.ID, member.DirectoryID)
	}
	if !observer.IsCaughtUp() {
		return nil, fmt.Errorf("node %d is still %d records behind the leader", member.ID, observer.Lag)
	}

	if voter != nil {
		// The entry for the replaced disk must go first. The next step adds member.
		removal, err := planRemoval(ctx, c, s, voter)
		if err != nil {
			return nil, err
		}
		removal.description += ", which belongs to the replaced disk"
		return removal, nil
	}
	return &step{
		description: fmt.Sprintf("add voter %d with directory ID %s", member.ID, member.DirectoryID),
		apply:       func() error { return AddVoter(ctx, c, s.Answered, member) },
	}, nil
}

// Leave removes a voter, whether or not it is running, and does nothing if id is not a voter.
// It fails if the remaining voters would not have a majority, or if the voter would add itself
// again. local is the configuration of any node, or nil. If dryRun is true, Leave only reports
// the step.
func Leave(ctx context.Context, c *kafka.Cluster, id int32, local *config.Node, dryRun bool) (*Change, error) {
	run := applySteps
	if dryRun {
		run = previewStep
	}
	change, err := run(ctx, c, func(s *Status) (*step, error) { return planLeave(ctx, c, s, id, local) })
	if err == nil && change.Changed {
		change.Next = instructionsAfterLeave(id)
	}
	return change, err
}

// planLeave returns the step that removes voter id, or nil if there is no such voter.
func planLeave(ctx context.Context, c *kafka.Cluster, s *Status, id int32, local *config.Node) (*step, error) {
	if !s.IsDynamic() {
		return nil, errStaticQuorum
	}
	voter := s.Voter(id)
	if voter == nil {
		return nil, nil
	}

	removal, err := planRemoval(ctx, c, s, voter)
	if err != nil {
		return nil, err
	}
	if !voter.HasStopped() && joinsAutomatically(ctx, c, voter, local) {
		return nil, autoJoinError(s, voter)
	}
	return removal, nil
}

// joinsAutomatically reports whether a voter is known to have auto-join enabled. The running
// process decides, because the file may have been edited since it started.
func joinsAutomatically(ctx context.Context, c *kafka.Cluster, voter *Replica, local *config.Node) bool {
	// The voter may be unreachable from here, which must leave time for the change itself.
	const queryTimeout = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	for _, server := range voter.Servers() {
		if values, err := c.BrokerConfigs(ctx, server, []int32{voter.ID}, config.AutoJoinKey); err == nil {
			value := values[config.AutoJoinKey].Value // nil before Kafka 4.2
			return value != nil && strings.EqualFold(strings.TrimSpace(*value), "true")
		}
	}
	return local != nil && local.NodeID == voter.ID && local.Bool(config.AutoJoinKey)
}

// autoJoinError refuses to remove a running voter that has auto-join enabled. It would be a voter
// again within seconds (observed on 4.3.1), and stopping it then would leave a dead voter.
func autoJoinError(s *Status, voter *Replica) error {
	hint := fmt.Sprintf("stop controller %d, wait 5 seconds, and run this command again", voter.ID)
	if voter.IsCaughtUp() && s.SpareVoters() < 1 {
		hint = fmt.Sprintf("set %s=false on controller %d, restart it, and run this command again. The quorum has "+
			"no leader while that controller is stopped", config.AutoJoinKey, voter.ID)
	}
	return fault.New(fault.Conflict, hint,
		"cannot remove controller %d while it is running with %s=true, because it would become a voter again",
		voter.ID, config.AutoJoinKey)
}

// instructionsAfterLeave returns what the operator must do after voter id has been removed.
func instructionsAfterLeave(id int32) []string {
	return []string{
		fmt.Sprintf("stop controller %d if it is running; it is now an observer. If it runs with %s=true, it "+
			"becomes a voter again, so check 'kraftctl quorum status' first", id, config.AutoJoinKey),
		fmt.Sprintf(
			"controller %d stays registered with its current Kafka version, which can block a later "+
				"metadata.version upgrade. If it does, briefly run a controller with node.id=%[1]d, an empty "+
				"disk and the new Kafka version", id),
	}
}

// planRemoval returns the step that removes voter. It fails if the remaining voters would not
// have a majority.
func planRemoval(ctx context.Context, c *kafka.Cluster, s *Status, voter *Replica) (*step, error) {
	remaining := Status{Voters: sliceutil.Reject(s.Voters, func(other Replica) bool { return other.ID == voter.ID })}
	switch {
	case len(remaining.Voters) == 0:
		return nil, fault.New(fault.Conflict, "add another voter first with 'kraftctl quorum add-controller -c FILE'",
			"cannot remove node %d because it is the only voter", voter.ID)
	case remaining.SpareVoters() < 0:
		return nil, fault.New(fault.Conflict,
			"start the voters that are down first; 'kraftctl quorum status' on the same cluster lists them",
			"cannot remove voter %d because too few of the remaining voters are caught up to form a majority", voter.ID)
	}

	return &step{
		description: fmt.Sprintf("remove voter %d with directory ID %s", voter.ID, voter.DirectoryID),
		apply:       func() error { return RemoveVoter(ctx, c, s.Answered, voter.ID, voter.DirectoryID) },
	}, nil
}

// AddVoter sends one AddRaftVoter request to server, which is the leader or a broker. Unlike
// [Join], it performs no checks and does not retry.
func AddVoter(ctx context.Context, c *kafka.Cluster, server string, member Member) error {
	directoryID, err := clusterid.Parse(member.DirectoryID)
	if err != nil {
		return err
	}

	req := kmsg.NewPtrAddRaftVoterRequest()
	req.VoterID = member.ID
	req.VoterDirectoryID = directoryID
	if member.ClusterID != "" {
		req.ClusterID = &member.ClusterID
	}
	for _, endpoint := range member.Endpoints {
		req.Listeners = append(req.Listeners, kmsg.AddRaftVoterRequestListener{
			Name: endpoint.Name,
			Host: endpoint.Host,
			Port: uint16(endpoint.Port),
		})
	}

	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.ResponseError(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}

// RemoveVoter sends one RemoveRaftVoter request to server, which is the leader or a broker.
// Unlike [Leave], it does not check that a majority remains.
func RemoveVoter(ctx context.Context, c *kafka.Cluster, server string, id int32, directory string) error {
	directoryID, err := clusterid.Parse(directory)
	if err != nil {
		return err
	}

	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.VoterID = id
	req.VoterDirectoryID = directoryID

	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.ResponseError(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}
