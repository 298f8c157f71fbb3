// This file determines the Kafka version for which a node is formatted.

package kafkaversion

import (
	"fmt"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ForLevel returns the oldest Kafka version that supports the metadata.version level on a node's
// disk and accepts the node's configuration, which check parses. Every later version can read
// the files that this version writes.
//
// If all such versions reject the configuration, it returns the newest, so that the caller
// reports why. A level above all known ones means [release.Next]. It returns the zero Result for
// a disk without a level, and for the leftovers of an interrupted format.
func ForLevel(level int16, check Check) Result {
	if level <= 0 {
		return Result{}
	}
	node := check(release.Newest()).Node
	if _, isEmpty := format.ReadClusterID(node); isEmpty {
		return Result{}
	}

	from := "metadata.version in " + node.MetadataLogDir
	if level > release.Newest().LatestMetadataVersion().Level {
		return Result{Release: release.Next(), From: from}
	}

	version := release.OldestSupporting(level).Known()
	for check(version).Refusal != nil && version < release.Newest() && SupportsLevel(version+1, level) {
		version++
	}
	return Result{Release: version, From: from}
}

// SupportsLevel reports whether version can run a metadata.version level in production. For
// the newest version, an unstable level also counts, because there is no later candidate.
func SupportsLevel(version release.Release, level int16) bool {
	_, isKnown := version.MetadataVersionAt(level)
	return isKnown && version >= release.OldestSupporting(level).Known()
}

// These hints tell the user of a kraftctl command, or of a drop-in, how to specify the Kafka version.
const (
	FlagHint     = "add " + Flag + " with the Kafka version that this node runs"
	VariableHint = "set " + Variable + " to the Kafka version that this node runs"
)

// Node describes the node for which [Result.ChooseLayout] chooses.
type Node struct {
	Check Check

	// FromDisk returns the version that the node's formatted disk shows (see [ForLevel]), or the
	// zero Result. It is called only if needed, and is nil if the disk is not a source.
	FromDisk func() Result
}

// ChooseLayout returns req with the Release and the layout for which to format node, and a note
// for the user, which may be empty. r is the version that was given or installed.
//
// This is the rule for every command that formats: the Kafka version that was given or installed;
// otherwise --release-version; otherwise what a formatted disk shows. A node does not start on files
// that were written for a newer version, so it fails if there is only a guess.
//
// hint is [FlagHint] or [VariableHint].
func (r Result) ChooseLayout(
	req format.Request, node Node, hint string,
) (chosen format.Request, note string, err error) {
	req.Release = r.Release
	if r.isSupported() {
		// The caller has printed the FutureNote when it detected the version.
		if r.From != Flag && r.From != Variable && !r.Release.IsFuture() {
			note = r.describe()
		}
		return req, note, nil
	}
	if r.isFound() {
		// No layout is known to suit the unsupported Kafka that is installed.
		return req, "", fault.New(fault.Usage, hint, "%s", r.Guess)
	}

	namesOldestVersion := req.ReleaseVersion != nil
	if namesOldestVersion {
		chosen, err = choosePortableLayout(req, node, hint)
		if err == nil {
			return chosen, "", nil
		}
	} else {
		const fix = "add --release-version VERSION, such as 3.9, to format for that version and later ones"
		err = refuse(r.Guess, fix, hint)
	}

	var fromDisk Result
	if node.FromDisk != nil {
		fromDisk = node.FromDisk()
	}
	if !fromDisk.isFound() {
		return req, "", err
	}
	req.Release = fromDisk.Release
	note = fromDisk.describe()

	// The levels of a formatted node have been chosen, so flags that no longer suit it do not matter.
	if namesOldestVersion {
		req.ReleaseVersion = nil
		req.Features = nil
		note = fmt.Sprintf("ignoring the requested metadata.version (%s); %s", err, note)
	}
	return req, note, nil
}

// describe returns the note for a version that the user has not specified.
func (r Result) describe() string {
	if r.Release.IsFuture() {
		return FutureNote(r.Release)
	}
	return fmt.Sprintf("detected Kafka %s (from %s)", r.Release, r.From)
}

// choosePortableLayout returns req with the layout that the Kafka version of the requested
// metadata.version and all later ones can read.
func choosePortableLayout(req format.Request, node Node, hint string) (format.Request, error) {
	if name := req.ReleaseVersion; name != nil {
		if _, isKnown := release.LevelOf(*name); !isKnown {
			fix := fmt.Sprintf("pass a version from %s to %s; a later Kafka can read the layout for %[2]s",
				release.Oldest(), release.Newest())
			return req, fault.New(fault.Usage, fix, "unknown version %q in --release-version", *name)
		}
	}

	// The node's roles and voters are available even if the newest version rejects the file.
	parsed := req
	parsed.Node = node.Check(release.Newest()).Node
	oldest, err := parsed.OldestReader()
	if err != nil {
		return req, refuse(err.Error(), "change --release-version or --feature", hint)
	}

	// The node may run any version since oldest. If all reject the configuration, the caller
	// reports why the version that the user named does.
	req.Release = oldest
	if newest, found := NewestAccepting(release.Since(oldest), node.Check); found {
		req.Release = newest
	}
	req.OldestRelease = &oldest
	return req, nil
}

// refuse returns a usage error with two alternative fixes, each on its own line.
func refuse(message, fix, otherFix string) error {
	refusal := fault.New(fault.Usage, "or "+otherFix, "%s", message)
	refusal.Details = []string{"hint: " + fix}
	return refusal
}
