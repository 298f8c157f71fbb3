package inspect

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file finds the partitions and topic IDs that the filters of inspect dump refer to.

// expandGroupPartitions replaces each log directory in paths with its partitions of the
// topics that store consumer and share groups. It returns a usage error for a path that has
// only a metadata log, and leaves other paths unchanged.
func expandGroupPartitions(paths []string) ([]string, error) {
	var expanded []string
	for _, dir := range paths {
		var partitions []string
		hasMetadata := cli.IsCluster(dir) || filepath.Base(dir) == metalog.PartitionDir
		entries, _ := fsx.OS{}.ReadDir(dir) // a file or archive is opened later
		for _, entry := range entries {
			topic, _, _ := strings.Cut(entry.Name(), "-")
			if topic == "__consumer_offsets" || topic == "__share_group_state" {
				partitions = append(partitions, filepath.Join(dir, entry.Name()))
			}
			if entry.Name() == metalog.PartitionDir {
				hasMetadata = true
			}
		}

		switch {
		case len(partitions) > 0:
			expanded = append(expanded, partitions...)
		case hasMetadata:
			return nil, cli.UsageError(
				fmt.Errorf("cannot use --group: %s contains no __consumer_offsets partition", dir),
				"pass a broker's log directory, or a partition directory such as __consumer_offsets-7")
		default:
			expanded = append(expanded, dir)
		}
	}
	return expanded, nil
}

// coordinatorPartitionOf returns path or its parent if that is the directory of a partition
// of a coordinator topic, such as __consumer_offsets-7. Otherwise it returns "".
func coordinatorPartitionOf(path string) string {
	path, _ = filepath.Abs(path) // empty where that fails
	for _, dir := range []string{path, filepath.Dir(path)} {
		if coordinator.TopicOf(dir) != nil {
			return dir
		}
	}
	return ""
}

// resolveTopics reads the topic names and IDs that the dump needs before it starts.
func resolveTopics(app *cli.App, t *cli.Targets, paths []string, opts *dump.Options) error {
	if opts.Filter.Topic == nil {
		learnTopicNames(t, paths, opts)
		return nil
	}

	if err := learnTopic(t, opts); err != nil {
		return err
	}
	return learnTopicFromSiblingLogs(app, paths, opts)
}

// learnTopicFromSiblingLogs resolves --topic with the metadata log in the same log directory
// as each coordinator partition, because some coordinator records have only the topic ID.
func learnTopicFromSiblingLogs(app *cli.App, paths []string, opts *dump.Options) error {
	// The other filters refer to the partition, not to the metadata log.
	topicOnly := dump.Options{Filter: dump.Filter{Topic: opts.Filter.Topic}, Workers: opts.Workers}

	seen := map[string]bool{}
	for _, p := range paths {
		partition := coordinatorPartitionOf(p)
		dir := filepath.Join(filepath.Dir(partition), metalog.PartitionDir)
		if partition == "" || seen[dir] {
			continue
		}
		seen[dir] = true

		t, err := cli.OpenTargets(app, []string{dir})
		if err != nil {
			continue // the broker may keep its metadata log in another directory
		}
		if err := learnTopic(t, &topicOnly); err != nil {
			return err
		}
	}
	return nil
}

// learnTopic reads the TopicRecords of the targets into opts, so that records that refer to
// a topic only by its ID can be matched and named.
func learnTopic(t *cli.Targets, opts *dump.Options) error {
	naming := func(log *metalog.Log) []metalog.Name { return dump.TopicSourceFiles(log, &opts.Filter) }
	files, err := t.OpenAll(naming)
	if err != nil {
		return err
	}

	for _, target := range t.List {
		if target.File == "" {
			continue
		}

		// The topic may have been created in an earlier segment in the same directory.
		dir := path.Dir(target.File)
		log, err := metalog.OpenLog(target.Src.FS, dir, target.Src.Path(dir))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		for _, n := range naming(log) {
			f, err := t.Open(log.Open(n))
			if err != nil {
				return err
			}
			files = append(files, f)
		}
	}
	return dump.LearnTopics(files, opts)
}
