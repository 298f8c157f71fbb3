package release

import (
	"slices"
	"strings"
)

// MetadataVersion is one value of the feature metadata.version
// (org.apache.kafka.server.common.MetadataVersion).
type MetadataVersion struct {
	Name  string // the full name, such as "4.0-IV3"
	Level int16  // the feature level; -1 for the versions before KRaft, which have none

	known  Range // the releases that recognize the version
	stable Range // the releases in which it is ready for production
}

// The levels of metadata.version at which the behavior of Kafka or its storage tool changes.
const (
	LevelKRaft       int16 = 1  // 3.0-IV1, the first metadata.version of a KRaft cluster
	LevelBootstrap   int16 = 4  // 3.3-IV0, the first that can be written into a bootstrap snapshot
	LevelMigration   int16 = 8  // 3.4-IV0, the first that supports a ZooKeeper migration (KIP-866)
	LevelScram       int16 = 11 // 3.5-IV2, the first with SCRAM credential records (KIP-900)
	LevelStray       int16 = 15 // 3.7-IV0, the first that only versions that parse *-stray directories support
	LevelControllers int16 = 15 // 3.7-IV0, the first in which controllers register (KIP-919)
	LevelCappedISR   int16 = 15 // 3.7-IV0, the first that only versions that cap min.insync.replicas support
	LevelDirectories int16 = 17 // 3.7-IV2, the first with several log directories on a broker (KIP-858)
)

