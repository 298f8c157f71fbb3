// Package metadata encodes and decodes the records of KRaft metadata logs and snapshots,
// in all versions from Kafka 3.3 to 4.4. There are metadata records, such as
// [PartitionRecord], and control records of the Raft layer, such as
// [LeaderChangeMessage]. Their types are generated from the files in schema/ by go
// generate.
//
// The value of a metadata record is framed (org.apache.kafka.metadata.MetadataRecordSerde):
//
//	+---------------+---------+---------+------------------------+
//	| frame version | API key | version | body, by API key and   |
//	| uvarint = 1   | uvarint | uvarint | version (see schema/)  |
//	+---------------+---------+---------+------------------------+
//
// A control record has no frame. Its key holds the type, and its value is the body (see
// package record).
//
// # Decoding
//
// [Decode] returns a new record. For hot paths, a [Decoder] reuses one record per type,
// so that decoding and AppendJSON do not allocate. In both cases, strings and byte slices
// alias the input, which must not be modified while they are in use.
//
// Decoding is lossless. A type or version from a later Kafka becomes [Unknown], and
// unknown tagged fields are kept in UnknownTags, so encoding a decoded record reproduces
// its bytes.
//
// # JSON
//
// AppendJSON matches Kafka's JSON converters, and therefore kafka-dump-log. Fields are in
// schema order, and fields of later versions and unset tagged fields are omitted. UUIDs
// are in base64url, bytes are in base64, and doubles are formatted as in Java.
package metadata

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
)

//go:generate go run ../../cmd/internal/gen/metadata -dir .

// UUID identifies a topic, directory, incarnation or ACL entry. As in Kafka, it is printed
// in base64url.
type UUID = clusterid.ID

// NullString is a string that may be null. Its zero value is null.
type NullString struct {
	String string // the text; "" when null
	Valid  bool   // false for null
}

// Str returns the non-null string s.
func Str(s string) NullString { return NullString{String: s, Valid: true} }

// nullString converts the results of wire.Reader.CompactNullString for the generated code.
func nullString(s string, valid bool) NullString { return NullString{String: s, Valid: valid} }

// Tag is a tagged field that the schema does not know, kept as it was read.
type Tag = struct {
	Number uint32 // identifies the field within its structure
	Data   []byte // its encoded value
}

// Record is a metadata record: one of the generated types, or [*Unknown].
type Record interface {
	// APIKey returns the number that identifies the record type.
	APIKey() int16
	// Append appends the body of the record, without its frame, at the given version.
	// Fields the version does not have are left out.
	Append(dst []byte, version int16) []byte
	// AppendJSON appends the fields of the record as Kafka prints them at the given version.
	AppendJSON(dst []byte, version int16) []byte

	decode(rd *wire.Reader, version int16)
}

// Control is the body of a control record: one of the generated types, or [*UnknownControl].
type Control interface {
	// ControlType returns the type number, which is stored in the record's key.
	ControlType() int16
	// Append appends the body at the given version of its schema.
	Append(dst []byte, version int16) []byte
	// AppendJSON appends the fields as Kafka prints them at the given version of the schema.
	AppendJSON(dst []byte, version int16) []byte

	decode(rd *wire.Reader, version int16)
}

// ControlVersion is the schema version with which all Kafka releases so far read and
// write control records (ControlRecordUtils.*_CURRENT_VERSION).
const ControlVersion int16 = 0

// AppendFramed appends the record as the value of a log record: frame version, API key,
// version, body.
func AppendFramed(dst []byte, rec Record, version int16) []byte {
	dst = append(dst, frameVersion)
	dst = wire.AppendUvarint(dst, uint32(rec.APIKey()))
	dst = wire.AppendUvarint(dst, uint32(version))
	return rec.Append(dst, version)
}

// AppendDump appends the record as kafka-dump-log prints its payload:
// {"type":…,"version":…,"data":{…}}.
func AppendDump(dst []byte, rec Record, version int16) []byte {
	dst = append(dst, `{"type":"`...)
	dst = append(dst, DumpName(rec.APIKey())...)
	dst = append(dst, `","version":`...)
	dst = appendInt(dst, version)
	dst = append(dst, `,"data":`...)
	dst = rec.AppendJSON(dst, version)
	return append(dst, '}')
}

// Unknown is a metadata record of an unknown type, or of an unknown version that does not fit the
// highest known schema.
type Unknown struct {
	Key     int16  // the API key
	Version int16  // the version it was written at
	Raw     []byte // the body, after the frame
}

// APIKey returns the key that was read.
func (x *Unknown) APIKey() int16 { return x.Key }

// Append appends the body as it was read. It ignores the version.
func (x *Unknown) Append(dst []byte, _ int16) []byte { return append(dst, x.Raw...) }

// AppendJSON appends {"raw":…} with the body in base64.
func (x *Unknown) AppendJSON(dst []byte, _ int16) []byte { return appendRaw(dst, x.Raw) }

// String names the record, such as "unknown record type 126 version 0 (12 bytes)".
func (x *Unknown) String() string {
	if t, ok := TypeOf(x.Key); ok {
		return fmt.Sprintf("%s of unknown version %d (%d bytes)", t.Name, x.Version, len(x.Raw))
	}
	return fmt.Sprintf("unknown record type %d version %d (%d bytes)", x.Key, x.Version, len(x.Raw))
}

func (x *Unknown) decode(rd *wire.Reader, version int16) {
	x.Version = version
	x.Raw = rd.Rest()
}

// UnknownControl is a control record of an unknown type. That includes the transaction
// markers (abort 0, commit 1), which do not occur in a metadata log.
type UnknownControl struct {
	Number int16  // the control type
	Raw    []byte // the body
}

// ControlType returns the number that was read.
func (x *UnknownControl) ControlType() int16 { return x.Number }

// Append appends the body as it was read. It ignores the version.
func (x *UnknownControl) Append(dst []byte, _ int16) []byte { return append(dst, x.Raw...) }

// AppendJSON appends {"raw":…} with the body in base64.
func (x *UnknownControl) AppendJSON(dst []byte, _ int16) []byte { return appendRaw(dst, x.Raw) }

func (x *UnknownControl) decode(rd *wire.Reader, _ int16) { x.Raw = rd.Rest() }
