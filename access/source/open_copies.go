package source

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/find"
)

// This file matches copied disks with their configurations, whose log.dirs still has the paths on the
// nodes' own machines. Only commands that read use it. A command that writes to a node must act on the
// configured paths, because those are what Kafka will open.

// matchCopies moves each configuration that describes copied disks from the nodes to
// [Set.CopiedConfigs].
func (b *setBuilder) matchCopies() {
	files := b.set.Configs()
	disks := sliceutil.Filter(b.set.Nodes, func(node *Node) bool { return node.Config == nil })
	isOnlyFile := len(files) == 1
	describesClusters := b.args.CopiesClusterLogs && isOnlyFile && len(b.addresses) > 0
	if len(disks) == 0 && !describesClusters {
		return
	}

	filesOf := map[*Node][]*ConfigFile{}
	for _, file := range files {
		settings := b.settingsOf(file)
		if file.Process != nil || HasLocalDirectory(settings) {
			b.noteUnpairedCopies(settings, disks)
			continue
		}

		copies := sliceutil.Filter(disks, func(node *Node) bool {
			if len(node.Dirs) == 0 {
				return false
			}
			// A disk without a node ID, like a copy of only the metadata log, belongs to the only file.
			id, hasID := storedNodeID(node.Dirs[0].Log)
			return hasID && id == settings.NodeID || !hasID && isOnlyFile
		})
		if len(copies) == 0 && !describesClusters {
			if isOnlyFile {
				b.noteOtherNodeID(settings, disks)
			}
			continue
		}

		for _, node := range copies {
			filesOf[node] = append(filesOf[node], file)
		}
		if len(copies) > 0 {
			b.opener.noteCopies(settings, namesOfCopies(copies))
			b.noteMissingCopies(settings, copies)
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

// noteUnpairedCopies tells the user about the disks that have the node ID in settings, although settings
// describes other directories on this machine.
func (b *setBuilder) noteUnpairedCopies(settings *config.Node, disks []*Node) {
	isConfigured := func(dir Dir) bool { return dir.IsOneOf(settings) }
	var copies []*Node
	for _, node := range disks {
		if node.isCopyOf(settings) && !slices.ContainsFunc(node.Dirs, isConfigured) {
			copies = append(copies, node)
		}
	}
	if len(copies) > 0 {
		b.note("the findings for %s concern %s on this machine, not %s; "+
			"if this machine is not the host of node %d, omit the configuration file",
			settings.File, text.And(settings.Directories()), text.And(namesOfCopies(copies)), settings.NodeID)
	}
}

// noteOtherNodeID tells the user why the disks of a single node were not matched with settings.
func (b *setBuilder) noteOtherNodeID(settings *config.Node, disks []*Node) {
	if len(disks) != 1 || len(disks[0].Dirs) == 0 || settings.NodeID < 0 {
		return
	}
	if properties, err := disks[0].Dirs[0].Log.LogDir().Properties(); err == nil {
		b.note("%s belongs to node %d, but %s configures node %d; checking them as separate nodes",
			disks[0].Name, properties.NodeID, settings.File, settings.NodeID)
	}
}

// checkCopiedPairs returns an error if a disk and a configuration were copied from one node, as their paths
// show, but have different node IDs. Matching by node ID would hide that mistake.
func (b *setBuilder) checkCopiedPairs(found *find.Found) error {
	storedIDs := map[string][]int32{} // by configuration file
	dirs := map[string]string{}
	for _, meta := range found.Metas {
		properties, err := metaprops.Parse(meta.Text)
		if err == nil && !properties.NoNodeID && meta.Owner != "" && ClassifyPath(meta.Owner) == Config {
			storedIDs[meta.Owner] = append(storedIDs[meta.Owner], properties.NodeID)
			dirs[meta.Owner] = path.Dir(meta.Path)
		}
	}

	for _, name := range sliceutil.SortedKeys(storedIDs) {
		// One file next to the disks of several nodes was not copied with each of them.
		ids := slices.Compact(storedIDs[name])
		if len(ids) > 1 {
			continue
		}
		file, err := b.opener.readNodeConfig(name)
		if err != nil {
			continue // matchFoundConfigs lists the file as unused
		}

		settings := b.settingsOf(file)
		if settings.NodeID >= 0 && settings.NodeID != ids[0] && !HasLocalDirectory(settings) {
			return fault.New(fault.Usage, "Kafka will not start with this pair, so correct node.id or use the right "+
				"disk; to check only the disks, pass the log directories themselves",
				"%s belongs to node %d, but %s configures node %d",
				dirs[name], ids[0], settings.File, settings.NodeID)
		}
	}
	return nil
}

// noteMissingCopies tells the user if only some of the directories in settings were passed.
func (b *setBuilder) noteMissingCopies(settings *config.Node, copies []*Node) {
	// A backup describes all directories, but has a copy of only one.
	if b.args.Quiet || len(copies) != 1 || copies[0].Backup != nil {
		return
	}
	b.opener.noteIfFewer(len(copies[0].Dirs), settings)
}

// noteIfFewer tells the user if settings has more log directories than were passed.
func (o *Opener) noteIfFewer(passed int, settings *config.Node) {
	if configured := len(settings.Directories()); passed < configured {
		o.env.Console.Note(fmt.Sprintf("checking only %d of the %d log directories in %s; "+
			"to check the other directories, pass them too", passed, configured, settings.File))
	}
}

// noteArchivedConfigs tells the user about the configurations in a plain archive, which are not read.
func (b *setBuilder) noteArchivedConfigs(target Target) {
	if b.args.Quiet || target.Src.Root == nil {
		return
	}

	var names []string
	_ = fs.WalkDir(target.Src.FS, target.Src.Dir, func(name string, _ fs.DirEntry, err error) error {
		if err == nil && isArchivedConfig(target.Src.FS, name) {
			names = append(names, name)
		}
		return nil // an unreadable entry is only missing from the note
	})
	if len(names) > 0 {
		b.note("the configuration files in %s were not used (%s); to use them, "+
			"unpack the archive and pass the directory", target.Src.DisplayPath, text.JoinFirstTen(names))
	}
}

// isArchivedConfig reports whether a file in an archive is the properties file of a node.
func isArchivedConfig(files fs.FS, name string) bool {
	if path.Ext(name) != ".properties" || path.Base(name) == metaprops.Name {
		return false
	}
	if info, err := fs.Stat(files, name); err != nil || info.Size() > fsx.MaxRead {
		return false
	}
	data, err := fs.ReadFile(files, name)
	return err == nil && filekind.IsNodeConfig(data)
}

// namesOfCopies returns the name of each node, or its directories if it has several.
func namesOfCopies(nodes []*Node) []string {
	var names []string
	for _, node := range nodes {
		if len(node.Dirs) == 1 {
			names = append(names, node.Name)
			continue
		}
		names = append(names, sliceutil.Map(node.Dirs, func(dir Dir) string { return dir.Path })...)
	}
	return names
}

// findConfigsOfLocalDisks returns the configurations inside directory arguments whose log directories
// are inside the arguments too, as in the output of 'kraftctl init --local'. Those disks are not copies,
// so their nodes may be running.
func (b *setBuilder) findConfigsOfLocalDisks() []string {
	var dirs []Dir
	for _, node := range b.set.Nodes {
		dirs = append(dirs, node.Dirs...)
	}
	if len(dirs) == 0 {
		return nil
	}

	files, _ := b.readFoundConfigs(b.set.Lint.Sources) // matchFoundConfigs lists the unreadable files
	namesByNode := map[int32][]string{}
	for _, file := range files {
		settings := b.settingsOf(file)
		if slices.ContainsFunc(dirs, func(dir Dir) bool { return dir.IsOneOf(settings) }) {
			namesByNode[settings.NodeID] = append(namesByNode[settings.NodeID], file.Name)
		}
	}

	// If a node has several files, nothing shows which one is in use.
	var names []string
	for _, candidates := range namesByNode {
		if len(candidates) == 1 {
			names = append(names, candidates[0])
		}
	}
	slices.Sort(names)
	return names
}

// matchFoundConfigs is like matchCopies for the configurations inside directory arguments. The user
// has not chosen these files, so a file applies only if no other file or disk has its node ID.
func (b *setBuilder) matchFoundConfigs() error {
	disks := sliceutil.Filter(b.set.Nodes, func(node *Node) bool { return len(node.Dirs) > 0 })
	if len(disks) == 0 || b.args.SkipFoundConfigs {
		return nil
	}

	found := b.searchDirectories(b.args.Names)
	if b.args.OnlyNodes { // for the other commands, the linter reports the mistake
		if err := b.checkCopiedPairs(found); err != nil {
			return err
		}
	}

	files, unused := b.readFoundConfigs(found.Sources)
	fileCounts := map[int32]int{}
	for _, file := range slices.Concat(files, b.set.AllConfigs()) {
		fileCounts[b.settingsOf(file).NodeID]++
	}

	var used []string
	for _, file := range files {
		settings := b.settingsOf(file)
		copies := sliceutil.Filter(disks, func(node *Node) bool { return node.isCopyOf(settings) })
		if len(copies) != 1 || fileCounts[settings.NodeID] > 1 || HasLocalDirectory(settings) {
			unused = append(unused, file.Name)
			continue
		}
		b.noteMissingCopies(settings, copies)
		copies[0].CopiedConfig = file
		b.set.CopiedConfigs = append(b.set.CopiedConfigs, file)
		used = append(used, file.Name)
	}

	if len(used) > 0 {
		b.note("matched %s with the copied disks by node ID", text.JoinFirstTen(used))
	}
	if len(unused) > 0 {
		b.note("did not use %s; to use a configuration file, pass it as an argument", text.JoinFirstTen(unused))
	}
	return nil
}

// searchDirectories returns the configurations and meta.properties files in the directories among names.
func (b *setBuilder) searchDirectories(names []string) *find.Found {
	if !b.args.OnlyNodes {
		return &b.set.Lint // such a command has already searched them
	}

	dirs := sliceutil.Filter(names, func(name string) bool { return ClassifyPath(name) == Directory })
	found, err := find.Sources(fsx.OS{}, nil, nil, dirs)
	if err != nil {
		b.opener.env.Console.WarnAbout(err, "The configuration files in the directories are not used.")
		return &find.Found{}
	}
	return found
}

// readFoundConfigs returns the properties files of nodes among sources, except for the files that are
// also arguments.
func (b *setBuilder) readFoundConfigs(sources []find.Source) (files []*ConfigFile, unreadable []string) {
	for _, found := range sources {
		isPassed := slices.ContainsFunc(b.configs, func(name string) bool {
			return fsx.Same(fsx.OS{}, name, found.Path)
		})
		if isPassed || found.Deployment != nil || ClassifyPath(found.Path) != Config {
			continue
		}
		if file, err := b.opener.readNodeConfig(found.Path); err == nil {
			files = append(files, file)
		} else {
			unreadable = append(unreadable, found.Path)
		}
	}
	return files, unreadable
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
		if err != nil || HasLocalDirectory(settings) {
			return false
		}

		var copies []string
		for _, log := range localLogs() {
			if id, ok := storedNodeID(log); ok && id == settings.NodeID {
				copies = append(copies, log.LogDir().Path)
			}
		}
		if len(copies) > 0 {
			o.noteCopies(settings, copies)
			o.noteIfFewer(len(copies), settings)
		}
		return len(copies) > 0
	})
}

// HasLocalDirectory reports whether any log directory in settings may exist on this machine. The node
// then belongs here, and another directory that is missing is a fault.
func HasLocalDirectory(settings *config.Node) bool {
	return slices.ContainsFunc(settings.Directories(), func(dir string) bool {
		_, err := settings.Disk.Stat(dir)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// storedNodeID returns the node ID in the directory of log, and reports whether there is one.
func storedNodeID(log *metalog.Log) (id int32, ok bool) {
	properties, err := log.LogDir().Properties()
	if err != nil || properties.NoNodeID {
		return 0, false
	}
	return properties.NodeID, true
}

// isCopyOf reports whether the directories of n have the node ID in settings.
func (n *Node) isCopyOf(settings *config.Node) bool {
	if len(n.Dirs) == 0 {
		return false
	}
	id, ok := storedNodeID(n.Dirs[0].Log)
	return ok && id == settings.NodeID
}

// noteCopies tells the user about a match. On the node's own machine, it means that a disk is missing.
func (o *Opener) noteCopies(settings *config.Node, copies []string) {
	note := fmt.Sprintf("using %s for %s", text.And(copies), settings.File)
	if dirs := settings.Directories(); len(dirs) > 0 {
		note += ", because this machine does not have " + text.Or(dirs)
	}
	o.env.Console.Note(note)
}
