package outage

import (
	"cmp"
	"slices"
	"time"
)

// A Report has the outages of the selected kinds, and their totals.
type Report struct {
	// UpTo is the recorded and the possible time in which any partition could not be written with acks=all.
	UpTo, Recorded time.Duration
	Topics         []TopicTotal // longest first, up to the limit of [Tracker.Report]

	// These count all outages and incidents, including those that exceed the limits of the lists.
	OutageCount, IncidentCount int
	TopicCount                 int // of the affected topics

	Gaps       int // in the quorum
	Leaderless time.Duration

	outages   map[Kind][]*Outage // longest first
	incidents []*Incident        // longest first
}

// Outages returns the longest outages, up to limit of each kind, longest first.
func (r *Report) Outages(limit int) []*Outage {
	var outages []*Outage
	for _, list := range r.outages {
		outages = append(outages, list[:min(len(list), limit)]...)
	}
	slices.SortFunc(outages, (*Outage).compare)
	return outages
}

// LongestGap returns the longest outage of the quorum. r.Gaps must not be 0.
func (r *Report) LongestGap() *Outage { return r.outages[QuorumLeaderless][0] }

// Incidents returns up to limit of the longest incidents, in the order of the log.
func (r *Report) Incidents(limit int) []*Incident {
	incidents := slices.Clone(r.incidents[:min(len(r.incidents), limit)])
	slices.SortFunc(incidents, func(a, b *Incident) int { return cmp.Compare(a.number, b.number) })
	return incidents
}
