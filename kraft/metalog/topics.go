package metalog

// Most records identify a topic only by its ID. This file reads the records that have the names.

import (
	"iter"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TopicsSince iterates over the topics of a snapshot, and then over those that were created between the
// snapshot and the offset end. It includes the topics that were deleted in that period.
//
// The error is a [*Damage], after which the iteration continues, or an I/O error. A topic and its name
// are valid only until the next one is yielded.
func (l *Log) TopicsSince(snapshot Name, end int64) iter.Seq2[*metadata.TopicRecord, error] {
	return func(yield func(*metadata.TopicRecord, error) bool) {
		for topic, err := range l.snapshotTopics(snapshot) {
			if !yield(topic, err) {
				return
			}
		}
		l.createdTopics(snapshot.Offset, end)(yield)
	}
}

// collectTopicNames adds to names at least the topics that l shows to exist before offset.
func (l *Log) collectTopicNames(names map[metadata.UUID]string, offset int64) error {
	for _, snapshot := range l.Snapshots {
		if err := addTopicNames(names, l.snapshotTopics(snapshot)); err != nil {
			return err
		}
		if snapshot.Offset >= offset {
			break // a later snapshot adds only newer topics
		}
	}
	return addTopicNames(names, l.createdTopics(min(l.FirstOffset(), offset), offset))
}

// addTopicNames adds topics to names. It skips damage, which a replay reports.
func addTopicNames(names map[metadata.UUID]string, topics iter.Seq2[*metadata.TopicRecord, error]) error {
	for topic, err := range topics {
		switch {
		case err == nil:
			names[topic.TopicId] = strings.Clone(topic.Name) // the decoded string aliases the read buffer
		case !isDamage(err):
			return err
		}
	}
	return nil
}

// snapshotTopics iterates over the topics of a snapshot.
func (l *Log) snapshotTopics(snapshot Name) iter.Seq2[*metadata.TopicRecord, error] {
	return onlyTopics(func(yield func(*Record, error) bool) {
		f, err := l.Open(snapshot)
		if err != nil {
			yield(&Record{}, err)
			return
		}
		defer f.Close()

		decoder := newRecordDecoder(yield)
		decoder.skip = metadata.SkipAllExcept((*metadata.TopicRecord)(nil))
		decoder.yieldFile(f, 0)
	})
}

// createdTopics iterates over the topics that were created from the offset start until before end.
func (l *Log) createdTopics(start, end int64) iter.Seq2[*metadata.TopicRecord, error] {
	span := Span{From: start, To: end, Known: true, Skip: metadata.SkipAllExcept((*metadata.TopicRecord)(nil))}
	return onlyTopics(l.Records(span, SkipNoOps()))
}

// onlyTopics iterates over the topics and the errors in records.
func onlyTopics(records iter.Seq2[*Record, error]) iter.Seq2[*metadata.TopicRecord, error] {
	return func(yield func(*metadata.TopicRecord, error) bool) {
		for r, err := range records {
			topic, isTopic := r.Record.(*metadata.TopicRecord)
			if (isTopic || err != nil) && !yield(topic, err) {
				return
			}
		}
	}
}
