package coordinator

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
)

// Record is a decoded record of an internal topic. The Decoder reuses its memory, so it is
// valid only until the next call to [Decoder.Decode]. Its strings alias the encoded record.
type Record struct {
	Type    *Type  // nil if the type is unknown or unreadable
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
// t must be one of the [Topics].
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

// knownFrameVersion is the only supported frame version of a record without a key.
const knownFrameVersion = 1

// Decode decodes a record. A nil value is a tombstone. The error is an [*UnknownError] or
// describes malformed data. Even on error, the Record has what was decoded so far.
func (d *Decoder) Decode(key, value []byte) (*Record, error) {
	d.reset()

	// Within a topic, either all record types have a key or none has.
	topicHasKeys := d.topic.Records[0].key != nil
	var err error
	if topicHasKeys {
		err = d.decodeKeyed(key, value)
	} else {
		err = d.decodeFramed(value)
	}
	return &d.rec, err
}

// reset clears the previous record, but keeps the capacity of its slices.
func (d *Decoder) reset() {
	d.rec = Record{
		Version:    noVersion,
		Key:        d.rec.Key[:0],
		Value:      d.rec.Value[:0],
		Groups:     d.rec.Groups[:0],
		Topics:     d.rec.Topics[:0],
		TopicIDs:   d.rec.TopicIDs[:0],
		Partitions: d.rec.Partitions[:0],
	}
	d.isConsumerGroup = false
}

// decodeKeyed decodes a record whose key starts with the type, and whose value starts with
// the version.
func (d *Decoder) decodeKeyed(key, value []byte) error {
	if key == nil {
		return errors.New("the record has no key")
	}

	d.rd.Reset(key)
	typeNumber := d.rd.Int16()
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("type of the record: %w", err)
	}
	if err := d.setType(typeNumber); err != nil {
		return err
	}

	d.flexible = false
	d.rec.Key = d.appendObject(d.rec.Key, d.rec.Type.key, keyVersion)
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("key of type %s: %w", d.rec.Type.Name, err)
	}

	if value == nil {
		d.rec.Value = nil // a tombstone
		return nil
	}
	d.rd.Reset(value)
	version := d.rd.Int16()
	return d.decodeValue(version)
}

// decodeFramed decodes a record without a key. Like a metadata record, its value starts with
// a frame version, the type and the version.
func (d *Decoder) decodeFramed(value []byte) error {
	d.rec.Key = nil
	d.rd.Reset(value)
	frameVersion := d.rd.Uvarint()
	typeNumber := d.rd.Uvarint()
	version := d.rd.Uvarint()
	if err := d.rd.Err(); err != nil {
		return err
	}
	if frameVersion != knownFrameVersion {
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

// setType sets the type of the record to the topic's type with the given number.
func (d *Decoder) setType(number int16) error {
	for _, t := range d.topic.Records {
		if t.Number == number {
			d.rec.Type = t
			return nil
		}
	}
	return &UnknownError{Type: number, Version: noVersion}
}

// decodeValue decodes the fields of a value. The caller has read the version from d.rd, and
// decodeValue also reports a failure of that read.
func (d *Decoder) decodeValue(version int16) error {
	r := &d.rec
	r.Version = version
	schema := &r.Type.value
	if version > schema.Highest {
		return &UnknownError{Type: r.Type.Number, Version: version}
	}
	if d.rd.Failed() || version < 0 {
		return fmt.Errorf("value of type %s: it has no version", r.Type.Name)
	}

	d.flexible = schema.isFlexible(version)
	r.Value = d.appendObject(r.Value, schema.Fields, version)
	if err := d.rd.Err(); err != nil {
		return fmt.Errorf("value of type %s, version %d: %w", r.Type.Name, version, err)
	}
	return nil
}
