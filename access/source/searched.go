package source

// This file describes the scope of an answer: the records that a log has, and all that limits a search of them.

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Search is what a command looks for.
type Search struct {
	Within metalog.Range

	// ByEntity is set for a selection by topic, user or broker. Many records have only an ID, so such a
	// selection depends on earlier records or on a snapshot.
	ByEntity bool

	skipsSurvey bool // see [FindUnattributed]
}

// Searched is the scope of an answer from one log or segment. "Nothing matches" is true only of the
// records that are Present and Selected, and neither Unreadable nor before UnattributedBefore.
type Searched struct {
	Path     string `json:"path"`
	Present  Bounds `json:"present,omitzero"`  // zero if there are no records
	Selected Bounds `json:"selected,omitzero"` // zero if the user has not limited the period

	// Unreadable lists the records that are missing or corrupt, in log order.
	Unreadable []UnreadableRange `json:"unreadableRanges,omitempty"`

	// UnattributedBefore is the offset before which a selection by topic, user or broker can miss records,
	// or 0 if that does not affect the search.
	UnattributedBefore int64 `json:"unattributedBefore,omitempty"`

	// UnsearchedFiles is the result of [metalog.Log.DeletedSegmentPaths].
	UnsearchedFiles []string `json:"unsearchedFiles,omitempty"`

	// EndsOnly is set if the times in Present are those of the first and the last record, which need not be
	// the limits. Unreadable is then empty.
	EndsOnly bool `json:"endsOnly,omitempty"`

	// MayHaveMoreOnDisk is the result of [metalog.Log.MayHaveMoreOnDisk].
	MayHaveMoreOnDisk bool `json:"mayHaveMoreOnDisk,omitempty"`
}

// An UnreadableRange is a range of records that are missing or corrupt. An offset is nil if it is unknown.
type UnreadableRange struct {
	FirstOffset *int64             `json:"firstOffset,omitempty"`
	LastOffset  *int64             `json:"lastOffset,omitempty"`
	Kind        metalog.DamageKind `json:"kind"`
}

// Bounds are the inclusive limits of a set of records. A limit that is nil or zero does not apply.
type Bounds struct {
	FirstOffset *int64          `json:"firstOffset,omitempty"`
	LastOffset  *int64          `json:"lastOffset,omitempty"`
	FirstTime   image.Timestamp `json:"firstTime,omitzero"`
	LastTime    image.Timestamp `json:"lastTime,omitzero"`
}

// DescribeSearch returns the scope of a search for each log and each single segment of targets. It omits
// single snapshots, which do not cover a period. It reads all records, and returns only I/O errors.
func DescribeSearch(search Search, targets ...Target) ([]Searched, error) {
	all := []Searched{}
	for _, target := range targets {
		for _, log := range target.Logs {
			searched, err := search.describeLog(log)
			if err != nil {
				return nil, err
			}
			all = append(all, searched)
		}

		extent, isSegment, err := target.extentOfFile()
		if err != nil {
			return nil, err
		}
		if isSegment {
			searched, err := search.describeSegment(target, extent)
			if err != nil {
				return nil, err
			}
			all = append(all, searched)
		}
	}
	return all, nil
}

func (s Search) describeLog(log *metalog.Log) (Searched, error) {
	searched := Searched{Path: log.LogDir().Path, Selected: boundsOf(s.Within)}
	searched.UnsearchedFiles = log.DeletedSegmentPaths()
	extent, found, err := extentOfLog(log)
	if err != nil || !found {
		return searched, err
	}
	survey := surveyEnds(extent)
	if !s.skipsSurvey {
		if survey, err = surveyLog(log, extent); err != nil {
			return searched, err
		}
	}

	searched.setRecords(extent, survey)
	searched.MayHaveMoreOnDisk = log.MayHaveMoreOnDisk()
	searched.UnattributedBefore, err = s.unattributedBefore(log, extent)
	return searched, err
}

