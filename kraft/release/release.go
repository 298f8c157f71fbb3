// Package release describes how the release lines of Apache Kafka differ: their metadata
// versions, feature levels, configuration keys and storage tool behavior.
//
// A [Release] identifies a line such as 3.9. The facts are kept in tables whose rows each
// apply to a [Range] of releases, and callers look up the row for their release. The
// table of configuration keys is generated from the released jars. See
// docs/contributing/new-release.md for how to add a release.
package release

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Release is a line of Apache Kafka releases, such as 3.9. Patch releases of a line use
// the same file formats and, except for each [PatchDefect], interpret a configuration in
// the same way. Releases are ordered: a < b means that a is older than b.
type Release int8

// The release lines in which KRaft is ready for production.
const (
	V3_3 Release = iota
	V3_4
	V3_5
	V3_6
	V3_7
	V3_8
	V3_9
	V4_0
	V4_1
	V4_2
	V4_3
	V4_4
)

// lines has the name of each line, the patch release whose behavior the tables record,
// and the commit from which that patch release was built.
var lines = [...]struct{ name, observed, commit string }{
	V3_3: {"3.3", "3.3.2", "b66af662e61082cb"},
	V3_4: {"3.4", "3.4.1", "8a516edc2755df89"},
	V3_5: {"3.5", "3.5.2", "8f0b0b0d0466632b"},
	V3_6: {"3.6", "3.6.2", "c4deed513057c94e"},
	V3_7: {"3.7", "3.7.2", "79a8f2b5f44f9d5a"},
	V3_8: {"3.8", "3.8.1", "70d6ff42debf7e17"},
	V3_9: {"3.9", "3.9.2", "5e9866f43ab8e7e4"},
	V4_0: {"4.0", "4.0.2", "5d0fe56677f97d95"},
	V4_1: {"4.1", "4.1.2", "c82fd9b934b4c1e6"},
	V4_2: {"4.2", "4.2.1", "92f61c44867f39dc"},
	V4_3: {"4.3", "4.3.1", "26b251a451ce941d"},
	V4_4: {"4.4", "4.4.0", "1156b2752aaa28ea"},
}

// Oldest returns the first release line whose KRaft mode was declared ready for production.
func Oldest() Release { return V3_3 }

// Newest returns the newest release line the tables describe; commands default to it.
func Newest() Release { return Release(len(lines) - 1) }

// All lists every known line, oldest first.
func All() []Release {
	all := make([]Release, len(lines))
	for i := range all {
		all[i] = Release(i)
	}
	return all
}

// String returns the line's name, such as "3.9".
func (r Release) String() string { return lines[r].name }

// MarshalText returns the line's name.
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText accepts the same text as [Parse].
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = Parse(string(text))
	return err
}

// Observed returns the patch release whose behavior the tables record, such as "3.9.2".
func (r Release) Observed() string { return lines[r].observed }

// Commit returns the commit the observed patch release was built from, as Kafka prints it.
func (r Release) Commit() string { return lines[r].commit }

// Range is a span of release lines, both ends included.
type Range struct {
	Since Release `json:"since"`
	Until Release `json:"until"`
}

// Contains reports whether r lies within the range.
func (span Range) Contains(r Release) bool { return span.Since <= r && r <= span.Until }

// Since returns the range from r to the newest line.
func Since(r Release) Range { return Range{Since: r, Until: Newest()} }

// Until returns the range from the oldest line to r.
func Until(r Release) Range { return Range{Since: Oldest(), Until: r} }

// UnknownError reports that Text is not the version of a known release line.
type UnknownError struct{ Text string }

// Error lists the valid versions, and adds a hint if the text looks like a version of
// Confluent Platform.
func (e *UnknownError) Error() string {
	text := fmt.Sprintf("unknown Kafka version %q: must be %s to %s, with an optional patch number (such as %s)",
		e.Text, Oldest(), Newest(), Newest().Observed())
	if r, err := ParseConfluent(e.Text); err == nil {
		text += fmt.Sprintf("; Confluent Platform %s includes Kafka %s", e.Text, r)
	}
	return text
}

