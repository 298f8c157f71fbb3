package timeline

import (
	"fmt"
	"slices"
	"testing"
)

func TestPackingKeepsTheChangesOfEvents(t *testing.T) {
	var p packer
	events := []*Event{{}, {}}
	want := make([][]partitionChange, len(events))
	for i := range maxUnpacked + 5*minPacked {
		change := partitionChange{topic: fmt.Sprint("topic", i%300), partition: int32(i - 10)}
		if i%3 == 0 {
			change.detail = fmt.Sprint("to broker ", i%7)
		}
		e := events[i%len(events)]
		e.partitions = append(e.partitions, change)
		p.noteChange(e)
		want[i%len(events)] = append(want[i%len(events)], change)
	}
	if p.packed == 0 || p.unpacked > maxUnpacked {
		t.Fatalf("%d changes are packed and %d are not, want at most %d unpacked", p.packed, p.unpacked, maxUnpacked)
	}

	for i, e := range events {
		p.release(e)
		if !slices.Equal(e.partitions, want[i]) {
			t.Errorf("event %d has %d changes that differ from the %d added ones", i, len(e.partitions), len(want[i]))
		}
	}
	if p.packed != 0 || p.unpacked != 0 || p.words != nil {
		t.Errorf("%d packed changes, %d others and %d words remain, want none", p.packed, p.unpacked, len(p.words))
	}
}
