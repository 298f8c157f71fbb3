package incident

// This file compares the outages of a timeline with the producers' ledgers.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The limits of the judge, in milliseconds.
const (
	minStall  = 5000 // shorter pauses of a producer need not be listed
	tolerance = 2000 // at each end of an outage

	// writePause is the longest time between two acknowledgments that counts as continuous success.
	writePause = 1200
)

// The targets, in percent.
const (
	minListedStalls   = 90
	minCoveredTime    = 80
	maxWrongEstimates = 20
)

// A Score sums up the judgments of recordings. Its times are in partition-milliseconds.
type Score struct {
	Stalls, ListedStalls          int
	StalledTime, CoveredTime      int64
	EstimatedTime, WrongEstimates int64

	Missed     []string // the stalls that no outage overlaps, each with its cause
	Inventions []string // the claims that the producers or the faults contradict
	Conflicts  []string // the differences between two readings of the same log
}

// Add includes other in s.
func (s *Score) Add(other Score) {
	s.Stalls += other.Stalls
	s.ListedStalls += other.ListedStalls
	s.StalledTime += other.StalledTime
	s.CoveredTime += other.CoveredTime
	s.EstimatedTime += other.EstimatedTime
	s.WrongEstimates += other.WrongEstimates
	s.Missed = append(s.Missed, other.Missed...)
	s.Inventions = append(s.Inventions, other.Inventions...)
	s.Conflicts = append(s.Conflicts, other.Conflicts...)
}

func (s *Score) String() string {
	return fmt.Sprintf("listed %d of %d stalls, covered %d of %d s, writes succeeded in %d of %d estimated s, "+
		"inventions: %d, conflicts: %d", s.ListedStalls, s.Stalls, s.CoveredTime/1000, s.StalledTime/1000,
		s.WrongEstimates/1000, s.EstimatedTime/1000, len(s.Inventions), len(s.Conflicts))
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
	if s.WrongEstimates*100 > s.EstimatedTime*maxWrongEstimates {
		missed = append(missed, fmt.Sprintf("writes succeeded in over %d%% of the estimated time", maxWrongEstimates))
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

	var score Score
	for i := range r.Partitions {
		p := &r.Partitions[i]
		score.Add(judgeCoverage(r, p, listed.of(p)))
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

// judgeCoverage measures how well the outages of a partition match its stalls.
func judgeCoverage(r *Recording, p *Partition, outages []outage) Score {
	var score Score
	var listed, estimated []period
	for _, o := range outages {
		listed = append(listed, o.period())
		if o.Estimated {
			estimated = append(estimated, o.period())
		}
	}

	for _, stall := range r.pauses(p, minStall) {
		covered := stall.overlapWithAny(listed)
		score.Stalls++
		score.StalledTime += stall.to - stall.from
		score.CoveredTime += covered
		if covered > 0 {
			score.ListedStalls++
		} else {
			score.Missed = append(score.Missed, fmt.Sprintf("%s stalled for %v: %s", p.Name(), stall, r.explain(stall)))
		}
	}

	failing := r.pauses(p, writePause)
	for _, estimate := range union(estimated) {
		length := estimate.overlap(r.observed())
		score.EstimatedTime += length
		score.WrongEstimates += length - estimate.overlapWithAny(failing)
	}
	return score
}

// explain names the faults during a stall.
func (r *Recording) explain(stall period) string {
	const aftermath = 5000 // a node needs time to start
	var causes []string
	for _, fault := range r.Faults {
		if stall.overlap(period{from: fault.Start, to: fault.End + aftermath}) > 0 {
			causes = append(causes, fmt.Sprint(fault.Kind, " ", fault.Nodes))
		}
	}
	explanation := cmp.Or(strings.Join(causes, " and "), "no fault, so the machine was overloaded")
	if stall.to == r.observed().to {
		explanation += ", until the copy"
	}
	return explanation
}

// findInventions returns the claims about a partition that its producer contradicts.
func findInventions(r *Recording, p *Partition, outages []outage) []string {
	var inventions []string
	for _, o := range outages {
		report := func(format string, args ...any) {
			claim := fmt.Sprintf("%q for %v, but ", o.Text, o.period())
			inventions = append(inventions, claim+fmt.Sprintf(format, args...))
		}

		for _, fault := range r.Faults {
			isRedundant := p.Replicas > p.MinISR
			isDuring := period{from: fault.Start, to: fault.End}.contains(o.period().from)
			if fault.Kind == RollingRestart && isRedundant && isDuring {
				report("%s went through a careful rolling restart", p.Name())
			}
		}
		if o.Estimated {
			continue
		}

		// A lower bound is true if no write succeeded within it.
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
		if fault.IsPresent || fault.Kind != LostMajority && fault.Kind != ClusterStop {
			continue
		}
		// A leader keeps writing for some seconds after it has lost its followers.
		isListed := slices.ContainsFunc(outages, func(o outage) bool {
			return o.Kind == quorumKind && o.period().contains(fault.End-writePause)
		})
		if !isListed {
			inventions = append(inventions, fmt.Sprintf("no outage of the quorum includes the end of the %s for %v",
				fault.Kind, period{from: fault.Start, to: fault.End}))
		}
	}
	return inventions
}