// Parse returns the release line of a version such as "3.9" or "3.9.2". It ignores the
// patch number and suffixes, as in "4.1.0-rc1", "3.9.0.redhat-00001" and "3.7.2.1".
// Versions that end in "-ccs" or "-ce" are parsed by [ParseConfluent]. The error is an
// [*UnknownError].
func Parse(text string) (Release, error) {
	_, suffix, _ := strings.Cut(text, "-")
	if suffix == "ccs" || suffix == "ce" {
		return ParseConfluent(text)
	}
	return parse(text, 0)
}

// confluentMajorOffset is the difference between the major version of Confluent Platform
// and that of the Kafka it includes. The minor versions are equal. The source is
// Confluent's "Supported Versions and Interoperability" for 7.3 to 8.1.
const confluentMajorOffset = 4

// ParseConfluent returns the Kafka release that a version of Confluent Platform includes:
// 3.9 for "7.9.1", and 4.1 for "8.1". The error is an [*UnknownError].
func ParseConfluent(text string) (Release, error) { return parse(text, confluentMajorOffset) }

// parse parses a version whose major number exceeds Kafka's by majorOffset.
func parse(text string, majorOffset int) (Release, error) {
	majorText, afterMajor, hasMinor := strings.Cut(strings.TrimPrefix(text, "v"), ".")
	minorText, patchText, hasPatch := strings.Cut(afterMajor, ".")
	patchStartsWithDigit := strings.IndexAny(patchText, "0123456789") == 0
	hasInvalidPatch := hasPatch && !patchStartsWithDigit
	if !hasMinor || hasInvalidPatch {
		return 0, &UnknownError{Text: text}
	}
	major, err := strconv.Atoi(majorText)
	if err != nil {
		return 0, &UnknownError{Text: text}
	}

	name := strconv.Itoa(major-majorOffset) + "." + minorText
	for i, line := range lines {
		if line.name == name {
			return Release(i), nil
		}
	}
	return 0, &UnknownError{Text: text}
}

// MetadataVersion is one value of the feature metadata.version
// (org.apache.kafka.server.common.MetadataVersion).
type MetadataVersion struct {
	Name  string // the full name, such as "4.0-IV3"
	Level int16  // the feature level; −1 for the versions before KRaft, which have none

	known  Range // the releases that recognize the version
	stable Range // the releases in which it is ready for production
}

// The levels of metadata.version at which the behavior of the storage tool changes.
const (
	LevelKRaft       int16 = 1  // 3.0-IV1, the first metadata.version of a KRaft cluster
	LevelBootstrap   int16 = 4  // 3.3-IV0, the first one that can be written into a bootstrap snapshot
	LevelMigration   int16 = 8  // 3.4-IV0, the first one a ZooKeeper cluster can migrate with (KIP-866)
	LevelScram       int16 = 11 // 3.5-IV2, the first one with SCRAM credential records (KIP-900)
	LevelDirectories int16 = 17 // 3.7-IV2, the first one with several log directories on a broker (KIP-858)
)

// Migrating is the range of releases that can migrate a cluster from ZooKeeper to KRaft.
var Migrating = Range{Since: V3_4, Until: V3_9}

