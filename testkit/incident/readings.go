package incident

// This file reads the copies in several ways, and compares the results.

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const (
	quorumKind  = "quorum-leaderless"
	metadataDir = "__cluster_metadata-0"
)

// A report is the JSON output of the timeline.
type report struct {
	Events []struct {
		Kind    string
		Offset  int64
		Time    time.Time
		NodeIDs []int
	}
	Outages     []outage
	TopicTotals []topicTotal
}

type topicTotal struct {
	Topic              string
	UpToMs, RecordedMs int64
}

// totalOf returns the total of a topic, which is zero if the topic has had no outage.
func (r *report) totalOf(topic string) topicTotal {
	total, _ := sliceutil.Find(r.TopicTotals, func(total topicTotal) bool { return total.Topic == topic })
	return total
}

// hasShutdown reports whether a broker has begun a controlled shutdown during a period.
func (r *report) hasShutdown(broker int, during period) bool {
	for _, e := range r.Events {
		if e.Kind == "broker-shutdown" && slices.Contains(e.NodeIDs, broker) && during.contains(e.Time.UnixMilli()) {
			return true
		}
	}
	return false
}

type outage struct {
	Kind, Text, Cause, DirectoryID string
	StartTime                      time.Time
	DurationMs                     int64
	BeganEarlier                   bool
	IsUpperBound                   bool `json:"estimated"`
	NodeID                         int
	Partitions                     []Partition
}

func (o *outage) period() period {
	return period{from: o.StartTime.UnixMilli(), to: o.StartTime.UnixMilli() + o.DurationMs}
}

// of returns the outages that list p.
func (r *report) of(p *Partition) []outage {
	var outages []outage
	for _, o := range r.Outages {
		if slices.ContainsFunc(o.Partitions, func(listed Partition) bool { return listed.Name() == p.Name() }) {
			outages = append(outages, o)
		}
	}
	return outages
}

// A claim is that one partition, broker or directory, or the quorum, was unavailable.
type claim struct{ kind, topic, subject string }

// claimsAt returns the claims for a point in time that selects accepts.
func (r *report) claimsAt(time int64, selects func(claim) bool) map[claim]bool {
	claims := map[claim]bool{}
	for _, o := range r.Outages {
		if !o.period().contains(time) {
			continue
		}
		for _, p := range o.Partitions {
			claims[claim{kind: o.Kind, topic: p.Topic, subject: p.Name()}] = true
		}
		switch {
		case o.Kind == quorumKind:
			claims[claim{kind: o.Kind}] = true
		case len(o.Partitions) == 0:
			claims[claim{kind: o.Kind, subject: fmt.Sprint(o.NodeID, " ", o.DirectoryID)}] = true
		}
	}
	maps.DeleteFunc(claims, func(c claim, _ bool) bool { return !selects(c) })
	return claims
}

// A copySet is the configuration files of all nodes, which lead to one set of copies.
type copySet struct {
	run     Runner
	configs []string

	// stateFrom is an offset from which every copy has a state.
	stateFrom int64
}

func (c *copySet) output(flags ...string) (string, error) {
	return c.run(slices.Concat(c.configs, flags)...)
}

func (c *copySet) read(flags ...string) (*report, error) {
	text, err := c.output(append(flags, "-o", "json")...)
	if err != nil {
		return nil, err
	}
	result := new(report)
	return result, json.Unmarshal([]byte(text), result)
}

// prepareCopies returns the recorded copies, and others that have lost their start to Kafka's retention.
func prepareCopies(r *Recording, scratch string, run Runner) (whole, pruned *copySet, err error) {
	whole = &copySet{run: run}
	pruned = &copySet{run: run}
	prunedDir := filepath.Join(scratch, "pruned")
	for _, n := range r.Nodes {
		stateFrom, err := copyPruned(r.DiskPath(n.Disks[0]), filepath.Join(prunedDir, n.Disks[0]))
		if err != nil {
			return nil, nil, err
		}
		pruned.stateFrom = max(pruned.stateFrom, stateFrom)

		wholeConfig, wholeErr := n.WriteConfig(scratch, r.DiskPath(""))
		prunedConfig, prunedErr := n.WriteConfig(prunedDir, prunedDir)
		if err := errors.Join(wholeErr, prunedErr); err != nil {
			return nil, nil, err
		}
		whole.configs = append(whole.configs, wholeConfig)
		pruned.configs = append(pruned.configs, prunedConfig)
	}
	return whole, pruned, nil
}

// copyPruned copies a metadata log without its first segment and the older half of its snapshots. It
// returns the offset of the oldest remaining snapshot. A log that is too short for that stays complete.
func copyPruned(from, to string) (stateFrom int64, err error) {
	snapshots, _ := filepath.Glob(filepath.Join(from, metadataDir, "*.checkpoint")) // the patterns are valid
	segments, _ := filepath.Glob(filepath.Join(from, metadataDir, "*.log"))
	offsetOf := func(file string) int64 {
		offset, _ := strconv.ParseInt(filepath.Base(file)[:20], 10, 64) // Kafka has named the file
		return offset
	}
	if middle := len(snapshots) / 2; middle > 0 && len(segments) > 1 {
		if offsetOf(segments[1]) <= offsetOf(snapshots[middle]) {
			stateFrom = offsetOf(snapshots[middle])
			snapshots = snapshots[middle:]
			segments = segments[1:]
		}
	}

	if err := os.MkdirAll(filepath.Join(to, metadataDir), 0o755); err != nil {
		return 0, err
	}
	for _, file := range slices.Concat(snapshots, segments, []string{filepath.Join(from, "meta.properties")}) {
		content, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		if err := os.WriteFile(to+strings.TrimPrefix(file, from), content, 0o644); err != nil {
			return 0, err
		}
	}
	return stateFrom, nil
}

