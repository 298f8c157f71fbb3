package recovery

import (
	"cmp"
	"fmt"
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
	shown.InSync = nil // the text does not have them, and there may be a million
	p = text.Escaped(&shown)
	var b strings.Builder
	w := &writer{tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)}
	w.head(p)
	w.copies(p)
	w.section("Possible metadata loss")
	for _, s := range p.Loss.Words {
		w.item("%s", s)
	}
	w.replicas(&p.Replicas)
	w.section("Warnings")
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
	q := &p.Quorum
	lost := "none"
	if len(q.Dead) > 0 {
		lost = text.IDList(q.Dead)
	}
	fmt.Fprintf(w, "Voters   %s; permanently lost: %s; votes needed for a majority: %d\n",
		text.IDList(q.Voters), lost, q.Majority)
	fmt.Fprintf(w, "Quorum   %s\n", modeWords[p.Mode])
	s := &p.Seed
	fmt.Fprintf(w, "Source   metadata log in %s: %s\n", p.Chosen.Name, p.Chosen.Why)
	fmt.Fprintf(w, "Result   recovered metadata log for node %d (directory ID %s, offsets %s, new epoch %d)\n",
		s.NodeID, cmp.Or(s.DirectoryID, "none"), copies.Span(s.StartOffset, s.EndOffset), s.Epoch)
	safe := "no committed metadata records are missing"
	if !p.Loss.Safe {
		safe = fmt.Sprintf("COMMITTED METADATA RECORDS MAY BE MISSING; the source log ends at offset %d (written %s)",
			p.Loss.Kept-1, cmp.Or(image.Time(int64(p.chosen().LastTime)), "at an unknown time"))
		if p.Loss.From > 0 {
			safe += fmt.Sprintf("\n         all committed records before offset %d are present", p.Loss.From)
		}
	}
	fmt.Fprintf(w, "Loss     %s\n", safe)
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

func (w *writer) replicas(r *Replicas) {
	if len(r.DeadBrokers)+len(r.DeadDirectories)+r.Changed == 0 {
		return
	}
	w.section("Topic data")
	if len(r.DeadBrokers) > 0 {
		w.item("The recovery fences %s and removes the lost replicas from the ISRs. "+
			"A broker that rejoins with empty disks copies its data from the surviving replicas.",
			text.Nodes("broker", r.DeadBrokers))
	}
	if len(r.DeadDirectories) > 0 {
		w.item("The recovery removes the replicas in these lost log directories from the ISRs: %s.",
			text.And(r.DeadDirectories))
	}
	if n := len(r.Stopped); n > 0 {
		w.item("In %s, the new leader is a surviving replica that was in sync until its broker was stopped (the dead "+
			"nodes never confirmed its removal from the ISR). Any records that the dead brokers acknowledged after "+
			"the stop are lost. Affected: %s.",
			text.Count(n, "partition"), text.Some(r.Stopped))
	}
	if n := r.Changed - len(r.Stopped) - len(r.Stale) - len(r.Lost); n > 0 {
		w.item("In %s, some in-sync replicas were lost but at least one survived, so no acknowledged record is missing.",
			text.Count(n, "partition"))
	}
	var waiting, led []string
	for _, one := range r.Stale {
		if one.Leader < 0 {
			waiting = append(waiting, one.String())
		} else {
			led = append(led, fmt.Sprintf("%s with broker %d as leader", one.String(), one.Leader))
		}
	}
	if len(waiting) > 0 {
		w.item("THE LATEST RECORDS ARE LOST in %s whose in-sync replicas are all dead. "+
			"The surviving out-of-sync replicas stay offline and unchanged. "+
			"To elect the most recent surviving replica as leader, pass --accept-data-loss. Affected: %s.",
			text.Count(len(waiting), "partition"), text.Some(waiting))
	}
	if len(led) > 0 {
		w.item("THE LATEST RECORDS ARE LOST in %s whose in-sync replicas are all dead. "+
			"Because you passed --accept-data-loss, a surviving replica becomes the leader. Affected: %s.",
			text.Count(len(led), "partition"), text.Some(led))
	}
	if len(r.Lost) > 0 {
		w.item("ALL RECORDS ARE LOST in %s with no surviving replica. These partitions will be empty: %s.",
			text.Count(len(r.Lost), "partition"), text.Some(r.Lost))
	}
}

func (s *StalePartition) String() string {
	words := s.Partition + " (survives on " + text.Nodes("broker", s.Surviving)
	if len(s.Ends) > 0 {
		words += "; most recent: " + s.Ends[0].String()
	}
	return words + ")"
}

func (w *writer) steps(p *Plan) {
	if len(p.Nodes) > 0 {
		w.nodes(p.Nodes)
	}
	w.section("Steps")
	for i, s := range p.Steps {
		fmt.Fprintf(w, "%2d. %s. %s\n", i+1, s.Title, s.Text)
		last := int32(-1)
		for _, c := range s.Commands {
			if c.Node != last {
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
