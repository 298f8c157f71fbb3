package verify

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A Report holds the results for all files. Its JSON form is stable at Version 1; docs/guides/inspect-verify.md describes it.
type Report struct {
	Version  int        `json:"version"`
	Valid    bool       `json:"valid"` // nothing is wrong with any file
	Files    []*File    `json:"files"`
	StartUps []*StartUp `json:"startUps"`
	Replays  []*Replay  `json:"replays,omitempty"`
}

// NewReport returns the report of some files, or of none.
func NewReport(files ...*File) *Report {
	valid := !slices.ContainsFunc(files, func(f *File) bool { return f.Verdict == Damaged })
	return &Report{Version: 1, Valid: valid, Files: append([]*File{}, files...), StartUps: []*StartUp{}}
}

// Add adds the files of another report.
func (r *Report) Add(other *Report) {
	r.Valid, r.Files, r.StartUps = r.Valid && other.Valid, append(r.Files, other.Files...), append(r.StartUps, other.StartUps...)
}

// Text returns a line for each file, its problems and notes below it, a line that sums up, and what replaying found. Quiet leaves
// out files that are not damaged.
func (r *Report) Text(quiet bool) string {
	r = text.Escaped(r)
	var b strings.Builder
	count := map[Verdict]int{}
	for _, f := range r.Files {
		count[f.Verdict]++
		if quiet && f.Verdict != Damaged {
			continue
		}
		fmt.Fprintf(&b, "%-10s %s", f.Verdict, f.Path)
		if f.Contents != nil {
			fmt.Fprintf(&b, " (offsets %d to %d, %s, %s)",
				f.FirstOffset, f.LastOffset, text.Count(f.Batches, "batch"), text.Count(f.Records, "record"))
		}
		b.WriteString("\n")
		for _, p := range f.Problems {
			fmt.Fprintf(&b, "           %s: %s%s\n", p.Kind, p.place(), p.Message)
			if p.Lost != "" {
				fmt.Fprintf(&b, "             cannot be read: %s\n", p.Lost)
			}
			if p.Kafka != "" {
				fmt.Fprintf(&b, "             at startup, Kafka %s\n", p.Kafka)
			}
		}
		if more := f.Count - int64(len(f.Problems)); more > 0 {
			fmt.Fprintf(&b, "           ... and %s\n", text.Count(more, "more problem"))
		}
		for _, note := range f.Notes {
			fmt.Fprintf(&b, "           note: %s\n", note)
		}
	}
	for _, s := range r.StartUps {
		if s.Stops != "" {
			fmt.Fprintf(&b, "%s: Kafka will fail to start\n  cause: %s\n", s.Log, s.Stops)
			continue
		}
		fmt.Fprintf(&b, "%s: Kafka %v\n", s.Log, s)
	}
	fmt.Fprintf(&b, "%s: %d valid, %d damaged", text.Count(len(r.Files), "file"), count[Valid]+count[Unfinished], count[Damaged])
	if n := count[Ignored]; n > 0 {
		fmt.Fprintf(&b, ", %d ignored", n)
	}
	b.WriteString("\n")
	for _, replay := range r.Replays {
		replay.write(&b)
	}
	return b.String()
}

func (p *Problem) place() string {
	var parts []string
	if p.Position >= 0 {
		parts = append(parts, fmt.Sprintf("byte %d", p.Position))
	}
	if p.FirstOffset >= 0 {
		parts = append(parts, offsets(int64(p.FirstOffset), int64(p.LastOffset)))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, ", ") + ": "
}

func offsets(first, last int64) string {
	if last <= first {
		return fmt.Sprintf("offset %d", first)
	}
	return fmt.Sprintf("offsets %d to %d", first, last)
}

// A Replay holds the result of replaying a log: which records do not fit, and which snapshots differ from their log.
type Replay struct {
	Log       string                  `json:"directory"`
	Partition int                     `json:"partitionCount"`
	Snapshots []image.CheckedSnapshot `json:"comparisons"`
	Problems  []image.Problem         `json:"contradictions"`
}

// Replay replays a log, and adds what that finds. The error is one of reading.
func (r *Report) Replay(log *metalog.Log) error {
	found := &Replay{Log: log.Path(""), Snapshots: []image.CheckedSnapshot{}, Problems: []image.Problem{}}
	opts := image.Options{Release: release.Newest(), OnProblem: func(p image.Problem) { found.Problems = append(found.Problems, p) }}
	img, checked, err := image.CheckSnapshots(log, opts)
	if err != nil {
		return err
	}
	found.Partition = img.Topics.Partitions()
	for _, c := range checked {
		c.Changes = image.Masked(c.Changes, false)
		found.Snapshots = append(found.Snapshots, c)
	}
	r.Replays = append(r.Replays, found)
	return nil
}

func (r *Replay) write(out io.Writer) {
	compared, differ, wrong := 0, 0, 0
	for _, s := range r.Snapshots {
		if s.Compared {
			compared++
		}
		if len(s.Changes) > 0 {
			differ++
		}
	}
	for _, p := range r.Problems {
		if p.Kind != image.SnapshotDiffers {
			wrong++
		}
	}
	fmt.Fprintf(out, "%s: replayed the metadata of %s and found %s\n",
		r.Log, text.Count(r.Partition, "partition"), text.Count(wrong, "inconsistent record"))
	fmt.Fprintf(out, "  snapshots: %d found, %d could be compared with the replayed log, %d did not match\n",
		len(r.Snapshots), compared, differ)
	for _, p := range r.Problems {
		fmt.Fprintf(out, "  offset %d: %s [%s]\n", p.Offset, p.Message, p.Kind)
		if p.Path != "" {
			fmt.Fprintf(out, "    metadata entry: %s\n", p.Path)
		}
		fmt.Fprintf(out, "    effect on nodes: %s\n", p.Consequence)
	}
}
