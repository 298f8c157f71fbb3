package formatting

import (
	"fmt"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file writes the text form of the summary that "kraftctl info DIR" prints.

// writeLogDirs writes the text form of the reports, separated by blank lines.
func writeLogDirs(out io.Writer, reports []*logDirReport) error {
	blocks := sliceutil.Map(reports, func(r *logDirReport) string {
		properties := &table.Table{Indent: "  "}
		r.addProperties(properties)
		return text.Escape(r.Path) + "\n" + properties.String()
	})
	_, err := io.WriteString(out, strings.Join(blocks, "\n"))
	return err
}

// addProperties adds a row for each property of the directory that is known.
func (r *logDirReport) addProperties(t *table.Table) {
	if r.State != format.StateFormatted {
		addProperty(t, "state", fmt.Sprintf("%s (%s)", r.State, r.Reason))
	}
	if r.NodeID != nil {
		node := fmt.Sprint(*r.NodeID)
		if len(r.Roles) > 0 {
			node += ", " + strings.Join(r.Roles, " and ")
		}
		addProperty(t, "node", node)
	}
	if r.ClusterID != nil {
		addProperty(t, "cluster", identity.ShowClusterID(*r.ClusterID))
	}
	addProperty(t, "directory ID", r.DirectoryID)
	if r.Metadata != "" {
		addProperty(t, "metadata.version", fmt.Sprintf("%s (Kafka %s)", r.Metadata, r.Releases))
	}
	addProperty(t, "features", strings.Join(featureTexts(r.Features), ", "))

	if r.Log != nil {
		r.Log.addProperties(t)
	}

	for _, note := range r.Notes {
		addProperty(t, "note", note)
	}
}

// addProperties adds the rows about the segments, the snapshots and the last record.
func (e *logExtent) addProperties(t *table.Table) {
	if e.Segments > 0 {
		records := "no records"
		if e.EndOffset > e.FirstOffset {
			records = fmt.Sprintf("offsets %d to %d", e.FirstOffset, e.EndOffset-1)
		}
		addProperty(t, "log", records+" in "+text.Count(e.Segments, "segment"))
	}
	if e.Snapshots > 0 {
		snapshots := fmt.Sprintf("%d (the newest has end offset %d)", e.Snapshots, e.NewestSnapshot)
		addProperty(t, "snapshots", snapshots)
	}
	if e.LastTime != "" {
		addProperty(t, "last record", fmt.Sprintf("%s, epoch %d", e.LastTime, e.LastEpoch))
	}
}

// addProperty adds a row with a name and a value, unless value is empty.
func addProperty(t *table.Table, name, value string) {
	if value != "" {
		t.Add(name, value)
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
