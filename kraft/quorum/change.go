package quorum

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Change is what was done to the voters, or would be.
type Change struct {
	Changed bool     `json:"changed"`
	Steps   []string `json:"actions"`        // what was done, or would be, in order
	Next    []string `json:"next,omitempty"` // the steps that are left to a person
}

const pause = 500 * time.Millisecond

// Join makes a controller a voter, and does nothing where it is one. It waits until the node has caught up, as long as ctx lasts. An entry of
// the same node with a disk that is gone is removed right before, and only while the other voters have a majority. dry says what would be
// done now.
func Join(ctx context.Context, c *remote.Cluster, m Member, dry bool) (*Change, error) {
	return change(ctx, c, dry, func(s *Status) (*step, error) {
		entry := s.Voter(m.ID)
		follower := find(s.Observers, m.ID, m.DirectoryID)
		switch {
		case !s.Dynamic():
			return nil, errFixed
		case s.ClusterID != "" && s.ClusterID != m.ClusterID:
			return nil, fault.New(fault.Conflict, "set controller.quorum.bootstrap.servers to the controllers of "+
				"this node's cluster",
				"node %d is formatted for cluster %s, but the controllers belong to cluster %s",
				m.ID, m.ClusterID, s.ClusterID)
		case entry != nil && entry.DirectoryID == m.DirectoryID:
			return nil, nil
		case entry != nil && entry.Follows():
			return nil, fmt.Errorf(
				"another node is running as voter %d (directory ID %s); stop that node, or change this node's node.id",
				m.ID, entry.DirectoryID)
		case follower == nil:
			return nil, fmt.Errorf(
				"the quorum leader (node %d) has not heard from node %d (directory ID %s); check that the "+
					"node is running", s.LeaderID, m.ID, m.DirectoryID)
		case !follower.Follows():
			return nil, fmt.Errorf("node %d is still %d records behind the leader", m.ID, follower.Lag)
		case entry != nil:
			return s.remove(ctx, c, entry, ", which belongs to the replaced disk")
		}
		return &step{
			fmt.Sprintf("add voter %d with directory ID %s",
				m.ID, m.DirectoryID), func() error { return AddVoter(ctx, c, s.Answered, m) },
		}, nil
	})
}

// Leave removes a voter, whether it runs or not, and does nothing where there is none with this ID. It refuses when the others would have no
// majority. dry says what would be done now.
func Leave(ctx context.Context, c *remote.Cluster, id int32, dry bool) (*Change, error) {
	done, err := change(ctx, c, dry, func(s *Status) (*step, error) {
		entry := s.Voter(id)
		if !s.Dynamic() {
			return nil, errFixed
		}
		if entry == nil {
			return nil, nil
		}
		return s.remove(ctx, c, entry, "")
	})
	if err == nil && done.Changed {
		done.Next = append(done.Next, fmt.Sprintf("stop controller %d if it is running; it is now an observer", id),
			fmt.Sprintf(
				"controller %d stays registered with its current Kafka version, which can block a later "+
					"metadata.version upgrade. If it does, briefly run a controller with node.id=%[1]d, an empty "+
					"disk and the new Kafka version", id))
	}
	return done, err
}

var errFixed = fault.New(fault.Usage, "convert the quorum with 'kraftctl quorum make-dynamic'",
	"cannot change the voters of a static quorum (controller.quorum.voters)")

// remove returns the step that removes a voter, with a remark on its disk. It refuses if the others have no majority among themselves.
func (s *Status) remove(ctx context.Context, c *remote.Cluster, voter *Replica, remark string) (*step, error) {
	rest := Status{Voters: slices.DeleteFunc(slices.Clone(s.Voters), func(other Replica) bool { return other.ID == voter.ID })}
	switch {
	case len(rest.Voters) == 0:
		return nil, fault.New(fault.Conflict, "add another voter first with 'kraftctl quorum join'",
			"cannot remove node %d because it is the only voter", voter.ID)
	case rest.Spare() < 0:
		return nil, fault.New(fault.Conflict,
			"start the voters that are down first; 'kraftctl quorum status' lists them",
			"cannot remove voter %d because too few of the remaining voters are caught up to form a majority", voter.ID)
	}
	return &step{
		fmt.Sprintf("remove voter %d with directory ID %s%s", voter.ID, voter.DirectoryID, remark),
		func() error { return RemoveVoter(ctx, c, s.Answered, voter.ID, voter.DirectoryID) },
	}, nil
}

type step struct {
	what string
	do   func() error
}

