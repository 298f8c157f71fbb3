package progress

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
)

// goals completes the phrase "to ..." in a heading, for each value of Step.To.
var goals = map[string]string{
	string(zkmigration.PreMigration): "start the migration",
	string(zkmigration.DualWrite):    "reach the dual-write stage",
	string(zkmigration.Finalised):    "finalize the migration",
	targetKafka4:                     "upgrade to Kafka 4",
	targetZooKeeper:                  "return to ZooKeeper",
}

// modeLabels are the names of the modes in the table of nodes.
var modeLabels = map[zkmigration.Mode]string{
	"":                             "-", // the mode is unknown
	zkmigration.ZooKeeper:          "ZooKeeper",
	zkmigration.ZooKeeperMigrating: "ZooKeeper, migrating",
	zkmigration.KRaft:              "KRaft",
	zkmigration.KRaftMigrating:     "KRaft, migration on",
}

// MaxListItems limits the length of each list in text output, including the lists of findings.
// JSON output is complete.
const MaxListItems = 20

// Sections returns the text form of the report. The table of nodes is fitted to width, unless
// width is 0.
func (r *Report) Sections(width int) []finding.Section {
	r = text.Escaped(r)

	var state strings.Builder
	writeStage(&state, r)
	writeSources(&state, r)
	writeStages(&state, r.Stages)
	writeAbortedTransfers(&state, r.Aborted)
	if r.Transfer != nil {
		writeTransfer(&state, r.Transfer)
	}
	writeNodes(&state, r.Nodes, width)

	var steps strings.Builder
	writeStep(&steps, nextStepsTitle(r), r.Next)
	writeStep(&steps, stepTitle("ROLLBACK", r.Back), r.Back)

	var comparison strings.Builder
	if r.Compared != nil {
		writeComparison(&comparison, r.Compared)
	}

	return []finding.Section{
		{Text: state.String()},
		findingsSection(blockersTitle(r.Next), r.Blockers()),
		findingsSection("WARNINGS (these do not block the migration)", r.Warnings()),
		notCheckedSection(r.NotChecked),
		{Text: steps.String()},
		{Text: comparison.String()},
	}
}

// writeList writes the title and up to MaxListItems items, or nothing if there are none.
func writeList[T any](out *strings.Builder, title, indent string, items []T, format func(T) string) {
	if len(items) == 0 {
		return
	}

	fmt.Fprintln(out, title)
	for _, item := range items[:min(len(items), MaxListItems)] {
		fmt.Fprintln(out, indent+format(item))
	}
	if omitted := len(items) - MaxListItems; omitted > 0 {
		fmt.Fprintf(out, "%s... and %d more; use --output json to list all\n", indent, omitted)
	}
}

// label returns the name of the stage in text output. The JSON value of the last stage
// keeps its British spelling, because scripts compare it.
func label(s zkmigration.Stage) string {
	if s == zkmigration.Finalised {
		return "finalized"
	}
	return string(s)
}

// writeStage writes the current stage, its position among all stages and its explanation.
func writeStage(out *strings.Builder, r *Report) {
	stage := label(r.Stage)
	nothingToMigrate := r.Done && r.Stage == zkmigration.None
	switch {
	case r.Hybrid:
		fmt.Fprintf(out, "Migration stage: %s (hybrid: some brokers still run in ZooKeeper mode)\n", stage)
	case nothingToMigrate:
		fmt.Fprintln(out, "Migration stage: none (nothing to migrate)")
	case r.Done:
		fmt.Fprintf(out, "Migration stage: %s (the migration is complete)\n", stage)
	default:
		fmt.Fprintf(out, "Migration stage: %s\n", stage)
	}

	if !nothingToMigrate && r.Stage != zkmigration.Unknown {
		fmt.Fprintf(out, "  %s\n", formatProgress(r.Stage))
	}
	fmt.Fprintf(out, "  %s\n", r.Why)
}

// formatProgress lists all stages with the current one in brackets, as in
// "none → [pre-migration] → dual-write → finalized".
func formatProgress(current zkmigration.Stage) string {
	labels := sliceutil.Map(zkmigration.Stages, func(stage zkmigration.Stage) string {
		if stage == current {
			return "[" + label(stage) + "]"
		}
		return label(stage)
	})
	return strings.Join(labels, " → ")
}

