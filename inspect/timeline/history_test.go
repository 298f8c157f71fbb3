package timeline_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// TestCombiningCopiesLosesNoElections reads each node's log alone and together with the
// other logs of its cluster.
func TestCombiningCopiesLosesNoElections(t *testing.T) {
	versionByScenario := map[string]string{
		"quorum-3c2b":                 "3.9.2",
		"dynamic-standalone":          "4.3.1",
		"dynamic-initial-controllers": "4.1.2",
		"jbod":                        "3.9.2",
		"upgrade":                     "3.3.2-to-4.3.1",
		"zk-migration":                "3.9.2",
		"snapshots":                   "4.3.1",
	}
	for scenario, version := range versionByScenario {
		t.Run(scenario, func(t *testing.T) {
			var logs []*metalog.Log
			want := 0
			for _, log := range lab.Logs(t, corpusDir, scenario, version) {
				logs = append(logs, log)
				want = max(want, readEvents(t, timeline.DefaultOptions(), log).count(timeline.ControllerElected))
			}

			got := readEvents(t, timeline.DefaultOptions(), logs...).count(timeline.ControllerElected)
			if got < want {
				t.Errorf("got %d elections in all copies, want at least the %d of a single copy", got, want)
			}
		})
	}
}

// The node IDs and leader epochs of the synthetic logs below.
const (
	node1 = 1
	node2 = 2
	node3 = 3

	epoch1 = 1
	epoch2 = 2
)

// threeVoters is the quorum of most synthetic logs.
var threeVoters = []int32{node1, node2, node3}

// logsWithDivergedPasswords returns two copies of a log. After they diverge, each sets
// another password and creates another topic.
func logsWithDivergedPasswords(t *testing.T) []*metalog.Log {
	t.Helper()
	setPassword := func(password string) *metadata.ConfigRecord {
		return &metadata.ConfigRecord{
			ResourceType: image.BrokerConfig,
			ResourceName: "3",
			Name:         "ssl.keystore.password",
			Value:        metadata.Str(password),
		}
	}
	first := lab.NewNode(node1).Elect(epoch1, node1, threeVoters...)
	second := first.Clone(node2).Elect(epoch2, node2, threeVoters...)
	first.Append(epoch1, setPassword("old-secret")).Append(epoch1, &metadata.TopicRecord{Name: "lost"})
	second.Append(epoch2, setPassword("new-secret")).Append(epoch2, &metadata.TopicRecord{Name: "kept"})
	return []*metalog.Log{first.Log(t), second.Log(t)}
}

func TestDivergedCopiesRedactSecretsByDefault(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), logsWithDivergedPasswords(t)...)

	var out bytes.Buffer
	if _, err := timeline.WriteText(&out, events.Timeline, timeline.TextOptions{Colored: true}); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), `secret"`) {
		t.Errorf("the output contains a password:\n%s", &out)
	}
	checkContains(t, out.String(),
		"topic lost was created with 0 partitions [only in node1]",
		"topic kept was created",
		"changed from default to (redacted)",
		"\x1b[33mcontroller-elected", // yellow
	)
}

func TestDivergedCopiesShowSecretsOnRequest(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.ShowSecrets = true
	events := readEvents(t, opts, logsWithDivergedPasswords(t)...)
	checkContains(t, events.String(), `ssl.keystore.password changed from default to "new-secret"`)
}

func TestDamagedCopy(t *testing.T) {
	topic := func(name string) metadata.Record { return &metadata.TopicRecord{Name: name} }

	// In the damaged copy, a bit is inverted near the end of the batch that creates topic b.
	const (
		damagedOffset = 2
		bytesFromEnd  = 3
	)
	short := lab.NewNode(node1).Elect(epoch1, node1, node1, node2).Append(epoch1, topic("a"))
	complete := short.Clone(node2).Append(epoch1, topic("b")).Append(epoch1, topic("c"))
	damaged := short.Clone(node3).Append(epoch1, topic("b")).FlipBit(bytesFromEnd).Append(epoch1, topic("c"))

	t.Run("damage is reported although another copy is complete", func(t *testing.T) {
		events := readEvents(t, timeline.DefaultOptions(), complete.Log(t), damaged.Log(t))
		checkContains(t, events.String(), damageAtOffset2)
		if !events.Damaged {
			t.Error("Damaged = false, want true")
		}
		if len(events.Notes) != 1 {
			t.Fatalf("Notes = %q, want one note", events.Notes)
		}
		checkContains(t, events.Notes[0],
			"corrupt at offset 2, so its later records (up to offset 3) are treated as missing")
	})

	t.Run("events after the damage belong to one copy", func(t *testing.T) {
		for _, e := range readEvents(t, timeline.DefaultOptions(), short.Log(t), damaged.Log(t)).Events {
			if e.Offset >= damagedOffset && len(e.Copies) != 1 {
				t.Errorf("offset %d (%s): got copies %q, want one", e.Offset, e.Text, e.Copies)
			}
		}
	})
}

