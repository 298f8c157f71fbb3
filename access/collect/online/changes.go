package online

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxLocalLag is the number of records by which a node's own metadata log may be behind the
// leader's and still stand in for it. An idle leader appends two records per second.
const maxLocalLag = 2

// readRecentChanges returns the recent changes in a cluster's metadata log. cluster.Facts must
// be set. The fact is not collected if neither a local log nor the leader is available.
//
// A local log is preferred if it is up to date. It has more snapshots to start from than the
// leader serves, and it is available even if a change has locked kraftctl out.
func (q *Querier) readRecentChanges(cluster *Cluster) facts.Fact[*timeline.Recent] {
	local := cluster.Facts.NodeWithNewestLog()
	leader := cluster.LeaderRoute()
	canFetch := cluster.Metadata.Known() && cluster.View == nil && leader != nil

	if local != nil {
		state := local.MetadataLog.Value.State.Image
		isUpToDate := canFetch && state.Provenance.Offset >= cluster.Metadata.Value.Provenance.Offset-maxLocalLag
		if isUpToDate || !canFetch {
			log := cluster.Logs[local]
			return facts.Gather(func() (*timeline.Recent, error) { return readLocalChanges(log, state) })
		}
	}
	if !canFetch {
		return facts.Fact[*timeline.Recent]{}
	}

	return fetchRecentChanges(q.Connector, leader.Options, cluster.Metadata.Value.Image)
}

// ReadChangesBeforeStart sets [facts.ClusterRuntime.Recent] if one of the nodes may have missed an unclean
// election. Call it after [QueryOtherControllers]. logs has each node's log.
func ReadChangesBeforeStart(c *facts.Cluster, connector Connector, logs map[*facts.Node]*metalog.Log) {
	state := c.NewestMetadata()
	if state == nil || !hasReplicaOutsideISR(c, state) {
		return
	}

	// The log of a stopped broker ends before the election.
	node, isConfigured := sliceutil.Find(c.Nodes, func(n *facts.Node) bool {
		return n.Config.Known() && n.Config.Value.Refusal == nil
	})
	if c.LiveMetadata.Known() && isConfigured {
		controllers := quorum.ControllerOptions(node.Settings())
		c.Recent = fetchRecentChanges(connector, controllers, c.LiveMetadata.Value.Image)
		queryEpochEnds(c, connector, controllers)
	} else if local := c.NodeWithNewestLog(); logs[local] != nil {
		c.Recent = facts.Gather(func() (*timeline.Recent, error) {
			return readLocalChanges(logs[local], local.MetadataLog.Value.State.Image)
		})
	}
}

// hasReplicaOutsideISR reports whether one of the nodes has such a replica in state. An unclean election
// leaves only the new leader in the ISR, and a broker must run to rejoin it.
func hasReplicaOutsideISR(c *facts.Cluster, state *image.Image) bool {
	isGiven := map[int32]bool{}
	for _, n := range c.Nodes {
		isGiven[n.Settings().NodeID] = true
	}
	for _, partition := range state.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			if isGiven[id] && !slices.Contains(partition.ISR, id) {
				return true
			}
		}
	}
	return false
}

// readLocalChanges returns the recent changes in a node's log. state is the metadata at its end.
func readLocalChanges(log *metalog.Log, state *image.Image) (*timeline.Recent, error) {
	recent, err := timeline.ReadRecent(log, state.Provenance)
	if err == nil && recent.MayLackElections(state) {
		recent, err = timeline.ReadRecentFrom(log, state.Provenance, 0)
	}
	if err != nil {
		return nil, err
	}
	_ = recent.AddOlderShutdowns(log, state) // after an error, a shutdown is reported without its time
	return recent, nil
}

// fetchRecentChanges returns the recent changes in the leader's log, which ends with state.
//
// A leader serves only its oldest and its newest snapshot, so a replay from an earlier state downloads
// the whole log. The records of the last [timeline.FaultPeriod] are therefore read without that state
// first, and are enough unless they leave a doubt, or a broker has been down for longer.
func fetchRecentChanges(connector Connector, leader kafka.Options, state *image.Image) facts.Fact[*timeline.Recent] {
	end := state.Provenance
	var recent *timeline.Recent
	read := func(log *metalog.Log) (err error) {
		recent, err = timeline.ReadRecent(log, end)
		return err
	}

	since := end.Timestamp - timeline.FaultPeriod.Milliseconds()
	if err := connector.ReadClusterLogSince(leader, since, read); err != nil {
		return facts.NotKnown[*timeline.Recent](QueryErrorReason(err))
	}
	doubt := recent.Doubt
	if recent.MayLackElections(state) {
		doubt = cmp.Or(doubt, "an offline replica may have records that an unclean election has dropped")
		read = func(log *metalog.Log) (err error) {
			recent, err = timeline.ReadRecentFrom(log, end, 0)
			return err
		}
	}
	if doubt == "" {
		return facts.Observe(recent)
	}

	if err := connector.ReadClusterLog(leader, read); err != nil {
		reason := QueryErrorReason(err)
		reason.Message = doubt + ", but the older metadata that would show it could not be fetched: " + reason.Message
		return facts.NotKnown[*timeline.Recent](reason)
	}
	return facts.Observe(recent)
}
