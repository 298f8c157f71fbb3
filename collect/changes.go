package collect

import (
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxLocalLag is the number of records by which a node's own metadata log may be behind the
// leader's and still stand in for it. An idle leader appends two records per second.
const maxLocalLag = 2

// readRecentChanges returns the recent changes in a cluster's metadata log. cluster.facts must
// be set. The fact is not collected if neither a local log nor the leader is available.
//
// A local log is preferred if it is up to date. It has more snapshots to start from than the
// leader serves, and it is available even if a change has locked kraftctl out.
func (c *collector) readRecentChanges(cluster *clusterInputs) Fact[*timeline.Recent] {
	local := cluster.facts.NodeWithNewestLog()
	leader := cluster.leaderRoute()
	canFetch := cluster.metadata.Known() && leader != nil

	if local != nil {
		end := local.MetadataLog.Value.State.Provenance
		isUpToDate := canFetch && end.Offset >= cluster.metadata.Value.Provenance.Offset-maxLocalLag
		if isUpToDate || !canFetch {
			return gather(func() (*timeline.Recent, error) { return timeline.ReadRecent(cluster.logs[local], end) })
		}
	}
	if !canFetch {
		return Fact[*timeline.Recent]{}
	}

	var recent *timeline.Recent
	err := c.connector.ReadClusterLog(leader.options, func(log *metalog.Log) (err error) {
		recent, err = timeline.ReadRecent(log, cluster.metadata.Value.Provenance)
		return err
	})
	if err != nil {
		return NotKnown[*timeline.Recent](queryErrorReason(err))
	}
	return Observe(recent)
}
