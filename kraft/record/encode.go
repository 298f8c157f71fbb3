package record

import (
	"encoding/binary"
	"slices"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// NewBatch returns a header like those in a metadata log, without a producer or compression.
// The timestamp is in Unix milliseconds. [AppendBatch] computes the remaining fields.
func NewBatch(baseOffset int64, leaderEpoch int32, timestamp int64) Batch {
	return Batch{
		BaseOffset:    baseOffset,
		LeaderEpoch:   leaderEpoch,
		Magic:         Magic,
		BaseTimestamp: timestamp,
		MaxTimestamp:  timestamp,
		ProducerID:    None,
		ProducerEpoch: None,
		BaseSequence:  None,
	}
}

// AppendBatch appends a batch with the header b and the given records to dst.
//
// It sets the length, CRC, magic byte and record count, and raises LastOffsetDelta to that
// of the last record. It compresses the records with the codec in the attributes, unless
// that codec is unknown.
func AppendBatch(dst []byte, b Batch, records []Record) []byte {
	start := len(dst)
	if n := len(records); n > 0 {
		b.LastOffsetDelta = max(b.LastOffsetDelta, int32(records[n-1].OffsetDelta))
	}
	b.Magic = Magic
	b.Count = int32(len(records))

	// The fields of Batch match the encoded header. Append cannot fail for fixed-size fields.
	dst, _ = binary.Append(dst, binary.BigEndian, &b)

	for i := range records {
		dst = AppendRecord(dst, &records[i])
	}
	if codec := b.Compression(); codec != Uncompressed && codec.Known() {
		bodyStart := start + HeaderSize
		dst = append(dst[:bodyStart], compress(codec, dst[bodyStart:])...)
	}

	// The length and the CRC depend on the final body.
	batch := dst[start:]
	binary.BigEndian.PutUint32(batch[lengthPos:], uint32(len(batch)-LogOverhead))
	binary.BigEndian.PutUint32(batch[crcPos:], Checksum(batch))
	return dst
}

// AppendRecord appends the encoding of one record, including its length prefix.
func AppendRecord(dst []byte, r *Record) []byte {
	start := len(dst)
	dst = wire.AppendInt8(dst, r.Attributes)
	dst = binary.AppendVarint(dst, r.TimestampDelta)
	dst = binary.AppendVarint(dst, int64(int32(r.OffsetDelta))) // the format allows only 32 bits
	dst = appendNullable(dst, r.Key)
	dst = appendNullable(dst, r.Value)
	dst = binary.AppendVarint(dst, int64(len(r.Headers)))
	for _, h := range r.Headers {
		dst = binary.AppendVarint(dst, int64(len(h.Key)))
		dst = append(dst, h.Key...)
		dst = appendNullable(dst, h.Value)
	}

	// The length precedes the record, but is known only now.
	var buf [binary.MaxVarintLen64]byte
	length := binary.AppendVarint(buf[:0], int64(len(dst)-start))
	return slices.Insert(dst, start, length...)
}

// appendNullable appends the length and the content of b, or length -1 if b is nil.
func appendNullable(dst, b []byte) []byte {
	if b == nil {
		return binary.AppendVarint(dst, None)
	}
	dst = binary.AppendVarint(dst, int64(len(b)))
	return append(dst, b...)
}
