package timeline

import (
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A RecentBuilder is like an [image.Builder], but also collects what [ReadRecent] would return.
// A caller that loads a log anyway then does not have to load its snapshot a second time, which
// takes most of the time in a large cluster.
//
// The caller passes the records of the newest snapshot, followed by all later records.
type RecentBuilder struct {
	reader       *partReader
	transactions metalog.Transactions
	summary      *recentSummary

	// logEnd is the end of the log before the replay. It determines which events are recent.
	logEnd metalog.OffsetAndEpoch
}

// NewRecentBuilder returns a builder for the records of log. It returns nil without an error
// unless [ReadRecent] would also start from the newest snapshot. opts.OnTransition is ignored.
func NewRecentBuilder(log *metalog.Log, opts image.Options) (*RecentBuilder, error) {
	logEnd, err := log.End()
	if err != nil {
		return nil, err
	}
	timeline, err := Read([]*metalog.Log{log}, recentOptions(log, logEnd.Offset-1))
	if err != nil {
		return nil, err
	}
	wholeLog := &timeline.parts[0]
	start, err := log.Start(wholeLog.span)
	if err != nil {
		return nil, err
	}

	// A snapshot at offset 0 is small, and Kafka versions differ in how they load it.
	newest, _ := log.SnapshotBefore(metalog.End) // the offset is 0 if there is no snapshot
	startsFromNewest := newest.Offset > 0 && start.Snapshot == newest
	if !startsFromNewest || logEnd.Time < 0 {
		return nil, nil //nolint:nilnil // documented above
	}

	summary := newRecentSummary(&timeline.opts, logEnd.Time)
	reader := timeline.newPartReader(wholeLog, opts, func(e *Event) bool {
		summary.add(e)
		return true
	})
	return &RecentBuilder{reader: reader, summary: summary, logEnd: logEnd}, nil
}

// Consume is like [image.Builder.Consume].
func (b *RecentBuilder) Consume(r *metalog.Record, value []byte) bool {
	return b.reader.consume(r, value)
}

// Apply is like [image.Builder.Apply].
func (b *RecentBuilder) Apply(r *metalog.Record) { b.transactions.Take(r, b.reader.step) }

// Finish is like [image.Builder.Finish].
func (b *RecentBuilder) Finish() {
	b.reader.finish()
	b.reader.observer.builder.Finish()
}

// Image is like [image.Builder.Image].
func (b *RecentBuilder) Image() *image.Image { return b.reader.observer.state() }

// Recent returns the events of the last day. Call it after [RecentBuilder.Finish], and only if no
// record was corrupt or missing.
//
// It returns nil if the state ends earlier than the log did before the replay, for example because
// a transaction is unfinished. The events were then selected for the wrong period.
func (b *RecentBuilder) Recent() *Recent {
	end := b.Image().Provenance
	if end.Offset < b.logEnd.Offset-1 || end.Timestamp < b.logEnd.Time {
		return nil
	}
	return b.summary.result(end.Timestamp)
}
