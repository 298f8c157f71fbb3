// Package history reports how one object in the cluster metadata changed over time. The
// object can be a topic, partition, broker, configuration, user, voter or anything else
// that has a path in the tree of an [image.Image].
//
// [ExpandPath] expands what a user types into such a path. [Replay] replays the metadata
// log and compares the subtree at the path before and after each record that can affect it.
// [Between] compares two states instead, and [Writer] prints the results of both.
// [ReadLifetimes] finds when each topic was created and deleted.
package history

import (
	"errors"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Change describes a record that changed something at or below the watched path. Its JSON form
// is stable, and is documented in docs/json/README.md.
type Change struct {
	// Offset is the offset of the record.
	Offset int64 `json:"offset"`
	// Committed is the offset at which the record took effect. It is greater than Offset for a
	// record in a metadata transaction.
	Committed int64 `json:"committedOffset"`
	// Epoch is the leader epoch of the record.
	Epoch     int32           `json:"epoch"`
	Timestamp image.Timestamp `json:"time,omitzero"`
	// Controller is the ID of the leader that wrote the record, or -1 if it is unknown.
	Controller int32 `json:"controllerId"`
	// Record is the type of the record as kafka-dump-log names it.
	Record string `json:"recordType"`
	// Initial is true if Paths is the content of the oldest snapshot.
	Initial bool `json:"initial,omitempty"`
	// PreviousUnknown is true if no snapshot precedes the record, and earlier records have not shown all
	// previous values. See [tree.FieldChange.IsOldUnknown].
	PreviousUnknown bool `json:"previousUnknown,omitempty"`
	// Paths lists what changed at or below the watched path.
	Paths []tree.Change `json:"changes"`

	// deletedTopic is set if the record deletes a topic.
	deletedTopic *image.Topic
}

// unknownController is the value of [Change.Controller] if the leader is not known.
const unknownController = -1

// Replay replays a range of a log and calls onChange for each change at or below path. For
// a topic or broker, that includes the changes to its configuration. Replay skips corrupt regions
// after passing them to onDamage. It returns what it did not understand, and the first I/O
// error or the first error that onChange returns.
func Replay(
	log *metalog.Log, path string, within metalog.Range,
	onDamage func(*metalog.Damage), onChange func(*Change) error,
) (metalog.Extensions, error) {
	const skipsRecords = true
	return replay(log, path, within, skipsRecords, onDamage, onChange)
}

// replay implements [Replay]. Tests pass false for skipsRecords to compare the results.
func replay(
	log *metalog.Log, path string, within metalog.Range, skipsRecords bool,
	onDamage func(*metalog.Damage), onChange func(*Change) error,
) (metalog.Extensions, error) {
	span, err := within.Span(log)
	if err != nil {
		return nil, err
	}
	records, rest, err := log.SplitEarly(span)
	if err != nil {
		return nil, err
	}

	r := replayer{log: log, path: path, skipsRecords: skipsRecords, onDamage: onDamage, onChange: onChange}
	if err := r.replay(records, &rest); err != nil {
		return nil, err
	}
	return r.extensions, nil
}

// A replayer passes each [metalog.Stretch] of a log to a new watcher.
type replayer struct {
	log          *metalog.Log
	path         string
	skipsRecords bool
	onDamage     func(*metalog.Damage)
	onChange     func(*Change) error

	handover   early.Handover
	extensions metalog.Extensions
}

// replay replays the early records and then rest. Either may be nil.
func (r *replayer) replay(records *metalog.EarlyRecords, rest *metalog.Span) error {
	if records != nil {
		if err := r.replaySpan(records.Span, records); err != nil {
			return err
		}
	}
	if rest == nil {
		return nil
	}
	return r.replaySpan(*rest, nil)
}

// replaySpan replays all stretches of span. records is nil unless span is early.
func (r *replayer) replaySpan(span metalog.Span, records *metalog.EarlyRecords) error {
	w := newWatcher(r.path, records, r.onChange)
	if records != nil {
		// The names of earlier stretches prove nothing, because hidden records can have reused them.
		var err error
		if w.provenName, err = proveName(r.log, records, r.path); err != nil {
			return err
		}
		r.handover.PassNames(records)
	} else if r.skipsRecords {
		span.Skip = w.canSkip
	}

	var stretch metalog.Stretch
	for step, err := range stretch.Replay(r.log.Records, span) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			r.onDamage(damage)
			continue
		}
		if err != nil {
			return err
		}
		r.handover.PassLeader(w.builder, step.Record)
		if err := w.apply(step); err != nil {
			return err
		}
	}

	// The snapshot has not been reported yet if no record follows it.
	if err := w.reportSnapshot(); err != nil {
		return err
	}
	r.extensions.Include(w.builder.Image().Extensions)
	r.handover.Collect(w.builder.Image(), records)
	if !stretch.IsInterrupted {
		return nil
	}

	next, rest, err := r.log.SplitAfterLoss(stretch.NextOffset, span.To)
	if err != nil {
		return err
	}
	return r.replay(next, rest)
}
