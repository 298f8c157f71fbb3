// This file describes the feature levels that releases support, and how they can change.

package preflight

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// firstKRaftVersionUpgrade is the first release that can upgrade kraft.version. Kafka 3.9.2
// and 4.0.2 report success but leave the quorum static.
const firstKRaftVersionUpgrade = release.V4_1

// formatChanges lists the metadata.version levels that changed the record format
// (MetadataVersion.didMetadataChange in 3.9.2 and 4.4.0). Kafka refuses to downgrade below
// such a level, even with --unsafe.
var formatChanges = []int16{1, 3, 5, 6, 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33}

// lowestDowngrade returns the lowest metadata.version to which level can be downgraded.
func lowestDowngrade(level int16) int16 {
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

// supportedLevels returns the levels of feature that a node of release r accepts
// (QuorumFeatures.defaultSupportedFeatureMap). The active controller and each standby check
// every FeatureLevelRecord against this range, which is 0 to 0 for an unknown feature.
// allowUnstable is the value of unstable.feature.versions.enable.
func supportedLevels(r release.Release, feature string, allowUnstable bool) image.Range {
	var levels image.Range
	if feature == release.MetadataVersionFeature {
		levels.Min = max(r.MetadataVersions()[0].Level, release.LevelKRaft)
		levels.Max = defaultLevel(r)
		if allowUnstable {
			levels.Max = r.LatestMetadataVersion().Level
		}
		return levels
	}

	// Count up from level 0 until r lacks the next level. An unknown feature has no levels.
	definition, _ := r.Feature(feature)
	for {
		if _, ok := definition.Level(r, levels.Max+1, allowUnstable); !ok {
			return levels
		}
		levels.Max++
	}
}

// loadedFeatures returns the feature levels that the release would load, sorted by name.
func (c *checker) loadedFeatures() []Feature {
	names := sliceutil.SortedKeys(c.loaded.levels)
	return sliceutil.Map(names, func(name string) Feature {
		supported := supportedLevels(c.rel, name, c.node.UnstableFeatureVersions)
		feature := Feature{Name: name, Level: c.loaded.levels[name], Lowest: supported.Min, Highest: supported.Max}
		if name == release.MetadataVersionFeature {
			feature.VersionName = release.MetadataVersionName(feature.Level)
		}
		return feature
	})
}

// acceptRegisteredLevel turns findings about a metadata.version that is newer than any known
// release into notes, if the node's own registration supports that level. Such a node runs
// a Kafka version that is newer than kraftctl.
func (c *checker) acceptRegisteredLevel() {
	if c.rel != release.Newest() || c.report.NodeID == nil {
		return
	}

	nodeID := *c.report.NodeID
	highestRegistered := max(c.loaded.controllerLevels[nodeID], c.loaded.brokerLevels[nodeID])
	for i := range c.report.Findings {
		f := &c.report.Findings[i]
		if f.Feature != release.MetadataVersionFeature || f.Level == nil {
			continue
		}
		isNewer := *f.Level > defaultLevel(c.rel)
		nodeSupportsLevel := *f.Level <= highestRegistered
		if !isNewer || !nodeSupportsLevel {
			continue
		}

		f.Effect = Note
		f.Log = nil
		f.Message = fmt.Sprintf("metadata.version %s is newer than Kafka %s, the latest version that kraftctl supports",
			formatLevel(f.Feature, *f.Level), release.Newest())
		f.Evidence = []string{"the node's registration shows that it supports this level"}
	}
}

// possibleUpgrades returns the features that can be upgraded once all nodes run the
// release, starting with metadata.version. The result is never nil.
func (c *checker) possibleUpgrades() []FeatureUpgrade {
	upgrades := []FeatureUpgrade{}
	current, hasVersion := c.loaded.levels[release.MetadataVersionFeature]
	if c.report.Verdict == Fails || !hasVersion {
		return upgrades
	}

	target := defaultLevel(c.rel)
	if current < target {
		upgrades = append(upgrades, FeatureUpgrade{
			Name:      release.MetadataVersionFeature,
			From:      current,
			To:        target,
			Back:      lowestDowngrade(target) <= current,
			BlockedBy: c.blockingControllers(target),
		})
	}

	for _, feature := range c.rel.Features() {
		isKRaftVersion := feature.Name == release.KRaftVersionFeature
		if isKRaftVersion && c.rel < firstKRaftVersionUpgrade {
			continue
		}

		from := c.loaded.levels[feature.Name]
		to := feature.Default(c.rel, target)
		if from < to {
			upgrades = append(upgrades, FeatureUpgrade{
				Name: feature.Name,
				From: from,
				To:   to,
				Back: !isKRaftVersion, // kraft.version cannot be downgraded
			})
		}
	}
	return upgrades
}

// blockingControllers returns the former voters whose registrations prevent an upgrade of
// metadata.version to level. Kafka checks every registration (observed on 4.3.1:
// "Controller 2 only supports versions 7-27").
func (c *checker) blockingControllers(level int16) []int32 {
	voters := c.recordedVoters()
	return sliceutil.Filter(sliceutil.SortedKeys(c.loaded.controllerLevels), func(id int32) bool {
		isFormerVoter := len(voters) > 0 && !slices.Contains(voters, id)
		return isFormerVoter && c.loaded.controllerLevels[id] < level
	})
}

// formatLevel returns level as a number. For metadata.version, it adds the level's name.
func formatLevel(feature string, level int16) string {
	name := release.MetadataVersionName(level)
	if feature == release.MetadataVersionFeature && name != "" {
		return fmt.Sprintf("%d (%s)", level, name)
	}
	return fmt.Sprint(level)
}

// formatLevelRange describes the feature levels that a Kafka version supports.
func formatLevelRange(levels image.Range) string {
	if levels.Min == levels.Max {
		return fmt.Sprintf("only level %d", levels.Min)
	}
	return fmt.Sprintf("levels %d to %d", levels.Min, levels.Max)
}
