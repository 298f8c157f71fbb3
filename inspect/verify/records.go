// Package verify checks everything that can be checked in a node's metadata directory, and says what would be lost and what
// Kafka itself would do about it.
package verify

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// records verifies a segment or snapshot by itself, and against the indexes x, and closes it.
func (v *verifier) records(f *metalog.File, x indexes) (*File, error) {
	defer f.Close()
	s, err := listing.Summarize(f, listing.Options{Workers: runtime.GOMAXPROCS(0), Decode: !v.ofTopic, NewCheck: x.check})
	if err != nil {
		return nil, err
	}
	out := newFile(f.Path, f.Name.Kind, s.Size)
	if out.Summary = s; s.FirstOffset >= 0 {
		out.Contents = &Contents{s.FirstOffset, Known(s.NextOffset - 1), s.Batches, s.Records}
	}
	for _, d := range s.Damage {
		if i := slices.IndexFunc(x, func(t *table) bool { return t.Path == d.File }); i >= 0 {
			x[i].take(d)
			continue
		}
		p := problemOf(d)
		if f.Name.Kind == metalog.Segment {
			p.consequence = recovered(f, d)
		}
		out.add(p)
	}
	if s.DamageCount > listing.MaxDamage {
		out.Count = s.DamageCount
	}
	if d := s.Unknown; d != nil {
		p := problemOf(d)
		p.Kind = kindUnknown
		p.Message += "; the record is corrupt, or was written by a newer Kafka version than kraftctl supports"
		if s.UnknownCount > 1 {
			p.Message += fmt.Sprintf(" (%d records affected)", s.UnknownCount)
		}
		out.add(p)
	}
	if s.Size == 0 {
		out.note("the file is empty")
	}
	if d := s.Tail; d != nil {
		if out.Verdict == Valid {
			out.Verdict = Unfinished
		}
		out.note("byte %d: %v (the file is still being written, or was truncated by a crash); "+
			"after a crash, Kafka removes the incomplete batch at startup", d.Position, d.Err)
	}
	if f.Name.Kind == metalog.Snapshot || f.Name.Kind == metalog.Bootstrap {
		snapshotFrame(out)
	}
	return out, nil
}

// recovered returns what Kafka does about damage that recovery finds: it truncates the log, or stops at an offset that cannot be in the segment.
// It is zero for all others.
func recovered(f *metalog.File, d *metalog.Damage) consequence {
	if d.Truncates() {
		return consequence{stage: recovers}
	}
	if d.Kind != metalog.Gap && d.Kind != metalog.Overlap && d.Kind != metalog.BadOffset {
		return consequence{}
	}
	var data [record.HeaderSize]byte
	_, unread := f.ReadAt(data[:], d.Position)
	b, err := record.ParseHeader(data[:])
	size, _ := f.Size() //nolint:errcheck // it was read before
	last := b.LastOffset() - f.Name.Offset
	// The last batch gets a segment of its own (LogLoader.retryOnOffsetOverflow).
	split := f.Active && last >= 0 && d.Position+record.LogOverhead+int64(b.Length) == size
	if unread != nil || err != nil || split || last >= 0 && last <= math.MaxInt32 {
		return consequence{}
	}
	return consequence{overflows, fmt.Sprintf("will fail to start: offset %d is out of range for this segment (LogSegment.recover)",
		b.LastOffset())}
}

// problemOf is damage as a problem, with what it costs.
func problemOf(d *metalog.Damage) *Problem {
	p := &Problem{
		Kind: d.Kind, Position: Known(d.Position), Length: d.Length, FirstOffset: Known(d.FirstOffset), LastOffset: Known(d.LastOffset), Message: d.Err.Error(),
	}
	if errors.Is(d.Err, listing.ErrText) {
		p.Kind = kindText
	}
	switch {
	case d.Whole:
	case d.Kind == metalog.Overlap, d.Kind == metalog.EpochBack, d.Kind == metalog.ZeroTail, d.Kind == metalog.BadOffset:
	case d.FirstOffset >= 0 && d.LastOffset >= d.FirstOffset:
		p.Lost = offsets(d.FirstOffset, d.LastOffset)
	case d.FirstOffset >= 0:
		p.Lost = fmt.Sprintf("an unknown number of records starting at offset %d", d.FirstOffset)
	default:
		p.Lost = fmt.Sprintf("any records in these %d bytes", d.Length)
	}
	return p
}

