package timeline

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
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

// TestOmittedEntriesChangeNoEvent checks [Options.needsEntry] with a log that changes and removes the
// configurations and ACLs of its snapshot.
func TestOmittedEntriesChangeNoEvent(t *testing.T) {
	const epoch, snapshotEnd = 1, 10
	topic := metadata.UUID{0: 9}
	setting := func(resourceType int8, resource, value string) *metadata.ConfigRecord {
		return &metadata.ConfigRecord{
			ResourceType: resourceType, ResourceName: resource, Name: "min.insync.replicas", Value: metadata.Str(value),
		}
	}
	acl := &metadata.AccessControlEntryRecord{Id: metadata.UUID{0: 7}, Principal: "User:alice", Host: "*"}
	tagged := setting(image.BrokerConfig, "1", "2")
	tagged.UnknownTags = []metadata.Tag{{Number: 99, Data: []byte{1}}}

	snapshot := []metadata.Record{
		&metadata.TopicRecord{Name: "orders", TopicId: topic},
		&metadata.PartitionRecord{TopicId: topic, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		setting(image.TopicConfig, "orders", "2"),
		setting(image.BrokerConfig, "", "2"),
		tagged,
		acl,
	}
	log := lab.NewNode(1).StartAt(snapshotEnd).SnapshotOf(snapshot, snapshotEnd, epoch).Append(epoch,
		setting(image.BrokerConfig, "", "2"), // a repeated default is no event
		setting(image.BrokerConfig, "", "3"),
		&metadata.RemoveAccessControlEntryRecord{Id: acl.Id},
		&metadata.RemoveTopicRecord{TopicId: topic},
	).Log(t)

	var outputs strings.Builder
	for _, kind := range Kinds() {
		for _, listsChanges := range []bool{false, true} {
			opts := DefaultOptions()
			opts.Kinds = []Kind{kind}
			opts.ListsChanges = listsChanges
			got := writeAllFormats(t, log, opts)
			opts.replaysEverything = true
			if want := writeAllFormats(t, log, opts); got != want {
				t.Errorf("kind %s, ListsChanges %t: got\n%s\nwant\n%s", kind, listsChanges, got, want)
			}
			outputs.WriteString(got)
		}
	}
	for _, want := range []string{`from "2" to "3"`, "ACL removed: User:alice", "/configs/topic/orders"} {
		if !strings.Contains(outputs.String(), want) {
			t.Errorf("no timeline contains %q", want)
		}
	}
}

func TestReplayOmitsUnneededEntries(t *testing.T) {
	const epoch, snapshotEnd = 1, 10
	snapshot := []metadata.Record{
		&metadata.ConfigRecord{ResourceType: image.BrokerConfig, Name: "min.insync.replicas", Value: metadata.Str("2")},
		&metadata.AccessControlEntryRecord{Id: metadata.UUID{0: 7}},
	}
	log := lab.NewNode(1).StartAt(snapshotEnd).SnapshotOf(snapshot, snapshotEnd, epoch).Elect(epoch+1, 1, 1).Log(t)

	for kind, want := range map[Kind]int{LeaderUnclean: 0, ConfigChanged: 1, ACLRemoved: 1} {
		opts := DefaultOptions()
		opts.Kinds = []Kind{kind}
		timeline, err := Read([]*metalog.Log{log}, opts)
		if err != nil {
			t.Fatal(err)
		}
		if err := WriteJSONLines(io.Discard, timeline); err != nil {
			t.Fatal(err)
		}
		state := timeline.builder.Image()
		if got := len(state.Configs) + len(state.ACLs); got != want {
			t.Errorf("kind %s: the state has %d configurations and ACLs, want %d", kind, got, want)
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
