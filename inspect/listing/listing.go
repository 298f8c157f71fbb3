// Package listing shows what the files of a metadata log hold, without printing it: offsets, epochs, times, and how many records
// of which types.
package listing

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// State is what becomes of a file.
type State string

const (
	Sealed  State = "sealed"  // nothing is appended any more
	Active  State = "active"  // the segment a node appends to
	Deleted State = "deleted" // the file waits for its removal
	Partial State = "partial" // a snapshot that is being written, or was never finished
	Broken  State = "damaged" // something in it is damaged
)

// List lists the segments and snapshots of a log, also those that wait for their removal: the bootstrap snapshot, snapshots by
// offset, segments by offset. The error is one of reading.
func List(log *metalog.Log, o Options) ([]*Summary, error) {
	var list []*Summary
	for _, n := range names(log) {
		f, err := log.Open(n)
		if errors.Is(err, fs.ErrNotExist) {
			continue // the node removed it meanwhile
		}
		if err != nil {
			return list, err
		}
		s, err := Summarize(f, o)
		if err = errors.Join(err, f.Close()); err != nil {
			return list, err
		}
		if s.State == Sealed && n.Kind == metalog.Segment && n == log.Segments[len(log.Segments)-1] {
			s.State = Active
		}
		list = append(list, s)
	}
	return list, nil
}

func names(log *metalog.Log) []metalog.Name {
	var names []metalog.Name
	if log.Bootstrap.Kind == metalog.Bootstrap {
		names = append(names, log.Bootstrap)
	}
	for _, kind := range []metalog.Kind{metalog.Snapshot, metalog.Segment} {
		for _, n := range log.Files {
			if n.Kind == kind {
				names = append(names, n)
			}
		}
	}
	return names
}

// decode notes what is wrong with a record, and counts it if a later release may have written it.
func (w *counter) decode(b *metalog.Batch, rec *record.Record) {
	var r metalog.Record
	var later error
	err := r.Decode(&w.dec, b, rec)
	if u, ok := r.Control.(*metadata.UnknownControl); ok {
		later = fmt.Errorf("control record of unknown type %d", u.Number)
	} else if u, ok := r.Record.(*metadata.Unknown); ok {
		later = errors.New(u.String())
	} else if name := nameOf(r.Record); !utf8.ValidString(name) {
		err = fmt.Errorf("the name %q in a %s %w", name, b.TypeOf(rec), ErrText)
	}
	switch p, offset := &w.part, b.Offset(rec); {
	case err != nil:
		p.Damage = append(p.Damage, b.Undecodable(offset, offset, err))
	case later != nil:
		p.UnknownCount++
		p.Unknown = cmp.Or(p.Unknown, b.Undecodable(offset, offset, later))
	}
}

// ErrText means that a name in a record is not valid UTF-8.
var ErrText = errors.New("is not valid UTF-8")

// nameOf returns the name that a record is about, which users choose; "" for none.
func nameOf(rec metadata.Record) string {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return r.Name
	case *metadata.ConfigRecord:
		return r.ResourceName
	case *metadata.FeatureLevelRecord:
		return r.Name
	case *metadata.UserScramCredentialRecord:
		return r.Name
	case *metadata.RemoveUserScramCredentialRecord:
		return r.Name
	case *metadata.AccessControlEntryRecord:
		return r.ResourceName
	}
	return ""
}

// Summary is what a file of records holds.
type Summary struct {
	// Name is what the file's name says, Path how messages call it.
	Name  metalog.Name
	Path  string
	Size  int64
	State State // only [List] knows which segment is active
	// Batches and Records count what checks out.
	Batches, Records int64
	// FirstOffset is that of the first record, NextOffset that after the last one; both -1 when there is none.
	FirstOffset, NextOffset int64
	Epochs                  []Epoch // the leader epochs, with the first offset of each, as they follow each other
	// FirstTime and LastTime are the least and the greatest timestamp of a batch, in ms; -1 when there is none.
	FirstTime, LastTime int64
	Types               map[string]int64 // counts the records by type, as kafka-dump-log names it
	// Damage is what is broken, at most MaxDamage of it; DamageCount is how much there is in all.
	Damage      []*metalog.Damage
	DamageCount int64
	Tail        *metalog.Damage // an unfinished batch at the end of the active segment, or nil
	// Unknown is the first record of a type or version that this build does not know, or nil; UnknownCount counts them.
	Unknown      *metalog.Damage
	UnknownCount int64
	// First and Last are the types of the first and the last record; "" when there is none.
	First, Last string
}

// Epoch is where a leader epoch begins in a file.
type Epoch struct {
	metalog.EpochStart
	Elected bool `json:"-"` // the file has a LeaderChange record of this epoch
}

// MaxDamage bounds how many damaged regions of a file are kept.
const MaxDamage = 1000

// Options say how to look at a file.
type Options struct {
	Workers int // the number of goroutines; at least 1
	// Decode looks into every record, to find those that cannot be decoded. Without it, a record is only recognised.
	Decode bool
	// NewCheck makes, for each worker, a function that is called for the batches the worker gets, in order of their position.
	// What it returns is damage too. It may be nil.
	NewCheck func() func(b *metalog.Batch) *metalog.Damage
}

// chunkSize is how much of a file a worker takes at a time, in bytes: so much stays in the cache.
const chunkSize = 256 << 10

