package plantext

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// writeReasoning writes how the plan follows from the metadata logs and the brokers' disks.
func (w *planWriter) writeReasoning(p *recovery.Plan, width int) {
	w.writeDecisions(p)
	if p.Rebuild == nil {
		w.writeCopies(p.Copies, width)
		w.writeList("Committed metadata records", explainCommitted(&p.Loss))
	}
	w.writeList("Replicas", explainReplicas(p))
	w.writeSuspensions(&p.Retention)
	w.writeList("Suspended compaction", explainCompaction(&p.Retention))
}

// writeDecisions writes the values that the recovery has chosen.
func (w *planWriter) writeDecisions(p *recovery.Plan) {
	lost := "none"
	if len(p.Quorum.Dead) > 0 {
		lost = text.IDList(p.Quorum.Dead)
	}
	seed := &p.Seed

	w.section("Details")
	fmt.Fprintf(w, "Voters   %s; permanently lost: %s; votes needed for a majority: %d\n",
		text.IDList(p.Quorum.Voters), lost, p.Quorum.Majority)
	fmt.Fprintf(w, "Choice   %s\n", p.Chosen.Why)
	fmt.Fprintf(w, "Result   recovered metadata log for node %d (directory ID %s, offsets %s, new epoch %d)\n",
		seed.NodeID, cmp.Or(seed.DirectoryID, "none"),
		copies.FormatOffsets(seed.StartOffset, seed.EndOffset), seed.Epoch)
	fmt.Fprintf(w, "Loss     of metadata changes: %s\n", describeMetadataLoss(p))
	fmt.Fprintf(w, "         of topic records: %s\n", describeRecordLoss(&p.TopicData))
	if p.Advance != (recovery.Advance{}) {
		fmt.Fprintf(w, "Counters %s\n", p.Advance)
	}
}

// writeCopies writes the table of the compared metadata logs, followed by their problems.
func (w *planWriter) writeCopies(logs []recovery.RankedCopy, width int) {
	w.section("Metadata logs that were compared (most recent first)")
	t := table.Table{Indent: "  ", Columns: []table.Column{
		{Heading: "NODE"},
		{Heading: "ROLE"},
		{Heading: "USABLE OFFSETS"},
		{Heading: "LAST RECORD EPOCH"},
		{Heading: "LAST RECORD TIME", HideOrder: 1},
		{Heading: "HIGHEST EPOCH SEEN", HideOrder: 2},
		{Heading: "PATH", IsElastic: true},
	}}
	for _, log := range logs {
		t.Add(copyCells(&log)...)
	}
	w.WriteString(t.Fit(width))

	for _, log := range logs {
		w.writeList("Problems with the metadata log in "+log.Name, log.Troubles)
	}
}

// copyCells returns the row of the log in the table of writeCopies.
func copyCells(c *recovery.RankedCopy) []any {
	node := "?"
	if c.NodeID != nil {
		node = fmt.Sprint(*c.NodeID)
	}

	role := "observer"
	switch {
	case c.Dead:
		role = "dead voter"
	case c.Voter:
		role = "voter"
	}

	usable := "none"
	lastEpoch := "-"
	if c.EndOffset >= 0 {
		usable = copies.FormatOffsets(c.StartOffset, c.EndOffset)
		lastEpoch = fmt.Sprint(c.LastEpoch)
	}

	lastTime := cmp.Or(text.FormatTime(int64(c.LastTime)), "-")
	return []any{node, role, usable, lastEpoch, lastTime, c.CurrentEpoch, c.Name}
}

// explainCommitted returns the argument from Raft's rules about which records the plan keeps.
func explainCommitted(loss *recovery.Loss) recovery.Sentences {
	var explanation recovery.Sentences
	if loss.From > 0 {
		explanation.Addf("All committed metadata records before offset %d are present.", loss.From)
	}
	return append(explanation, loss.Words...)
}

// explainReplicas describes which replicas the plan has compared, and which it removes from the ISRs.
func explainReplicas(p *recovery.Plan) recovery.Sentences {
	var explanation recovery.Sentences
	data := &p.TopicData

	examined := slices.Concat(data.StoppedBrokers, data.RunningBrokers)
	slices.Sort(examined)
	examined = slices.Compact(examined)
	if len(examined) > 0 {
		explanation.Addf("kraftctl compared the replicas on %s. Of the replicas on stopped brokers, only the most "+
			"up-to-date ones can become leader.", text.Nodes("broker", examined))
	}
	for _, loss := range data.Losses {
		if loss.Cause == reconcile.NotExamined {
			explanation = append(explanation, describeLoss(p, &loss))
		}
	}
	if dead := p.Replicas.DeadBrokers; len(dead) > 0 {
		explanation.Addf("The recovery fences %s and removes the lost replicas from the ISRs. A broker that rejoins "+
			"with empty disks copies its data from the surviving replicas.", text.Nodes("broker", dead))
	}
	if dead := p.Replicas.DeadDirectories; len(dead) > 0 {
		explanation.Addf("The recovery removes the replicas in these lost log directories from the ISRs: %s.",
			text.And(dead))
	}

	brokerCount := len(examined) + len(data.UnseenBrokers) + len(p.Replicas.DeadBrokers)
	if brokerCount == 0 && len(data.Losses) == 0 {
		explanation.Addf("No broker has any replicas.")
	}
	return explanation
}
