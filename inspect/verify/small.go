package verify

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// smallChecks verify the small files. The error is that the content cannot be parsed.
var smallChecks = map[metalog.Kind]func(v *verifier, f *File, data []byte) error{
	metalog.ProducerState:     (*verifier).producerState,
	metalog.EpochCheckpoint:   (*verifier).epochCheckpoint,
	metalog.QuorumState:       (*verifier).quorumState,
	metalog.PartitionMetadata: (*verifier).partitionMetadata,
	metalog.MetaProperties:    (*verifier).identity,
}

func (v *verifier) small(base string, kind metalog.Kind) {
	data, err := v.log.ReadFile(base)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	f := v.add(newFile(v.log.Path(base), kind, int64(len(data))))
	if err == nil {
		err = smallChecks[kind](v, f, data)
	}
	if err != nil {
		f.wrong(kindUnreadable, "%v", err)
	}
}

func (*verifier) identity(f *File, data []byte) error {
	p, err := metaprops.Parse(data)
	if err != nil {
		return err
	}
	if p.NoNodeID {
		f.wrong(kindIdentity, "meta.properties does not contain a node ID")
	}
	if p.DirectoryID != nil && p.DirectoryID.ReservedDirectory() {
		f.wrong(kindIdentity, "directory.id %s is a reserved value and cannot identify a log directory", p.DirectoryID)
	}
	if _, err := clusterid.Parse(p.ClusterID); err != nil && !p.NoClusterID {
		f.note("cluster.id %q is not a UUID; Kafka 3.7 and later accept any string", p.ClusterID)
	}
	return nil
}

func (v *verifier) producerState(f *File, data []byte) error {
	entries, err := metalog.ParseProducerState(data)
	if err == nil && len(entries) > 0 && !v.log.OfTopic {
		f.note("unexpected producer entries (%d); a metadata log has no producers", len(entries))
	}
	return err
}

// epochCheckpoint compares the checkpoint with the epochs of the log. It may know epochs that began before the log does, and one
// that begins at its end: a leader's that has not written yet.
func (v *verifier) epochCheckpoint(f *File, data []byte) error {
	entries, err := metalog.ParseEpochs(data)
	if err != nil {
		return err
	}
	known := map[int32]int64{}
	for i, e := range entries {
		if i > 0 && (e.Epoch <= entries[i-1].Epoch || e.Offset < entries[i-1].Offset) {
			f.wrongAt(kindEpochs, e.Offset, e.Offset, "entries are out of order: epoch %d (offset %d) follows epoch %d (offset %d)",
				e.Epoch, e.Offset, entries[i-1].Epoch, entries[i-1].Offset)
		}
		known[e.Epoch] = e.Offset
	}
	if v.start >= 0 && !v.log.OfTopic {
		v.compareEpochs(f, entries, known)
	}
	return nil
}

func (v *verifier) compareEpochs(f *File, entries []metalog.EpochStart, known map[int32]int64) {
	// For Kafka the log begins with the first segment, or within it, where a snapshot made the log superfluous. The checkpoint then begins there.
	start := v.start
	if len(entries) > 0 && v.covered(entries[0].Offset) {
		start = max(start, entries[0].Offset)
	}
	began := map[int32]bool{}
	for i, e := range v.epochs {
		began[e.Epoch] = true
		if i+1 < len(v.epochs) && v.epochs[i+1].Offset <= start {
			continue // all of it was removed from the log
		}
		offset, ok := known[e.Epoch]
		switch {
		case !ok:
			f.wrongAt(kindEpochs, e.Offset, e.Offset, "the entry for epoch %d is missing; the epoch starts at offset %d in the log", e.Epoch, e.Offset)
		case e.Offset > start && offset != e.Offset || offset > max(e.Offset, start):
			f.wrongAt(kindEpochs, e.Offset, e.Offset, "epoch %d starts at offset %d in the log, but at offset %d in this file",
				e.Epoch, e.Offset, offset)
		}
	}
	for _, e := range entries {
		if !began[e.Epoch] && e.Offset > start && e.Offset < v.next {
			f.wrongAt(kindEpochs, e.Offset, e.Offset, "this file lists epoch %d at offset %d, but the log does not contain that epoch", e.Epoch, e.Offset)
		}
	}
}

func (v *verifier) quorumState(f *File, data []byte) error {
	q, err := metalog.ParseQuorum(data)
	if n := len(v.epochs); err == nil && n > 0 && q.LeaderEpoch < v.epochs[n-1].Epoch {
		f.wrong(kindQuorum, "quorum-state has epoch %d, but the log contains records from epoch %d", q.LeaderEpoch, v.epochs[n-1].Epoch)
	}
	return err
}

func (v *verifier) partitionMetadata(f *File, data []byte) error {
	id, err := metalog.ParsePartitionMetadata(data)
	if err == nil && id != metalog.TopicID && !v.log.OfTopic {
		f.wrong(kindTopicID, "invalid topic ID %s for the metadata log; expected %s", id, metalog.TopicID)
	}
	return err
}