// writeSources identifies the cluster and the metadata logs that were read.
func writeSources(out *strings.Builder, r *Report) {
	if r.ClusterID != "" || r.MetadataVersion != "" {
		fmt.Fprintf(out, "\nCluster %s, metadata.version %s\n",
			cmp.Or(r.ClusterID, "none"), cmp.Or(r.MetadataVersion, "none"))
	}

	if r.Log == nil {
		return
	}
	if r.Log.LastOffset < 0 {
		fmt.Fprintf(out, "The metadata log in %s has no records yet\n", r.Log.Name)
	} else {
		fmt.Fprintf(out, "Read the metadata log in %s up to offset %d (epoch %d, %s)\n", r.Log.Name,
			r.Log.LastOffset, r.Log.LastEpoch, r.Log.Time)
	}

	for _, c := range r.Copies {
		if c.Name != r.Log.Name {
			fmt.Fprintf(out, "  not used: the log in %s %s\n", c.Name, describeCopy(c))
		}
	}
}

// describeCopy describes how a metadata log relates to the log that the report is based on.
func describeCopy(c zkmigration.CopyRead) string {
	var relation string
	switch c.Relation {
	case compare.Empty:
		return "is empty"
	case compare.Behind:
		relation = "is behind"
	case compare.Diverged:
		relation = "has diverged"
	case compare.Damaged:
		relation = "is corrupt"
	case compare.NoOverlap:
		relation = "covers different offsets"
	default:
		relation = "is identical"
	}

	lastOffset := c.EndOffset - 1
	return fmt.Sprintf("%s (last offset %d)", relation, lastOffset)
}

// writeStages writes when each stage began.
func writeStages(out *strings.Builder, transitions []zkmigration.Transition) {
	stages := table.Table{Title: "\nSTAGES\n", Indent: "  "}
	for _, t := range transitions {
		since := "since"
		if t.AtOrBefore {
			since = "at or before"
		}
		stages.Add(label(t.Stage), since, fmt.Sprintf("offset %d", t.Offset), fmt.Sprintf("epoch %d", t.LeaderEpoch),
			t.Time, t.State)
	}
	out.WriteString(stages.String())
}

// writeAbortedTransfers writes the aborted attempts to copy the metadata from ZooKeeper.
func writeAbortedTransfers(out *strings.Builder, aborted []zkmigration.Aborted) {
	for _, a := range aborted {
		fmt.Fprintf(out,
			"\nThe metadata copy from ZooKeeper that began at offset %d was aborted at offset %d: %s\n",
			a.Begin.Offset, a.Abort.Offset, cmp.Or(a.Reason, "no reason is recorded"))
	}
}

// writeTransfer writes when the metadata was copied, and how many records of each type.
func writeTransfer(out *strings.Builder, transfer *zkmigration.Transfer) {
	method := "in one metadata transaction"
	if !transfer.Transaction {
		method = "without a metadata transaction, so the count starts at the pre-migration stage"
	}
	extent := fmt.Sprintf(" from offset %d, not finished", transfer.Begin.Offset)
	if end := transfer.End; end != nil {
		extent = fmt.Sprintf(" at offsets %d to %d, finished at %s", transfer.Begin.Offset, end.Offset, end.Time)
	}
	fmt.Fprintf(out, "\nCOPIED FROM ZOOKEEPER: %s%s (%s)\n",
		text.Count(transfer.Records, "metadata record"), extent, method)

	counts := table.Table{Indent: "  ", Columns: table.Columns("RECORD TYPE", "COUNT")}
	for _, name := range zkmigration.TransferredTypes {
		if count := transfer.Types[name]; count != 0 {
			counts.Add(name, count)
		}
	}
	out.WriteString(counts.String())
}

// writeNodes writes the table of nodes.
func writeNodes(out *strings.Builder, nodes []zkmigration.Node, width int) {
	t := table.Table{Title: "\nNODES\n", Indent: "  ", Columns: []table.Column{
		{Heading: "ID"},
		{Heading: "ROLE"},
		{Heading: "RUNNING AS"},
		{Heading: "REGISTERED AT", HideOrder: 1},
		{Heading: "CONFIGURED AS"},
		{Heading: "META.PROPERTIES"},
		{Heading: "CONFIGURATION FILE", HideOrder: 2, IsElastic: true},
	}}
	for _, n := range nodes {
		t.Add(nodeRow(n)...)
	}
	out.WriteString(t.Fit(width))
}

// nodeRow returns the cells of a node in the table of nodes.
func nodeRow(n zkmigration.Node) []any {
	id := "?"
	if n.ID >= 0 {
		id = fmt.Sprint(n.ID)
	}

	runningAs := modeLabels[n.Runs]
	if n.Fenced {
		runningAs += " (fenced)"
	}

	registeredAt := "-"
	if n.Registered != nil {
		registeredAt = fmt.Sprintf("offset %d", n.Registered.Offset)
	}

	metaVersion := "-"
	if n.MetaVersion != nil {
		metaVersion = fmt.Sprintf("v%d", *n.MetaVersion)
	}

	return []any{
		id, formatRole(n), runningAs, registeredAt, modeLabels[n.Configured], metaVersion, cmp.Or(n.Config, "none"),
	}
}