// TestEventsOfTwoHistoriesAreMerged reads three real controllers whose logs have two
// committed histories.
func TestEventsOfTwoHistoriesAreMerged(t *testing.T) {
	const divergenceOffset = 493
	logs := lab.Logs(t, corpusDir, "restored-voter", "4.3.1")
	events := readEvents(t, timeline.DefaultOptions(), logs["controller3"], logs["controller1"], logs["controller2"])

	t.Run("each event appears once and in order of time", func(t *testing.T) {
		seen := map[string]bool{}
		for i, e := range events.Events {
			if i > 0 && e.Time < events.Events[i-1].Time {
				t.Errorf("the event at offset %d is earlier than the previous event", e.Offset)
			}

			key := fmt.Sprint(e.Offset, e.Kind, e.Text, e.Epoch)
			if seen[key] {
				t.Errorf("duplicate event: %s", key)
			}
			seen[key] = true
		}
	})

	t.Run("only the events before the divergence are shared", func(t *testing.T) {
		for _, e := range events.Events {
			isShared := len(e.Copies) == 0
			if want := e.Offset < divergenceOffset; isShared != want {
				t.Errorf("offset %d: got copies %v, want shared by all = %t", e.Offset, e.Copies, want)
			}
		}
	})

	t.Run("the divergence is an event", func(t *testing.T) {
		checkContains(t, events.String(),
			"493 history-diverged ",
			"(epoch 6 led by controller 3); both logs may contain committed records",
		)
	})

	t.Run("both histories are described", func(t *testing.T) {
		if len(events.Histories) != 2 {
			t.Fatalf("got histories %+v, want 2", events.Histories)
		}
		first := events.Histories[0]
		second := events.Histories[1]
		if len(first.Copies) != 1 {
			t.Errorf("first history: Copies = %v, want 1 copy", first.Copies)
		}
		if first.Trusted {
			t.Error("first history: Trusted = true, want false")
		}
		if len(second.Copies) != 2 {
			t.Errorf("second history: Copies = %v, want 2 copies", second.Copies)
		}
		if second.Offset != divergenceOffset {
			t.Errorf("second history: Offset = %d, want %d", second.Offset, divergenceOffset)
		}
	})
}

// TestTwoLeadersAtOnce lets controller 1 continue in epoch 1 while controllers 2 and 3
// have moved on to epoch 2.
func TestTwoLeadersAtOnce(t *testing.T) {
	noOp := &metadata.NoOpRecord{}
	first := lab.NewNode(node1).Elect(epoch1, node1, threeVoters...).Append(epoch1, noOp)

	second := first.Clone(node2).Elect(epoch2, node2, threeVoters...).Append(epoch2, noOp).Append(epoch2, noOp)
	second.SetQuorumState(epoch2, node2, node2) // node 2 leads, and voted for itself
	third := second.Clone(node3)

	// Controller 1 keeps writing for longer than epoch 2 lasts.
	for range 4 {
		first.Append(epoch1, noOp)
	}
	first.SetQuorumState(epoch1, node1, node1)

	events := readEvents(t, timeline.DefaultOptions(), first.Log(t), second.Log(t), third.Log(t))
	checkContains(t, events.String(),
		"SPLIT BRAIN: controller 2 (epoch 2) and controller 1 (epoch 1) were leaders at the same time",
		"never committed",
	)
	for _, e := range events.Events {
		if e.Kind != timeline.TwoLeaders {
			continue
		}
		if e.Level != timeline.Bad {
			t.Errorf("level of the split brain = %s, want %s", e.Level, timeline.Bad)
		}
		const wantMillis = 2000 // from the election in epoch 2 to the last record of that epoch
		if got := e.LastTime - e.Time; got != wantMillis {
			t.Errorf("the split brain lasted %d ms, want %d ms", got, wantMillis)
		}
	}
}
