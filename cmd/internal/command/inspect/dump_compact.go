package inspect

import (
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/inspect/dump"
)

// outputCompact is the format of dump with one short line for each record.
const outputCompact = "compact"

// chooseFormat applies --output. The compact format is the default only on a terminal,
// because scripts parse the format of kafka-dump-log.
func (f *dumpFlags) chooseFormat(app *cli.App, flags *pflag.FlagSet) error {
	if app.Output == outputCompact && f.HeadersOnly {
		return cli.UsageError(
			errors.New("--headers-only cannot be used with --output compact, which does not print batches"),
			"use --output text or --output jsonl")
	}

	compactByDefault := !flags.Changed("output") && !f.HeadersOnly && output.IsTerminal(app.Out)
	f.Compact = app.Output == outputCompact || compactByDefault
	f.JSON = app.Output == cli.OutputJSON || app.Output == cli.OutputLines
	if f.Compact {
		f.TopicNames = dump.TopicNames{}
	}
	return nil
}

// learnTopicNames reads the topic names in advance if the dump will not encounter them in
// time. A dump of a whole log in order sees every TopicRecord before the records that refer
// to it.
func learnTopicNames(t *cli.Targets, paths []string, opts *dump.Options) {
	hasSingleFile := slices.ContainsFunc(t.List, func(target cli.Target) bool { return target.File != "" })
	skipsTopicRecords := opts.Reverse || opts.Filter.Range != nil || opts.Filter.Epoch != nil || hasSingleFile
	isMetadata := slices.ContainsFunc(paths, func(path string) bool { return coordinatorPartitionOf(path) == "" })
	if opts.Compact && !opts.NoData && skipsTopicRecords && isMetadata {
		// The error can be ignored: without the names the dump prints topic IDs, and it
		// reports any errors in the files that it prints.
		_ = learnTopic(t, opts)
	}
}
