package copies

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Tail describes the records that are still readable after the valid (undamaged) part of
// a node's copy of the metadata log. It proves that a node that starts from the valid part
// has lost records.
type Tail struct {
	Until   int64    // offset after the last readable record
	Records int      // number of readable metadata records
	Created []string // topics that the records create, in log order
	Topics  []string // topics that the records affect, sorted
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

	reader := tailReader{source: c, topicNames: names, affected: map[string]bool{}}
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
	if reader.tail.Until <= c.End {
		return nil, nil
	}

	tail := reader.tail
	tail.Topics = sliceutil.SortedKeys(reader.affected)
	return &tail, nil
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
	for r, err := range c.Log.Records(selection) {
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
	affected   map[string]bool // set of names for Tail.Topics
	tail       Tail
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

		t.tail.Until = max(t.tail.Until, r.Offset+1)
		if r.Record != nil {
			t.addRecord(r.Record)
		}
	}
	return nil
}

// addRecord counts a metadata record and notes the topic that it affects.
func (t *tailReader) addRecord(record metadata.Record) {
	t.tail.Records++

	var name string
	switch r := record.(type) {
	case *metadata.TopicRecord:
		name = strings.Clone(r.Name)
		t.topicNames[r.TopicId] = name
		t.tail.Created = append(t.tail.Created, name)
	case *metadata.PartitionRecord:
		name = t.topicNames[r.TopicId]
	case *metadata.PartitionChangeRecord:
		name = t.topicNames[r.TopicId]
	case *metadata.RemoveTopicRecord:
		name = t.topicNames[r.TopicId]
	}
	if name != "" {
		t.affected[name] = true
	}
}
