package coordinator

import (
	"encoding/base64"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file converts the fields of a key or value to JSON. The append methods read from
// d.rd and return no errors: the reader keeps the first one, which Decode checks.

// maxFields is the maximum number of fields of a structure in the schemas.
const maxFields = 16

// appendObject reads a structure and appends it to dst as a JSON object.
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
	// A structure has no length that could mark it as null, so it has a separate marker.
	hasNullMarker := f.kind == kindStruct && !f.isArray && f.Nullable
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
	// Every element takes at least one byte, so a larger count is corrupt.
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
// Null is the varint 0 in a tagged field, and a negative byte in any other field.
func (d *Decoder) readNullMarker(f *field) bool {
	if f.Tag != nil {
		return d.rd.Uvarint() == 0
	}
	return d.rd.Int8() < 0
}

// appendElement reads a single value of the field's kind and appends its JSON. It also adds
// topic IDs and partition numbers to the lists in d.rec.
func (d *Decoder) appendElement(dst []byte, f *field, version int16) []byte {
	switch f.kind {
	case kindStruct:
		return d.appendObject(dst, f.Fields, version)
	case kindString:
		return d.appendString(dst, f)
	case kindBytes:
		n := d.readLength(f, int32Size)
		if n < 0 {
			return append(dst, "null"...)
		}
		return d.appendBytes(dst, f, d.rd.Bytes(n))
	case kindUUID:
		id := clusterid.ID(d.rd.UUID())
		if f.Names == namesTopic && id != clusterid.Zero {
			d.rec.TopicIDs = append(d.rec.TopicIDs, id)
		}
		dst = append(dst, '"')
		dst = base64.RawURLEncoding.AppendEncode(dst, id[:])
		return append(dst, '"')
	case kindBool:
		return strconv.AppendBool(dst, d.rd.Bool())
	case kindInt8:
		return strconv.AppendInt(dst, int64(d.rd.Int8()), 10)
	case kindInt16:
		return strconv.AppendInt(dst, int64(d.rd.Int16()), 10)
	case kindUint16:
		return strconv.AppendInt(dst, int64(d.rd.Uint16()), 10)
	case kindInt32:
		n := d.rd.Int32()
		if f.Names == namesPartition {
			d.rec.Partitions = append(d.rec.Partitions, n)
		}
		return strconv.AppendInt(dst, int64(n), 10)
	default: // kindInt64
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
		stored := d.rd.Uvarint()
		n = int(int32(stored - 1))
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

// appendString reads a string and appends its JSON. If the string is the name of a group, a
// topic or a protocol type, appendString also stores it in the decoder.
func (d *Decoder) appendString(dst []byte, f *field) []byte {
	n := d.readLength(f, int16Size)
	if n < 0 {
		return append(dst, "null"...)
	}

	s := wire.AliasString(d.rd.Bytes(n))
	switch f.Names {
	case namesGroup:
		d.rec.Groups = append(d.rec.Groups, s)
	case namesTopic:
		d.rec.Topics = append(d.rec.Topics, s)
	case namesProtocol:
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
