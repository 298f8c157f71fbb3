package inspect

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func newInspectLs(app *cli.App) *cobra.Command {
	var allTypes bool
	cmd := &cobra.Command{
		Use:   "ls PATH...",
		Short: "List log segments and snapshots",
		Long: `List the segment and snapshot files of a metadata log. For each file, the command shows the offsets,
leader epochs and timestamps that it covers, and the number of batches and records.

PATH is a node's log directory, a segment or snapshot file, or an archive.

The STATE column shows one of:
  sealed   the file is complete, and Kafka no longer writes to it
  active   Kafka appends new records to this segment
  deleted  Kafka has marked the file for deletion
  partial  the snapshot is incomplete
  damaged  the file is corrupt`,
		Example: `  kraftctl inspect ls /var/lib/kafka
  kraftctl inspect ls /var/lib/kafka --types`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runLs(app, args, allTypes)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().BoolVar(&allTypes, "types", false,
		"show counts for all record types instead of the three most frequent")
	return cmd
}

func runLs(app *cli.App, paths []string, allTypes bool) error {
	t, err := cli.OpenPartitions(app, paths)
	if err != nil {
		return err
	}

	opts := listing.Options{Workers: runtime.GOMAXPROCS(0)}
	var files []*listing.Summary
	for _, target := range t.List {
		listed, err := listTarget(t, target, opts)
		if err != nil {
			return err
		}
		files = append(files, listed...)
	}

	err = app.Print(newListJSON(files), func(out io.Writer) error { return writeList(out, files, allTypes) })
	isCorrupt := slices.ContainsFunc(files, func(f *listing.Summary) bool { return f.DamageCount > 0 })
	return cli.Verdict(err, !isCorrupt)
}

// listTarget returns a summary of each segment and snapshot of a target.
func listTarget(t *cli.Targets, target cli.Target, opts listing.Options) ([]*listing.Summary, error) {
	if target.File != "" {
		f, err := t.Open(metalog.OpenFile(target.Src.FS, target.File, target.Src.Path(target.File)))
		if err != nil {
			return nil, err
		}
		s, err := listing.Summarize(f, opts)
		return []*listing.Summary{s}, err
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

// writeList writes a table of files for each directory.
func writeList(w io.Writer, files []*listing.Summary, allTypes bool) error {
	out := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	previousDir := ""
	for i, f := range text.Escaped(files) {
		dir := source.Join(f.Path, "..")
		if i == 0 || dir != previousDir {
			if i > 0 {
				fmt.Fprintln(out)
			}
			fmt.Fprintf(out, "%s\nFILE\tSTATE\tOFFSETS\tEPOCHS\tFROM\tTO\tBATCHES\tRECORDS\tSIZE\tTYPES\n", dir)
			previousDir = dir
		}

		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%s\t%d\t%d\t%s\t%s\n",
			path.Base(f.Path), f.State,
			formatRange(f.FirstOffset, f.NextOffset-1), formatEpochs(f.Epochs),
			formatTime(f.FirstTime), formatTime(f.LastTime),
			f.Batches, f.Records, ByteSize(f.Size), formatTypeCounts(f.Types, allTypes))
	}
	return out.Flush()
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
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05Z")
}

// ByteSize formats n bytes in the largest binary unit that fits, up to TiB: "19.5 KiB".
func ByteSize(n int64) string {
	const unit = 1024
	if n < unit {
		return fmt.Sprintf("%d B", n)
	}

	value := float64(n) / unit
	prefixes := "KMGT"
	for value >= unit && len(prefixes) > 1 {
		value /= unit
		prefixes = prefixes[1:]
	}
	return fmt.Sprintf("%.1f %ciB", value, prefixes[0])
}

// defaultTypeCount is the number of record types that are listed without --types.
const defaultTypeCount = 3

// formatTypeCounts lists record types with their counts, the most frequent first.
func formatTypeCounts(counts map[string]int64, all bool) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})

	var parts []string
	for i, name := range names {
		if i == defaultTypeCount && !all {
			parts = append(parts, fmt.Sprintf("+%d more", len(names)-i))
			break
		}
		parts = append(parts, fmt.Sprintf("%s:%d", strings.TrimSuffix(name, "_RECORD"), counts[name]))
	}
	return strings.Join(parts, " ")
}

// listJSON is the JSON report of inspect ls. docs/inspect-ls.md describes its stable format.
type listJSON struct {
	Version int        `json:"version"`
	Files   []fileJSON `json:"files"`
}

// fileJSON describes one segment or snapshot in a [listJSON].
type fileJSON struct {
	File        string           `json:"file"`
	Kind        string           `json:"kind"`
	State       string           `json:"state"`
	Size        int64            `json:"size"`
	Batches     int64            `json:"batchCount"`
	Records     int64            `json:"recordCount"`
	FirstOffset *int64           `json:"firstOffset,omitempty"`
	LastOffset  *int64           `json:"lastOffset,omitempty"`
	FirstTime   image.Timestamp  `json:"firstTime,omitzero"`
	LastTime    image.Timestamp  `json:"lastTime,omitzero"`
	EndOffset   *int64           `json:"snapshotEndOffset,omitempty"`
	EndEpoch    *int64           `json:"snapshotEpoch,omitempty"`
	Epochs      []listing.Epoch  `json:"epochs"`
	Types       map[string]int64 `json:"types"`
	Damage      int64            `json:"damageCount"`
}

func newListJSON(files []*listing.Summary) listJSON {
	report := listJSON{Version: 1, Files: []fileJSON{}}
	for _, f := range files {
		file := fileJSON{
			File:        f.Path,
			Kind:        f.Name.Kind.String(),
			State:       string(f.State),
			Size:        f.Size,
			Batches:     f.Batches,
			Records:     f.Records,
			FirstOffset: nonNegative(f.FirstOffset),
			LastOffset:  nonNegative(f.NextOffset - 1),
			FirstTime:   image.Timestamp(f.FirstTime),
			LastTime:    image.Timestamp(f.LastTime),
			Epochs:      append([]listing.Epoch{}, f.Epochs...), // never null
			Types:       f.Types,
			Damage:      f.DamageCount,
		}
		if f.Name.Kind == metalog.Snapshot {
			file.EndOffset = nonNegative(f.Name.Offset)
			file.EndEpoch = nonNegative(int64(f.Name.Epoch))
		}
		report.Files = append(report.Files, file)
	}
	return report
}

// nonNegative returns a pointer to n, or nil if n is negative, which means unknown.
func nonNegative(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}
