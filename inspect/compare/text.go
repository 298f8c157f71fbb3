package compare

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

// shownChanges is how many differences of state the text shows for a copy.
const shownChanges = 10

// Text returns the report for people.
func (r *Report) Text() string {
	r = text.Escaped(r)
	var b strings.Builder
	out := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	if r.ClusterID != "" {
		fmt.Fprintf(out, "Cluster %s, ", r.ClusterID)
	}
	fmt.Fprintf(out, "voters %s", text.IDList(r.Voters))
	if len(r.Dead) > 0 {
		fmt.Fprintf(out, ", dead voters %s", text.IDList(r.Dead))
	}
	fmt.Fprint(out, "\n\n")
	r.writeCopies(out)
	r.writeLeaders(out)
	r.writeDifference(out)
	r.writeStates(out)
	r.writeElection(out)
	fmt.Fprintf(out, "\nConclusion\n- %s\n", strings.Join(r.Verdict.Words, "\n- "))
	_ = out.Flush() // a strings.Builder takes everything
	return b.String()
}

func (r *Report) writeCopies(out io.Writer) {
	fmt.Fprintln(out, "NODE\tROLE\tOFFSETS\tLAST EPOCH\tLAST RECORD\tKNOWN LEADER\tVOTED FOR\tCOMPARISON\tSOURCE")
	for _, c := range r.Copies {
		node, role, leader, voted := "?", "observer", "?", "?"
		if c.NodeID != nil {
			node = fmt.Sprint(*c.NodeID)
		}
		if c.Voter {
			role = "voter"
		}
		if q := c.Quorum; q != nil {
			leader, voted = fmt.Sprintf("%s, epoch %d", whom(q.LeaderID), q.LeaderEpoch), whom(q.VotedID)
		}
		relation := string(c.Relation)
		if c.Relation == Diverged || c.Relation == Damaged {
			relation += fmt.Sprintf(" at offset %d (%s missing, %d extra)",
				c.AgreesUntil, text.Count(c.Lacks, "batch"), c.Extra)
		}
		fmt.Fprintf(out, "%s\t%s\t%s\t%d\t%s\t%s\t%s\t%s\t%s\n", node, role, copies.Span(c.StartOffset, c.EndOffset), c.LastEpoch,
			cmp.Or(image.Time(int64(c.LastTime)), "-"), leader, voted, relation, c.Name)
	}
	for _, c := range r.Copies {
		for _, t := range c.Notes {
			fmt.Fprintf(out, "- %s: %s\n", c.Name, t)
		}
		for _, f := range c.Findings {
			fmt.Fprintf(out, "- %s is incomplete: %s\n", c.Name, f.Message)
			for _, evidence := range f.Evidence {
				fmt.Fprintf(out, "    %s\n", evidence)
			}
		}
	}
}

func whom(id int32) string {
	if id < 0 {
		return "none"
	}
	return fmt.Sprintf("node %d", id)
}

// writeLeaders shows who led when, according to the reference.
func (r *Report) writeLeaders(out io.Writer) {
	for _, c := range r.Copies {
		if c.Name != r.Reference || len(c.Epochs) == 0 {
			continue
		}
		fmt.Fprintf(out, "\nQuorum leaders according to the metadata log in %s\n", c.Name)
		for i, e := range c.Epochs {
			end := c.EndOffset
			if i+1 < len(c.Epochs) {
				end = c.Epochs[i+1].Start
			}
			leader := "leader not recorded in the available log segments"
			if e.Leader >= 0 {
				leader = fmt.Sprintf("node %d", e.Leader)
			}
			fmt.Fprintf(out, "  epoch %d: %s, offsets %s\n", e.Epoch, leader, copies.Span(e.Start, end))
		}
		return
	}
}

