package source

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file matches copied disks with their configurations, whose log.dirs still has the paths on the
// nodes' own machines. Only commands that read use it. A command that writes to a node must act on the
// configured paths, because those are what Kafka will open.

// matchCopies moves each configuration that describes copied disks from the nodes to
// [Set.CopiedConfigs].
func (b *setBuilder) matchCopies(args Args) {
	files := b.set.Configs()
	disks := sliceutil.Filter(b.set.Nodes, func(node *Node) bool { return node.Config == nil })
	isOnlyFile := len(files) == 1
	describesClusters := args.CopiesClusterLogs && isOnlyFile && len(b.addresses) > 0
	if len(disks) == 0 && !describesClusters {
		return
	}

	filesOf := map[*Node][]*ConfigFile{}
	for _, file := range files {
		settings := file.Check(release.Newest(), args.Overrides...).Node // the same for all versions
		if file.Process != nil || hasLocalDirectory(settings) {
			continue
		}

		copies := sliceutil.Filter(disks, func(node *Node) bool {
			return len(node.Dirs) > 0 && isCopyOf(node.Dirs[0].Log, settings, isOnlyFile)
		})
		if len(copies) == 0 && !describesClusters {
			continue
		}

		for _, node := range copies {
			filesOf[node] = append(filesOf[node], file)
		}
		if len(copies) > 0 {
			b.opener.noteCopies(settings, sliceutil.Map(copies, func(node *Node) string { return node.Name }))
		}
		if describesClusters {
			b.set.ConfigOfClusterLogs = file
		}
		b.set.CopiedConfigs = append(b.set.CopiedConfigs, file)
		b.set.Nodes = sliceutil.Reject(b.set.Nodes, func(node *Node) bool { return node.Config == file })
	}

	// A configuration has no cluster ID, so nothing shows which of two files with one node ID applies.
	for node, candidates := range filesOf {
		if len(candidates) == 1 {
			node.CopiedConfig = candidates[0]
		}
	}
}

// withoutCopiedConfigs returns args without the configurations that describe copied disks among args.
// It ignores errors, which the command reports when it opens the arguments.
func (o *Opener) withoutCopiedConfigs(args []string) []string {
	if len(args) < 2 {
		return args
	}

	localLogs := sync.OnceValue(func() (logs []*metalog.Log) {
		for _, arg := range args {
			path, _ := SplitPoint(arg)
			if kind := ClassifyPath(path); kind == Directory || kind == Binary {
				target, _ := o.OpenTarget(path, pathHint)
				logs = append(logs, target.Logs...)
			}
		}
		return logs
	})

	return sliceutil.Reject(args, func(arg string) bool {
		if ClassifyPath(arg) != Config {
			return false
		}
		settings, err := o.ReadLocations(arg)
		if err != nil || hasLocalDirectory(settings) {
			return false
		}

		const acceptsUnidentified = false
		var copies []string
		for _, log := range localLogs() {
			if isCopyOf(log, settings, acceptsUnidentified) {
				copies = append(copies, log.LogDir().Path)
			}
		}
		if len(copies) > 0 {
			o.noteCopies(settings, copies)
		}
		return len(copies) > 0
	})
}

// hasLocalDirectory reports whether any log directory in settings may exist on this machine. The node
// then belongs here, and another directory that is missing is a fault.
func hasLocalDirectory(settings *config.Node) bool {
	return slices.ContainsFunc(settings.Directories(), func(dir string) bool {
		_, err := settings.Disk.Stat(dir)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// isCopyOf reports whether the directory of log has the node ID in settings. If the directory has no
// node ID, like a copy of only the metadata log, the result is acceptsUnidentified.
func isCopyOf(log *metalog.Log, settings *config.Node, acceptsUnidentified bool) bool {
	properties, err := log.LogDir().Properties()
	if err != nil || properties.NoNodeID {
		return acceptsUnidentified
	}
	return properties.NodeID == settings.NodeID
}

// noteCopies tells the user about a match. On the node's own machine, it means that a disk is missing.
func (o *Opener) noteCopies(settings *config.Node, copies []string) {
	o.env.Console.Note(fmt.Sprintf("using %s for %s, because this machine does not have %s",
		text.And(copies), settings.File, text.Or(settings.Directories())))
}
