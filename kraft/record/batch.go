// Package record reads and writes Kafka's record batches, the content of every .log and .checkpoint file.
//
// A batch of the current format (magic 2, since Kafka 0.11; org.apache.kafka.common.record.DefaultRecordBatch) is a header
// of 61 bytes and the records. All integers are big-endian.
//
//	 0        8            12             16      17      21         23
//	+--------+------------+--------------+-------+-------+----------+-------------+
//	| base   | length: of | partition    | magic | CRC32C| attri-   | last offset |
//	| offset | what fol-  | leader epoch | int8  | uint32| butes    | delta       |
//	| int64  | lows, int32| int32        | = 2   |       | int16    | int32       |
//	+--------+------------+--------------+-------+-------+----------+-------------+
//	 27              35             43            51          53         57        61
//	+---------------+--------------+-------------+-----------+----------+---------+---------
//	| base timestamp| max timestamp| producer ID | producer  | base     | record  | records
//	| int64, ms     | int64, ms    | int64       | epoch     | sequence | count   | …
//	|               |              |             | int16     | int32    | int32   |
//	+---------------+--------------+-------------+-----------+----------+---------+---------
//
// The CRC covers everything from the attributes (byte 21) to the end of the batch; base offset, length, leader epoch and
// magic are outside of it. Attributes: bits 0–2 compression, bit 3 timestamp type (0 create, 1 append), bit 4 transactional,
// bit 5 control, bit 6 base timestamp is a delete horizon (KIP-534).
//
// A record; varints are zigzag, a length of -1 is null:
//
//	+--------+------------+-----------------+--------------+--------+-----+--------+-------+---------+---------+
//	| length | attributes | timestamp delta | offset delta | key    | key | value  | value | header  | headers |
//	| varint | int8       | varlong         | varint       | length |     | length |       | count   | key,    |
//	|        |            |                 |              | varint |     | varint |       | varint  | value   |
//	+--------+------------+-----------------+--------------+--------+-----+--------+-------+---------+---------+
//
// The key of a control record is int16 version (0) and int16 type.
//
// Message sets of magic 0 and 1, from before Kafka 0.11, are not read.
package record

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// Sizes and positions within a batch, in bytes.
const (
	LogOverhead = 12 // the size of what every magic begins with, base offset and length, which the length does not count
	HeaderSize  = 61 // the size of the header of a batch of magic 2
	PrefixSize  = 17 // how many bytes hold the size and the magic

	epochAt      = 12
	magicAt      = 16
	crcAt        = 17
	attributesAt = 21
)

// Magic is the current batch format.
const Magic = 2

// Attribute bits of a batch.
const (
	compressionMask  = 0x07
	timestampTypeBit = 0x08
	transactionalBit = 0x10
	controlBit       = 0x20
	deleteHorizonBit = 0x40
)

// ControlAttributes are the attributes of an uncompressed control batch.
const ControlAttributes int16 = controlBit

// None stands for no producer ID, producer epoch, sequence or timestamp.
const None = -1

// Batch is the header of a batch of magic 2, its fields in their order there.
type Batch struct {
	BaseOffset      int64
	Length          int32 // the number of bytes after the length field: the size of the batch without its first 12 bytes
	LeaderEpoch     int32 // the epoch of the leader that appended the batch
	Magic           int8
	CRC             uint32
	Attributes      int16 // has the flags; see its methods on Batch
	LastOffsetDelta int32 // the offset of the last record less BaseOffset
	// BaseTimestamp, in ms since 1970, is what the records' timestamps add to, or the delete horizon.
	BaseTimestamp int64
	MaxTimestamp  int64 // the greatest timestamp of the records, or the time of appending
	// ProducerID, ProducerEpoch and BaseSequence identify the producer; -1 in metadata logs.
	ProducerID    int64
	ProducerEpoch int16
	BaseSequence  int32
	Count         int32
}

// Size returns the number of bytes the batch takes, header and all.
func (b *Batch) Size() int { return LogOverhead + int(b.Length) }

// LastOffset returns the offset of the last record.
func (b *Batch) LastOffset() int64 { return b.BaseOffset + int64(b.LastOffsetDelta) }

// NextOffset returns the offset after the last record.
func (b *Batch) NextOffset() int64 { return b.LastOffset() + 1 }

// LastSequence returns the sequence of the last record, or -1; sequences wrap around after 2^31-1 (DefaultRecordBatch).
func (b *Batch) LastSequence() int32 {
	if b.BaseSequence == None {
		return None
	}
	return addSequence(b.BaseSequence, b.LastOffsetDelta)
}

// Sequence returns the sequence of a record of the batch, or -1.
func (b *Batch) Sequence(r *Record) int32 {
	if b.BaseSequence < 0 {
		return None
	}
	return addSequence(b.BaseSequence, int32(r.OffsetDelta))
}

func addSequence(base, delta int32) int32 {
	const maxSequence = 1<<31 - 1
	if base > maxSequence-delta {
		return delta - (maxSequence - base) - 1
	}
	return base + delta
}

