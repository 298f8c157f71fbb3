package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/collection"
)

// A Target is an opened path argument. It is either a set of logs or a single file.
type Target struct {
	Src     *source.Source // the storage that contains the logs or the file
	Logs    []*metalog.Log // the logs in a directory, an archive or a cluster
	File    string         // the name of the single file within Src; empty if there are logs
	Earlier bool           // the logs have been rewound to an earlier point, as with DIR@POINT

	// Collection is nil unless the path is an archive of kraftctl collect, or is on another
	// machine.
	Collection *collection.Collection
}

// Targets holds the opened path arguments of a command. They stay open until the end of
// the [App.Scope].
type Targets struct {
	List []Target
	app  *App
}

const (
	noMetadataMessage = "no metadata log or snapshot found"

	metadataHint = "specify the node's metadata.log.dir (by default the first entry of log.dirs), its " +
		metalog.PartitionDir + " directory, or a file in that directory"
)

// pathHint lists the kinds of paths that can be opened.
const pathHint = "specify a log directory, its " + metalog.PartitionDir + " directory, a log file, " +
	"an archive (backup.tar.zst), a path on another host (ssh://HOST/PATH) " +
	"or a running cluster (kafka://CONTROLLER:9093)"

// OpenTargets opens each path as a single file, or as one metadata log for each node in or
// below the path. It returns a usage error for a path that contains no metadata.
func OpenTargets(app *App, paths []string) (*Targets, error) {
	t, err := OpenMetadata(app, paths)
	for i := range t.List {
		t.List[i].Logs = metalog.OnePerNode(t.List[i].Logs)
	}
	return t, err
}

// OpenMetadata is like [OpenTargets], but keeps every log directory of a node that contains
// metadata, even if that is only bootstrap.checkpoint.
func OpenMetadata(app *App, paths []string) (*Targets, error) {
	isMetadata := func(log *metalog.Log) bool { return !log.IsTopic && log.LogDir().HasMetadata() }
	return openTargets(app, paths, isMetadata, noMetadataMessage, metadataHint)
}

// OpenPartitions is like [OpenMetadata], but also accepts the partitions of topics.
func OpenPartitions(app *App, paths []string) (*Targets, error) {
	hasRecords := func(log *metalog.Log) bool { return log.LogDir().HasMetadata() }
	return openTargets(app, paths, hasRecords, noMetadataMessage, metadataHint)
}

// OpenNodeDirs is like [OpenMetadata], but also accepts log directories without metadata,
// such as one that holds only topics, or that of a Kafka 4.4 broker that has never run.
func OpenNodeDirs(app *App, paths []string) (*Targets, error) {
	anyLog := func(*metalog.Log) bool { return true }
	return openTargets(app, paths, anyLog, "no Kafka log directory found", pathHint)
}

// openTargets opens the paths and keeps the logs that satisfy wanted. If a path is not a
// single file and has no such log, it returns a usage error with the given message and hint.
// The result is not nil even after an error.
func openTargets(app *App, paths []string, wanted func(*metalog.Log) bool, message, hint string) (*Targets, error) {
	t := &Targets{app: app}
	if err := app.requireHosts(paths); err != nil {
		return t, err
	}

	for _, path := range paths {
		target, err := OpenTarget(app, path, pathHint)
		if err != nil {
			return t, err
		}

		target.Logs = slices.DeleteFunc(target.Logs, func(log *metalog.Log) bool { return !wanted(log) })
		if target.File == "" && len(target.Logs) == 0 {
			return t, UsageError(fmt.Errorf("%s: %s", target.Src.DisplayPath, message), hint)
		}
		t.List = append(t.List, target)
	}
	return t, nil
}

// OpenTarget opens a single file, or all log directories in or below a path, including those
// without a metadata log. For DIR@POINT, the logs are rewound to that point. hint is shown
// if the path does not exist.
func OpenTarget(app *App, argument, hint string) (Target, error) {
	path, point := SplitPoint(argument)
	src, err := openSource(app, path, hint)
	if err != nil {
		return Target{}, err
	}

	isFile := src.Name != "." // the name of a directory is "."
	if isFile {
		if point != "" {
			return Target{}, UsageError(
				fmt.Errorf("path %s is a single file, but @%s requires a log directory", path, point),
				"specify the directory that contains the file")
		}
		return Target{Src: src, File: src.Name}, nil
	}

	target, err := findLogs(app, src, point)
	if opened := app.archives[path]; opened != nil {
		target.Collection = opened.collection
	}
	return target, err
}

