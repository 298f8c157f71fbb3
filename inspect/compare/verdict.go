package compare

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A Verdict states whether the nodes' copies of the metadata log contain every committed
// record, and which copy is the most recent.
type Verdict struct {
	// Complete reports whether the copy named by Trust certainly has every committed record.
	Complete bool `json:"complete"`
	// Electable reports whether enough voters survive to elect a leader.
	Electable bool `json:"electable"`
	// Trust is the name of the most recent copy, or "" after a split brain.
	Trust string `json:"bestCopy"`
	// Missing lists the voters without a complete copy.
	Missing []int32 `json:"missingNodeIds"`
	// Start lists the surviving voters that can start now without losing a committed record.
	// It never includes a voter whose log was not read.
	Start []int32 `json:"startNodeIds"`
	// Hold lists the surviving voters that must not start before those in Start, or the
	// nodes that must not join a running quorum with their logs.
	Hold []int32 `json:"holdNodeIds"`
	// Words explains the verdict in short paragraphs.
	Words []string `json:"explanation"`
}

// newVerdict returns the part of a verdict that does not depend on whether a quorum is running.
// Its lists of nodes are never nil, so that they are encoded as JSON arrays.
func newVerdict(a *copies.Assessment) Verdict {
	return Verdict{
		Electable: len(a.Voters) > 0 && len(a.Surviving) >= a.Majority,
		Missing:   append([]int32{}, a.Missing...),
		Start:     []int32{},
		Hold:      []int32{},
	}
}

// verdict summarizes the assessment of the copies in all. r.Copies[i] must describe all[i].
func (r *Report) verdict(all []*copies.Copy, a *copies.Assessment) Verdict {
	v := newVerdict(a)
	v.Complete = a.Complete
	v.Start = append(v.Start, a.Start...)
	v.Hold = append(v.Hold, a.Hold...)
	v.Words = r.explainVerdict(all, a)
	if a.Conflict == nil {
		v.Trust = a.Best().Name
	}

	// The assessment knows only the records, but a node starts with the state in its snapshot.
	if difference, found := r.findUnexplainedState(all); found {
		v.Start = []int32{}
		v.Words = append(v.Words, fmt.Sprintf("Do not start the nodes yet. %s and %s have the same records, but "+
			"different metadata before offset %d, so one of their snapshots is wrong. To find out which, run "+
			"'kraftctl inspect verify' on each, and compare them with further nodes.",
			difference.Copy, r.Reference, difference.Offset))
	} else if len(a.Voters) > 0 && mayBeStarted(a, runningNodes(all)) {
		v.Words = append(v.Words, a.ExplainStart()...)
	}
	return v
}

// findUnexplainedState returns a difference between two states at the same offset, unless a snapshot of
// one of the two copies is already known to be wrong.
func (r *Report) findUnexplainedState(all []*copies.Copy) (StateDifference, bool) {
	isExplained := map[string]bool{}
	for _, c := range all {
		if c.SnapshotFault != nil || c.Damages > 0 {
			isExplained[c.Name] = true
		}
	}
	return sliceutil.Find(r.States, func(s StateDifference) bool {
		return s.SameOffset && !isExplained[s.Copy] && !isExplained[r.Reference]
	})
}

// explainVerdict returns the paragraphs of [Verdict.Words] that describe the logs.
func (r *Report) explainVerdict(all []*copies.Copy, a *copies.Assessment) []string {
	paragraphs := a.Explain()
	if len(a.Voters) == 0 {
		return paragraphs // all further conclusions depend on the voters
	}
	paragraphs = append(paragraphs, describeUnidentifiedLogs(all)...)
	paragraphs = append(paragraphs, describeSnapshotFaults(all)...)

	// After a split brain, no log is the best one.
	if a.Conflict == nil {
		paragraphs = append(paragraphs, describeBestLog(a))
		if uncertain := describeUncertainOffsets(a); uncertain != "" {
			paragraphs = append(paragraphs, uncertain)
		}
		paragraphs = append(paragraphs, describeDivergences(all, r.Copies, a.Best())...)
	}

	if running := runningNodes(all); len(running) > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("Kafka was running on %s. The metadata logs were "+
			"therefore captured at different points in time, and may have more records by now.",
			text.Nodes("node", running)))
	} else if a.Conflict == nil && mayHaveEarlierCopy(a) {
		paragraphs = append(paragraphs, "A log that was copied while Kafka was running can also look truncated, "+
			"rolled back or behind an observer's. If these are such copies, compare the nodes' present directories.")
	}
	return paragraphs
}

// mayHaveEarlierCopy reports whether a log lacks records in a way that the moment of a copy can explain.
func mayHaveEarlierCopy(a *copies.Assessment) bool {
	isExplainable := func(f finding.Finding) bool {
		return f.Rule == copies.Truncated.Slug || f.Rule == copies.Outdated.Slug
	}
	for _, c := range a.Ranked {
		if slices.ContainsFunc(c.Findings, isExplainable) {
			return true
		}
	}
	isVoter := func(c *copies.Copy) bool { return slices.Contains(a.Voters, c.NodeID) }
	bestVoter, found := sliceutil.Find(a.Ranked, isVoter)
	return found && bestVoter.End > 0 && bestVoter.End < a.Best().End
}

