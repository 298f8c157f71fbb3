package timeline_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// readRecentChanges returns the changes in the last day of log.
func readRecentChanges(t *testing.T, log *metalog.Log) []timeline.Change {
	t.Helper()
	end, err := log.End()
	if err != nil {
		t.Fatal(err)
	}
	recent, err := timeline.ReadRecent(log, image.Provenance{Offset: end.Offset - 1, Timestamp: end.Time})
	if err != nil {
		t.Fatal(err)
	}
	return recent.Changes
}

// TestEarlyEditsAreThoseOfTheCompleteLog verifies that the records before the oldest snapshot produce
// changes, but none with an invented previous value.
func TestEarlyEditsAreThoseOfTheCompleteLog(t *testing.T) {
	editsOf := func(t *testing.T, log *metalog.Log) []timeline.Edit {
		var edits []timeline.Edit
		for _, change := range readRecentChanges(t, log) {
			if change.Kind == timeline.ConfigChanged {
				edits = append(edits, change.Edit)
			}
		}
		return edits
	}

	var count int
	forEachCut(t, func(t *testing.T, complete, pruned *metalog.Log) {
		got := editsOf(t, pruned)
		all := editsOf(t, complete)
		count += len(got)
		isSame := func(a, b timeline.Edit) bool { return reflect.DeepEqual(a, b) }
		if len(got) > len(all) || !slices.EqualFunc(got, all[len(all)-len(got):], isSame) {
			t.Errorf("got edits %+v, want the last ones of %+v", got, all)
		}
	})
	if count == 0 {
		t.Error("no edit was found before the oldest snapshot")
	}
}
