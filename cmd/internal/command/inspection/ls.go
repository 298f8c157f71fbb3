package inspection

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
)

// newInspectLs returns the "inspect ls" command.
func newInspectLs(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "ls PATH...",
		Aliases: []string{"segments", "snapshots"},
		Short:   "List log segments and snapshots",
		Long: `List the segment and snapshot files of a metadata log. For each file, the command shows the offsets,
leader epochs and timestamps that it covers, and the number of batches and records.

PATH is a node's log directory, a segment or snapshot file, or an archive.

The STATE column shows one of:
  sealed   Kafka no longer writes to the file
  active   Kafka appends new records to this segment
  deleted  Kafka has marked the file for deletion
  partial  Kafka has not finished writing the snapshot

The TYPES column counts the three most frequent record types, or all types with --verbose.

The command does not check the files for corruption. To do that, run 'kraftctl inspect verify'.`,
		Example: `  kraftctl inspect ls /var/lib/kafka
  kraftctl inspect ls /var/lib/kafka --verbose`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runLs(app, args)
		},
	}
	app.RegisterOutput(cmd)
	app.Declare(cmd, source.NeedsAllCopies)
	return cmd
}

// runLs lists the segments and snapshots at paths. It gives no verdict on corruption, because
// it does not decode records or compare files as inspect verify does.
func runLs(app *cli.App, paths []string) error {
	targets, err := app.Opener.OpenTargets(paths, source.MetadataAndTopics)
	if err != nil {
		return err
	}

	opts := listing.Options{Workers: runtime.GOMAXPROCS(0)}
	var files []*listing.Summary
	for _, target := range targets.List {
		listed, err := listTarget(target, opts)
		if err != nil {
			return err
		}
		files = append(files, listed...)
	}

	err = app.Print(newListJSON(files), cli.Text(formatList(files, app.IsVerbose(), app.TableWidth())))
	if err != nil {
		return err
	}

	for _, f := range files {
		if f.DamageCount > 0 {
			app.Logf("kraftctl: warning: the counts of %s may be wrong; "+
				"to check the file, run: %s\n", f.Path, app.Suggest("inspect verify", source.WithoutPoint(f.Path)))
		}
	}
	return nil
}

// listTarget returns a summary of each segment and snapshot of a target.
func listTarget(target source.Target, opts listing.Options) ([]*listing.Summary, error) {
	if target.File != "" {
		if err := target.RequireRecords(); err != nil {
			return nil, err
		}
		f, err := target.OpenFile()
		if err != nil {
			return nil, cli.UsageError(err, "")
		}
		defer f.Close()

		summary, err := listing.Summarize(f, opts)
		if err != nil {
			return nil, err
		}
		return []*listing.Summary{summary}, nil
	}

	var files []*listing.Summary
	for _, log := range target.Logs {
		listed, err := listing.List(log, opts)
		if err != nil {
			return nil, err
		}
		files = append(files, listed...)
	}
	return files, nil
}

// listColumns are the columns of the table of files.
var listColumns = []table.Column{
	{Heading: "FILE", IsElastic: true},
	{Heading: "STATE"},
	{Heading: "OFFSETS"},
	{Heading: "EPOCHS"},
	{Heading: "FROM", HideOrder: 3},
	{Heading: "TO", HideOrder: 4},
	{Heading: "BATCHES", HideOrder: 2},
	{Heading: "RECORDS"},
	{Heading: "SIZE"},
	{Heading: "TYPES", HideOrder: 1, IsElastic: true},
}

// formatList returns a table of files for each directory, fitted to width. The files of a directory
// must be adjacent in files.
func formatList(files []*listing.Summary, allTypes bool, width int) string {
	var tables []*table.Table
	for _, f := range files {
		title := text.Escape(inputfs.Join(f.Path, "..")) + "\n"
		if len(tables) == 0 || tables[len(tables)-1].Title != title {
			tables = append(tables, &table.Table{Title: title, Columns: listColumns})
		}
		tables[len(tables)-1].Add(path.Base(f.Path), f.State,
			formatRange(f.FirstOffset, f.NextOffset-1), formatEpochs(f.Epochs),
			formatTime(f.FirstTime), formatTime(f.LastTime),
			f.Batches, f.Records, text.ByteSize(f.Size), formatTypeCounts(f.Types, allTypes))
	}
	return strings.Join(sliceutil.Map(tables, func(t *table.Table) string { return t.Fit(width) }), "\n")
}

// formatRange formats an inclusive range. A negative first means that the range is empty.
func formatRange(first, last int64) string {
	switch {
	case first < 0:
		return "-"
	case first == last:
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d-%d", first, last)
}

// formatEpochs formats the range from the first to the last leader epoch of a file.
func formatEpochs(epochs []listing.Epoch) string {
	if len(epochs) == 0 {
		return "-"
	}
	return formatRange(int64(epochs[0].Epoch), int64(epochs[len(epochs)-1].Epoch))
}

// formatTime formats milliseconds since the Unix epoch, or "-" if ms is negative.
func formatTime(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return text.FormatTime(ms)
}

// defaultTypeCount is the number of record types that are listed without --verbose.
const defaultTypeCount = 3

// formatTypeCounts lists record types with their counts, the most frequent first. Unless
// allTypes is true, it lists only [defaultTypeCount] types.
func formatTypeCounts(counts map[string]int64, allTypes bool) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})

	var parts []string
	for i, name := range names {
		if i == defaultTypeCount && !allTypes {
			parts = append(parts, fmt.Sprintf("+%d more", len(names)-i))
			break
		}
		parts = append(parts, fmt.Sprintf("%s:%d", strings.TrimSuffix(name, "_RECORD"), counts[name]))
	}
	return strings.Join(parts, " ")
}
