package timeline

// This file finds the causes of the outages that began before the selected range. It replays earlier
// records with a tracker of their own, and only if such an outage exists.

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A lookBack provides the account of the records that precede the selected range.
type lookBack struct {
	parts []part // of the main history, without spans
	logs  []*metalog.Log
	opts  *Options // of the selected range

	end    int64   // the first selected offset
	starts []int64 // the offsets at which further attempts begin, latest first

	from    int64          // the records from this offset to end have been searched
	account *outageTracker // what was unavailable before end; nil until an attempt has succeeded
}

// newLookBack returns the means to search the records before the offset end. It reads nothing yet.
func (t *Timeline) newLookBack(end int64) *lookBack {
	// The first attempt needs no file that the selected range does not need.
	starts := []int64{t.replayStart}
	if t.opts.SearchesOlderFiles {
		starts = append(starts, recentStart(end))
	}
	return &lookBack{parts: t.wholeParts, logs: t.logs, opts: &t.opts, end: end, starts: starts, from: end}
}

// search returns the first account that suffices, or else the one that reaches back furthest, or nil.
func (l *lookBack) search(suffices func(*outageTracker) bool) *outageTracker {
	for len(l.starts) > 0 && (l.account == nil || !suffices(l.account)) {
		from := l.starts[0]
		l.starts = l.starts[1:]
		if from >= l.from || !l.hasOlderRecords() {
			continue
		}

		// Problems outside the range are not reported. The cause then remains unknown.
		if account, err := l.read(from); err == nil {
			l.account = account
			l.from = from
		}
	}
	return l.account
}

// hasOlderRecords reports whether any copy has records that have not been searched.
func (l *lookBack) hasOlderRecords() bool {
	return slices.ContainsFunc(l.logs, func(log *metalog.Log) bool { return log.FirstOffset() < l.from })
}

// read returns the account of the records from an offset to l.end, with the last outages still open.
func (l *lookBack) read(from int64) (*outageTracker, error) {
	// The selection is omitted, because it learns from the records in their order.
	earlier := &Timeline{logs: l.logs, opts: Options{
		Range:          metalog.Whole(),
		Fold:           l.opts.Fold,
		Kinds:          []Kind{PartitionOffline, UnderMinISR, BrokerFenced, DirectoryFailed},
		Static:         l.opts.Static,
		SessionTimeout: l.opts.SessionTimeout,
		limitsEarly:    true,
	}}
	earlier.opts.From = from
	earlier.opts.To = l.end - 1
	for _, p := range l.parts {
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

	const keepsOutages = true
	earlier.outages = newOutageTracker(&earlier.opts, keepsOutages)
	_, err := earlier.readParts(mainHistory, func(*Event) bool { return true })
	return earlier.outages, err
}

// lastFault returns the latest trigger of a broker that has a cause and precedes the range, or nil.
func (l *lookBack) lastFault(broker int32) *trigger {
	account := l.search(func(account *outageTracker) bool { return account.lastFaults[broker] != nil })
	if account == nil {
		return nil
	}
	return account.lastFaults[broker]
}

// lookBackNote returns the note that records which were not searched may have the cause of an outage, or "".
func (t *Timeline) lookBackNote() string {
	if !t.outages.lacksEarlierCause {
		return ""
	}
	l := t.outages.earlier
	if !l.hasOlderRecords() && !slices.ContainsFunc(l.logs, (*metalog.Log).MayHaveMoreOnDisk) {
		return ""
	}
	return fmt.Sprintf("the records before offset %d were not searched for the causes of outages that began earlier; "+
		"to search them, pass an earlier --from to 'kraftctl inspect timeline'", l.from)
}
