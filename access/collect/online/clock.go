package online

import "time"

// queryStatus sets r.Status to the state of the quorum. If the leader reports its time, it
// also sets r.ClockOffsetMillis.
func (r *Route) queryStatus(connector Connector, now func() time.Time) {
	before := now()
	r.Status = r.describeQuorum(connector)
	if !r.Status.Known() || r.Status.Value.Now <= 0 {
		return
	}

	after := now()
	reported := time.UnixMilli(r.Status.Value.Now)
	r.ClockOffsetMillis = clockOffset(before, reported, after).Milliseconds()
}

// clockOffset returns how far a server's clock is at least ahead of the local clock, or
// behind it if the result is negative. before and after are the local times around the
// request. A reported time between them yields 0, so a slow response never looks like skew.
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
