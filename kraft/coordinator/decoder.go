package coordinator

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Record is a decoded record of an internal topic. It is valid until the next call to
// [Decoder.Decode].
type Record struct {
	Type    *Type
	Version int16  // version of the value, or -1 for a tombstone
	Key     []byte // JSON object; nil if the topic's records have no keys
	Value   []byte // JSON object; nil for a tombstone

	// These fields list the groups, topics and partitions that the record mentions.
	Groups     []string
	Topics     []string
	TopicIDs   []clusterid.ID
	Partitions []int32 // partitions in the key
}

// Decoder decodes the records of one topic. It reuses memory and is not safe for concurrent
// use.
type Decoder struct {
	topic *Topic

	// These fields hold the state of the current call to Decode.
	rd              wire.Reader // reads the key or the value, and keeps the first error
	rec             Record      // the result
	scratch         []byte      // holds a tagged field while it is moved
	flexible        bool        // the current structure has compact lengths and tagged fields
	isConsumerGroup bool        // the protocol type is "consumer", so member metadata can be decoded
}

// NewDecoder returns a decoder for the record types of t in all supported Kafka versions.
func NewDecoder(t *Topic) *Decoder { return &Decoder{topic: t} }

// UnknownError reports a record type or version that is not in the schemas.
type UnknownError struct {
	Type    int16
	Version int16 // -1 if the type itself is unknown
}

func (e *UnknownError) Error() string {
	if e.Version < 0 {
		return fmt.Sprintf("unknown record type %d", e.Type)
	}
	return fmt.Sprintf("unknown version %d of record type %d", e.Version, e.Type)
}

// noVersion is the version of a tombstone, and of a record whose type is unknown.
const noVersion = -1

// keyVersion is the version with which all keys are read. A key starts with its record
// type and has no version of its own, so each type has only one key layout.
const keyVersion = 0

// Decode decodes a record. The error is an [*UnknownError] or describes malformed data.
func (d *Decoder) Decode(key, value []byte) (*Record, error) {
	// Reset the record, but keep the capacity of its slices.
	r := &d.rec
	*r = Record{
		Version:    noVersion,
		Key:        r.Key[:0],
		Value:      r.Value[:0],
		Groups:     r.Groups[:0],
		Topics:     r.Topics[:0],
		TopicIDs:   r.TopicIDs[:0],
		Partitions: r.Partitions[:0],
	}
	d.isConsumerGroup = false

	// Within a topic, either all record types have a key or none has.
	topicHasKeys := d.topic.Records[0].Key != nil
	if !topicHasKeys {
		return r, d.decodeFramed(value)
	}
	if key == nil {
		return r, errors.New("the record has no key")
	}

	d.rd.Reset(key)
	typeNumber := d.rd.Int16()
	if err := d.setType(typeNumber); err != nil {
		return r, err
	}
	d.flexible = false
	r.Key = d.appendObject(r.Key, r.Type.Key, keyVersion)
	if err := d.rd.Err(); err != nil {
		return r, fmt.Errorf("key of type %s: %w", r.Type.Name, err)
	}

	if value == nil {
		r.Value = nil
		return r, nil
	}
	d.rd.Reset(value)
	version := d.rd.Int16()
	return r, d.decodeValue(version)
}

// decodeFramed decodes a record without a key. Like a metadata record, its value starts with
// a frame version, the type and the version.
func (d *Decoder) decodeFramed(value []byte) error {
	d.rec.Key = nil
	d.rd.Reset(value)
	frameVersion := d.rd.Uvarint()
	typeNumber := d.rd.Uvarint()
	version := d.rd.Uvarint()
	switch {
	case d.rd.Failed():
		return d.rd.Err()
	case frameVersion != 1:
		return fmt.Errorf("frame version %d, only 1 is known", frameVersion)
	}

	if err := d.setType(int16(typeNumber)); err != nil {
		return err
	}
	if err := d.decodeValue(int16(version)); err != nil {
		return err
	}
	if n := d.rd.Remaining(); n > 0 {
		return fmt.Errorf("%d bytes are left after the value of type %s", n, d.rec.Type.Name)
	}
	return nil
}

// setType looks up the type number that was just read and stores the type in the record.
func (d *Decoder) setType(number int16) error {
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("type of the record: %w", err)
	}
	for _, t := range d.topic.Records {
		if t.Number == number {
			d.rec.Type = t
			return nil
		}
	}
	return &UnknownError{Type: number, Version: noVersion}
}

