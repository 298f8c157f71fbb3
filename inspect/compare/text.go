package compare

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
)

// maxShownChanges limits how many state changes the text lists for each copy.
const maxShownChanges = 10

// Sections returns the text form of the report: the conclusion, and then the evidence.
// The table of copies is fitted to width, unless width is 0.
func (r *Report) Sections(width int) []finding.Section {
	// Names and values come from untrusted logs and may contain control characters.
	escaped := text.Escaped(r)
	conclusion := "Conclusion\n- " + strings.Join(escaped.conclusion(), "\n- ") + "\n\n"

	var overview, analysis strings.Builder
	escaped.writeOverview(&overview, width)
	escaped.writeAnalysis(&analysis)
	return []finding.Section{
		{Text: conclusion},
		{Text: overview.String()},
		escaped.findingsSection(),
		{Text: analysis.String()},
	}
}

// conclusion returns the paragraphs of the verdict, and one that states how far the logs are identical.
func (r *Report) conclusion() []string {
	agreement := []string{r.describeAgreement()}

	// Identical logs can still lack committed records, and good news must not precede that warning.
	if !r.Agree() && r.Difference == nil {
		return slices.Concat(r.Verdict.Words, agreement)
	}
	return slices.Concat(agreement, r.Verdict.Words)
}

// describeAgreement states how far the logs are identical, and how they differ after that.
func (r *Report) describeAgreement() string {
	common := "The metadata logs do not begin with the same records."
	if r.CommonUntil > 0 {
		common = fmt.Sprintf("All metadata logs are identical up to offset %d.", r.CommonUntil-1)
	}

	if d := r.Difference; d != nil {
		if d.Kind == Damaged {
			return fmt.Sprintf("A metadata log is damaged at offset %d. %s", d.Offset, common)
		}
		return fmt.Sprintf("The metadata logs diverge at offset %d. %s", d.Offset, common)
	}

	hasShorterLog := false
	for _, c := range r.Copies {
		if !c.Relation.isPrefix() {
			return common
		}
		hasShorterLog = hasShorterLog || c.Relation == Behind || c.Relation == Empty
	}
	if hasShorterLog {
		return common + " They differ only in length."
	}
	return common
}

// DifferenceText returns the notes about the copies, and where the logs stop agreeing. Unlike
// [Report.Sections], it has no conclusion, so it does not depend on which nodes are running.
func (r *Report) DifferenceText() string {
	var b strings.Builder
	escaped := text.Escaped(r)
	escaped.writeNotes(&b)
	fmt.Fprintf(&b, "\n%s\n", escaped.describeAgreement())
	escaped.writeDifference(&b)
	return b.String()
}

// findingsSection lists the reasons why copies are incomplete.
func (r *Report) findingsSection() finding.Section {
	var findings []finding.Finding
	for _, c := range r.Copies {
		for _, f := range c.Findings {
			// Only doctor gives advice.
			f.Fix = finding.Fix{}
			findings = append(findings, f)
		}
	}
	if len(findings) == 0 {
		return finding.Section{}
	}
	return finding.Section{Text: "\nIncomplete metadata logs\n\n", Report: finding.Report{Findings: findings}}
}

// writeOverview writes the voters and the copies.
func (r *Report) writeOverview(out io.Writer, width int) {
	if r.ClusterID != "" {
		fmt.Fprintf(out, "Cluster %s, ", r.ClusterID)
	}
	fmt.Fprintf(out, "voters %s", text.IDList(r.Voters))
	if len(r.Dead) > 0 {
		fmt.Fprintf(out, ", dead voters %s", text.IDList(r.Dead))
	}
	fmt.Fprint(out, "\n\n")

	r.writeCopies(out, width)
}

// writeAnalysis writes how the copies differ, and who could be elected with them.
func (r *Report) writeAnalysis(out io.Writer) {
	r.writeLeaders(out)
	r.writeDifference(out)
	r.writeStates(out)
	r.writeElection(out)
}

// writeCopies writes the table of copies, followed by their notes.
func (r *Report) writeCopies(out io.Writer, width int) {
	t := table.Table{Columns: copyColumns}
	for _, c := range r.Copies {
		t.AddStrings(c.Row())
	}
	fmt.Fprint(out, t.Fit(width))
	r.writeNotes(out)
}

