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

// Record is a record of one of the topics. It is valid until the next call of Decode.
type Record struct {
	Type    *Type
	Version int16 // the version of the value's layout; -1 without a value
	// Key and Value are the fields as JSON objects, as Kafka prints them. Key is nil where the topic's records have none, and
	// Value for a tombstone, which deletes what was known of the key.
	Key, Value []byte
	// Groups and Topics are the groups and topics that the record names, TopicIDs the topics it names by ID.
	Groups, Topics []string
	TopicIDs       []clusterid.ID
	Partitions     []int32 // the partitions that the key names
}

// Decoder decodes the records of one topic. It reuses memory and is not safe for concurrent use.
type Decoder struct {
	topic *Topic

	rd       wire.Reader
	rec      Record
	spare    []byte
	flexible bool
	consumer bool // the group speaks the consumers' protocol, so that the members' metadata can be read
}

// NewDecoder returns a decoder of every type that a release has had.
func NewDecoder(t *Topic) *Decoder { return &Decoder{topic: t} }

// UnknownError is a record of a type or version that is not known.
type UnknownError struct {
	Type, Version int16
}

func (e *UnknownError) Error() string {
	if e.Version < 0 {
		return fmt.Sprintf("unknown record type %d", e.Type)
	}
	return fmt.Sprintf("unknown version %d of record type %d", e.Version, e.Type)
}

// Decode decodes a record. The error is an [*UnknownError], or says what cannot be read.
func (d *Decoder) Decode(key, value []byte) (*Record, error) {
	r := &d.rec
	*r = Record{
		Version: -1, Key: r.Key[:0], Value: r.Value[:0],
		Groups: r.Groups[:0], Topics: r.Topics[:0], TopicIDs: r.TopicIDs[:0], Partitions: r.Partitions[:0],
	}
	d.consumer = false
	if d.topic.Records[0].Key == nil {
		return r, d.framed(value)
	}
	if key == nil {
		return r, errors.New("the record has no key")
	}
	d.rd.Reset(key)
	if err := d.identify(d.rd.Int16()); err != nil {
		return r, err
	}
	d.flexible = false
	r.Key = d.object(r.Key, r.Type.Key, 0)
	if err := d.rd.Err(); err != nil {
		return r, fmt.Errorf("key of type %s: %w", r.Type.Name, err)
	}
	if value == nil {
		r.Value = nil
		return r, nil
	}
	d.rd.Reset(value)
	return r, d.value(d.rd.Int16())
}

// framed decodes a record that has its type in the value, behind a frame version as metadata records have it.
func (d *Decoder) framed(value []byte) error {
	d.rec.Key = nil
	d.rd.Reset(value)
	frame, number, version := d.rd.Uvarint(), d.rd.Uvarint(), d.rd.Uvarint()
	switch {
	case d.rd.Failed():
		return d.rd.Err()
	case frame != 1:
		return fmt.Errorf("frame version %d, only 1 is known", frame)
	}
	if err := d.identify(int16(number)); err != nil {
		return err
	}
	err := d.value(int16(version))
	if n := d.rd.Remaining(); err == nil && n > 0 {
		err = fmt.Errorf("%d bytes are left after the value of type %s", n, d.rec.Type.Name)
	}
	return err
}

func (d *Decoder) identify(number int16) error {
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("type of the record: %w", err)
	}
	for _, t := range d.topic.Records {
		if t.Number == number {
			d.rec.Type = t
			return nil
		}
	}
	return &UnknownError{Type: number, Version: -1}
}

func (d *Decoder) value(version int16) error {
	r := &d.rec
	r.Version = version
	l := &r.Type.Value
	if version > l.Highest {
		return &UnknownError{Type: r.Type.Number, Version: version}
	}
	if d.rd.Failed() || version < 0 {
		return fmt.Errorf("value of type %s: it has no version", r.Type.Name)
	}
	d.flexible = l.Flexible >= 0 && version >= l.Flexible
	r.Value = d.object(r.Value, l.Fields, version)
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("value of type %s, version %d: %w", r.Type.Name, version, err)
	}
	return nil
}

// maxFields bounds the fields of a structure.
const maxFields = 16

