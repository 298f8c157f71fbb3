package inspect

import (
	"errors"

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
		// The compact format shows topic names, which the dump collects in this map.
		f.TopicNames = dump.TopicNames{}
	}
	return nil
}
