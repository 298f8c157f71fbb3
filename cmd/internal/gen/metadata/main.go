// Command metadata generates the Go types of Kafka's metadata and control records from metadata/schema.
//
// Usage: go run ./cmd/internal/gen/metadata [-dir kraft/metadata]
//
// It reads DIR/schema/*.json and writes one DIR/NAME.gen.go for each, and DIR/types.gen.go with the tables of all
// of them. Files that no schema asks for any more are removed.
package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/format"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"
)

func main() {
	dir := flag.String("dir", "metadata", "folder of the package to generate, with its schema folder inside")
	flag.Parse()
	if err := run(*dir); err != nil {
		log.Fatal("gen/metadata: ", err)
	}
}

func run(dir string) error {
	schemas, err := load(os.DirFS(filepath.Join(dir, "schema")))
	if err != nil {
		return err
	}
	files, err := generate(schemas)
	if err != nil {
		return err
	}
	old, err := filepath.Glob(filepath.Join(dir, "*"+suffix))
	if err != nil {
		return err
	}
	for _, path := range old {
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

const suffix = ".gen.go"

// code is what the files look like.
//
//go:embed code.tmpl
var code string

func generate(schemas []*schema) (map[string][]byte, error) {
	files := map[string][]byte{}
	write := func(name, kind string, data any) (err error) {
		var text bytes.Buffer
		if err = templates.ExecuteTemplate(&text, kind, data); err == nil {
			files[name+suffix], err = format.Source(text.Bytes())
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		return err
	}
	for _, s := range schemas {
		if err := write(s.File, "record", s); err != nil {
			return nil, err
		}
	}
	return files, write("types", "types", slices.SortedFunc(slices.Values(schemas), func(a, b *schema) int { return cmp.Compare(a.Number(), b.Number()) }))
}

var templates = template.Must(template.New("").Funcs(template.FuncMap{"dumpName": dumpName, "constant": constant}).Parse(code))

// constant returns the Go name of a release such as 3.9.
func constant(name string) string { return "release.V" + strings.ReplaceAll(name, ".", "_") }

// dumpName returns the name of a record type in Kafka's MetadataRecordType, such as PARTITION_CHANGE_RECORD.
func dumpName(name string) string {
	return strings.ToUpper(regexp.MustCompile(`\B[A-Z]`).ReplaceAllString(name, "_$0"))
}

// schema is one record type, as a file of metadata/schema describes it.
type schema struct {
	File string `json:"-"`    // that it is in, without .json
	Name string `json:"name"` // the class name in Kafka
	// APIKey numbers a metadata record; nil for a control record.
	APIKey *int16 `json:"apiKey"`
	// ControlType numbers a control record; nil for a metadata record.
	ControlType *int16 `json:"controlType"`
	ControlName string `json:"controlName"` // the control type in Kafka's ControlRecordType
	Label       string `json:"label"`       // how kafka-dump-log names a control record
	// About completes the sentence "NAME is …".
	About    string   `json:"about"`
	Releases []string `json:"releases"` // the first release of each version, from version 0 on
	Until    string   `json:"until"`    // the last release that knows the type; "" when it is still known
	Fields   []*field `json:"fields"`   // in the order of Kafka's schema
}

type field struct {
	Name     string  `json:"name"`
	Type     string  `json:"type"`     // a primitive, the name of a structure, or either after "[]"
	Go       string  `json:"go"`       // the Go name of the structure, where Kafka's is taken by another one
	Since    int     `json:"since"`    // the first version that has the field
	Nullable bool    `json:"nullable"` // the field can be null; null is then the default
	Tag      *uint32 `json:"tag"`      // the number of a tagged field; nil for a plain one
	Default  string  `json:"default"`  // the value of a field that is absent, where it is not zero, false, empty or null
	// Secret marks what must not be shown unless asked for.
	Secret bool     `json:"secret"`
	Fields []*field `json:"fields"` // those of the structure that Type names
}

func load(dir fs.FS) ([]*schema, error) {
	names, err := fs.Glob(dir, "*.json")
	if err != nil {
		return nil, err
	}
	var all []*schema
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		s := &schema{File: strings.TrimSuffix(name, ".json")}
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		if err := d.Decode(s); err != nil {
			return nil, fmt.Errorf("schema/%s: %w", name, err)
		}
		if err := s.check(); err != nil {
			return nil, fmt.Errorf("schema/%s: %w", name, err)
		}
		all = append(all, s)
	}
	if len(all) == 0 {
		return nil, errors.New("schema: no *.json file")
	}
	return all, nil
}

// check refuses what the generator could not translate faithfully.
func (s *schema) check() error {
	if (s.APIKey == nil) == (s.ControlType == nil) {
		return errors.New("exactly one of apiKey and controlType is needed")
	}
	if len(s.Releases) == 0 || s.About == "" {
		return errors.New("releases and about are needed")
	}
	return checkFields(s.Name, s.Fields)
}

func checkFields(parent string, fields []*field) error {
	for _, f := range fields {
		where := parent + "." + f.Name
		base := strings.TrimPrefix(f.Type, "[]")
		_, known := kinds[f.kindKey()]
		switch {
		case f.Fields == nil && !known:
			return fmt.Errorf("%s: unknown type %s (nullable %t)", where, f.Type, f.Nullable)
		case f.Fields != nil && (f.Nullable || f.Tag != nil):
			return fmt.Errorf("%s: nullable or tagged structures are not supported", where)
		case f.Fields != nil && base != strings.ToUpper(base[:1])+base[1:]:
			return fmt.Errorf("%s: structure name %s must begin with a capital", where, base)
		case f.Nullable && f.Tag == nil && strings.HasPrefix(f.Type, "[]"):
			return fmt.Errorf("%s: nullable arrays must be tagged", where)
		}
		if err := checkFields(where, f.Fields); err != nil {
			return err
		}
	}
	return nil
}

// Number is that of the record type.
func (s *schema) Number() int16 { return *cmp.Or(s.APIKey, s.ControlType) }

// Latest returns the highest version.
func (s *schema) Latest() int { return len(s.Releases) - 1 }

// Secrets returns the JSON names of the fields to mask.
func (s *schema) Secrets() (names []string) {
	for _, f := range s.Fields {
		if f.Secret {
			names = append(names, f.JSONName())
		}
	}
	return names
}

// HasShape reports whether package metadata can pass over a record without decoding it; see metadata.part.
func (s *schema) HasShape() bool {
	return !slices.ContainsFunc(s.Fields, func(f *field) bool { return f.Part() == "" })
}

// object is a Go type: that of the record, or of a structure in it.
type object struct {
	Name, About string
	Element     string // the JSON name of the field that holds a structure; "" for the record
	Fields      []*field
}

// Objects returns the types of a record, each structure once.
func (s *schema) Objects() []object {
	all := []object{{Name: s.Name, About: s.About, Fields: s.Fields}}
	var add func(fields []*field)
	add = func(fields []*field) {
		for _, f := range fields {
			if name := f.structName(); f.Fields != nil && !slices.ContainsFunc(all, func(o object) bool { return o.Name == name }) {
				all = append(all, object{name, "one element of " + f.Name + " in " + s.Name, f.JSONName(), f.Fields})
			}
			add(f.Fields)
		}
	}
	add(s.Fields)
	return all
}

// Plain returns the fields that are not tagged.
func (o object) Plain() []*field {
	return slices.DeleteFunc(slices.Clone(o.Fields), func(f *field) bool { return f.Tag != nil })
}

// Tagged returns the tagged fields in the order in which they are written.
func (o object) Tagged() []*field {
	all := slices.DeleteFunc(slices.Clone(o.Fields), func(f *field) bool { return f.Tag == nil })
	slices.SortFunc(all, func(a, b *field) int { return cmp.Compare(*a.Tag, *b.Tag) })
	return all
}

func (f *field) kindKey() string {
	if f.Nullable {
		return f.Type + "?"
	}
	return f.Type
}

// kind returns how the field is written in Go.
func (f *field) kind() kind {
	switch {
	case f.Fields == nil:
		return kinds[f.kindKey()]
	case f.IsArray():
		return kind{goType: "[]" + f.structName(), zero: "nil"}
	}
	return kind{goType: f.structName(), zero: f.structName() + "{}"}
}

func (f *field) structName() string { return cmp.Or(f.Go, strings.TrimPrefix(f.Type, "[]")) }

// IsArray reports whether the field has several values.
func (f *field) IsArray() bool { return strings.HasPrefix(f.Type, "[]") }

// GoType returns the field's type in Go.
func (f *field) GoType() string { return f.kind().goType }

// Remark returns the comment at the end of a field's line.
func (f *field) Remark() string {
	var notes []string
	add := func(holds bool, format string, args ...any) {
		if holds {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	add(f.Since > 0, "versions %d+", f.Since)
	if f.Tag != nil {
		add(true, "tag %d", *f.Tag)
	}
	add(f.Nullable, "may be null")
	add(f.Default != "", "default %s", f.Default)
	add(f.Secret, "secret")
	if notes == nil {
		return ""
	}
	return " // " + strings.Join(notes, ", ")
}

// Zero returns the field's default as a Go expression.
func (f *field) Zero() string { return cmp.Or(f.Default, f.kind().zero) }

// JSONName returns the name Kafka's JSON converters give a field: the schema's, with a small first letter.
func (f *field) JSONName() string { return strings.ToLower(f.Name[:1]) + f.Name[1:] }

// Condition is that under which the field is written; "" for always.
func (f *field) Condition() string {
	var all []string
	if f.Since > 0 {
		all = append(all, fmt.Sprintf("version >= %d", f.Since))
	}
	if f.Tag != nil {
		all = append(all, f.expr(f.kind().set))
	}
	return strings.Join(all, " && ")
}

// Read, Append and JSON are the expressions that read a primitive value and append it to dst.
func (f *field) Read() string   { return f.expr(f.kind().read) }
func (f *field) Append() string { return f.expr(f.kind().append) }
func (f *field) JSON() string   { return f.expr(f.kind().json) }

// Part returns the part of a shape that the field is; see metadata.part.
func (f *field) Part() string { return f.kind().part }

// expr fills a kind's expression in for field f of receiver x.
func (f *field) expr(layout string) string {
	return fmt.Sprintf(layout+"%.0[1]s%.0[2]s%.0[3]s", "x."+f.Name, f.JSONName(), f.Zero())
}
