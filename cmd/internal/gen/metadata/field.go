package main

import (
	"fmt"
	"strings"
)

// field is a field of a record or of a nested structure. The templates call its exported
// methods.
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

// check validates the field, but not its nested fields. path names the field in errors.
func (f *field) check(path string) error {
	if f.isStruct() {
		if f.Nullable || f.isTagged() {
			return fmt.Errorf("%s: nullable or tagged structures are not supported", path)
		}
		name := strings.TrimPrefix(f.Type, "[]")
		if initial := name[:1]; initial != strings.ToUpper(initial) {
			return fmt.Errorf("%s: structure name %s must begin with a capital", path, name)
		}
		return nil
	}

	if _, ok := kinds[f.kindKey()]; !ok {
		return fmt.Errorf("%s: unknown type %s (nullable %t)", path, f.Type, f.Nullable)
	}
	isNullableArray := f.Nullable && f.IsArray()
	if isNullableArray && !f.isTagged() {
		return fmt.Errorf("%s: nullable arrays must be tagged", path)
	}
	return nil
}

// isStruct reports whether the field is a structure or an array of structures.
func (f *field) isStruct() bool { return f.Fields != nil }

func (f *field) isTagged() bool { return f.Tag != nil }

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
	case !f.isStruct():
		return kinds[f.kindKey()]
	case f.IsArray():
		return kind{goType: "[]" + f.structName(), zero: "nil"}
	default:
		return kind{goType: f.structName(), zero: f.structName() + "{}"}
	}
}

// structName returns the Go name of the field's structure.
func (f *field) structName() string {
	if f.Go != "" {
		return f.Go
	}
	return strings.TrimPrefix(f.Type, "[]")
}

// IsArray reports whether the field has several values.
func (f *field) IsArray() bool { return strings.HasPrefix(f.Type, "[]") }

// GoType returns the field's type in Go.
func (f *field) GoType() string { return f.kind().goType }

// Remark returns the comment that follows the field in the generated struct, or "".
func (f *field) Remark() string {
	var notes []string
	if f.Since > 0 {
		notes = append(notes, fmt.Sprintf("versions %d+", f.Since))
	}
	if f.isTagged() {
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

	if len(notes) == 0 {
		return ""
	}
	return " // " + strings.Join(notes, ", ")
}

// Zero returns the field's default as a Go expression.
func (f *field) Zero() string {
	if f.Default != "" {
		return f.Default
	}
	return f.kind().zero
}

// JSONName returns the name that Kafka's JSON converters use, which starts with a
// lower-case letter.
func (f *field) JSONName() string { return strings.ToLower(f.Name[:1]) + f.Name[1:] }

// Condition returns the Go condition under which the field is written, or "" if it always is.
func (f *field) Condition() string {
	var conditions []string
	if f.Since > 0 {
		conditions = append(conditions, fmt.Sprintf("version >= %d", f.Since))
	}
	if f.isTagged() {
		conditions = append(conditions, f.expr(f.kind().isSet))
	}
	return strings.Join(conditions, " && ")
}

// Read returns the expression that reads the field.
func (f *field) Read() string { return f.expr(f.kind().read) }

// Append returns the expression that appends the encoded field to dst.
func (f *field) Append() string { return f.expr(f.kind().append) }

// JSON returns the expression that appends the field to dst as JSON.
func (f *field) JSON() string { return f.expr(f.kind().json) }

// Part returns a Go expression of the type metadata.part, which describes the field's encoding
// for validation. It returns "" if that type cannot describe the encoding.
func (f *field) Part() string { return f.kind().part }

// expr expands one of the format strings of a [kind] for this field. For example,
// "%[1]s != %[3]s" becomes "x.Leader != -2", where x is the receiver of a generated method.
func (f *field) expr(format string) string {
	// Most formats use only some of the arguments. These verbs have precision 0, so they print
	// nothing, but they keep fmt from reporting the other arguments as extra.
	const useAllArguments = "%.0[1]s%.0[2]s%.0[3]s"
	return fmt.Sprintf(format+useAllArguments, "x."+f.Name, f.JSONName(), f.Zero())
}
