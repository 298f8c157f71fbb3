package timeline_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const corpusDir = "../../testdata/corpus"

// An eventLog is a timeline together with copies of all its events.
type eventLog struct {
	*timeline.Timeline
	Events []timeline.Event
}

// readEvents reads the combined timeline of logs, and fails the test on any error.
func readEvents(t *testing.T, opts timeline.Options, logs ...*metalog.Log) *eventLog {
	t.Helper()
	source, err := timeline.Read(logs, opts)
	if err != nil {
		t.Fatal(err)
	}

	result := &eventLog{Timeline: source}
	for e, err := range source.Events() {
		if err != nil {
			t.Fatal(err)
		}
		// The event's memory will be reused.
		event := *e
		event.Nodes = slices.Clone(e.Nodes)
		event.Topics = slices.Clone(e.Topics)
		result.Events = append(result.Events, event)
	}
	return result
}

// quorumLog returns the log of a controller in a real cluster of three controllers and two
// brokers. The active controller was killed twice, a broker was killed and later
// unregistered, and there were reassignments and a preferred and an unclean election.
func quorumLog(t *testing.T) *metalog.Log {
	t.Helper()
	return lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]
}

// newSingleVoter returns a node whose only record is its own election in epoch 1.
func newSingleVoter() *lab.Node {
	const nodeID = 1
	return lab.NewNode(nodeID).Elect(epoch1, nodeID, nodeID)
}

// String returns a line "OFFSET KIND TEXT" for each event.
func (l *eventLog) String() string {
	var b strings.Builder
	for _, e := range l.Events {
		fmt.Fprintf(&b, "%d %s %s\n", e.Offset, e.Kind, e.Text)
	}
	return b.String()
}

func (l *eventLog) count(kind timeline.Kind) int {
	return len(sliceutil.Filter(l.Events, func(e timeline.Event) bool { return e.Kind == kind }))
}

func checkCount(t *testing.T, events *eventLog, kind timeline.Kind, want int) {
	t.Helper()
	if got := events.count(kind); got != want {
		t.Errorf("got %d %s events, want %d", got, kind, want)
	}
}

func checkContains(t *testing.T, got string, substrings ...string) {
	t.Helper()
	for _, want := range substrings {
		if !strings.Contains(got, want) {
			t.Errorf("missing %q in:\n%s", want, got)
		}
	}
}

// The offsets and texts in this test describe the recorded log; see quorumLog.
func TestEventsOfRealCluster(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	checkCount(t, events, timeline.ControllerElected, 4)
	checkContains(t, events.String(),
		"62 controller-elected controller 1 was elected leader for epoch 3 (votes from [1,2] of voters [1,2,3]; "+
			"previous leader: controller 3; 1 epoch in between had no leader)\n",
		"127 controller-elected controller 2 was elected leader for epoch 4 (votes from [2,3] of voters [1,2,3]; "+
			"previous leader: controller 1)\n",
		"22 topic-created topic t-rf2 was created with 6 partitions\n",
		"40 quota-changed quota producer_byte_rate for user(alice) changed from none to 1048576\n",
		"50 reassignment-begun reassignment of partition t-rf1-2 started from replicas [11] to [11,12]\n",
		"51 reassignment-ended reassignment of partition t-rf1-2 completed with replicas [11,12]\n",
		"126 reassignment-cancelled reassignment of partition t-rf1-3 was canceled with replicas [11]\n",
		"91 isr-shrunk broker 12 left the ISR of 13 partitions in 4 topics "+
			"(t-minisr2-0, t-minisr2-1, t-minisr2-2, ...)\n",
		"94 partition-offline partition t-rf1-0 went offline (no leader; previous leader: broker 12)\n",
		"399 leader-unclean UNCLEAN election: the leader of partition t-unclean-0 changed from none to broker 12",
		"182 broker-shutdown broker 11 began a controlled shutdown\n",
		"201 broker-fenced broker 11 was fenced after it began a controlled shutdown\n",
		"336 broker-fenced broker 12 was fenced\n",
		"489 broker-unregistered broker 12 was unregistered\n",
	)
}

func TestOnlyFirstTopicsOfSeriesHaveOwnEvents(t *testing.T) {
	const (
		topicCount         = 40
		partitionsPerTopic = 2
	)
	var records []metadata.Record
	for i := range byte(topicCount) {
		id := metadata.UUID{15: i + 1}
		records = append(records, &metadata.TopicRecord{Name: fmt.Sprintf("t%02d", i), TopicId: id})
		for partition := range int32(partitionsPerTopic) {
			records = append(records, &metadata.PartitionRecord{
				PartitionId: partition,
				TopicId:     id,
				Replicas:    []int32{1},
				Isr:         []int32{1},
				Leader:      1,
			})
		}
	}
	log := newSingleVoter().Append(epoch1, records...).Log(t)

	t.Run("with folding", func(t *testing.T) {
		events := readEvents(t, timeline.DefaultOptions(), log)
		const (
			ownEvents     = 10
			summaryEvents = 1
		)
		checkCount(t, events, timeline.TopicCreated, ownEvents+summaryEvents)
		checkContains(t, events.String(),
			"28 topic-created topic t09 was created with 2 partitions\n",
			"31 topic-created 30 more topics (t10, t11, t12, ...) were created with 60 partitions in total\n",
		)
	})

	t.Run("without folding", func(t *testing.T) {
		opts := timeline.DefaultOptions()
		opts.Fold = 0
		checkCount(t, readEvents(t, opts, log), timeline.TopicCreated, topicCount)
	})
}