// describeSegment returns the scope for the single file of target, which has the given extent.
func (s Search) describeSegment(target Target, extent logExtent) (Searched, error) {
	searched := Searched{Path: target.Src.Path(target.File), Selected: boundsOf(s.Within)}

	// The other files in the segment's directory provide names.
	dir := path.Dir(target.File)
	log, err := metalog.OpenLog(target.Src.FS, dir, target.Src.Path(dir))
	if errors.Is(err, fs.ErrNotExist) {
		searched.setRecords(extent, surveyEnds(extent))
		if s.ByEntity && extent.First.Offset > 1 {
			searched.UnattributedBefore = extent.Last.Offset + 1
		}
		return searched, nil
	}
	if err != nil {
		return searched, err
	}

	survey := surveyEnds(extent)
	if !log.IsTopic && !s.skipsSurvey {
		f, err := target.OpenFile()
		if err != nil {
			return searched, err
		}
		defer f.Close()
		if err := survey.read(f.Records(0)); err != nil {
			return searched, err
		}
	}
	searched.setRecords(extent, survey)
	searched.UnattributedBefore, err = s.unattributedBefore(log, extent)
	return searched, err
}

// unattributedBefore returns [Searched.UnattributedBefore] for the records of log in extent.
func (s Search) unattributedBefore(log *metalog.Log, extent logExtent) (int64, error) {
	isComplete := extent.First.Offset <= 1 || len(log.Segments) > 0 && log.FirstOffset() <= 1
	if !s.ByEntity || log.IsTopic || isComplete {
		return 0, nil
	}
	// A running controller serves no record that precedes its snapshot.
	if _, isServed := log.FS().(firstReporter); isServed {
		return 0, nil
	}
	base, err := log.Start(metalog.Span{})
	if err != nil {
		return 0, err
	}

	before := extent.Last.Offset + 1
	if base.HasSnapshot && base.Offset >= log.FirstOffset() { // an older snapshot does not reach the records
		before = min(before, base.Offset)
	}
	if before <= max(extent.First.Offset, s.Within.From) || s.Within.To < extent.First.Offset {
		return 0, nil
	}

	// A period that begins with a time can also begin after that offset.
	start := metalog.Whole()
	start.FromTime = s.Within.FromTime
	span, err := start.Span(log)
	if err != nil || span.From >= before {
		return 0, err
	}
	return before, nil
}

func (s *Searched) setRecords(extent logExtent, survey recordSurvey) {
	s.Present = Bounds{
		FirstOffset: &extent.First.Offset,
		LastOffset:  &extent.Last.Offset,
		FirstTime:   image.Timestamp(survey.earliest),
		LastTime:    image.Timestamp(survey.latest),
	}
	s.Unreadable = survey.unreadable
	s.EndsOnly = survey.endsOnly
}

// A recordSurvey holds what the ends of a log do not show.
type recordSurvey struct {
	earliest, latest int64 // Unix milliseconds
	unreadable       []UnreadableRange
	endsOnly         bool // see [Searched.EndsOnly]
}

func surveyEnds(extent logExtent) recordSurvey {
	return recordSurvey{earliest: extent.First.Time, latest: extent.Last.Time, endsOnly: true}
}

// surveyLog reads the segments of log. It uses only extent for a running cluster, whose whole log would
// have to be transferred, and for a topic, which can be much larger and has gaps after compaction.
func surveyLog(log *metalog.Log, extent logExtent) (recordSurvey, error) {
	survey := surveyEnds(extent)
	if _, isServed := log.FS().(firstReporter); isServed || log.IsTopic {
		return survey, nil
	}
	span := metalog.Span{From: log.FirstOffset(), To: metalog.End, Known: true, Skip: metadata.IsCertainlyValid}
	err := survey.read(log.Records(span, metalog.SkipNoOps()))
	return survey, err
}

// read adds all records of a log or a segment.
func (s *recordSurvey) read(records iter.Seq2[*metalog.Record, error]) error {
	s.endsOnly = false
	for r, err := range records {
		damage, isDamage := errors.AsType[*metalog.Damage](err)
		switch {
		case isDamage:
			s.addDamage(damage)
		case err != nil:
			return err
		case r.Timestamp > 0:
			s.earliest = min(s.earliest, r.Timestamp)
			s.latest = max(s.latest, r.Timestamp)
		}
	}
	return nil
}

func (s *recordSurvey) addDamage(damage *metalog.Damage) {
	if !damage.HidesRecords() {
		return
	}
	added := UnreadableRange{Kind: damage.Kind}
	if damage.FirstOffset >= 0 {
		added.FirstOffset = new(damage.FirstOffset)
	}
	if damage.LastOffset >= 0 {
		added.LastOffset = new(damage.LastOffset)
	}

	if len(s.unreadable) > 0 {
		last := &s.unreadable[len(s.unreadable)-1]
		if last.Kind == added.Kind && last.LastOffset != nil && *last.LastOffset+1 == damage.FirstOffset {
			last.LastOffset = added.LastOffset
			return
		}
	}
	s.unreadable = append(s.unreadable, added)
}

