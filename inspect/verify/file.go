package verify

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Verdict is the overall result of verifying a file.
type Verdict string

// The possible verdicts.
const (
	Valid      Verdict = "valid"      // all checks passed
	Unfinished Verdict = "unfinished" // valid, except that the last batch is not completely written
	Damaged    Verdict = "damaged"    // the file has at least one problem
	Ignored    Verdict = "ignored"    // not checked, for example because the file is marked for deletion
)

// An OptionalInt is an optional size, position or offset. It is -1 if absent or unknown.
type OptionalInt int64

// unknown stands for a size, position or offset that is absent or cannot be determined. It is
// untyped, because it is used both as an OptionalInt and as an int64.
const unknown = -1

// IsZero reports whether n is absent, so that the omitzero option omits it from JSON.
func (n OptionalInt) IsZero() bool { return n < 0 }

// The kinds of problems that this package adds to those of package metalog.
const (
	BadIndexEntry    metalog.DamageKind = "index-entry"      // an index entry is unordered or contradicts the segment
	Unreadable       metalog.DamageKind = "unreadable"       // the file cannot be read or parsed
	NoHeader         metalog.DamageKind = "snapshot-header"  // a snapshot does not begin with its header
	NoFooter         metalog.DamageKind = "snapshot-footer"  // a snapshot has no footer, or a second header or footer
	WrongSnapshotID  metalog.DamageKind = "snapshot-id"      // a snapshot's offset or epoch contradicts the log
	WrongEpochs      metalog.DamageKind = "leader-epochs"    // the epoch checkpoint is unordered or contradicts the log
	NoLeaderChange   metalog.DamageKind = "no-leader-change" // an epoch has no LeaderChange record
	StaleQuorumEpoch metalog.DamageKind = "quorum-epoch"     // the epoch in quorum-state is behind the log
	WrongTopicID     metalog.DamageKind = "topic-id"         // partition.metadata has the wrong topic ID
	BadIdentity      metalog.DamageKind = "identity"         // meta.properties has a missing or invalid ID
	MissingStart     metalog.DamageKind = "log-start"        // no snapshot covers the offsets before the log
	InvalidText      metalog.DamageKind = "invalid-text"     // a string is not valid UTF-8
)

// A Problem is a fault in a file.
type Problem struct {
	// Kind is a kind from package metalog or from this package, such as "index-entry".
	Kind metalog.DamageKind `json:"kind"`

	// Position and Length locate the affected bytes. FirstOffset and LastOffset are the
	// inclusive range of affected offsets.
	Position    OptionalInt `json:"position,omitzero"`
	Length      int64       `json:"length,omitzero"`
	FirstOffset OptionalInt `json:"firstOffset,omitzero"`
	LastOffset  OptionalInt `json:"lastOffset,omitzero"`

	Message string `json:"message"`
	Lost    string `json:"lost,omitempty"` // the data that can no longer be read, if any

	// Kafka describes what happens at startup. It completes the sentence "At startup,
	// Kafka ...", as in "will rebuild the index". Package load sets it.
	Kafka string `json:"consequence,omitempty"`

	// Deleted names the offsets that Kafka deletes at startup because of this problem, as in
	// "offsets 3 to 9", or is empty. They include those of Lost. Package load sets it.
	Deleted string `json:"-"`

	// FailsBatchCheck is true if a batch of a segment has an invalid size or CRC.
	FailsBatchCheck bool `json:"-"`
	// OutOfRange is set if a batch ends with an offset that its segment cannot contain.
	OutOfRange *int64 `json:"-"`
}

// Headline names the fault of the file at path. It returns "" if Message already does that, and is
// not the error of a parser.
func (p *Problem) Headline(path string) string {
	name := filepath.Base(path)
	switch p.Kind {
	case metalog.BadCRC, metalog.BadLength, metalog.BadMagic:
		return name + " has a corrupt record batch"
	case metalog.Undecodable, InvalidText:
		return name + " has a record that cannot be decoded"
	case metalog.Truncated:
		return name + " is truncated"
	case metalog.Overlap, metalog.EpochBack, metalog.BadOffset:
		return name + " has a record batch that is out of order"
	case Unreadable:
		return name + " is corrupt or unreadable"
	}
	return ""
}

