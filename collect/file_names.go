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
	snapshotExtensionPattern = text.LazyRegexp(`\.checkpoint(\.part|\.deleted)?$`)
	snapshotIDPattern        = text.LazyRegexp(`^\d{20}.\d{10}`)
)

// hasInvalidSnapshotID reports whether Kafka will mistake a file in the metadata log's
// directory for a snapshot, and fail to parse its name (Snapshots.parse).
func hasInvalidSnapshotID(name string) bool {
	return snapshotExtensionPattern().MatchString(name) && !snapshotIDPattern().MatchString(name)
}
