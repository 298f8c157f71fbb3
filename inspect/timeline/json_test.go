package timeline

import (
	"bytes"
	"io"
	"testing"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// encodeWithTags returns the JSON line of e that encoding/json derives from the tags of Event.
func encodeWithTags(t *testing.T, e *Event) []byte {
	t.Helper()
	withTimes := struct {
		Time     image.Timestamp `json:"time,omitzero"`
		LastTime image.Timestamp `json:"lastTime,omitzero"`
		*Event
	}{image.Timestamp(e.Time), image.Timestamp(e.LastTime), e}

	var line bytes.Buffer
	if err := encode.JSON(&line, "").Encode(withTimes); err != nil {
		t.Fatal(err)
	}
	return line.Bytes()
}

// readBusyTimeline returns the timeline of a busyLog.
func readBusyTimeline(t *testing.T) *Timeline {
	t.Helper()
	timeline, err := Read([]*metalog.Log{openBusyLog(t).log}, DefaultOptions())
	if err != nil {
		t.Fatal(err)
	}
	return timeline
}

func TestJSONLinesMatchTheTagsOfEvent(t *testing.T) {
	timeline := readBusyTimeline(t)
	var got, want bytes.Buffer
	if err := WriteJSONLines(&got, timeline); err != nil {
		t.Fatal(err)
	}
	for e, err := range timeline.Events() {
		if err != nil {
			t.Fatal(err)
		}
		want.Write(encodeWithTags(t, e))
	}

	// The generated log has no unknown times, copies, histories or characters that need escaping.
	unusual := &Event{
		Time:    -1,
		Text:    "a\"\n<\xff\u2028",
		Topics:  []string{"é"},
		Copies:  []string{"a", `b\`},
		History: 1,
	}
	got.Write(append(unusual.appendJSON(nil), '\n'))
	want.Write(encodeWithTags(t, unusual))

	for wantLine := range bytes.Lines(want.Bytes()) {
		if gotLine, _ := got.ReadBytes('\n'); !bytes.Equal(gotLine, wantLine) {
			t.Fatalf("got line\n%swant\n%s", gotLine, wantLine)
		}
	}
	if got.Len() > 0 {
		t.Errorf("got additional lines:\n%s", got.Bytes())
	}
}

// TestFrequentEventsDoNotAllocate guards the speed of the timeline of a large log, in which nearly
// all events are ISR changes.
func TestFrequentEventsDoNotAllocate(t *testing.T) {
	writers := map[string]func(*Timeline) error{
		"JSON Lines": func(timeline *Timeline) error { return WriteJSONLines(io.Discard, timeline) },
		"text": func(timeline *Timeline) error {
			_, err := WriteText(io.Discard, timeline, TextOptions{Limit: 200})
			return err
		},
	}

	timeline := readBusyTimeline(t)
	countEvents := func() (count int) {
		for _, err := range timeline.undescribedEvents() {
			if err != nil {
				t.Fatal(err)
			}
			count++
		}
		return count
	}
	for name, write := range writers {
		// The allocations of the replay and of the other events occur in both runs.
		countAllocations := func(kinds ...Kind) float64 {
			timeline.opts.Kinds = kinds
			return testing.AllocsPerRun(1, func() {
				if err := write(timeline); err != nil {
					t.Fatal(err)
				}
			})
		}
		base := countAllocations(LeaderUnclean)
		allocations := countAllocations(LeaderUnclean, ISRShrunk, ISRExpanded) - base

		const maxPerEvent = 0.3 // reusable buffers still grow in a log this short
		if events := float64(countEvents()); allocations > maxPerEvent*events {
			t.Errorf("%s: %.0f allocations for %.0f events, want at most %.2f per event",
				name, allocations, events, maxPerEvent)
		}
	}
}
