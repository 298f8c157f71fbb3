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
func Text(p *Plan) string {
	// Escaping copies the plan. Drop the fields that the text does not show, because they
	// can have a million entries.
	shown := *p
	shown.TopicData.Ends = nil
	shown.TopicData.TopicIDs = nil
	shown.InSync = nil
	p = text.Escaped(&shown)

	var b strings.Builder
	w := &planWriter{tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)}
	w.writeSummary(p)

	if p.Rebuild == nil {
		w.writeCopies(p)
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

	w.writeAdoptions(p.TopicData.Adoptions)
	w.writeTopicRecords(p)

	if len(p.Warnings) > 0 {
		w.section("Warnings")
	}
	for _, warning := range p.Warnings {
		w.item("%s", warning)
	}

	w.writeProcedure(p)
	fmt.Fprintf(w, "\nPlan %s\n", p.Hash)

	_ = w.Flush() // writing to a strings.Builder cannot fail
	return b.String()
}

// planWriter writes the sections of a plan, and aligns tab-separated columns.
type planWriter struct{ *tabwriter.Writer }

// section starts a section with the given title.
func (w *planWriter) section(title string) { fmt.Fprintf(w, "\n%s\n", title) }

// item writes an item of a bulleted list.
func (w *planWriter) item(format string, args ...any) { fmt.Fprintf(w, "- "+format+"\n", args...) }

var modeDescriptions = map[Mode]string{
	Static:     "static quorum (kraft.version 0); do not change controller.quorum.voters on any node",
	Standalone: "dynamic quorum (kraft.version 1); the node that receives the recovered log becomes the only voter",
	Endpoints:  "dynamic quorum (kraft.version 1); the same voters move to new addresses",
}

// writeSummary writes the title of the plan and the overview of its decisions.
func (w *planWriter) writeSummary(p *Plan) {
	fmt.Fprintf(w, "Recovery plan for cluster %s\n", cmp.Or(p.ClusterID, "unknown"))
	fmt.Fprintf(w, "This plan writes a recovered metadata log to a new directory and installs it on node %d.\n\n",
		p.Seed.NodeID)
	if p.CopyOf == "" {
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
	fmt.Fprintf(
		w,
		"Result   recovered metadata log for node %d (directory ID %s, offsets %s, new epoch %d)\n",
		seed.NodeID,
		cmp.Or(seed.DirectoryID, "none"),
		copies.FormatOffsets(seed.StartOffset, seed.EndOffset),
		seed.Epoch,
	)
	if p.CopyOf == "" {
		fmt.Fprintf(w, "Loss     of metadata changes: %s\n", describeMetadataLoss(p))
		fmt.Fprintf(w, "         of topic records: %s\n", describeRecordLoss(&p.TopicData))
	}
	if p.Advance != (Advance{}) {
		fmt.Fprintf(w, "Counters %s\n", p.Advance)
	}
}

// writeCopies writes the table of the compared metadata logs, followed by their problems.
func (w *planWriter) writeCopies(p *Plan) {
	w.section("Metadata logs that were compared (most recent first)")
	fmt.Fprintln(w, "  NODE\tROLE\tUSABLE OFFSETS\tLAST RECORD EPOCH\tLAST RECORD TIME\tHIGHEST EPOCH SEEN\tPATH")
	for _, c := range p.Copies {
		node := "?"
		if c.NodeID != nil {
			node = fmt.Sprint(*c.NodeID)
		}

		role := "observer"
		if c.Voter {
			role = "voter"
		}
		if c.Dead {
			role = "dead voter"
		}

		usable := "none"
		lastEpoch := "-"
		if c.EndOffset >= 0 {
			usable = copies.FormatOffsets(c.StartOffset, c.EndOffset)
			lastEpoch = fmt.Sprint(c.LastEpoch)
		}

		lastTime := cmp.Or(image.FormatTime(int64(c.LastTime)), "-")
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\t%s\t%d\t%s\n", node, role, usable, lastEpoch, lastTime, c.CurrentEpoch,
			c.Name)
	}

	for _, c := range p.Copies {
		if len(c.Troubles) > 0 {
			w.section("Problems with the metadata log in " + c.Name)
		}
		for _, trouble := range c.Troubles {
			w.item("%s", trouble)
		}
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
	for i, s := range steps {
		fmt.Fprintf(w, "%2d. %s. %s\n", i+1, s.Title, s.Text)

		previousNode := int32(anyMachine)
		for _, c := range s.Commands {
			switch {
			case strings.Contains(c.Line, "ssh://"):
				// The nodes themselves may not be able to connect to each other.
				fmt.Fprintln(w, "      # on the machine where you created this plan")
			case c.Node != previousNode:
				fmt.Fprintf(w, "      # on node %d\n", c.Node)
			}
			previousNode = c.Node
			fmt.Fprintf(w, "      %s\n", c.Line)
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
	for len(nodes) > 0 {
		// Count the nodes with consecutive IDs whose rows would be identical.
		first := nodes[0]
		count := 1
		for count < len(nodes) && nodes[count].ID == first.ID+int32(
			count,
		) && nodes[count].columns() == first.columns() {
			count++
		}

		id := fmt.Sprint(first.ID)
		if count < minCollapsedNodes {
			count = 1
		} else {
			id = fmt.Sprintf("%d-%d", first.ID, nodes[count-1].ID)
		}
		fmt.Fprintf(w, "  %s\t%s\n", id, first.columns())
		nodes = nodes[count:]
	}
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