// mayBeStarted reports whether to explain what a start of the voters would do. That is
// pointless if all voters are running and nothing is wrong.
func mayBeStarted(a *copies.Assessment, running []int32) bool {
	if a.Conflict != nil || len(a.Hold) > 0 {
		return true
	}
	isStopped := func(id int32) bool { return !slices.Contains(running, id) }
	return slices.ContainsFunc(a.Voters, isStopped)
}

// describeUnidentifiedLogs returns a paragraph for each log that cannot be attributed to a node.
func describeUnidentifiedLogs(all []*copies.Copy) []string {
	var paragraphs []string
	for _, c := range all {
		isUnidentified := c.NodeID < 0
		if isUnidentified && c.End > 0 {
			paragraphs = append(paragraphs, fmt.Sprintf("The node ID of %s is unknown because it has no "+
				"meta.properties file, so its metadata log is not counted as a voter's log. "+
				"Specify the node ID with ID=%s.", c.Name, c.Name))
		}
	}
	return paragraphs
}

// describeSnapshotFaults returns a paragraph for each snapshot that contradicts a log.
func describeSnapshotFaults(all []*copies.Copy) []string {
	var paragraphs []string
	for _, c := range all {
		if fault := c.SnapshotFault; fault != nil {
			paragraphs = append(paragraphs, fmt.Sprintf("On %s, %s. Kafka loads that state without an error.",
				c.Title(), fault.Evidence))
		}
	}
	return paragraphs
}

// describeUncertainOffsets describes the records after those that are known to be committed.
// It returns "" if there are no such records, or if nothing is known about them.
func describeUncertainOffsets(a *copies.Assessment) string {
	best := a.Best()
	certainEnd := a.Committed.Certain
	possibleEnd := a.Committed.Possible
	hasUpperBound := possibleEnd >= 0

	switch {
	case possibleEnd > certainEnd:
		return fmt.Sprintf("Offsets %d to %d may be committed. Later offsets are not committed, "+
			"assuming that all logs were captured at the same time.", certainEnd, possibleEnd-1)
	case hasUpperBound && possibleEnd < best.End:
		return fmt.Sprintf("The records of %s from offset %d onward were not committed because too few voters "+
			"have them, assuming that all logs were captured at the same time.", best.Title(), certainEnd)
	default:
		return ""
	}
}

// describeDivergences returns a paragraph for each point at which copies diverge from best.
// reports[i] must describe all[i].
func describeDivergences(all []*copies.Copy, reports []CopyReport, best *copies.Copy) []string {
	type divergence struct {
		offset int64
		epoch  int32 // of the diverged copies at offset
	}
	var divergences []divergence
	titles := map[divergence][]string{}
	for i, c := range all {
		if reports[i].Relation != Diverged {
			continue
		}
		d := divergence{offset: reports[i].AgreesUntil, epoch: c.EpochAt(reports[i].AgreesUntil)}
		if titles[d] == nil {
			divergences = append(divergences, d)
		}
		titles[d] = append(titles[d], c.Title())
	}

	return sliceutil.Map(divergences, func(d divergence) string {
		nodes := text.And(titles[d])
		point := fmt.Sprintf("from the log of %s at offset %d (epoch %d versus epoch %d)",
			best.Title(), d.offset, d.epoch, best.EpochAt(d.offset))
		if len(titles[d]) > 1 {
			return fmt.Sprintf("The logs of %s diverge %s. If %s becomes the leader, those nodes will truncate "+
				"their logs at that offset and fetch the leader's records.", nodes, point, best.Title())
		}
		return fmt.Sprintf("The log of %s diverges %s. If both nodes run and %s is not the leader, "+
			"it will truncate its log at that offset and fetch the leader's records.", nodes, point, nodes)
	})
}

// runningNodes returns the nodes whose log was read while Kafka was using it, in ascending order.
func runningNodes(all []*copies.Copy) []int32 {
	var ids []int32
	for _, c := range all {
		if c.InUse != "" && c.NodeID >= 0 {
			ids = append(ids, c.NodeID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// describeBestLog names the most recent metadata log. If that log may lack committed records,
// the result also names the voters that could still have them.
func describeBestLog(a *copies.Assessment) string {
	best := a.Best()
	latest := fmt.Sprintf("The most recent metadata log is from %s and ends at offset %d in epoch %d.",
		best.Title(), best.End-1, best.LastEpoch)
	if a.Complete {
		return latest
	}

	missing := slices.DeleteFunc(slices.Concat(a.Missing, a.EarlierMissing), a.HasIntactCopyOf)
	if len(missing) == 0 {
		return latest + " Even that log may lack committed records."
	}
	slices.Sort(missing)
	return fmt.Sprintf("%s Before you rely on that log, "+
		"check whether you can still retrieve a complete metadata log from %s.",
		latest, text.Nodes("node", slices.Compact(missing)))
}
