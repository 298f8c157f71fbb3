package timeline

// This file finds the causes of the outages that began before the selected range. It replays earlier
// records with a tracker of their own, and only if such an outage exists.

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A lookBack provides the account of the records that precede the selected range.
type lookBack struct {
	timeline *Timeline // of the selected range

	end    int64   // the first selected offset
	starts []int64 // the offsets at which further attempts begin, latest first

	from int64 // the records from this offset to end have been searched
}

// inheritCauses gives the outages that are open at the first selected offset the causes that earlier
// records show. Their starts remain at the start of the range.
func (t *Timeline) inheritCauses(first int64) {
	isNothingOpen := t.outages.IsExplainedBy(outage.NewTracker(outage.Options{}))
	if isNothingOpen || t.opts.isLookBack {
		return
	}

	// The first attempt needs no file that the selected range does not need.
	l := &lookBack{timeline: t, end: first, starts: []int64{t.replayStart}, from: first}
	if t.opts.SearchesOlderFiles {
		l.starts = append(l.starts, recentStart(first))
	}
	account := l.search()
	if account == nil || !t.outages.IsExplainedBy(account) {
		t.unexplained = l
	}
	if account != nil {
		t.outages.Inherit(account)
	}
}

// search returns the first account that explains all open outages, or else the one that reaches back
// furthest, or nil.
func (l *lookBack) search() (account *outage.Tracker) {
	for len(l.starts) > 0 && (account == nil || !l.timeline.outages.IsExplainedBy(account)) {
		from := l.starts[0]
		l.starts = l.starts[1:]
		if from >= l.from || !l.hasOlderRecords() {
			continue
		}

		// Problems outside the range are not reported. The cause then remains unknown.
		if earlier, err := l.read(from); err == nil {
			account = earlier
			l.from = from
		}
	}
	return account
}

// hasOlderRecords reports whether any copy has records that have not been searched.
func (l *lookBack) hasOlderRecords() bool {
	return slices.ContainsFunc(l.timeline.logs, func(log *metalog.Log) bool { return log.FirstOffset() < l.from })
}

// read returns the account of the records from an offset to l.end, with the last outages still open.
func (l *lookBack) read(from int64) (*outage.Tracker, error) {
	// The selection is omitted, because it learns from the records in their order.
	t := l.timeline
	earlier := &Timeline{logs: t.logs, settings: &brokerSettings{values: t.settings.values}, opts: Options{
		Range:       metalog.Whole(),
		Fold:        t.opts.Fold,
		Kinds:       []Kind{PartitionOffline, UnderMinISR, BrokerFenced, DirectoryFailed},
		isLookBack:  true,
		limitsEarly: true,
	}}
	earlier.opts.From = from
	earlier.opts.To = l.end - 1
	for _, p := range t.wholeParts {
		if p.from < l.end {
			p.to = min(p.to, l.end)
			earlier.parts = append(earlier.parts, p)
		}
	}
	if len(earlier.parts) == 0 {
		return nil, metalog.ErrTooEarly
	}
	if err := earlier.findSpans(); err != nil {
		return nil, err
	}

	earlier.resetOutages()
	_, err := earlier.readParts(mainHistory, func(*Event) bool { return true })
	return earlier.outages, err
}

// lookBackNote returns the note that records which were not searched may have the cause of an outage, or "".
func (t *Timeline) lookBackNote() string {
	l := t.unexplained
	if l == nil {
		return ""
	}
	if !l.hasOlderRecords() && !slices.ContainsFunc(t.logs, (*metalog.Log).MayHaveMoreOnDisk) {
		return ""
	}
	return fmt.Sprintf("the records before offset %d were not searched for the causes of outages that began earlier; "+
		"to search them, pass an earlier --from to 'kraftctl inspect timeline'", l.from)
}
