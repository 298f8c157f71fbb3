package verify

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxIndexSize is the size in bytes of the largest index that is read. Kafka's limit,
// log.index.size.max.bytes, defaults to 10 MiB.
const maxIndexSize = 64 << 20

// An index is an offset index or time index in memory, with its verification result.
type index struct {
	*File
	data       []byte // complete entries only
	baseOffset int64  // of the segment
}

// An indexSet holds the existing indexes of one segment.
type indexSet []*index

// openIndex reads the index with the given base name. The result is empty if the file
// does not exist.
func (v *verifier) openIndex(base string) indexSet {
	name := metalog.ParseName(base)
	f, err := v.log.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	x := &index{File: newFile(v.log.Path(base), name.Kind, -1), baseOffset: name.Offset}
	if err == nil {
		defer f.Close()
		err = x.load(f)
	}
	if err != nil {
		x.addProblem(kindUnreadable, "%v", err)
	}
	return indexSet{x}
}

// addIndexes runs [index.checkOrder] on each index and adds it to the results.
func (v *verifier) addIndexes(indexes indexSet, segmentSize, endOffset int64) {
	for _, x := range indexes {
		x.checkOrder(segmentSize, endOffset)
		v.addFile(x.File)
	}
}

// load reads the entries of f. If the last entry is truncated, load keeps the others and
// returns an error.
func (x *index) load(f *metalog.File) error {
	size, err := f.Size()
	x.Size = OptionalInt(size)
	if err != nil {
		return err
	}
	if size > maxIndexSize {
		return fmt.Errorf("the file is too large to be an index (%d bytes)", size)
	}

	x.data = make([]byte, size)
	if _, err := f.ReadAt(x.data, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}

	// Kafka preallocates an index with zeros. The last entry may also end in zeros, so
	// the used length is rounded up to a multiple of the entry size.
	entrySize := x.Kind.EntrySize()
	used := len(bytes.TrimRight(x.data, "\x00"))
	used = min((used+entrySize-1)/entrySize*entrySize, len(x.data))

	partial := used % entrySize
	x.data = x.data[:used-partial]
	if partial != 0 {
		return fmt.Errorf("the last entry is truncated (%d of %d bytes)", partial, entrySize)
	}
	return nil
}

func (x *index) len() int { return len(x.data) / x.Kind.EntrySize() }

func (x *index) entry(i int) metalog.IndexEntry {
	return x.Kind.Entry(x.data[i*x.Kind.EntrySize():], x.baseOffset)
}

// entryDamage returns damage that is located at entry i.
func (x *index) entryDamage(i int, format string, args ...any) *metalog.Damage {
	size := x.Kind.EntrySize()
	offset := x.entry(i).Offset
	return &metalog.Damage{
		File:        x.Path,
		Position:    int64(i * size),
		Length:      int64(size),
		FirstOffset: offset,
		LastOffset:  offset,
		Intact:      true,
		Err:         fmt.Errorf("entry %d: "+format, append([]any{i}, args...)...),
	}
}

// addDamage reports a result of entryDamage as a problem of the index.
func (x *index) addDamage(d *metalog.Damage) {
	p := newProblem(d)
	p.Kind = kindIndex
	x.add(p)
}

// newBatchCheck returns a function that compares a batch with the index entries that
// point into it. The function must receive batches in file order, but may miss some.
func (s indexSet) newBatchCheck() func(*metalog.Batch) *metalog.Damage {
	cursors := make([]int, len(s)) // the next entry of each index
	return func(b *metalog.Batch) *metalog.Damage {
		for n, x := range s {
			for ; cursors[n] < x.len(); cursors[n]++ {
				target, start, end := x.locate(cursors[n], b)
				if target >= end {
					break
				}
				if target < start {
					continue
				}
				if d := x.compareEntry(cursors[n], b); d != nil {
					return d
				}
			}
		}
		return nil
	}
}

// locate returns the target of entry i and the half-open range that b covers. These are
// offsets for a time index, and byte positions for an offset index.
func (x *index) locate(i int, b *metalog.Batch) (target, start, end int64) {
	e := x.entry(i)
	if x.Kind == metalog.TimeIndex {
		return e.Offset, b.BaseOffset, b.NextOffset()
	}
	return e.Position, b.Position, b.Position + int64(len(b.Data))
}

// compareEntry returns damage if entry i, which points into b, does not match b.
func (x *index) compareEntry(i int, b *metalog.Batch) *metalog.Damage {
	e := x.entry(i)
	if x.Kind == metalog.TimeIndex {
		if e.Timestamp != b.MaxTimestamp {
			return x.entryDamage(i, "the index has timestamp %d for offset %d, but the batch has timestamp %d",
				e.Timestamp, e.Offset, b.MaxTimestamp)
		}
		return nil
	}

	if e.Position != b.Position {
		return x.entryDamage(i, "position %d points inside the batch that starts at byte %d", e.Position, b.Position)
	}
	if e.Offset < b.BaseOffset {
		return x.entryDamage(i, "the index maps offset %d to position %d, but that batch starts at offset %d",
			e.Offset, b.Position, b.BaseOffset)
	}
	return nil
}

// checkOrder checks that the entries ascend and stay within the segment. endOffset is the
// offset after the segment's last record, or -1 if unknown.
func (x *index) checkOrder(segmentSize, endOffset int64) {
	report := func(i int, format string, args ...any) {
		x.addDamage(x.entryDamage(i, format, args...))
	}
	hasPositions := x.Kind == metalog.OffsetIndex

	var last metalog.IndexEntry
	for i := range x.len() {
		e := x.entry(i)
		switch {
		case e.Offset < x.baseOffset || endOffset >= 0 && e.Offset >= endOffset:
			report(i, "offset %d is outside the segment", e.Offset)
		case hasPositions && e.Position >= segmentSize:
			report(i, "position %d is outside the segment (%d bytes)", e.Position, segmentSize)
		case i > 0 && e.Offset < last.Offset:
			report(i, "offset %d is out of order (the previous entry has offset %d)", e.Offset, last.Offset)
		case i > 0 && hasPositions && e.Position <= last.Position:
			report(i, "position %d is out of order (the previous entry has position %d)", e.Position, last.Position)
		case e.Timestamp < last.Timestamp:
			report(i, "timestamp %d is out of order (the previous entry has timestamp %d)", e.Timestamp, last.Timestamp)
		}
		last = e
	}
}
