package bundle

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Summary is what a bundle holds and what was replaced in it: the details of its manifest, and its report. Its JSON form is
// stable at Version 1.
type Summary struct {
	Version int           `json:"version"`
	Tool    string        `json:"tool"`
	Created string        `json:"created"` // when it was made, RFC 3339 in UTC
	Nodes   []NodeReport  `json:"nodes"`
	Files   []*FileReport `json:"files"` // what was replaced, of all files that come from a node
	LeftOut []LeftOut     `json:"leftOut"`
	Scan    ScanReport    `json:"scan"`
}

// NodeReport is a node whose copy is in a bundle.
type NodeReport struct {
	Folder string `json:"folder"`
	Source string `json:"source"`
	// NodeID, ClusterID and DirectoryID are those of meta.properties; nil or empty when it does not say.
	NodeID      *int32 `json:"nodeId,omitempty"`
	ClusterID   string `json:"clusterId,omitempty"`
	DirectoryID string `json:"directoryId,omitempty"`
	// StartOffset is the first offset of the log, EndOffset the one after the last, of epoch LastEpoch; -1 without a log.
	StartOffset int64    `json:"firstOffset"`
	EndOffset   int64    `json:"endOffset"`
	LastEpoch   int32    `json:"lastEpoch"`
	Snapshots   []string `json:"snapshotNames,omitempty"` // the names of its snapshots
}

// LeftOut is a file that is not in the bundle.
type LeftOut struct {
	File string `json:"file"`
	Why  string `json:"why"`
}

// ScanReport is the search for secrets in what was written.
type ScanReport struct {
	Done bool `json:"done"` // the search went through the whole bundle
	// Secrets is how many different secrets there were, Forms how many texts were searched for: each secret as it is, in base64,
	// hexadecimal, and escaped.
	Secrets int `json:"secretCount"`
	Forms   int `json:"formCount"`
	// MinLength is the length in bytes below which secrets are not searched for, TooShort where those were.
	MinLength int      `json:"minLength"`
	TooShort  []string `json:"tooShort"`
	TooCommon []string `json:"tooCommon"` // where secrets were that are a part of names that Kafka itself uses, such as "password"
	Bytes     int64    `json:"size"`      // how much was searched
	Hits      []*Hit   `json:"hits"`      // secrets that were found, the first of HitCount; there are some only when they were accepted
	HitCount  int64    `json:"hitCount"`
}

// Text returns the summary for people.
func (s *Summary) Text() string {
	s = text.Escaped(s)
	var b strings.Builder
	for _, n := range s.Nodes {
		fmt.Fprintf(&b, "%s/ contains the metadata from %s", n.Folder, n.Source)
		if n.EndOffset >= 0 {
			fmt.Fprintf(&b, ": offsets %d to %d, last epoch %d", n.StartOffset, n.EndOffset-1, n.LastEpoch)
		} else {
			b.WriteString(": no log")
		}
		if len(n.Snapshots) > 0 {
			b.WriteString(", " + text.Count(len(n.Snapshots), "snapshot"))
		}
		b.WriteByte('\n')
	}
	s.replaced(&b)
	s.missing(&b)
	s.Scan.text(&b)
	return b.String()
}

func (s *Summary) missing(b *strings.Builder) {
	var reasons []string
	files := map[string][]string{}
	for _, l := range s.LeftOut {
		if files[l.Why] == nil {
			reasons = append(reasons, l.Why)
		}
		files[l.Why] = append(files[l.Why], l.File)
	}
	for _, why := range reasons {
		list := files[why]
		more := ""
		if n := len(list) - shown; n > 0 {
			list, more = list[:shown], fmt.Sprintf(" and %d more", n)
		}
		fmt.Fprintf(b, "files omitted because %s:\n  %s%s\n", why, strings.Join(list, "\n  "), more)
	}
}

func (s *Summary) replaced(b *strings.Builder) {
	for _, f := range s.Files {
		var lines []string
		if f.Secrets > 0 {
			lines = append(lines, fmt.Sprintf("secrets redacted in %s", text.Count(f.Secrets, f.unit)))
		}
		if f.Unknown > 0 {
			lines = append(lines, fmt.Sprintf("overwrote unrecognized data in %s, because it could contain secrets",
				text.Count(f.Unknown, f.unit)))
		}
		for _, o := range f.Overwritten {
			lines = append(lines, fmt.Sprintf("overwrote %d corrupt bytes at byte %d (%s), because they could contain secrets",
				o.Length, o.Position, o.Kind))
		}
		if f.MoreOverwritten > 0 {
			lines = append(lines, fmt.Sprintf("... and %d more corrupt regions, overwritten", f.MoreOverwritten))
		}
		if f.CutAt >= 0 {
			lines = append(lines, fmt.Sprintf("truncated at byte %d, where an incomplete batch began", f.CutAt))
		}
		if len(lines) > 0 {
			fmt.Fprintf(b, "%s:\n  %s\n", f.File, strings.Join(lines, "\n  "))
		}
	}
}

