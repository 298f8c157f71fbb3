package timeline_test

// This file checks each claim about an early record against the complete log.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// forEachCut calls check with random logs, and with what remains of them from many batches on.
func forEachCut(t *testing.T, check func(t *testing.T, complete, pruned *metalog.Log)) {
	t.Helper()
	for seed := range uint64(8) {
		cluster := newTroubledCluster(seed)
		complete := cluster.logFrom(t, 0)
		for first := troubledBrokers + 1; first < len(cluster.batches); first += 7 {
			name := fmt.Sprintf("seed %d from batch %d", seed, first)
			if !t.Run(name, func(t *testing.T) { check(t, complete, cluster.logFrom(t, first)) }) {
				return
			}
		}
	}
}

// weakerStatements translates each statement with unknown parts into a pattern for the complete event.
var weakerStatements = []struct {
	early     *regexp.Regexp
	complete  string
	mayRepeat bool // the record may have changed nothing, so the complete log need not have an event
}{
	{early: regexp.MustCompile(`^broker-fenced .*whether it was already fenced$`), mayRepeat: true},
	{early: regexp.MustCompile(`^partition-changed the ISR of .* is unknown$`), mayRepeat: true},
	{
		early:    regexp.MustCompile(`^leader-moved .* (to broker \d).*whether the election was clean$`),
		complete: `^leader-(moved|unclean) .* $1`,
	},
	{
		early:    regexp.MustCompile(`^(leader-\w+) .* was set (to broker \d); the previous leader is unknown.*`),
		complete: `^$1 .* $2`,
	},
	{early: regexp.MustCompile(`^(partition-offline .*)\(.*unknown\)$`), complete: `^$1`},
	{early: regexp.MustCompile(`^(reassignment-begun .* started) for .*`), complete: `^$1`},
	{early: regexp.MustCompile(`^(reassignment-.*) with unchanged replicas$`), complete: `^$1`},
	{
		early:    regexp.MustCompile(`^partition-changed .* replicas \[(.*)\]; .* completed or was canceled$`),
		complete: `^reassignment-(ended|cancelled) .*\[$1\]`,
	},
	{
		early:    regexp.MustCompile(`^(.*) changed from an unknown value (to .*)`),
		complete: `^$1 (changed from .*|was set again) $2`,
	},
	{early: regexp.MustCompile(`^(transaction-aborted) .* at least .*`), complete: `^$1`},
}

// followsFrom reports whether statement is one of the complete statements, or says less than one.
func followsFrom(statement string, complete []string) bool {
	for _, weaker := range weakerStatements {
		if weaker.early.MatchString(statement) {
			parenthesesAsText := strings.NewReplacer("(alice)", `\(alice\)`)
			pattern := parenthesesAsText.Replace(weaker.early.ReplaceAllString(statement, weaker.complete))
			return weaker.mayRepeat || slices.ContainsFunc(complete, regexp.MustCompile(pattern).MatchString)
		}
	}
	return slices.Contains(complete, statement)
}

// statementsByOffset returns "KIND TEXT" for each unfolded event of log.
func statementsByOffset(t *testing.T, log *metalog.Log) map[int64][]string {
	t.Helper()
	statements := map[int64][]string{}
	for _, e := range readEvents(t, timeline.Options{Range: metalog.Whole()}, log).Events {
		if e.Kind != timeline.SnapshotTaken && e.Kind != timeline.Damage {
			statements[e.Offset] = append(statements[e.Offset], string(e.Kind)+" "+e.Text)
		}
	}
	return statements
}

func TestEarlyEventsFollowFromTheCompleteLog(t *testing.T) {
	forEachCut(t, func(t *testing.T, complete, pruned *metalog.Log) {
		want := statementsByOffset(t, complete)
		got := statementsByOffset(t, pruned)
		for offset, statements := range got {
			for _, statement := range statements {
				if !followsFrom(statement, want[offset]) {
					t.Errorf("offset %d has %q, which does not follow from %q", offset, statement, want[offset])
				}
			}
		}
		for offset, statements := range want {
			if offset >= pruned.FirstOffset() && len(got[offset]) == 0 {
				t.Errorf("offset %d has no event, want %q", offset, statements)
			}
		}
		checkReassignmentOutcomes(t, pruned, got)
	})
}

// checkReassignmentOutcomes checks that an outcome is unknown only if the log lacks the start of a
// reassignment that both adds and removes replicas.
func checkReassignmentOutcomes(t *testing.T, log *metalog.Log, statements map[int64][]string) {
	t.Helper()
	hasStart := map[int32]bool{}
	segments := metalog.Span{From: log.FirstOffset(), To: metalog.End, Known: true}
	for record, err := range log.Records(segments, metalog.AllNoOps()) {
		if err != nil {
			t.Fatal(err)
		}
		r, ok := record.Record.(*metadata.PartitionChangeRecord)
		if !ok || r.AddingReplicas == nil && r.RemovingReplicas == nil {
			continue
		}
		if len(r.AddingReplicas)+len(r.RemovingReplicas) > 0 {
			hasStart[r.PartitionId] = true
			continue
		}

		isProven := hasStart[r.PartitionId] || r.AddingReplicas == nil || r.RemovingReplicas == nil
		hasOutcome := func(statement string) bool { return strings.HasPrefix(statement, "reassignment-") }
		if got := statements[record.Offset]; isProven && !slices.ContainsFunc(got, hasOutcome) {
			t.Errorf("offset %d has %q, want the outcome of the reassignment", record.Offset, got)
		}
	}
}

func TestEarlyChangesFollowFromTheCompleteLog(t *testing.T) {
	forEachCut(t, func(t *testing.T, complete, pruned *metalog.Log) {
		claims := readClaims(t, pruned, timeline.Options{})
		checkClaims(t, complete, claims)

		// One record can have several events, which list the same change.
		firstSet := map[string]int64{}
		for _, c := range claims {
			field := c.path + " " + c.Name
			offset, wasSet := firstSet[field]
			if !wasSet {
				firstSet[field] = c.last
			} else if c.IsOldUnknown && offset < c.first {
				t.Errorf("%v: the previous value is unknown, although offset %d has set it", c, offset)
			}
		}
	})
}

func TestFirstFencingBeginsAnOutageOnlyWithProof(t *testing.T) {
	election := metadata.NewPartitionChangeRecord()
	election.Leader = 2
	tests := []struct {
		previous metadata.Record
		want     string
	}{
		{previous: &metadata.NoOpRecord{}, want: "broker 2 was unavailable\n"},
		{previous: election, want: "broker 2 was unavailable (fencing)\n"},
		{previous: &metadata.UnfenceBrokerRecord{Id: 2}, want: "broker 2 was unavailable (fencing)\n"},
	}
	for _, test := range tests {
		cluster := troubledCluster{batches: [][]metadata.Record{
			{&metadata.NoOpRecord{}, &metadata.NoOpRecord{}}, {test.previous}, {&metadata.FenceBrokerRecord{Id: 2}},
		}}
		opts := timeline.DefaultOptions()
		opts.Kinds = []timeline.Kind{timeline.BrokerFenced}

		text := renderText(t, readEvents(t, opts, cluster.logFrom(t, 1)), 0)
		if !strings.Contains(text, test.want) || !strings.Contains(text, "# 1 outage\n") {
			t.Errorf("after %T: got\n%s\nwant 1 outage with %q", test.previous, text, test.want)
		}
	}
}
