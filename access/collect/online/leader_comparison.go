// This file compares metadata logs with the log of the active controller. That fetches the
// leader's whole log, so [compareHistories] decides which nodes need it.

package online

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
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
	options kafka.Options,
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

// compareSuspects sets [facts.Node.LeaderComparison] for some nodes of c, and fetches the leader's log once.
// options lead to the leader, and logs has each node's log.
func compareSuspects(
	c *facts.Cluster,
	connector Connector,
	options kafka.Options,
	nodes []*facts.Node,
	logs map[*facts.Node]*metalog.Log,
) {
	if len(nodes) == 0 {
		return
	}
	status := describeQuorum(connector, options)

	// Another cluster is expected to have another history. Its ID leads to a finding of its own.
	isForeign := func(n *facts.Node) bool { return isOfOtherCluster(n, status.Value) }
	if slices.ContainsFunc(nodes, isForeign) && !c.ReportedClusterIDs.Known() && c.LeaderQuery() == nil {
		leader := facts.ReportedClusterID{Server: status.Value.Answered, ClusterID: status.Value.ClusterID}
		c.ReportedClusterIDs = facts.Observe([]facts.ReportedClusterID{leader})
	}
	nodes = sliceutil.Reject(nodes, isForeign)

	comparisons := facts.NotKnown[[]facts.LeaderComparison](status.Reason)
	if status.Known() && len(nodes) > 0 {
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

// isOfOtherCluster reports whether the node's disks have another cluster ID than the leader that has
// reported status, which may be nil. Old versions of Kafka report no ID.
func isOfOtherCluster(n *facts.Node, status *quorum.Status) bool {
	return status != nil && identity.ClustersDiffer(n.ClusterID(), status.ClusterID)
}

// errLeaderChanged is returned if a log was fetched from another leader than was expected.
var errLeaderChanged = errors.New("the quorum leader changed while its metadata log was being fetched")

// CompareLogsWithLeader compares logs with the log of the leader that has reported status, which it
// fetches once. The results are in the order of logs.
func CompareLogsWithLeader(
	connector Connector, options kafka.Options, status *quorum.Status, logs ...*metalog.Log,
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
	connector Connector, options kafka.Options, status *quorum.Status, log *metalog.Log,
) (facts.LeaderComparison, error) {
	comparisons, err := CompareLogsWithLeader(connector, options, status, log)
	if err != nil {
		return facts.LeaderComparison{}, err
	}
	return comparisons[0], nil
}

// onlyAt returns options that reach only the server that has reported status. The other
// servers may belong to a second quorum.
func onlyAt(options kafka.Options, status *quorum.Status) kafka.Options {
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