func (s *ScanReport) text(b *strings.Builder) {
	fmt.Fprintf(b, "found and redacted %s\n", text.Count(s.Secrets, "distinct secret"))
	if s.Done {
		left := "no matches"
		if s.HitCount > 0 {
			left = text.Count(s.HitCount, "match")
		}
		fmt.Fprintf(b, "searched the finished bundle (%d bytes) for leftover secrets: %s\n", s.Bytes, left)
	}
	for _, h := range s.Hits {
		fmt.Fprintf(b, "  allowed by --accept-hits: %v\n", h)
	}
	for _, where := range s.TooShort {
		fmt.Fprintf(b, "  redacted, but too short to search for elsewhere (under %d bytes): %s\n", s.MinLength, where)
	}
	for _, where := range s.TooCommon {
		fmt.Fprintf(b, "  redacted, but not searched for elsewhere (the value is part of a name that Kafka uses): "+
			"%s\n", where)
	}
}

// shown is how many files with the same reason the text names.
const shown = 10

// Overwritten is a piece of a file that cannot be proven clean and was overwritten.
type Overwritten struct {
	// Kind is what is wrong with it, as inspect verify names it; Position and Length are those in the file it was read from, in bytes.
	Kind     string `json:"kind"`
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
}

// FileReport is what was replaced in a file of a bundle.
type FileReport struct {
	File   string `json:"file"`
	Source string `json:"source"`
	// Secrets is the number of records, or lines, in which secrets were replaced, Unknown of those of which what no schema knows was
	// overwritten.
	Secrets int `json:"secretCount"`
	Unknown int `json:"unknownRecordCount"`
	// Overwritten are batches and regions of which everything but the header was overwritten; MoreOverwritten is how many there
	// are beyond those.
	Overwritten     []Overwritten `json:"overwritten,omitempty"`
	MoreOverwritten int           `json:"moreOverwrittenCount,omitempty"`
	// CutAt is where the file was cut, in bytes of the source, because what follows was still being written; -1 when it was not.
	CutAt int64 `json:"cutPosition"`

	unit string
}

const maxOverwritten = 1000

func (f *FileReport) overwritten(kind string, position, length int64) {
	if len(f.Overwritten) == maxOverwritten {
		f.MoreOverwritten++
		return
	}
	f.Overwritten = append(f.Overwritten, Overwritten{Kind: kind, Position: position, Length: length})
}

const readmeName = "README.txt"

// manual is the part of README.txt that is the same in every bundle.
const manual = `
Contents
  node-ID/                             the metadata of one node, laid out as in its log directory
    meta.properties                    the cluster ID, node ID and directory ID
    bootstrap.checkpoint               the initial metadata, written when the node was formatted
    __cluster_metadata-0/*.log         the metadata log
    __cluster_metadata-0/*.checkpoint  metadata snapshots
    __cluster_metadata-0/quorum-state  the node's last known leader and its vote
    config/                            the node's configuration files
  config/                              configuration files that match no node
  reports/                             the output of kraftctl inspect verify, timeline and compare
  kraftctl-manifest.json               checksums, and the redactions in each file

Inspecting the bundle
  kraftctl inspect ls BUNDLE
  kraftctl inspect timeline BUNDLE
  kraftctl inspect compare BUNDLE
  kraftctl inspect state BUNDLE            uses the most recent metadata log
  kraftctl inspect state BUNDLE/node-1     uses the metadata log of node 1
  kraftctl inspect dump BUNDLE --type ConfigRecord
  kraftctl inspect verify BUNDLE
  tar -xf BUNDLE                           requires tar with zstd support
Kafka's own tools can read the unpacked files.

Differences from the original files
  - SCRAM salts and keys, sensitive configuration values, and passwords in configuration files
    were replaced with the text (redacted).
  - Offsets, epochs, timestamps, batches and record counts are unchanged. Lengths, CRCs and byte
    positions may differ, so index files were omitted.
  - Bytes that could not be decoded may contain secrets, so they were overwritten. kraftctl inspect
    verify still reports them as damaged, but possibly with a different cause.
    kraftctl-manifest.json lists the original cause and position.
  - For a long log, reports/timeline.txt covers only the last offsets. Its first line then shows
    where it begins.
`

func (b *Bundle) readme() []byte {
	var t bytes.Buffer
	fmt.Fprintf(&t, "Incident bundle created by %s at %s.\n\nNodes\n", b.opts.Tool, b.Summary.Created)
	for _, n := range b.Summary.Nodes {
		fmt.Fprintf(&t, "  %s/", n.Folder)
		if n.ClusterID != "" {
			fmt.Fprintf(&t, "  cluster %s", n.ClusterID)
		}
		if n.DirectoryID != "" {
			fmt.Fprintf(&t, ", directory %s", n.DirectoryID)
		}
		if n.EndOffset >= 0 {
			fmt.Fprintf(&t, ", offsets %d to %d, epoch %d", n.StartOffset, n.EndOffset-1, n.LastEpoch)
		}
		fmt.Fprintln(&t)
	}
	t.WriteString(manual)
	return t.Bytes()
}