// Summarize reads a file and shows what it holds. The error is one of reading.
func Summarize(f *metalog.File, o Options) (*Summary, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	s := &Summary{
		Name: f.Name, Path: f.Path, Size: size, State: Sealed, FirstOffset: -1, NextOffset: -1, FirstTime: -1, LastTime: -1, Types: map[string]int64{},
	}
	chunks := f.ChunksBetween(0, size, chunkSize)
	workers := make([]*counter, max(1, o.Workers))
	for i := range workers {
		workers[i] = &counter{opts: &o, sum: s, counts: map[string]*int64{}}
		if o.NewCheck != nil {
			workers[i].check = o.NewCheck()
		}
	}
	err = metalog.Work(workers, chunks.Next)
	for _, w := range workers {
		for name, n := range w.counts {
			s.Types[name] += *n
		}
	}
	switch {
	case f.Name.Deleted:
		s.State = Deleted
	case f.Name.Partial:
		s.State = Partial
	case s.DamageCount > 0:
		s.State = Broken
	}
	return s, err
}

type counter struct {
	opts *Options
	sum  *Summary

	it    record.Iterator
	dec   metadata.Decoder
	check func(b *metalog.Batch) *metalog.Damage

	part   Summary           // what was found in the chunk at work, but for the types, of which it has the first and the last one
	counts map[string]*int64 // by type, over all chunks
	last   metalog.RecordType
	count  *int64 // that of last
}

// Work summarizes a chunk.
func (w *counter) Work(c *metalog.Chunk) error {
	w.part = Summary{FirstOffset: -1, FirstTime: math.MaxInt64, LastTime: -1, Epochs: w.part.Epochs[:0], Damage: w.part.Damage[:0]}
	return c.Entries(w.entry)
}

func (w *counter) entry(e *metalog.Entry) bool {
	p := &w.part
	if e.Damage != nil {
		p.Damage = append(p.Damage, e.Damage)
	}
	b := &e.Batch
	if b.Data == nil || e.Damage != nil && e.Damage.Kind == metalog.BadCRC {
		return true
	}
	p.Batches++
	if p.FirstOffset < 0 {
		p.FirstOffset = b.BaseOffset
	}
	p.NextOffset = b.NextOffset()
	p.FirstTime, p.LastTime = min(p.FirstTime, b.MaxTimestamp), max(p.LastTime, b.MaxTimestamp)
	if n := len(p.Epochs); n == 0 || p.Epochs[n-1].Epoch != b.LeaderEpoch {
		start := metalog.EpochStart{Epoch: b.LeaderEpoch, Offset: b.BaseOffset}
		p.Epochs = append(p.Epochs, Epoch{EpochStart: start})
	}
	if w.hasLeaderChange(b) {
		p.Epochs[len(p.Epochs)-1].Elected = true
	}
	if w.check != nil {
		if d := w.check(b); d != nil {
			p.Damage = append(p.Damage, d)
		}
	}
	w.walk(b)
	return true
}

func (w *counter) hasLeaderChange(b *metalog.Batch) bool {
	if !b.Control() {
		return false
	}
	w.it.Start(&b.Batch, b.Data)
	return w.it.Next() && b.TypeOf(w.it.Record()).String() == "LEADER_CHANGE"
}

func (w *counter) walk(b *metalog.Batch) {
	w.it.Start(&b.Batch, b.Data)
	n := int64(0)
	for w.it.Next() {
		n++
		rec := w.it.Record()
		if t, p := b.TypeOf(rec), &w.part; t != w.last || p.First == "" { // most records have the type of the one before
			w.last, p.Last = t, t.String()
			p.First = cmp.Or(p.First, p.Last)
			if w.count = w.counts[p.Last]; w.count == nil {
				w.count = new(int64)
				w.counts[p.Last] = w.count
			}
		}
		*w.count++
		if w.opts.Decode && (b.Control() || !metadata.Plain(rec.Value)) {
			w.decode(b, rec)
		}
	}
	w.part.Records += n
	err := w.it.Err()
	if err == nil && n != int64(b.LastOffsetDelta)+1 && !b.File.OfTopic {
		err = fmt.Errorf("the batch covers offsets %d to %d, but its record count is %d", b.BaseOffset, b.LastOffset(), n)
	}
	if err != nil {
		w.part.Damage = append(w.part.Damage, b.Undecodable(b.BaseOffset+n, max(b.LastOffset(), b.BaseOffset+n), err))
	}
}

// Deliver adds what was found in the chunk to the summary.
func (w *counter) Deliver() (bool, error) {
	s, p := w.sum, &w.part
	if p.Batches > 0 {
		if s.FirstOffset < 0 {
			s.FirstOffset, s.FirstTime, s.First = p.FirstOffset, p.FirstTime, p.First
		}
		s.NextOffset, s.Last = p.NextOffset, p.Last
		s.FirstTime, s.LastTime = min(s.FirstTime, p.FirstTime), max(s.LastTime, p.LastTime)
		s.Batches += p.Batches
		s.Records += p.Records
	}
	for _, e := range p.Epochs {
		if n := len(s.Epochs); n == 0 || s.Epochs[n-1].Epoch != e.Epoch {
			s.Epochs = append(s.Epochs, e)
		} else if e.Elected {
			s.Epochs[n-1].Elected = true
		}
	}
	for _, d := range p.Damage {
		if d.Tail {
			s.Tail = d
		} else if s.DamageCount++; len(s.Damage) < MaxDamage {
			s.Damage = append(s.Damage, d)
		}
	}
	s.Unknown = cmp.Or(s.Unknown, p.Unknown)
	s.UnknownCount += p.UnknownCount
	return true, nil
}
