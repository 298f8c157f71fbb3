package recovery

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Old metadata disables the features that were enabled later. Their clients then fail, and a
// transaction that is open under transaction.version 2 can never end (observed on 4.3.1).

// UsedFeature is a feature level that the brokers' disks show to be in use, but the source log lacks.
type UsedFeature struct {
	Name  string `json:"feature"`
	Level int16  `json:"level"`

	// IsRestored is true if the seed sets the level. Otherwise, the operator has to.
	IsRestored bool `json:"restored"`
}

// String returns NAME=LEVEL.
func (f UsedFeature) String() string { return fmt.Sprintf("%s=%d", f.Name, f.Level) }

// FirstRelease returns the first Kafka version that has the feature.
func (f UsedFeature) FirstRelease() release.Release { return featureHistory[f.Name].feature }

// featureHistory has the first Kafka version that can write the records of each feature, and the
// first that has the feature itself. In between, a setting enabled an early access version.
var featureHistory = map[string]struct{ records, feature release.Release }{
	coordinator.GroupFeature:       {records: release.V3_7, feature: release.V4_0},
	coordinator.ShareFeature:       {records: release.V4_0, feature: release.V4_1},
	coordinator.StreamsFeature:     {records: release.V4_1, feature: release.V4_1},
	coordinator.TransactionFeature: {records: release.V4_0, feature: release.V4_0},
}

// findUsedFeatures returns the levels above those in state that clients have used after the time
// since, in Unix milliseconds. A level that was used only earlier was downgraded on purpose.
func findUsedFeatures(state *image.Image, since int64, inventories []reconcile.Inventory) []UsedFeature {
	levels := map[string]int16{}
	oldestPossible := release.OldestSupporting(state.Features[release.MetadataVersionFeature])
	for _, log := range newestCoordinatorLogs(inventories) {
		for name, use := range log.Features {
			history, isKnown := featureHistory[name]
			if isKnown && use.Time > since && use.Level > state.Features[name] {
				levels[name] = max(levels[name], use.Level)
				oldestPossible = max(oldestPossible, history.records)
			}
		}
	}

	// A controller exits if its log has a level that it does not support.
	var used []UsedFeature
	for _, name := range sliceutil.SortedKeys(levels) {
		feature := UsedFeature{Name: name, Level: levels[name]}
		feature.IsRestored = oldestPossible >= feature.FirstRelease() || AllNodesSupport(state, feature)
		used = append(used, feature)
	}
	return used
}

// AllNodesSupport reports whether every registration includes a level, as Kafka requires for an upgrade.
func AllNodesSupport(state *image.Image, feature UsedFeature) bool {
	for _, broker := range state.Brokers {
		if broker.Features[feature.Name].Max < feature.Level {
			return false
		}
	}
	for _, controller := range state.Controllers {
		if controller.Features[feature.Name].Max < feature.Level {
			return false
		}
	}
	return len(state.Controllers) > 0
}

// restoreFeatures adds the levels that are in use to the tail of a seed whose source log may be stale.
func restoreFeatures(e *evidence, tail *Tail) []UsedFeature {
	since := e.source.LastTime
	if e.opts.rebuild != nil {
		since = 0 // a generated log has no history
	}

	used := findUsedFeatures(e.state, since, e.opts.Inventories)
	for _, feature := range used {
		if feature.IsRestored {
			record := &metadata.FeatureLevelRecord{Name: feature.Name, FeatureLevel: feature.Level}
			tail.changes = append(tail.changes, metadata.AppendFramed(nil, record, 0))
		}
	}
	return used
}
