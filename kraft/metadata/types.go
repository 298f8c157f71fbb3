package metadata

import (
	"slices"
	"sort"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// Type describes a metadata record type.
type Type struct {
	Name     string // the name of the Kafka class and of the Go type
	DumpName string // the name in MetadataRecordType, such as "PARTITION_RECORD"
	APIKey   int16  // the number that identifies the type in a record

	// Releases has the first release of each version, starting with version 0. Versions
	// that are older than Kafka 3.3 are listed as 3.3.
	Releases []release.Release
	Until    release.Release // the last release that supports the type

	New     func() Record // returns a record with default values
	Secrets []string      // the JSON names of the fields to redact by default
}

// Highest returns the highest version known. The lowest is 0 for every type.
func (t *Type) Highest() int16 { return int16(len(t.Releases) - 1) }

// HighestIn returns the highest version that r supports, and whether r supports the type
// at all.
func (t *Type) HighestIn(r release.Release) (int16, bool) {
	// Releases is sorted, so r has the versions before the first one from a later release.
	versionCount := sort.Search(len(t.Releases), func(version int) bool { return t.Releases[version] > r })
	isSupported := versionCount > 0 && r.Known() <= t.Until
	return int16(versionCount - 1), isSupported
}

// ControlType describes a control record type.
type ControlType struct {
	Name     string // the name of the class in Kafka and of the struct here, such as "VotersRecord"
	DumpName string // the name in Kafka's ControlRecordType, such as "KRAFT_VOTERS"
	Label    string // what kafka-dump-log prints before the JSON, such as "KRaftVoters"
	Number   int16  // the number that identifies the type in a record's key

	New func() Control // returns a body with default values
}

// The generated arrays types and controlTypes are indexed by API key and by number. The entry
// of an unassigned index has a nil New function.

// Types returns all metadata record types, sorted by API key.
func Types() []Type {
	return slices.DeleteFunc(slices.Clone(types[:]), func(t Type) bool { return t.New == nil })
}

// ControlTypes returns all control record types, sorted by number.
func ControlTypes() []ControlType {
	return slices.DeleteFunc(slices.Clone(controlTypes[:]), func(t ControlType) bool { return t.New == nil })
}

// TypeOf returns the metadata record type with the given API key, and whether there is one.
// The result is shared and must not be modified.
func TypeOf(apiKey int16) (*Type, bool) {
	if apiKey < 0 || int(apiKey) >= len(types) || types[apiKey].New == nil {
		return nil, false
	}
	return &types[apiKey], true
}

// ControlTypeOf is like [TypeOf] for the control record type with the given number.
func ControlTypeOf(number int16) (*ControlType, bool) {
	if number < 0 || int(number) >= len(controlTypes) || controlTypes[number].New == nil {
		return nil, false
	}
	return &controlTypes[number], true
}

// DumpName returns the name that kafka-dump-log prints for a record type, or "UNKNOWN_n"
// for an unknown API key n.
func DumpName(apiKey int16) string {
	if t, ok := TypeOf(apiKey); ok {
		return t.DumpName
	}
	return "UNKNOWN_" + strconv.Itoa(int(apiKey))
}
