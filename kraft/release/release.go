// Package release describes how the release lines of Apache Kafka differ: their metadata
// versions, feature levels, configuration keys and storage tool behavior.
//
// A [Release] identifies a line such as 3.9. The facts are kept in tables whose rows each
// apply to a [Range] of releases, and callers look up the row for their release. The
// table of configuration keys is generated from the released jars. See
// docs/contributing/new-release.md for how to add a release.
//
// Only this package decides what is a secret: [HideValue] redacts a setting, and [HideSecrets] any text.
package release

import (
	"fmt"
	"strconv"
	"strings"
)

// Release is a line of Apache Kafka releases, such as 3.9. Patch releases of a line use
// the same file formats and, except for each [PatchDefect], interpret a configuration in
// the same way. Releases are ordered: a < b means that a is older than b.
//
// A Release can also be newer than the tables; see [Release.IsFuture].
type Release int16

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
func (r Release) String() string {
	if r.IsFuture() {
		return fmt.Sprintf("%d.%d", int(r/minorsPerMajor), int(r%minorsPerMajor))
	}
	return lines[r].name
}

// MarshalText returns the line's name.
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText accepts the same text as [Parse].
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = Parse(string(text))
	return err
}

// Observed returns the patch release whose behavior the tables record, such as "3.9.2".
func (r Release) Observed() string { return lines[r.Known()].observed }

// Commit returns the commit the observed patch release was built from, as Kafka prints it.
func (r Release) Commit() string { return lines[r.Known()].commit }

// Range is a span of release lines, both ends included.
type Range struct {
	Since Release `json:"since"`
	Until Release `json:"until"`
}

// Contains reports whether r lies within the range. A range that includes the newest line
// also includes all future lines.
func (span Range) Contains(r Release) bool { return span.Since <= r && r.Known() <= span.Until }

// Since returns the range from r to the newest line.
func Since(r Release) Range { return Range{Since: r, Until: Newest()} }

// Until returns the range from the oldest line to r.
func Until(r Release) Range { return Range{Since: Oldest(), Until: r} }

// never is a range that contains no release, because it ends before it starts.
var never = Range{Since: V3_4, Until: V3_3}

// UnknownError reports that Text is not the version of a known or future release line.
type UnknownError struct{ Text string }

// Error lists the valid versions, and adds a hint if the text looks like a version of
// Confluent Platform.
func (e *UnknownError) Error() string {
	text := fmt.Sprintf("unknown Kafka version %q: must be %s to %d.x, with an optional patch number (such as %s)",
		e.Text, Oldest(), lastFutureMajor(), Newest().Observed())
	if r, err := ParseConfluent(e.Text); err == nil && !r.IsFuture() {
		text += fmt.Sprintf("; Confluent Platform %s includes Kafka %s", e.Text, r)
	}
	return text
}

// Parse returns the release line of a version such as "3.9" or "3.9.2". It ignores the
// patch number and suffixes, as in "4.1.0-rc1", "3.9.0.redhat-00001" and "3.7.2.1".
// Versions that end in "-ccs" or "-ce" are parsed by [ParseConfluent]. The error is an
// [*UnknownError].
//
// A version after [Newest] is a future line, up to the end of the next major version.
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
	major, err := strconv.Atoi(majorText)
	if err != nil || !hasMinor {
		return 0, &UnknownError{Text: text}
	}

	// Any suffix may follow the patch number, as in 4.1.0-rc1.
	minorText, patchText, hasPatch := strings.Cut(afterMajor, ".")
	if hasPatch && !startsWithDigit(patchText) {
		return 0, &UnknownError{Text: text}
	}

	name := strconv.Itoa(major-majorOffset) + "." + minorText
	for i, line := range lines {
		if line.name == name {
			return Release(i), nil
		}
	}
	if future, ok := parseFuture(major-majorOffset, minorText); ok {
		return future, nil
	}
	return 0, &UnknownError{Text: text}
}

func startsWithDigit(s string) bool { return s != "" && '0' <= s[0] && s[0] <= '9' }

// Migrating is the range of releases that can migrate a cluster from ZooKeeper to KRaft.
var Migrating = Range{Since: V3_4, Until: V3_9}

// RequiresOAuthClaims is the range of releases whose validator for OAuth tokens does not start
// without an expected issuer and audience. Kafka 4.3.1 only logs a warning.
var RequiresOAuthClaims = Since(V4_4)

// Each of these ranges holds the releases in which kafka-storage has a certain behavior, as
// observed with Kafka 3.3.2 to 4.4.0.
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
