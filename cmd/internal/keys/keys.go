// Package keys says what each key of kraftctl's JSON reports means. A key has one type and one meaning in all commands.
//
// The rules for names:
//   - firstOffset and lastOffset are inclusive, every …EndOffset is exclusive.
//   - Every time is RFC 3339 text, and has Time in its name or says when in one word: created, expires.
//   - A number of things ends in Count, an ID in Id, several in Ids.
//   - A key without a value is left out: no report has null.
package keys

import (
	"encoding/json"
	"maps"
)

// Key is a key of the reports.
type Key struct {
	Name  string
	Type  Type
	Means string
}

// Type is the type of a key's value.
type Type string

// The types.
const (
	Text         Type = "text"
	Number       Type = "number"
	Bool         Type = "true or false"
	Time         Type = "time"
	Object       Type = "object"
	Texts        Type = "list of texts"
	Numbers      Type = "list of numbers"
	Objects      Type = "list of objects"
	TextByName   Type = "texts by name"
	NumberByName Type = "numbers by name"
	Any          Type = "any" // what Kafka's records and states hold
)

type object = map[string]any

var schemas = map[Type]object{
	Text: {"type": "string"}, Number: {"type": "number"}, Bool: {"type": "boolean"}, Time: {"type": "string", "format": "date-time"},
	Object:       {"$ref": "#/$defs/object"},
	Texts:        {"type": "array", "items": object{"type": "string"}},
	Numbers:      {"type": "array", "items": object{"type": "number"}},
	Objects:      {"type": "array", "items": object{"$ref": "#/$defs/object"}},
	TextByName:   {"type": "object", "additionalProperties": object{"type": "string"}},
	NumberByName: {"type": "object", "additionalProperties": object{"type": "number"}},
	Any:          {},
}

// Schema returns a JSON Schema that every report fits: as each key has one type, one schema does for all.
func Schema(id string) ([]byte, error) {
	properties := object{}
	for _, key := range Table {
		property := object{"description": key.Means}
		maps.Copy(property, schemas[key.Type])
		properties[key.Name] = property
	}
	return json.MarshalIndent(object{
		"$schema": "https://json-schema.org/draft/2020-12/schema", "$id": id, "title": "The JSON reports of kraftctl",
		"description": "Reports are objects, or lists of objects where a command prints one thing after the other. Keys are added, never changed, while version is 1.",
		"oneOf":       []object{schemas[Object], schemas[Objects]},
		"$defs":       object{"object": object{"type": "object", "properties": properties}},
	}, "", "  ")
}
