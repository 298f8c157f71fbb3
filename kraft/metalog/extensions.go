package metalog

// This file and distribution.go decide what a log contains that kraftctl does not understand. A
// fork or a later Kafka version writes such content, so it is not damage.

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An ExtensionKind classifies an [Extension].
type ExtensionKind uint8

// The kinds of extensions.
const (
	// UnknownField is a tagged field that is not in the schema. Kafka ignores the field, so
	// the rest of the record means what it usually does.
	UnknownField ExtensionKind = iota
	// UnknownType is a metadata or control record of an unknown type. Its writer may keep
	// topic records elsewhere than the other records suggest.
	UnknownType
	// UnknownVersion is a record of a known type with an unknown version and layout. The change
	// that it makes is missing from a replayed state.
	UnknownVersion
	// DistributionFeature is a record about a feature that only another distribution has. The
	// feature may have been removed since; see [Log.Distribution].
	DistributionFeature
	// NewerVersion is a record of an unknown version that fits the highest known schema of its
	// type, and was decoded with that schema. Its new tagged fields are of the kind UnknownField.
	NewerVersion
)

// IsUnknown reports whether r is an extension of the kind [UnknownType] or [UnknownVersion].
func (r *Record) IsUnknown() bool {
	_, isUnknownRecord := r.Record.(*metadata.Unknown)
	_, isUnknownControl := r.Control.(*metadata.UnknownControl)
	return isUnknownRecord || isUnknownControl
}

// HasNewerVersion reports whether r is an extension of the kind [NewerVersion].
func (r *Record) HasNewerVersion() bool {
	if r.Record == nil || r.IsUnknown() {
		return false
	}
	t, isKnown := metadata.TypeOf(r.Record.APIKey())
	return isKnown && r.Version > t.Highest()
}

// An Extension is something in a batch with a valid checksum that no Apache Kafka version known
// to kraftctl writes.
type Extension struct {
	Kind   ExtensionKind
	Type   RecordType // the type of the records, or zero if Number is manyOthers
	Number int64      // the number of the tagged field, or the version

	Count       int64 // the number of occurrences
	FirstOffset int64 // the offset of the first occurrence, or -1 if that is in a snapshot
}

// A log can have any number of distinct extensions. Those beyond maxExtensions are combined into
// one for each kind, whose Number is manyOthers.
const (
	maxExtensions = 20
	manyOthers    = -1
)

// String returns a phrase such as "unknown record type 501 (first at offset 7, 3 in total)".
func (e Extension) String() string {
	place := fmt.Sprintf("at offset %d", e.FirstOffset)
	if e.FirstOffset == unknownOffset {
		place = "in a snapshot"
	}
	if e.Count > 1 {
		place = fmt.Sprintf("first %s, %d in total", place, e.Count)
	}
	return fmt.Sprintf("%s (%s)", e.name(), place)
}

func (e Extension) name() string {
	switch {
	case e.Kind == DistributionFeature:
		return "a feature of another distribution"
	case e.Number == manyOthers && e.Kind == UnknownField:
		return "other unknown tagged fields"
	case e.Number == manyOthers && e.Kind == NewerVersion:
		return "newer versions of other records"
	case e.Number == manyOthers:
		return "other unknown records"
	case e.Kind == UnknownField:
		return fmt.Sprintf("unknown tagged field %d of %s", e.Number, e.Type)
	case e.Kind == UnknownVersion:
		return fmt.Sprintf("unknown version %d of %s", e.Number, e.Type)
	case e.Kind == NewerVersion:
		return fmt.Sprintf("version %d of %s", e.Number, e.Type)
	case e.Type.Control:
		return fmt.Sprintf("unknown control record type %d", e.Type.Number)
	default:
		return fmt.Sprintf("unknown record type %d", e.Type.Number)
	}
}

// Extensions lists the distinct extensions in a sequence of records, in order of their first
// occurrence. It is empty for the log of a supported version of Apache Kafka.
type Extensions []Extension

