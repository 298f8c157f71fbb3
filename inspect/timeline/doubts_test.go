package timeline_test

import (
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// faultsSince returns the unclean elections of recent from a time on, and the largest number of
// elections or fencings of one node.
func faultsSince(
	recent *timeline.Recent, start image.Timestamp,
) (elections []timeline.UncleanElection, repetitions int) {
	for _, election := range recent.Elections {
		if election.Time >= start {
			elections = append(elections, election)
		}
	}
	counts := map[[2]any]int{}
	for _, interruption := range recent.Interruptions {
		if interruption.Time >= start && interruption.Kind != timeline.ISRShrunk {
			series := [2]any{interruption.Kind, interruption.Node}
			counts[series]++
			repetitions = max(repetitions, counts[series])
		}
	}
	return elections, repetitions
}

// TestRecentWithoutDoubtHidesNoFault compares random logs with their last records.
func TestRecentWithoutDoubtHidesNoFault(t *testing.T) {
	const reportedRepetitions = 3 // the fewest that doctor reports

	var certain, doubtful int
	forEachCut(t, func(t *testing.T, complete, pruned *metalog.Log) {
		state, _, err := image.LoadSkippingDamage(complete, image.End)
		if err != nil {
			t.Fatal(err)
		}
		var summaries []*timeline.Recent
		for _, log := range []*metalog.Log{complete, pruned} {
			recent, err := timeline.ReadRecent(log, state.Provenance)
			if err != nil {
				t.Fatal(err)
			}
			summaries = append(summaries, recent)
		}
		whole, partial := summaries[0], summaries[1]
		if whole.Doubt != "" {
			t.Errorf("the complete log has the doubt %q, want none", whole.Doubt)
		}
		if partial.Doubt != "" {
			doubtful++
			return
		}

		certain++
		start := image.Timestamp(lab.BaseTimestamp + 1000*pruned.FirstOffset())
		want, repetitions := faultsSince(whole, start)
		got, _ := faultsSince(partial, start)
		isSame := reflect.DeepEqual(got, want)
		if !isSame || repetitions >= reportedRepetitions {
			t.Errorf("no doubt and the unclean elections %v, but the complete log has %v and %d repetitions",
				got, want, repetitions)
		}
	})
	if certain == 0 || doubtful == 0 {
		t.Errorf("%d logs had no doubt and %d had one, want some of each", certain, doubtful)
	}
}
