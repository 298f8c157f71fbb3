package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

func newInspectLs(app *cli.App) *cobra.Command {
	var types bool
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
			return runLs(app, args, types)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().BoolVar(&types, "types", false, "show counts for all record types instead of the three most frequent")
	return cmd
}

func runLs(app *cli.App, paths []string, types bool) error {
	t, err := cli.OpenPartitions(app, paths)
	if err != nil {
		return err
	}
	opts := listing.Options{Workers: runtime.GOMAXPROCS(0)}
	var files []*listing.Summary
	for _, one := range t.List {
		listed, err := listTarget(t, one, opts)
		if err != nil {
			return err
		}
		files = append(files, listed...)
	}
	err = app.Print(lsJSON(files), func(out io.Writer) error { return writeList(out, files, types) })
	return cli.Verdict(err, !slices.ContainsFunc(files, func(f *listing.Summary) bool { return f.DamageCount > 0 }))
}

func listTarget(t *cli.Targets, one cli.Target, opts listing.Options) ([]*listing.Summary, error) {
	if one.File != "" {
		f, err := t.Open(metalog.OpenFile(one.Src.FS, one.File, one.Src.Path(one.File)))
		if err != nil {
			return nil, err
		}
		s, err := listing.Summarize(f, opts)
		return []*listing.Summary{s}, err
	}
	var files []*listing.Summary
	for _, log := range one.Logs {
		listed, err := listing.List(log, opts)
		if err != nil {
			return nil, err
		}
		files = append(files, listed...)
	}
	return files, nil
}

func writeList(w io.Writer, files []*listing.Summary, types bool) error {
	files = text.Escaped(files)
	out := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	dir := ""
	for i, f := range files {
		if d := source.Join(f.Path, ".."); i == 0 || d != dir {
			if i > 0 {
				fmt.Fprintln(out)
			}
			dir = d
			fmt.Fprintf(out, "%s\nFILE\tSTATE\tOFFSETS\tEPOCHS\tFROM\tTO\tBATCHES\tRECORDS\tSIZE\tTYPES\n", d)
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\t%s\t%d\t%d\t%s\t%s\n", path.Base(f.Path), f.State, span(f.FirstOffset, f.NextOffset-1),
			epochSpan(f.Epochs), shortTime(f.FirstTime), shortTime(f.LastTime), f.Batches, f.Records, ByteSize(f.Size), typeCounts(f.Types, types))
	}
	return out.Flush()
}

// span returns a range of numbers; a dash when it is empty.
func span(first, last int64) string {
	switch {
	case first < 0:
		return "-"
	case first == last:
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d-%d", first, last)
}

func epochSpan(epochs []listing.Epoch) string {
	if len(epochs) == 0 {
		return "-"
	}
	return span(int64(epochs[0].Epoch), int64(epochs[len(epochs)-1].Epoch))
}

func shortTime(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05Z")
}

// ByteSize returns a size in the largest unit of which there is one at least.
func ByteSize(n int64) string {
	const unit = 1024
	if n < unit {
		return fmt.Sprintf("%d B", n)
	}
	value, units := float64(n)/unit, "KMGT"
	for value >= unit && len(units) > 1 {
		value, units = value/unit, units[1:]
	}
	return fmt.Sprintf("%.1f %ciB", value, units[0])
}

const fewTypes = 3

func typeCounts(counts map[string]int64, all bool) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	var parts []string
	for i, name := range names {
		if i == fewTypes && !all {
			parts = append(parts, fmt.Sprintf("+%d more", len(names)-i))
			break
		}
		parts = append(parts, fmt.Sprintf("%s:%d", strings.TrimSuffix(name, "_RECORD"), counts[name]))
	}
	return strings.Join(parts, " ")
}

// listJSON is the stable JSON form of a list, version 1; docs/inspect-ls.md describes it.
type listJSON struct {
	Version int          `json:"version"`
	Files   []listedJSON `json:"files"`
}

