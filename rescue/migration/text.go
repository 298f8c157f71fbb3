package migration

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// WriteText writes a report for people. The error is that of w.
func WriteText(w io.Writer, r *Report) error {
	r = text.Escaped(r)
	out := bufio.NewWriter(w) // it keeps errors until it is flushed
	r.head(out)
	text.Table(out, "\nSTAGES\n", "", r.Stages, func(s Transition) string {
		since := "since"
		if s.AtOrBefore {
			since = "at or before"
		}
		return fmt.Sprintf("  %s\t%s\toffset %d\tepoch %d\t%s\t%s", s.Stage.label(), since, s.Offset, s.LeaderEpoch, s.Time, s.State)
	})
	r.transfer(out)
	const header = "  ID\tROLE\tRUNNING AS\tREGISTERED AT\tCONFIGURED AS\tMETA.PROPERTIES\tCONFIGURATION FILE"
	text.Table(out, "\nNODES\n", header, r.Nodes, Node.line)
	blocks := "TO FIX FIRST"
	if r.Next.To != "" {
		blocks = "BLOCKERS (must be fixed to " + goals[r.Next.To] + ")"
	}
	list(out, "\n"+blocks, "  ", r.Blockers, lines)
	list(out, "\nWARNINGS (these do not block the migration)", "  ", r.Warnings, lines)
	r.Next.text(out, "NEXT STEPS", len(r.Blockers) > 0 && !r.Hybrid)
	r.Back.text(out, "ROLLBACK", false)
	r.Kafka4.text(out)
	if r.Compared != nil {
		r.Compared.text(out)
	}
	return out.Flush()
}

// list writes a title and the beginning of a list; JSON has all of it.
func list[T any](out io.Writer, title, indent string, all []T, line func(T) string) {
	const most = 20
	if len(all) > 0 {
		fmt.Fprintln(out, title)
	}
	for _, one := range all[:min(len(all), most)] {
		fmt.Fprintln(out, indent+line(one))
	}
	if more := len(all) - most; more > 0 {
		fmt.Fprintf(out, "%s... and %d more; use --output json to list all\n", indent, more)
	}
}

// label returns the name of the stage in text output. The JSON value of the last stage
// keeps its British spelling, because scripts compare it.
func (s Stage) label() string {
	if s == Finalised {
		return "finalized"
	}
	return string(s)
}

func (r *Report) head(out io.Writer) {
	switch {
	case r.Hybrid:
		fmt.Fprintf(out, "Migration stage: %s (hybrid: some brokers still run in ZooKeeper mode)\n", r.Stage.label())
	case r.Done && r.Stage == None:
		fmt.Fprintln(out, "Migration stage: none (nothing to migrate)")
	case r.Done:
		fmt.Fprintf(out, "Migration stage: %s (the migration is complete)\n", r.Stage.label())
	default:
		fmt.Fprintf(out, "Migration stage: %s\n", r.Stage.label())
	}
	if !r.Done || r.Stage != None {
		way := " none → pre-migration → dual-write → finalized "
		fmt.Fprintln(out, " "+strings.TrimRight(strings.Replace(way, " "+r.Stage.label()+" ", " ["+r.Stage.label()+"] ", 1), " "))
	}
	fmt.Fprintf(out, "  %s\n", r.Why)
	if r.ClusterID != "" || r.MetadataVersion != "" {
		fmt.Fprintf(out, "\nCluster %s, metadata.version %s\n", cmp.Or(r.ClusterID, "none"), cmp.Or(r.MetadataVersion, "none"))
	}
	switch {
	case r.Log == nil:
		return
	case r.Log.LastOffset < 0:
		fmt.Fprintf(out, "The metadata log in %s has no records yet\n", r.Log.Name)
	default:
		fmt.Fprintf(out, "Read the metadata log in %s up to offset %d (epoch %d, %s)\n", r.Log.Name,
			r.Log.LastOffset, r.Log.LastEpoch, r.Log.Time)
	}
	for _, c := range r.Copies {
		if c.Name != r.Log.Name {
			fmt.Fprintf(out, "  not used: the log in %s %s\n", c.Name, c.description())
		}
	}
}

func (r *Report) transfer(out io.Writer) {
	for _, a := range r.Aborted {
		fmt.Fprintf(out,
			"\nThe metadata copy from ZooKeeper that began at offset %d was aborted at offset %d: %s\n",
			a.Begin.Offset, a.Abort.Offset, cmp.Or(a.Reason, "no reason is recorded"))
	}
	c := r.Transfer
	if c == nil {
		return
	}
	how := "in one metadata transaction"
	if !c.Transaction {
		how = "without a metadata transaction, so the count starts at the pre-migration stage"
	}
	extent := fmt.Sprintf(" from offset %d, not finished", c.Begin.Offset)
	if c.End != nil {
		extent = fmt.Sprintf(" at offsets %d to %d, finished at %s", c.Begin.Offset, c.End.Offset, c.End.Time)
	}
	fmt.Fprintf(out, "\nCOPIED FROM ZOOKEEPER: %s%s (%s)\n", text.Count(c.Records, "metadata record"), extent, how)
	names := slices.DeleteFunc(slices.Clone(copied), func(name string) bool { return c.Types[name] == 0 })
	text.Table(out, "", "  RECORD TYPE\tCOUNT", names, func(name string) string {
		return fmt.Sprintf("  %s\t%d",
			name, c.Types[name])
	})
}