// Add adds the extensions in a record that was decoded without an error.
func (x *Extensions) Add(r *Record) {
	if r.HasNewerVersion() {
		x.addAt(r, Extension{Kind: NewerVersion, Type: RecordType{Number: r.Record.APIKey()}, Number: int64(r.Version)})
	}
	if len(r.UnknownTags) > 0 {
		x.addFields(r)
	}
	if control, isUnknown := r.Control.(*metadata.UnknownControl); isUnknown {
		x.addAt(r, Extension{Kind: UnknownType, Type: RecordType{Control: true, Number: control.Number}})
	}

	switch body := r.Record.(type) {
	case *metadata.Unknown:
		e := Extension{Kind: UnknownType, Type: RecordType{Number: body.Key}}
		if _, isKnownType := metadata.TypeOf(body.Key); isKnownType {
			e.Kind = UnknownVersion
			e.Number = int64(uint16(r.Version))
		}
		x.addAt(r, e)
	case *metadata.FeatureLevelRecord:
		if isDistributionFeature(body.Name) {
			x.addAt(r, Extension{Kind: DistributionFeature})
		}
	}
}

// addFields adds the unknown tagged fields of r.
func (x *Extensions) addFields(r *Record) {
	var recordType RecordType
	switch {
	case r.Record != nil:
		recordType.Number = r.Record.APIKey()
	case r.Control != nil:
		recordType = RecordType{Control: true, Number: r.Control.ControlType()}
	}
	for _, number := range r.UnknownTags {
		x.addAt(r, Extension{Kind: UnknownField, Type: recordType, Number: int64(number)})
	}
}

// addAt adds one occurrence of e in the record r.
func (x *Extensions) addAt(r *Record, e Extension) {
	e.Count = 1
	e.FirstOffset = r.Offset
	if r.File != nil && (r.File.Name.Kind == Snapshot || r.File.Name.Kind == Bootstrap) {
		e.FirstOffset = unknownOffset
	}
	x.Merge(e)
}

// Merge adds the extensions of later records.
func (x *Extensions) Merge(later ...Extension) {
	for _, e := range later {
		i := x.index(e)
		if i < 0 && len(*x) >= maxExtensions {
			e.Type = RecordType{}
			e.Number = manyOthers
			i = x.index(e)
		}

		if i < 0 {
			*x = append(*x, e)
		} else {
			(*x)[i].Count += e.Count
		}
	}
}

// Include adds the extensions that x lacks. Unlike Merge, it suits records that may have been
// counted already, such as those in another copy of the log.
func (x *Extensions) Include(others Extensions) {
	for _, e := range others {
		if x.index(e) < 0 {
			x.Merge(e)
		}
	}
}

// index returns the position of the entry that counts the occurrences of e, or -1.
func (x Extensions) index(e Extension) int {
	return slices.IndexFunc(x, func(other Extension) bool {
		return other.Kind == e.Kind && other.Type == e.Type && other.Number == e.Number
	})
}

// Has reports whether there is an extension of one of the kinds.
func (x Extensions) Has(kinds ...ExtensionKind) bool {
	return slices.ContainsFunc(x, func(e Extension) bool { return slices.Contains(kinds, e.Kind) })
}

// Only returns the extensions of the given kinds.
func (x Extensions) Only(kinds ...ExtensionKind) Extensions {
	return slices.DeleteFunc(slices.Clone(x), func(e Extension) bool { return !slices.Contains(kinds, e.Kind) })
}

// Records returns the records that cannot be applied. A state without them is incomplete, so a
// later record that seems to contradict that state proves nothing.
func (x Extensions) Records() Extensions { return x.Only(UnknownType, UnknownVersion) }

// Skipped returns the records and fields that a reader leaves out, or may not fully understand.
func (x Extensions) Skipped() Extensions {
	return x.Only(NewerVersion, UnknownField, UnknownType, UnknownVersion)
}

// String lists the extensions in a phrase.
func (x Extensions) String() string { return text.And(text.Strings(x)) }
