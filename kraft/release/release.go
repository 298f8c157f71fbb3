// Package release holds what every Apache Kafka release line knows, as tables: metadata versions,
// feature levels, behaviour of the storage tool, and configuration keys. Nothing here decides;
// callers look a row up and act on it.
package release

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Release is one line of Apache Kafka releases, such as 3.9. Patch releases of a line read and write
// the same files and, except for each [PatchDefect], read a configuration alike.
// Lines are ordered: a < b means a was released before b.
type Release int8

// The release lines that can run a KRaft node in production form.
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

// lines names each line, the patch release whose behaviour the tables record, and the commit that was built from.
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

// String is the line's name, such as "3.9".
func (r Release) String() string { return lines[r].name }

// MarshalText returns the line's name.
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText accepts the same text as [Parse].
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = Parse(string(text))
	return err
}

// Observed returns the patch release whose behaviour the tables record, such as "3.9.2".
func (r Release) Observed() string { return lines[r].observed }

// Commit returns the commit the observed patch release was built from, as Kafka prints it.
func (r Release) Commit() string { return lines[r].commit }

// Range is a span of release lines, both ends included.
type Range struct {
	Since Release `json:"since"`
	Until Release `json:"until"`
}

// Contains reports whether r lies within the range.
func (g Range) Contains(r Release) bool { return g.Since <= r && r <= g.Until }

// Since returns the range from r to the newest line.
func Since(r Release) Range { return Range{r, Newest()} }

// Until returns the range from the oldest line to r.
func Until(r Release) Range { return Range{Oldest(), r} }

// UnknownError reports that a text names no release line the tables describe.
type UnknownError struct{ Text string }

func (e *UnknownError) Error() string {
	text := fmt.Sprintf("unknown Kafka version %q: must be %s to %s, with an optional patch number (such as %s)",
		e.Text, Oldest(), Newest(), Newest().Observed())
	if r, err := ParseConfluent(e.Text); err == nil {
		text += fmt.Sprintf("; Confluent Platform %s includes Kafka %s", e.Text, r)
	}
	return text
}

// Parse reads a release such as "3.9" or "3.9.2". What follows the first two numbers selects the same line: a patch number, "-rc1", and
// what vendors add, as in "3.9.0.redhat-00001" and "3.7.2.1". "7.9.1-ccs" and "7.9.1-ce" are the Kafka in Confluent Platform 7.9.
// The error is an *UnknownError.
func Parse(text string) (Release, error) {
	_, suffix, _ := strings.Cut(text, "-")
	if suffix == "ccs" || suffix == "ce" {
		return ParseConfluent(text)
	}
	return parse(text, 0)
}

// confluentAhead is by how much the first number of Confluent Platform is ahead of that of the Kafka in it; the second is the same.
// Source: its page "Supported Versions and Interoperability", 7.3 … 8.1.
const confluentAhead = 4

// ParseConfluent returns the Kafka in a release of Confluent Platform: "7.9.1" has 3.9 and "8.1" has 4.1. The error is an *UnknownError.
func ParseConfluent(text string) (Release, error) { return parse(text, confluentAhead) }

// parse reads a version whose first number is ahead of Kafka's.
func parse(text string, ahead int) (Release, error) {
	parts := strings.SplitN(strings.TrimPrefix(text, "v"), ".", 3)
	if len(parts) < 2 || len(parts) == 3 && strings.TrimLeft(parts[2], "0123456789") == parts[2] {
		return 0, &UnknownError{text}
	}
	major, err := strconv.Atoi(parts[0])
	if err != nil {
		return 0, &UnknownError{text}
	}
	name := strconv.Itoa(major-ahead) + "." + parts[1]
	for i, line := range lines {
		if line.name == name {
			return Release(i), nil
		}
	}
	return 0, &UnknownError{text}
}

// MetadataVersion is one value of the feature metadata.version
// (org.apache.kafka.server.common.MetadataVersion).
type MetadataVersion struct {
	Name  string // the full name, such as "4.0-IV3"
	Level int16  // the feature level; −1 for the versions before KRaft, which have none

	known, stable Range
}

// Levels a rule of the storage tool is tied to.
const (
	LevelKRaft       int16 = 1  // 3.0-IV1, the first metadata.version of a KRaft cluster
	LevelBootstrap   int16 = 4  // 3.3-IV0, the first one that can be written into a bootstrap snapshot
	LevelMigration   int16 = 8  // 3.4-IV0, the first one a ZooKeeper cluster can migrate with (KIP-866)
	LevelScram       int16 = 11 // 3.5-IV2, the first one with SCRAM credential records (KIP-900)
	LevelDirectories int16 = 17 // 3.7-IV2, the first one with several log directories on a broker (KIP-858)
)

// Migrating are the releases that can take a cluster from ZooKeeper to KRaft.
var Migrating = Range{V3_4, V3_9}

