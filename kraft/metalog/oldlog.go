package metalog

// This file recognizes the metadata logs that are kept in their log directory after they have been
// replaced.

import (
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// movedAsidePattern matches the name of a log that an operator has renamed with the time and a
// [StraySuffix], such as __cluster_metadata-0.20260131T120000Z-stray.
var movedAsidePattern = text.LazyRegexp(`^` + PartitionDir + `\.\d{8}T\d{6}Z-stray`)

// StraySuffix returns the suffix with which Kafka ignores a metadata log whose directory is named
// __cluster_metadata-0.LABEL and that suffix. metadataVersion is the cluster's level of
// metadata.version, or 0 if it is unknown.
func StraySuffix(metadataVersion int16) string {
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