// metadataVersions lists all versions in order. The columns are the name, the level, the
// releases that recognize the version, and those in which it is stable. The source is
// `kafka-storage format -r` and `version-mapping` of each release.
var metadataVersions = slices.Concat(
	preKRaftVersions(
		"0.8.0", "0.8.1", "0.8.2", "0.9.0", "0.10.0-IV0",
		"0.10.0-IV1", "0.10.1-IV0", "0.10.1-IV1", "0.10.1-IV2",
		"0.10.2-IV0", "0.11.0-IV0", "0.11.0-IV1", "0.11.0-IV2", "1.0-IV0", "1.1-IV0", "2.0-IV0", "2.0-IV1", "2.1-IV0",
		"2.1-IV1", "2.1-IV2", "2.2-IV0", "2.2-IV1", "2.3-IV0", "2.3-IV1", "2.4-IV0", "2.4-IV1", "2.5-IV0", "2.6-IV0",
		"2.7-IV0", "2.7-IV1", "2.7-IV2", "2.8-IV0", "2.8-IV1", "3.0-IV0"),
	[]MetadataVersion{
		{"3.0-IV1", 1, Until(V3_9), Until(V3_9)},
		{"3.1-IV0", 2, Until(V3_9), Until(V3_9)},
		{"3.2-IV0", 3, Until(V3_9), Until(V3_9)},
		{"3.3-IV0", 4, Until(V3_9), Until(V3_9)},
		{"3.3-IV1", 5, Until(V3_9), Until(V3_9)},
		{"3.3-IV2", 6, Until(V3_9), Until(V3_9)},
		{"3.3-IV3", 7, Since(V3_3), Since(V3_3)},
		{"3.4-IV0", 8, Since(V3_4), Since(V3_4)},
		{"3.5-IV0", 9, Since(V3_5), Since(V3_5)},
		{"3.5-IV1", 10, Since(V3_5), Since(V3_5)},
		{"3.5-IV2", 11, Since(V3_5), Since(V3_5)},
		{"3.6-IV0", 12, Since(V3_6), Since(V3_6)},
		{"3.6-IV1", 13, Since(V3_6), Since(V3_6)},
		{"3.6-IV2", 14, Since(V3_6), Since(V3_6)},
		{"3.7-IV0", 15, Since(V3_7), Since(V3_7)},
		{"3.7-IV1", 16, Since(V3_7), Since(V3_7)},
		{"3.7-IV2", 17, Since(V3_7), Since(V3_7)},
		{"3.7-IV3", 18, Since(V3_7), Since(V3_7)},
		{"3.7-IV4", 19, Since(V3_7), Since(V3_7)},
		{"3.8-IV0", 20, Since(V3_7), Since(V3_8)},
		{"3.9-IV0", 21, Since(V3_8), Since(V3_9)},
		{"4.0-IV0", 22, Since(V3_9), Since(V4_0)},
		{"4.0-IV1", 23, Since(V3_9), Since(V4_0)},
		{"4.0-IV2", 24, Since(V4_0), Since(V4_0)},
		{"4.0-IV3", 25, Since(V4_0), Since(V4_0)},
		{"4.1-IV0", 26, Since(V4_0), Since(V4_1)},
		{"4.1-IV1", 27, Since(V4_1), Since(V4_1)},
		{"4.2-IV0", 28, Since(V4_1), Since(V4_2)},
		{"4.2-IV1", 29, Since(V4_1), Since(V4_2)},
		{"4.3-IV0", 30, Since(V4_2), Since(V4_3)},
		{"4.4-IV0", 31, Since(V4_3), Since(V4_4)},
		{"4.4-IV1", 32, Since(V4_4), Since(V4_4)},
		{"4.4-IV2", 33, Since(V4_4), Since(V4_4)},
		{"4.5-IV0", 34, Since(V4_4), never},
	},
)

// preKRaftVersions returns the rows of the versions that have no feature level.
func preKRaftVersions(names ...string) []MetadataVersion {
	versions := make([]MetadataVersion, len(names))
	for i, name := range names {
		versions[i] = MetadataVersion{Name: name, Level: -1, known: Until(V3_9), stable: Until(V3_9)}
	}
	return versions
}

// Stable reports whether release r considers the version ready for production.
func (v MetadataVersion) Stable(r Release) bool { return v.stable.Contains(r) }

// KnownTo reports whether release r knows the version, stable or not.
func (v MetadataVersion) KnownTo(r Release) bool { return v.known.Contains(r) }

