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
	"strconv"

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
	out := &File{Path: f.Path, Kind: f.Name.Kind, Size: s.Size, Verdict: Valid, Summary: s}
	for _, d := range s.Damage {
		if i := slices.IndexFunc(x, func(t *table) bool { return t.Path == d.File }); i >= 0 {
			x[i].take(d)
			continue
		}
		p := problemOf(d)
		p.special = specialCase(f, d)
		out.add(p)
	}
	if s.DamageCount > listing.MaxDamage {
		out.Count = s.DamageCount
	}
	if d := s.Unknown; d != nil {
		p := problemOf(d)
		p.Kind = kindUnknown
		p.Message += "; a later Kafka than this kraftctl knows wrote it, or it is damaged"
		if s.UnknownCount > 1 {
			p.Message += fmt.Sprintf(" (%d such records)", s.UnknownCount)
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
		out.note(fmt.Sprintf("byte %d: %v: still being written, or cut off when the node died; then Kafka truncates it when it starts",
			d.Position, d.Err))
	}
	if f.Name.Kind == metalog.Snapshot || f.Name.Kind == metalog.Bootstrap {
		snapshotFrame(out)
	}
	return out, nil
}

// specialCase returns what Kafka does about damage that recovery finds: it truncates the log, or stops at an offset that cannot be in the segment.
// It is nil for all others.
func specialCase(f *metalog.File, d *metalog.Damage) *consequence {
	switch d.Kind {
	case metalog.Gap, metalog.Overlap, metalog.BadOffset:
		var data [record.HeaderSize]byte
		if _, err := f.ReadAt(data[:], d.Position); err != nil {
			return nil
		}
		b, err := record.ParseHeader(data[:])
		size, _ := f.Size() //nolint:errcheck // it was read before
		if f.Active && b.LastOffset() >= f.Name.Offset && d.Position+record.LogOverhead+int64(b.Length) == size {
			return nil // the last batch gets a segment of its own (LogLoader.retryOnOffsetOverflow)
		}
		if last := b.LastOffset() - f.Name.Offset; err == nil && (last < 0 || last > math.MaxInt32) {
			return &consequence{opens, "does not start: offset " + strconv.FormatInt(b.LastOffset(), 10) + " cannot be in this segment (LogSegment.recover)"}
		}
	default:
		if d.Truncates() {
			return &consequence{stage: recovers}
		}
	}
	return nil
}

// problemOf is damage as a problem, with what it costs.
func problemOf(d *metalog.Damage) Problem {
	p := Problem{
		Kind: d.Kind.String(), Position: d.Position, Length: d.Length, FirstOffset: d.FirstOffset, LastOffset: d.LastOffset,
		Message: d.Err.Error(),
	}
	if errors.Is(d.Err, listing.ErrText) {
		p.Kind = kindText
	}
	switch {
	case d.Whole:
	case d.Kind == metalog.Overlap, d.Kind == metalog.EpochBack, d.Kind == metalog.ZeroTail, d.Kind == metalog.BadOffset:
	case d.FirstOffset >= 0 && d.LastOffset > d.FirstOffset:
		p.Lost = fmt.Sprintf("offsets %d to %d", d.FirstOffset, d.LastOffset)
	case d.FirstOffset >= 0 && d.LastOffset == d.FirstOffset:
		p.Lost = fmt.Sprintf("offset %d", d.FirstOffset)
	case d.FirstOffset >= 0:
		p.Lost = fmt.Sprintf("whatever was at offset %d and after it", d.FirstOffset)
	default:
		p.Lost = fmt.Sprintf("whatever was in these %d bytes", d.Length)
	}
	return p
}

func snapshotFrame(f *File) {
	s := f.Summary
	if s.First != "SNAPSHOT_HEADER" {
		f.add(Problem{
			Kind: kindNoHeader, FirstOffset: -1, LastOffset: -1,
			Message: fmt.Sprintf("the first record is %s, not a SNAPSHOT_HEADER", cmp.Or(s.First, "nothing")),
		})
	}
	if s.Last != "SNAPSHOT_FOOTER" {
		f.add(Problem{
			Kind: kindNoFooter, Position: s.Size, FirstOffset: -1, LastOffset: -1,
			Message: fmt.Sprintf("the last record is %s, not a SNAPSHOT_FOOTER: the snapshot was not finished", cmp.Or(s.Last, "nothing")),
			Lost:    "whatever the snapshot had after its last record",
		})
	}
	for _, name := range []string{"SNAPSHOT_HEADER", "SNAPSHOT_FOOTER"} {
		if n := s.Types[name]; n > 1 {
			f.add(Problem{Kind: kindNoFooter, Position: -1, FirstOffset: -1, LastOffset: -1, Message: fmt.Sprintf("there are %d %s records", n, name)})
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

// Problem is something wrong with a file.
type Problem struct {
	Kind string // a [metalog.DamageKind], or one of the names in consequences.go, such as "index-entry"
	// Position and Length are the bytes concerned; Position is -1 when no place in the file is meant.
	Position, Length int64
	// FirstOffset and LastOffset are the offsets concerned; -1 when not known.
	FirstOffset, LastOffset int64
	Message                 string
	Lost                    string // says what can no longer be read, "" for nothing
	// Kafka says what Kafka does about it when it starts, and Effect how much that matters.
	Kafka  string
	Effect Effect

	special *consequence // what Kafka does about this one, when that is not what it does about its kind
}

// File is what was found out about a file.
type File struct {
	// Path is how messages call the file, Kind what it is.
	Path    string
	Kind    metalog.Kind
	Size    int64 // in bytes; -1 when it is not known
	Verdict Verdict
	// Problems are what is wrong, at most [listing.MaxDamage] of them; Count is how many there are in all.
	Problems []Problem
	Count    int64
	Notes    []string         // worth knowing, but not wrong
	Summary  *listing.Summary // what a file of records holds; nil for others
}

// Report is what was found out about all files.
type Report struct {
	Files    []*File
	StartUps []*StartUp
}

// Valid reports whether nothing is wrong with any file.
func (r *Report) Valid() bool {
	for _, f := range r.Files {
		if f.Verdict == Damaged {
			return false
		}
	}
	return true
}

func (f *File) note(text string) { f.Notes = append(f.Notes, text) }

func (f *File) add(p Problem) {
	f.Verdict = Damaged
	f.Count++
	if len(f.Problems) == listing.MaxDamage {
		return
	}
	c := consequenceOf(f.Kind, &p)
	if p.Kafka = c.text; p.Kafka == "" {
		p.Kafka = alone[c.stage]
	}
	f.Problems = append(f.Problems, p)
}

// wrong adds a problem that has no place and no offsets.
func (f *File) wrong(kind string, err error) {
	f.add(Problem{Kind: kind, Position: -1, FirstOffset: -1, LastOffset: -1, Message: err.Error()})
}
