package dump

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/clusterlog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// selectionFlags describes a selection. A selector learns while it is used, so each command needs its own.
type selectionFlags struct {
	topic, user       string
	partition, broker int32 // noNumber if not selected
}

const noNumber = -1

func (f selectionFlags) selection() selector.Selection {
	s := selector.Selection{User: f.user}
	if f.topic != "" {
		s.Topic = selector.NewTopic(f.topic)
	}
	if f.partition != noNumber {
		s.Partition = &f.partition
	}
	if f.broker != noNumber {
		s.Broker = selector.NewBroker(f.broker)
	}
	return s
}

// allSelections selects each topic, partition, broker and user of a [clusterlog.History], and some combinations.
func allSelections() []selectionFlags {
	var all []selectionFlags
	for _, topic := range append([]string{"orders*"}, clusterlog.Topics...) {
		for partition := int32(noNumber); partition < clusterlog.MaxPartitions; partition++ {
			all = append(all, selectionFlags{topic: topic, partition: partition, broker: noNumber})
		}
	}
	for broker := range int32(clusterlog.Brokers) {
		all = append(all,
			selectionFlags{partition: noNumber, broker: broker},
			selectionFlags{topic: clusterlog.Topics[0], partition: noNumber, broker: broker})
	}
	for _, user := range clusterlog.Users {
		all = append(all,
			selectionFlags{user: user, partition: noNumber, broker: noNumber},
			selectionFlags{user: user, topic: clusterlog.Topics[0], partition: noNumber, broker: noNumber})
	}
	return all
}

// checkTimelineHasDumpedRecords checks that each record of log that a dump selects and that has an event
// also has an event with the same selection. It adds the number of such records to counts.
func checkTimelineHasDumpedRecords(t *testing.T, log *metalog.Log, counts map[selectionFlags]int) {
	t.Helper()
	all := unfoldedEvents(t, log, timeline.DefaultOptions())
	for _, flags := range allSelections() {
		selected := unfoldedEvents(t, log, timeline.Options{Range: metalog.Whole(), Selection: flags.selection()})
		for _, offset := range dumpedOffsets(t, log, Filter{Selection: flags.selection()}, metalog.Whole()) {
			hasRecord := func(e timeline.Event) bool {
				return e.Offset <= offset && offset <= e.LastOffset && e.Kind != timeline.SnapshotTaken
			}
			i := slices.IndexFunc(all, hasRecord)
			if i < 0 {
				continue
			}
			counts[flags]++
			if !slices.ContainsFunc(selected, hasRecord) {
				t.Errorf("%+v: the timeline from offset %d lacks offset %d: %s",
					flags, log.FirstOffset(), offset, all[i].Text)
			}
		}
	}
}

func TestTimelineSelectsTheRecordsOfTheDump(t *testing.T) {
	counts := map[selectionFlags]int{}
	for seed := range uint64(sampling.Repetitions(24)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			history := clusterlog.New(seed)
			for _, log := range []*metalog.Log{history.Complete(t), history.Retained(t), history.Retained(t)} {
				checkTimelineHasDumpedRecords(t, log, counts)
			}
		})
	}
	for _, flags := range allSelections() {
		if counts[flags] == 0 {
			t.Errorf("%+v selects no record that has an event", flags)
		}
	}
}