// metadataVersions lists all versions, oldest first. The source is `kafka-storage format -r`
// and `version-mapping` of each release.
var metadataVersions = slices.Concat(
	preKRaftVersions(
		"0.8.0", "0.8.1", "0.8.2", "0.9.0", "0.10.0-IV0",
		"0.10.0-IV1", "0.10.1-IV0", "0.10.1-IV1", "0.10.1-IV2",
		"0.10.2-IV0", "0.11.0-IV0", "0.11.0-IV1", "0.11.0-IV2", "1.0-IV0", "1.1-IV0", "2.0-IV0", "2.0-IV1", "2.1-IV0",
		"2.1-IV1", "2.1-IV2", "2.2-IV0", "2.2-IV1", "2.3-IV0", "2.3-IV1", "2.4-IV0", "2.4-IV1", "2.5-IV0", "2.6-IV0",
		"2.7-IV0", "2.7-IV1", "2.7-IV2", "2.8-IV0", "2.8-IV1", "3.0-IV0"),
	[]MetadataVersion{
		{Name: "3.0-IV1", Level: 1, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.1-IV0", Level: 2, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.2-IV0", Level: 3, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.3-IV0", Level: 4, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.3-IV1", Level: 5, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.3-IV2", Level: 6, known: Until(V3_9), stable: Until(V3_9)},
		{Name: "3.3-IV3", Level: 7, known: Since(V3_3), stable: Since(V3_3)},
		{Name: "3.4-IV0", Level: 8, known: Since(V3_4), stable: Since(V3_4)},
		{Name: "3.5-IV0", Level: 9, known: Since(V3_5), stable: Since(V3_5)},
		{Name: "3.5-IV1", Level: 10, known: Since(V3_5), stable: Since(V3_5)},
		{Name: "3.5-IV2", Level: 11, known: Since(V3_5), stable: Since(V3_5)},
		{Name: "3.6-IV0", Level: 12, known: Since(V3_6), stable: Since(V3_6)},
		{Name: "3.6-IV1", Level: 13, known: Since(V3_6), stable: Since(V3_6)},
		{Name: "3.6-IV2", Level: 14, known: Since(V3_6), stable: Since(V3_6)},
		{Name: "3.7-IV0", Level: 15, known: Since(V3_7), stable: Since(V3_7)},
		{Name: "3.7-IV1", Level: 16, known: Since(V3_7), stable: Since(V3_7)},
		{Name: "3.7-IV2", Level: 17, known: Since(V3_7), stable: Since(V3_7)},
		{Name: "3.7-IV3", Level: 18, known: Since(V3_7), stable: Since(V3_7)},
		{Name: "3.7-IV4", Level: 19, known: Since(V3_7), stable: Since(V3_7)},
		{Name: "3.8-IV0", Level: 20, known: Since(V3_7), stable: Since(V3_8)},
		{Name: "3.9-IV0", Level: 21, known: Since(V3_8), stable: Since(V3_9)},
		{Name: "4.0-IV0", Level: 22, known: Since(V3_9), stable: Since(V4_0)},
		{Name: "4.0-IV1", Level: 23, known: Since(V3_9), stable: Since(V4_0)},
		{Name: "4.0-IV2", Level: 24, known: Since(V4_0), stable: Since(V4_0)},
		{Name: "4.0-IV3", Level: 25, known: Since(V4_0), stable: Since(V4_0)},
		{Name: "4.1-IV0", Level: 26, known: Since(V4_0), stable: Since(V4_1)},
		{Name: "4.1-IV1", Level: 27, known: Since(V4_1), stable: Since(V4_1)},
		{Name: "4.2-IV0", Level: 28, known: Since(V4_1), stable: Since(V4_2)},
		{Name: "4.2-IV1", Level: 29, known: Since(V4_1), stable: Since(V4_2)},
		{Name: "4.3-IV0", Level: 30, known: Since(V4_2), stable: Since(V4_3)},
		{Name: "4.4-IV0", Level: 31, known: Since(V4_3), stable: Since(V4_4)},
		{Name: "4.4-IV1", Level: 32, known: Since(V4_4), stable: Since(V4_4)},
		{Name: "4.4-IV2", Level: 33, known: Since(V4_4), stable: Since(V4_4)},
		{Name: "4.5-IV0", Level: 34, known: Since(V4_4), stable: never},
	},
)

// noLevel is the [MetadataVersion.Level] of the versions before KRaft.
const noLevel = -1

// preKRaftVersions returns the rows of the versions that have no feature level.
func preKRaftVersions(names ...string) []MetadataVersion {
	versions := make([]MetadataVersion, len(names))
	for i, name := range names {
		versions[i] = MetadataVersion{Name: name, Level: noLevel, known: Until(V3_9), stable: Until(V3_9)}
	}
	return versions
}

// Stable reports whether release r considers the version ready for production.
func (v MetadataVersion) Stable(r Release) bool { return v.stable.Contains(r) }

// KnownTo reports whether release r recognizes the version, even if only as unstable.
func (v MetadataVersion) KnownTo(r Release) bool { return v.known.Contains(r) }

// Line returns the release line in the version's name, such as "4.0" for "4.0-IV3".
func (v MetadataVersion) Line() string {
	line, _, _ := strings.Cut(v.Name, "-")
	return line
}

// MetadataVersions returns the stable and unstable versions that r recognizes, oldest first.
func (r Release) MetadataVersions() []MetadataVersion {
	return slices.DeleteFunc(slices.Clone(metadataVersions), func(v MetadataVersion) bool { return !v.KnownTo(r) })
}

// LatestMetadataVersion returns the newest version that r recognizes, which may be unstable.
func (r Release) LatestMetadataVersion() MetadataVersion {
	return r.newestMetadataVersion(MetadataVersion.KnownTo)
}

// LatestStableMetadataVersion returns the version with which r formats storage by default.
func (r Release) LatestStableMetadataVersion() MetadataVersion {
	return r.newestMetadataVersion(MetadataVersion.Stable)
}

// newestMetadataVersion returns the highest version for which wanted is true in r.
func (r Release) newestMetadataVersion(wanted func(MetadataVersion, Release) bool) MetadataVersion {
	for _, v := range slices.Backward(metadataVersions) {
		if wanted(v, r) {
			return v
		}
	}
	return MetadataVersion{} // unreachable: every release has a stable version
}

// MetadataVersionAt returns the version with the given feature level, and whether r
// recognizes such a version.
func (r Release) MetadataVersionAt(level int16) (MetadataVersion, bool) {
	for _, v := range metadataVersions {
		if v.Level == level && v.KnownTo(r) {
			return v, true
		}
	}
	return MetadataVersion{}, false
}

// OldestSupporting returns the oldest release that can run a metadata.version level in production.
// That is [Next] for a level that is unstable in [Newest], or unknown to it.
func OldestSupporting(level int16) Release {
	for _, r := range All() {
		if r.LatestStableMetadataVersion().Level >= level {
			return r
		}
	}
	return Next()
}

// MetadataVersionName returns the name of a metadata.version level, or "" if no release has it.
func MetadataVersionName(level int16) string {
	for _, v := range metadataVersions {
		if v.Level == level {
			return v.Name
		}
	}
	return ""
}

// LevelOf returns the level of metadata.version that a value of --release-version selects. It
// returns false if no release knows the value.
func LevelOf(releaseVersion string) (int16, bool) {
	for _, r := range slices.Backward(All()) {
		if version, ok := r.ParseMetadataVersion(releaseVersion); ok {
			return version.Level, true
		}
	}
	return 0, false
}

// ParseMetadataVersion resolves a text such as "3.5", "3.5.1" or "3.5-IV2" as
// MetadataVersion.fromVersionString does in release r. After the patch number is dropped,
// the text is either a full name or a release line. A line stands for its last stable
// version.
func (r Release) ParseMetadataVersion(text string) (MetadataVersion, bool) {
	key := versionKey(text)
	for _, v := range slices.Backward(metadataVersions) {
		if !v.KnownTo(r) {
			continue
		}
		isStableOfLine := v.Stable(r) && v.Line() == key
		if v.Name == key || isStableOfLine {
			return v, true
		}
	}
	return MetadataVersion{}, false
}

// versionKey drops the patch number from a version. It keeps the first two segments, or
// three if the version starts with "0.": "3.5.1" becomes "3.5", and "0.11.0.1" becomes
// "0.11.0". As with Java's String.split, trailing empty segments do not count.
func versionKey(text string) string {
	segments := strings.Split(strings.TrimRight(text, "."), ".")
	keep := 2
	if strings.HasPrefix(text, "0.") {
		keep = 3
	}
	if len(segments) <= keep {
		return text
	}
	return strings.Join(segments[:keep], ".")
}
