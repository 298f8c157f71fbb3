// This file determines the Kafka version for which a node is formatted.

package kafkaversion

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ForLevel returns the oldest Kafka version that supports the metadata.version level found in
// dir and accepts the node's configuration, which check parses. Every later version can read
// the files that this version writes.
//
// If all such versions reject the configuration, it returns the newest, so that the caller
// reports why. A level above all known ones means [release.Next]. For any other level that
// no version supports, it returns the zero Result.
func ForLevel(level int16, dir string, check func(release.Release) *config.Verdict) Result {
	from := "metadata.version in " + dir
	if level > release.Newest().LatestMetadataVersion().Level {
		return Result{Release: release.Next(), From: from}
	}

	var detected Result
	for _, version := range release.All() {
		if !supportsLevel(version, level) {
			continue
		}
		detected = Result{Release: version, From: from}
		if check(version).Refusal == nil {
			break
		}
	}
	return detected
}

// supportsLevel reports whether version can run a metadata.version level in production. For
// the newest version, an unstable level also counts, because there is no later candidate.
func supportsLevel(version release.Release, level int16) bool {
	metadataVersion, isKnown := version.MetadataVersionAt(level)
	if !isKnown {
		return false
	}
	return metadataVersion.Stable(version) || version == release.Newest()
}

// These hints tell the user of a kraftctl command, or of a drop-in, how to specify the Kafka version.
const (
	FlagHint     = "add " + Flag + " with the Kafka version that this node runs"
	VariableHint = "set " + Variable + " to the Kafka version that this node runs"
)

// ChooseLayout returns req with the Release and the layout for which to format the node, and a
// note for the user. The note is empty if the user specified the version or if [FutureNote] applies.
//
// A node does not start on files that were written for a newer version, so a guess is never
// enough. If no version was detected, a request with --release-version gets the portable layout,
// which that version and all later ones can read. Any other request fails.
//
// check parses the node's configuration. hint is [FlagHint] or [VariableHint].
func (r Result) ChooseLayout(
	req format.Request, check func(release.Release) *config.Verdict, hint string,
) (chosen format.Request, note string, err error) {
	req.Release = r.Release
	if r.isSupported() {
		if r.From != Flag && r.From != Variable && !r.Release.IsFuture() {
			note = fmt.Sprintf("detected Kafka %s (from %s)", r.Release, r.From)
		}
		return req, note, nil
	}
	if r.isFound() {
		// No layout is known to suit the unsupported Kafka that is installed.
		return req, "", fault.New(fault.Usage, hint, "%s", r.Guess)
	}

	namesOldestVersion := req.ReleaseVersion != nil || (req.Portable && req.SetsMetadataVersion())
	if !namesOldestVersion {
		const fix = "add --release-version VERSION, such as 3.9, to format for that version and later ones"
		return req, "", refuse(r.Guess, fix, hint)
	}

	// The node's roles and voters are available even if the newest version rejects the file.
	parsed := req
	parsed.Node = check(release.Newest()).Node
	oldest, err := parsed.OldestReader()
	if err != nil {
		return req, "", refuse(err.Error(), "change --release-version or --feature", hint)
	}

	req.Release = newestAccepting(oldest, check)
	req.Portable = true
	return req, fmt.Sprintf("%s; using a layout for Kafka %s and later", r.Guess, oldest), nil
}

// refuse returns a usage error with two alternative fixes, each on its own line.
func refuse(message, fix, otherFix string) error {
	refusal := fault.New(fault.Usage, "or "+otherFix, "%s", message)
	refusal.Details = []string{"hint: " + fix}
	return refusal
}

// newestAccepting returns the newest Kafka version since oldest that accepts the configuration,
// because the node may run any of them. If all reject the configuration, it returns oldest, so
// that the caller reports why the version that the user named does.
func newestAccepting(oldest release.Release, check func(release.Release) *config.Verdict) release.Release {
	for _, version := range slices.Backward(release.All()) {
		if version > oldest && check(version).Refusal == nil {
			return version
		}
	}
	return oldest
}
