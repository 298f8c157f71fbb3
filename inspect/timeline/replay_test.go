package timeline

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// isrEventsFrom returns the offsets and the descriptions of the ISR changes that log has at
// or after an offset. Each change is a separate event.
func isrEventsFrom(t *testing.T, log *metalog.Log, from int64) (offsets []int64, descriptions []string) {
	t.Helper()
	options := DefaultOptions()
	options.Kinds = []Kind{ISRShrunk, ISRExpanded}
	options.Fold = 0
	options.From = from

	timeline, err := Read([]*metalog.Log{log}, options)
	if err != nil {
		t.Fatal(err)
	}
	for event, err := range timeline.Events() {
		if err != nil {
			t.Fatal(err)
		}
		offsets = append(offsets, event.Offset)
		descriptions = append(descriptions, fmt.Sprintf("offset %d: %s", event.Offset, event.Text))
	}
	return offsets, descriptions
}

// TestEventsDoNotDependOnTheStartOffset checks the faster replay of the records that precede
// the selected range. It must yield the same state, and must end exactly before the range.
func TestEventsDoNotDependOnTheStartOffset(t *testing.T) {
	log := openBusyLog(t).log
	offsets, all := isrEventsFrom(t, log, 0)
	if len(all) < 1000 {
		t.Fatalf("the generated log has %d ISR changes, want at least 1000", len(all))
	}

	for _, from := range []int64{offsets[len(offsets)/4], offsets[len(offsets)*3/4]} {
		want := all[slices.Index(offsets, from):]
		_, got := isrEventsFrom(t, log, from)
		if !slices.Equal(got, want) {
			t.Errorf("from offset %d: got %d events that differ from the last %d of the whole log",
				from, len(got), len(want))
		}
	}
}
