package metalog

// This file recognizes the file names that Kafka fails to parse when it loads a log.

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// offsetExtensions are the extensions of the files whose names Kafka parses as offsets when
// it loads a log (LogLoader.load, ProducerStateManager.listSnapshotFiles).
var offsetExtensions = []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"}

// OffsetInFileName parses the text before the first dot (LogFileUtils.offsetFromFileName).
func OffsetInFileName(name string) (offset int64, ok bool) {
	prefix, _, _ := strings.Cut(name, ".")
	offset, err := strconv.ParseInt(prefix, 10, 64)
	return offset, err == nil
}

// HasInvalidOffset reports whether Kafka will fail to parse the name of a file in a
// partition's directory.
func HasInvalidOffset(name string) bool {
	_, isValid := OffsetInFileName(name)
	return !isValid && slices.Contains(offsetExtensions, path.Ext(name))
}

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
	return HasInvalidOffset(name) || hasInvalidSnapshotID(name)
}

// ForeignFiles returns the paths of the log's files whose names Kafka cannot parse.
func (l *Log) ForeignFiles() []string {
	isPartition := path.Base(l.Dir) == PartitionDir || path.Base(l.Path("")) == PartitionDir
	if !isPartition {
		return nil // the node has never run, and l is the log directory itself
	}

	var paths []string
	for _, file := range l.Files {
		if IsForeignName(file.Base) {
			paths = append(paths, l.Path(file.Base))
		}
	}
	return paths
}
