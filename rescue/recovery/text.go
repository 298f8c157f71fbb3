package recovery

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Text returns the plan formatted for a terminal. Text that comes from logs or disks is
// escaped.
func Text(plan *Plan) string {
	// Escaping copies the plan. Drop the fields that the text does not show, because they
	// can have a million entries.
	shown := *plan
	shown.TopicData.Ends = nil
	shown.TopicData.TopicIDs = nil
	shown.InSync = nil
	p := text.Escaped(&shown)

	var b strings.Builder
	w := newPlanWriter(&b)
	w.writeSummary(p)
	if p.Rebuild == nil {
		w.writeCopies(p.Copies)
	}
	w.writeMetadataLoss(p)
	w.writeAdoptions(p.TopicData.Adoptions)
	w.writeTieredStorage(p)
	w.writeTopicRecords(p)
	w.writeRetention(&p.Retention)
	w.writeList("Warnings", p.Warnings)
	w.writeProcedure(p)
	fmt.Fprintf(w, "\nPlan %s\n", p.Hash)

	_ = w.Flush() // writing to a strings.Builder cannot fail
	return b.String()
}

// planWriter writes the sections of a plan, and aligns tab-separated columns.
type planWriter struct{ *tabwriter.Writer }

// newPlanWriter returns a planWriter that separates columns with two spaces.
func newPlanWriter(out io.Writer) *planWriter {
	const (
		tabWidth = 4
		padding  = 2
	)
	return &planWriter{Writer: tabwriter.NewWriter(out, 0, tabWidth, padding, ' ', 0)}
}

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

// modeDescriptions holds the text of the plan's "Quorum" line.
var modeDescriptions = map[Mode]string{
	Static:     "static quorum (kraft.version 0); do not change controller.quorum.voters on any node",
	Standalone: "dynamic quorum (kraft.version 1); the node that receives the recovered log becomes the only voter",
	Endpoints:  "dynamic quorum (kraft.version 1); the same voters move to new addresses",
}

// writeSummary writes the title of the plan and the overview of its decisions.
func (w *planWriter) writeSummary(p *Plan) {
	isClone := p.CopyOf != "" // a clone leaves the original cluster intact, so nothing is lost

	fmt.Fprintf(w, "Recovery plan for cluster %s\n", cmp.Or(p.ClusterID, "unknown"))
	fmt.Fprintf(w, "This plan writes a recovered metadata log to a new directory and installs it on node %d.\n\n",
		p.Seed.NodeID)
	if !isClone {
		fmt.Fprintf(w, "Summary  %s\n", summarizeRisk(p))
	}

	lost := "none"
	if len(p.Quorum.Dead) > 0 {
		lost = text.IDList(p.Quorum.Dead)
	}
	fmt.Fprintf(w, "Voters   %s; permanently lost: %s; votes needed for a majority: %d\n",
		text.IDList(p.Quorum.Voters), lost, p.Quorum.Majority)
	fmt.Fprintf(w, "Quorum   %s\n", modeDescriptions[p.Mode])

	seed := &p.Seed
	fmt.Fprintf(w, "Source   %s\n", describeSource(p))
	fmt.Fprintf(w, "Result   recovered metadata log for node %d (directory ID %s, offsets %s, new epoch %d)\n",
		seed.NodeID, cmp.Or(seed.DirectoryID, "none"),
		copies.FormatOffsets(seed.StartOffset, seed.EndOffset), seed.Epoch)
	if !isClone {
		fmt.Fprintf(w, "Loss     of metadata changes: %s\n", describeMetadataLoss(p))
		fmt.Fprintf(w, "         of topic records: %s\n", describeRecordLoss(&p.TopicData))
	}
	if p.Advance != (Advance{}) {
		fmt.Fprintf(w, "Counters %s\n", p.Advance)
	}
}

