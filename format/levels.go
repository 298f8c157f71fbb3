package format

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file chooses the initial metadata.version and the levels of the other features.

// parseFeatures returns the levels requested with --feature, by name. If a feature is
// specified more than once, the last level wins.
func (r *Request) parseFeatures() (map[string]int16, error) {
	hasBothFlags := len(r.Features) > 0 && r.ReleaseVersion != nil
	if hasBothFlags && !r.hasBehavior(release.ChoosesLevels) {
		return nil, usageErrorf("remove either --release-version or --feature",
			"Kafka %s does not allow --release-version together with --feature", r.Release)
	}

	levels := map[string]int16{}
	for _, argument := range r.Features {
		name, level, err := parseFeature(argument)
		if err != nil {
			return nil, err
		}
		levels[name] = level
	}
	return levels, nil
}

// parseFeature parses NAME=LEVEL like kafka-storage, which splits at the first equals sign
// and trims both sides.
func parseFeature(argument string) (name string, level int16, err error) {
	const levelBits = 16
	name, digits, _ := strings.Cut(argument, "=")
	n, err := java.ParseInt(java.Trim(digits), levelBits)
	if err != nil {
		return "", 0, usageErrorf(invalidFeatureHint(java.Trim(name), java.Trim(digits)),
			"invalid feature %q: must be NAME=LEVEL with a level from 0 to 32767", argument)
	}
	return java.Trim(name), int16(n), nil
}

// invalidFeatureHint returns the hint for --feature NAME=VALUE if the value is not a level.
func invalidFeatureHint(name, value string) string {
	if _, isVersion := release.LevelOf(value); isVersion && name == release.MetadataVersionFeature {
		return "to select a metadata.version by its name, replace this flag with --release-version " + value
	}
	return "for example, --feature group.version=1"
}

// requestedVersionName returns the value of --release-version, if there is one. Kafka 3.9
// and earlier fall back to inter.broker.protocol.version.
func (r *Request) requestedVersionName() (string, bool) {
	if r.ReleaseVersion != nil {
		return *r.ReleaseVersion, true
	}
	name, isSet := r.Node.ExplicitValue("inter.broker.protocol.version")
	return name, isSet && r.Release <= release.V3_9
}

// chooseMetadataVersion returns the initial metadata.version, after checking that a new
// cluster can use it. requested holds the levels from --feature, by name.
func (r *Request) chooseMetadataVersion(requested map[string]int16) (release.MetadataVersion, error) {
	version, err := r.resolveMetadataVersion(requested)
	if err != nil {
		return release.MetadataVersion{}, err
	}
	if err := r.checkMetadataVersion(version); err != nil {
		return release.MetadataVersion{}, err
	}
	return version, nil
}

// resolveMetadataVersion returns the metadata.version selected by --feature or
// --release-version, or else the default of the Kafka version.
func (r *Request) resolveMetadataVersion(requested map[string]int16) (release.MetadataVersion, error) {
	name, hasName := r.requestedVersionName()
	level, hasLevel := requested[release.MetadataVersionFeature]

	// Before 3.9, --feature silently overrides inter.broker.protocol.version.
	canOverrideName := r.Release < release.V3_9 && r.ReleaseVersion == nil
	isSetTwice := hasLevel && hasName
	if isSetTwice && !canOverrideName {
		return release.MetadataVersion{}, usageErrorf("remove --feature metadata.version",
			"--release-version and --feature %s both set the metadata.version", release.MetadataVersionFeature)
	}

	if hasLevel {
		version, ok := r.Release.MetadataVersionAt(level)
		if !ok {
			return release.MetadataVersion{}, unknownVersionError(r.Release, fmt.Sprint(level))
		}
		return version, nil
	}
	if hasName {
		version, ok := r.Release.ParseMetadataVersion(name)
		if !ok {
			return release.MetadataVersion{}, unknownVersionError(r.Release, name)
		}
		return version, nil
	}

	// Since 3.9, enabling unstable versions also changes the default.
	if r.Node.UnstableFeatureVersions && r.Release >= release.V3_9 {
		return r.Release.LatestMetadataVersion(), nil
	}
	return r.Release.LatestStableMetadataVersion(), nil
}

// checkMetadataVersion rejects a version that is too old or too new for a new cluster.
func (r *Request) checkMetadataVersion(version release.MetadataVersion) error {
	if version.Level < release.LevelBootstrap {
		return usageErrorf("use --release-version 3.3 or later",
			"metadata.version %s is too old for a new cluster", version.Name)
	}

	// Kafka 3.6 and earlier do not reject unstable versions.
	allowsUnstable := r.Node.UnstableFeatureVersions || r.Release <= release.V3_6
	if !version.Stable(r.Release) && !allowsUnstable {
		return usageErrorf(
			"use an earlier --release-version, or set unstable.feature.versions.enable=true (on a test cluster only)",
			"metadata.version %s is not ready for production in Kafka %s", version.Name, r.Release)
	}
	return nil
}