// newProblem converts damage to a Problem.
func newProblem(d *metalog.Damage) *Problem {
	p := &Problem{
		Kind:        d.Kind,
		Position:    OptionalInt(d.Position),
		Length:      d.Length,
		FirstOffset: OptionalInt(d.FirstOffset),
		LastOffset:  OptionalInt(d.LastOffset),
		Message:     d.Err.Error(),
		Lost:        describeLoss(d),
	}
	if errors.Is(d.Err, listing.ErrInvalidUTF8) {
		p.Kind = InvalidText
	}
	return p
}

// describeLoss names the records that d makes unreadable. It returns "" if there are none.
func describeLoss(d *metalog.Damage) string {
	switch d.Kind {
	case metalog.Overlap, metalog.EpochBack, metalog.ZeroTail, metalog.BadOffset:
		return "" // these kinds of damage leave all records readable
	}

	hasFirstOffset := d.FirstOffset >= 0
	switch {
	case d.Intact:
		return ""
	case hasFirstOffset && d.LastOffset >= d.FirstOffset:
		return FormatOffsets(d.FirstOffset, d.LastOffset)
	case hasFirstOffset:
		return fmt.Sprintf("an unknown number of records starting at offset %d", d.FirstOffset)
	default:
		return fmt.Sprintf("any records in these %d bytes", d.Length)
	}
}

// A File holds the result of verifying one file. Its JSON form is stable and is described
// in docs/json/README.md.
type File struct {
	Path    string       `json:"file"` // the path as shown to the user
	Kind    metalog.Kind `json:"kind"`
	Verdict Verdict      `json:"verdict"`
	Size    OptionalInt  `json:"size,omitzero"` // in bytes

	*Contents // nil if the file has no records

	// Count is the total number of problems. Problems holds at most the first
	// [listing.MaxDamage].
	Count    int64      `json:"damageCount"`
	Problems []*Problem `json:"damage"`

	Notes   []string         `json:"notes"` // observations that are not faults
	Summary *listing.Summary `json:"-"`     // nil unless the file is a readable segment or snapshot

	// ReadErr is set if a file without records could not be read, as opposed to parsed.
	ReadErr error `json:"-"`

	limitErr         error // see [Report.LimitError]
	isAheadOfSegment bool  // an index of the last segment shows that the segment may lack its end
}

// Contents summarizes the records of a file.
type Contents struct {
	FirstOffset int64       `json:"firstOffset"`
	LastOffset  OptionalInt `json:"lastOffset,omitzero"`
	Batches     int64       `json:"batchCount"`
	Records     int64       `json:"recordCount,omitzero"`
}

// newFile returns a result without problems. size is in bytes, and may be unknown.
func newFile(path string, kind metalog.Kind, size int64) *File {
	return &File{
		Path:    path,
		Kind:    kind,
		Verdict: Valid,
		Size:    OptionalInt(size),
		// Empty lists are encoded as [], not as null.
		Problems: []*Problem{},
		Notes:    []string{},
	}
}

func (f *File) addNote(format string, args ...any) {
	f.Notes = append(f.Notes, fmt.Sprintf(format, args...))
}

// add marks f as damaged by p and returns p, which the caller may still amend.
func (f *File) add(p *Problem) *Problem {
	f.Verdict = Damaged
	f.Count++
	if len(f.Problems) < listing.MaxDamage {
		f.Problems = append(f.Problems, p)
	}
	return p
}

// addProblem adds and returns a problem that has neither a position nor offsets.
func (f *File) addProblem(kind metalog.DamageKind, format string, args ...any) *Problem {
	return f.addProblemAt(kind, unknown, unknown, format, args...)
}

// addProblemAt adds and returns a problem that affects the offsets from first to last.
func (f *File) addProblemAt(kind metalog.DamageKind, first, last int64, format string, args ...any) *Problem {
	return f.add(&Problem{
		Kind:        kind,
		Position:    unknown,
		FirstOffset: OptionalInt(first),
		LastOffset:  OptionalInt(last),
		Message:     fmt.Sprintf(format, args...),
	})
}
