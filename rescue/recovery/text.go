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
	w.section("What may be missing")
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
	Static:     "static voters (kraft.version 0): controller.quorum.voters stays as it is on every node",
	Standalone: "voters in the log (kraft.version 1): the node of the seed becomes the only voter",
	Endpoints:  "voters in the log (kraft.version 1): the same voters at new addresses",
}

func (w *writer) head(p *Plan) {
	fmt.Fprintf(w, "Recovery of cluster %s\n\n", cmp.Or(p.ClusterID, "unknown"))
	q := &p.Quorum
	fmt.Fprintf(w, "Voters   %s; dead for good: %s; majority: %d\n", text.IDs(q.Voters), text.IDs(q.Dead), q.Majority)
	fmt.Fprintf(w, "Kind     %s\n", modeWords[p.Mode])
	s := &p.Seed
	fmt.Fprintf(w, "Seed     node %d, from %s: %s\n", s.NodeID, p.Chosen.Name, p.Chosen.Why)
	fmt.Fprintf(w, "         directory ID %s, log %s, epoch %d\n", cmp.Or(s.DirectoryID, "none"), copies.Span(s.StartOffset, s.EndOffset), s.Epoch)
	safe := "nothing that was committed is missing"
	if !p.Loss.Safe {
		safe = fmt.Sprintf("COMMITTED RECORDS MAY BE MISSING: all after offset %d, written %s", p.Loss.Kept-1, cmp.Or(image.Time(int64(p.chosen().LastTime)), "at an unknown time"))
		if p.Loss.From > 0 {
			safe += fmt.Sprintf("; nothing before offset %d is missing", p.Loss.From)
		}
	}
	fmt.Fprintf(w, "Loss     %s\n", safe)
	if p.Advance != (Advance{}) {
		fmt.Fprintf(w, "Advance  %s\n", p.Advance)
	}
}

func (w *writer) copies(p *Plan) {
	w.section("Copies, the one that goes furthest first")
	fmt.Fprintln(w, "  NODE\tROLE\tUSABLE\tLAST EPOCH\tLAST TIME\tHEARD OF EPOCH\tCOPY")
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
		usable, last := "nothing", "-"
		if c.EndOffset >= 0 {
			usable, last = copies.Span(c.StartOffset, c.EndOffset), fmt.Sprint(c.LastEpoch)
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\t%s\t%d\t%s\n", node, role, usable, last, cmp.Or(image.Time(int64(c.LastTime)), "-"), c.CurrentEpoch, c.Name)
	}
	for _, c := range p.Copies {
		for _, trouble := range c.Troubles {
			w.item("%s: %s", c.Name, trouble)
		}
	}
}

func (w *writer) replicas(r *Replicas) {
	if len(r.DeadBrokers)+len(r.DeadDirectories)+r.Changed == 0 {
		return
	}
	w.section("Topic data")
	if len(r.DeadBrokers) > 0 {
		w.item("The seed fences %s and takes the replicas there out of sync. With empty disks they copy the data from the surviving replicas.", text.Nodes("broker", r.DeadBrokers))
	}
	if len(r.DeadDirectories) > 0 {
		w.item("The seed takes the replicas in the lost log directories out of sync: %s.", text.And(r.DeadDirectories))
	}
	if n := len(r.Stopped); n > 0 {
		w.item("%s had one surviving replica in sync until its broker was stopped, which the dead did not confirm. It leads. What they acknowledged after that without it is lost: %s.",
			text.Count(n, "partition"), text.Some(r.Stopped))
	}
	if n := r.Changed - len(r.Stopped) - len(r.Stale) - len(r.Lost); n > 0 {
		w.item("%s lost in-sync replicas and kept others: no acknowledged record is missing.", text.Count(n, "partition"))
	}
	var waiting, led []string
	for _, one := range r.Stale {
		if one.Leader < 0 {
			waiting = append(waiting, one.String())
		} else {
			led = append(led, fmt.Sprintf("%s, led by %d", one.String(), one.Leader))
		}
	}
	if len(waiting) > 0 {
		w.item("THE LAST RECORDS ARE LOST of %s that only had dead replicas in sync. The survivors stay offline and untouched until you decide: --accept-data-loss makes the one that goes furthest the leader. %s.",
			text.Count(len(waiting), "partition"), text.Some(waiting))
	}
	if len(led) > 0 {
		w.item("THE LAST RECORDS ARE LOST of %s that only had dead replicas in sync. As you accept that, a survivor leads: %s.", text.Count(len(led), "partition"), text.Some(led))
	}
	if len(r.Lost) > 0 {
		w.item("ALL RECORDS ARE LOST of %s without a surviving replica, which will be empty: %s.", text.Count(len(r.Lost), "partition"), text.Some(r.Lost))
	}
}

func (s *StalePartition) String() string {
	words := s.Partition + " (survives on " + text.IDs(s.Surviving)
	if len(s.Reaches) > 0 {
		words += "; furthest: " + s.Reaches[0].String()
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
	fmt.Fprintln(w, "  NODE\tROLES\tSTATE\tWHAT IT DOES")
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