// metadataVersions lists every version in order, with the releases that know its name and those that hold it
// to be stable. Seen in `kafka-storage format -r` and `version-mapping` of each release.
var metadataVersions = slices.Concat(
	preKRaft("0.8.0", "0.8.1", "0.8.2", "0.9.0", "0.10.0-IV0", "0.10.0-IV1", "0.10.1-IV0", "0.10.1-IV1", "0.10.1-IV2",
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

func preKRaft(names ...string) []MetadataVersion {
	versions := make([]MetadataVersion, len(names))
	for i, name := range names {
		versions[i] = MetadataVersion{name, -1, Until(V3_9), Until(V3_9)}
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
	return r.newest(MetadataVersion.KnownTo)
}

// LatestStableMetadataVersion returns the version release r formats with when none is asked for.
func (r Release) LatestStableMetadataVersion() MetadataVersion {
	return r.newest(MetadataVersion.Stable)
}

func (r Release) newest(wanted func(MetadataVersion, Release) bool) MetadataVersion {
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

// MetadataVersionName returns the name of a level of metadata.version, in whichever release has it; "" when none has.
func MetadataVersionName(level int16) string {
	for _, r := range slices.Backward(All()) {
		if v, ok := r.MetadataVersionAt(level); ok {
			return v.Name
		}
	}
	return ""
}

// ParseMetadataVersion finds the version a text such as "3.5", "3.5.1" or "3.5-IV2" means to release r, as
// MetadataVersion.fromVersionString does: segments beyond the second (the third after "0.") are dropped, then the
// text is either a full name or a line, which means that line's last stable version.
func (r Release) ParseMetadataVersion(text string) (MetadataVersion, bool) {
	key := versionKey(text)
	for _, v := range slices.Backward(metadataVersions) {
		if v.KnownTo(r) && (v.Name == key || v.Stable(r) && v.Line() == key) {
			return v, true
		}
	}
	return MetadataVersion{}, false
}

// versionKey drops the segments of a version that say nothing about its metadata.version. As with
// String.split, empty segments at the end do not count.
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

// Names of features the storage tool treats in a way of their own.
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

// FeatureLevel is one level above zero of a feature, as a span of releases knows it.
type FeatureLevel struct {
	Level       int16
	Needs       int16 // the metadata.version level this level depends on; 0 is none
	defaultFrom int16 // the metadata.version level from which this level is the default
	// known and production are the releases that know the level, and that accept it without the unstable switch.
	known, production Range
}

// never is the range of no release.
var never = Range{Since: 1, Until: 0}

// features lists them in the order of Kafka's enumeration, which version-mapping prints. Seen in
// `kafka-storage version-mapping` and `format --feature` of each release.
var features = []Feature{
	{KRaftVersionFeature, []FeatureLevel{
		{1, 0, 21, Since(V3_9), Since(V3_9)},
	}},
	{"transaction.version", []FeatureLevel{
		{1, 0, 22, Range{V3_9, V3_9}, never},
		{2, 0, 22, Range{V3_9, V3_9}, never},
		{1, 0, 24, Since(V4_0), Since(V4_0)},
		{2, 0, 24, Since(V4_0), Since(V4_0)},
	}},
	{"group.version", []FeatureLevel{
		{1, 0, 22, Since(V4_0), Since(V4_0)},
	}},
	{"eligible.leader.replicas.version", []FeatureLevel{
		{1, 23, 26, Since(V4_0), Since(V4_0)},
	}},
	{"share.version", []FeatureLevel{
		{1, 0, 28, Since(V4_1), Since(V4_1)},
		{2, 0, 31, Since(V4_4), Since(V4_4)},
	}},
	{"streams.version", []FeatureLevel{
		{1, 0, 29, Since(V4_1), Since(V4_2)},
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

// Level finds a level above zero as release r knows it; unstable includes those not ready for production.
func (f Feature) Level(r Release, level int16, unstable bool) (FeatureLevel, bool) {
	for _, l := range f.levels {
		if l.Level == level && l.known.Contains(r) && (unstable || l.production.Contains(r)) {
			return l, true
		}
	}
	return FeatureLevel{}, false
}

// Default returns the level release r gives the feature at a metadata.version level: the highest whose time has come.
// Whether it is ready for production does not matter, since an unready one needs an unready metadata.version.
func (f Feature) Default(r Release, metadataVersion int16) int16 {
	var level int16
	for _, l := range f.levels {
		if l.known.Contains(r) && l.defaultFrom <= metadataVersion {
			level = max(level, l.Level)
		}
	}
	return level
}

// FeatureBase returns the metadata.version every level above zero of a feature needs in release r
// (Feature.validateVersion); false before features could be chosen (3.9).
func (r Release) FeatureBase() (MetadataVersion, bool) {
	switch {
	case r >= V4_0:
		return r.MetadataVersionAt(7)
	case r >= V3_9:
		return r.MetadataVersionAt(LevelBootstrap)
	}
	return MetadataVersion{}, false
}

// What Kafka does in some releases when it formats directories, as seen with 3.3.2 … 4.4.0.
var (
	FormatsByName          = Until(V3_6) // a directory is formatted when something in it is called meta.properties; the cluster ID has to be a UUID
	DirectoryIDs           = Since(V3_7) // meta.properties carries a directory.id (KIP-858)
	SkipsBrokenDirectories = Since(V3_8) // an unreadable directory is passed over instead of ending the run
	ChoosesLevels          = Since(V3_9) // the levels of features and the first voters can be chosen (KIP-1022, KIP-853)
	BootstrapInSnapshot    = Since(V4_4) // a controller has its bootstrap records in the 0-0 snapshot, and no bootstrap.checkpoint
)
