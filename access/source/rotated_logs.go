package source

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/text"
)

// rotatedName matches names such as server.log.2026-01-02-15 and server.log.1. Group 1 is the name
// that the file had while it was written.
var rotatedName = text.LazyRegexp(`^(.+\.(?:log|out))[.-]\d[\d.-]*$`)

// JoinRotatedLogs returns one log for all files that have the same directory and base name. That log
// has the path of the newest file, and its [ServerLog.Tail] continues into the older files.
func JoinRotatedLogs(files []*ServerLog) []*ServerLog {
	var paths []string
	filesByPath := map[string][]*ServerLog{}
	for _, file := range files {
		path := file.currentPath()
		if filesByPath[path] == nil {
			paths = append(paths, path)
		}
		if !slices.ContainsFunc(filesByPath[path], file.IsSameFile) {
			filesByPath[path] = append(filesByPath[path], file)
		}
	}

	var logs []*ServerLog
	for _, path := range paths {
		logs = append(logs, joinFiles(filesByPath[path]))
	}
	return logs
}

// joinFiles returns the log that consists of the given files, and reorders them.
func joinFiles(files []*ServerLog) *ServerLog {
	if len(files) == 1 {
		return files[0]
	}

	// The entries decide, because a higher number can mean an older or a newer file, and copying
	// changes the modification times.
	endTimes := map[*ServerLog]time.Time{}
	for _, file := range files {
		tail, _ := file.FileTail() // [ServerLog.Tail] reports the error
		endTimes[file] = explain.EndTime(tail)
	}
	slices.SortFunc(files, func(a, b *ServerLog) int {
		switch {
		case a.IsRotated() == b.IsRotated():
			return cmp.Or(endTimes[b].Compare(endTimes[a]), cmp.Compare(b.Path, a.Path))
		case a.IsRotated():
			return 1
		default:
			return -1
		}
	})

	log := *files[0]
	log.rotated = files[1:]
	return &log
}

// IsRotated reports whether the newest file of the log is one that Kafka no longer writes to.
func (l *ServerLog) IsRotated() bool { return rotatedName().MatchString(l.Path) }

// currentPath returns the path that the file had while it was written.
func (l *ServerLog) currentPath() string {
	path := rotatedName().ReplaceAllString(l.Path, "$1")
	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return path
}
