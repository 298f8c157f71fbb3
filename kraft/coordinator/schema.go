// Package coordinator reads the records in which Kafka's coordinators keep their state: offsets and groups in __consumer_offsets,
// producers' transactions in __transaction_state, share groups' progress in __share_group_state, and tiered segments in
// __remote_log_metadata.
//
// The layouts of all record types, in the versions of Kafka 3.8 to 4.4, are in schema/; a [Decoder] follows them and gives the fields as
// the JSON that Kafka's own converters print.
//
// The key of a record holds its type, the value its version; a null value deletes what was known of the key. Records of
// __remote_log_metadata have no key, and both numbers in the value:
//
//	+------+-------------+    +---------+---------------+        +---------+--------+---------+--------+
//	| type | key, by     |    | version | value, by     |   or   | frame   | type   | version | value  |
//	| int16| type        |    | int16   | type, version |        | uvarint | uvarint| uvarint |        |
//	+------+-------------+    +---------+---------------+        +---------+--------+---------+--------+
package coordinator

import (
	"embed"
	"encoding/json"
	"math"
	"path"
	"regexp"
	"strings"
	"sync"
)

//go:embed schema/*.json
var schemas embed.FS

// Topic is a topic in which Kafka keeps state of its own.
type Topic struct {
	Name    string  `json:"topic"`
	Records []*Type `json:"records"`
}

// Type is a record type of a topic.
type Type struct {
	Number int16  `json:"type"` // the type in the record's key; of remote log metadata, in its value
	Name   string // the name of Kafka's class, without "Key", "Value" or "Record"

	Key   []field
	Value layout

	DumpName string `json:"-"` // the name in the form that Kafka gives its record types, such as "OFFSET_COMMIT"
}

// layout is how the bytes of a structure are laid out.
type layout struct {
	Highest  int16 // version
	Flexible int16 // first version with compact lengths and tagged fields, -1 for none
	Fields   []field
}

type field struct {
	Name, Type   string
	Since, Until int16 // versions
	Nullable     bool
	Tag          *uint32
	Default      string // of a tagged field, unless it is zero or empty
	Names        string // "group" or "topic" when the value names one
	Holds        *layout
	Fields       []field

	key   string // the name as it stands in JSON, after a comma
	kind  string // Type without "[]"; "struct" for any structure
	array bool
	unset string // the JSON text of the default
}

// Topics are all topics. They are read from the schemas at the first call.
var Topics = sync.OnceValue(func() []*Topic {
	files, err := schemas.ReadDir("schema")
	if err != nil {
		panic(err)
	}
	capital := regexp.MustCompile(`\B[A-Z]`)
	topics := make([]*Topic, len(files))
	for i, f := range files {
		text, err := schemas.ReadFile(path.Join("schema", f.Name()))
		if err == nil {
			err = json.Unmarshal(text, &topics[i])
		}
		if err != nil {
			panic("coordinator: " + f.Name() + ": " + err.Error())
		}
		for _, t := range topics[i].Records {
			t.DumpName = strings.ToUpper(capital.ReplaceAllString(t.Name, "_$0"))
			prepare(t.Key)
			prepare(t.Value.Fields)
		}
	}
	return topics
})

// TopicOf returns the topic that a partition's directory belongs to, such as "__consumer_offsets-7", or a copy called
// "node1__consumer_offsets-7"; nil when it is none of them.
func TopicOf(dir string) *Topic {
	name := path.Base(dir)
	if dash := strings.LastIndexByte(name, '-'); dash >= 0 {
		name = name[:dash]
	}
	if strings.HasSuffix(name, "__cluster_metadata") || !strings.Contains(name, "__") {
		return nil // without reading the schemas
	}
	for _, t := range Topics() {
		if strings.HasSuffix(name, t.Name) {
			return t
		}
	}
	return nil
}

// TypeNamed returns the type of the given name, in any topic, such as "OffsetCommit" or "OFFSET_COMMIT"; nil when there is none. Upper and lower
// case are alike.
func TypeNamed(name string) *Type {
	name = strings.ReplaceAll(name, "_", "")
	for _, topic := range Topics() {
		for _, t := range topic.Records {
			if strings.EqualFold(t.Name, name) {
				return t
			}
		}
	}
	return nil
}

// prepare works out what decoding asks for at every record.
func prepare(fields []field) {
	for i := range fields {
		f := &fields[i]
		f.key = `,"` + strings.ToLower(f.Name[:1]) + f.Name[1:] + `":`
		f.kind, f.array = strings.CutPrefix(f.Type, "[]")
		if f.Until == 0 {
			f.Until = math.MaxInt16
		}
		if f.Holds != nil {
			prepare(f.Holds.Fields)
		}
		if f.Fields != nil {
			f.kind = "struct"
			prepare(f.Fields)
		}
		f.unset = f.zero()
	}
}

func (f *field) zero() string {
	switch {
	case f.Default != "":
		return f.Default
	case f.array:
		return "[]"
	case f.kind == "struct":
		text := ""
		for i := range f.Fields {
			if f.Fields[i].Tag == nil {
				text += f.Fields[i].key + f.Fields[i].unset
			}
		}
		return "{" + strings.TrimPrefix(text, ",") + "}"
	case f.kind == "string" || f.kind == "bytes":
		return `""`
	case f.kind == "uuid":
		return `"AAAAAAAAAAAAAAAAAAAAAA"`
	case f.kind == "bool":
		return "false"
	}
	return "0"
}