// writeNotes writes the problems with individual files.
func (r *Report) writeNotes(out io.Writer) {
	for _, c := range r.Copies {
		for _, note := range c.Notes {
			fmt.Fprintf(out, "- %s: %s\n", c.Name, note)
		}
	}
}

var copyColumns = []table.Column{
	{Heading: "NODE"},
	{Heading: "ROLE"},
	{Heading: "OFFSETS"},
	{Heading: "LAST EPOCH"},
	{Heading: "LAST RECORD", HideOrder: 1},
	{Heading: "KNOWN LEADER", HideOrder: 3},
	{Heading: "VOTED FOR", HideOrder: 2},
	{Heading: "COMPARISON"},
	{Heading: "SOURCE", HideOrder: 4, IsElastic: true},
}

// Headings returns the headings of the table of copies.
func Headings() []string { return table.Headings(copyColumns) }

// Row returns the cells of the copy's row in the table of copies. They are not escaped.
func (c *CopyReport) Row() []string {
	node := "?"
	if c.NodeID != nil {
		node = fmt.Sprint(*c.NodeID)
	}
	role := "observer"
	if c.Voter {
		role = "voter"
	}

	leader := "?"
	votedFor := "?"
	if c.Quorum != nil {
		leader = fmt.Sprintf("%s, epoch %d", nodeOrNone(c.Quorum.LeaderID), c.Quorum.LeaderEpoch)
		votedFor = nodeOrNone(c.Quorum.VotedID)
	}

	relation := string(c.Relation)
	if c.Relation == Diverged || c.Relation == Damaged {
		relation += fmt.Sprintf(" at offset %d (%s missing, %d extra)",
			c.AgreesUntil, text.Count(c.Lacks, "batch"), c.Extra)
	}

	offsets := copies.FormatOffsets(c.StartOffset, c.EndOffset)
	lastTime := text.FormatTime(int64(c.LastTime))
	if lastTime == "" {
		lastTime = "-"
	}
	return []string{node, role, offsets, fmt.Sprint(c.LastEpoch), lastTime, leader, votedFor, relation, c.Name}
}

func nodeOrNone(id int32) string {
	if id < 0 {
		return "none"
	}
	return fmt.Sprintf("node %d", id)
}

// writeLeaders lists the leader and the offsets of each epoch in the reference.
func (r *Report) writeLeaders(out io.Writer) {
	ref, found := sliceutil.Find(r.Copies, func(c CopyReport) bool {
		return c.Name == r.Reference && len(c.Epochs) > 0
	})
	if !found {
		return
	}

	fmt.Fprintf(out, "\nQuorum leaders according to the metadata log in %s\n", ref.Name)
	for i, epoch := range ref.Epochs {
		end := ref.EndOffset
		if i+1 < len(ref.Epochs) {
			end = ref.Epochs[i+1].Start
		}
		leader := "leader not recorded in the available log segments"
		if epoch.Leader >= 0 {
			leader = fmt.Sprintf("node %d", epoch.Leader)
		}
		fmt.Fprintf(out, "  epoch %d: %s, offsets %s\n", epoch.Epoch, leader, copies.FormatOffsets(epoch.Start, end))
	}
}

// writeDifference writes both versions of the first batch that differs.
func (r *Report) writeDifference(out io.Writer) {
	d := r.Difference
	if d == nil {
		return
	}

	cause := "the logs diverge"
	if d.Kind == Damaged {
		cause = "a log is damaged"
	}
	fmt.Fprintf(out, "\nThe first difference is at offset %d, where %s:\n", d.Offset, cause)
	for _, side := range d.Sides {
		writeSide(out, side)
	}
}

// writeSide writes one copy's version of the first batch that differs.
func writeSide(out io.Writer, side Side) {
	batch := side.Batch
	if batch == nil {
		fmt.Fprintf(out, "  %s: no readable batch at this offset\n", side.Copy)
		return
	}

	fmt.Fprintf(out, "  %s: offsets %d-%d, epoch %d, %s, %d bytes at byte %d of %s, CRC %08x\n",
		side.Copy, batch.BaseOffset, batch.LastOffset, batch.LeaderEpoch,
		text.FormatTime(int64(batch.Time)), batch.Size, batch.Position, batch.File, batch.CRC)
	if batch.Damage != "" {
		fmt.Fprintf(out, "    corrupt: %s\n", batch.Damage)
	}
	for _, rec := range batch.Records {
		fmt.Fprintf(out, "    %d %s %s\n", rec.Offset, rec.Type, rec.Data)
	}
}

