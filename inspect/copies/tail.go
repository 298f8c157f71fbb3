package copies

import (
	"errors"
	"math"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Tail describes the records that are still readable after the valid (undamaged) part of
// a node's copy of the metadata log. It proves that a node that starts from the valid part
// has lost records, but other copies may still have them.
type Tail struct {
	From    int64 // offset of the first readable record
	Until   int64 // offset after the last readable record
	Records int   // number of readable metadata records

	epochEnds map[int32]int64 // offset after the last readable record of each epoch
	created   topicOffsets    // the records that create a topic
	affected  topicOffsets    // all records that affect a topic
}

// topicOffsets maps the name of a topic to the offset of its last record of some kind.
type topicOffsets map[string]int64

// namesFrom returns the sorted names of the topics that have a record at or after offset.
func (t topicOffsets) namesFrom(offset int64) []string {
	return sliceutil.Filter(sliceutil.SortedKeys(t), func(name string) bool { return t[name] >= offset })
}

// firstLostOffset returns the offset from which none of the copies has the records of the
// tail in its valid part. It is at least t.Until if no record is lost.
func (t *Tail) firstLostOffset(copies []*Copy) int64 {
	offset := t.From
	for _, c := range sliceutil.Filter(copies, (*Copy).isUsable) {
		// A snapshot has every record before its end that was committed.
		offset = max(offset, c.snapshotEnd())

		// Two logs are identical up to the shorter version of an epoch that both have (KIP-595).
		for _, end := range c.epochEnds() {
			if tailEnd, isShared := t.epochEnds[end.Epoch]; isShared {
				offset = max(offset, min(end.Offset, tailEnd))
			}
		}
	}
	return offset
}

// readTail returns the tail of the copy, or nil if no record after the valid part is
// readable. It reads the log a second time, but only if the log is damaged.
func (c *Copy) readTail() (*Tail, error) {
	if c.Prefix.Cut == 0 {
		return nil, nil // every byte of the segments belongs to the valid part
	}

	names, err := c.readTopicNames()
	if err != nil {
		return nil, err
	}

	tail := &Tail{From: math.MaxInt64, epochEnds: map[int32]int64{}, created: topicOffsets{}, affected: topicOffsets{}}
	reader := tailReader{source: c, topicNames: names, tail: tail}
	segments := c.Log.Segments
	for i, segment := range segments {
		endsBeforeTail := i+1 < len(segments) && segments[i+1].Offset <= c.End
		if endsBeforeTail {
			continue
		}
		if err := reader.readSegment(segment); err != nil {
			return nil, err
		}
	}
	if tail.Until <= c.End {
		return nil, nil
	}
	return tail, nil
}

// readTopicNames returns the names of the topics in the valid part, by topic ID.
func (c *Copy) readTopicNames() (map[metadata.UUID]string, error) {
	// Partition records contain no names, so they need not be decoded.
	selection := metalog.Until(c.End)
	selection.Skip = func(value []byte) bool {
		_, _, isPartition := metadata.PartitionOf(value)
		return isPartition
	}

	names := map[metadata.UUID]string{}
	for r, err := range c.Log.Records(selection, metalog.SkipNoOps()) {
		if isDamageOrUnknown(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if topic, ok := r.Record.(*metadata.TopicRecord); ok {
			names[topic.TopicId] = strings.Clone(topic.Name) // the name points into a reused buffer
		}
	}
	return names, nil
}

// A tailReader accumulates a [Tail] over several segments.
type tailReader struct {
	source     *Copy
	topicNames map[metadata.UUID]string
	tail       *Tail
}

// readSegment adds the readable records of a segment that follow the valid part.
func (t *tailReader) readSegment(segment metalog.Name) (err error) {
	c := t.source
	file, err := c.Log.Open(segment)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	// No checksum covers offsets. Every record takes at least one byte, though, so the size
	// of the tail limits the plausible offsets.
	offsetLimit := c.End + c.Prefix.Cut
	for r, readErr := range file.Records(0) {
		if isDamageOrUnknown(readErr) {
			continue
		}
		if readErr != nil {
			return readErr
		}

		hasContent := r.Record != nil || r.Control != nil
		isInTail := r.Offset >= c.End && r.Offset < offsetLimit
		if !hasContent || !isInTail {
			continue
		}

		t.tail.From = min(t.tail.From, r.Offset)
		t.tail.Until = max(t.tail.Until, r.Offset+1)
		t.tail.epochEnds[r.Epoch] = r.Offset + 1
		if r.Record != nil {
			t.addRecord(r.Offset, r.Record)
		}
	}
	return nil
}

// addRecord counts a metadata record and notes the topic that it affects.
func (t *tailReader) addRecord(offset int64, record metadata.Record) {
	t.tail.Records++

	var name string
	switch r := record.(type) {
	case *metadata.TopicRecord:
		name = strings.Clone(r.Name)
		t.topicNames[r.TopicId] = name
		t.tail.created[name] = offset
	case *metadata.PartitionRecord:
		name = t.topicNames[r.TopicId]
	case *metadata.PartitionChangeRecord:
		name = t.topicNames[r.TopicId]
	case *metadata.RemoveTopicRecord:
		name = t.topicNames[r.TopicId]
	}
	if name != "" {
		t.tail.affected[name] = offset
	}
}
