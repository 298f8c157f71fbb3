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
		e.unpack()
		if !slices.Equal(e.partitions, want[i]) {
			t.Errorf("event %d has %d changes that differ from the %d added ones", i, len(e.partitions), len(want[i]))
		}
	}
	if p.packed != 0 || p.unpacked != 0 || p.words != nil {
		t.Errorf("%d packed changes, %d others and the words %v remain, want none", p.packed, p.unpacked, p.words)
	}
}

func TestPackingKeepsTheOutputOfAnEvent(t *testing.T) {
	const count = 100
	tests := []struct {
		name               string
		partitions, packed int
	}{
		{name: "all packed", partitions: count, packed: count},
		{name: "examples from both forms", partitions: count, packed: 2},
		{name: "repeats", partitions: 30, packed: 60},
		{name: "repeats only after the packed changes", partitions: 90, packed: 60},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var p packer
			plain := &Event{subject: &subject{infix: " moved "}}
			packed := &Event{subject: plain.subject}
			for i := range count {
				id := i % test.partitions
				change := partitionChange{
					topic: fmt.Sprint("topic", id%7), partition: int32(id), detail: fmt.Sprint("to broker ", i/40),
				}
				plain.partitions = append(plain.partitions, change)
				packed.partitions = append(packed.partitions, change)
				if i+1 == test.packed {
					p.pack(packed)
				}
			}

			plain.describe(nil)
			packed.describe(nil)
			if test.partitions == count && packed.packed == nil {
				t.Error("the description has unpacked the changes, want them packed")
			}
			if got, want := string(packed.appendJSON(nil)), string(plain.appendJSON(nil)); got != want {
				t.Errorf("the packed event is\n%s\nwant\n%s", got, want)
			}
		})
	}
}
