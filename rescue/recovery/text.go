package recovery

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Text returns the plan for people.
func Text(p *Plan) string {
	shown := *p
	shown.TopicData.Ends = nil
	shown.TopicData.TopicIDs = nil
	shown.InSync = nil // the text does not have them, and there may be a million
	p = text.Escaped(&shown)
	var b strings.Builder
	w := &writer{tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)}
	w.head(p)
	if p.Rebuild == nil {
		w.copies(p)
		w.section("Metadata changes")
		w.metadataEvidence(&p.TopicData)
	} else {
		w.section("Lost metadata")
	}
	if p.Loss.From > 0 {
		w.item("All committed records before offset %d are present.", p.Loss.From)
	}
	for _, s := range p.Loss.Words {
		w.item("%s", s)
	}
	w.adoptions(p.TopicData.Adoptions)
	w.topicRecords(p)
	if len(p.Warnings) > 0 {
		w.section("Warnings")
	}
	for _, s := range p.Warnings {
		w.item("%s", s)
	}
	w.steps(p)
	fmt.Fprintf(w, "\nPlan %s\n", p.Hash)
	_ = w.Flush() // a strings.Builder takes everything
	return b.String()
}

type writer struct{ *tabwriter.Writer }

func (w *writer) section(title string) { fmt.Fprintf(w, "\n%s\n", title) }

func (w *writer) item(format string, args ...any) { fmt.Fprintf(w, "- "+format+"\n", args...) }

var modeWords = map[Mode]string{
	Static:     "static quorum (kraft.version 0); do not change controller.quorum.voters on any node",
	Standalone: "dynamic quorum (kraft.version 1); the node that receives the recovered log becomes the only voter",
	Endpoints:  "dynamic quorum (kraft.version 1); the same voters move to new addresses",
}

func (w *writer) head(p *Plan) {
	fmt.Fprintf(w, "Recovery plan for cluster %s\n", cmp.Or(p.ClusterID, "unknown"))
	fmt.Fprintf(w, "This plan writes a recovered metadata log to a new directory and installs it on node %d.\n\n",
		p.Seed.NodeID)
	if p.CopyOf == "" {
		fmt.Fprintf(w, "Summary  %s\n", summarizeRisk(p))
	}
	q := &p.Quorum
	lost := "none"
	if len(q.Dead) > 0 {
		lost = text.IDList(q.Dead)
	}
	fmt.Fprintf(w, "Voters   %s; permanently lost: %s; votes needed for a majority: %d\n",
		text.IDList(q.Voters), lost, q.Majority)
	fmt.Fprintf(w, "Quorum   %s\n", modeWords[p.Mode])
	s := &p.Seed
	fmt.Fprintf(w, "Source   %s\n", describeSource(p))
	fmt.Fprintf(w, "Result   recovered metadata log for node %d (directory ID %s, offsets %s, new epoch %d)\n",
		s.NodeID, cmp.Or(s.DirectoryID, "none"), copies.Span(s.StartOffset, s.EndOffset), s.Epoch)
	if p.CopyOf == "" {
		fmt.Fprintf(w, "Loss     of metadata changes: %s\n", describeMetadataLoss(p))
		fmt.Fprintf(w, "         of topic records: %s\n", describeRecordLoss(&p.TopicData))
	}
	if p.Advance != (Advance{}) {
		fmt.Fprintf(w, "Counters %s\n", p.Advance)
	}
}

func (w *writer) copies(p *Plan) {
	w.section("Metadata logs that were compared (most recent first)")
	fmt.Fprintln(w, "  NODE\tROLE\tUSABLE OFFSETS\tLAST RECORD EPOCH\tLAST RECORD TIME\tHIGHEST EPOCH SEEN\tPATH")
	for _, c := range p.Copies {
		node, role := "?", "observer"
		if c.NodeID != nil {
			node = fmt.Sprint(*c.NodeID)
		}
		if c.Voter {
			role = "voter"
		}
		if c.Dead {
			role = "dead voter"
		}
		usable, last := "none", "-"
		if c.EndOffset >= 0 {
			usable, last = copies.Span(c.StartOffset, c.EndOffset), fmt.Sprint(c.LastEpoch)
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\t%s\t%d\t%s\n", node, role, usable, last, cmp.Or(image.Time(int64(c.LastTime)), "-"), c.CurrentEpoch, c.Name)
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

func (w *writer) steps(p *Plan) {
	if len(p.Nodes) > 0 {
		w.nodes(p.Nodes)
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

func writeSteps(w io.Writer, steps []Step) {
	for i, s := range steps {
		fmt.Fprintf(w, "%2d. %s. %s\n", i+1, s.Title, s.Text)
		last := int32(anyMachine)
		for _, c := range s.Commands {
			switch {
			case strings.Contains(c.Line, "ssh://"):
				// The nodes themselves may not be able to connect to each other.
				fmt.Fprintln(w, "      # on the machine where you created this plan")
			case c.Node != last:
				fmt.Fprintf(w, "      # on node %d\n", c.Node)
			}
			last = c.Node
			fmt.Fprintf(w, "      %s\n", c.Line)
		}
	}
}

// manyNodes is how many nodes in a row with the same fate take one line.
const manyNodes = 10

func (w *writer) nodes(list []Node) {
	w.section("Nodes")
	fmt.Fprintln(w, "  NODE\tROLES\tSTATE\tACTION")
	for len(list) > 0 {
		first, alike := list[0], 1
		for alike < len(list) && list[alike].ID == first.ID+int32(alike) && list[alike].fate() == first.fate() {
			alike++
		}
		id := fmt.Sprint(first.ID)
		if alike < manyNodes {
			alike = 1
		} else {
			id = fmt.Sprintf("%d-%d", first.ID, list[alike-1].ID)
		}
		fmt.Fprintf(w, "  %s\t%s\n", id, first.fate())
		list = list[alike:]
	}
}

func (n *Node) fate() string {
	state := "survives"
	switch {
	case n.Dead:
		state = "dead"
	case n.Running:
		state = "running"
	}
	return strings.Join(n.Roles, ",") + "\t" + state + "\t" + n.Task
}

// upper capitalizes the first letter of s, which must be ASCII.
func upper(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// commas lists node IDs as flags take them: "1,2,3".
func commas(list []int32) string { return strings.Join(text.Strings(list), ",") }

// offsets returns the range from one offset up to another, exclusive: "offset 7" or "offsets 3 to 7".
func offsets(from, end int64) string {
	if end-from == 1 {
		return fmt.Sprintf("offset %d", from)
	}
	return fmt.Sprintf("offsets %d to %d", from, end-1)
}

// union returns the IDs in any of the lists, sorted.
func union(lists ...[]int32) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func sortedKeys[V any](m map[int32]V) []int32 { return slices.Sorted(maps.Keys(m)) }