// checkMultipleLogDirs rejects a broker with several log directories if version does not
// support directory IDs. Only Kafka 3.7 and 3.8 check this when formatting.
func (r *Request) checkMultipleLogDirs(version release.MetadataVersion) error {
	if r.Release != release.V3_7 && r.Release != release.V3_8 {
		return nil
	}

	isJBODBroker := r.Node.IsBroker() && len(r.Node.LogDirs) > 1
	if isJBODBroker && version.Level < release.LevelDirectories {
		return r.configErrorf("log.dirs", "use --release-version 3.7, or list only one directory in log.dirs",
			"metadata.version %s does not support multiple log directories on a broker", version.Name)
	}
	return nil
}

// chooseFeatureLevels returns the level of every feature except metadata.version: the
// requested level, or else the default for version. It returns nil before Kafka 3.9.
func (r *Request) chooseFeatureLevels(
	requested map[string]int16, version release.MetadataVersion,
) (map[string]int16, error) {
	if !r.hasBehavior(release.ChoosesLevels) {
		return nil, nil
	}

	kraftVersion, err := r.chooseKRaftVersion(requested)
	if err != nil {
		return nil, err
	}

	levels := map[string]int16{}
	for _, feature := range r.Release.Features() {
		level, ok := requested[feature.Name]
		if !ok {
			level = feature.Default(r.Release, version.Level)
		}
		levels[feature.Name] = level
	}
	levels[release.KRaftVersionFeature] = kraftVersion

	// Check the features in sorted order, so that the first error is always the same.
	for _, name := range sliceutil.SortedKeys(requested) {
		if name == release.MetadataVersionFeature {
			continue // chooseMetadataVersion has checked this level.
		}
		if _, isSupported := r.Release.Feature(name); !isSupported {
			return nil, unknownFeatureError(r.Release, name)
		}
	}
	for _, name := range sliceutil.SortedKeys(levels) {
		if err := r.checkFeatureLevel(name, levels[name], version); err != nil {
			return nil, err
		}
	}
	return levels, nil
}

// chooseKRaftVersion returns the level of kraft.version, which is 0 for a static quorum and
// 1 for a dynamic quorum. It fails if a different level is requested.
func (r *Request) chooseKRaftVersion(requested map[string]int16) (int16, error) {
	var kraftVersion int16
	isDynamicQuorum := len(r.Node.Voters) == 0 // controller.quorum.voters is not set
	if isDynamicQuorum {
		kraftVersion = 1
	}

	if level, ok := requested[release.KRaftVersionFeature]; ok && level != kraftVersion {
		return 0, usageErrorf(
			"remove --feature kraft.version; the level is 0 if controller.quorum.voters is set (static quorum) "+
				"and 1 otherwise",
			"kraft.version=%d does not match the configured quorum type", level)
	}
	return kraftVersion, nil
}

// checkFeatureLevel rejects a level that is unknown or requires a later metadata.version.
//
// Source: org.apache.kafka.server.common.Feature.featureVersion and validateVersion.
func (r *Request) checkFeatureLevel(name string, level int16, version release.MetadataVersion) error {
	if level == 0 {
		return nil // The feature is disabled.
	}

	feature, _ := r.Release.Feature(name) // The caller passes only supported features.
	definition, isKnown := feature.Level(r.Release, level)
	isSupported := isKnown && (definition.Stable(r.Release) || r.Node.UnstableFeatureVersions)
	if !isSupported {
		return unknownLevelError(r.Release, name, level)
	}

	// A level requires both its own metadata.version and the minimum for all features.
	// Both lookups succeed in every Kafka version that lets the user choose levels.
	base, _ := r.Release.FeatureBase()
	required, _ := r.Release.MetadataVersionAt(max(definition.Needs, base.Level))
	if version.Level < required.Level {
		return usageErrorf("use a later --release-version",
			"%s=%d requires metadata.version %s or later", name, level, required.Name)
	}
	return nil
}

// featureRecords returns the bootstrap records for metadata.version and for the enabled
// features, sorted by name. It omits kraft.version, which is stored in a control record.
func featureRecords(version release.MetadataVersion, levels map[string]int16) []metadata.Record {
	records := []metadata.Record{
		&metadata.FeatureLevelRecord{Name: release.MetadataVersionFeature, FeatureLevel: version.Level},
	}
	for _, name := range sliceutil.SortedKeys(levels) {
		if levels[name] > 0 && name != release.KRaftVersionFeature {
			records = append(records, &metadata.FeatureLevelRecord{Name: name, FeatureLevel: levels[name]})
		}
	}
	return records
}

// unknownVersionError returns the error for a metadata.version that Kafka version r does not
// support. name is the version name or level as the user specified it.
func unknownVersionError(r release.Release, name string) error {
	hint := fmt.Sprintf("the latest stable metadata.version in this Kafka version is %s (the default)",
		r.LatestStableMetadataVersion().Name)
	return usageErrorf(hint, "Kafka %s does not support metadata.version %s", r, name)
}

func unknownFeatureError(r release.Release, name string) error {
	hint := fmt.Sprintf("run 'kraftctl version-mapping --kafka-version %s' to list the features", r)
	return usageErrorf(hint, "Kafka %s does not support the feature %s", r, name)
}

func unknownLevelError(r release.Release, name string, level int16) error {
	hint := fmt.Sprintf("run 'kraftctl version-mapping --kafka-version %s' to list the default feature levels", r)
	return usageErrorf(hint, "Kafka %s does not support level %d of %s", r, level, name)
}
