package release

import "slices"

// The features that the storage tool treats specially.
const (
	MetadataVersionFeature = "metadata.version"
	KRaftVersionFeature    = "kraft.version"
)

// ELRFeature enables eligible leader replicas (KIP-966).
const ELRFeature = "eligible.leader.replicas.version"

// Feature is a versioned feature of a cluster other than metadata.version
// (org.apache.kafka.server.common.Feature).
type Feature struct {
	Name   string
	levels []FeatureLevel
}

// FeatureLevel describes a nonzero level of a feature in a range of releases.
type FeatureLevel struct {
	Level       int16
	Needs       int16 // the required metadata.version level, or 0
	defaultFrom int16 // the metadata.version level from which this level is the default
	known       Range // the releases that recognize the level
	production  Range // the releases that accept it without enabling unstable features
}

// features lists the features in the order of Kafka's enumeration. The source is
// `kafka-storage version-mapping` and `format --feature` of each release.
// metadataVersions has the names of the metadata.version levels in Needs and defaultFrom.
var features = []Feature{
	{Name: KRaftVersionFeature, levels: []FeatureLevel{
		{Level: 1, defaultFrom: 21, known: Since(V3_9), production: Since(V3_9)},
	}},
	{Name: "transaction.version", levels: []FeatureLevel{
		{Level: 1, defaultFrom: 22, known: Range{Since: V3_9, Until: V3_9}, production: never},
		{Level: 2, defaultFrom: 22, known: Range{Since: V3_9, Until: V3_9}, production: never},
		{Level: 1, defaultFrom: 24, known: Since(V4_0), production: Since(V4_0)},
		{Level: 2, defaultFrom: 24, known: Since(V4_0), production: Since(V4_0)},
	}},
	{Name: "group.version", levels: []FeatureLevel{
		{Level: 1, defaultFrom: 22, known: Since(V4_0), production: Since(V4_0)},
	}},
	{Name: ELRFeature, levels: []FeatureLevel{
		{Level: 1, Needs: 23, defaultFrom: 26, known: Since(V4_0), production: Since(V4_0)},
	}},
	{Name: "share.version", levels: []FeatureLevel{
		{Level: 1, defaultFrom: 28, known: Since(V4_1), production: Since(V4_1)},
		{Level: 2, defaultFrom: 31, known: Since(V4_4), production: Since(V4_4)},
	}},
	{Name: "streams.version", levels: []FeatureLevel{
		{Level: 1, defaultFrom: 29, known: Since(V4_1), production: Since(V4_2)},
	}},
}

// Features returns the features that r supports, other than metadata.version, in Kafka's order.
func (r Release) Features() []Feature {
	return slices.DeleteFunc(slices.Clone(features), func(f Feature) bool { return !f.knownTo(r) })
}

// knownTo reports whether release r recognizes any level of the feature.
func (f Feature) knownTo(r Release) bool {
	return slices.ContainsFunc(f.levels, func(l FeatureLevel) bool { return l.known.Contains(r) })
}

// Feature returns the feature with the given name, and whether r supports it. If not,
// the result has no levels.
func (r Release) Feature(name string) (Feature, bool) {
	for _, f := range features {
		if f.Name == name && f.knownTo(r) {
			return f, true
		}
	}
	return Feature{}, false
}

// Stable reports whether release r accepts the level without unstable.feature.versions.enable.
func (l FeatureLevel) Stable(r Release) bool { return l.production.Contains(r) }

// Level returns a nonzero level of the feature, and whether release r recognizes it. The
// level may be unstable; see [FeatureLevel.Stable].
func (f Feature) Level(r Release, level int16) (FeatureLevel, bool) {
	for _, l := range f.levels {
		if l.Level == level && l.known.Contains(r) {
			return l, true
		}
	}
	return FeatureLevel{}, false
}

// Default returns the default level of the feature in release r at a metadata.version
// level, or 0 if the feature is disabled by default. The result is an unstable level only
// if the metadata.version is unstable too.
func (f Feature) Default(r Release, metadataVersion int16) int16 {
	var level int16
	for _, l := range f.levels {
		if l.known.Contains(r) && l.defaultFrom <= metadataVersion {
			level = max(level, l.Level)
		}
	}
	return level
}

// FeatureBase returns the lowest metadata.version with which r accepts a nonzero feature
// level (Feature.validateVersion). It returns false before Kafka 3.9, where feature
// levels cannot be chosen.
func (r Release) FeatureBase() (MetadataVersion, bool) {
	const oldestLevelInKafka4 = 7 // 3.3-IV3

	switch {
	case r >= V4_0:
		return r.MetadataVersionAt(oldestLevelInKafka4)
	case r >= V3_9:
		return r.MetadataVersionAt(LevelBootstrap)
	}
	return MetadataVersion{}, false
}
