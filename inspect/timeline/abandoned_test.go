package timeline

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestAbandonmentFinder(t *testing.T) {
	for history, want := range map[string]int{
		"fence move wait drop":          1,
		"fence drop move":               1,
		"move fence drop":               1, // a quick restart after a crash
		"move wait fence drop":          0,
		"move heartbeat fence drop":     0, // the directory was drained before a controlled shutdown
		"fence move register drop":      0, // the directory was kept for one more start
		"fence other-replica move drop": 0,
		"move move-back register":       0, // another process had the same node ID
	} {
		removed := metadata.UUID{1}
		broker := &image.Broker{ID: 1, Directories: []metadata.UUID{removed, {2}}}
		partition := &image.Partition{ISR: []int32{1}}
		finder := newAbandonmentFinder()
		var now int64

		for step := range strings.FieldsSeq(history) {
			old := *broker
			switch step {
			case "fence", "heartbeat":
				broker.Fenced = step == "fence"
				finder.observeChange(&old, broker)
			case "move":
				finder.observeMove(AbandonedReplica{Directory: removed}, metadata.UUID{2}, partition, broker)
			case "wait":
				now += 2 * maxRegistrationDelayMillis
			case "other-replica":
				partition.ISR = []int32{2}
			case "move-back":
				finder.observeMove(AbandonedReplica{Directory: metadata.UUID{9}}, metadata.UUID{2}, partition, broker)
			case "drop":
				broker.Directories = broker.Directories[1:]
				finder.observeRegistration(image.New(), &old, broker, now)
			case "register":
				finder.observeRegistration(image.New(), &old, broker, now)
			}
		}
		if got := len(finder.found); got != want {
			t.Errorf("%s: got %d abandoned replicas, want %d", history, got, want)
		}
	}
}

func TestCleanShutdownProvesThatANewDirectoryHasTheFiles(t *testing.T) {
	removed, other, added := metadata.UUID{1}, metadata.UUID{2}, metadata.UUID{3}
	tests := []struct {
		name      string
		to        metadata.UUID
		partition image.Partition // after the registration
		want      bool
	}{
		{"a new ID", added, image.Partition{ELR: []int32{1}}, true},
		{"an empty disk", added, image.Partition{LastKnownELR: []int32{1}}, false},
		{"a disk that the broker already had", other, image.Partition{ELR: []int32{1}}, false},
	}
	for _, test := range tests {
		for _, registersFirst := range []bool{false, true} {
			old := &image.Broker{ID: 1, Fenced: true, Directories: []metadata.UUID{removed, other}}
			broker := &image.Broker{ID: 1, Fenced: true, Directories: []metadata.UUID{added, other}}
			replica := AbandonedReplica{Directory: removed, TopicID: metadata.UUID{9}}
			state := image.New()
			state.Topics.Put(replica.TopicID, "orders", []image.Partition{test.partition})

			finder := newAbandonmentFinder()
			if registersFirst {
				finder.observeRegistration(state, old, broker, 0)
				finder.observeMove(replica, test.to, &test.partition, broker)
			} else {
				finder.observeMove(replica, test.to, &image.Partition{ELR: []int32{1}}, old)
				finder.observeRegistration(state, old, broker, 0)
			}
			if len(finder.found) != 1 || finder.found[0].IsKept != test.want {
				t.Errorf("%s, registered first %t: got %+v, want one replica with IsKept %t",
					test.name, registersFirst, finder.found, test.want)
			}
		}
	}
}
