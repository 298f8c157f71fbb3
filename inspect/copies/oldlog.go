// This file names the metadata logs that are kept after they have been replaced. An old log
// may be the last copy, so it stays in its log directory, where a rename is atomic and the
// storage is persistent.

package copies

import (
	"path/filepath"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// OldLogName returns a name under which Kafka ignores a metadata log in a log directory, such
// as __cluster_metadata-0.LABEL-stray. label must not contain dots or spaces. metadataVersion
// is the cluster's level of metadata.version, or 0 if it is unknown.
func OldLogName(label string, metadataVersion int16) string {
	return metalog.PartitionDir + "." + label + straySuffix(metadataVersion)
}

// MoveAsideCommand returns a shell command that renames the metadata log in logDir to an
// [OldLogName] with the current time, which [metalog.Find] skips. If logDir is empty, the command
// must run in the node's metadata log directory.
func MoveAsideCommand(logDir string, metadataVersion int16) finding.Command {
	return finding.MoveAsideAs(filepath.Join(logDir, metalog.PartitionDir), straySuffix(metadataVersion))
}

// straySuffix returns the suffix with which Kafka ignores a metadata log whose directory is named
// __cluster_metadata-0.LABEL and that suffix. metadataVersion is the cluster's level of
// metadata.version, or 0 if it is unknown.
func straySuffix(metadataVersion int16) string {
	// Kafka treats the directory as an inactive replica, and skips inactive replicas of the
	// metadata log (kafka.log.LogManager.loadLogs; observed on 3.6.2 to 4.4.0).
	suffix := "-stray"

	// An older broker cannot parse that name and fails to start, but skips a future replica
	// of the metadata log (observed on 3.3.2, 3.5.2 and 3.6.0).
	if metadataVersion < release.LevelStray {
		suffix += "-future"
	}
	return suffix
}
