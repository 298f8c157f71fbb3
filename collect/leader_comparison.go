// This file compares metadata logs with the log of the active controller. That fetches the
// leader's whole log, so it is omitted if the live metadata already shows a common history.

package collect

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// LeaderComparison states whether the log of a quorum leader contains the history of another node.
type LeaderComparison struct {
	Leader quorum.Status `json:"leader"`
	copies.Inclusion

	// wrongVoters is set if the leader's log contradicts the voters in the node's snapshot.
	wrongVoters *metalog.SnapshotFault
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
			node.LeaderComparison = compareNodeWithLeader(connector, quorum.ControllerOptions(node.Settings()), node)
		}
	}
}

// compareNodeWithLeader compares a node's metadata log with that of the leader that options lead to.
func compareNodeWithLeader(connector Connector, options remote.Options, node *Node) Fact[LeaderComparison] {
	status := describeQuorum(connector, options)
	if !status.Known() {
		return NotKnown[LeaderComparison](status.Reason)
	}

	return gather(func() (LeaderComparison, error) {
		log, err := openMetadataLog(node)
		if err != nil {
			return LeaderComparison{}, err
		}
		return compareOneWithLeader(connector, options, status.Value, log)
	})
}

// compareOtherLogsWithLeader sets [Node.LeaderComparison] for the nodes that have none yet, and
// whose history the leader may lack. options lead to the leader, and logs has each node's log.
func (c *Cluster) compareOtherLogsWithLeader(connector Connector, options remote.Options, logs map[*Node]*metalog.Log) {
	nodes := sliceutil.Filter(c.Nodes, func(node *Node) bool {
		isCompared := node.LeaderComparison.Known() || node.LeaderComparison.Reason.Cause != NotCollected
		return !isCompared && logs[node] != nil && node.mayHaveOtherHistory(connector, options, c.LiveMetadata.Value)
	})
	if len(nodes) == 0 {
		return
	}

	status := describeQuorum(connector, options)
	comparisons := NotKnown[[]LeaderComparison](status.Reason)
	if status.Known() {
		// Another cluster is expected to have another history, and has a finding of its own.
		id := status.Value.ClusterID
		nodes = sliceutil.Filter(nodes, func(node *Node) bool { return id == "" || node.ClusterID() == id })
		comparisons = gather(func() ([]LeaderComparison, error) {
			nodeLogs := sliceutil.Map(nodes, func(node *Node) *metalog.Log { return logs[node] })
			return CompareLogsWithLeader(connector, options, status.Value, nodeLogs...)
		})
	}
	for i, node := range nodes {
		node.LeaderComparison = NotKnown[LeaderComparison](comparisons.Reason)
		if comparisons.Known() {
			node.LeaderComparison = Observe(comparisons.Value[i])
			node.MetadataLog.Value.addSnapshotFault(comparisons.Value[i].wrongVoters)
		}
	}
}

// mayHaveOtherHistory reports whether the leader, whose metadata is live, may lack the history of
// the node, or contradict its snapshot. Topic IDs are random, so a leader that has all of the node's
// topics has the same origin.
func (n *Node) mayHaveOtherHistory(connector Connector, options remote.Options, live *Metadata) bool {
	if !n.MetadataLog.Known() || n.MetadataLog.Value.EndOffset == 0 {
		return false
	}
	log := n.MetadataLog.Value
	hasOtherVoters := log.snapshot.Offset > 0 && !slices.Equal(log.State.voterKeys(), live.voterKeys())
	missedRecovery := timeline.IsRecoveryBetween(log.EndEpoch, live.Provenance.Epoch)
	if hasOtherVoters || missedRecovery || log.SnapshotFault.Is(metalog.OtherHistory) {
		return true
	}
	if n.Ready {
		return false
	}

	hasTopics := log.State.Topics.Partitions() > 0
	if !hasTopics || len(log.State.TopicsMissingFrom(live)) > 0 {
		return true
	}
	return log.snapshot.Offset > 0 && probeSnapshot(connector, options, log.snapshot).Value.MayDiverge()
}

// errLeaderChanged is returned if a log was fetched from another leader than was expected.
var errLeaderChanged = errors.New("the quorum leader changed while its metadata log was being fetched")

// CompareLogsWithLeader compares logs with the log of the leader that has reported status, which it
// fetches once. The results are in the order of logs.
func CompareLogsWithLeader(
	connector Connector, options remote.Options, status *quorum.Status, logs ...*metalog.Log,
) (comparisons []LeaderComparison, err error) {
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
			comparisons = append(comparisons, LeaderComparison{
				Leader:      *status,
				Inclusion:   inclusion,
				wrongVoters: copies.CompareVoters(other, []*copies.Copy{leader}),
			})
		}
		return nil
	})
	return comparisons, err
}

// compareOneWithLeader is [CompareLogsWithLeader] for a single log.
func compareOneWithLeader(
	connector Connector, options remote.Options, status *quorum.Status, log *metalog.Log,
) (LeaderComparison, error) {
	comparisons, err := CompareLogsWithLeader(connector, options, status, log)
	if err != nil {
		return LeaderComparison{}, err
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
			split.LeaderComparison, err = compareOneWithLeader(connector, route.options, leader, rivalLog)
			return err
		})
		return split, err
	})
}