// formatRole returns the cell for the ROLE column, such as "controller, voter".
func formatRole(n zkmigration.Node) string {
	role := "-"
	switch {
	case n.Broker && n.Controller:
		role = "both"
	case n.Broker:
		role = "broker"
	case n.Controller:
		role = "controller"
	}

	if n.Voter {
		role += ", voter"
	}
	return role
}

// findingsSection returns the findings under a title, or an empty section if there are none.
func findingsSection(title string, findings []finding.Finding) finding.Section {
	if len(findings) == 0 {
		return finding.Section{}
	}
	return finding.Section{
		Text:   "\n" + title + "\n",
		Report: finding.Report{Findings: sliceutil.Map(findings, withNodeAndOffset)},
	}
}

// notCheckedSection lists what could not be checked, or is empty.
func notCheckedSection(skipped []finding.Skipped) finding.Section {
	var out strings.Builder
	writeList(&out, "\nNOT CHECKED", "  ", skipped, finding.Skipped.String)
	return finding.Section{Text: out.String()}
}

// withNodeAndOffset returns f as it is printed. The messages of the rules name neither the
// node nor the record, and the title of the section already states the consequence.
func withNodeAndOffset(f finding.Finding) finding.Finding {
	if f.NodeID != nil {
		f.Message = fmt.Sprintf("node %d: %s", *f.NodeID, f.Message)
	}
	if f.Offset != nil {
		f.Evidence = slices.Concat([]string{fmt.Sprintf("see offset %d of the metadata log", *f.Offset)}, f.Evidence)
	}
	f.Why = ""
	return f
}

// blockersTitle returns the heading for the findings that block the next step.
func blockersTitle(next Step) string {
	if next.To == "" {
		return "TO FIX FIRST"
	}
	return "BLOCKERS (must be fixed to " + goals[next.To] + ")"
}

// nextStepsTitle returns the heading for r.Next.
func nextStepsTitle(r *Report) string {
	title := stepTitle("NEXT STEPS", r.Next)

	// In a hybrid cluster, the next steps are themselves the fix for the blockers.
	if len(r.Blockers()) > 0 && !r.Hybrid {
		title += ", after you fix the blockers"
	}
	return title
}

// stepTitle appends the goal of step to title if the goal can be reached.
func stepTitle(title string, step Step) string {
	if step.To == "" || !step.Possible {
		return title
	}
	return title + " (to " + goals[step.To] + ")"
}

// writeStep writes the notes and the numbered actions, or nothing if there are none.
func writeStep(out *strings.Builder, title string, step Step) {
	if len(step.Steps) == 0 && len(step.Notes) == 0 {
		return
	}

	fmt.Fprintf(out, "\n%s\n", title)
	for _, note := range step.Notes {
		fmt.Fprintf(out, "  ! %s\n", note)
	}
	for i, action := range step.Steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, action)
	}
}

// writeComparison writes the changes to the metadata since the backup.
func writeComparison(out *strings.Builder, c *Comparison) {
	fmt.Fprintf(out, "\nCHANGES SINCE THE BACKUP %s (last offset %d, %s, stage %s)\n", c.Backup, c.LastOffset,
		cmp.Or(c.Time, "none"), label(c.Stage))
	if c.Younger {
		fmt.Fprint(out, "  ! the backup is newer than the metadata log; you may have swapped DIR and the "+
			"--compare value\n")
	}

	writeList(out, "  in the backup, but now missing or different:", "    ", c.Lost, formatChange)
	writeList(out, "  new since the backup:", "    ", c.New, formatChange)
	if len(c.Lost) == 0 {
		fmt.Fprint(out, "  everything in the backup is still there, unchanged\n")
	}
	fmt.Fprintf(out, "  not listed: %s from normal operation (leaders, ISRs, epochs, registrations)\n",
		text.Count(c.Usual, "change"))
}

// formatChange returns the operation and the path of c. If only one field changed, it adds
// the new value, or the old value for a removal.
func formatChange(c tree.Change) string {
	line := fmt.Sprintf("%-8s %s", c.Operation, c.Path)
	if len(c.Fields) == 1 {
		field := c.Fields[0]
		line += fmt.Sprintf(" %v", cmp.Or(field.New, field.Old))
	}
	return line
}
