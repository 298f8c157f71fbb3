// Command metadata generates the Go types of Kafka's metadata and control records.
//
// Usage:
//
//	go run ./cmd/internal/gen/metadata -dir kraft/metadata
//
// It writes DIR/NAME.gen.go for each DIR/schema/NAME.json, and DIR/types.gen.go with the
// tables of all types. It removes generated files that no longer have a schema.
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

// run replaces the generated files in dir.
func run(dir string) error {
	schemas, err := load(os.DirFS(filepath.Join(dir, "schema")))
	if err != nil {
		return err
	}
	files, err := generate(schemas)
	if err != nil {
		return err
	}

	old, err := filepath.Glob(filepath.Join(dir, "*"+generatedSuffix))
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

const generatedSuffix = ".gen.go"

// templateText defines the templates "record" and "types".
//
//go:embed code.tmpl
var templateText string

// generate returns the generated files by name.
func generate(schemas []*schema) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, s := range schemas {
		source, err := render("record", s)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.File, err)
		}
		files[s.File+generatedSuffix] = source
	}

	byNumber := slices.SortedFunc(slices.Values(schemas), func(a, b *schema) int {
		return cmp.Compare(a.Number(), b.Number())
	})
	source, err := render("types", byNumber)
	if err != nil {
		return nil, fmt.Errorf("types: %w", err)
	}
	files["types"+generatedSuffix] = source
	return files, nil
}

// render executes the named template and formats the result as Go source.
func render(name string, data any) ([]byte, error) {
	var source bytes.Buffer
	if err := templates.ExecuteTemplate(&source, name, data); err != nil {
		return nil, err
	}
	return format.Source(source.Bytes())
}

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"dumpName": dumpName,
	"constant": constant,
}).Parse(templateText))

// constant returns the Go name of a release such as 3.9.
func constant(name string) string { return "release.V" + strings.ReplaceAll(name, ".", "_") }

// dumpName returns the name of a record type in Kafka's MetadataRecordType, such as
// PARTITION_CHANGE_RECORD.
func dumpName(name string) string {
	return strings.ToUpper(regexp.MustCompile(`\B[A-Z]`).ReplaceAllString(name, "_$0"))
}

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

// field is a field of a record or of a nested structure.
type field struct {
	Name     string  `json:"name"`
	Type     string  `json:"type"`     // a primitive, the name of a structure, or either after "[]"
	Go       string  `json:"go"`       // the Go name of the structure, if Kafka's name is already in use
	Since    int     `json:"since"`    // the first version that has the field
	Nullable bool    `json:"nullable"` // the field can be null; null is then the default
	Tag      *uint32 `json:"tag"`      // the number of a tagged field; nil for a plain one
	Default  string  `json:"default"`  // the value if absent, unless that is the zero value
	// Secret means that the value is redacted by default.
	Secret bool     `json:"secret"`
	Fields []*field `json:"fields"` // the fields of the structure, if Type names one
}

// load reads and validates all schema files in dir.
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

// check rejects a schema that the generator cannot translate correctly.
func (s *schema) check() error {
	if (s.APIKey == nil) == (s.ControlType == nil) {
		return errors.New("exactly one of apiKey and controlType is needed")
	}
	if len(s.Releases) == 0 || s.About == "" {
		return errors.New("releases and about are needed")
	}
	return checkFields(s.Name, s.Fields)
}

// checkFields validates fields recursively. Errors name them with the prefix parent.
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
func (s *schema) Secrets() (names []string) {
	for _, f := range s.Fields {
		if f.Secret {
			names = append(names, f.JSONName())
		}
	}
	return names
}

// HasShape reports whether metadata.IsCertainlyValid can validate the record without decoding it.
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
	return s.appendStructures([]object{{Name: s.Name, About: s.About, Fields: s.Fields}}, s.Fields)
}

// appendStructures appends the structures in fields that are not yet in objects.
func (s *schema) appendStructures(objects []object, fields []*field) []object {
	for _, f := range fields {
		name := f.structName()
		isListed := slices.ContainsFunc(objects, func(o object) bool { return o.Name == name })
		if f.Fields != nil && !isListed {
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
	return slices.DeleteFunc(slices.Clone(o.Fields), func(f *field) bool { return f.Tag != nil })
}

// Tagged returns the tagged fields in the order in which they are written.
func (o object) Tagged() []*field {
	all := slices.DeleteFunc(slices.Clone(o.Fields), func(f *field) bool { return f.Tag == nil })
	slices.SortFunc(all, func(a, b *field) int { return cmp.Compare(*a.Tag, *b.Tag) })
	return all
}

// kindKey returns the key of the field's type in kinds.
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
	if f.Since > 0 {
		notes = append(notes, fmt.Sprintf("versions %d+", f.Since))
	}
	if f.Tag != nil {
		notes = append(notes, fmt.Sprintf("tag %d", *f.Tag))
	}
	if f.Nullable {
		notes = append(notes, "may be null")
	}
	if f.Default != "" {
		notes = append(notes, fmt.Sprintf("default %s", f.Default))
	}
	if f.Secret {
		notes = append(notes, "secret")
	}

	if notes == nil {
		return ""
	}
	return " // " + strings.Join(notes, ", ")
}

// Zero returns the field's default as a Go expression.
func (f *field) Zero() string { return cmp.Or(f.Default, f.kind().zero) }

// JSONName returns the name that Kafka's JSON converters use, which starts with a
// lower-case letter.
func (f *field) JSONName() string { return strings.ToLower(f.Name[:1]) + f.Name[1:] }

// Condition returns the Go condition under which the field is written, or "" if it always is.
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

// Read returns the expression that reads the field.
func (f *field) Read() string { return f.expr(f.kind().read) }

// Append returns the expression that appends the encoded field to dst.
func (f *field) Append() string { return f.expr(f.kind().append) }

// JSON returns the expression that appends the field to dst as JSON.
func (f *field) JSON() string { return f.expr(f.kind().json) }

// Part returns the metadata.part that describes the field's encoding, or "" if there is none.
func (f *field) Part() string { return f.kind().part }

// expr expands an expression of a [kind] for this field of the receiver x.
func (f *field) expr(layout string) string {
	// The empty verbs use every argument, so that fmt does not report unused ones.
	return fmt.Sprintf(layout+"%.0[1]s%.0[2]s%.0[3]s", "x."+f.Name, f.JSONName(), f.Zero())
}
