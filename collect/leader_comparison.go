// This file compares metadata logs with the log of the active controller. That fetches the
// leader's whole log, so it is done only if the voters of a static quorum have changed.

package collect

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// LeaderComparison states whether the log of a quorum leader contains the history of another node.
type LeaderComparison struct {
	Leader quorum.Status `json:"leader"`
	copies.Inclusion
}

// SplitBrain compares the logs of two leaders of one cluster. Leader has at least as many
// voters as Rival.
type SplitBrain struct {
	LeaderComparison
	Rival quorum.Status `json:"rival"`
}

// RecordedVoters returns the voters in the node's quorum-state file, in ascending order.
func (n *Node) RecordedVoters() []int32 {
	if !n.MetadataLog.Known() || n.MetadataLog.Value.QuorumState == nil {
		return nil
	}
	return slices.Sorted(slices.Values(n.MetadataLog.Value.QuorumState.Voters))
}

// HasChangedVoters reports whether the node belongs to a static quorum, and has last run with
// other voters than those in controller.quorum.voters.
func (n *Node) HasChangedVoters() bool {
	recorded := n.RecordedVoters()
	configured := n.Settings().VoterIDs()
	if len(recorded) == 0 || len(configured) == 0 {
		return false
	}
	isDynamic := len(n.MetadataLog.Value.State.Voters) > 0 && n.Settings().Release >= release.V3_9
	return !isDynamic && !slices.Equal(recorded, configured)
}

// CompareWithLeader sets [Node.LeaderComparison] for the configured nodes whose voters have
// changed. It does nothing unless c.LiveMetadata is known.
func (c *Cluster) CompareWithLeader(connector Connector) {
	for _, node := range c.Nodes {
		node.LeaderComparison = Fact[LeaderComparison]{}
		if c.LiveMetadata.Known() && node.Config.Known() && node.HasChangedVoters() {
			node.LeaderComparison = compareNodeWithLeader(connector, node)
		}
	}
}

// compareNodeWithLeader compares a node's metadata log with that of the leader that the node's
// configuration leads to.
func compareNodeWithLeader(connector Connector, node *Node) Fact[LeaderComparison] {
	options := quorum.ControllerOptions(node.Settings())
	status := describeQuorum(connector, options)
	if !status.Known() {
		return NotKnown[LeaderComparison](status.Reason)
	}

	return gather(func() (LeaderComparison, error) {
		log, err := openMetadataLog(node)
		if err != nil {
			return LeaderComparison{}, err
		}
		return compareWithLeader(connector, options, status.Value, log)
	})
}

// errLeaderChanged is returned if a log was fetched from another leader than was expected.
var errLeaderChanged = errors.New("the quorum leader changed while its metadata log was being fetched")

// compareWithLeader compares log with the log of the leader that has reported status.
func compareWithLeader(
	connector Connector, options remote.Options, status *quorum.Status, log *metalog.Log,
) (LeaderComparison, error) {
	comparison := LeaderComparison{Leader: *status}
	err := connector.ReadClusterLog(onlyAt(options, status), func(leaderLog *metalog.Log) error {
		both, err := copies.Read([]*metalog.Log{leaderLog, log})
		if err != nil {
			return err
		}
		leader, other := both[0], both[1]
		if leader.NodeID != status.LeaderID {
			return errLeaderChanged
		}
		comparison.Inclusion, err = copies.CompareWithLeader(leader, other)
		return err
	})
	return comparison, err
}

// onlyAt returns options that reach only the server that has reported status. The other
// servers may belong to a second quorum.
func onlyAt(options remote.Options, status *quorum.Status) remote.Options {
	options.Servers = []string{status.Answered}
	return options
}

// compareLeaders compares the logs of two leaders. The fact is not collected unless the probes
// have found a second leader.
func (c *clusterInputs) compareLeaders(connector Connector) Fact[SplitBrain] {
	route := c.leaderRoute()
	if route == nil {
		return Fact[SplitBrain]{}
	}
	leader := route.Status.Value
	rival := route.Probes.Rival(leader)
	if rival == nil {
		return Fact[SplitBrain]{}
	}
	if len(rival.Voters) > len(leader.Voters) {
		leader, rival = rival, leader
	}

	return gather(func() (SplitBrain, error) {
		split := SplitBrain{Rival: *rival}
		err := connector.ReadClusterLog(onlyAt(route.options, rival), func(rivalLog *metalog.Log) (err error) {
			if state, err := rivalLog.Quorum(); err != nil || state.LeaderID != rival.LeaderID {
				return errLeaderChanged
			}
			split.LeaderComparison, err = compareWithLeader(connector, route.options, leader, rivalLog)
			return err
		})
		return split, err
	})
}
