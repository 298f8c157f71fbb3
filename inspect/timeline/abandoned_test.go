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
				finder.observeMove(AbandonedReplica{Directory: removed}, partition, broker)
			case "wait":
				now += 2 * maxRegistrationDelayMillis
			case "other-replica":
				partition.ISR = []int32{2}
			case "move-back":
				finder.observeMove(AbandonedReplica{Directory: metadata.UUID{9}}, partition, broker)
			case "drop":
				broker.Directories = broker.Directories[1:]
				finder.observeRegistration(&old, broker, now)
			case "register":
				finder.observeRegistration(&old, broker, now)
			}
		}
		if got := len(finder.found); got != want {
			t.Errorf("%s: got %d abandoned replicas, want %d", history, got, want)
		}
	}
}
