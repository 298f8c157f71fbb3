package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// Compression is the codec of a batch, stored in the low three bits of its attributes.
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

// String returns the name that kafka-dump-log prints, or "unknown".
func (c Compression) String() string {
	if c.Known() {
		return compressionNames[c]
	}
	return "unknown"
}

// Known reports whether Kafka defines the codec.
func (c Compression) Known() bool { return int(c) < len(compressionNames) }

// DefaultLimit is the default limit for the decompressed size of a batch, in bytes. A
// metadata batch has at most 8 MiB (KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const DefaultLimit = 64 << 20

// minZstdMemory is the lowest memory limit that is given to the zstd decoder, in bytes.
const minZstdMemory = 1 << 20

// errLimit stops a decoder whose output grows past the limit.
var errLimit = errors.New("limit")

// Decompressor decompresses records into memory that it reuses. The zero value is ready to use.
// A Decompressor is not safe for concurrent use.
type Decompressor struct {
	// Limit is the maximum decompressed size of a batch in bytes, or 0 for [DefaultLimit].
	Limit int

	out  bytes.Buffer // the decompressed records
	in   bytes.Reader // the input of the decoders below
	gzip gzip.Reader
	lz4  *lz4.Reader
	zstd *zstd.Decoder

	zstdLimit int // the limit with which zstd was created
}

// Records returns the uncompressed records of the complete batch in data. The result aliases
// data or is overwritten by the next call.
func (d *Decompressor) Records(b *Batch, data []byte) ([]byte, error) {
	if len(data) < HeaderSize {
		return nil, &TruncatedError{Want: HeaderSize, Have: int64(len(data))}
	}
	return d.Decompress(b.Compression(), data[HeaderSize:])
}

// Decompress decompresses src with the codec c. The result aliases src or is overwritten by
// the next call.
func (d *Decompressor) Decompress(c Compression, src []byte) ([]byte, error) {
	if c == Uncompressed {
		return src, nil
	}
	if !c.Known() {
		return nil, fmt.Errorf("byte %d: unknown compression codec %d", attributesPos, c)
	}

	limit := d.Limit
	if limit == 0 {
		limit = DefaultLimit
	}

	d.out.Reset()
	err := d.decompress(c, src, limit)
	switch {
	case errors.Is(err, errLimit):
		return nil, fmt.Errorf("the decompressed batch %w of %s", wire.ErrLimit, formatLimit(limit))
	case err != nil:
		return nil, fmt.Errorf("byte %d: cannot decompress the records: %w", HeaderSize, err)
	}
	return d.out.Bytes(), nil
}

// formatLimit returns a size in MiB, or in bytes if that would need a fraction.
func formatLimit(limit int) string {
	const mib = 1 << 20
	if limit%mib == 0 {
		return fmt.Sprintf("%d MiB", limit/mib)
	}
	return fmt.Sprintf("%d bytes", limit)
}

// decompress writes the content of src to d.out. It returns errLimit if that content has more
// than limit bytes.
func (d *Decompressor) decompress(c Compression, src []byte, limit int) error {
	if c == Snappy {
		return d.decompressSnappy(src, limit)
	}

	d.in.Reset(src)
	r, err := d.streamReader(c, limit)
	if err == nil {
		// Read one byte more than the limit, to detect content that exceeds it.
		err = d.readAtMost(r, limit+1)
	}

	// The zstd decoder enforces its own memory limit, and may stop before d.out is full.
	zstdOverLimit := errors.Is(err, zstd.ErrDecoderSizeExceeded) || errors.Is(err, zstd.ErrWindowSizeExceeded)
	if d.out.Len() > limit || zstdOverLimit {
		return errLimit
	}
	return err
}

