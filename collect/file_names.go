package collect

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// offsetExtensions are the extensions of the files whose names Kafka parses as offsets when
// it loads a log (LogLoader.load, ProducerStateManager.listSnapshotFiles).
var offsetExtensions = []string{segmentExtension, ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"}

// offsetInFileName parses the text before the first dot (LogFileUtils.offsetFromFileName).
func offsetInFileName(name string) (offset int64, ok bool) {
	prefix, _, _ := strings.Cut(name, ".")
	offset, err := strconv.ParseInt(prefix, 10, 64)
	return offset, err == nil
}

// hasInvalidOffset reports whether Kafka will fail to parse the name of a file in a
// partition's directory.
func hasInvalidOffset(name string) bool {
	_, isValid := offsetInFileName(name)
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