// String returns a clause such as "searched only from offset 500; the log has offsets 102 to 1225, from
// TIME to TIME; offsets 600 to 700 are missing".
func (s Searched) String() string {
	if s.Present.FirstOffset == nil {
		return "the log has no records"
	}

	var clauses []string
	if selected := s.Selected.describe(); selected != "" {
		clauses = append(clauses, "searched only "+selected)
	}
	format := "the log has offsets %d to %d, from %s to %s"
	if s.EndsOnly {
		format = "the log has offsets %d to %d, the first written at %s and the last at %s"
	}
	clauses = append(clauses,
		fmt.Sprintf(format, *s.Present.FirstOffset, *s.Present.LastOffset, s.Present.FirstTime, s.Present.LastTime))

	const maxRanges = 3
	for _, unreadable := range s.Unreadable[:min(len(s.Unreadable), maxRanges)] {
		clauses = append(clauses, unreadable.String())
	}
	if others := len(s.Unreadable) - maxRanges; others > 0 {
		clauses = append(clauses, text.Count(others, "more range")+" cannot be read")
	}

	if s.UnattributedBefore > 0 {
		clauses = append(clauses, s.DescribeUnattributed())
	}
	if s.MayHaveMoreOnDisk {
		clauses = append(clauses, "a running controller does not serve older records, but its disk may have them")
	}
	return strings.Join(clauses, "; ")
}

// DescribeUnattributed returns the clause for s.UnattributedBefore, which must be set.
func (s Searched) DescribeUnattributed() string {
	return fmt.Sprintf("a selection by topic, user or broker can miss records before offset %d, "+
		"because some have only an ID and no snapshot precedes them", s.UnattributedBefore)
}

// String returns a clause such as "offsets 600 to 700 are missing".
func (u UnreadableRange) String() string {
	state := "corrupt"
	if u.Kind == metalog.Gap {
		state = "missing"
	}

	switch {
	case u.FirstOffset == nil:
		return "records with unknown offsets are " + state
	case u.LastOffset == nil:
		return fmt.Sprintf("records from offset %d are %s", *u.FirstOffset, state)
	case *u.FirstOffset == *u.LastOffset:
		return fmt.Sprintf("offset %d is %s", *u.FirstOffset, state)
	}
	return fmt.Sprintf("offsets %d to %d are %s", *u.FirstOffset, *u.LastOffset, state)
}

// FindUnattributed returns those scopes of [DescribeSearch] in which UnattributedBefore is set. It is faster,
// because it reads only the ends of each log; see [Searched.EndsOnly].
func FindUnattributed(search Search, targets ...Target) ([]Searched, error) {
	if !search.ByEntity {
		return nil, nil
	}
	search.skipsSurvey = true
	all, err := DescribeSearch(search, targets...)
	return slices.DeleteFunc(all, func(s Searched) bool { return s.UnattributedBefore == 0 }), err
}

// describe returns a phrase such as "from offset 500 up to TIME", or "" if no limit applies.
func (b Bounds) describe() string {
	var limits []string
	if b.FirstOffset != nil {
		limits = append(limits, fmt.Sprintf("from offset %d", *b.FirstOffset))
	}
	if !b.FirstTime.IsZero() {
		limits = append(limits, fmt.Sprintf("from %s", b.FirstTime))
	}
	if b.LastOffset != nil {
		limits = append(limits, fmt.Sprintf("up to offset %d", *b.LastOffset))
	}
	if !b.LastTime.IsZero() {
		limits = append(limits, fmt.Sprintf("up to %s", b.LastTime))
	}
	return strings.Join(limits, " ")
}

// boundsOf returns the limits in which within differs from [metalog.Whole].
func boundsOf(within metalog.Range) Bounds {
	whole := metalog.Whole()
	var bounds Bounds
	if within.From != whole.From {
		bounds.FirstOffset = &within.From
	}
	if within.To != whole.To {
		bounds.LastOffset = &within.To
	}
	if within.FromTime != whole.FromTime {
		bounds.FirstTime = image.Timestamp(within.FromTime)
	}
	if within.ToTime != whole.ToTime {
		bounds.LastTime = image.Timestamp(within.ToTime)
	}
	return bounds
}
