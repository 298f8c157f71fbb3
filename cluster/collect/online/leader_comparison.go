// This file compares metadata logs with the log of the active controller. That fetches the
// leader's whole log, so it is omitted if the live metadata already shows a common history.

package online

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/collect/ondisk"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareWithLeader sets [facts.Node.LeaderComparison] for the configured nodes whose voters have
// changed, or whose log is unidentified. It does nothing unless c.LiveMetadata is known.
func CompareWithLeader(c *facts.Cluster, connector Connector) {
	for _, node := range c.Nodes {
		node.LeaderComparison = facts.Fact[facts.LeaderComparison]{}
		if c.LiveMetadata.Known() && node.Config.Known() && (node.HasChangedVoters() || node.HasUnidentifiedLog()) {
			node.LeaderComparison = compareNodeWithLeader(connector, quorum.ControllerOptions(node.Settings()), node)
		}
	}
}

// compareNodeWithLeader compares a node's metadata log with that of the leader that options lead to.
func compareNodeWithLeader(
	connector Connector,
	options remote.Options,
	node *facts.Node,
) facts.Fact[facts.LeaderComparison] {
	status := describeQuorum(connector, options)
	if !status.Known() {
		return facts.NotKnown[facts.LeaderComparison](status.Reason)
	}

	return facts.Gather(func() (facts.LeaderComparison, error) {
		log, err := ondisk.OpenMetadataLog(node)
		if err != nil {
			return facts.LeaderComparison{}, err
		}
		return compareOneWithLeader(connector, options, status.Value, log)
	})
}

// compareOtherLogsWithLeader sets [facts.Node.LeaderComparison] for the nodes that have none yet, and
// whose history the leader may lack. options lead to the leader, and logs has each node's log.
func compareOtherLogsWithLeader(
	c *facts.Cluster,
	connector Connector,
	options remote.Options,
	logs map[*facts.Node]*metalog.Log,
) {
	nodes := sliceutil.Filter(c.Nodes, func(node *facts.Node) bool {
		isCompared := node.LeaderComparison.WasRequested()
		return !isCompared && logs[node] != nil && mayHaveOtherHistory(node, connector, options, c.LiveMetadata.Value)
	})
	if len(nodes) == 0 {
		return
	}

	status := describeQuorum(connector, options)
	comparisons := facts.NotKnown[[]facts.LeaderComparison](status.Reason)
	if status.Known() {
		// Another cluster is expected to have another history, and has a finding of its own.
		id := status.Value.ClusterID
		nodes = sliceutil.Filter(nodes, func(node *facts.Node) bool {
			return id == "" || identity.SameCluster(node.ClusterID(), id)
		})
		comparisons = facts.Gather(func() ([]facts.LeaderComparison, error) {
			nodeLogs := sliceutil.Map(nodes, func(node *facts.Node) *metalog.Log { return logs[node] })
			return CompareLogsWithLeader(connector, options, status.Value, nodeLogs...)
		})
	}
	for i, node := range nodes {
		node.LeaderComparison = facts.NotKnown[facts.LeaderComparison](comparisons.Reason)
		if comparisons.Known() {
			node.LeaderComparison = facts.Observe(comparisons.Value[i])
			ondisk.AddSnapshotFault(node.MetadataLog.Value, comparisons.Value[i].WrongVoters)
		}
	}
}

// mayHaveOtherHistory reports whether the leader, whose metadata is live, may lack the history of
// the node, or contradict its snapshot. Topic IDs are random, so a leader that has all of the node's
// topics has the same origin. A damaged log may hide some topics.
func mayHaveOtherHistory(n *facts.Node, connector Connector, options remote.Options, live *facts.Metadata) bool {
	if !n.HasMetadataRecords() {
		return false
	}
	log := n.MetadataLog.Value
	hasOtherVoters := log.NewestSnapshot.Offset > 0 && !slices.Equal(log.State.VoterKeys(), live.VoterKeys())
	missedRecovery := timeline.IsRecoveryBetween(log.EndEpoch, live.Provenance.Epoch)
	if hasOtherVoters || missedRecovery || log.SnapshotFault.Is(metalog.OtherHistory) || log.NeedsOtherCopy() {
		return true
	}
	if n.Ready {
		return false
	}

	hasTopics := log.State.Topics.Partitions() > 0
	if !hasTopics || len(log.State.TopicsMissingFrom(live)) > 0 {
		return true
	}
	return log.NewestSnapshot.Offset > 0 && probeSnapshot(connector, options, log.NewestSnapshot).Value.MayDiverge()
}

// errLeaderChanged is returned if a log was fetched from another leader than was expected.
var errLeaderChanged = errors.New("the quorum leader changed while its metadata log was being fetched")

// CompareLogsWithLeader compares logs with the log of the leader that has reported status, which it
// fetches once. The results are in the order of logs.
func CompareLogsWithLeader(
	connector Connector, options remote.Options, status *quorum.Status, logs ...*metalog.Log,
) (comparisons []facts.LeaderComparison, err error) {
	err = connector.ReadClusterLog(onlyAt(options, status), func(leaderLog *metalog.Log) error {
		all, err := copies.Read(append([]*metalog.Log{leaderLog}, logs...))
		if err != nil {
			return err
		}
		leader := all[0]
		if leader.NodeID != status.LeaderID {
			return errLeaderChanged
		}
		for _, other := range all[1:] {
			inclusion, err := copies.CompareWithLeader(leader, other)
			if err != nil {
				return err
			}
			comparisons = append(comparisons, facts.LeaderComparison{
				Leader:      *status,
				Inclusion:   inclusion,
				WrongVoters: copies.CompareVoters(other, []*copies.Copy{leader}),
			})
		}
		return nil
	})
	return comparisons, err
}

// compareOneWithLeader is [CompareLogsWithLeader] for a single log.
func compareOneWithLeader(
	connector Connector, options remote.Options, status *quorum.Status, log *metalog.Log,
) (facts.LeaderComparison, error) {
	comparisons, err := CompareLogsWithLeader(connector, options, status, log)
	if err != nil {
		return facts.LeaderComparison{}, err
	}
	return comparisons[0], nil
}

// onlyAt returns options that reach only the server that has reported status. The other
// servers may belong to a second quorum.
func onlyAt(options remote.Options, status *quorum.Status) remote.Options {
	options.Servers = []string{status.Answered}
	return options
}

// compareLeaders compares the logs of two leaders. The fact is not collected unless the probes
// have found a second leader.
func (c *Cluster) compareLeaders(connector Connector) facts.Fact[facts.SplitBrain] {
	route := c.LeaderRoute()
	if route == nil {
		return facts.Fact[facts.SplitBrain]{}
	}
	leader := route.Status.Value
	rival := route.Probes.Rival(leader)
	if rival == nil {
		return facts.Fact[facts.SplitBrain]{}
	}
	if len(rival.Voters) > len(leader.Voters) {
		leader, rival = rival, leader
	}

	return facts.Gather(func() (facts.SplitBrain, error) {
		split := facts.SplitBrain{Rival: *rival}
		err := connector.ReadClusterLog(onlyAt(route.Options, rival), func(rivalLog *metalog.Log) (err error) {
			if state, err := rivalLog.Quorum(); err != nil || state.LeaderID != rival.LeaderID {
				return errLeaderChanged
			}
			split.LeaderComparison, err = compareOneWithLeader(connector, route.Options, leader, rivalLog)
			return err
		})
		return split, err
	})
}
