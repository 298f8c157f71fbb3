package listing

import (
	"errors"
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// counter is a [metalog.Worker] that summarizes the chunks of one file. It reuses its buffers,
// so that it does not allocate memory for each record.
type counter struct {
	// total is shared by all counters. Only Deliver modifies it, which metalog.Work calls for
	// one chunk at a time, in file order.
	total *Summary
	// chunk summarizes the current chunk. Its Types are not filled in.
	chunk Summary

	decodesRecords bool
	checkBatch     func(batch *metalog.Batch) *metalog.Damage // may be nil

	records record.Iterator
	decoder metadata.Decoder

	// countByType covers all chunks of this counter. Most records have the same type as their
	// predecessor, so currentCount caches the entry for currentType.
	countByType  map[string]*int64
	currentType  metalog.RecordType
	currentCount *int64
}

func newCounter(total *Summary, opts Options) *counter {
	c := &counter{total: total, decodesRecords: opts.Decode, countByType: map[string]*int64{}}
	if opts.NewCheck != nil {
		c.checkBatch = opts.NewCheck()
	}
	return c
}

// Work summarizes a chunk.
func (c *counter) Work(chunk *metalog.Chunk) error {
	c.chunk = Summary{
		FirstOffset: unset,
		FirstTime:   math.MaxInt64, // any batch lowers it
		LastTime:    unset,
		Epochs:      c.chunk.Epochs[:0],
		Damage:      c.chunk.Damage[:0],
	}
	return chunk.Entries(func(entry *metalog.Entry) bool {
		c.addEntry(entry)
		return true
	})
}

// addEntry adds a batch or a corrupt region to the summary of the chunk.
func (c *counter) addEntry(entry *metalog.Entry) {
	if entry.Damage != nil {
		c.addDamage(entry.Damage)
	}

	// The header of a batch with a wrong checksum cannot be trusted.
	batch := &entry.Batch
	hasBadChecksum := entry.Damage != nil && entry.Damage.Kind == metalog.BadCRC
	if batch.Data == nil || hasBadChecksum {
		return
	}

	c.addHeader(batch)
	if c.checkBatch != nil {
		if damage := c.checkBatch(batch); damage != nil {
			c.addDamage(damage)
		}
	}
	c.addRecords(batch)
}

func (c *counter) addDamage(damage *metalog.Damage) {
	c.chunk.Damage = append(c.chunk.Damage, damage)
}

// addHeader adds the offsets, timestamp and leader epoch of a batch.
func (c *counter) addHeader(batch *metalog.Batch) {
	chunk := &c.chunk
	chunk.Batches++
	if chunk.FirstOffset < 0 {
		chunk.FirstOffset = batch.BaseOffset
	}
	chunk.NextOffset = batch.NextOffset()
	chunk.FirstTime = min(chunk.FirstTime, batch.MaxTimestamp)
	chunk.LastTime = max(chunk.LastTime, batch.MaxTimestamp)

	chunk.Epochs = appendEpoch(chunk.Epochs, Epoch{
		EpochStart: metalog.EpochStart{Epoch: batch.LeaderEpoch, Offset: batch.BaseOffset},
		Elected:    batch.Control() && c.startsWithLeaderChange(batch),
	})
}

// appendEpoch appends next to epochs, or merges it into the last element if that has the same number.
func appendEpoch(epochs []Epoch, next Epoch) []Epoch {
	last := len(epochs) - 1
	if last < 0 || epochs[last].Epoch != next.Epoch {
		return append(epochs, next)
	}
	if next.Elected {
		epochs[last].Elected = true
	}
	return epochs
}

func (c *counter) startsWithLeaderChange(batch *metalog.Batch) bool {
	c.records.Start(&batch.Batch, batch.Data)
	return c.records.Next() && batch.TypeOf(c.records.Record()).String() == "LEADER_CHANGE"
}

// addRecords counts the records of a batch, and decodes them if that was requested.
func (c *counter) addRecords(batch *metalog.Batch) {
	var count int64
	c.records.Start(&batch.Batch, batch.Data)
	for c.records.Next() {
		count++
		rec := c.records.Record()

		isFirstInChunk := c.chunk.FirstType == ""
		if recordType := batch.TypeOf(rec); recordType != c.currentType || isFirstInChunk {
			c.switchType(recordType)
		}
		*c.currentCount++

		if c.decodesRecords && needsDecoding(batch, rec) {
			c.decodeRecord(batch, rec)
		}
	}
	c.chunk.Records += count

	err := c.records.Err()
	if err == nil {
		err = checkRecordCount(batch, count)
	}
	if err != nil {
		firstUnread := batch.BaseOffset + count
		c.addDamage(batch.Undecodable(firstUnread, max(batch.LastOffset(), firstUnread), err))
	}
}

// needsDecoding reports whether only decoding can tell if a record is valid. For most
// metadata records, the much faster [metadata.IsCertainlyValid] is enough.
func needsDecoding(batch *metalog.Batch, rec *record.Record) bool {
	return batch.Control() || !metadata.IsCertainlyValid(rec.Value)
}

// checkRecordCount returns an error if a batch of the metadata log does not have one record
// for each of its offsets. The batches of a topic are exempt, because compaction leaves gaps.
func checkRecordCount(batch *metalog.Batch, count int64) error {
	offsetCount := int64(batch.LastOffsetDelta) + 1
	if count == offsetCount || batch.File.IsTopic {
		return nil
	}
	return fmt.Errorf("the batch covers offsets %d to %d, but its record count is %d",
		batch.BaseOffset, batch.LastOffset(), count)
}

// switchType makes recordType the type whose records are being counted.
func (c *counter) switchType(recordType metalog.RecordType) {
	name := recordType.String()
	if c.chunk.FirstType == "" {
		c.chunk.FirstType = name
	}
	c.chunk.LastType = name

	if c.countByType[name] == nil {
		c.countByType[name] = new(int64)
	}
	c.currentType = recordType
	c.currentCount = c.countByType[name]
}

// decodeRecord decodes a record. It reports a corrupt record as damage, and counts a record
// that a later Kafka version may have written as unknown.
func (c *counter) decodeRecord(batch *metalog.Batch, rec *record.Record) {
	var decoded metalog.Record
	corruption := decoded.Decode(&c.decoder, batch, rec)
	if name := userChosenName(decoded.Record); !utf8.ValidString(name) {
		corruption = fmt.Errorf("the name %q in a %s %w", name, batch.TypeOf(rec), ErrInvalidUTF8)
	}

	offset := batch.Offset(rec)
	if corruption != nil {
		c.addDamage(batch.Undecodable(offset, offset, corruption))
		return
	}
	if err := checkSupported(&decoded); err != nil {
		c.chunk.UnknownCount++
		if c.chunk.Unknown == nil {
			c.chunk.Unknown = batch.Undecodable(offset, offset, err)
		}
	}
}

// checkSupported returns an error if kraftctl does not know the type or version of a record.
func checkSupported(decoded *metalog.Record) error {
	if control, ok := decoded.Control.(*metadata.UnknownControl); ok {
		return fmt.Errorf("control record of unknown type %d", control.Number)
	}
	if unknown, ok := decoded.Record.(*metadata.Unknown); ok {
		return errors.New(unknown.String())
	}
	return nil
}

// userChosenName returns the name of the topic, user or other object that a record refers to,
// or "" if the record has no such name.
func userChosenName(rec metadata.Record) string {
	switch rec := rec.(type) {
	case *metadata.TopicRecord:
		return rec.Name
	case *metadata.ConfigRecord:
		return rec.ResourceName
	case *metadata.FeatureLevelRecord:
		return rec.Name
	case *metadata.UserScramCredentialRecord:
		return rec.Name
	case *metadata.RemoveUserScramCredentialRecord:
		return rec.Name
	case *metadata.AccessControlEntryRecord:
		return rec.ResourceName
	default:
		return ""
	}
}

// Deliver merges the summary of the current chunk into the total. It always asks for more chunks.
func (c *counter) Deliver() (bool, error) {
	mergeBatches(c.total, &c.chunk)
	mergeProblems(c.total, &c.chunk)
	return true, nil
}

// mergeBatches adds the offsets, times, counts and epochs of the next chunk to total.
func mergeBatches(total, chunk *Summary) {
	if chunk.Batches > 0 {
		if total.FirstOffset < 0 {
			total.FirstOffset = chunk.FirstOffset
			total.FirstTime = chunk.FirstTime
			total.FirstType = chunk.FirstType
		}
		total.NextOffset = chunk.NextOffset
		total.LastType = chunk.LastType
		total.FirstTime = min(total.FirstTime, chunk.FirstTime)
		total.LastTime = max(total.LastTime, chunk.LastTime)
		total.Batches += chunk.Batches
		total.Records += chunk.Records
	}
	for _, epoch := range chunk.Epochs {
		total.Epochs = appendEpoch(total.Epochs, epoch)
	}
}

// mergeProblems adds the corrupt regions and unknown records of the next chunk to total.
func mergeProblems(total, chunk *Summary) {
	for _, damage := range chunk.Damage {
		// An incomplete last batch is normal while the node is writing, so it is not corruption.
		if damage.Tail {
			total.Tail = damage
			continue
		}
		total.DamageCount++
		if len(total.Damage) < MaxDamage {
			total.Damage = append(total.Damage, damage)
		}
	}

	if total.Unknown == nil {
		total.Unknown = chunk.Unknown
	}
	total.UnknownCount += chunk.UnknownCount
}