// Compression returns how the records are compressed.
func (b *Batch) Compression() Compression { return Compression(b.Attributes & compressionMask) }

// LogAppendTime reports whether MaxTimestamp is the time of appending, and every record's timestamp.
func (b *Batch) LogAppendTime() bool { return b.Attributes&timestampTypeBit != 0 }

// Transactional reports whether the batch is part of a producer's transaction.
func (b *Batch) Transactional() bool { return b.Attributes&transactionalBit != 0 }

// Control reports whether the records are control records.
func (b *Batch) Control() bool { return b.Attributes&controlBit != 0 }

// DeleteHorizon returns the time, in ms, after which tombstones of a compacted log may go, if the batch has one.
func (b *Batch) DeleteHorizon() (int64, bool) {
	return b.BaseTimestamp, b.Attributes&deleteHorizonBit != 0
}

// Offset returns the offset of a record of the batch.
func (b *Batch) Offset(r *Record) int64 { return b.BaseOffset + r.OffsetDelta }

// Timestamp returns the timestamp of a record of the batch, in ms.
func (b *Batch) Timestamp(r *Record) int64 {
	if b.LogAppendTime() {
		return b.MaxTimestamp
	}
	return b.BaseTimestamp + r.TimestampDelta
}

// ParseHeader reads the header of a batch of magic 2 and checks nothing but that data holds 61 bytes. It does so
// whatever the magic says, because Kafka reads every magic from 2 on alike.
func ParseHeader(data []byte) (Batch, error) {
	if len(data) < HeaderSize {
		return Batch{}, &CutError{Want: HeaderSize, Have: int64(len(data))}
	}
	be := binary.BigEndian
	return Batch{
		BaseOffset:      int64(be.Uint64(data)),
		Length:          int32(be.Uint32(data[8:])),
		LeaderEpoch:     int32(be.Uint32(data[epochAt:])),
		Magic:           int8(data[magicAt]),
		CRC:             be.Uint32(data[crcAt:]),
		Attributes:      int16(be.Uint16(data[attributesAt:])),
		LastOffsetDelta: int32(be.Uint32(data[23:])),
		BaseTimestamp:   int64(be.Uint64(data[27:])),
		MaxTimestamp:    int64(be.Uint64(data[35:])),
		ProducerID:      int64(be.Uint64(data[43:])),
		ProducerEpoch:   int16(be.Uint16(data[51:])),
		BaseSequence:    int32(be.Uint32(data[53:])),
		Count:           int32(be.Uint32(data[57:])),
	}, nil
}

// Parse reads the batch that data begins with: its header, and its bytes, header and all, which alias data. It fails
// when the length is impossible, the magic is not 2 or more, or data ends too early; the CRC is not checked, see [CheckCRC].
func Parse(data []byte) (Batch, []byte, error) {
	b, err := ParseHeader(data)
	size := LogOverhead + int64(b.Length)
	switch {
	case err != nil:
		return b, nil, err
	case b.Magic < Magic:
		return b, nil, fmt.Errorf("byte %d: invalid magic byte %d (expected 2)", magicAt, b.Magic)
	case b.Length < HeaderSize-LogOverhead:
		return b, nil, fmt.Errorf("byte 8: batch length %d is below the minimum of %d bytes",
			b.Length, HeaderSize-LogOverhead)
	case size > int64(len(data)):
		return b, nil, &CutError{Want: size, Have: int64(len(data))}
	}
	return b, data[:size:size], nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC32C of a whole batch, computed over what it covers.
func Checksum(batch []byte) uint32 { return crc32.Checksum(batch[attributesAt:], castagnoli) }

// CheckCRC compares the stored CRC of a whole batch with the one of its bytes.
func CheckCRC(batch []byte) error {
	if len(batch) < HeaderSize {
		return &CutError{Want: HeaderSize, Have: int64(len(batch))}
	}
	stored, computed := binary.BigEndian.Uint32(batch[crcAt:]), Checksum(batch)
	if stored != computed {
		return fmt.Errorf("byte %d: CRC mismatch (stored %d, computed %d)", crcAt, stored, computed)
	}
	return nil
}

// controlKeyVersion is the version of control record keys to this day (ControlRecordType).
const controlKeyVersion = 0

// ControlKey returns the key of a control record of the given type.
func ControlKey(controlType int16) []byte {
	key := binary.BigEndian.AppendUint16(nil, controlKeyVersion)
	return binary.BigEndian.AppendUint16(key, uint16(controlType))
}

// ControlType returns the type that the key of a control record holds; None when it is too short.
func (r *Record) ControlType() int16 {
	if len(r.Key) < 4 {
		return None
	}
	return int16(binary.BigEndian.Uint16(r.Key[2:]))
}

// A CutError reports that data ends within a batch.
type CutError struct {
	Want, Have int64 // how many bytes the batch needs, and how many are there
}

func (e *CutError) Error() string {
	return fmt.Sprintf("byte 0: the batch is truncated (expected %d bytes, found %d)", e.Want, e.Have)
}