// writeCopies writes the table of the compared metadata logs, followed by their problems.
func (w *planWriter) writeCopies(logs []RankedCopy) {
	w.section("Metadata logs that were compared (most recent first)")
	fmt.Fprintln(w, "  NODE\tROLE\tUSABLE OFFSETS\tLAST RECORD EPOCH\tLAST RECORD TIME\tHIGHEST EPOCH SEEN\tPATH")
	for _, log := range logs {
		fmt.Fprintf(w, "  %s\n", log.columns())
	}

	for _, log := range logs {
		w.writeList("Problems with the metadata log in "+log.Name, log.Troubles)
	}
}

// columns returns the tab-separated row of the log in the table of writeCopies.
func (c *RankedCopy) columns() string {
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

	lastTime := cmp.Or(image.FormatTime(int64(c.LastTime)), "-")
	return fmt.Sprintf("%s\t%s\t%s\t%s\t%s\t%d\t%s", node, role, usable, lastEpoch, lastTime, c.CurrentEpoch, c.Name)
}

// writeMetadataLoss writes the section on the metadata that is or may be lost.
func (w *planWriter) writeMetadataLoss(p *Plan) {
	if p.Rebuild == nil {
		w.section("Metadata changes")
		w.writeMetadataEvidence(&p.TopicData)
	} else {
		w.section("Lost metadata")
	}

	if p.Loss.From > 0 {
		w.item("All committed records before offset %d are present.", p.Loss.From)
	}
	for _, sentence := range p.Loss.Words {
		w.item("%s", sentence)
	}
}

// writeProcedure writes the table of nodes and the steps of the recovery.
func (w *planWriter) writeProcedure(p *Plan) {
	if len(p.Nodes) > 0 {
		w.writeNodes(p.Nodes)
	}
	w.section("Steps")
	writeSteps(w, p.Steps)
}

// StepsText returns steps as a numbered list.
func StepsText(steps []Step) string {
	var b strings.Builder
	writeSteps(&b, text.Escaped(steps))
	return b.String()
}

// writeSteps writes numbered steps. A shell comment indicates where their commands must
// run.
func writeSteps(w io.Writer, steps []Step) {
	for i, step := range steps {
		fmt.Fprintf(w, "%2d. %s. %s\n", i+1, step.Title, step.Text)

		previousNode := int32(anyMachine)
		for _, command := range step.Commands {
			switch {
			case command.usesSSH:
				// The nodes themselves may not be able to connect to each other.
				fmt.Fprintln(w, "      # on the machine where you created this plan")
			case command.Node != previousNode && command.Node != anyMachine:
				fmt.Fprintf(w, "      # on node %d\n", command.Node)
			}
			previousNode = command.Node
			fmt.Fprintf(w, "      %s\n", command.Line)
		}
	}
}

// minCollapsedNodes is the smallest number of consecutive nodes with identical columns
// that share one row.
const minCollapsedNodes = 10

// writeNodes writes the table of nodes, which must be sorted by ID.
func (w *planWriter) writeNodes(nodes []Node) {
	w.section("Nodes")
	fmt.Fprintln(w, "  NODE\tROLES\tSTATE\tACTION")
	for remaining := nodes; len(remaining) > 0; {
		first := remaining[0]
		count := countIdenticalRows(remaining)
		if count < minCollapsedNodes {
			fmt.Fprintf(w, "  %d\t%s\n", first.ID, first.columns())
			remaining = remaining[1:]
			continue
		}
		fmt.Fprintf(w, "  %d-%d\t%s\n", first.ID, remaining[count-1].ID, first.columns())
		remaining = remaining[count:]
	}
}

// countIdenticalRows returns how many nodes at the start of nodes, which must not be empty,
// have consecutive IDs and identical columns.
func countIdenticalRows(nodes []Node) int {
	for i := 1; i < len(nodes); i++ {
		if nodes[i].ID != nodes[i-1].ID+1 || nodes[i].columns() != nodes[0].columns() {
			return i
		}
	}
	return len(nodes)
}

// columns returns the tab-separated roles, state and action of the node.
func (n *Node) columns() string {
	state := "survives"
	switch {
	case n.Dead:
		state = "dead"
	case n.Running:
		state = "running"
	}
	return strings.Join(n.Roles, ",") + "\t" + state + "\t" + n.Task
}
