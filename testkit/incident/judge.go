package incident

// This file compares the outages of a timeline with the producers' ledgers.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// The limits of the judge, in milliseconds.
const (
	minStall  = 5000 // shorter pauses of a producer need not be listed
	tolerance = 2000 // at each end of an outage

	// writePause is the longest time between two acknowledgments that counts as continuous success.
	writePause = 1200

	// shortestLongGap is the least time for which a power failure or a late crash stops the quorum.
	shortestLongGap = 15_000
)

// The targets, in percent.
const (
	minListedStalls = 90
	minCoveredTime  = 88
)

// A Score sums up the judgments of recordings. Its times are in milliseconds.
type Score struct {
	// These fields count the stalls of single partitions that are not invisible.
	Stalls, ListedStalls     int
	StalledTime, CoveredTime int64

	// These fields sum up the topics, each with the time in which any of its partitions stalled.
	Topics                           int
	RecordedTime, TrueTime, UpToTime int64

	Invisible     int // the stalls that the summary says it cannot show
	InvisibleTime int64
	SilentStops   int // the possible stalls in a rolling restart, for which Kafka wrote no controlled shutdown

	Missed     []string // the stalls that no outage overlaps, each with its cause
	Outside    []string // the topics whose true time is not between the bounds
	Inventions []string // the claims that the producers or the faults contradict
	Conflicts  []string // the differences between two readings of the same log
}

// Add includes other in s.
func (s *Score) Add(other Score) {
	s.Stalls += other.Stalls
	s.ListedStalls += other.ListedStalls
	s.StalledTime += other.StalledTime
	s.CoveredTime += other.CoveredTime
	s.Topics += other.Topics
	s.RecordedTime += other.RecordedTime
	s.TrueTime += other.TrueTime
	s.UpToTime += other.UpToTime
	s.Invisible += other.Invisible
	s.InvisibleTime += other.InvisibleTime
	s.SilentStops += other.SilentStops
	s.Missed = append(s.Missed, other.Missed...)
	s.Outside = append(s.Outside, other.Outside...)
	s.Inventions = append(s.Inventions, other.Inventions...)
	s.Conflicts = append(s.Conflicts, other.Conflicts...)
}

func (s *Score) String() string {
	return fmt.Sprintf("%d of %d topics within bounds (recorded %d s, true %d s, up to %d s), listed %d of %d stalls, "+
		"covered %d of %d s, invisible: %d stalls of %d s, silent stops: %d, inventions: %d, conflicts: %d",
		s.Topics-len(s.Outside), s.Topics, s.RecordedTime/1000, s.TrueTime/1000, s.UpToTime/1000,
		s.ListedStalls, s.Stalls, s.CoveredTime/1000, s.StalledTime/1000, s.Invisible, s.InvisibleTime/1000,
		s.SilentStops, len(s.Inventions), len(s.Conflicts))
}

// MissedTargets describes the percentages that s does not reach.
func (s *Score) MissedTargets() []string {
	var missed []string
	if s.ListedStalls*100 < s.Stalls*minListedStalls {
		missed = append(missed, fmt.Sprintf("less than %d%% of the stalls are listed", minListedStalls))
	}
	if s.CoveredTime*100 < s.StalledTime*minCoveredTime {
		missed = append(missed, fmt.Sprintf("less than %d%% of the stalled time is covered", minCoveredTime))
	}
	return missed
}

// A Runner runs 'kraftctl inspect timeline' with the given arguments, and returns its standard output.
type Runner func(args ...string) (string, error)