var modes = map[Mode]string{
	"": "-", ZooKeeper: "ZooKeeper", Migrating: "ZooKeeper, migrating", KRaft: "KRaft", Guiding: "KRaft, migration on",
}

// line returns a node as a table has it. An ID below 0 is one that the configuration does not say.
func (n Node) line() string {
	id, since, meta, runs := "?", "-", "-", modes[n.Runs]
	if n.ID >= 0 {
		id = fmt.Sprint(n.ID)
	}
	if n.Registered != nil {
		since = fmt.Sprintf("offset %d", n.Registered.Offset)
	}
	if n.MetaVersion != nil {
		meta = fmt.Sprintf("v%d", *n.MetaVersion)
	}
	if n.Fenced {
		runs += " (fenced)"
	}
	role := map[[2]bool]string{{true, true}: "both", {false, true}: "controller", {true, false}: "broker", {}: "-"}[[2]bool{n.Broker, n.Controller}]
	if n.Voter {
		role += ", voter"
	}
	return "  " + strings.Join([]string{id, role, runs, since, modes[n.Configured], meta, cmp.Or(n.Config, "none")}, "\t")
}

func lines(f finding.Finding) string {
	var about []string
	if f.NodeID != nil {
		about = append(about, fmt.Sprintf("node %d", *f.NodeID))
	}
	if place := f.Place.String(); place != "" {
		if strings.HasPrefix(place, "offset ") {
			place = "metadata log " + place
		}
		about = append(about, place)
	}
	line := fmt.Sprintf("%s: %s [%s]", strings.Join(about, ", "), f.Message, f.Rule)
	for _, evidence := range f.Evidence {
		line += "\n    " + evidence
	}
	if f.Fix != "" {
		line += "\n    fix: " + f.Fix
	}
	return line
}

func (s *Step) text(out io.Writer, title string, blocked bool) {
	if len(s.Steps)+len(s.Notes) == 0 {
		return
	}
	if s.To != "" && s.Possible {
		title += " (to " + goals[s.To] + ")"
	}
	if blocked {
		title += ", after you fix the blockers"
	}
	fmt.Fprintf(out, "\n%s\n", title)
	for _, n := range s.Notes {
		fmt.Fprintf(out, "  ! %s\n", n)
	}
	for i, line := range s.Steps {
		fmt.Fprintf(out, "  %d. %s\n", i+1, line)
	}
}

func (r *Readiness) text(out io.Writer) {
	switch {
	case r.Reached:
		fmt.Fprint(out, "\nKAFKA 4 UPGRADE: not needed, because the cluster already runs Kafka 4\n")
		return
	case r.Ready:
		fmt.Fprint(out, "\nKAFKA 4 UPGRADE: ready, based on the files checked\n")
	case len(r.Obstacles) == 0:
		fmt.Fprint(out, "\nKAFKA 4 UPGRADE: NOT READY until you fix the blockers listed above\n")
	}
	list(out, "\nKAFKA 4 UPGRADE: NOT READY", "  ", r.Obstacles, lines)
	fmt.Fprint(out, "  before you upgrade, check each node's configuration file and log directory:\n"+
		"    kraftctl validate CONFIG --kafka-version 4.0\n"+
		"    kraftctl preflight DIR --kafka-version 4.0\n")
}

func (c *Comparison) text(out io.Writer) {
	fmt.Fprintf(out, "\nCHANGES SINCE THE BACKUP %s (last offset %d, %s, stage %s)\n", c.Backup, c.LastOffset,
		cmp.Or(c.Time, "none"), c.Stage.label())
	if c.Younger {
		fmt.Fprint(out, "  ! the backup is newer than the metadata log; you may have swapped DIR and the "+
			"--compare value\n")
	}
	line := func(c image.Change) string {
		line := fmt.Sprintf("%-8s %s", c.Operation, c.Path)
		if len(c.Fields) == 1 {
			line += fmt.Sprintf(" %v", cmp.Or(c.Fields[0].New, c.Fields[0].Old))
		}
		return line
	}
	list(out, "  in the backup, but now missing or different:", "    ", c.Lost, line)
	list(out, "  new since the backup:", "    ", c.New, line)
	if len(c.Lost) == 0 {
		fmt.Fprint(out, "  everything in the backup is still there, unchanged\n")
	}
	fmt.Fprintf(out, "  not listed: %s from normal operation (leaders, ISRs, epochs, registrations)\n",
		text.Count(c.Usual, "change"))
}

// goals completes the phrase "to ..." in a heading, for each value of Step.To.
var goals = map[string]string{
	string(PreMigration): "start the migration",
	string(DualWrite):    "reach the dual-write stage",
	string(Finalised):    "finalize the migration",
	"kafka 4":            "upgrade to Kafka 4",
	"zookeeper":          "return to ZooKeeper",
}

// description says how a metadata log relates to the log that the report is based on.
func (c CopyRead) description() string {
	relation := "is identical"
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
	}
	return fmt.Sprintf("%s (last offset %d)", relation, c.EndOffset-1)
}
