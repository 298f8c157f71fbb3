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
//	it.Start(&batch, data)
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

	// Try the fast path first. It consumes nothing if it cannot handle the record.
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
// Decompressor, and is valid until the next call to Next or Start. That includes the keys of
// its headers, although they are strings.
func (it *Iterator) Record() *Record { return &it.rec }

// Err returns the failure that ended the iteration, or nil.
func (it *Iterator) Err() error { return it.err }

// errorf returns an error that includes the position and the index of the current record.
func (it *Iterator) errorf(format string, args ...any) error {
	return fmt.Errorf("byte %d: record %d of the batch: %w", it.rd.Pos(), it.index, fmt.Errorf(format, args...))
}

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
	if headerCount > wire.MaxElements {
		return it.errorf("the record %w of %d headers", wire.ErrLimit, wire.MaxElements)
	}
	for range headerCount {
		if rd.Failed() {
			break
		}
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
	if consumed := rd.Pos() - start; consumed != size {
		return it.errorf("the record size is %d, but its fields take %d bytes", size, consumed)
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