// Line returns the name of the release line the version belongs to: "4.0" of "4.0-IV3".
func (v MetadataVersion) Line() string {
	line, _, _ := strings.Cut(v.Name, "-")
	return line
}

// MetadataVersions lists the versions release r knows, lowest first, stable or not.
func (r Release) MetadataVersions() []MetadataVersion {
	return slices.DeleteFunc(slices.Clone(metadataVersions), func(v MetadataVersion) bool { return !v.KnownTo(r) })
}

// LatestMetadataVersion returns the newest version release r knows, stable or not.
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

// MetadataVersionAt finds the version of a feature level as release r knows it.
func (r Release) MetadataVersionAt(level int16) (MetadataVersion, bool) {
	for _, v := range metadataVersions {
		if v.Level == level && v.KnownTo(r) {
			return v, true
		}
	}
	return MetadataVersion{}, false
}

// MetadataVersionName returns the name of a metadata.version level in the newest release
// that has it, or "" if the level is unknown.
func MetadataVersionName(level int16) string {
	for _, r := range slices.Backward(All()) {
		if v, ok := r.MetadataVersionAt(level); ok {
			return v.Name
		}
	}
	return ""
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

// versionKey keeps the first two segments of a version, or three if it starts with "0.".
// As with Java's String.split, trailing empty segments do not count.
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

// The features that the storage tool treats specially.
const (
	MetadataVersionFeature = "metadata.version"
	KRaftVersionFeature    = "kraft.version"
)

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

// never is a range that contains no release, because it ends before it starts.
var never = Range{Since: 1, Until: 0}

// features lists the features in the order of Kafka's enumeration. The source is
// `kafka-storage version-mapping` and `format --feature` of each release.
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
	{Name: "eligible.leader.replicas.version", levels: []FeatureLevel{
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

// Features lists the features release r knows besides metadata.version, in Kafka's order.
func (r Release) Features() []Feature {
	return slices.DeleteFunc(slices.Clone(features), func(f Feature) bool {
		return !slices.ContainsFunc(f.levels, func(l FeatureLevel) bool { return l.known.Contains(r) })
	})
}

// Feature finds a feature by name among those release r knows.
func (r Release) Feature(name string) (Feature, bool) {
	for _, f := range r.Features() {
		if f.Name == name {
			return f, true
		}
	}
	return Feature{}, false
}

// Level looks up a nonzero level in release r. Levels that are not ready for production
// are found only if unstable is set.
func (f Feature) Level(r Release, level int16, unstable bool) (FeatureLevel, bool) {
	for _, l := range f.levels {
		isAllowed := unstable || l.production.Contains(r)
		if l.Level == level && l.known.Contains(r) && isAllowed {
			return l, true
		}
	}
	return FeatureLevel{}, false
}

// Default returns the default level of the feature in release r at a metadata.version
// level. It need not check for stability, because an unstable level is the default only
// for an unstable metadata.version.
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

// The releases in which the storage tool has a certain behavior, as observed with Kafka
// 3.3.2 to 4.4.0.
var (
	// FormatsByName means that a directory counts as formatted if it has any entry named
	// meta.properties, and that the cluster ID must be a UUID.
	FormatsByName = Until(V3_6)

	// DirectoryIDs means that meta.properties has a directory.id (KIP-858).
	DirectoryIDs = Since(V3_7)

	// SkipsBrokenDirectories means that an unreadable directory is skipped instead of
	// causing a failure.
	SkipsBrokenDirectories = Since(V3_8)

	// ChoosesLevels means that feature levels and initial voters can be specified
	// (KIP-1022, KIP-853).
	ChoosesLevels = Since(V3_9)

	// BootstrapInSnapshot means that a controller has its bootstrap records in the
	// snapshot at offset 0 and epoch 0 instead of in bootstrap.checkpoint.
	BootstrapInSnapshot = Since(V4_4)
)