// readAtMost reads up to size bytes into d.out. Unlike [bytes.Buffer.ReadFrom], it never allocates
// more than that.
func (d *Decompressor) readAtMost(r io.Reader, size int) error {
	const minCapacity, growth = 4 << 10, 4
	out := d.out.AvailableBuffer()
	defer func() { d.out = *bytes.NewBuffer(out) }()

	for len(out) < size {
		if len(out) == cap(out) {
			capacity := max(growth*len(out), minCapacity)
			if capacity > size/2 {
				capacity = size
			}
			out = append(make([]byte, 0, capacity), out...)
		}
		n, err := r.Read(out[len(out):min(cap(out), size)])
		out = out[:len(out)+n]
		if err == io.EOF { //nolint:errorlint // a decoder wraps io.EOF if its input is cut short
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// streamReader returns a reused decoder for gzip, LZ4 or zstd that reads from d.in.
func (d *Decompressor) streamReader(c Compression, limit int) (io.Reader, error) {
	switch c {
	case Gzip:
		err := d.gzip.Reset(&d.in)
		return &d.gzip, err
	case LZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(&d.in)
		return d.lz4, nil
	default:
		return d.zstdReader(limit)
	}
}

// zstdReader returns the reused zstd decoder, which reads from d.in. limit determines
// how much memory the decoder may use.
func (d *Decompressor) zstdReader(limit int) (io.Reader, error) {
	if d.zstd == nil || d.zstdLimit != limit {
		decoder, err := zstd.NewReader(nil,
			zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxMemory(uint64(max(limit, minZstdMemory))),
		)
		if err != nil {
			return nil, err
		}
		d.zstd = decoder
		d.zstdLimit = limit
	}
	err := d.zstd.Reset(&d.in)
	return d.zstd, err
}

// xerialMagic starts the snappy framing of org.xerial.snappy.SnappyOutputStream. It is
// followed by two int32 versions and by blocks, each prefixed with its size as an int32.
var xerialMagic = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

// Sizes in the xerial framing, in bytes.
const (
	xerialHeaderSize = 16
	xerialLengthSize = 4
)

// decompressSnappy decompresses either xerial frames or a single unframed block.
func (d *Decompressor) decompressSnappy(src []byte, limit int) error {
	if !bytes.HasPrefix(src, xerialMagic) {
		return d.decompressSnappyBlock(src, limit)
	}
	if len(src) < xerialHeaderSize {
		return io.ErrUnexpectedEOF
	}

	unread := src[xerialHeaderSize:]
	for len(unread) > 0 {
		if len(unread) < xerialLengthSize {
			return io.ErrUnexpectedEOF
		}
		size := binary.BigEndian.Uint32(unread)
		unread = unread[xerialLengthSize:]
		if uint64(size) > uint64(len(unread)) {
			return io.ErrUnexpectedEOF
		}
		if err := d.decompressSnappyBlock(unread[:size], limit); err != nil {
			return err
		}
		unread = unread[size:]
	}
	return nil
}

// decompressSnappyBlock appends the content of a block to d.out.
func (d *Decompressor) decompressSnappyBlock(block []byte, limit int) error {
	size, err := s2.DecodedLen(block)
	if err != nil {
		return err
	}
	if d.out.Len()+size > limit {
		return errLimit
	}

	// Snappy encodes at most 64 bytes in 3, so a block that claims to exceed this generous
	// ratio is corrupt. Reject it before allocating memory.
	const maxExpansion = 64
	if size > maxExpansion*(len(block)+1) {
		return s2.ErrCorrupt
	}

	// Decode directly into the spare capacity of d.out.
	d.out.Grow(size)
	decoded, err := snappy.Decode(d.out.AvailableBuffer()[:size], block)
	d.out.Write(decoded)
	return err
}

// compress compresses src with c, which must be a known codec other than Uncompressed. It
// panics on an error, because the options are fixed and writing to memory cannot fail.
func compress(c Compression, src []byte) []byte {
	if c == Snappy {
		return xerial.Encode(nil, src)
	}

	var out bytes.Buffer
	if err := compressStream(&out, c, src); err != nil {
		panic("record: compressing into memory failed: " + err.Error())
	}
	return out.Bytes()
}

// compressStream writes src to out, compressed with gzip, LZ4 or zstd.
func compressStream(out io.Writer, c Compression, src []byte) error {
	w, err := newStreamWriter(out, c)
	if err != nil {
		return err
	}
	_, writeErr := w.Write(src)
	closeErr := w.Close()
	return errors.Join(writeErr, closeErr)
}

// newStreamWriter returns an encoder for gzip, LZ4 or zstd that writes to out.
func newStreamWriter(out io.Writer, c Compression) (io.WriteCloser, error) {
	switch c {
	case Gzip:
		return gzip.NewWriter(out), nil
	case LZ4:
		w := lz4.NewWriter(out)
		err := w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		return w, err
	default:
		return zstd.NewWriter(out, zstd.WithEncoderConcurrency(1))
	}
}