// Judge scores the timeline of r. It writes its files into the empty directory scratch.
func Judge(r *Recording, scratch string, run Runner) (Score, error) {
	whole, pruned, err := prepareCopies(r, scratch, run)
	if err != nil {
		return Score{}, err
	}
	listed, err := whole.read()
	if err != nil {
		return Score{}, err
	}
	listedIfPruned, err := pruned.read()
	if err != nil {
		return Score{}, err
	}

	score := judgeBounds(r, listed)
	for i := range r.Partitions {
		p := &r.Partitions[i]
		score.Add(judgeRestarts(r, p, listed))
		score.Inventions = append(score.Inventions, findInventions(r, p, listed.of(p))...)
		for _, invention := range findInventions(r, p, listedIfPruned.of(p)) {
			score.Inventions = append(score.Inventions, "without the oldest snapshots: "+invention)
		}
	}
	score.Inventions = append(score.Inventions, judgeQuorum(r, listed.Outages)...)
	score.Conflicts, err = findConflicts(r, whole, pruned)
	return score, err
}

// A period includes from, but not to.
type period struct{ from, to int64 }

func (p period) overlap(other period) int64 {
	return max(min(p.to, other.to)-max(p.from, other.from), 0)
}

func (p period) contains(time int64) bool { return p.from <= time && time < p.to }

func (p period) String() string {
	from := time.UnixMilli(p.from).UTC().Format("15:04:05.0")
	return fmt.Sprintf("%.1fs from %s", float64(p.to-p.from)/1000, from)
}

// union returns disjoint periods that cover the same time as periods.
func union(periods []period) []period {
	var merged []period
	for _, p := range slices.SortedFunc(slices.Values(periods), func(a, b period) int {
		return cmp.Compare(a.from, b.from)
	}) {
		if last := len(merged) - 1; last >= 0 && p.from <= merged[last].to {
			merged[last].to = max(merged[last].to, p.to)
		} else {
			merged = append(merged, p)
		}
	}
	return merged
}

// lengthOf returns the time that periods cover together.
func lengthOf(periods []period) (total int64) {
	for _, p := range union(periods) {
		total += p.to - p.from
	}
	return total
}

// overlapWithAny returns how much of p the others cover.
func (p period) overlapWithAny(others []period) (total int64) {
	for _, other := range union(others) {
		total += p.overlap(other)
	}
	return total
}

// observed returns the period from the first writes until the last disk was copied.
func (r *Recording) observed() period {
	observed := period{from: r.Start}
	for _, n := range r.Nodes {
		observed.to = max(observed.to, n.CopiedAt)
	}
	return observed
}

// pauses returns the periods between the acknowledgments of p that are longer than least.
func (r *Recording) pauses(p *Partition, least int64) []period {
	var pauses []period
	observed := r.observed()
	for i := 1; i < len(p.Acks); i++ {
		pause := period{from: max(p.Acks[i-1].Time, observed.from), to: min(p.Acks[i].Time, observed.to)}
		if pause.to-pause.from > least {
			pauses = append(pauses, pause)
		}
	}
	return pauses
}

// HasStalledAfter reports whether any producer stalled for longer than least between a time and the copy.
func (r *Recording) HasStalledAfter(start int64, least time.Duration) bool {
	for i := range r.Partitions {
		for _, pause := range r.pauses(&r.Partitions[i], least.Milliseconds()) {
			if pause.to > start+least.Milliseconds() {
				return true
			}
		}
	}
	return false
}

// faultsDuring returns the faults that can have caused a stall.
func (r *Recording) faultsDuring(stall period) []Fault {
	const aftermath = 5000 // a node needs time to start
	return sliceutil.Filter(r.Faults, func(fault Fault) bool {
		return stall.overlap(period{from: fault.Start, to: fault.End + aftermath}) > 0
	})
}

// explain names the faults during a stall.
func (r *Recording) explain(stall period) string {
	causes := sliceutil.Map(r.faultsDuring(stall), func(f Fault) string { return fmt.Sprint(f.Kind, " ", f.Nodes) })
	explanation := cmp.Or(strings.Join(causes, " and "), "no fault, so the machine was overloaded")
	if stall.to == r.observed().to {
		explanation += ", until the copy"
	}
	return explanation
}

