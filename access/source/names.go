package source

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file finds the source among the arguments of a command that also takes names. If a source were
// mistaken for a name, the command would answer from the default cluster.

// moveSourceFirst returns args with the source in front of the names, whose order is kept.
func (n Needs) moveSourceFirst(args []string) []string {
	if !n.hasNames(args) {
		return args
	}

	first := n.FirstSource()
	words := args[first:]
	resemblesSource := func(word string) bool { return !isPlainName(word) && MayBeSource(word) }
	if resemblesSource(words[0]) {
		return args
	}

	i := slices.IndexFunc(words, n.isSource)
	if i < 0 && n.Names != CommandWords && !MayBeSource(words[0]) {
		// A mistyped path must result in an error about that path.
		i = slices.IndexFunc(words, resemblesSource)
		if i < 0 {
			i = slices.IndexFunc(words, n.mayBeMistypedPath)
		}
	}
	if i <= 0 {
		return args
	}
	return slices.Concat(args[:first], words[i:i+1], words[:i], words[i+1:])
}

// moveObjectTypeFirst accepts an object type in the singular, and after the source.
func (n Needs) moveObjectTypeFirst(args []string) []string {
	if len(args) < 2 {
		return args
	}
	for i, word := range args[:2] {
		for _, name := range []string{word, word + "s"} {
			if _, isType := n.ObjectTypes[name]; isType && (name == word || !n.isSource(word)) {
				return slices.Concat([]string{name}, args[:i], args[i+1:])
			}
		}
	}
	return args
}

// rejectSecondSource returns a usage error if one of the names after the source is another source.
func (n Needs) rejectSecondSource(args []string) error {
	if !n.hasNames(args) || n.Names == CommandWords {
		return nil
	}

	words := args[n.FirstSource():]
	for _, word := range words[1:] {
		// A directory can have the same name as a node or a user, as in "inspect brokers ./1 1".
		if !n.isSource(word) || isPlainName(word) && n.Names != TopicNames {
			continue
		}

		hint := "run the command once for each of them"
		if isPlainName(word) {
			hint += ", or pass --topic " + word + " if that is a topic"
		}
		return fault.New(fault.Usage, hint, "expected one log directory or cluster, but got %s and %s", words[0], word)
	}
	return nil
}

// hasNames reports whether args can have both a source and names.
func (n Needs) hasNames(args []string) bool {
	lacksObjectType := n.ObjectTypes != nil && !n.startsWithObjectType(args)
	return n.Names != NoNames && !lacksObjectType && len(args) > n.FirstSource()+1
}

// isSource reports whether an argument is evidently a source. Unlike for [MayBeSource], it is not
// enough that a file with that name exists.
func (n Needs) isSource(argument string) bool {
	path, _ := SplitPoint(argument)
	switch {
	case IsCluster(path) || IsHost(path) || isSaved(argument):
		return true
	case n.Names == TopicNames && (strings.Contains(path, "/") || isBareAddress(path)):
		return true
	case n.Names == CommandWords && strings.Trim(path, "./") == "":
		return false // as in "ls .."
	}

	kind := ClassifyPath(path)
	return kind == Config || kind == Binary || kind == Directory && hasKafkaData(path)
}

// mayBeMistypedPath reports whether a name must not be looked up in the default cluster. Even a path
// would be found there, because an ACL for the resource * applies to every name.
func (n Needs) mayBeMistypedPath(argument string) bool {
	return n.Names == ResourceNames && strings.Contains(argument, "/") && !isPlainName(argument)
}

// isPlainName reports whether an argument lacks the syntax of a path or an address. A principal such
// as User:1000 only resembles HOST:PORT.
func isPlainName(argument string) bool {
	isOnlyPunctuation := strings.Trim(argument, ".-") == ""
	return strings.HasPrefix(argument, "User:") || !isOnlyPunctuation && !strings.ContainsAny(argument, `/\:@`)
}

// hasKafkaData reports whether dir is a log directory, the parent of one, or a copy of a metadata log.
func hasKafkaData(dir string) bool {
	if HasMetadataLog(dir) {
		return true
	}

	// The directory of a partition has segments too, and its name selects that partition.
	isPartition := isRegularFile(filepath.Join(dir, "..", metaprops.Name)) && LogDirectoryOf(dir) == filepath.Clean(dir)

	entries, _ := fsx.OS{}.ReadDir(dir) // an unreadable directory is no evidence
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if entry.Name() == metaprops.Name || HasMetadataLog(path) || !isPartition && IsRecordFile(path) {
			return true
		}
	}
	return false
}
