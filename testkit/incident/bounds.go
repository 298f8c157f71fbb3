package incident

// This file checks that the time in which a topic could not be written lies between the timeline's bounds.

import (
	"fmt"
	"slices"
	"strings"
)

// The allowances for a client, in milliseconds.
const (
	shortestStall = 2000 // a producer pauses between its writes, and waits a second for an answer
	clientDelay   = 3000 // to notice that a stall has ended
)

// judgeBounds compares the totals of each topic with the stalls of its producers.
func judgeBounds(r *Recording, listed *report) Score {
	var score Score
	for _, partitions := range r.topics() {
		var failing, visible []period
		var details []string
		for _, p := range partitions {
			failing = append(failing, r.pauses(&p, writePause)...)
			for _, stall := range r.pauses(&p, shortestStall) {
				stallScore, remainder := judgeStall(r, &p, stall, listed.of(&p))
				score.Add(stallScore)
				visible = append(visible, remainder)
				details = append(details, fmt.Sprintf("%s stalled for %v: %s", p.Name(), stall, r.explain(stall)))
			}
		}
		visible = slices.DeleteFunc(union(visible), func(p period) bool { return p.from == p.to })

		topic := partitions[0].Topic
		total := listed.totalOf(topic)
		score.Topics++
		score.RecordedTime += total.RecordedMs
		score.TrueTime += lengthOf(visible)
		score.UpToTime += total.UpToMs

		isAboveRecorded := total.RecordedMs <= lengthOf(failing)+clientDelay*int64(len(union(failing)))
		isBelowBound := lengthOf(visible) <= total.UpToMs+clientDelay*int64(len(visible))
		if !isAboveRecorded || !isBelowBound {
			score.Outside = append(score.Outside, fmt.Sprintf(
				"topic %s could not be written for %d ms, but the bounds are %d and %d ms:\n  %s",
				topic, lengthOf(visible), total.RecordedMs, total.UpToMs, strings.Join(details, "\n  ")))
		}
	}
	return score
}

// judgeStall measures how well the outages of a partition cover one stall. It also returns the stall
// without its invisible part.
func judgeStall(r *Recording, p *Partition, stall period, outages []outage) (score Score, visible period) {
	var listed []period
	listedUntil := stall.from
	for _, o := range outages {
		if stall.overlap(o.period()) > 0 {
			listed = append(listed, o.period())
			listedUntil = max(listedUntil, min(o.period().to, stall.to))
		}
	}

	visible = stall
	if len(listed) == 0 && r.isShortPause(stall) || r.isAfterLastRecord(period{from: listedUntil, to: stall.to}) {
		visible.to = listedUntil
	}
	if hidden := stall.to - visible.to; hidden > clientDelay {
		score.Invisible++
		score.InvisibleTime += hidden
	}
	if visible.to-visible.from <= minStall {
		return score, visible
	}

	score.Stalls++
	score.StalledTime += visible.to - visible.from
	score.CoveredTime += visible.overlapWithAny(listed)
	if len(listed) > 0 {
		score.ListedStalls++
	} else {
		score.Missed = append(score.Missed, fmt.Sprintf("%s stalled for %v: %s", p.Name(), stall, r.explain(stall)))
	}
	return score, visible
}

// isShortPause reports whether a stall can have ended before Kafka noticed it. An overloaded machine causes
// such stalls at any time.
func (r *Recording) isShortPause(stall period) bool {
	timeout := r.setting("replica.lag.time.max.ms")
	for _, fault := range r.faultsDuring(stall) {
		timeout = r.setting("broker.session.timeout.ms")

		// Kafka notices a process that has died or a disk that has failed, however soon the writes succeed again.
		isAlwaysNoticed := slices.Contains([]FaultKind{Kill, KillAndRestart, FailedDirectory, PowerFailure}, fault.Kind)
		if isAlwaysNoticed && stall.contains(fault.Start+shortestStall) {
			return false
		}
	}
	return stall.to-stall.from <= timeout+clientDelay
}

// isAfterLastRecord reports whether a period lasts until the copy, and begins too late for any record.
func (r *Recording) isAfterLastRecord(rest period) bool {
	if rest.to != r.observed().to {
		return false
	}

	// The controllers were copied one after another. If too few were up, the last fault has stopped the quorum.
	var voters, runningVoters int
	var lastRecord int64
	for _, n := range r.Nodes {
		if n.HasRole("controller") {
			voters++
		}
		if n.HasRole("controller") && n.IsUp {
			runningVoters++
			lastRecord = max(lastRecord, n.CopiedAt)
		}
	}
	if runningVoters <= voters/2 {
		lastRecord = r.observed().to
		for _, fault := range r.Faults {
			if fault.IsPresent {
				lastRecord = min(lastRecord, fault.Start)
			}
		}
	}
	return rest.from >= lastRecord-r.setting("broker.session.timeout.ms")-clientDelay
}