func TestOptionsSelectEvents(t *testing.T) {
	log := quorumLog(t)

	t.Run("no folding", func(t *testing.T) {
		opts := timeline.DefaultOptions()
		opts.Fold = 0
		// With folding, the log has five isr-shrunk events with these numbers of partitions.
		const partitionsOfFoldedEvents = 13 + 16 + 15 + 18 + 15
		checkCount(t, readEvents(t, opts, log), timeline.ISRShrunk, partitionsOfFoldedEvents)
	})

	t.Run("offset range", func(t *testing.T) {
		opts := timeline.DefaultOptions()
		opts.From = 94
		opts.To = 150
		for _, e := range readEvents(t, opts, log).Events {
			if e.Offset < opts.From || e.Offset > opts.To {
				t.Errorf("got an event at offset %d, want %d to %d", e.Offset, opts.From, opts.To)
			}
		}
	})

	t.Run("last two seconds", func(t *testing.T) {
		opts := timeline.DefaultOptions()
		// The recorded log ends about two seconds after this time.
		opts.FromTime = time.Date(2026, 11, 21, 6, 21, 59, 0, time.UTC).UnixMilli()
		const wantFirst = "489 broker-unregistered"
		got := readEvents(t, opts, log)
		if len(got.Events) != 2 {
			t.Errorf("got:\n%swant 2 events", got)
		}
		if !strings.HasPrefix(got.String(), wantFirst) {
			t.Errorf("got:\n%swant the first event to start with %q", got, wantFirst)
		}
	})

	t.Run("one kind", func(t *testing.T) {
		opts := timeline.DefaultOptions()
		opts.Kinds = []timeline.Kind{timeline.BrokerUnregistered}
		if got := readEvents(t, opts, log); len(got.Events) != 1 {
			t.Errorf("got:\n%swant 1 event", got)
		}
	})
}

// TestScenarios looks for the characteristic events of each scenario in the corpus.
func TestScenarios(t *testing.T) {
	tests := []struct {
		scenario, version, node string
		want                    []string
	}{
		{
			scenario: "zk-migration", version: "3.9.2", node: "controller3000-stage4-finalised",
			want: []string{
				"migration ZooKeeper migration state was set to PRE_MIGRATION\n",
				"PRE_MIGRATION to MIGRATION\n",
				"MIGRATION to POST_MIGRATION\n",
				"still in ZooKeeper mode",
			},
		},
		{
			scenario: "upgrade", version: "3.3.2-to-4.3.1", node: "stage5-4.3.1",
			want: []string{
				"metadata.version was upgraded from 21 (3.9-IV0) to 30 (4.3-IV0)",
				"controller 1 was elected leader for epoch 5 (votes from [1] of voters [1]; re-elected)\n",
			},
		},
		{
			scenario: "jbod", version: "3.9.2", node: "controller1",
			want: []string{"directory-failed broker 11 lost log directory", "2 directories left"},
		},
		{
			scenario: "dynamic-standalone", version: "4.3.1", node: "controller1",
			want: []string{
				"voter-added voter 2 was added",
				"voter-removed voter 3 was removed; the voters are now [1,2]\n",
			},
		},
		{
			scenario: "combined-1node", version: "4.3.1", node: "node1",
			want: []string{
				"the SCRAM-SHA-512 credential of user alice was set\n",
				"acl-added ACL added: User:",
				"acl-removed ACL removed: User:",
				"topic-deleted",
				"token-changed delegation token",
			},
		},
		{
			scenario: "snapshots", version: "4.3.1", node: "node1",
			want: []string{"1421 snapshot-taken snapshot with end offset 1422 was taken (stored on node 1)\n"},
		},
	}
	for _, test := range tests {
		t.Run(test.scenario, func(t *testing.T) {
			log := lab.Logs(t, corpusDir, test.scenario, test.version)[test.node]
			events := readEvents(t, timeline.DefaultOptions(), log)
			checkContains(t, events.String(), test.want...)

			for _, e := range events.Events {
				if e.Text == "" {
					t.Errorf("event %+v has no text", e)
				}
				if e.Level == "" {
					t.Errorf("event %+v has no level", e)
				}
				// The count of a deletion is the number of partitions, which can be 0.
				if e.Count == 0 && e.Kind != timeline.TopicDeleted {
					t.Errorf("event %+v has no count", e)
				}
			}
		})
	}
}

// damageAtOffset2 is the start of the line for a corrupt batch at offset 2.
const damageAtOffset2 = "2 damage cannot read metadata records because file "

func TestDamageIsAnEvent(t *testing.T) {
	const bytesFromEnd = 3
	node := newSingleVoter()
	node.Append(epoch1, &metadata.TopicRecord{Name: "a"})
	node.Append(epoch1, &metadata.TopicRecord{Name: "b"}).FlipBit(bytesFromEnd) // corrupts the batch at offset 2
	node.Append(epoch1, &metadata.NoOpRecord{})

	checkContains(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)).String(), damageAtOffset2)
}

// TestJSONLines writes text first, to verify that the fields that WriteText skips are
// still set in a later pass over the same timeline.
func TestJSONLines(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), lab.Logs(t, corpusDir, "quorum-3c2b", "3.9.2")["controller1"])
	if _, err := timeline.WriteText(io.Discard, events.Timeline, timeline.TextOptions{}); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := timeline.WriteJSONLines(&out, events.Timeline); err != nil {
		t.Fatal(err)
	}

	for i, line := range strings.Split(strings.TrimSpace(out.String()), "\n") {
		var got timeline.Event
		if err := json.Unmarshal([]byte(line), &got); err != nil {
			t.Fatalf("cannot parse %s: %v", line, err)
		}
		if got.Text == "" {
			t.Errorf("event %s has no text", line)
		}
		if want := events.Events[i].Ranges; !maps.Equal(got.Ranges, want) {
			t.Errorf("event %s has partitions %v, want %v", line, got.Ranges, want)
		}
	}
}