// A reading must have the same claims as the whole log, as far as it selects them.
type reading struct {
	name    string
	copies  *copySet
	flags   []string
	during  period
	selects func(claim) bool
}

// findConflicts compares the readings with that of the whole log.
func findConflicts(r *Recording, whole, pruned *copySet) ([]string, error) {
	// Partitions that share a row also share its bounds, so rows differ with the selection.
	unfolded := []string{"--fold", "0"}
	reference, err := whole.read(unfolded...)
	if err != nil {
		return nil, err
	}

	conflicts := compareTotals(r, reference)
	for _, reading := range listReadings(r, reference, whole, pruned) {
		got, err := reading.copies.read(slices.Concat(unfolded, reading.flags)...)
		if err != nil {
			return nil, err
		}
		const step = 250
		for at := reading.during.from + step; at < reading.during.to-step; at += step {
			gotClaims := got.claimsAt(at, func(claim) bool { return true })
			if want := reference.claimsAt(at, reading.selects); !maps.Equal(gotClaims, want) {
				conflicts = append(conflicts, fmt.Sprintf("%s %v has %v at %s, but the whole log has %v",
					reading.name, reading.flags, gotClaims, formatTime(at), want))
				break
			}
		}
	}

	formatConflicts, err := compareFormats(whole)
	return append(conflicts, formatConflicts...), err
}

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

func listReadings(r *Recording, reference *report, whole, pruned *copySet) []reading {
	var readings []reading
	everything := func(claim) bool { return true }
	observed := r.observed()
	add := func(during period, selects func(claim) bool, flags ...string) {
		readings = append(readings, reading{"the selection", whole, flags, during, selects})
	}

	for _, e := range reference.Events {
		if e.Kind == "snapshot-taken" && e.Offset+1 == pruned.stateFrom {
			during := period{from: e.Time.UnixMilli(), to: observed.to}
			readings = append(readings, reading{"the pruned log", pruned, nil, during, everything})
		}
	}

	// The periods begin shortly after each fault, and shortly before its repair.
	for _, fault := range r.Faults {
		for _, from := range []int64{fault.Start + 3000, fault.End - 3000} {
			if observed.contains(from) {
				add(period{from: from, to: observed.to}, everything, "--from", formatTime(from))
			}
		}
	}

	kinds := map[string]bool{}
	for _, o := range reference.Outages {
		kinds[o.Kind] = true
	}
	late := period{from: (observed.from + observed.to) / 2, to: observed.to}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		isOfKind := func(c claim) bool { return c.kind == kind }
		add(observed, isOfKind, "--kind", kind)
		add(late, isOfKind, "--kind", kind, "--from", formatTime(late.from))
	}

	for _, p := range r.Partitions {
		if p.Index == 0 {
			add(observed, func(c claim) bool { return c.topic == p.Topic }, "--topic", p.Topic)
		}
	}
	return readings
}

// compareTotals checks that the totals of each topic are those of its outages, which must not be folded.
func compareTotals(r *Recording, listed *report) []string {
	var conflicts []string
	for _, partitions := range r.topics() {
		var all, recorded []period
		for _, p := range partitions {
			for _, o := range listed.of(&p) {
				all = append(all, o.period())
				if !o.IsUpperBound {
					recorded = append(recorded, o.period())
				}
			}
		}

		// The total includes the time between two outages if one is reported in the second after the other.
		got := listed.totalOf(partitions[0].Topic)
		excess := got.UpToMs - lengthOf(all)
		if got.RecordedMs != lengthOf(recorded) || excess < 0 || excess > 1000 {
			conflicts = append(conflicts, fmt.Sprintf("the totals are %+v, but the outages last %d ms, of which %d "+
				"are recorded", got, lengthOf(all), lengthOf(recorded)))
		}
	}
	return conflicts
}

// compareFormats checks that the text and the page have each outage of the JSON form.
func compareFormats(copies *copySet) ([]string, error) {
	listed, jsonErr := copies.read()
	text, textErr := copies.output("--limit", "0", "--verbose")
	page, pageErr := copies.output("--html", "-")
	if err := errors.Join(jsonErr, textErr, pageErr); err != nil {
		return nil, err
	}

	var conflicts []string
	for _, o := range listed.Outages {
		start := formatTime(o.period().from)
		for name, output := range map[string]string{"text": text, "page": page} {
			hasRow := func(row string) bool { return strings.Contains(row, start) && strings.Contains(row, o.Text) }
			rows := strings.Split(strings.ReplaceAll(output, `{"cells"`, "\n"), "\n")
			if !slices.ContainsFunc(rows, hasRow) {
				conflicts = append(conflicts, fmt.Sprintf("the %s lacks %q at %s", name, o.Text, start))
			}
		}
	}
	return conflicts, nil
}
