// Package record reads and writes Kafka record batches, which make up every .log file and
// metadata snapshot.
//
// A batch in the current format (magic 2, org.apache.kafka.common.record.DefaultRecordBatch)
// has a 61-byte header followed by the records. Fixed-size integers are big-endian.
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
// The CRC covers everything from the attributes (byte 21) to the end of the batch. It does
// not cover the base offset, length, leader epoch and magic byte.
//
// In the attributes, bits 0 to 2 hold the compression codec. Bit 3 selects log append time,
// bit 4 marks a transactional batch, and bit 5 marks a control batch. Bit 6 indicates that
// the base timestamp is a delete horizon (KIP-534).
//
// A record has the following layout. Varints use zigzag encoding, and length -1 means null.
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
	"math"
)

// Sizes in bytes.
const (
	LogOverhead = 12 // base offset and length field, which the length does not include
	HeaderSize  = 61 // header of a batch with magic 2
	PrefixSize  = 17 // start of the header, up to and including the magic byte
)

// Byte positions of the header fields that follow the base offset.
const (
	lengthPos          = 8
	epochPos           = 12
	magicPos           = 16
	crcPos             = 17
	attributesPos      = 21
	lastOffsetDeltaPos = 23
	baseTimestampPos   = 27
	maxTimestampPos    = 35
	producerIDPos      = 43
	producerEpochPos   = 51
	baseSequencePos    = 53
	countPos           = 57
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

// None is the value of an absent producer ID, producer epoch, sequence or timestamp.
const None = -1

// Batch is the header of a batch with magic 2. The order and the types of its fields match
// the encoding, which [AppendBatch] relies on.
type Batch struct {
	BaseOffset      int64
	Length          int32 // number of bytes after this field
	LeaderEpoch     int32 // epoch of the leader that appended the batch
	Magic           int8
	CRC             uint32
	Attributes      int16 // flags; see the methods of Batch
	LastOffsetDelta int32 // offset of the last record minus BaseOffset
	BaseTimestamp   int64 // base of the timestamp deltas or the delete horizon, in Unix milliseconds
	MaxTimestamp    int64 // largest record timestamp or the log append time, in Unix milliseconds
	ProducerID      int64 // None in metadata logs
	ProducerEpoch   int16 // None in metadata logs
	BaseSequence    int32 // None in metadata logs
	Count           int32 // number of records
}

// Size returns the size of the batch in bytes, including its header.
func (b *Batch) Size() int { return LogOverhead + int(b.Length) }

// LastOffset returns the offset of the last record.
func (b *Batch) LastOffset() int64 { return b.BaseOffset + int64(b.LastOffsetDelta) }

// NextOffset returns the offset after the last record.
func (b *Batch) NextOffset() int64 { return b.LastOffset() + 1 }

// LastSequence returns the sequence number of the last record, or [None].
func (b *Batch) LastSequence() int32 {
	if b.BaseSequence == None {
		return None
	}
	return addSequence(b.BaseSequence, b.LastOffsetDelta)
}

// Sequence returns the sequence number of a record of the batch, or [None].
func (b *Batch) Sequence(r *Record) int32 {
	if b.BaseSequence < 0 {
		return None
	}
	return addSequence(b.BaseSequence, int32(r.OffsetDelta))
}

// addSequence adds delta to a sequence number, wrapping around to 0 after 2^31-1
// (DefaultRecordBatch.incrementSequence).
func addSequence(base, delta int32) int32 {
	const maxSequence = math.MaxInt32
	if base > maxSequence-delta {
		return delta - (maxSequence - base) - 1
	}
	return base + delta
}

// Compression returns how the records are compressed.
func (b *Batch) Compression() Compression { return Compression(b.Attributes & compressionMask) }

// LogAppendTime reports whether MaxTimestamp is the time at which the broker appended the
// batch. It then overrides the timestamps of all records.
func (b *Batch) LogAppendTime() bool { return b.Attributes&timestampTypeBit != 0 }

// Transactional reports whether the batch is part of a producer's transaction.
func (b *Batch) Transactional() bool { return b.Attributes&transactionalBit != 0 }

// Control reports whether the records are control records.
func (b *Batch) Control() bool { return b.Attributes&controlBit != 0 }

// DeleteHorizon returns the time in Unix milliseconds after which compaction may remove the
// tombstones of the batch, and reports whether the batch has such a time.
func (b *Batch) DeleteHorizon() (int64, bool) {
	return b.BaseTimestamp, b.Attributes&deleteHorizonBit != 0
}

// Offset returns the offset of a record of the batch.
func (b *Batch) Offset(r *Record) int64 { return b.BaseOffset + r.OffsetDelta }

// Timestamp returns the timestamp of a record of the batch in Unix milliseconds.
func (b *Batch) Timestamp(r *Record) int64 {
	if b.LogAppendTime() {
		return b.MaxTimestamp
	}
	return b.BaseTimestamp + r.TimestampDelta
}

// ParseHeader parses a batch header. It fails only with a [*TruncatedError], if data has fewer than
// [HeaderSize] bytes. It ignores the magic byte, because Kafka reads every magic from 2 on in
// the same way.
func ParseHeader(data []byte) (Batch, error) {
	if len(data) < HeaderSize {
		return Batch{}, &TruncatedError{Want: HeaderSize, Have: int64(len(data))}
	}

	var b Batch
	b.SetHeader(data)
	return b, nil
}

// SetHeader is like [ParseHeader], but overwrites b, which is faster than copying a result. data
// must have at least [HeaderSize] bytes.
func (b *Batch) SetHeader(data []byte) {
	_ = data[HeaderSize-1] // Eliminate the later bounds checks.
	be := binary.BigEndian
	b.BaseOffset = int64(be.Uint64(data))
	b.Length = int32(be.Uint32(data[lengthPos:]))
	b.LeaderEpoch = int32(be.Uint32(data[epochPos:]))
	b.Magic = int8(data[magicPos])
	b.CRC = be.Uint32(data[crcPos:])
	b.Attributes = int16(be.Uint16(data[attributesPos:]))
	b.LastOffsetDelta = int32(be.Uint32(data[lastOffsetDeltaPos:]))
	b.BaseTimestamp = int64(be.Uint64(data[baseTimestampPos:]))
	b.MaxTimestamp = int64(be.Uint64(data[maxTimestampPos:]))
	b.ProducerID = int64(be.Uint64(data[producerIDPos:]))
	b.ProducerEpoch = int16(be.Uint16(data[producerEpochPos:]))
	b.BaseSequence = int32(be.Uint32(data[baseSequencePos:]))
	b.Count = int32(be.Uint32(data[countPos:]))
}

// Parse returns the header and the bytes of the batch at the start of data. The bytes include
// the header and alias data. Parse fails if the length is invalid, the magic byte is below 2,
// or the batch is truncated ([*TruncatedError]). It does not verify the CRC; see [CheckCRC].
func Parse(data []byte) (Batch, []byte, error) {
	b, err := ParseHeader(data)
	if err != nil {
		return b, nil, err
	}

	size := LogOverhead + int64(b.Length)
	switch {
	case b.Magic < Magic:
		return b, nil, fmt.Errorf("byte %d: invalid magic byte %d (expected 2)", magicPos, b.Magic)
	case b.Length < HeaderSize-LogOverhead:
		return b, nil, fmt.Errorf("byte %d: batch length %d is below the minimum of %d bytes",
			lengthPos, b.Length, HeaderSize-LogOverhead)
	case size > int64(len(data)):
		return b, nil, &TruncatedError{Want: size, Have: int64(len(data))}
	}
	return b, data[:size:size], nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum computes the CRC32C of a complete batch, starting at the attributes. batch must
// have at least [HeaderSize] bytes.
func Checksum(batch []byte) uint32 { return crc32.Checksum(batch[attributesPos:], castagnoli) }

// CheckCRC verifies the stored CRC of a complete batch.
func CheckCRC(batch []byte) error {
	if len(batch) < HeaderSize {
		return &TruncatedError{Want: HeaderSize, Have: int64(len(batch))}
	}

	stored := binary.BigEndian.Uint32(batch[crcPos:])
	computed := Checksum(batch)
	if stored != computed {
		return fmt.Errorf("byte %d: CRC mismatch (stored %d, computed %d)", crcPos, stored, computed)
	}
	return nil
}

// A TruncatedError reports that data ends within a batch.
type TruncatedError struct {
	Want int64 // number of bytes that the batch needs
	Have int64 // number of bytes available
}

func (e *TruncatedError) Error() string {
	return fmt.Sprintf("byte 0: the batch is truncated (expected %d bytes, found %d)", e.Want, e.Have)
}
