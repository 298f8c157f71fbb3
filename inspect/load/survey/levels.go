// This file describes the feature levels that releases support, and how far they can be
// downgraded.

package survey

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// formatChanges lists the metadata.version levels that changed the record format
// (MetadataVersion.didMetadataChange in 3.9.2 and 4.4.0). Kafka refuses to downgrade below
// such a level, even with --unsafe. The list is in ascending order.
var formatChanges = []int16{1, 3, 5, 6, 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33}

// LowestDowngrade returns the lowest metadata.version to which level can be downgraded. That
// is the last format change up to level.
func LowestDowngrade(level int16) int16 {
	lowest := level
	for _, changed := range formatChanges {
		if changed <= level {
			lowest = changed
		}
	}
	return lowest
}

// defaultLevel returns the metadata.version that r uses for a cluster without initial records.
func defaultLevel(r release.Release) int16 { return r.LatestStableMetadataVersion().Level }

// SupportedLevels returns the levels of feature that a node of release r accepts
// (QuorumFeatures.defaultSupportedFeatureMap). The active controller and each standby check
// every FeatureLevelRecord against this range, which is 0 to 0 for an unknown feature.
// allowUnstable is the value of unstable.feature.versions.enable.
func SupportedLevels(r release.Release, feature string, allowUnstable bool) image.Range {
	if feature == release.MetadataVersionFeature {
		oldest := r.MetadataVersions()[0]
		levels := image.Range{Min: max(oldest.Level, release.LevelKRaft), Max: defaultLevel(r)}
		if allowUnstable {
			levels.Max = r.LatestMetadataVersion().Level
		}
		return levels
	}

	// The definition of an unknown feature is empty, so it has no level above 0.
	definition, _ := r.Feature(feature)
	hasLevel := func(level int16) bool {
		found, ok := definition.Level(r, level)
		return ok && (allowUnstable || found.Stable(r))
	}
	var highest int16
	for hasLevel(highest + 1) {
		highest++
	}
	return image.Range{Min: 0, Max: highest}
}

// loadedFeatures returns the feature levels that the release would load, sorted by name.
func (c *surveyor) loadedFeatures() []Feature {
	names := sliceutil.SortedKeys(c.loaded.levels)
	return sliceutil.Map(names, func(name string) Feature {
		supported := SupportedLevels(c.rel, name, c.node.UnstableFeatureVersions)
		return Feature{Name: name, Level: c.loaded.levels[name], Lowest: supported.Min, Highest: supported.Max}
	})
}

// FormatLevel returns level as a number. For metadata.version, it adds the level's name.
func FormatLevel(feature string, level int16) string {
	name := release.MetadataVersionName(level)
	if feature == release.MetadataVersionFeature && name != "" {
		return fmt.Sprintf("%d (%s)", level, name)
	}
	return fmt.Sprint(level)
}

// FormatLevelRange describes the feature levels that a Kafka version supports.
func FormatLevelRange(levels image.Range) string {
	if levels.Min == levels.Max {
		return fmt.Sprintf("only level %d", levels.Min)
	}
	return fmt.Sprintf("levels %d to %d", levels.Min, levels.Max)
}
