package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// schema is the content of a schema file, which describes one record type. The templates
// call its exported methods.
type schema struct {
	File string `json:"-"`    // the name of the schema file without .json
	Name string `json:"name"` // the class name in Kafka
	// APIKey identifies a metadata record; nil for a control record.
	APIKey *int16 `json:"apiKey"`
	// ControlType identifies a control record; nil for a metadata record.
	ControlType *int16 `json:"controlType"`
	ControlName string `json:"controlName"` // the control type in Kafka's ControlRecordType
	Label       string `json:"label"`       // how kafka-dump-log names a control record
	// About completes the sentence "NAME is …".
	About    string   `json:"about"`
	Releases []string `json:"releases"` // the first release of each version, from version 0 on
	Until    string   `json:"until"`    // the last release that knows the type; "" when it is still known
	Fields   []*field `json:"fields"`   // in the order of Kafka's schema
}

// loadSchemas reads and validates all schema files in dir.
func loadSchemas(dir fs.FS) ([]*schema, error) {
	names, err := fs.Glob(dir, "*.json")
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, errors.New("schema: no *.json file")
	}

	var schemas []*schema
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		s, err := parseSchema(name, text)
		if err != nil {
			return nil, fmt.Errorf("schema/%s: %w", name, err)
		}
		schemas = append(schemas, s)
	}
	return schemas, nil
}

// parseSchema decodes and validates the text of one schema file.
func parseSchema(fileName string, text []byte) (*schema, error) {
	s := &schema{File: strings.TrimSuffix(fileName, ".json")}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(s); err != nil {
		return nil, err
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	return s, nil
}

// check rejects a schema that the generator cannot translate correctly.
func (s *schema) check() error {
	isMetadata := s.APIKey != nil
	isControl := s.ControlType != nil
	if isMetadata == isControl {
		return errors.New("exactly one of apiKey and controlType is needed")
	}
	if len(s.Releases) == 0 || s.About == "" {
		return errors.New("releases and about are needed")
	}
	return checkFields(s.Name, s.Fields)
}

// checkFields validates fields recursively. parent is the path of their record or
// structure, such as "VotersRecord.Voters".
func checkFields(parent string, fields []*field) error {
	for _, f := range fields {
		path := parent + "." + f.Name
		if err := f.check(path); err != nil {
			return err
		}
		if err := checkFields(path, f.Fields); err != nil {
			return err
		}
	}
	return nil
}

// Number returns the API key or the control type.
func (s *schema) Number() int16 {
	if s.APIKey != nil {
		return *s.APIKey
	}
	return *s.ControlType
}

// Latest returns the highest version.
func (s *schema) Latest() int { return len(s.Releases) - 1 }

// Secrets returns the JSON names of the fields to mask.
func (s *schema) Secrets() []string {
	var names []string
	for _, f := range s.Fields {
		if f.Secret {
			names = append(names, f.JSONName())
		}
	}
	return names
}

// HasShape reports whether the encoding of every field has a description (see [field.Part]),
// so that metadata.IsCertainlyValid can validate the record without decoding it.
func (s *schema) HasShape() bool {
	return !slices.ContainsFunc(s.Fields, func(f *field) bool { return f.Part() == "" })
}

// object is a generated Go type, either for a record or for a nested structure.
type object struct {
	Name, About string
	Element     string // the JSON name of the field that holds a structure; "" for the record
	Fields      []*field
}

// Objects returns the type of the record, followed by each distinct nested structure.
func (s *schema) Objects() []object {
	record := object{Name: s.Name, About: s.About, Fields: s.Fields}
	return s.appendStructures([]object{record}, s.Fields)
}

// appendStructures appends the structures in fields that are not yet in objects.
func (s *schema) appendStructures(objects []object, fields []*field) []object {
	for _, f := range fields {
		if !f.isStruct() {
			continue
		}

		name := f.structName()
		isListed := slices.ContainsFunc(objects, func(o object) bool { return o.Name == name })
		if !isListed {
			objects = append(objects, object{
				Name:    name,
				About:   "one element of " + f.Name + " in " + s.Name,
				Element: f.JSONName(),
				Fields:  f.Fields,
			})
		}
		objects = s.appendStructures(objects, f.Fields)
	}
	return objects
}

// Plain returns the fields that are not tagged.
func (o object) Plain() []*field {
	return slices.DeleteFunc(slices.Clone(o.Fields), (*field).isTagged)
}

// Tagged returns the tagged fields in the order in which they are written.
func (o object) Tagged() []*field {
	tagged := slices.DeleteFunc(slices.Clone(o.Fields), func(f *field) bool { return !f.isTagged() })
	slices.SortFunc(tagged, func(a, b *field) int { return cmp.Compare(*a.Tag, *b.Tag) })
	return tagged
}
