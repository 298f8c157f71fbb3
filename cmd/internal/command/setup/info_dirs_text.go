package setup

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file writes the text form of the summary that "kraftctl info DIR" prints.

// writeLogDirs writes the text form of the reports, separated by blank lines.
func writeLogDirs(out io.Writer, reports []*logDirReport) error {
	tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for i, r := range text.Escaped(reports) {
		if i > 0 {
			fmt.Fprintln(tab)
		}
		r.writeText(tab)
	}
	return tab.Flush()
}

// writeText writes the directory, and a tab-separated line for each property that is known.
func (r *logDirReport) writeText(out io.Writer) {
	fmt.Fprintln(out, r.Directory)

	if r.NodeID != nil {
		node := fmt.Sprint(*r.NodeID)
		if len(r.Roles) > 0 {
			node += ", " + strings.Join(r.Roles, " and ")
		}
		writeProperty(out, "node", node)
	}
	if r.ClusterID != nil {
		writeProperty(out, "cluster", identity.ShowClusterID(*r.ClusterID))
	}
	writeProperty(out, "directory ID", r.DirectoryID)
	if r.Metadata != "" {
		writeProperty(out, "metadata.version", fmt.Sprintf("%s (Kafka %s)", r.Metadata, r.Releases))
	}
	writeProperty(out, "features", strings.Join(featureTexts(r.Features), ", "))

	if r.Log != nil {
		r.Log.writeText(out)
	}

	for _, note := range r.Notes {
		writeProperty(out, "note", note)
	}
}

// writeText writes the lines about the segments, the snapshots and the last record.
func (e *logExtent) writeText(out io.Writer) {
	if e.Segments > 0 {
		records := "no records"
		if e.EndOffset > e.FirstOffset {
			records = fmt.Sprintf("offsets %d to %d", e.FirstOffset, e.EndOffset-1)
		}
		writeProperty(out, "log", records+" in "+text.Count(e.Segments, "segment"))
	}
	if e.Snapshots > 0 {
		snapshots := fmt.Sprintf("%d (the newest has end offset %d)", e.Snapshots, e.NewestSnapshot)
		writeProperty(out, "snapshots", snapshots)
	}
	if e.LastTime != "" {
		writeProperty(out, "last record", fmt.Sprintf("%s, epoch %d", e.LastTime, e.LastEpoch))
	}
}

// writeProperty writes an indented line with a name and a value, unless value is empty.
func writeProperty(out io.Writer, name, value string) {
	if value != "" {
		fmt.Fprintf(out, "  %s\t%s\n", name, value)
	}
}

// featureTexts formats each feature other than metadata.version as "NAME LEVEL".
func featureTexts(features []format.NamedLevel) []string {
	var texts []string
	for _, f := range features {
		if f.Name != image.MetadataVersionFeature {
			texts = append(texts, fmt.Sprintf("%s %d", f.Name, f.Level))
		}
	}
	return texts
}
