package ondisk

import (
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ReadLocalRecent returns the recent events in the metadata log of a node.
func ReadLocalRecent(log *metalog.Log, node *facts.Node) (recent *timeline.Recent, err error) {
	log = log.SkipNoOps(metalog.Whole())
	state := node.MetadataLog.Value.State.Image

	recent = node.MetadataLog.Value.Recent
	if recent == nil {
		if recent, err = timeline.ReadRecent(log, state.Provenance); err != nil {
			return nil, err
		}
	}
	_ = recent.AddOlderShutdowns(log, state) // after an error, a shutdown is reported without its time
	return recent, nil
}

// A ChangeFinder finds the recent changes while the metadata logs of one cluster are loaded, one
// after the other. Where that is not possible, [online.querier.readRecentChanges] reads a log again.
type ChangeFinder struct {
	builder   *timeline.RecentBuilder // for the current log; nil if its changes are not tracked
	NewestEnd *metalog.OffsetAndEpoch // of the last log whose changes were found, or nil
}

// newBuilder is a [load.BuilderFactory].
func (f *ChangeFinder) newBuilder(log *metalog.Log, opts image.Options) load.Builder {
	f.builder = nil

	// Only the changes in the first of the newest logs are used. An error must not keep the log
	// from being loaded, so it is left to the separate replay.
	end, err := log.End()
	if err == nil && (f.NewestEnd == nil || end.Compare(*f.NewestEnd) > 0) {
		f.builder, _ = timeline.NewRecentBuilder(log, opts) //nolint:errcheck // see above
	}
	if f.builder == nil {
		return image.NewBuilder(opts)
	}
	return f.builder
}

// finishLog returns the changes that lead up to prediction.State, or nil if they are not known.
func (f *ChangeFinder) finishLog(prediction *load.Prediction) *timeline.Recent {
	builder := f.builder
	f.builder = nil

	// For a damaged log, the state comes from a second replay that may end earlier.
	if builder == nil || prediction.Incomplete || prediction.State != builder.Image() {
		return nil
	}
	recent := builder.Recent()
	if recent != nil {
		f.NewestEnd = &metalog.OffsetAndEpoch{Offset: prediction.EndOffset, Epoch: prediction.EndEpoch}
	}
	return recent
}
