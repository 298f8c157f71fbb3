package record

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// NewBatch returns the header of a batch as the metadata log has them: no producer, no compression, every timestamp at the
// given time in ms. AppendBatch fills in the rest.
func NewBatch(baseOffset int64, leaderEpoch int32, timestamp int64) Batch {
	return Batch{
		BaseOffset: baseOffset, LeaderEpoch: leaderEpoch, Magic: Magic, BaseTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: None, ProducerEpoch: None, BaseSequence: None,
	}
}

// AppendBatch appends a batch of the given records. Length, CRC, magic and count are computed, and LastOffsetDelta is raised to
// the last record's; all other fields are taken from b. Records are compressed as b's attributes say; under a codec that
// does not exist they are written as they are.
func AppendBatch(dst []byte, b Batch, records []Record) []byte {
	start := len(dst)
	if n := len(records); n > 0 {
		b.LastOffsetDelta = max(b.LastOffsetDelta, int32(records[n-1].OffsetDelta))
	}
	b.Magic, b.Count, b.Length, b.CRC = Magic, int32(len(records)), 0, 0
	dst, _ = binary.Append(dst, binary.BigEndian, &b) // the size of every field is fixed
	for i := range records {
		dst = AppendRecord(dst, &records[i])
	}
	if c, body := b.Compression(), start+HeaderSize; c != Uncompressed && c.Known() {
		dst = append(dst[:body], compress(c, dst[body:])...)
	}
	batch := dst[start:]
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-LogOverhead))
	binary.BigEndian.PutUint32(batch[crcAt:], Checksum(batch))
	return dst
}

// AppendRecord appends one record as it stands within a batch.
func AppendRecord(dst []byte, r *Record) []byte {
	start := len(dst)
	dst = wire.AppendInt8(dst, r.Attributes)
	dst = binary.AppendVarint(dst, r.TimestampDelta)
	dst = binary.AppendVarint(dst, int64(int32(r.OffsetDelta)))
	dst = appendNullable(dst, r.Key)
	dst = appendNullable(dst, r.Value)
	dst = binary.AppendVarint(dst, int64(len(r.Headers)))
	for _, h := range r.Headers {
		dst = append(binary.AppendVarint(dst, int64(len(h.Key))), h.Key...)
		dst = appendNullable(dst, h.Value)
	}
	var size [binary.MaxVarintLen64]byte
	return slices.Insert(dst, start, binary.AppendVarint(size[:0], int64(len(dst)-start))...)
}

func appendNullable(dst, b []byte) []byte {
	if b == nil {
		return binary.AppendVarint(dst, None)
	}
	return append(binary.AppendVarint(dst, int64(len(b))), b...)
}

func compress(c Compression, src []byte) []byte {
	if c == Snappy {
		return xerial.Encode(nil, src)
	}
	out := new(bytes.Buffer)
	var w io.WriteCloser
	var err error
	switch c {
	case Gzip:
		w = gzip.NewWriter(out)
	case LZ4:
		z := lz4.NewWriter(out)
		err = z.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		w = z
	default:
		w, err = zstd.NewWriter(out, zstd.WithEncoderConcurrency(1))
	}
	if err == nil {
		_, err = w.Write(src)
		err = errors.Join(err, w.Close())
	}
	if err != nil {
		panic("record: compressing into memory failed: " + err.Error())
	}
	return out.Bytes()
}

// Compression is how the records of a batch are compressed: the low three bits of its attributes.
type Compression uint8

// The codecs of org.apache.kafka.common.record.CompressionType.
const (
	Uncompressed Compression = iota
	Gzip
	Snappy
	LZ4
	Zstd
)

var compressionNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

// String is the name kafka-dump-log prints; "unknown" for a number that is no codec.
func (c Compression) String() string {
	if c.Known() {
		return compressionNames[c]
	}
	return "unknown"
}

// Known reports whether c is a codec.
func (c Compression) Known() bool { return int(c) < len(compressionNames) }

// DefaultLimit bounds the decompressed size of a batch, in bytes, unless a Decompressor says otherwise. A metadata batch is
// at most 8 MiB (KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const DefaultLimit = 64 << 20