func snapshotFrame(f *File) {
	s := f.Summary
	if s.First != "SNAPSHOT_HEADER" {
		f.wrong(kindNoHeader, "the first record is %s; expected SNAPSHOT_HEADER", cmp.Or(s.First, "missing")).Position = 0
	}
	if s.Last != "SNAPSHOT_FOOTER" {
		p := f.wrong(kindNoFooter, "the snapshot is incomplete: the last record is %s; expected SNAPSHOT_FOOTER",
			cmp.Or(s.Last, "missing"))
		p.Position, p.Lost = f.Size, "the rest of the snapshot"
	}
	for _, name := range []string{"SNAPSHOT_HEADER", "SNAPSHOT_FOOTER"} {
		if n := s.Types[name]; n > 1 {
			f.wrong(kindNoFooter, "the snapshot has %d %s records; expected 1", n, name)
		}
	}
}

// Verdict is what became of a file.
type Verdict string

const (
	Valid      Verdict = "valid"      // everything that was checked is right
	Unfinished Verdict = "unfinished" // valid, but for a batch at the end that is being written, or was when the node died
	Damaged    Verdict = "damaged"    // something is wrong
	Ignored    Verdict = "ignored"    // a file that waits for its removal, that was never finished, or that is none of Kafka's
)

// A Known is a size, a position or an offset; -1 when there is none or it is not known.
type Known int64

// IsZero reports whether JSON leaves the number out.
func (n Known) IsZero() bool { return n < 0 }

// Problem is something wrong with a file.
type Problem struct {
	Kind metalog.DamageKind `json:"kind"` // one of those of package metalog, or of this one, such as "index-entry"
	// Position and Length are the bytes concerned, FirstOffset and LastOffset the offsets.
	Position    Known  `json:"position,omitzero"`
	Length      int64  `json:"length,omitzero"`
	FirstOffset Known  `json:"firstOffset,omitzero"`
	LastOffset  Known  `json:"lastOffset,omitzero"`
	Message     string `json:"message"`
	Lost        string `json:"lost,omitempty"` // says what can no longer be read, "" for nothing
	// Kafka says what Kafka does about it when it starts, and Effect how much that matters.
	Kafka  string `json:"consequence,omitempty"`
	Effect Effect `json:"-"`

	consequence
}

// A File holds the result of verifying one file. Its JSON form is stable; docs/guides/inspect-verify.md describes it.
type File struct {
	Path      string       `json:"file"` // how messages call it
	Kind      metalog.Kind `json:"kind"`
	Verdict   Verdict      `json:"verdict"`
	Size      Known        `json:"size,omitzero"`
	*Contents              // nil when it has no records
	// Problems are what is wrong, at most [listing.MaxDamage] of them; Count is how many there are in all.
	Count    int64            `json:"damageCount"`
	Problems []*Problem       `json:"damage"`
	Notes    []string         `json:"notes"` // worth knowing, but not wrong
	Summary  *listing.Summary `json:"-"`     // what a file of records holds; nil for others
}

// Contents are the records of a file.
type Contents struct {
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  Known `json:"lastOffset,omitzero"`
	Batches     int64 `json:"batchCount"`
	Records     int64 `json:"recordCount,omitzero"`
}

func newFile(path string, kind metalog.Kind, size int64) *File {
	return &File{Path: path, Kind: kind, Verdict: Valid, Size: Known(size), Problems: []*Problem{}, Notes: []string{}}
}

func (f *File) note(format string, args ...any) {
	f.Notes = append(f.Notes, fmt.Sprintf(format, args...))
}

func (f *File) add(p *Problem) *Problem {
	f.Verdict = Damaged
	f.Count++
	p.consequence = cmp.Or(p.consequence, consequenceOf(f.Kind, p.Kind))
	p.Kafka = cmp.Or(p.text, alone[p.stage])
	if len(f.Problems) < listing.MaxDamage {
		f.Problems = append(f.Problems, p)
	}
	return p
}

// wrong adds a problem that has no place and no offsets.
func (f *File) wrong(kind metalog.DamageKind, format string, args ...any) *Problem {
	return f.wrongAt(kind, -1, -1, format, args...)
}

// wrongAt adds a problem with some offsets, which has no place in the file.
func (f *File) wrongAt(kind metalog.DamageKind, first, last int64, format string, args ...any) *Problem {
	return f.add(&Problem{Kind: kind, Position: -1, FirstOffset: Known(first), LastOffset: Known(last), Message: fmt.Sprintf(format, args...)})
}
