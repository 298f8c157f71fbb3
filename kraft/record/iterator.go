package record

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// Record is one record of a batch.
type Record struct {
	Attributes     int8  // unused by Kafka so far
	TimestampDelta int64 // timestamp minus the batch's BaseTimestamp, in milliseconds
	OffsetDelta    int64 // offset minus the batch's BaseOffset
	// Key and Value are nil when null.
	Key, Value []byte
	Headers    []Header // the record headers; metadata logs have none
}

// Header is a record header.
type Header struct {
	Key   string
	Value []byte // nil when null
}

// Iterator iterates over the records of a batch. It can be reused for further batches to
// avoid allocations. The zero value is ready to use.
//
//	it.Start(batch, data)
//	for it.Next() {
//		use(it.Record())
//	}
//	if err := it.Err(); err != nil { … }
type Iterator struct {
	Decompressor Decompressor // used for compressed batches; its Limit bounds their size

	rd    wire.Reader
	rec   Record
	index int // number of records read
	count int // number of records according to the header
	err   error
}

// Start positions the iterator before the first record of a batch. The arguments are the
// results of [Parse].
func (it *Iterator) Start(b *Batch, data []byte) {
	var body []byte
	if b.Count < 0 {
		it.err = fmt.Errorf("byte %d: invalid record count %d", countPos, b.Count)
	} else {
		body, it.err = it.Decompressor.Records(b, data)
	}

	it.index = 0
	it.count = int(b.Count)
	it.rd.Reset(body)
}

// Next reads the next record. It returns false at the end of the batch and after an error.
func (it *Iterator) Next() bool {
	if it.err != nil {
		return false
	}
	if it.index == it.count {
		if n := it.rd.Remaining(); n > 0 {
			it.err = fmt.Errorf("byte %d: %d bytes are left after the last record", it.rd.Pos(), n)
		}
		return false
	}

	if !it.readSimple() {
		it.err = it.read()
		if it.err != nil {
			return false
		}
	}
	it.index++
	return true
}

// Record returns the current record. It aliases the batch or the memory of the
// Decompressor, and is valid until the next call to Next.
func (it *Iterator) Record() *Record { return &it.rec }

// Err returns the failure that ended the iteration, or nil.
func (it *Iterator) Err() error { return it.err }

// errorf returns an error that includes the position and the index of the current record.
func (it *Iterator) errorf(format string, args ...any) error {
	return fmt.Errorf("byte %d: record %d of the batch: %w", it.rd.Pos(), it.index, fmt.Errorf(format, args...))
}

// readSimple is a fast path of read for the records that make up nearly all of a metadata
// log: those with short varints and without a key or headers. For any other record,
// including an invalid one, it consumes nothing and returns false.
func (it *Iterator) readSimple() bool {
	const (
		maxPrefixSize = 12 // bytes before the value: 3 varints of up to 3 bytes and 3 single bytes
		minSize       = 7  // size of a record with a one-byte value, excluding its length
		nullLength    = 1  // zigzag encoding of -1
	)
	b := it.rd.Peek()
	if len(b) < maxPrefixSize {
		return false
	}

	// A zigzag value is negative if it is odd. Otherwise, a shift decodes it.
	size, start := shortVarint(b)
	end := start + size>>1
	if size&1 != 0 || size < minSize<<1 || end > len(b) {
		return false
	}

	// The timestamp delta must fit in one byte, and the header count must be 0.
	timestampDelta := b[start+1]
	if timestampDelta >= 0x80 || b[end-1] != 0 {
		return false
	}

	offsetDelta, n := shortVarint(b[start+2:])
	keyPos := start + 2 + n
	valueSize, n := shortVarint(b[keyPos+1:])
	valueStart := keyPos + 1 + n
	valueEnd := end - 1
	if offsetDelta < 0 || b[keyPos] != nullLength || valueSize&1 != 0 || valueStart+valueSize>>1 != valueEnd {
		return false
	}

	rec := &it.rec
	rec.Attributes = int8(b[start])
	rec.TimestampDelta = decodeZigzag(int(timestampDelta))
	rec.OffsetDelta = decodeZigzag(offsetDelta)
	rec.Key = nil
	rec.Value = b[valueStart:valueEnd:valueEnd]
	rec.Headers = rec.Headers[:0]
	it.rd.Skip(end)
	return true
}

// shortVarint returns the unsigned varint at the start of b and its size. It returns -1 for
// a varint of more than three bytes. The offset deltas in snapshot batches need all three.
func shortVarint(b []byte) (value, size int) {
	if b[0] < 0x80 {
		return int(b[0]), 1
	}
	if b[1] < 0x80 {
		return int(b[0]&0x7f) | int(b[1])<<7, 2
	}
	if b[2] < 0x80 {
		return int(b[0]&0x7f) | int(b[1]&0x7f)<<7 | int(b[2])<<14, 3
	}
	return -1, 3
}

func decodeZigzag(v int) int64 { return int64(v>>1) ^ -int64(v&1) }

// read reads one record with the same checks, in the same order, as DefaultRecord.readFrom.
// The fields may therefore run past the record size, which is compared last.
func (it *Iterator) read() error {
	rd := &it.rd
	if rd.Remaining() == 0 {
		return fmt.Errorf("byte %d: the batch ends after %d records, but its record count is %d",
			rd.Pos(), it.index, it.count)
	}
	size := int(rd.Varint())
	if rd.Remaining() < size {
		return it.errorf("the record size is %d, but only %d bytes are left", size, rd.Remaining())
	}

	start := rd.Pos()
	rec := &it.rec
	rec.Attributes = rd.Int8()
	rec.TimestampDelta = rd.Varlong()
	rec.OffsetDelta = int64(rd.Varint())
	rec.Key = readNullable(rd)
	rec.Value = readNullable(rd)

	rec.Headers = rec.Headers[:0]
	headerCount := rd.Varint() // The count is 0 if an earlier read failed.
	if headerCount < 0 || int(headerCount) > rd.Remaining() {
		return it.errorf("invalid header count %d", headerCount)
	}
	for ; headerCount > 0 && !rd.Failed(); headerCount-- {
		keyLength := rd.Varint()
		if keyLength < 0 {
			return it.errorf("invalid header key length %d", keyLength)
		}
		key := wire.AliasString(rd.Bytes(int(keyLength)))
		rec.Headers = append(rec.Headers, Header{Key: key, Value: readNullable(rd)})
	}

	if rd.Failed() {
		return it.errorf("the field lengths do not match the record size: %w", rd.Err())
	}
	if read := rd.Pos() - start; read != size {
		return it.errorf("the record size is %d, but its fields take %d bytes", size, read)
	}
	return nil
}

// readNullable reads length-prefixed bytes. It returns nil if the length is negative.
func readNullable(rd *wire.Reader) []byte {
	n := rd.Varint()
	if n < 0 {
		return nil
	}
	return rd.Bytes(int(n))
}