type listedJSON struct {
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

func lsJSON(files []*listing.Summary) listJSON {
	out := listJSON{Version: 1, Files: []listedJSON{}}
	for _, f := range files {
		one := listedJSON{
			File: f.Path, Kind: f.Name.Kind.String(), State: string(f.State), Size: f.Size, Batches: f.Batches, Records: f.Records,
			FirstOffset: known(f.FirstOffset), LastOffset: known(f.NextOffset - 1), FirstTime: image.Timestamp(f.FirstTime), LastTime: image.Timestamp(f.LastTime),
			Epochs: append([]listing.Epoch{}, f.Epochs...), Types: f.Types, Damage: f.DamageCount,
		}
		if f.Name.Kind == metalog.Snapshot {
			one.EndOffset, one.EndEpoch = known(f.Name.Offset), known(int64(f.Name.Epoch))
		}
		out.Files = append(out.Files, one)
	}
	return out
}

type logDirsReport struct {
	Version     int             `json:"version"`
	Directories []*logDirReport `json:"directories"`
}

// logDirReport says whose a log directory is, and what is in it.
type logDirReport struct {
	Directory   string              `json:"directory"`
	ClusterID   *string             `json:"clusterId,omitempty"`
	NodeID      *int32              `json:"nodeId,omitempty"`
	DirectoryID string              `json:"directoryId,omitempty"`
	Roles       []string            `json:"roles"`
	Metadata    string              `json:"metadataVersion,omitempty"`
	Releases    string              `json:"releases,omitempty"`
	Features    []format.NamedLevel `json:"features,omitempty"`
	Log         *logExtent          `json:"log,omitempty"`
	Valid       int                 `json:"validFileCount"`
	Damaged     int                 `json:"damagedFileCount"`
	Notes       []string            `json:"notes"`
}

type logExtent struct {
	FirstOffset int64  `json:"firstOffset"`
	EndOffset   int64  `json:"endOffset"`
	LastEpoch   int32  `json:"lastEpoch"`
	LastTime    string `json:"lastTime,omitempty"`
	Segments    int    `json:"segmentCount"`
	Snapshots   int    `json:"snapshotCount"`
	Newest      int64  `json:"newestSnapshotEndOffset"` // the offset at which the newest snapshot ends, -1 without one
}

// LogDirs says whose log directories are in or below the paths.
func LogDirs(app *cli.App, paths []string) error {
	_, logs, err := cli.Logs(cli.OpenNodeDirs(app, paths))
	if err != nil {
		return err
	}
	reports := []*logDirReport{}
	damaged := 0
	for _, log := range logs {
		r := newLogDirReport(log.LogDir())
		reports = append(reports, r)
		damaged += r.Damaged
	}
	err = app.Print(logDirsReport{Version: 1, Directories: reports}, func(out io.Writer) error { return writeLogDirs(out, reports) })
	return cli.Verdict(err, damaged == 0)
}

func newLogDirReport(dir metalog.LogDir) *logDirReport {
	r := &logDirReport{Directory: dir.Path, Roles: []string{}, Notes: []string{}}
	switch p, err := dir.Properties(); {
	case errors.Is(err, fs.ErrNotExist):
		r.Notes = append(r.Notes, "meta.properties is missing, so the cluster ID and node ID are unknown")
	case err != nil:
		r.Notes = append(r.Notes, err.Error())
	default:
		if !p.NoClusterID {
			r.ClusterID = &p.ClusterID
		}
		if !p.NoNodeID {
			r.NodeID = &p.NodeID
		}
		r.DirectoryID = p.Directory()
	}
	for _, f := range verify.Log(dir.Log).Files {
		switch f.Verdict {
		case verify.Damaged:
			r.Damaged++
		case verify.Ignored:
		default:
			r.Valid++
		}
	}
	if !dir.HasMetadata() {
		r.Notes = append(r.Notes, "no metadata log found; it is in another log directory, or the node has never been started")
	} else if dir.Log.OfTopic {
		r.Notes = append(r.Notes, "this directory contains a topic partition, not the metadata log")
	} else if err := errors.Join(r.extent(dir.Log), r.state(dir.Log)); err != nil {
		r.Notes = append(r.Notes, err.Error())
	}
	return r
}

func (r *logDirReport) extent(log *metalog.Log) error {
	logEnd, err := log.End()
	r.Log = &logExtent{EndOffset: logEnd.Offset, LastEpoch: logEnd.Epoch, Segments: len(log.Segments), Snapshots: len(log.Snapshots), Newest: -1}
	r.Log.LastTime = image.Time(max(logEnd.Time, -1))
	if len(log.Segments) > 0 {
		r.Log.FirstOffset = log.Segments[0].Offset
	}
	if n := len(log.Snapshots); n > 0 {
		r.Log.Newest = log.Snapshots[n-1].Offset
	}
	return err
}

// notOfNodes passes over all records but those that say which nodes and features there are.
var notOfNodes = metadata.Except((*metadata.FeatureLevelRecord)(nil),
	(*metadata.RegisterBrokerRecord)(nil), (*metadata.UnregisterBrokerRecord)(nil), (*metadata.RegisterControllerRecord)(nil), (*metadata.UnregisterControllerRecord)(nil),
	(*metadata.BeginTransactionRecord)(nil), (*metadata.EndTransactionRecord)(nil), (*metadata.AbortTransactionRecord)(nil))

// state takes the roles and features from the state at the end of the log.
func (r *logDirReport) state(log *metalog.Log) error {
	states := image.States{Log: log, Skip: notOfNodes}
	img, err := states.Before(image.End)
	if err != nil {
		return err
	}
	r.Metadata, r.Features = metadataVersionName(img), featureList(img)
	r.Releases = releasesWith(img.Features[image.MetadataVersionFeature])
	if r.NodeID == nil {
		return nil
	}
	id := *r.NodeID
	if img.Brokers[id] != nil {
		r.Roles = append(r.Roles, "broker")
	}
	q, _ := log.Quorum() // it has no voters when it cannot be read
	if img.Voters[id] != nil || img.Controllers[id] != nil || slices.Contains(q.Voters, id) {
		r.Roles = append(r.Roles, "controller")
	}
	return nil
}

// releasesWith names the Kafka releases that load a level of metadata.version.
func releasesWith(level int16) string {
	var known []release.Release
	for _, r := range release.All() {
		if v, ok := r.MetadataVersionAt(level); ok && v.Stable(r) {
			known = append(known, r)
		}
	}
	switch n := len(known); {
	case n == 0:
		return fmt.Sprintf("later than %v, or not for production", release.Newest())
	case known[n-1] == release.Newest():
		return fmt.Sprintf("%v and later", known[0])
	default:
		return fmt.Sprintf("%v to %v", known[0], known[n-1])
	}
}

func writeLogDirs(out io.Writer, reports []*logDirReport) error {
	tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, r := range text.Escaped(reports) {
		if i > 0 {
			fmt.Fprintln(tab)
		}
		fmt.Fprintln(tab, r.Directory)
		r.write(func(name, format string, args ...any) {
			if line := fmt.Sprintf(format, args...); line != "" {
				fmt.Fprintf(tab, "  %s\t%s\n", name, line)
			}
		})
	}
	return tab.Flush()
}

func (r *logDirReport) write(add func(name, format string, args ...any)) {
	if r.NodeID != nil {
		add("node", "%s", strings.TrimSuffix(fmt.Sprintf("%d, %s", *r.NodeID, strings.Join(r.Roles, " and ")), ", "))
	}
	if r.ClusterID != nil {
		add("cluster", "%s", metaprops.ShowClusterID(*r.ClusterID))
	}
	add("directory ID", "%s", r.DirectoryID)
	if r.Metadata != "" {
		add("metadata.version", "%s (Kafka %s)", r.Metadata, r.Releases)
	}
	add("features", "%s", strings.Join(featureTexts(r.Features), ", "))
	if l := r.Log; l != nil {
		if l.Segments > 0 {
			add("log", "offsets %d to %d in %s", l.FirstOffset, l.EndOffset-1, text.Count(l.Segments, "segment"))
		}
		if l.Snapshots > 0 {
			add("snapshots", "%d (the newest has end offset %d)", l.Snapshots, l.Newest)
		}
		if l.LastTime != "" {
			add("last record", "%s, epoch %d", l.LastTime, l.LastEpoch)
		}
	}
	state := text.Count(r.Valid, "file") + " valid"
	if r.Damaged > 0 {
		state += fmt.Sprintf(", %d damaged; for details, run kraftctl inspect verify %s", r.Damaged, text.ShellQuote(r.Directory))
	}
	add("integrity", "%s", state)
	for _, note := range r.Notes {
		add("note", "%s", note)
	}
}
