package quorum

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Change describes a change to the quorum that was made, or that a dry run would make.
type Change struct {
	Changed bool     `json:"changed"`
	Steps   []string `json:"actions"`        // the steps taken, in order
	Next    []string `json:"next,omitempty"` // the steps that remain for the operator
}

// retryInterval is the delay before a failed change is attempted again.
const retryInterval = 500 * time.Millisecond

// Join adds a controller to the voters, and does nothing if it is already a voter. It waits
// until the controller has caught up or ctx is done. If the voters include the same node with
// a replaced disk, that entry is removed first, provided that the others keep a majority.
// If dryRun is true, Join only reports the next step.
func Join(ctx context.Context, c *remote.Cluster, member Member, dryRun bool) (*Change, error) {
	return applySteps(ctx, c, dryRun, func(s *Status) (*step, error) {
		return planJoin(ctx, c, s, member)
	})
}

// planJoin returns the next step that makes member a voter, or nil if it already is one.
func planJoin(ctx context.Context, c *remote.Cluster, s *Status, member Member) (*step, error) {
	if !s.IsDynamic() {
		return nil, errStaticQuorum
	}
	if s.ClusterID != "" && s.ClusterID != member.ClusterID {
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
	if voter != nil && voter.IsCaughtUp() {
		return nil, fmt.Errorf(
			"another node is running as voter %d (directory ID %s); stop that node, or change this node's node.id",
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
		return removalStep(ctx, c, s, voter, ", which belongs to the replaced disk")
	}
	return &step{
		description: fmt.Sprintf("add voter %d with directory ID %s", member.ID, member.DirectoryID),
		apply:       func() error { return AddVoter(ctx, c, s.Answered, member) },
	}, nil
}

// Leave removes a voter, whether or not it is running, and does nothing if id is not a voter.
// It fails if the remaining voters would not have a majority. If dryRun is true, Leave only
// reports the step.
func Leave(ctx context.Context, c *remote.Cluster, id int32, dryRun bool) (*Change, error) {
	result, err := applySteps(ctx, c, dryRun, func(s *Status) (*step, error) {
		if !s.IsDynamic() {
			return nil, errStaticQuorum
		}
		voter := s.Voter(id)
		if voter == nil {
			return nil, nil
		}
		return removalStep(ctx, c, s, voter, "")
	})
	if err == nil && result.Changed {
		result.Next = append(result.Next,
			fmt.Sprintf("stop controller %d if it is running; it is now an observer", id),
			fmt.Sprintf(
				"controller %d stays registered with its current Kafka version, which can block a later "+
					"metadata.version upgrade. If it does, briefly run a controller with node.id=%[1]d, an empty "+
					"disk and the new Kafka version", id))
	}
	return result, err
}

var errStaticQuorum = fault.New(fault.Usage, "convert the quorum with 'kraftctl quorum make-dynamic'",
	"cannot change the voters of a static quorum (controller.quorum.voters)")

// removalStep returns the step that removes voter, with remark appended to its description.
// It fails if the remaining voters would not have a majority.
func removalStep(ctx context.Context, c *remote.Cluster, s *Status, voter *Replica, remark string) (*step, error) {
	remaining := Status{Voters: sliceutil.Reject(s.Voters, func(other Replica) bool { return other.ID == voter.ID })}
	switch {
	case len(remaining.Voters) == 0:
		return nil, fault.New(fault.Conflict, "add another voter first with 'kraftctl quorum join'",
			"cannot remove node %d because it is the only voter", voter.ID)
	case remaining.SpareVoters() < 0:
		return nil, fault.New(fault.Conflict,
			"start the voters that are down first; 'kraftctl quorum status' lists them",
			"cannot remove voter %d because too few of the remaining voters are caught up to form a majority", voter.ID)
	}

	return &step{
		description: fmt.Sprintf("remove voter %d with directory ID %s%s", voter.ID, voter.DirectoryID, remark),
		apply:       func() error { return RemoveVoter(ctx, c, s.Answered, voter.ID, voter.DirectoryID) },
	}, nil
}

// step is a single request that changes the quorum.
type step struct {
	description string
	apply       func() error
}

// planFunc returns the next step for a quorum, or nil if it is in the desired state.
type planFunc func(*Status) (*step, error)

// applySteps applies the steps from plan until none is left. It reads the status again after
// every step, because Kafka's response does not prove that a change took effect. Errors other
// than usage errors and conflicts are retried until ctx is done. The Change is never nil.
func applySteps(ctx context.Context, c *remote.Cluster, dryRun bool, plan planFunc) (*Change, error) {
	result := &Change{Steps: []string{}}
	if dryRun {
		next, err := nextStep(ctx, c, plan)
		if err == nil && next != nil {
			result.addStep(next)
		}
		return result, err
	}

	for {
		applied, err := applyNextStep(ctx, c, plan)
		if err == nil {
			if applied == nil {
				return result, nil
			}
			result.addStep(applied)
			continue
		}

		if kind := fault.KindOf(err); kind == fault.Usage || kind == fault.Conflict {
			return result, err
		}
		select {
		case <-ctx.Done():
			return result, fault.New(fault.Findings, "run the same command again to resume",
				"timed out before the quorum change was complete: %w", err)
		case <-time.After(retryInterval):
		}
	}
}

func (c *Change) addStep(s *step) {
	c.Changed = true
	c.Steps = append(c.Steps, s.description)
}

// applyNextStep applies the next step from plan and returns it, or nil if none is left.
func applyNextStep(ctx context.Context, c *remote.Cluster, plan planFunc) (*step, error) {
	next, err := nextStep(ctx, c, plan)
	if err != nil || next == nil {
		return nil, err
	}
	return next, next.apply()
}

// nextStep reads the current status of the quorum and passes it to plan.
func nextStep(ctx context.Context, c *remote.Cluster, plan planFunc) (*step, error) {
	status, err := Describe(ctx, c, c.Servers()...)
	if err != nil {
		return nil, err
	}
	return plan(status)
}

// AddVoter sends one AddRaftVoter request to server, which is the leader or a broker. Unlike
// [Join], it performs no checks and does not retry.
func AddVoter(ctx context.Context, c *remote.Cluster, server string, member Member) error {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.VoterID = member.ID
	if member.ClusterID != "" {
		req.ClusterID = &member.ClusterID
	}
	directoryID, err := clusterid.Parse(member.DirectoryID)
	if err != nil {
		return err
	}
	req.VoterDirectoryID = directoryID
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
func RemoveVoter(ctx context.Context, c *remote.Cluster, server string, id int32, directory string) error {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	directoryID, err := clusterid.Parse(directory)
	if err != nil {
		return err
	}
	req.VoterID = id
	req.VoterDirectoryID = directoryID

	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.ResponseError(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}