// decodeValue decodes the rest of a value, whose version was just read.
func (d *Decoder) decodeValue(version int16) error {
	r := &d.rec
	r.Version = version
	schema := &r.Type.Value
	if version > schema.Highest {
		return &UnknownError{Type: r.Type.Number, Version: version}
	}
	if d.rd.Failed() || version < 0 {
		return fmt.Errorf("value of type %s: it has no version", r.Type.Name)
	}

	d.flexible = schema.Flexible >= 0 && version >= schema.Flexible
	r.Value = d.appendObject(r.Value, schema.Fields, version)
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("value of type %s, version %d: %w", r.Type.Name, version, err)
	}
	return nil
}

// maxFields is the maximum number of fields of a structure in the schemas.
const maxFields = 16

// appendObject reads a structure and appends it to dst as a JSON object. Like the other
// append methods, it leaves errors in d.rd.
//
// Each field's jsonKey starts with a comma, as in `,"name":`, so that a field can be
// appended or inserted without knowing whether it is the first. The comma of the first
// field becomes the opening brace at the end.
func (d *Decoder) appendObject(dst []byte, fields []field, version int16) []byte {
	var positions [maxFields]int // where each field belongs in dst
	start := len(dst)
	for i := range fields {
		f := &fields[i]
		positions[i] = len(dst)
		isInVersion := f.Since <= version && version <= f.Until
		if f.Tag == nil && isInVersion {
			dst = append(dst, f.jsonKey...)
			dst = d.appendField(dst, f, version)
		}
	}

	if d.flexible {
		for n := d.rd.TagCount(); n > 0 && !d.rd.Failed(); n-- {
			dst = d.appendTagged(dst, fields, &positions, version)
		}
	}

	if len(dst) == start {
		return append(dst, "{}"...)
	}
	dst[start] = '{' // Replace the comma before the first field.
	return append(dst, '}')
}

// appendTagged reads a tagged field and inserts its JSON into dst. It omits unknown fields
// and default values.
//
// Tagged fields are encoded last, but the JSON has all fields in schema order. positions[i]
// is the index in dst at which fields[i] belongs; appendTagged keeps it up to date.
func (d *Decoder) appendTagged(dst []byte, fields []field, positions *[maxFields]int, version int16) []byte {
	tag := d.rd.Uvarint()
	size := int(d.rd.Uvarint())
	index := indexOfTag(fields, tag)
	if index < 0 {
		d.rd.Bytes(size) // Skip the unknown field.
		return dst
	}
	f := &fields[index]

	// Format the field at the end of dst.
	keyStart := len(dst)
	dst = append(dst, f.jsonKey...)
	valueStart := len(dst)
	dst = d.appendField(dst, f, version)
	if string(dst[valueStart:]) == f.defaultJSON {
		return dst[:keyStart]
	}

	// Move the field to its position, which shifts all later fields.
	d.scratch = append(d.scratch[:0], dst[keyStart:]...)
	for later := index + 1; later < len(fields); later++ {
		positions[later] += len(d.scratch)
	}
	return slices.Insert(dst[:keyStart], positions[index], d.scratch...)
}

// indexOfTag returns the index of the field with the given tag, or -1 if there is none.
func indexOfTag(fields []field, tag uint32) int {
	for i := range fields {
		if fields[i].Tag != nil && *fields[i].Tag == tag {
			return i
		}
	}
	return -1
}

// appendField reads the value of a field, which may be an array or null, and appends its JSON.
func (d *Decoder) appendField(dst []byte, f *field, version int16) []byte {
	hasNullMarker := f.kind == "struct" && !f.isArray && f.Nullable
	if hasNullMarker {
		isNull := d.readNullMarker(f)
		if isNull {
			return append(dst, "null"...)
		}
	}
	if !f.isArray {
		return d.appendElement(dst, f, version)
	}

	n := d.readLength(f, int32Size)
	if n < 0 {
		return append(dst, "null"...)
	}
	// Every element takes at least one byte.
	if n > d.rd.Remaining() {
		d.rd.Fail(f.Name, wire.LargeCount, n, d.rd.Remaining())
	}

	dst = append(dst, '[')
	for i := 0; i < n && !d.rd.Failed(); i++ {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = d.appendElement(dst, f, version)
	}
	return append(dst, ']')
}

