// Package coordinator decodes the records in Kafka's internal topics: offsets and groups in
// __consumer_offsets, transactions in __transaction_state, the progress of share groups in
// __share_group_state, and tiered segments in __remote_log_metadata.
//
// The files in schema/ describe all record types of Kafka 3.8 to 4.4. A [Decoder]
// interprets them and produces the same JSON as Kafka's own converters.
//
// The key of a record starts with its type, and the value with its version. A null value is
// a tombstone. Records in __remote_log_metadata have no key, and store both numbers in the
// value:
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

// Topic is an internal topic and its record types.
type Topic struct {
	Name    string
	Records []*Type
}

// Type is a record type of an internal topic.
type Type struct {
	Number   int16  // identifies the type in an encoded record
	Name     string // name of Kafka's class without "Key", "Value" or "Record"
	DumpName string // name of Kafka's constant, such as "OFFSET_COMMIT"

	key   []field // nil if the records have no key
	value layout  // all versions of the value
}

// layout describes the encoding of a versioned structure.
type layout struct {
	Highest  int16 // highest known version
	Flexible int16 // first version with compact lengths and tagged fields, or -1
	Fields   []field
}

// isFlexible reports whether version has compact lengths and tagged fields.
func (l *layout) isFlexible(version int16) bool {
	return l.Flexible >= 0 && version >= l.Flexible
}

// field describes a field of a structure. The exported fields come from the schema files.
type field struct {
	Name         string
	Type         string // such as "int32" or "[]string", or the name of a structure
	Since, Until int16  // inclusive range of versions; an Until of 0 in the file means no limit
	Nullable     bool
	Tag          *uint32 // nil unless the field is tagged
	Default      string  // JSON default of a tagged field, if it is not the zero value
	Fields       []field // fields of a nested structure

	// Names is the kind of entity that the value names, such as namesGroup. It is empty
	// for all other values.
	Names string

	// Holds is the structure that a bytes field contains if the group's protocol type is
	// "consumer". It is nil if the bytes are always opaque.
	Holds *layout

	// These fields are computed by prepare.
	jsonKey     string // a comma, the quoted name and a colon, as in `,"groupId":`
	kind        string // Type without "[]", or kindStruct for any structure
	isArray     bool   // whether Type starts with "[]"
	defaultJSON string // the default value, formatted as the decoder formats values
}

// The values of field.kind.
const (
	kindStruct = "struct"
	kindString = "string"
	kindBytes  = "bytes"
	kindUUID   = "uuid"
	kindBool   = "bool"
	kindInt8   = "int8"
	kindInt16  = "int16"
	kindUint16 = "uint16"
	kindInt32  = "int32"
	kindInt64  = "int64"
)

// The values of field.Names.
const (
	namesGroup     = "group"
	namesTopic     = "topic"
	namesPartition = "partition"
	namesProtocol  = "protocol" // the protocol type of a group, such as "consumer"
)

// Topics returns all internal topics. The result is shared and must not be modified.
func Topics() []*Topic { return loadTopics() }

// loadTopics parses the embedded schemas when it is first called.
var loadTopics = sync.OnceValue(func() []*Topic {
	files, err := schemas.ReadDir("schema")
	if err != nil {
		panic(err)
	}

	topics := make([]*Topic, len(files))
	for i, file := range files {
		topics[i], err = loadTopic(file.Name())
		if err != nil {
			panic("coordinator: " + file.Name() + ": " + err.Error())
		}
	}
	return topics
})

// loadTopic parses an embedded schema file and prepares its record types for decoding.
func loadTopic(fileName string) (*Topic, error) {
	data, err := schemas.ReadFile(path.Join("schema", fileName))
	if err != nil {
		return nil, err
	}
	var file struct {
		Topic   string
		Records []struct {
			Type  int16
			Name  string
			Key   []field
			Value layout
		}
	}
	if err := json.Unmarshal(data, &file); err != nil {
		return nil, err
	}

	// An underscore before each inner capital turns OffsetCommit into OFFSET_COMMIT.
	innerCapital := regexp.MustCompile(`\B[A-Z]`)
	topic := &Topic{Name: file.Topic}
	for _, r := range file.Records {
		prepare(r.Key)
		prepare(r.Value.Fields)
		dumpName := strings.ToUpper(innerCapital.ReplaceAllString(r.Name, "_$0"))
		recordType := &Type{Number: r.Type, Name: r.Name, DumpName: dumpName, key: r.Key, value: r.Value}
		topic.Records = append(topic.Records, recordType)
	}
	return topic, nil
}

// TopicOf returns the internal topic of a partition directory, or nil if there is none. It
// accepts names such as "__consumer_offsets-7", copies with a prefix such as
// "node1__consumer_offsets-7", and the name of the topic itself.
func TopicOf(dir string) *Topic {
	name := path.Base(dir)
	if dash := strings.LastIndexByte(name, '-'); dash >= 0 {
		name = name[:dash]
	}

	// Avoid parsing the schemas for the metadata log and for ordinary topics.
	if strings.HasSuffix(name, "__cluster_metadata") || !strings.Contains(name, "__") {
		return nil
	}
	for _, t := range Topics() {
		if strings.HasSuffix(name, t.Name) {
			return t
		}
	}
	return nil
}

// TypeNamed returns the record type with a name such as "OffsetCommit" or "OFFSET_COMMIT", or
// nil if there is none. The comparison ignores case.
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

// prepare recursively fills in the unexported members of each field, so that the decoder
// does not have to compute them for every record.
func prepare(fields []field) {
	for i := range fields {
		f := &fields[i]
		lowerCamelName := strings.ToLower(f.Name[:1]) + f.Name[1:]
		f.jsonKey = `,"` + lowerCamelName + `":`
		f.kind, f.isArray = strings.CutPrefix(f.Type, "[]")
		if f.Until == 0 {
			f.Until = math.MaxInt16
		}

		if f.Holds != nil {
			prepare(f.Holds.Fields)
		}
		if f.Fields != nil {
			f.kind = kindStruct
			prepare(f.Fields)
		}
		f.defaultJSON = f.formatDefault()
	}
}

// formatDefault returns the default value of the field as JSON. The fields of a nested
// structure must already be prepared.
func (f *field) formatDefault() string {
	switch {
	case f.Default != "":
		return f.Default
	case f.isArray:
		return "[]"
	case f.kind == kindStruct:
		// Tagged members are omitted from the JSON if they have their default values.
		var members strings.Builder
		for _, member := range f.Fields {
			if member.Tag == nil {
				members.WriteString(member.jsonKey + member.defaultJSON)
			}
		}
		return "{" + strings.TrimPrefix(members.String(), ",") + "}"
	case f.kind == kindString || f.kind == kindBytes:
		return `""`
	case f.kind == kindUUID:
		return `"AAAAAAAAAAAAAAAAAAAAAA"` // the zero UUID in base64
	case f.kind == kindBool:
		return "false"
	}
	return "0"
}
