package record

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// Record is one record of a batch.
type Record struct {
	Attributes     int8  // unused by Kafka so far
	TimestampDelta int64 // the timestamp less the batch's BaseTimestamp, in ms
	OffsetDelta    int64 // the offset less the batch's BaseOffset
	// Key and Value are nil when null.
	Key, Value []byte
	Headers    []Header // the record headers; metadata logs have none
}

// Header is a record header.
type Header struct {
	Key   string
	Value []byte // nil when null
}

// Iterator walks through the records of one batch after the other in memory that it reuses. The zero value is ready.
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
	index int
	count int
	err   error
}

// Start begins with the records of a batch; data is the whole batch as Parse returns it.
func (it *Iterator) Start(b *Batch, data []byte) {
	var body []byte
	if b.Count < 0 {
		it.err = fmt.Errorf("byte %d: invalid record count %d", HeaderSize-4, b.Count)
	} else {
		body, it.err = it.Decompressor.Records(b, data)
	}
	it.index, it.count = 0, int(b.Count)
	it.rd.Reset(body)
}

// Next reads the next record; false at the end of the batch and after a failure.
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
	if !it.plain() {
		if it.err = it.read(); it.err != nil {
			return false
		}
	}
	it.index++
	return true
}

// Record returns the record that Next read. It is valid until the next call of Next, and aliases the batch, or the memory of the
// Decompressor.
func (it *Iterator) Record() *Record { return &it.rec }

// Err returns the failure that ended the iteration, or nil.
func (it *Iterator) Err() error { return it.err }

// fail returns what is wrong with the record that is being read.
func (it *Iterator) fail(format string, args ...any) error {
	return fmt.Errorf("byte %d: record %d of the batch: %w", it.rd.Pos(), it.index, fmt.Errorf(format, args...))
}

// plain reads a record as nearly all of a metadata log are: short, with neither key nor headers. For any other it returns false, and nothing
// is read. It is a short cut of read.
func (it *Iterator) plain() bool {
	b := it.rd.Ahead()
	if len(b) < 12 {
		return false
	}
	size, at := short(b)
	end := at + size>>1
	if size&1 != 0 || size < 2*7 || end > len(b) || b[at+1] >= 0x80 || b[end-1] != 0 {
		return false
	}
	delta, n := short(b[at+2:])
	key := at + 2 + n
	value, m := short(b[key+1:])
	from := key + 1 + m
	if delta < 0 || b[key] != 1 || value&1 != 0 || from+value>>1 != end-1 { // a key of length -1 is none
		return false
	}
	rec := &it.rec
	rec.Attributes, rec.TimestampDelta, rec.OffsetDelta = int8(b[at]), zigzag(int(b[at+1])), zigzag(delta)
	rec.Key, rec.Value, rec.Headers = nil, b[from:end-1:end-1], rec.Headers[:0]
	it.rd.Skip(end)
	return true
}

// short returns the unsigned varint at the start of b, if it has three bytes at most, and its size; else an odd number that is no length. Offsets in
// the batches of a snapshot take three.
func short(b []byte) (v, size int) {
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

func zigzag(v int) int64 { return int64(v>>1) ^ -int64(v&1) }

// read reads one record in the order, and with the checks, of DefaultRecord.readFrom: its fields may run past the
// record's own size, which is compared at the end.
func (it *Iterator) read() error {
	rd, rec := &it.rd, &it.rec
	if rd.Remaining() == 0 {
		return fmt.Errorf("byte %d: the batch ends after %d records, but its record count is %d",
			rd.Pos(), it.index, it.count)
	}
	size := int(rd.Varint())
	if rd.Remaining() < size {
		return it.fail("the record size is %d, but only %d bytes are left", size, rd.Remaining())
	}
	start := rd.Pos()
	rec.Attributes = rd.Int8()
	rec.TimestampDelta = rd.Varlong()
	rec.OffsetDelta = int64(rd.Varint())
	rec.Key = nullable(rd)
	rec.Value = nullable(rd)
	rec.Headers = rec.Headers[:0]
	n := rd.Varint() // 0 after a failure, as all that is read
	if n < 0 || int(n) > rd.Remaining() {
		return it.fail("invalid header count %d", n)
	}
	for ; n > 0 && !rd.Failed(); n-- {
		length := rd.Varint()
		if length < 0 {
			return it.fail("invalid header key length %d", length)
		}
		rec.Headers = append(rec.Headers, Header{Key: wire.AliasString(rd.Bytes(int(length))), Value: nullable(rd)})
	}
	if rd.Failed() {
		return it.fail("the field lengths do not match the record size: %w", rd.Err())
	}
	if read := rd.Pos() - start; read != size {
		return it.fail("the record size is %d, but its fields take %d bytes", size, read)
	}
	return nil
}

// nullable reads bytes after their length; nil when that is negative.
func nullable(rd *wire.Reader) []byte {
	n := rd.Varint()
	if n < 0 {
		return nil
	}
	return rd.Bytes(int(n))
}
