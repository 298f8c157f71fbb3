package metadata

import (
	"bytes"
	"fmt"
	"math"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// Decoder decodes records into memory that it reuses. A result is valid until the next
// call and aliases the input. The zero value is ready to use. A Decoder is not safe for
// concurrent use.
type Decoder struct {
	// AnyVersion treats a record of an unknown version as kafka-dump-log does: it is never
	// [Unknown], and is an error if it has a nested structure or does not fit the highest schema.
	AnyVersion bool

	rd        wire.Reader // reads the value that is being decoded
	reencoded []byte      // the buffer of decodeNewerVersion

	// One reusable value for each type.
	records        [len(types)]Record
	controls       [len(controlTypes)]Control
	unknown        Unknown
	unknownControl UnknownControl
}

// Decode decodes the value of a metadata record into a new record, and returns the
// version that it was written with. The record's strings and byte slices alias value.
//
// Most new versions only add tagged fields. A version above [Type.Highest] is therefore decoded
// with the highest schema if its bytes fit that schema exactly. Otherwise it yields [*Unknown], as
// an unknown type does.
//
// Decode fails if value is malformed or has bytes after the record. If the header is
// unreadable or has another frame version, the error is a [*HeaderError].
func Decode(value []byte) (Record, int16, error) {
	return new(Decoder).Decode(value)
}

// DecodeControl decodes the value of a control record into a new body. An unknown type
// yields [*UnknownControl]. The body's strings and byte slices alias value.
func DecodeControl(controlType int16, value []byte) (Control, error) {
	return new(Decoder).DecodeControl(controlType, value)
}

// Decode is like the function [Decode], but reuses the memory of d.
func (d *Decoder) Decode(value []byte) (Record, int16, error) {
	d.rd.Reset(value)
	key, version, err := d.readHeader()
	if err != nil {
		return nil, 0, err
	}

	if t, isKnown := TypeOf(key); isKnown && version > t.Highest() && !d.AnyVersion {
		if rec, fits := d.decodeNewerVersion(t); fits {
			return rec, version, nil
		}
	}

	rec, schemaVersion := d.prepareRecord(key, version)
	rec.decode(&d.rd, schemaVersion)

	// Unknown consumes any bytes without an error, so key is a valid index in both cases.
	if err := d.rd.Err(); err != nil {
		return nil, version, fmt.Errorf("%s version %d: %w", types[key].Name, version, err)
	}
	if n := d.rd.Remaining(); n > 0 {
		return nil, version, fmt.Errorf("byte %d: %d bytes are left after %s version %d",
			d.rd.Pos(), n, types[key].Name, version)
	}
	return rec, version, nil
}

// decodeNewerVersion decodes the rest of the value with the highest schema of t, and reports whether
// the bytes fit exactly. If they do not, it consumes nothing.
func (d *Decoder) decodeNewerVersion(t *Type) (rec Record, fits bool) {
	start := d.rd
	body := d.rd.Peek()
	rec, highest := d.prepareRecord(t.APIKey, t.Highest())
	rec.decode(&d.rd, highest)

	// A new ordinary field shifts the later bytes, which can still decode by chance, because Kafka's
	// readers ignore the size and the order of tagged fields. Its writers produce only one encoding.
	if d.rd.Err() == nil {
		d.reencoded = rec.Append(d.reencoded[:0], highest)
		if bytes.Equal(d.reencoded, body) {
			return rec, true
		}
	}
	d.rd = start
	return nil, false
}

// UnknownTags returns the numbers of the unknown tagged fields in the record that was decoded
// last, including those in nested structures. The result aliases the memory of d.
func (d *Decoder) UnknownTags() []uint32 { return d.rd.UnknownTags() }

// readHeader reads the frame version, the API key and the version.
func (d *Decoder) readHeader() (key, version int16, err error) {
	// Fast path: in all existing releases, each of the three varints takes one byte.
	header := d.rd.Peek()
	if len(header) >= headerSize && header[frameVersionOffset] == frameVersion {
		keyByte := header[apiKeyOffset]
		versionByte := header[versionOffset]
		if keyByte < continuationBit && versionByte < continuationBit {
			d.rd.Skip(headerSize)
			return int16(keyByte), int16(versionByte), nil
		}
	}

	frame, err := d.readHeaderField("frame version")
	if err != nil {
		return 0, 0, err
	}
	if frame != frameVersion {
		err := fmt.Errorf("byte 0: frame version %d of the record, only 1 is known", frame)
		return 0, 0, &HeaderError{Frame: frame, error: err}
	}

	key, err = d.readHeaderField("type")
	if err != nil {
		return 0, 0, err
	}
	version, err = d.readHeaderField("version")
	return key, version, err
}

// readHeaderField reads one varint of the header. Like Kafka, it rejects values above
// 32767 and truncates the others to 16 bits (AbstractApiMessageSerde.unsignedIntToShort).
func (d *Decoder) readHeaderField(field string) (int16, error) {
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

// prepareRecord returns the record to decode into and the version of the schema to decode it
// with. For a known type, it also tells d.rd which versions to check the fields against.
func (d *Decoder) prepareRecord(key, version int16) (rec Record, schemaVersion int16) {
	t, ok := TypeOf(key)
	if !ok || !d.acceptsVersion(t, version) {
		d.unknown.Key = key
		return &d.unknown, version
	}

	highest := t.Highest()
	d.rd.SetVersion(version, highest)
	if d.records[key] == nil {
		d.records[key] = t.New()
	}
	return d.records[key], min(version, highest)
}

// acceptsVersion reports whether d decodes the given version of t into its generated type.
func (d *Decoder) acceptsVersion(t *Type, version int16) bool {
	isKnown := 0 <= version && version <= t.Highest()
	return isKnown || d.AnyVersion
}

// DecodeControl is like the function [DecodeControl], but reuses the memory of d. As in
// Kafka, bytes after the body are ignored.
func (d *Decoder) DecodeControl(controlType int16, value []byte) (Control, error) {
	d.rd.Reset(value)
	body := d.prepareControl(controlType)
	d.rd.SetVersion(ControlVersion, ControlVersion)
	body.decode(&d.rd, ControlVersion)
	if err := d.rd.Err(); err != nil {
		t, _ := ControlTypeOf(controlType) // the type is known, because an unknown type accepts any bytes
		return nil, fmt.Errorf("%s version %d: %w", t.Name, ControlVersion, err)
	}
	return body, nil
}

// prepareControl returns the body to decode into.
func (d *Decoder) prepareControl(controlType int16) Control {
	t, ok := ControlTypeOf(controlType)
	if !ok {
		d.unknownControl.Number = controlType
		return &d.unknownControl
	}
	if d.controls[controlType] == nil {
		d.controls[controlType] = t.New()
	}
	return d.controls[controlType]
}
