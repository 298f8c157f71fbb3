package dump

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A TypeSet is a set of record types.
type TypeSet struct {
	records []metalog.RecordType // metadata and control records
	states  []*coordinator.Type  // records of coordinator topics
}

// hasRecord reports whether s has a type of metadata or control record.
func (s *TypeSet) hasRecord(typ metalog.RecordType) bool {
	return slices.Contains(s.records, typ)
}

// ParseTypes returns the set of the named record types. A name is either Kafka's class name
// or the name that kafka-dump-log prints. Case, hyphens, underscores and the suffix
// "Record" are ignored. An unknown name is an error.
func ParseTypes(names []string) (*TypeSet, error) {
	typeByName := recordTypesByName()
	set := &TypeSet{}
	for _, input := range names {
		name := strings.ReplaceAll(strings.TrimSpace(input), "-", "_")
		if recordType, ok := typeByName[normalizeTypeName(name)]; ok {
			set.records = append(set.records, recordType)
			continue
		}

		coordinatorType := coordinator.TypeNamed(name)
		if coordinatorType == nil {
			return nil, fmt.Errorf("unknown record type %q", name)
		}
		set.states = append(set.states, coordinatorType)
	}
	return set, nil
}

// recordTypesByName returns the metadata and control record types by normalized name.
func recordTypesByName() map[string]metalog.RecordType {
	types := map[string]metalog.RecordType{}
	for _, t := range metadata.Types() {
		types[normalizeTypeName(t.Name)] = metalog.RecordType{Number: t.APIKey}
	}
	for _, t := range metadata.ControlTypes() {
		for _, name := range []string{t.Name, t.DumpName, t.Label} {
			types[normalizeTypeName(name)] = metalog.RecordType{Control: true, Number: t.Number}
		}
	}
	return types
}

// normalizeTypeName maps both "TopicRecord" and "TOPIC_RECORD" to "topic".
func normalizeTypeName(name string) string {
	return strings.TrimSuffix(strings.ToLower(strings.ReplaceAll(name, "_", "")), "record")
}

// TypeNames returns the names of all metadata record types followed by all control record
// types, as kafka-dump-log prints them.
func TypeNames() []string {
	var names []string
	for _, t := range metadata.Types() {
		names = append(names, t.DumpName)
	}
	for _, t := range metadata.ControlTypes() {
		names = append(names, t.DumpName)
	}
	return names
}
