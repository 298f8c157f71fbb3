package collect

import "time"

// queryStatus sets Status and ClockOffsetMillis.
func (r *route) queryStatus(connector Connector, now func() time.Time) {
	before := now()
	r.Status = describeQuorum(connector, r.options)
	if r.Status.Known() && r.Status.Value.Now > 0 {
		r.ClockOffsetMillis = clockOffset(before, time.UnixMilli(r.Status.Value.Now), now()).Milliseconds()
	}
}

// clockOffset returns the smallest offset that explains the time that a server has reported
// between two readings of the local clock. A slow response therefore never looks like skew.
func clockOffset(before, reported, after time.Time) time.Duration {
	switch {
	case reported.Before(before):
		return reported.Sub(before)
	case reported.After(after):
		return reported.Sub(after)
	default:
		return 0
	}
}
