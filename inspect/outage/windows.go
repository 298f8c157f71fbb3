package outage

// This file determines how long Kafka can have taken to notice a fault.

import (
	"cmp"
	"math"
	"time"
)

// Timeouts are the settings that limit a stall. A value of 0 stands for Kafka's default.
type Timeouts struct {
	Session time.Duration // broker.session.timeout.ms
	Lag     time.Duration // replica.lag.time.max.ms
}

// OrDefaults returns t with Kafka's defaults in place of the missing values.
func (t Timeouts) OrDefaults() Timeouts {
	return Timeouts{Session: cmp.Or(t.Session, 9*time.Second), Lag: cmp.Or(t.Lag, 30*time.Second)}
}

// A window is the time before a record in which the fault that the record shows can have begun. All
// times are in milliseconds.
type window struct {
	length int64

	activeSince int64 // the time of the active controller's first record
	earliest    int64 // the start of the windows that reach activeSince
}

// newWindows returns the windows before a fencing, and before a removal from an ISR. The controller checks
// the sessions periodically, and a leader checks its followers twice in each replica.lag.time.max.ms.
func newWindows(timeouts Timeouts) (session, lag window) {
	timeouts = timeouts.OrDefaults()
	session = window{length: timeouts.Session.Milliseconds() * 5 / 4, activeSince: math.MinInt64}
	lag = window{length: timeouts.Lag.Milliseconds() * 3 / 2, activeSince: math.MinInt64}
	return session, lag
}

// start returns the start of the window that ends at a time of the active controller.
func (w *window) start(end int64) int64 {
	start := end - w.length
	if start > w.activeSince {
		return start
	}
	return min(start, w.earliest)
}

// changeController notes the last record of one controller, and the first of the next. Nothing is recorded
// in between, and the new controller starts all sessions anew, so a fault can be as old as the previous
// controller could have left it unnoticed.
func (w *window) changeController(last, first int64) {
	w.earliest = w.start(last)
	w.activeSince = first
}