// writeStates writes the state differences. A difference that several copies share is written once.
func (r *Report) writeStates(out io.Writer) {
	type sharedDifference struct {
		sameOffset bool
		offset     int64 // only if sameOffset is true
		changes    string
	}
	groups := sliceutil.GroupBy(r.States, func(s StateDifference) sharedDifference {
		// The key includes the changes that are not shown, because copies may differ only in those.
		key := sharedDifference{sameOffset: s.SameOffset, changes: s.formatChanges(maxChanges)}
		if s.SameOffset {
			key.offset = s.Offset
		}
		return key
	})

	for _, group := range groups {
		s := group[0]
		names := text.And(sliceutil.Map(group, func(s StateDifference) string { return s.Copy }))
		if s.SameOffset {
			fmt.Fprintf(out, "\nThe metadata in %s should match the metadata in %s before offset %d, "+
				"but it differs: ", names, r.Reference, s.Offset)
		} else {
			fmt.Fprintf(out, "\nLatest metadata in %s compared with %s: ", names, r.Reference)
		}
		fmt.Fprint(out, s.formatChanges(maxShownChanges))
	}
}

// formatChanges returns the counts of the changes, and a line for each of the first limit changes.
func (d *StateDifference) formatChanges(limit int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s added, %d removed, %d changed\n", text.Count(d.Added, "entry"), d.Removed, d.Changed)

	shown := d.Changes[:min(len(d.Changes), limit)]
	for _, change := range shown {
		fmt.Fprintf(&b, "  %s\n", formatChange(change))
	}
	if total := d.Added + d.Removed + d.Changed; len(shown) < total {
		fmt.Fprintf(&b, "  ... and %d more\n", total-len(shown))
	}
	return b.String()
}

// formatChange returns a change as one line that starts with "+", "-" or "~".
func formatChange(c tree.Change) string {
	switch c.Operation {
	case tree.Added:
		return "+ " + c.Path
	case tree.Removed:
		return "- " + c.Path
	}

	fields := sliceutil.Map(c.Fields, func(f tree.FieldChange) string {
		return strings.TrimSpace(fmt.Sprintf("%s %v → %v", f.Name, valueOrNone(f.Old), valueOrNone(f.New)))
	})
	return "~ " + c.Path + ": " + strings.Join(fields, ", ")
}

func valueOrNone(value any) any {
	if value == nil {
		return "none"
	}
	return value
}

// writeElection writes each voter's chance of winning an election, with the reason.
func (r *Report) writeElection(out io.Writer) {
	if len(r.Election) == 0 {
		return
	}

	fmt.Fprint(out, "\nPossible results of a quorum election with these logs\n")
	for _, candidate := range r.Election {
		chance := strings.ReplaceAll(string(candidate.Chance), "-", " ")
		fmt.Fprintf(out, "  node %d %s: %s\n", candidate.Voter, chance, explainChance(candidate, r.Majority))
	}

	hasUnknownVotes := func(c copies.Candidate) bool { return !c.Dead && len(c.Unknown) > 0 }
	if slices.ContainsFunc(r.Election, hasUnknownVotes) {
		fmt.Fprint(out, "  A vote is unknown unless the logs of both the voter and the candidate were provided.\n")
	}
}

// explainChance describes how the voters would respond to a candidate that needs majority
// votes to win.
func explainChance(c copies.Candidate, majority int) string {
	if c.Dead {
		return "the node is listed in --dead"
	}

	reason := text.Nodes("node", c.Grants) + " would vote for it"
	if c.Chance == copies.CannotWin {
		reason = fmt.Sprintf("too few votes (%d needed); only %s", majority, reason)
	}
	if len(c.Refuses) > 0 {
		reason += fmt.Sprintf("; %s would not (more recent log)", text.Nodes("node", c.Refuses))
	}
	if len(c.Unknown) > 0 {
		reason += fmt.Sprintf("; unknown how %s would vote", text.Nodes("node", c.Unknown))
	}
	return reason
}
