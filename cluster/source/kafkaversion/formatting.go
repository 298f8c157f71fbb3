// This file determines the Kafka version for which a node is formatted.

package kafkaversion

import (
	"fmt"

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

// RequireForFormatting returns an error if the Kafka version is only a guess, because a node
// does not start on files that were written for a newer version. Otherwise, it returns a note
// for the user, which is empty if the user specified the version or if [FutureNote] applies.
//
// isPortable is true if the files do not depend on the version. commandLine is the user's
// command, which the hint repeats.
func (r Result) RequireForFormatting(isPortable bool, commandLine string) (note string, err error) {
	switch {
	case r.From == "" && isPortable:
		return fmt.Sprintf("no Kafka version was detected; checking the configuration against Kafka %s", r.Release), nil
	case r.Guess != "":
		hint := "set KAFKA_HOME, or pass the version that this node runs (see kafka-topics.sh --version): " +
			commandLine + " --kafka-version VERSION"
		return "", fault.New(fault.Usage, hint, "%s", r.Guess)
	case r.From != Flag && r.From != Variable && !r.Release.IsFuture():
		return fmt.Sprintf("detected Kafka %s (from %s)", r.Release, r.From), nil
	}
	return "", nil
}
