package timeline

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// eventsFrom returns the offsets and the descriptions of the events of the given kinds that log
// has at or after an offset. Each change of a partition is a separate event.
func eventsFrom(t *testing.T, log *metalog.Log, from int64, kinds ...Kind) (offsets []int64, descriptions []string) {
	t.Helper()
	options := DefaultOptions()
	options.Kinds = kinds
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
	offsets, all := eventsFrom(t, log, 0, ISRShrunk, ISRExpanded)
	if len(all) < 1000 {
		t.Fatalf("the generated log has %d ISR changes, want at least 1000", len(all))
	}

	for _, from := range []int64{offsets[len(offsets)/4], offsets[len(offsets)*3/4]} {
		want := all[slices.Index(offsets, from):]
		_, got := eventsFrom(t, log, from, ISRShrunk, ISRExpanded)
		if !slices.Equal(got, want) {
			t.Errorf("from offset %d: got %d events that differ from the last %d of the whole log",
				from, len(got), len(want))
		}
	}
}

// TestTopicCreationAcrossTheStartOffset checks that the last partitions of a new topic are not
// mistaken for added partitions if the range starts after the first ones.
func TestTopicCreationAcrossTheStartOffset(t *testing.T) {
	const (
		nodeID         = 1
		epoch          = 1
		partitionCount = 3
	)
	topic := metadata.UUID{0: 9}
	records := []metadata.Record{&metadata.TopicRecord{Name: "orders", TopicId: topic}}
	for number := range int32(partitionCount) {
		records = append(records, &metadata.PartitionRecord{
			TopicId:     topic,
			PartitionId: number,
			Replicas:    []int32{nodeID},
			Isr:         []int32{nodeID},
			Leader:      nodeID,
		})
	}
	log := lab.NewNode(nodeID).Append(epoch, records...).Log(t)

	for from := range int64(len(records)) {
		if _, got := eventsFrom(t, log, from, PartitionsAdded); len(got) > 0 {
			t.Errorf("from offset %d: got events %q, want none", from, got)
		}
	}
}
