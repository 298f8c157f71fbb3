package datadir

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// offsetExtensions are the extensions of the files whose names Kafka parses as offsets when
// it loads a log (LogLoader.load, ProducerStateManager.listSnapshotFiles).
var offsetExtensions = []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"}

// OffsetInFileName returns the number before the first dot in a file name, and reports whether
// there is one (LogFileUtils.offsetFromFileName).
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