// errLimit stops a decoder whose output grows past the limit.
var errLimit = errors.New("limit")

// Decompressor decompresses records into memory that it reuses. The zero value is ready to use.
type Decompressor struct {
	Limit int // bounds the decompressed size of a batch in bytes; 0 is DefaultLimit

	out  bytes.Buffer
	in   bytes.Reader
	gzip gzip.Reader
	lz4  *lz4.Reader
	zstd *zstd.Decoder
}

// Records returns the bytes of the records of a batch; data is the whole batch. Without compression they are the rest of data,
// else memory that the next call overwrites.
func (d *Decompressor) Records(b *Batch, data []byte) ([]byte, error) {
	if len(data) < HeaderSize {
		return nil, &CutError{Want: HeaderSize, Have: int64(len(data))}
	}
	return d.Decompress(b.Compression(), data[HeaderSize:])
}

// Decompress returns what src holds.
func (d *Decompressor) Decompress(c Compression, src []byte) ([]byte, error) {
	if c == Uncompressed {
		return src, nil
	}
	if !c.Known() {
		return nil, fmt.Errorf("byte %d: unknown compression codec %d", attributesAt, c)
	}
	limit := cmp.Or(d.Limit, DefaultLimit)
	d.out.Reset()
	err := d.decompress(c, src, limit)
	switch {
	case errors.Is(err, errLimit):
		return nil, fmt.Errorf("byte %d: records decompress to more than %d bytes", HeaderSize, limit)
	case err != nil:
		return nil, fmt.Errorf("byte %d: cannot decompress the records: %w", HeaderSize, err)
	}
	return d.out.Bytes(), nil
}

func (d *Decompressor) decompress(c Compression, src []byte, limit int) error {
	if c == Snappy {
		return d.unsnappy(src, limit)
	}
	d.in.Reset(src)
	r, err := d.reader(c, limit)
	if err == nil {
		_, err = d.out.ReadFrom(io.LimitReader(r, int64(limit)+1))
	}
	if d.out.Len() > limit || errors.Is(err, zstd.ErrDecoderSizeExceeded) || errors.Is(err, zstd.ErrWindowSizeExceeded) {
		return errLimit
	}
	return err
}

func (d *Decompressor) reader(c Compression, limit int) (io.Reader, error) {
	switch c {
	case Gzip:
		return &d.gzip, d.gzip.Reset(&d.in)
	case LZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(&d.in)
		return d.lz4, nil
	}
	if d.zstd == nil {
		var err error
		d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxMemory(uint64(max(limit, 1<<20))))
		if err != nil {
			return nil, err
		}
	}
	return d.zstd, d.zstd.Reset(&d.in)
}

// xerialMagic begins snappy data as the Java library frames it: the magic, two int32 versions, then blocks, each
// after its compressed size as an int32 (org.xerial.snappy.SnappyOutputStream).
var xerialMagic = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

const xerialHeader = 16

func (d *Decompressor) unsnappy(src []byte, limit int) error {
	if !bytes.HasPrefix(src, xerialMagic) {
		return d.snappyBlock(src, limit)
	}
	if len(src) < xerialHeader {
		return io.ErrUnexpectedEOF
	}
	for src = src[xerialHeader:]; len(src) > 0; {
		if len(src) < 4 {
			return io.ErrUnexpectedEOF
		}
		size := binary.BigEndian.Uint32(src)
		src = src[4:]
		if uint64(size) > uint64(len(src)) {
			return io.ErrUnexpectedEOF
		}
		if err := d.snappyBlock(src[:size], limit); err != nil {
			return err
		}
		src = src[size:]
	}
	return nil
}

func (d *Decompressor) snappyBlock(block []byte, limit int) error {
	n, err := s2.DecodedLen(block)
	switch {
	case err != nil:
		return err
	case d.out.Len()+n > limit:
		return errLimit
	case n > 64*len(block)+64: // a block cannot hold more than about 64 bytes for each 3 of its own; do not believe it before allocating
		return s2.ErrCorrupt
	}
	d.out.Grow(n)
	out, err := snappy.Decode(d.out.AvailableBuffer()[:n], block)
	d.out.Write(out)
	return err
}
