// Package keys documents the keys of kraftctl's JSON reports. A key has the same type and
// meaning in every command. The reference page and the JSON Schema are generated from
// [Table], and tests compare the table with the source code and with real output.
//
// Keys follow these conventions:
//   - firstOffset and lastOffset are inclusive. A key that ends in EndOffset is exclusive.
//   - A time is an RFC 3339 string. Its key contains Time, or is a single word such as
//     created or expires.
//   - The key of a quantity ends in Count, that of an ID in Id, and that of a list of IDs
//     in Ids.
//   - A key without a value is omitted. Reports never contain null.
package keys

import (
	"encoding/json"
	"maps"
)

// Key describes one key of the JSON reports.
type Key struct {
	Name string
	Type Type
	// Means describes the value, as a noun phrase or a clause that starts with "whether".
	Means string
}

// Type is the type of a key's value. Its text is shown in the documentation.
type Type string

// The types that a value can have.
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
	Any          Type = "any" // data in Kafka's own format, such as a record
)

// object is a JSON object.
type object = map[string]any

// schemas holds the JSON Schema of each type.
var schemas = map[Type]object{
	Text:         {"type": "string"},
	Number:       {"type": "number"},
	Bool:         {"type": "boolean"},
	Time:         {"type": "string", "format": "date-time"},
	Object:       {"$ref": "#/$defs/object"},
	Texts:        {"type": "array", "items": object{"type": "string"}},
	Numbers:      {"type": "array", "items": object{"type": "number"}},
	Objects:      {"type": "array", "items": object{"$ref": "#/$defs/object"}},
	TextByName:   {"type": "object", "additionalProperties": object{"type": "string"}},
	NumberByName: {"type": "object", "additionalProperties": object{"type": "number"}},
	Any:          {},
}

// Schema returns a JSON Schema with the given $id. It is valid for the reports of all
// commands, because a key has the same type everywhere.
func Schema(id string) ([]byte, error) {
	properties := object{}
	for _, key := range Table {
		property := object{"description": key.Means}
		maps.Copy(property, schemas[key.Type])
		properties[key.Name] = property
	}

	return json.MarshalIndent(object{
		"$schema": "https://json-schema.org/draft/2020-12/schema",
		"$id":     id,
		"title":   "The JSON reports of kraftctl",
		"description": "Reports are objects, or lists of objects where a command prints one thing after the other. " +
			"Keys are added, never changed, while version is 1.",
		"oneOf": []object{schemas[Object], schemas[Objects]},
		"$defs": object{"object": object{"type": "object", "properties": properties}},
	}, "", "  ")
}
