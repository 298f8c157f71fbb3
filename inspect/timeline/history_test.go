package timeline_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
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

// The synthetic logs below are built with Elect(epoch, leader, voters...) and
// Append(epoch, records...). Clone(id) copies a log to another node.

func TestDivergedCopiesRedactSecretsByDefault(t *testing.T) {
	setPassword := func(password string) *metadata.ConfigRecord {
		return &metadata.ConfigRecord{
			ResourceType: image.BrokerConfig,
			ResourceName: "3",
			Name:         "ssl.keystore.password",
			Value:        metadata.Str(password),
		}
	}
	first := lab.NewNode(1).Elect(1, 1, 1, 2, 3)
	second := first.Clone(2).Elect(2, 2, 1, 2, 3)
	first.Append(1, setPassword("old-secret")).Append(1, &metadata.TopicRecord{Name: "lost"})
	second.Append(2, setPassword("new-secret")).Append(2, &metadata.TopicRecord{Name: "kept"})
	logs := []*metalog.Log{first.Log(t), second.Log(t)}

	const useColor = true
	var out bytes.Buffer
	events := readEvents(t, timeline.DefaultOptions(), logs...)
	if err := timeline.WriteText(&out, events.Timeline, useColor, nil); err != nil {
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

	opts := timeline.DefaultOptions()
	opts.ShowSecrets = true
	checkContains(t, readEvents(t, opts, logs...).String(),
		`ssl.keystore.password changed from default to "new-secret"`)
}

func TestDamagedCopy(t *testing.T) {
	topic := func(name string) metadata.Record { return &metadata.TopicRecord{Name: name} }
	// Topic b is at offset 2. In the damaged copy, a bit in its batch is inverted.
	short := lab.NewNode(1).Elect(1, 1, 1, 2).Append(1, topic("a"))
	complete := short.Clone(2).Append(1, topic("b")).Append(1, topic("c"))
	damaged := short.Clone(3).Append(1, topic("b")).FlipBit(3).Append(1, topic("c"))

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
			if e.Offset >= 2 && len(e.Copies) != 1 {
				t.Errorf("offset %d (%s): got copies %q, want one", e.Offset, e.Text, e.Copies)
			}
		}
	})
}

// TestEventsOfTwoHistoriesAreMerged reads three real controllers whose logs have two
// committed histories. Each event must appear once, in order of time.
func TestEventsOfTwoHistoriesAreMerged(t *testing.T) {
	const divergenceOffset = 493
	logs := lab.Logs(t, corpusDir, "restored-voter", "4.3.1")
	events := readEvents(t, timeline.DefaultOptions(), logs["controller3"], logs["controller1"], logs["controller2"])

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

		isShared := len(e.Copies) == 0
		if want := e.Offset < divergenceOffset; isShared != want {
			t.Errorf("offset %d: got copies %v, want shared by all = %t", e.Offset, e.Copies, want)
		}
	}
	checkContains(t, events.String(),
		"493 history-diverged ",
		"(epoch 6 led by controller 3); both logs may contain committed records",
	)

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
}

// TestTwoLeadersAtOnce lets controller 1 continue in epoch 1 while controllers 2 and 3
// have moved on to epoch 2.
func TestTwoLeadersAtOnce(t *testing.T) {
	noOp := &metadata.NoOpRecord{}
	first := lab.NewNode(1).Elect(1, 1, 1, 2, 3).Append(1, noOp)
	second := first.Clone(2).Elect(2, 2, 1, 2, 3).Append(2, noOp).Append(2, noOp).SetQuorumState(2, 2, 2)
	third := second.Clone(3)
	for range 4 {
		first.Append(1, noOp)
	}
	first.SetQuorumState(1, 1, 1)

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
