package metadata

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Decoder decodes records one after the other into memory that it reuses: what a call returns is valid until the next
// call, and aliases the decoded bytes. The zero value is ready to use. It is not safe for concurrent use.
type Decoder struct {
	// AnyVersion makes a record of a version that is not known decode as the highest version that is, which is what
	// kafka-dump-log does, instead of becoming [Unknown].
	AnyVersion bool

	schema int16 // the version at which the last record was decoded

	rd       wire.Reader
	records  [len(types)]Record
	controls [len(controlTypes)]Control
	unknown  Unknown
	other    UnknownControl
}

// Decode decodes the value of a metadata record into a record of its own and returns the version it was written at.
// A type or version that is not known gives [*Unknown].
func Decode(value []byte) (Record, int16, error) {
	return new(Decoder).Decode(value)
}

// DecodeControl decodes the value of a control record of the given type into a body of its own.
// A type that is not known gives [*UnknownControl].
func DecodeControl(controlType int16, value []byte) (Control, error) {
	return new(Decoder).DecodeControl(controlType, value)
}

// Decode is like the function [Decode], with the memory of d.
func (d *Decoder) Decode(value []byte) (Record, int16, error) {
	d.rd.Reset(value)
	key, version, err := d.header()
	if err != nil {
		return nil, 0, err
	}
	rec := d.record(key, version)
	rec.decode(&d.rd, d.schema)
	if err := d.rd.Err(); err != nil {
		return nil, version, fmt.Errorf("%s version %d: %w", types[key].Name, version, err)
	}
	if n := d.rd.Remaining(); n > 0 {
		return nil, version, fmt.Errorf("byte %d: %d bytes are left after %s version %d", d.rd.Pos(), n, types[key].Name, version)
	}
	return rec, version, nil
}

// header reads the three numbers before the body: frame version, API key and version.
func (d *Decoder) header() (key, version int16, err error) {
	if b := d.rd.Ahead(); len(b) >= 3 && b[0] == frameVersion && b[1]|b[2] < 0x80 { // all of one byte, as they are to this day
		d.rd.Skip(3)
		return int16(b[1]), int16(b[2]), nil
	}
	frame, err := d.number("frame version")
	if err == nil && frame != frameVersion {
		err = &HeaderError{Frame: frame, error: fmt.Errorf("byte 0: frame version %d of the record, only 1 is known", frame)}
	}
	if err == nil {
		key, err = d.number("type")
	}
	if err == nil {
		version, err = d.number("version")
	}
	return key, version, err
}

// number reads one of them. Like Kafka it refuses those above 32767 and cuts off the
// rest to 16 bits (AbstractApiMessageSerde.unsignedIntToShort).
func (d *Decoder) number(field string) (int16, error) {
	pos := d.rd.Pos()
	v := int32(d.rd.Uvarint())
	if err := d.rd.Err(); err != nil {
		return 0, &HeaderError{Field: field, error: fmt.Errorf("%s of the record: %w", field, err)}
	}
	if v > math.MaxInt16 {
		return 0, fmt.Errorf("byte %d: %s %d of the record is larger than 32767", pos, field, v)
	}
	return int16(v), nil
}

// record returns the memory to decode into, and settles the version to decode at.
func (d *Decoder) record(key, version int16) Record {
	t, ok := TypeOf(key)
	if !ok || !d.AnyVersion && (version < 0 || version > t.Highest()) {
		d.unknown.Key, d.schema = key, version
		return &d.unknown
	}
	highest := t.Highest()
	d.schema = min(version, highest)
	d.rd.SetVersion(version, highest)
	if d.records[key] == nil {
		d.records[key] = t.New()
	}
	return d.records[key]
}

// DecodeControl is like the function [DecodeControl], with the memory of d. Bytes after the body are ignored, as in Kafka.
func (d *Decoder) DecodeControl(controlType int16, value []byte) (Control, error) {
	d.rd.Reset(value)
	body := d.control(controlType)
	d.rd.SetVersion(ControlVersion, ControlVersion)
	body.decode(&d.rd, ControlVersion)
	if err := d.rd.Err(); err != nil {
		t, _ := ControlTypeOf(controlType) // one that is not known has any bytes
		return nil, fmt.Errorf("%s version %d: %w", t.Name, ControlVersion, err)
	}
	return body, nil
}

func (d *Decoder) control(controlType int16) Control {
	t, ok := ControlTypeOf(controlType)
	if !ok {
		d.other.Number = controlType
		return &d.other
	}
	if d.controls[controlType] == nil {
		d.controls[controlType] = t.New()
	}
	return d.controls[controlType]
}

// Type is what is known of one metadata record type.
type Type struct {
	Name     string
	DumpName string // the name in Kafka's MetadataRecordType, which kafka-dump-log prints, such as "PARTITION_RECORD"
	// APIKey numbers the type.
	APIKey   int16
	Releases []release.Release // the first release line of each version, from version 0 on; the first line is 3.3, or an earlier one
	Until    release.Release   // the last release line that knows the type
	New      func() Record     // makes a record of default values
	Secrets  []string          // the JSON names of fields that should not be shown unless asked for
}

// Highest returns the highest version known. The lowest is 0 for every type.
func (t *Type) Highest() int16 { return int16(len(t.Releases) - 1) }

// HighestIn returns the highest version that a release knows; false when it does not know the type.
func (t *Type) HighestIn(r release.Release) (int16, bool) {
	known := sort.Search(len(t.Releases), func(v int) bool { return t.Releases[v] > r })
	return int16(known - 1), known > 0 && r <= t.Until
}

// ControlType is what is known of one control record type.
type ControlType struct {
	Name     string // the name of the class in Kafka and of the struct here, such as "VotersRecord"
	DumpName string // the name in Kafka's ControlRecordType, such as "KRAFT_VOTERS"
	Label    string // what kafka-dump-log prints before the JSON, such as "KRaftVoters"
	Number   int16
	New      func() Control
}

// Types returns all metadata record types by API key.
func Types() []Type {
	return slices.DeleteFunc(slices.Clone(types[:]), func(t Type) bool { return t.New == nil })
}

// ControlTypes returns all control record types by number.
func ControlTypes() []ControlType {
	return slices.DeleteFunc(slices.Clone(controlTypes[:]), func(t ControlType) bool { return t.New == nil })
}

// TypeOf returns the metadata record type with the given API key.
func TypeOf(apiKey int16) (*Type, bool) {
	if apiKey < 0 || int(apiKey) >= len(types) || types[apiKey].New == nil {
		return nil, false
	}
	return &types[apiKey], true
}

// ControlTypeOf returns the control record type with the given number.
func ControlTypeOf(number int16) (*ControlType, bool) {
	if number < 0 || int(number) >= len(controlTypes) || controlTypes[number].New == nil {
		return nil, false
	}
	return &controlTypes[number], true
}

// DumpName returns how kafka-dump-log names a record type; "UNKNOWN_n" for one that is not known.
func DumpName(apiKey int16) string {
	if t, ok := TypeOf(apiKey); ok {
		return t.DumpName
	}
	return "UNKNOWN_" + strconv.Itoa(int(apiKey))
}
