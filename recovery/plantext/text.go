package plantext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// Review returns what the operator must review: the summary, what is lost, and the warnings that
// apply to this cluster. Text that comes from logs or disks is escaped.
func Review(plan *recovery.Plan) string {
	return formatPlan(plan, (*planWriter).writeReview)
}

// Verbose is like [Review], but also explains how the plan was derived from the metadata logs
// and the disks. The table of those logs is fitted to width, unless width is 0. The other tables
// have instructions and data loss warnings, so they are always complete.
func Verbose(plan *recovery.Plan, width int) string {
	return formatPlan(plan, func(w *planWriter, p *recovery.Plan) {
		w.writeReview(p)
		w.writeReasoning(p, width)
	})
}

// MissingInputText says which disks the plan lacks, or returns "" if it can be reviewed. It replaces
// [Review], whose losses and warnings would change with those disks.
func MissingInputText(plan *recovery.Plan, given recovery.Consent) string {
	// The steps deal with diverged logs and running controllers first.
	hasRunningControllers := plan.RunningLeader() != nil || len(plan.ControllerLogsInUse()) > 0
	if !plan.LacksDisks(given) || plan.Chosen.Undecided || hasRunningControllers {
		return ""
	}
	return formatPlan(plan, func(w *planWriter, p *recovery.Plan) {
		fmt.Fprintf(w, "No plan yet. The disks of %s were not examined, so a recovery could delete topic records.\n",
			text.Nodes("broker", p.TopicData.UnseenBrokers))
		for _, sentence := range describeStaleBackups(p) {
			fmt.Fprintln(w, sentence)
		}

		// These tell the operator to look for a newer metadata log too, and which nodes there are to pass.
		if !p.Loss.Safe {
			fmt.Fprintln(w, summarizeMetadataRisk(p))
		}
		w.writeNodes(p.Nodes)
	})
}

// formatPlan returns the text that write produces.
func formatPlan(plan *recovery.Plan, write func(*planWriter, *recovery.Plan)) string {
	// Escaping copies the plan. Drop the fields that the text does not show, because they
	// can have a million entries.
	shown := *plan
	shown.TopicData.Ends = nil
	shown.TopicData.TopicIDs = nil
	shown.InSync = nil
	shown.HighWatermarks = nil
	escaped := text.Escaped(&shown)

	var w planWriter
	if plan.RunningLeader() != nil {
		w.WriteString(describeRunningLeader(plan.RunningLeader()))
	}
	write(&w, escaped)
	return w.String()
}

// writeReview writes the sections on which the operator's decision depends.
func (w *planWriter) writeReview(p *recovery.Plan) {
	w.writeSummary(p)
	w.writeNodes(p.Nodes)
	w.writeList("What is lost", slices.Concat(listDroppedFields(p), listMetadataLosses(p), listRecordLosses(p)))
	w.writeAdoptions(p.TopicData.Adoptions)
	w.writeTieredStorage(p)
	w.writeClients(p)
	w.writeList("Warnings", slices.Concat(
		damagedLogWarnings(p), p.Warnings, refetchWarnings(p), retentionWarnings(&p.Retention)))
}

// planWriter writes the sections of a plan.
type planWriter struct{ strings.Builder }

// section starts a section with the given title.
func (w *planWriter) section(title string) { fmt.Fprintf(w, "\n%s\n", title) }

// item writes an item of a bulleted list.
func (w *planWriter) item(format string, args ...any) { fmt.Fprintf(w, "- "+format+"\n", args...) }

// writeList writes a section that consists of a bulleted list, unless the list is empty.
func (w *planWriter) writeList(title string, items []string) {
	if len(items) == 0 {
		return
	}
	w.section(title)
	for _, item := range items {
		w.item("%s", item)
	}
}

// writeSummary writes the title of the plan and the overview of its decisions.
func (w *planWriter) writeSummary(p *recovery.Plan) {
	fmt.Fprintf(w, "Recovery plan for cluster %s\n", cmp.Or(p.ClusterID, "unknown"))
	fmt.Fprintf(w, "Summary  %s\n", SummarizeRisk(p))
	fmt.Fprintf(w, "Source   %s\n", describeSource(p))
	fmt.Fprintf(w, "Quorum   %s\n", describeMode(p))
}

// describeMode returns the text of the plan's "Quorum" line.
func describeMode(p *recovery.Plan) string {
	voters := "voters " + text.IDList(p.Quorum.Voters)
	switch p.Mode {
	case recovery.Static:
		return fmt.Sprintf("static, with %s; do not change the IDs in controller.quorum.voters", voters)
	case recovery.Endpoints:
		return fmt.Sprintf("dynamic, with %s, which move to new addresses", voters)
	default:
		return fmt.Sprintf("dynamic, with %s; node %d becomes the only voter at first", voters, p.Seed.NodeID)
	}
}

// damagedLogWarnings returns the problems of the source log, and names the other logs that have any.
func damagedLogWarnings(p *recovery.Plan) recovery.Sentences {
	var warnings recovery.Sentences
	var others []string
	for _, log := range p.Copies {
		switch {
		case log.Name == p.Chosen.Name:
			for _, trouble := range log.Troubles {
				warnings.Addf("Source log: %s", trouble)
			}
		case len(log.Troubles) > 0:
			others = append(others, log.Name)
		}
	}
	if len(others) > 0 {
		warnings.Addf("Add --verbose to see the problems with the metadata log in %s.", text.JoinFirstTen(others))
	}
	return warnings
}

// groupConsecutive splits items wherever an item does not belong with the one before it.
func groupConsecutive[T any](items []T, belongTogether func(a, b T) bool) [][]T {
	var groups [][]T
	for i, item := range items {
		if i == 0 || !belongTogether(items[i-1], item) {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], item)
	}
	return groups
}

// writeNodes writes the table of nodes, which must be sorted by ID. Each controller has its own
// row, and brokers with consecutive IDs and identical columns share one.
func (w *planWriter) writeNodes(nodes []recovery.Node) {
	if len(nodes) == 0 {
		return
	}
	shareRow := func(a, b recovery.Node) bool {
		return b.ID == a.ID+1 && slices.Equal(nodeCells(&a), nodeCells(&b)) &&
			!slices.Contains(a.Roles, recovery.RoleController)
	}

	t := table.Table{Title: "\n", Columns: table.Columns("NODE", "ROLES", "STATE", "ACTION")}
	for _, row := range groupConsecutive(nodes, shareRow) {
		ids := fmt.Sprint(row[0].ID)
		if len(row) > 1 {
			ids += fmt.Sprintf("-%d", row[len(row)-1].ID)
		}
		t.AddStrings(append([]string{ids}, nodeCells(&row[0])...))
	}
	w.WriteString(t.String())
}

// nodeCells returns the roles, state and action of the node.
func nodeCells(n *recovery.Node) []string {
	state := "survives"
	switch {
	case n.Dead:
		state = "dead"
	case n.Running:
		state = "running"
	case n.PartlyLost || len(n.DeadDirectories) > 0:
		state = "partly lost"
	}
	return []string{strings.Join(n.Roles, ","), state, n.Task}
}
