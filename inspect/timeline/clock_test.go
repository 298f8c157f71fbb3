package timeline_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestClockIsMentionedOnlyIfTheTimeGoesBack(t *testing.T) {
	const hour = 3_600_000
	tests := []struct {
		name string
		// delays has the clock's error for the last record of epoch 1, the election, and the next record.
		delays    [3]int64
		want      string
		wantsNote bool
	}{
		{name: "real outage", delays: [3]int64{0, hour, hour}, want: "no leader for up to 1h0m1s in 1 gap"},
		{name: "fast, then corrected", delays: [3]int64{0, hour, 0}, want: "up to 1h0m1s in", wantsNote: true},
		{name: "slow new leader", delays: [3]int64{0, -hour, -hour}, want: "epoch 2", wantsNote: true},
		{name: "set back earlier", delays: [3]int64{-hour, -hour, -hour}, want: "up to 1s in 1 gap", wantsNote: true},
	}
	for _, test := range tests {
		node := newSingleVoter()
		node.DelayMillis = test.delays[0]
		node.Append(epoch1, &metadata.NoOpRecord{})
		node.DelayMillis = test.delays[1]
		node.Elect(epoch2, 1, 1)
		node.DelayMillis = test.delays[2]
		node.Append(epoch2, &metadata.NoOpRecord{})

		text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0)
		notes := strings.Count(text, "the time goes back")
		if !strings.Contains(text, test.want) || notes > 1 || (notes == 1) != test.wantsNote {
			t.Errorf("%s: got\n%s\nwant %q, and a note: %t", test.name, text, test.want, test.wantsNote)
		}
	}
}

func TestManyElectionsAreNotBlamedOnAClock(t *testing.T) {
	const elections = 8
	node := newSingleVoter()
	for i := range int32(elections) {
		node.Elect(epoch2+i, 1, 1)
	}

	text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0)
	if !strings.Contains(text, "in 8 gaps") || strings.Contains(text, "clock") {
		t.Errorf("got\n%s\nwant %d gaps, and nothing about a clock", text, elections)
	}
}

func TestChangesAreNotFoldedAcrossAClockCorrection(t *testing.T) {
	id := metadata.UUID{1}
	node := newSingleVoter().Append(epoch1, &metadata.TopicRecord{Name: "orders", TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Leader: 1, Isr: []int32{1, 2}},
		&metadata.PartitionRecord{TopicId: id, PartitionId: 1, Leader: 1, Isr: []int32{1, 2}})
	for partition := range int32(2) {
		shrink := metadata.NewPartitionChangeRecord()
		shrink.TopicId = id
		shrink.PartitionId = partition
		shrink.Isr = []int32{1}
		node.Append(epoch1, shrink)
		node.DelayMillis -= time.Hour.Milliseconds()
	}

	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	checkContains(t, events.String(), "the ISR of partition orders-0", "the ISR of partition orders-1")
}

func TestDivergenceInARunOfNoOps(t *testing.T) {
	const sharedRecords = 10
	shorter := newSingleVoter()
	for range sharedRecords - 1 {
		shorter.Append(epoch1, &metadata.NoOpRecord{})
	}
	longer := shorter.Clone(2)
	shorter.Elect(epoch2, 1, 1)
	for range 10 {
		longer.Append(epoch1, &metadata.NoOpRecord{})
	}
	longer.Elect(epoch2+1, 2, 2)

	events := readEvents(t, timeline.DefaultOptions(), shorter.Log(t), longer.Log(t))
	want := events.Events[0].Time + (sharedRecords-1)*time.Second.Milliseconds()
	if len(events.Histories) != 2 || events.Histories[1].Left != want {
		t.Errorf("got the histories %+v, want the second to leave at %d", events.Histories, want)
	}
}