// maxIndex is the most that is read of an index, in bytes: Kafka's are of 10 MiB at most (log.index.size.max.bytes).
const maxIndex = 64 << 20

// table is the bytes of an index, and the file as it is reported.
type table struct {
	*File
	data []byte
	base int64
}

func (t *table) read(f *metalog.File) error {
	size, err := f.Size()
	if t.Size = Known(size); err != nil {
		return err
	}
	if size > maxIndex {
		return fmt.Errorf("the file is too large to be an index (%d bytes)", size)
	}
	t.data = make([]byte, size)
	if _, err := f.ReadAt(t.data, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	entry := t.Kind.EntrySize()
	used := len(bytes.TrimRight(t.data, "\x00"))
	used = min((used+entry-1)/entry*entry, len(t.data)) // whole entries may end in zeros
	odd := used % entry
	t.data = t.data[:used-odd]
	if odd != 0 {
		return fmt.Errorf("the last entry is truncated (%d of %d bytes)", odd, entry)
	}
	return nil
}

func (t *table) len() int { return len(t.data) / t.Kind.EntrySize() }

func (t *table) at(i int) metalog.IndexEntry {
	return t.Kind.Entry(t.data[i*t.Kind.EntrySize():], t.base)
}

func (t *table) damage(i int, format string, args ...any) *metalog.Damage {
	size, offset := t.Kind.EntrySize(), t.at(i).Offset
	return &metalog.Damage{
		File: t.Path, Position: int64(i * size), Length: int64(size), FirstOffset: offset, LastOffset: offset,
		Whole: true, Err: fmt.Errorf("entry %d: "+format, append([]any{i}, args...)...),
	}
}

func (t *table) take(d *metalog.Damage) {
	p := problemOf(d)
	p.Kind = kindIndex
	t.add(p)
}

// indexes are the indexes of a segment while that is read, as far as there are any.
type indexes []*table

// check returns a function that compares batches with the index entries that point into them. It is given batches in order of
// their position, though not all of them.
func (x indexes) check() func(b *metalog.Batch) *metalog.Damage {
	next := make([]int, len(x))
	return func(b *metalog.Batch) *metalog.Damage {
		for n, t := range x {
			for ; next[n] < t.len(); next[n]++ {
				e := t.at(next[n])
				place, from, to := e.Position, b.Position, b.Position+int64(len(b.Data))
				if t.Kind == metalog.TimeIndex {
					place, from, to = e.Offset, b.BaseOffset, b.NextOffset()
				}
				if place >= to {
					break
				}
				if place < from {
					continue
				}
				if d := t.compare(next[n], b); d != nil {
					return d
				}
			}
		}
		return nil
	}
}

func (t *table) compare(i int, b *metalog.Batch) *metalog.Damage {
	switch e := t.at(i); {
	case t.Kind == metalog.TimeIndex && e.Timestamp != b.MaxTimestamp:
		return t.damage(i, "the index has timestamp %d for offset %d, but the batch has timestamp %d", e.Timestamp, e.Offset, b.MaxTimestamp)
	case t.Kind == metalog.TimeIndex:
	case e.Position != b.Position:
		return t.damage(i, "position %d points inside the batch that starts at byte %d", e.Position, b.Position)
	case e.Offset < b.BaseOffset:
		return t.damage(i, "the index maps offset %d to position %d, but that batch starts at offset %d",
			e.Offset, b.Position, b.BaseOffset)
	}
	return nil
}

// order checks what an index says by itself, and against the end of its segment: its size, and the offset after it, -1 when not known.
func (t *table) order(size, next int64) {
	bad := func(i int, format string, args ...any) { t.take(t.damage(i, format, args...)) }
	var last metalog.IndexEntry
	for i := range t.len() {
		e := t.at(i)
		switch places := t.Kind == metalog.OffsetIndex; {
		case e.Offset < t.base || next >= 0 && e.Offset >= next:
			bad(i, "offset %d is outside the segment", e.Offset)
		case places && e.Position >= size:
			bad(i, "position %d is outside the segment (%d bytes)", e.Position, size)
		case i > 0 && e.Offset < last.Offset:
			bad(i, "offset %d is out of order (the previous entry has offset %d)", e.Offset, last.Offset)
		case i > 0 && places && e.Position <= last.Position:
			bad(i, "position %d is out of order (the previous entry has position %d)", e.Position, last.Position)
		case e.Timestamp < last.Timestamp:
			bad(i, "timestamp %d is out of order (the previous entry has timestamp %d)", e.Timestamp, last.Timestamp)
		}
		last = e
	}
}

func (v *verifier) openIndex(base string) indexes {
	n := metalog.ParseName(base)
	f, err := v.log.Open(n)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	t := &table{File: newFile(v.log.Path(base), n.Kind, -1), base: n.Offset}
	if err == nil {
		defer f.Close()
		err = t.read(f)
	}
	if err != nil {
		t.wrong(kindUnreadable, "%v", err)
	}
	return indexes{t}
}

// finish adds what was found out about the indexes of a segment; see order.
func (x indexes) finish(v *verifier, size, next int64) {
	for _, t := range x {
		t.order(size, next)
		v.add(t.File)
	}
}
