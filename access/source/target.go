package source

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/metalog/rewind"
)

// A Target is an opened path argument. It is either a set of logs or a single file.
type Target struct {
	Src     *inputfs.Source // the storage that contains the logs or the file
	Logs    []*metalog.Log  // the logs in a directory, an archive or a cluster
	File    string          // the name of the single file within Src; empty if there are logs
	Earlier bool            // the logs have been rewound to an earlier point, as with DIR@POINT

	// BackupArchive is nil unless the path is a backup of a node's disks, or is on another
	// machine.
	BackupArchive *archive.Archive
}

// IsLocal reports whether t shows the current files on this machine, and not an archive, a running
// cluster or an earlier point.
func (t Target) IsLocal() bool {
	isInArchive := t.Src.Root != nil
	return !t.IsLeaderLog() && !isInArchive && !t.Earlier
}

// IsLeaderLog reports whether t shows the current log of a running cluster's leader.
func (t Target) IsLeaderLog() bool {
	_, isView := t.Src.FS.(*kafka.View)
	return isView
}

// IsFetched reports whether the command has just read t from the disks of a host or a pod.
func (t Target) IsFetched() bool {
	return IsHost(t.Src.DisplayPath)
}

// Follow makes t, which was opened from argument, show the records that are appended from now on.
// It returns a usage error for a copy, which never grows.
func (t Target) Follow(argument string) error {
	if !t.IsLocal() && !IsCluster(argument) {
		return fault.New(fault.Usage, "remove --watch", "--watch requires a directory, but %s is %s",
			argument, cmp.Or(describeArgument(argument), "a copy of a log"))
	}
	if view, isView := t.Src.FS.(*kafka.View); isView {
		view.Follow()
	}
	return nil
}

// Targets holds the opened path arguments of a command. They stay open until the end of
// the [Opener.Scope].
type Targets struct {
	List   []Target
	opener *Opener
}

// pathHint lists the kinds of paths that can be opened.
const pathHint = "specify a log directory, its " + metalog.PartitionDir + " directory, a log file, " +
	"a node's server.properties, an archive (backup.tar.zst), a path on another host (ssh://HOST/PATH) " +
	"or a running cluster (kafka://CONTROLLER:9093)"

// OpenTargets calls [Opener.OpenTarget] for each path, and keeps only the selected logs. It returns
// a usage error for a path that is not a single file and has no such log.
func (o *Opener) OpenTargets(paths []string, selection LogSelection) (*Targets, error) {
	if err := o.requireHosts(paths); err != nil {
		return nil, err
	}

	targets := &Targets{opener: o}
	for _, path := range paths {
		target, err := o.OpenTarget(path, pathHint)
		if err != nil {
			return nil, err
		}

		target.Logs = slices.DeleteFunc(target.Logs, selection.excludes)
		if target.File == "" && len(target.Logs) == 0 {
			return nil, selection.notFoundError(target.Src.DisplayPath)
		}
		if selection == OneLogPerNode {
			target.Logs = onePerNode(target.Logs)
		}
		targets.List = append(targets.List, target)
	}
	return targets, nil
}

// OpenLogs is like [Opener.OpenTargets], for commands that cannot use single files. It also returns
// the result of [Targets.Logs].
func (o *Opener) OpenLogs(paths []string, selection LogSelection) (*Targets, []*metalog.Log, error) {
	targets, err := o.OpenTargets(paths, selection)
	if err != nil {
		return nil, nil, err
	}
	logs, err := targets.Logs()
	if err != nil {
		return nil, nil, err
	}
	return targets, logs, nil
}

// OpenTarget opens a single file, or all log directories in or below a path, including those
// without a metadata log. A node's configuration file stands for the log directories in it.
//
// If argument has the form DIR@POINT, the logs are rewound: they end at POINT, which is an
// offset or a time. hint is shown if the path does not exist.
func (o *Opener) OpenTarget(argument, hint string) (Target, error) {
	path, point := SplitPoint(argument)
	if ClassifyPath(path) == Config {
		return o.openConfiguredNode(path, point)
	}

	src, err := o.openSource(path, hint)
	if err != nil {
		return Target{}, err
	}

	isFile := src.Name != "." // the name of a directory is "."
	if isFile && point != "" {
		err := fmt.Errorf("path %s is a single file, but @%s requires a log directory", path, point)
		return Target{}, fault.AsUsage(err, "specify the directory that contains the file")
	}
	if isFile {
		target := Target{Src: src, File: src.Name}
		return target, target.rejectText()
	}

	target, err := o.findLogs(src, point)
	if err != nil {
		return Target{}, err
	}
	if opened := o.archives[path]; opened != nil {
		target.BackupArchive = opened.backup
	}
	return target, nil
}