func (d *Decoder) object(dst []byte, fields []field, version int16) []byte {
	var places [maxFields]int
	start := len(dst)
	for i := range fields {
		f := &fields[i]
		places[i] = len(dst)
		if f.Tag == nil && version >= f.Since && version <= f.Until {
			dst = d.field(append(dst, f.key...), f, version)
		}
	}
	if d.flexible {
		for n := d.rd.TagCount(); n > 0 && !d.rd.Failed(); n-- {
			dst = d.tagged(dst, fields, &places, version)
		}
	}
	if len(dst) == start {
		return append(dst, "{}"...)
	}
	dst[start] = '{' // for the comma before the first field
	return append(dst, '}')
}

// tagged appends a tagged field and moves it to its place, unless it has its default.
func (d *Decoder) tagged(dst []byte, fields []field, places *[maxFields]int, version int16) []byte {
	number, size := d.rd.Uvarint(), int(d.rd.Uvarint())
	for i := range fields {
		f := &fields[i]
		if f.Tag == nil || *f.Tag != number {
			continue
		}
		from := len(dst)
		dst = append(dst, f.key...)
		dst = d.field(dst, f, version)
		if string(dst[from+len(f.key):]) == f.unset {
			return dst[:from]
		}
		d.spare = append(d.spare[:0], dst[from:]...)
		for j := i + 1; j < len(fields); j++ {
			places[j] += len(d.spare)
		}
		return slices.Insert(dst[:from], places[i], d.spare...)
	}
	d.rd.Bytes(size)
	return dst
}

func (d *Decoder) field(dst []byte, f *field, version int16) []byte {
	if f.kind == "struct" && !f.array && f.Nullable && (f.Tag == nil && d.rd.Int8() < 0 || f.Tag != nil && d.rd.Uvarint() == 0) {
		return append(dst, "null"...)
	}
	if !f.array {
		return d.scalar(dst, f, version)
	}
	n := d.length(f, 4)
	if n < 0 {
		return append(dst, "null"...)
	}
	if n > d.rd.Remaining() {
		d.rd.Fail(f.Name, wire.LargeCount, n, d.rd.Remaining())
	}
	dst = append(dst, '[')
	for i := 0; i < n && !d.rd.Failed(); i++ {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = d.scalar(dst, f, version)
	}
	return append(dst, ']')
}

func (d *Decoder) scalar(dst []byte, f *field, version int16) []byte {
	switch f.kind {
	case "struct":
		return d.object(dst, f.Fields, version)
	case "string":
		return d.text(dst, f)
	case "bytes":
		n := d.length(f, 4)
		if n < 0 {
			return append(dst, "null"...)
		}
		return d.bytes(dst, f, d.rd.Bytes(n))
	case "uuid":
		id := clusterid.ID(d.rd.UUID())
		if f.Names != "" && id != clusterid.Zero {
			d.rec.TopicIDs = append(d.rec.TopicIDs, id)
		}
		dst = base64.RawURLEncoding.AppendEncode(append(dst, '"'), id[:])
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
		if f.Names != "" {
			d.rec.Partitions = append(d.rec.Partitions, n)
		}
		return strconv.AppendInt(dst, int64(n), 10)
	}
	return strconv.AppendInt(dst, d.rd.Int64(), 10)
}

// length reads a length or count, which takes so many bytes where it is not compact; negative is null.
func (d *Decoder) length(f *field, width int) int {
	var n int
	switch {
	case d.flexible:
		n = int(int32(d.rd.Uvarint() - 1))
	case width == 2:
		n = int(d.rd.Int16())
	default:
		n = int(d.rd.Int32())
	}
	if n < 0 && !f.Nullable {
		d.rd.Fail(f.Name, wire.UnexpectedNull)
	}
	return n
}

func (d *Decoder) text(dst []byte, f *field) []byte {
	n := d.length(f, 2)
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
		d.consumer = s == "consumer"
	}
	return metadata.AppendJSONString(dst, s)
}

// bytes appends bytes in base64, or what they hold if that can be read.
func (d *Decoder) bytes(dst []byte, f *field, b []byte) []byte {
	if f.Holds != nil && d.consumer && !d.rd.Failed() {
		outer, flexible := d.rd, d.flexible
		d.rd, d.flexible = wire.NewReader(b), false
		version := d.rd.Int16()
		inner := d.object(dst, f.Holds.Fields, min(version, f.Holds.Highest))
		ok := !d.rd.Failed() && version >= 0
		d.rd, d.flexible = outer, flexible
		if ok {
			return inner
		}
	}
	dst = base64.StdEncoding.AppendEncode(append(dst, '"'), b)
	return append(dst, '"')
}
