// This file recognizes the file names that Kafka fails to parse when it loads a log.

package load

import (
	"path"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

var (
	// snapshotExtensionPattern matches the end of the name of a complete, partial or
	// deleted snapshot, such as ".checkpoint.part".
	snapshotExtensionPattern = text.LazyRegexp(`\.checkpoint(\.part|\.deleted)?$`)

	// snapshotIDPattern matches the offset and epoch at the start of a snapshot's name, such
	// as "00000000000000000042-0000000003". It accepts any separator.
	snapshotIDPattern = text.LazyRegexp(`^\d{20}.\d{10}`)
)

// hasInvalidSnapshotID reports whether Kafka will mistake a file in the metadata log's
// directory for a snapshot, and fail to parse its name (Snapshots.parse).
func hasInvalidSnapshotID(name string) bool {
	return snapshotExtensionPattern().MatchString(name) && !snapshotIDPattern().MatchString(name)
}

// IsForeignName reports whether Kafka will fail to parse the name of a file in the metadata
// log's directory.
func IsForeignName(name string) bool {
	return datadir.HasInvalidOffset(name) || hasInvalidSnapshotID(name)
}

// ForeignFiles returns the paths of the files of log whose names Kafka cannot parse.
func ForeignFiles(log *metalog.Log) []string {
	isPartition := path.Base(log.Dir) == metalog.PartitionDir || path.Base(log.Path("")) == metalog.PartitionDir
	if !isPartition {
		return nil // the node has never run, and log is the log directory itself
	}

	var paths []string
	for _, file := range log.Files {
		if IsForeignName(file.Base) {
			paths = append(paths, log.Path(file.Base))
		}
	}
	return paths
}