// findLogs returns the target with all log directories of src, rewound to point unless that
// is empty.
func (o *Opener) findLogs(src *inputfs.Source, point string) (Target, error) {
	dirs, err := metalog.Find(src.FS, src.Dir, src.DisplayPath)
	if err != nil {
		return Target{}, fault.AsUsage(err, "")
	}

	target := Target{Src: src, Earlier: point != ""}
	if target.Earlier {
		dirs, err = o.rewindSource(src, dirs, point)
		if err != nil {
			return Target{}, fault.AsUsage(err, "")
		}
	}
	for _, dir := range dirs {
		target.Logs = append(target.Logs, dir.Log)
	}
	return target, nil
}

// rewindSource replaces the file system of src with a view in which the logs in dirs end at
// point, and returns the log directories of that view.
func (o *Opener) rewindSource(src *inputfs.Source, dirs []metalog.LogDir, point string) ([]metalog.LogDir, error) {
	for _, dir := range dirs {
		if !dir.HasMetadata() {
			continue
		}

		end, err := o.Locator().EndAt(dir.Log, point)
		if err != nil {
			return nil, err
		}
		earlier, err := rewind.Before(dir.Log, src.FS, end)
		if err != nil {
			return nil, fault.AsUsage(err, "to see the offsets and times that the log covers, run: "+
				"kraftctl inspect ls "+o.Arguments(src.DisplayPath))
		}
		o.CloseWithScope(earlier)
		src.FS = earlier

		if earlier.End < end {
			o.env.Console.Note(fmt.Sprintf("reading %s up to offset %d, because offset %d is inside a record batch",
				dir.Path, earlier.End-1, end-1))
		}
	}

	src.DisplayPath += "@" + point
	return metalog.Find(src.FS, src.Dir, src.DisplayPath)
}

// Rewind replaces log, which belongs to the target t.List[index], with a view of the log as it
// was before an offset. Unlike DIR@POINT, it does not change the name of the target.
func (t *Targets) Rewind(index int, log *metalog.Log, offset int64) error {
	target := &t.List[index]
	earlier, err := rewind.Before(log, target.Src.FS, offset)
	if err != nil {
		return err
	}
	t.opener.CloseWithScope(earlier)
	target.Src.FS = earlier
	target.Earlier = true

	// Find the same log again in the rewound file system.
	dirs, err := metalog.Find(target.Src.FS, target.Src.Dir, target.Src.DisplayPath)
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		if dir.Log.Dir == log.Dir {
			target.Logs[slices.Index(target.Logs, log)] = dir.Log
		}
	}
	return nil
}

// Logs returns the logs of all targets, or a usage error if one is a single file.
func (t *Targets) Logs() ([]*metalog.Log, error) {
	var logs []*metalog.Log
	for _, target := range t.List {
		if target.File != "" {
			return nil, target.singleFileError()
		}
		logs = append(logs, target.Logs...)
	}
	return logs, nil
}

// singleFileError returns the usage error for a single file where a whole log is needed.
func (t Target) singleFileError() error {
	err := fmt.Errorf("path %s is a single file, but this command requires a complete metadata log",
		t.Src.Path(t.File))
	return fault.AsUsage(err, "specify a node's log directory, or an archive of that directory")
}

// EnclosingLogs returns the logs of t or, if t is a single file, the log in the file's directory.
// They show which distribution has written t; see [metalog.Log.Distribution].
func (t Target) EnclosingLogs() []*metalog.Log {
	if t.File != "" {
		dir := path.Dir(t.File)
		if log, err := metalog.OpenLog(t.Src.FS, dir, t.Src.Path(dir)); err == nil {
			return []*metalog.Log{log}
		}
	}
	return t.Logs
}

// EnclosingLogs returns the [Target.EnclosingLogs] of all targets. It lists a directory only once,
// because a pattern can name each of its segments.
func (t *Targets) EnclosingLogs() []*metalog.Log {
	var logs []*metalog.Log
	isListed := map[string]bool{}
	for _, target := range t.List {
		if target.File != "" {
			dir := path.Dir(filepath.ToSlash(target.Src.Path(target.File)))
			if isListed[dir] {
				continue
			}
			isListed[dir] = true
		}
		logs = append(logs, target.EnclosingLogs()...)
	}
	return logs
}

// onePerNode filters out each empty log whose node has another log in the list. Kafka writes
// bootstrap.checkpoint to every log directory of a node, but keeps the metadata log in only
// one of them. If all logs of a node are empty, the first is kept.
func onePerNode(logs []*metalog.Log) []*metalog.Log {
	if len(logs) < 2 {
		return logs
	}

	type nodeKey struct {
		clusterID string
		nodeID    int32
	}
	indexByNode := map[nodeKey]int{} // index in kept
	var kept []*metalog.Log
	for _, log := range logs {
		props, err := log.LogDir().Properties()
		if err != nil || props.NoNodeID || props.NoClusterID {
			kept = append(kept, log) // The node is unknown.
			continue
		}

		node := nodeKey{clusterID: props.ClusterID, nodeID: props.NodeID}
		i, seen := indexByNode[node]
		switch {
		case seen && log.IsEmpty():
			continue
		case seen && kept[i].IsEmpty():
			kept[i] = log
		default:
			// This is the node's first log, or a second log that also has records.
			indexByNode[node] = len(kept)
			kept = append(kept, log)
		}
	}
	return kept
}