// judgeRestarts checks that a careful rolling restart gives a redundant partition no outage. The exception
// is a broker that leads nothing: Kafka writes the same records for its stop as for a crash.
func judgeRestarts(r *Recording, p *Partition, listed *report) Score {
	var score Score
	for _, fault := range r.Faults {
		if fault.Kind != RollingRestart || p.Replicas <= p.MinISR {
			continue
		}
		restart := period{from: fault.Start, to: fault.End}
		for _, o := range listed.of(p) {
			// A stall is dated back from the record that ends it.
			recordedAt := o.period().from
			if o.IsUpperBound {
				recordedAt = o.period().to
			}
			switch {
			case !restart.contains(recordedAt):
			case o.IsUpperBound && o.Cause == "fencing" && !listed.hasShutdown(o.NodeID, restart):
				score.SilentStops++
			default:
				score.Inventions = append(score.Inventions, fmt.Sprintf(
					"%q for %v, but %s went through a careful rolling restart", o.Text, o.period(), p.Name()))
			}
		}
	}
	return score
}

// findInventions returns the claims about a partition that its producer contradicts.
func findInventions(r *Recording, p *Partition, outages []outage) []string {
	var inventions []string
	for _, o := range outages {
		report := func(format string, args ...any) {
			claim := fmt.Sprintf("%q for %v, but ", o.Text, o.period())
			inventions = append(inventions, claim+fmt.Sprintf(format, args...))
		}
		if o.IsUpperBound {
			continue
		}

		// Recorded time is true if no write succeeded within it.
		core := period{from: o.period().from + tolerance, to: o.period().to - tolerance}
		if i := slices.IndexFunc(p.Acks, func(ack Ack) bool { return core.contains(ack.Time) }); i >= 0 {
			report("a write to %s succeeded after %d ms", p.Name(), p.Acks[i].Time-o.period().from)
		}

		// An exact start is false if the same fault had stalled the producer long before.
		for _, stall := range r.pauses(p, minStall) {
			isLate := stall.contains(o.period().from) && o.period().from-stall.from > minStall
			if !o.BeganEarlier && isLate && !followsAnother(o, outages) && !r.hasFaultWithin(stall.from, o) {
				report("%s had stalled for %v", p.Name(), stall)
			}
		}
	}
	return inventions
}

// followsAnother reports whether o continues another one of outages.
func followsAnother(o outage, outages []outage) bool {
	start := o.period().from
	return slices.ContainsFunc(outages, func(other outage) bool {
		return other.period().from < start && start <= other.period().to+tolerance
	})
}

// hasFaultWithin reports whether another fault began between a stall and the start of o.
func (r *Recording) hasFaultWithin(stallStart int64, o outage) bool {
	between := period{from: stallStart + writePause, to: o.period().from}
	return slices.ContainsFunc(r.Faults, func(fault Fault) bool { return between.contains(fault.Start) })
}

// judgeQuorum checks that the outages of the quorum, which are upper bounds, include the times without a majority.
func judgeQuorum(r *Recording, outages []outage) []string {
	var inventions []string
	for _, fault := range r.Faults {
		if fault.IsPresent {
			continue
		}
		// A leader keeps writing for some seconds after it has lost its followers.
		var leaderless int64
		switch fault.Kind {
		case LostMajority, ClusterStop:
			leaderless = fault.End - writePause
		case PowerFailure, LateCrash: // their controllers return before their end
			leaderless = fault.Start + shortestLongGap
		default:
			continue
		}
		isListed := slices.ContainsFunc(outages, func(o outage) bool {
			return o.Kind == quorumKind && o.period().contains(leaderless)
		})
		if !isListed {
			inventions = append(inventions, fmt.Sprintf("no outage of the quorum includes the %s for %v",
				fault.Kind, period{from: fault.Start, to: fault.End}))
		}
	}
	return inventions
}
