package source

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file removes the arguments that only repeat a node. It ignores errors, which the command
// reports when it opens the arguments.

// WithoutRepeatedNodes is for a command that uses a configuration only to locate log directories. If
// args have both for a node, it keeps the directories if they are copies, and otherwise the file.
func (o *Opener) WithoutRepeatedNodes(args []string) []string {
	args = o.withoutCopiedConfigs(args)
	paths, configs := SplitNodeConfigs(args)
	if len(paths) == 0 {
		return args
	}

	for _, file := range configs {
		if settings, err := o.ReadLocations(file); err == nil {
			args = sliceutil.Reject(args, func(arg string) bool {
				return ClassifyPath(arg) == Directory && Dir{Path: arg, IsLocal: true}.IsOneOf(settings)
			})
		}
	}
	return args
}

// withoutDataDirs removes each log directory whose node has its metadata log in another of args, as
// in the expansion of /data/disk*.
func (o *Opener) withoutDataDirs(args []string) []string {
	// Opening any other directory searches all its subdirectories, and "/" is also a path in the metadata.
	dirs := sliceutil.Filter(args, func(arg string) bool { return isRegularFile(metaprops.FileIn(arg)) })
	if len(dirs) < 2 {
		return args
	}

	var logs []*metalog.Log
	logByDir := map[string]*metalog.Log{}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		target, _ := o.OpenTarget(dir, pathHint)
		if len(target.Logs) == 1 && fsx.Same(fsx.OS{}, dir, target.Logs[0].LogDir().Path) {
			logs = append(logs, target.Logs[0])
			logByDir[dir] = target.Logs[0]
		}
	}

	kept := onePerNode(logs)
	return sliceutil.Reject(args, func(arg string) bool {
		log, isLogDir := logByDir[arg]
		return isLogDir && !slices.Contains(kept, log)
	})
}
