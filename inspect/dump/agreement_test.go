package dump

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/topiclog"
)

// dumpedOffsets returns the offsets that filter selects from the segments of log.
func dumpedOffsets(t *testing.T, log *metalog.Log, filter Filter, within metalog.Range) []int64 {
	t.Helper()
	filter.Range = &within
	out := dumpWithNotes(t, log, Options{Filter: filter, JSON: true, NoData: true, Workers: 2})

	var offsets []int64
	for line := range strings.Lines(out) {
		var rec struct{ Offset int64 }
		if json.Unmarshal([]byte(line), &rec) == nil { // the other lines are notes
			offsets = append(offsets, rec.Offset)
		}
	}
	return offsets
}

// unfoldedEvents returns the events that opts selects. Each event has only consecutive records.
func unfoldedEvents(t *testing.T, log *metalog.Log, opts timeline.Options) []timeline.Event {
	t.Helper()
	opts.Fold = 0
	read, err := timeline.Read([]*metalog.Log{log}, opts)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := timeline.WriteJSONLines(&out, read); err != nil {
		t.Fatal(err)
	}

	var events []timeline.Event
	for line := range strings.Lines(out.String()) {
		var e timeline.Event
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		events = append(events, e)
	}
	return events
}

// checkAgreement verifies that filter selects all records of the events that opts selects. It returns
// the number of those events.
func checkAgreement(t *testing.T, log *metalog.Log, opts timeline.Options, filter Filter) int {
	t.Helper()
	offsets := dumpedOffsets(t, log, filter, opts.Range)
	events := unfoldedEvents(t, log, opts)
	for _, e := range events {
		if e.Kind == timeline.TopicCreated && opts.Broker != nil {
			continue // the event has all partitions of the topic
		}
		for offset := e.Offset; offset <= e.LastOffset; offset++ {
			if !slices.Contains(offsets, offset) {
				t.Errorf("from offset %d: the dump lacks offset %d: %s", opts.From, offset, e.Text)
			}
		}
	}
	return len(events)
}

func TestDumpSelectsTheRecordsOfTheTimeline(t *testing.T) {
	const maxTopics = 5 // for each log
	logs := []struct{ scenario, version, node string }{
		{"quorum-3c2b", "4.3.1", "controller1"},
		{"jbod", "3.9.2", "controller1"},
		{"last-week", "4.3.1", "controller1"},
		{"snapshots", "4.3.1", "node1"},
		{"snapshots", "4.3.1", "broker2"},
	}
	for _, test := range logs {
		t.Run(test.scenario+"/"+test.node, func(t *testing.T) {
			log := lab.Logs(t, "../../testdata/corpus", test.scenario, test.version)[test.node]
			all := unfoldedEvents(t, log, timeline.DefaultOptions())
			brokers := map[int32]bool{}
			topics := map[string]bool{}
			for _, e := range all {
				for _, id := range e.Nodes {
					brokers[id] = true
				}
				if len(e.Topics) > 0 && len(topics) < maxTopics {
					topics[e.Topics[0]] = true
				}
			}

			checked := 0
			for _, from := range []int64{0, all[len(all)/2].Offset} {
				within := metalog.Whole()
				within.From = from
				for id := range brokers {
					opts := timeline.Options{Range: within}
					opts.Broker = selector.NewBroker(id)
					selection := selector.Selection{Broker: selector.NewBroker(id)}
					checked += checkAgreement(t, log, opts, Filter{Selection: selection})
				}
				for name := range topics {
					opts := timeline.Options{Range: within}
					opts.Topic = selector.NewTopic(name)
					selection := selector.Selection{Topic: selector.NewTopic(name)}
					checked += checkAgreement(t, log, opts, Filter{Selection: selection})
				}
			}
			if checked == 0 {
				t.Error("no event was selected")
			}
		})
	}
}

func TestBrokerSelectsThePartitionsThatItHosts(t *testing.T) {
	const epoch, broker = 1, 2
	topic := topiclog.ID(1)
	change := func(isr, replicas []int32) metadata.Record {
		r := metadata.NewPartitionChangeRecord()
		r.TopicId = topic
		r.PartitionId = 0
		r.Isr = isr
		r.Replicas = replicas
		return r
	}
	create := func(replicas ...int32) []metadata.Record {
		return []metadata.Record{
			&metadata.TopicRecord{Name: "orders", TopicId: topic},
			&metadata.PartitionRecord{TopicId: topic, Replicas: replicas, Isr: replicas, Leader: 1},
		}
	}
	remove := &metadata.RemoveTopicRecord{TopicId: topic}
	one, both, others := []int32{1}, []int32{1, broker}, []int32{1, 3}

	tests := []struct {
		name string
		node *lab.Node
		want []int64
	}{
		{
			name: "leaves the ISR, and then the topic is deleted",
			node: lab.NewNode(1).Append(epoch, create(both...)...).Append(epoch, change(one, nil), remove),
			want: []int64{1, 2, 3},
		},
		{
			name: "gains and loses a replica",
			node: lab.NewNode(1).Append(epoch, create(1)...).
				Append(epoch, change(one, nil), change(nil, both), change(one, nil), change(nil, others)).
				Append(epoch, change(others, nil), remove),
			want: []int64{3, 4, 5},
		},
		{
			name: "only a later record names the broker",
			node: lab.NewNode(1).StartAt(10).Append(epoch, change(one, nil), change(both, nil)),
			want: []int64{10, 11},
		},
		{
			name: "only a later snapshot names the broker",
			node: lab.NewNode(1).StartAt(10).Append(epoch, change(one, nil)).SnapshotOf(create(both...), 11, epoch).
				Append(epoch, change(nil, others), change(others, nil)),
			want: []int64{10, 11},
		},
		{
			name: "a later snapshot has other replicas",
			node: lab.NewNode(1).StartAt(10).Append(epoch, change(one, nil), change(nil, both)).
				SnapshotOf(create(both...), 12, epoch),
			want: []int64{11},
		},
	}
	for _, test := range tests {
		log := test.node.Log(t)
		selection := selector.Selection{Broker: selector.NewBroker(broker)}
		got := dumpedOffsets(t, log, Filter{Selection: selection}, metalog.Whole())
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got offsets %v, want %v", test.name, got, test.want)
		}

		// A range must not change whether a record is selected.
		for offset := range int64(14) {
			single := metalog.Whole()
			single.From = offset
			single.To = offset
			selection := selector.Selection{Broker: selector.NewBroker(broker)}
			got := dumpedOffsets(t, log, Filter{Selection: selection}, single)
			if want := slices.Contains(test.want, offset); (len(got) > 0) != want {
				t.Errorf("%s: offset %d alone is selected = %t, want %t", test.name, offset, !want, want)
			}
		}
	}
}

func TestTimelineSelectsTheLossOfAnOutOfSyncReplica(t *testing.T) {
	const epoch = 1
	topic := topiclog.ID(1)
	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic
	change.PartitionId = 0
	change.Replicas = []int32{1}
	log := lab.NewNode(1).Append(epoch,
		&metadata.TopicRecord{Name: "orders", TopicId: topic},
		&metadata.PartitionRecord{TopicId: topic, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1},
		change,
	).Log(t)

	selection := selector.Selection{Broker: selector.NewBroker(2)}
	opts := timeline.Options{Range: metalog.Whole(), Kinds: []timeline.Kind{timeline.ReassignmentEnded}}
	opts.Selection = selection
	if got := checkAgreement(t, log, opts, Filter{Selection: selection}); got != 1 {
		t.Errorf("broker 2 has %d events, want 1", got)
	}
}
