package collect

import (
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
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
func (q *querier) readRecentChanges(cluster *clusterInputs) Fact[*timeline.Recent] {
	local := cluster.facts.NodeWithNewestLog()
	leader := cluster.leaderRoute()
	canFetch := cluster.metadata.Known() && cluster.view == nil && leader != nil

	if local != nil {
		end := local.MetadataLog.Value.State.Provenance
		isUpToDate := canFetch && end.Offset >= cluster.metadata.Value.Provenance.Offset-maxLocalLag
		if isUpToDate || !canFetch {
			return gather(func() (*timeline.Recent, error) { return readLocalRecent(cluster.logs[local], local) })
		}
	}
	if !canFetch {
		return Fact[*timeline.Recent]{}
	}

	var recent *timeline.Recent
	err := q.connector.ReadClusterLog(leader.options, func(log *metalog.Log) (err error) {
		recent, err = timeline.ReadRecent(log.SkipNoOps(metalog.Whole()), cluster.metadata.Value.Provenance)
		return err
	})
	if err != nil {
		return NotKnown[*timeline.Recent](queryErrorReason(err))
	}
	return Observe(recent)
}

// readLocalRecent returns the recent events in the metadata log of a node.
func readLocalRecent(log *metalog.Log, node *Node) (recent *timeline.Recent, err error) {
	log = log.SkipNoOps(metalog.Whole())
	state := node.MetadataLog.Value.State.Image

	recent = node.MetadataLog.Value.recent
	if recent == nil {
		if recent, err = timeline.ReadRecent(log, state.Provenance); err != nil {
			return nil, err
		}
	}
	_ = recent.AddOlderShutdowns(log, state) // after an error, a shutdown is reported without its time
	return recent, nil
}

// A changeFinder finds the recent changes while the metadata logs of one cluster are loaded, one
// after the other. Where that is not possible, [querier.readRecentChanges] reads a log again.
type changeFinder struct {
	builder   *timeline.RecentBuilder // for the current log; nil if its changes are not tracked
	newestEnd *metalog.OffsetAndEpoch // of the last log whose changes were found, or nil
}

// newBuilder is a [load.BuilderFactory].
func (f *changeFinder) newBuilder(log *metalog.Log, opts image.Options) load.Builder {
	f.builder = nil

	// Only the changes in the first of the newest logs are used. An error must not keep the log
	// from being loaded, so it is left to the separate replay.
	end, err := log.End()
	if err == nil && (f.newestEnd == nil || end.Compare(*f.newestEnd) > 0) {
		f.builder, _ = timeline.NewRecentBuilder(log, opts) //nolint:errcheck // see above
	}
	if f.builder == nil {
		return image.NewBuilder(opts)
	}
	return f.builder
}

// finishLog returns the changes that lead up to prediction.State, or nil if they are not known.
func (f *changeFinder) finishLog(prediction *load.Prediction) *timeline.Recent {
	builder := f.builder
	f.builder = nil

	// For a damaged log, the state comes from a second replay that may end earlier.
	if builder == nil || prediction.Incomplete || prediction.State != builder.Image() {
		return nil
	}
	recent := builder.Recent()
	if recent != nil {
		f.newestEnd = &metalog.OffsetAndEpoch{Offset: prediction.EndOffset, Epoch: prediction.EndEpoch}
	}
	return recent
}
