package revival

import (
	"errors"
	"iter"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// InRunningBroker returns the values of deleted topics that a broker has kept since it started. log is the
// broker's own metadata log. epoch is its broker epoch, which is the offset at which it has registered.
// The result is empty if the log no longer reaches back to that start.
func InRunningBroker(log *metalog.Log, epoch int64) (Configs, error) {
	snapshot, _ := log.SnapshotBefore(epoch)
	if log.FirstOffset() > snapshot.Offset {
		return Configs{}, nil
	}

	// Most starts follow no deletion, so the snapshot need not be read.
	hasDeletion := false
	for r, err := range intactRecords(log, metalog.Span{From: snapshot.Offset, To: epoch, Known: true}) {
		if err != nil {
			return nil, err
		}
		_, isDeletion := r.Record.(*metadata.RemoveTopicRecord)
		hasDeletion = hasDeletion || isDeletion
	}
	if !hasDeletion {
		return Configs{}, nil
	}

	t := NewTracker()
	names := map[metadata.UUID]string{}
	for r, err := range intactRecords(log, metalog.Since(snapshot.Offset)) {
		if err != nil {
			return nil, err
		}
		t.Apply(r)
		switch record := r.Record.(type) {
		case *metadata.TopicRecord:
			names[record.TopicId] = strings.Clone(record.Name)
		case *metadata.RemoveTopicRecord:
			topic := names[record.TopicId]
			t.NoteDeletion(topic)
			if r.Offset > epoch {
				delete(t.revived, topic) // a running broker removes all configs of the topic
			}
		}
	}
	return t.Revived(), nil
}

// intactRecords iterates over the records of span, except for those of partitions. It skips damage,
// which other checks report, and which includes a batch that the broker is still writing.
func intactRecords(log *metalog.Log, span metalog.Span) iter.Seq2[*metalog.Record, error] {
	span.Skip = metadata.IsValidPartitionRecord
	return func(yield func(*metalog.Record, error) bool) {
		for r, err := range log.Records(span, metalog.SkipNoOps()) {
			if _, isDamage := errors.AsType[*metalog.Damage](err); !isDamage && !yield(r, err) {
				return
			}
		}
	}
}
