// This file derives the keys that a stored file can have from the Go types that write it.

package main

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery"
)

// A shape describes the keys in a JSON or YAML value. A list has the shape of its elements, and a
// number or a string has the zero shape.
type shape struct {
	// field is the Go field that has the value, such as "facts.Meta.NodeID". A type can occur at several
	// paths, and one sample of each field is enough.
	field string

	keys   map[string]*shape // the members of an object
	values *shape            // the members of an object whose keys are data, such as topic names

	// repeatsParent is true if the keys are those of an enclosing object again.
	repeatsParent bool

	// isReport is true for a finding or a fix, which a plan has only for display. Their keys are those of
	// every report, and surface.txt lists them as such.
	isReport bool
}

// unwrittenFields are declared in a type that is stored, but are never set in a stored value.
var unwrittenFields = map[string]string{
	"facts.Contents.Replicas":         "the replicas have their own entry",
	"facts.Directory.WillBeFormatted": "only ensure sets it",

	// A backup fails if it cannot read a directory, and queries no server.
	"facts.Reason.Details":              "no read has failed",
	"facts.Reason.Hint":                 "no read has failed",
	"facts.Reason.HintFlag":             "no read has failed",
	"facts.Reason.HintCommand":          "no read has failed",
	"facts.Reason.Server":               "no server was queried",
	"facts.Reason.Rejection":            "no server was queried",
	"facts.Reason.IsCertificateFailure": "no server was queried",
	"facts.Reason.IsSilent":             "no server was queried",
	"facts.Reason.HasUnusableSettings":  "no server was queried",
}

// storedConfig has the keys that [facts.Config.MarshalJSON] writes for the settings in a backup.
type storedConfig struct {
	File      string `json:"file"`
	Version   string `json:"kafkaVersion"`
	Text      string `json:"text"`
	Overrides []struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	} `json:"overrides"`
}

// encodedAs maps each type that has its own MarshalJSON to a plain type with the same keys.
var encodedAs = map[reflect.Type]reflect.Type{
	reflect.TypeFor[facts.Config]():     reflect.TypeFor[storedConfig](),
	reflect.TypeFor[recovery.ISRList](): reflect.TypeFor[[][]int32](),
}

// shapeOf returns the shape of the encoding of t. tag is "json" or "yaml".
func shapeOf(t reflect.Type, tag string) *shape {
	return shapeBuilder{tag: tag, enclosing: map[reflect.Type]*shape{}}.build(t)
}

type shapeBuilder struct {
	tag       string
	enclosing map[reflect.Type]*shape // the structs that are being built, because a type can contain itself
}

func (b shapeBuilder) build(t reflect.Type) *shape {
	isA := reflect.PointerTo(t).Implements
	switch {
	case b.enclosing[t] != nil:
		return &shape{keys: b.enclosing[t].keys, repeatsParent: true}
	case t == reflect.TypeFor[finding.Finding]() || t == reflect.TypeFor[finding.Fix]():
		return &shape{isReport: true}
	case encodedAs[t] != nil:
		return b.build(encodedAs[t])
	case strings.HasPrefix(t.Name(), "Fact["):
		return shapeOfFact(t)
	case isA(reflect.TypeFor[encoding.TextMarshaler]()):
		return &shape{}
	case t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Array:
		return b.build(t.Elem())
	case isA(reflect.TypeFor[json.Marshaler]()):
		panic(fmt.Sprintf("%v is stored and has its own MarshalJSON; describe its keys in encodedAs", t))
	case t.Kind() == reflect.Map:
		return &shape{values: b.build(t.Elem())}
	case t.Kind() == reflect.Struct:
		return b.buildStruct(t)
	default:
		return &shape{}
	}
}

// buildStruct takes the key of a field without a tag to be its name in lower case, as YAML does.
func (b shapeBuilder) buildStruct(t reflect.Type) *shape {
	object := &shape{keys: map[string]*shape{}}
	b.enclosing[t] = object
	defer delete(b.enclosing, t)

	for _, field := range reflect.VisibleFields(t) {
		key, _, _ := strings.Cut(field.Tag.Get(b.tag), ",")
		name := t.String() + "." + field.Name
		isFlattened := field.Anonymous && key == ""
		if !field.IsExported() || key == "-" || isFlattened || unwrittenFields[name] != "" {
			continue
		}
		object.add(cmp.Or(key, strings.ToLower(field.Name)), name, b.build(field.Type))
	}
	return object
}

// shapeOfFact returns the shape of a [facts.Fact]; see its MarshalJSON.
func shapeOfFact(t reflect.Type) *shape {
	value, _ := t.FieldByName("Value")
	assumed := shapeOf(value.Type, "json")
	assumed.repeatsParent = true

	fact := shapeOf(value.Type, "json")
	fact.add("assumed", "facts.Fact.assumed", assumed)
	fact.add("assumption", "facts.Fact.assumption", &shape{})
	fact.add("unknown", "facts.Fact.unknown", shapeOf(reflect.TypeFor[facts.Reason](), "json"))
	return fact
}

// add gives s a key.
func (s *shape) add(key, field string, member *shape) *shape {
	if s.keys == nil {
		s.keys = map[string]*shape{}
	}
	member.field = field
	s.keys[key] = member
	return s
}

// forEachKey calls visit with the path of every key in s, such as "nodes.directories.path", and with
// its field. A * stands for a key that is data.
func (s *shape) forEachKey(prefix string, visit func(path, field string)) {
	if s.values != nil {
		s.values.forEachKey(prefix+"*.", visit)
	}
	for _, key := range sliceutil.SortedKeys(s.keys) {
		member := s.keys[key]
		visit(prefix+key, member.field)
		if !member.repeatsParent {
			member.forEachKey(prefix+key+".", visit)
		}
	}
}

// match adds the fields that occur in a decoded value to seen, and returns the paths of the keys in
// the value that s lacks.
func (s *shape) match(prefix string, value any, seen map[string]bool) (unknown []string) {
	if s.isReport {
		return nil
	}

	switch value := value.(type) {
	case []any:
		for _, element := range value {
			unknown = append(unknown, s.match(prefix, element, seen)...)
		}
	case map[string]any:
		for _, key := range sliceutil.SortedKeys(value) {
			member := cmp.Or(s.keys[key], s.values)
			if member == nil {
				unknown = append(unknown, prefix+key)
				continue
			}
			seen[member.field] = true
			unknown = append(unknown, member.match(prefix+key+".", value[key], seen)...)
		}
	}
	return unknown
}