func (r *Report) writeDifference(out io.Writer) {
	fmt.Fprint(out, "\n")
	if r.CommonUntil > 0 {
		fmt.Fprintf(out, "All metadata logs are identical up to offset %d.\n", r.CommonUntil-1)
	} else {
		fmt.Fprint(out, "The metadata logs do not begin with the same records.\n")
	}
	d := r.Difference
	if d == nil {
		return
	}
	cause := "the logs diverge"
	if d.Kind == Damaged {
		cause = "a log is damaged"
	}
	fmt.Fprintf(out, "The first difference is at offset %d, where %s:\n", d.Offset, cause)
	for _, s := range d.Sides {
		if s.Batch == nil {
			fmt.Fprintf(out, "  %s: no readable batch at this offset\n", s.Copy)
			continue
		}
		v := s.Batch
		fmt.Fprintf(out, "  %s: offsets %d-%d, epoch %d, %s, %d bytes at byte %d of %s, CRC %08x\n", s.Copy, v.BaseOffset, v.LastOffset, v.LeaderEpoch,
			image.Time(int64(v.Time)), v.Size, v.Position, v.File, v.CRC)
		if v.Damage != "" {
			fmt.Fprintf(out, "    corrupt: %s\n", v.Damage)
		}
		for _, rec := range v.Records {
			fmt.Fprintf(out, "    %d %s %s\n", rec.Offset, rec.Type, rec.Data)
		}
	}
}

func (r *Report) writeStates(out io.Writer) {
	for _, s := range r.States {
		if s.SameOffset {
			fmt.Fprintf(out, "\nThe metadata in %s differs from %[3]s, although both should be identical before "+
				"offset %[2]d: ",
				s.Copy, s.Offset, r.Reference)
		} else {
			fmt.Fprintf(out, "\nLatest metadata in %s compared with %s: ", s.Copy, r.Reference)
		}
		fmt.Fprintf(out, "%s added, %d removed, %d changed\n", text.Count(s.Added, "entry"), s.Removed, s.Changed)
		for i, c := range s.Changes {
			if i == shownChanges {
				fmt.Fprintf(out, "  ... and %d more\n", s.Added+s.Removed+s.Changed-i)
				break
			}
			fmt.Fprintf(out, "  %s\n", line(c))
		}
	}
}

// line returns a change on one line.
func line(c image.Change) string {
	sign := map[image.Operation]string{image.Added: "+", image.Removed: "-"}[c.Operation]
	if sign != "" {
		return sign + " " + c.Path
	}
	parts := text.Each(c.Fields, func(f image.FieldChange) string {
		return strings.TrimSpace(fmt.Sprintf("%s %v → %v", f.Name, cmp.Or[any](f.Old, "none"), cmp.Or[any](f.New, "none")))
	})
	return "~ " + c.Path + ": " + strings.Join(parts, ", ")
}

func (r *Report) writeElection(out io.Writer) {
	if len(r.Election) == 0 {
		return
	}
	fmt.Fprint(out, "\nPossible results of a quorum election with these logs\n")
	unpredictable := false
	for _, c := range r.Election {
		why := text.Nodes("node", c.Grants) + " would vote for it"
		if c.Chance == copies.Cannot {
			why = fmt.Sprintf("too few votes (%d needed); only %s", r.Majority, why)
		}
		if len(c.Refuses) > 0 {
			why += fmt.Sprintf("; %s would not (more recent log)", text.Nodes("node", c.Refuses))
		}
		if len(c.Unknown) > 0 {
			why += fmt.Sprintf("; unknown how %s would vote", text.Nodes("node", c.Unknown))
			unpredictable = unpredictable || !c.Dead
		}
		if c.Dead {
			why = "the node is listed in --dead"
		}
		fmt.Fprintf(out, "  node %d %s: %s\n", c.Voter, strings.ReplaceAll(string(c.Chance), "-", " "), why)
	}
	if unpredictable {
		fmt.Fprint(out, "  A vote is unknown unless the logs of both the voter and the candidate were provided.\n")
	}
}