// findLogs returns the target with all log directories of src, rewound to point unless that
// is empty.
func findLogs(app *App, src *source.Source, point string) (Target, error) {
	target := Target{Src: src, Earlier: point != ""}
	dirs, err := metalog.Find(src.FS, src.Dir, src.DisplayPath)
	if target.Earlier && err == nil {
		dirs, err = rewindSource(app, src, dirs, point)
	}

	for _, dir := range dirs {
		target.Logs = append(target.Logs, dir.Log)
	}
	return target, UsageError(err, "")
}

// rewindSource replaces the file system of src with a view in which the logs in dirs end at
// point, and returns the log directories of that view.
func rewindSource(app *App, src *source.Source, dirs []metalog.LogDir, point string) ([]metalog.LogDir, error) {
	for _, dir := range dirs {
		if !dir.HasMetadata() {
			continue
		}

		end, err := EndAt(app, dir.Log, point)
		if err != nil {
			return nil, err
		}
		earlier, err := dir.Log.Earlier(src.FS, end)
		if err != nil {
			return nil, UsageError(err, "run 'kraftctl inspect ls' to see the offsets and times that the log covers")
		}
		app.closeWithScope(earlier)
		src.FS = earlier
	}

	src.DisplayPath += "@" + point
	return metalog.Find(src.FS, src.Dir, src.DisplayPath)
}

// Rewind replaces log, which belongs to the target t.List[index], with a view of the log as it
// was before an offset. Unlike DIR@POINT, it does not change the name of the target.
func (t *Targets) Rewind(index int, log *metalog.Log, offset int64) error {
	target := &t.List[index]
	earlier, err := log.Earlier(target.Src.FS, offset)
	if err != nil {
		return err
	}
	t.app.closeWithScope(earlier)
	target.Src.FS = earlier
	target.Earlier = true

	// Find the same log again in the rewound file system.
	dirs, err := metalog.Find(target.Src.FS, target.Src.Dir, target.Src.DisplayPath)
	for _, dir := range dirs {
		if dir.Log.Dir == log.Dir {
			target.Logs[slices.Index(target.Logs, log)] = dir.Log
		}
	}
	return err
}

// Logs returns the logs of all targets, or a usage error if one is a single file.
func (t *Targets) Logs() ([]*metalog.Log, error) {
	var logs []*metalog.Log
	for _, target := range t.List {
		if target.File != "" {
			err := fmt.Errorf("path %s is a single file, but this command requires a complete metadata log",
				target.Src.Path(target.File))
			return nil, UsageError(err, "specify a node's log directory, or an archive of that directory")
		}
		logs = append(logs, target.Logs...)
	}
	return logs, nil
}

// Logs takes the results of a function such as [OpenTargets], and adds the result of
// [Targets.Logs]:
//
//	targets, logs, err := Logs(OpenTargets(app, paths))
func Logs(t *Targets, err error) (*Targets, []*metalog.Log, error) {
	if err != nil {
		return t, nil, err
	}
	logs, err := t.Logs()
	return t, logs, err
}

// CompletePath is the shell completion for a path argument. It offers file names, or the
// kafka:// scheme if typed is a prefix of that scheme and matches no file.
func CompletePath(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	files, _ := filepath.Glob(typed + "*")                  // an invalid pattern matches no file
	mayBeAddress := strings.HasPrefix(remote.Scheme, typed) //nolint:gocritic // typed is the prefix
	if len(files) > 0 || !mayBeAddress {
		return nil, cobra.ShellCompDirectiveDefault
	}

	completion := remote.Scheme + "\tHOST:PORT of a controller, for a running cluster"
	return []string{completion}, cobra.ShellCompDirectiveNoSpace
}