// readNullMarker reads the prefix of a nullable structure and reports whether it is null.
func (d *Decoder) readNullMarker(f *field) bool {
	if f.Tag != nil {
		return d.rd.Uvarint() == 0
	}
	return d.rd.Int8() < 0
}

// appendElement reads a single value of the field's kind and appends its JSON.
func (d *Decoder) appendElement(dst []byte, f *field, version int16) []byte {
	switch f.kind {
	case "struct":
		return d.appendObject(dst, f.Fields, version)
	case "string":
		return d.appendString(dst, f)
	case "bytes":
		n := d.readLength(f, int32Size)
		if n < 0 {
			return append(dst, "null"...)
		}
		return d.appendBytes(dst, f, d.rd.Bytes(n))
	case "uuid":
		id := clusterid.ID(d.rd.UUID())
		if f.Names == "topic" && id != clusterid.Zero {
			d.rec.TopicIDs = append(d.rec.TopicIDs, id)
		}
		dst = append(dst, '"')
		dst = base64.RawURLEncoding.AppendEncode(dst, id[:])
		return append(dst, '"')
	case "bool":
		return strconv.AppendBool(dst, d.rd.Bool())
	case "int8":
		return strconv.AppendInt(dst, int64(d.rd.Int8()), 10)
	case "int16":
		return strconv.AppendInt(dst, int64(d.rd.Int16()), 10)
	case "uint16":
		return strconv.AppendInt(dst, int64(d.rd.Uint16()), 10)
	case "int32":
		n := d.rd.Int32()
		if f.Names == "partition" {
			d.rec.Partitions = append(d.rec.Partitions, n)
		}
		return strconv.AppendInt(dst, int64(n), 10)
	default: // "int64"
		return strconv.AppendInt(dst, d.rd.Int64(), 10)
	}
}

// Sizes in bytes of the length prefixes in versions that are not flexible.
const (
	int16Size = 2
	int32Size = 4
)

// readLength reads a length or count, which has width bytes unless the version is flexible.
// A negative result means null.
func (d *Decoder) readLength(f *field, width int) int {
	var n int
	switch {
	case d.flexible:
		// A compact length is stored plus one, so that 0 can stand for null.
		n = int(int32(d.rd.Uvarint() - 1))
	case width == int16Size:
		n = int(d.rd.Int16())
	default:
		n = int(d.rd.Int32())
	}

	if n < 0 && !f.Nullable {
		d.rd.Fail(f.Name, wire.UnexpectedNull)
	}
	return n
}

// appendString reads a string, appends its JSON, and records what the string identifies.
func (d *Decoder) appendString(dst []byte, f *field) []byte {
	n := d.readLength(f, int16Size)
	if n < 0 {
		return append(dst, "null"...)
	}

	s := wire.AliasString(d.rd.Bytes(n))
	switch f.Names {
	case "group":
		d.rec.Groups = append(d.rec.Groups, s)
	case "topic":
		d.rec.Topics = append(d.rec.Topics, s)
	case "protocol":
		d.isConsumerGroup = s == "consumer"
	}
	return metadata.AppendJSONString(dst, s)
}

// appendBytes appends the structure that b contains as JSON. If the structure is unknown or
// malformed, it appends b in base64.
func (d *Decoder) appendBytes(dst []byte, f *field, b []byte) []byte {
	hasKnownLayout := f.Holds != nil && d.isConsumerGroup
	if hasKnownLayout && !d.rd.Failed() {
		extended, ok := d.appendEmbedded(dst, f.Holds, b)
		if ok {
			return extended
		}
	}

	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, b)
	return append(dst, '"')
}

// appendEmbedded appends the JSON of the versioned structure in data, and reports whether
// the structure is valid. It uses a temporary reader, so that malformed data affects
// neither the position nor the error of the enclosing record.
func (d *Decoder) appendEmbedded(dst []byte, schema *layout, data []byte) ([]byte, bool) {
	outerReader := d.rd
	outerFlexible := d.flexible
	d.rd = wire.NewReader(data)
	d.flexible = false

	// A newer version is read with the highest known layout.
	version := d.rd.Int16()
	dst = d.appendObject(dst, schema.Fields, min(version, schema.Highest))
	ok := !d.rd.Failed() && version >= 0

	d.rd = outerReader
	d.flexible = outerFlexible
	return dst, ok
}