// change asks for the status and does what decide says next, until that is nothing. What Kafka answers is never proof of what it did: the
// status is.
func change(ctx context.Context, c *remote.Cluster, dry bool, decide func(*Status) (*step, error)) (*Change, error) {
	done := &Change{Steps: []string{}}
	for {
		status, err := Describe(ctx, c, c.Servers()...)
		var next *step
		if err == nil {
			next, err = decide(status)
		}
		if err == nil && next == nil {
			return done, nil
		}
		if err == nil && !dry {
			err = next.do()
		}
		if err == nil {
			done.Changed, done.Steps = true, append(done.Steps, next.what)
			if dry {
				return done, nil
			}
			continue
		}
		if kind := fault.KindOf(err); kind == fault.Usage || kind == fault.Conflict || dry {
			return done, err
		}
		select {
		case <-ctx.Done():
			return done, fault.New(fault.Findings, "run the same command again to resume", "timed out before the "+
				"quorum change was complete: %w", err)
		case <-time.After(pause):
		}
	}
}

// AddVoter asks the leader, by way of a server, to add a voter.
func AddVoter(ctx context.Context, c *remote.Cluster, server string, m Member) error {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.VoterID = m.ID
	if m.ClusterID != "" {
		req.ClusterID = &m.ClusterID
	}
	disk, err := clusterid.Parse(m.DirectoryID)
	if err != nil {
		return err
	}
	req.VoterDirectoryID = disk
	for _, e := range m.Endpoints {
		req.Listeners = append(req.Listeners, kmsg.AddRaftVoterRequestListener{Name: e.Name, Host: e.Host, Port: uint16(e.Port)})
	}
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.Refused(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}

// RemoveVoter asks the leader, by way of a server, to remove a voter.
func RemoveVoter(ctx context.Context, c *remote.Cluster, server string, id int32, directory string) error {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	disk, err := clusterid.Parse(directory)
	if err != nil {
		return err
	}
	req.VoterID, req.VoterDirectoryID = id, disk
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.Refused(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}

const votersKey = "controller.quorum.voters"

// MakeDynamic makes a static quorum dynamic, and does nothing where it is. The controllers go on with their old configurations; which of them to
// change is in Next.
func MakeDynamic(ctx context.Context, c *remote.Cluster, dry bool) (*Change, error) {
	var last *Status
	done, err := change(ctx, c, dry, func(s *Status) (*step, error) {
		if last = s; s.Dynamic() {
			return nil, nil
		}
		for i := range s.Voters {
			if err := s.Voters[i].keepsVoters(ctx, c); err != nil {
				return nil, err
			}
		}
		return &step{
			"upgrade kraft.version to 1, which stores the voters in the metadata log",
			func() error { return upgradeFeature(ctx, c, s.Answered) },
		}, nil
	})
	if err == nil {
		done.Next = last.outdated(ctx, c)
	}
	return done, err
}

// keepsVoters makes sure that a voter runs, and can keep the voters in the metadata log. Kafka 3.9 and 4.0 say so, too, and then do nothing.
func (r *Replica) keepsVoters(ctx context.Context, c *remote.Cluster) error {
	if !r.Follows() {
		return fmt.Errorf("voter %d is not caught up with the leader; check that it is running", r.ID)
	}
	servers := r.Servers()
	if len(servers) == 0 {
		return fault.New(fault.Usage, "specify the address of a controller",
			"the cluster does not report an endpoint for controller %d", r.ID)
	}
	versions, err := c.Versions(ctx, servers[0])
	if err != nil {
		return err
	}
	for _, feature := range versions.SupportedFeatures {
		if _, old := release.V4_0.MetadataVersionAt(feature.MaxVersion); feature.Name == release.MetadataVersionFeature && old {
			return fault.New(fault.Usage, "upgrade all controllers to Kafka 4.1 or later first",
				"controller %d runs Kafka 4.0 or older, which cannot convert a static quorum to a dynamic quorum", r.ID)
		}
	}
	return nil
}

func upgradeFeature(ctx context.Context, c *remote.Cluster, server string) error {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: release.KRaftVersionFeature, MaxVersionLevel: 1, UpgradeType: 1}}
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return err
	}
	return c.Refused(server, "Alter", resp.ErrorCode, resp.ErrorMessage)
}

// outdated returns the steps for the nodes whose configurations still name the voters: the controllers, the leader last, then the brokers, of which
// only brokers know.
func (s *Status) outdated(ctx context.Context, c *remote.Cluster) (steps []string) {
	check := func(id int32, servers ...string) {
		for _, server := range servers {
			if configs, err := c.BrokerConfigs(ctx, server, []int32{id}, votersKey); err != nil || configs[votersKey].InFile {
				steps = append(steps, fmt.Sprintf(
					"restart node %d with controller.quorum.bootstrap.servers=%s instead of %s, and wait "+
						"until it is ready",
					id, s.BootstrapServers(), votersKey))
			}
		}
	}
	for _, voter := range s.Voters {
		if voter.ID != s.LeaderID {
			check(voter.ID, voter.Servers()...)
		}
	}
	if leader := s.Voter(s.LeaderID); leader != nil {
		check(leader.ID, leader.Servers()...)
	}
	for _, b := range s.others(ctx, c, true) {
		check(b.NodeID, remote.Server(b.Host, b.Port))
	}
	return steps
}
