package metalog

// This file finds the places where the timestamps of a log decrease. A record has the wall clock time of
// its leader, which can be set back, or differ from that of the previous leader.

import (
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// MinClockCorrection is the smallest decrease of the timestamps that counts as a [ClockCorrection]. Even
// synchronized clocks differ slightly.
const MinClockCorrection = time.Second

// A ClockCorrection is a record that is older than its predecessor. The log does not show which of the
// two times is right.
type ClockCorrection struct {
	Offset   int64
	From, To int64 // the timestamps of the predecessor and the record, in Unix milliseconds
}

// A ClockWatcher finds the corrections in a sequence of records. The zero value is ready to use.
type ClockWatcher struct {
	Corrections []ClockCorrection // in log order

	lastOffset, lastTime int64
}

// Observe adds the next record. It ignores a record without a time, and a record that is out of log
// order, as those of a transaction can be.
func (w *ClockWatcher) Observe(offset, timestamp int64) {
	if timestamp <= 0 || offset < w.lastOffset {
		return
	}
	if w.lastTime-timestamp >= MinClockCorrection.Milliseconds() {
		w.Corrections = append(w.Corrections, ClockCorrection{Offset: offset, From: w.lastTime, To: timestamp})
	}
	w.lastOffset = offset
	w.lastTime = timestamp
}

// DescribeClockCorrections returns one note for all corrections, or "" if there are none.
func DescribeClockCorrections(corrections []ClockCorrection) string {
	if len(corrections) == 0 {
		return ""
	}

	first := corrections[0]
	note := fmt.Sprintf("the time goes back from %s to %s at offset %d",
		text.FormatTime(first.From), text.FormatTime(first.To), first.Offset)
	if others := len(corrections) - 1; others > 0 {
		note += " and at " + text.Count(others, "later offset")
	}
	return note + ", because a controller's clock was wrong; the output is in offset order"
}
