package timeline_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const corpusDir = "../../testdata/corpus"

// eventLog is a timeline with its events.
type eventLog struct {
	*timeline.Timeline
	Events []timeline.Event
}

func read(t *testing.T, opts timeline.Options, logs ...*metalog.Log) *eventLog {
	t.Helper()
	line, err := timeline.Read(logs, opts)
	if err != nil {
		t.Fatal(err)
	}
	all := &eventLog{Timeline: line}
	for e, err := range line.Events() {
		if err != nil {
			t.Fatal(err)
		}
		kept := *e
		kept.Nodes, kept.Topics = slices.Clone(e.Nodes), slices.Clone(e.Topics)
		all.Events = append(all.Events, kept)
	}
	return all
}

// lines are the events as "OFFSET KIND TEXT".
func lines(line *eventLog) []string {
	var list []string
	for _, e := range line.Events {
		list = append(list, fmt.Sprintf("%d %s %s", e.Offset, e.Kind, e.Text))
	}
	return list
}

func mustHave(t *testing.T, line *eventLog, want ...string) {
	t.Helper()
	all := strings.Join(lines(line), "\n") + "\n"
	for _, w := range want {
		if !strings.Contains(all, w) {
			t.Errorf("no event %q in\n%s", w, all)
		}
	}
}

func count(line *eventLog, kind timeline.Kind) int {
	n := 0
	for _, e := range line.Events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

// TestQuorum: what is known to have been done to a real cluster of three controllers and two brokers: the active controller
// killed twice, a broker killed, a reassignment, a preferred and an unclean election, a broker unregistered.
func TestQuorum(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")
	line := read(t, timeline.Everything(), nodes["controller1"])
	if n := count(line, timeline.ControllerElected); n != 4 {
		t.Errorf("%d elections", n)
	}
	mustHave(t, line,
		"62 controller-elected controller 1 was elected leader for epoch 3 (votes from [1,2] of voters [1,2,3]; previous leader: controller 3; 1 epoch in between had no leader)\n",
		"127 controller-elected controller 2 was elected leader for epoch 4 (votes from [2,3] of voters [1,2,3]; previous leader: controller 1)\n",
		"22 topic-created topic t-rf2 was created with 6 partitions\n",
		"40 quota-changed quota producer_byte_rate for user(alice) changed from none to 1048576\n",
		"50 reassignment-begun reassignment of partition t-rf1-2 started from replicas [11] to [11,12]\n",
		"51 reassignment-ended reassignment of partition t-rf1-2 completed with replicas [11,12]\n",
		"126 reassignment-cancelled reassignment of partition t-rf1-3 was canceled with replicas [11]\n",
		"91 isr-shrunk broker 12 left the ISR of 13 partitions in 4 topics (t-minisr2-0, t-minisr2-1, t-minisr2-2, ...)\n",
		"94 partition-offline partition t-rf1-0 went offline (no leader; previous leader: broker 12)\n",
		"399 leader-unclean UNCLEAN election: the leader of partition t-unclean-0 changed from none to broker 12",
		"182 broker-shutdown broker 11 began a controlled shutdown\n",
		"201 broker-fenced broker 11 was fenced after completing a controlled shutdown\n",
		"336 broker-fenced broker 12 was fenced\n",
		"489 broker-unregistered broker 12 was unregistered\n",
	)
	var page bytes.Buffer
	if err := timeline.WriteHTML(&page, line.Timeline); err != nil {
		t.Fatal(err)
	}
	offline := 0
	for _, m := range regexp.MustCompile(`"offline":(\d+)`).FindAllStringSubmatch(page.String(), -1) {
		n, _ := strconv.Atoi(m[1])
		offline = max(offline, n)
	}
	if offline != 18 || !strings.Contains(page.String(), `"controllers":[1,2,3],"brokers":[11,12]`) {
		t.Errorf("on the page, at most %d partitions were offline, the log has 18", offline)
	}
}

// TestManyTopics: of many topics that are created at once, the first have an event each.
func TestManyTopics(t *testing.T) {
	var records []metadata.Record
	for i := range byte(40) {
		id := metadata.UUID{15: i + 1}
		records = append(records, &metadata.TopicRecord{Name: fmt.Sprintf("t%02d", i), TopicId: id})
		for p := range int32(2) {
			records = append(records, &metadata.PartitionRecord{PartitionId: p, TopicId: id, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1})
		}
	}
	log := lab.NewNode(1).Elect(1, 1, 1).Append(1, records...).Log(t)
	line := read(t, timeline.Everything(), log)
	if n := count(line, timeline.TopicCreated); n != 11 {
		t.Errorf("%d events", n)
	}
	mustHave(t, line, "28 topic-created topic t09 was created with 2 partitions\n", "31 topic-created 30 more topics (t10, t11, t12, ...) were created with 60 partitions in total\n")
	apart := timeline.Everything()
	apart.Fold = 0
	if n := count(read(t, apart, log), timeline.TopicCreated); n != 40 {
		t.Errorf("%d events one by one", n)
	}
}

func TestFoldAndRange(t *testing.T) {
	log := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]
	apart := timeline.Everything()
	apart.Fold = 0
	if n := count(read(t, apart, log), timeline.ISRShrunk); n != 13+16+15+18+15 {
		t.Errorf("%d shrinks one by one", n)
	}
	part := timeline.Everything()
	part.From, part.To = 94, 150
	for _, e := range read(t, part, log).Events {
		if e.Offset < 94 || e.Offset > 150 {
			t.Errorf("event at %d", e.Offset)
		}
	}
	timed := timeline.Everything()
	timed.FromTime = time.Date(2026, 11, 21, 6, 21, 59, 0, time.UTC).UnixMilli()
	if got := lines(read(t, timed, log)); len(got) != 2 || !strings.HasPrefix(got[0], "489 broker-unregistered") {
		t.Errorf("events of the last two seconds: %v", got)
	}
	few := timeline.Everything()
	few.Kinds = []timeline.Kind{timeline.BrokerUnregistered}
	if line := read(t, few, log); len(line.Events) != 1 {
		t.Errorf("one kind only: %v", lines(line))
	}
}

func TestScenarios(t *testing.T) {
	for _, c := range []struct {
		scenario, below, node string
		want                  []string
	}{
		{"zk-migration", "3.9.2", "controller3000-stage4-finalised", []string{
			"migration ZooKeeper migration state was set to PRE_MIGRATION\n", "PRE_MIGRATION to MIGRATION\n", "MIGRATION to POST_MIGRATION\n", "still in ZooKeeper mode",
		}},
		{"upgrade", "3.3.2-to-4.3.1", "stage5-4.3.1", []string{"metadata.version was upgraded from 21 (3.9-IV0) to 30 (4.3-IV0)", "controller 1 was elected leader for epoch 5 (votes from [1] of voters [1]; re-elected)\n"}},
		{"jbod", "3.9.2", "controller1", []string{"directory-failed broker 11 lost log directory", "2 directories left"}},
		{"dynamic-standalone", "4.3.1", "controller1", []string{"voter-added voter 2 was added", "voter-removed voter 3 was removed; the voters are now [1,2]\n"}},
		{"combined-1node", "4.3.1", "node1", []string{"the SCRAM-SHA-512 credential of user alice was set\n", "acl-added ACL added: User:", "acl-removed ACL removed: User:", "topic-deleted", "token-changed delegation token"}},
		{"snapshots", "4.3.1", "node1", []string{"1421 snapshot-taken snapshot with end offset 1422 was taken (stored on node 1)\n"}},
	} {
		nodes := lab.Logs(t, corpusDir, c.scenario, c.below)
		line := read(t, timeline.Everything(), nodes[c.node])
		mustHave(t, line, c.want...)
		for _, e := range line.Events {
			if e.Text == "" || e.Level == "" || e.Count == 0 && e.Kind != timeline.TopicDeleted {
				t.Errorf("%s: %+v", c.scenario, e)
			}
		}
	}
}

// TestEveryCopy: every directory of the corpus has a timeline, alone and with the others of its scenario.
func TestEveryCopy(t *testing.T) {
	for scenario, below := range map[string]string{
		"quorum-3c2b": "3.9.2", "dynamic-standalone": "4.3.1", "dynamic-initial-controllers": "4.1.2", "jbod": "3.9.2", "upgrade": "3.3.2-to-4.3.1",
		"zk-migration": "3.9.2", "snapshots": "4.3.1",
	} {
		var logs []*metalog.Log
		most := 0
		for _, l := range lab.Logs(t, corpusDir, scenario, below) {
			logs = append(logs, l)
			most = max(most, count(read(t, timeline.Everything(), l), timeline.ControllerElected))
		}
		if n := count(read(t, timeline.Everything(), logs...), timeline.ControllerElected); n < most {
			t.Errorf("%s: %d elections in all copies, %d in one", scenario, n, most)
		}
	}
}

func TestPartedCopiesAndSecrets(t *testing.T) {
	first := lab.NewNode(1).Elect(1, 1, 1, 2, 3)
	value := func(s string) metadata.NullString { return metadata.NullString{String: s, Valid: true} }
	set := func(s string) *metadata.ConfigRecord {
		return &metadata.ConfigRecord{ResourceType: 4, ResourceName: "3", Name: "ssl.keystore.password", Value: value(s)}
	}
	second := first.Clone(2)
	first.Append(1, set("old-secret")).Append(1, &metadata.TopicRecord{Name: "lost"})
	second.Elect(2, 2, 1, 2, 3).Append(2, set("new-secret")).Append(2, &metadata.TopicRecord{Name: "kept"})
	logs := []*metalog.Log{first.Log(t), second.Log(t)}
	line := read(t, timeline.Everything(), logs...)
	var b bytes.Buffer
	if err := timeline.WriteText(&b, line.Timeline, true, nil); err != nil {
		t.Fatal(err)
	}
	if s := b.String(); strings.Contains(s, "secret\"") || !strings.Contains(s, "topic lost was created with 0 partitions [only in node1]") ||
		!strings.Contains(s, "topic kept was created") || !strings.Contains(s, "changed from default to (redacted)") || !strings.Contains(s, "\x1b[33mcontroller-elected") {
		t.Errorf("text:\n%s", s)
	}
	opts := timeline.Everything()
	opts.ShowSecrets = true
	mustHave(t, read(t, opts, logs...), `ssl.keystore.password changed from default to "new-secret"`)
}

func TestDamageIsAnEvent(t *testing.T) {
	n := lab.NewNode(1).Elect(1, 1, 1).Append(1, &metadata.TopicRecord{Name: "a"}).Append(1, &metadata.TopicRecord{Name: "b"}).Flip(3).Append(1, &metadata.NoOpRecord{})
	mustHave(t, read(t, timeline.Everything(), n.Log(t)), "2 damage cannot read metadata records because file ")
}

// TestDamagedCopy: where one of two copies is damaged, that is said, and what only it has after the damage is marked so.
func TestDamagedCopy(t *testing.T) {
	topic := func(name string) metadata.Record { return &metadata.TopicRecord{Name: name} }
	short := lab.NewNode(1).Elect(1, 1, 1, 2).Append(1, topic("a"))
	whole := short.Clone(2).Append(1, topic("b")).Append(1, topic("c"))
	damaged := short.Clone(3).Append(1, topic("b")).Flip(3).Append(1, topic("c"))
	line := read(t, timeline.Everything(), whole.Log(t), damaged.Log(t))
	mustHave(t, line, "2 damage cannot read metadata records because file ")
	if !line.Damaged || len(line.Notes) != 1 || !strings.Contains(line.Notes[0], "corrupt at offset 2, so its later records (up to offset 3) are treated as missing") {
		t.Errorf("damaged %t, notes %q", line.Damaged, line.Notes)
	}
	for _, e := range read(t, timeline.Everything(), short.Log(t), damaged.Log(t)).Events {
		if e.Offset >= 2 && len(e.Copies) != 1 {
			t.Errorf("offset %d is in %q: %s", e.Offset, e.Copies, e.Text)
		}
	}
}

// TestPageShowsWhatWasBefore: brokers that were fenced and partitions that had no leader before the first event of a page, and whatever its kinds.
func TestPageShowsWhatWasBefore(t *testing.T) {
	opts := timeline.Everything()
	opts.From, opts.Kinds = 345, []timeline.Kind{timeline.BrokerUnregistered}
	var page bytes.Buffer
	if err := timeline.WriteHTML(&page, read(t, opts, lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]).Timeline); err != nil {
		t.Fatal(err)
	}
	if want := `{"id":12,"from":1795242091094,"to":1795242102049}`; !strings.Contains(page.String(), want) {
		t.Errorf("no %s on the page", want)
	}
	id := metadata.UUID{15: 1}
	offline := lab.NewNode(1).Elect(1, 1, 1).Append(1, &metadata.TopicRecord{Name: "a", TopicId: id}, &metadata.PartitionRecord{TopicId: id, Replicas: []int32{1}, Leader: -1})
	page.Reset()
	if err := timeline.WriteHTML(&page, read(t, timeline.Everything(), offline.Log(t)).Timeline); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(page.String(), `"offline":1}`) {
		t.Error("the page lacks a partition that never had a leader")
	}
}

func TestJSONLines(t *testing.T) {
	var b bytes.Buffer
	line := read(t, timeline.Everything(), lab.Logs(t, corpusDir, "quorum-3c2b", "3.9.2")["controller1"])
	// What is left out of text is there in JSON that is written afterwards.
	if err := errors.Join(timeline.WriteText(io.Discard, line.Timeline, false, nil), timeline.WriteJSONLines(&b, line.Timeline)); err != nil {
		t.Fatal(err)
	}
	for i, text := range strings.Split(strings.TrimSpace(b.String()), "\n") {
		var e timeline.Event
		if err := json.Unmarshal([]byte(text), &e); err != nil || e.Text == "" || !maps.Equal(e.Partitions, line.Events[i].Partitions) {
			t.Fatalf("%s: %v", text, err)
		}
	}
}

// TestRestoredVoter: three real controllers with two committed histories. Each event is there once, in order of time.
func TestRestoredVoter(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "restored-voter", "4.3.1")
	line := read(t, timeline.Everything(), nodes["controller3"], nodes["controller1"], nodes["controller2"])
	seen := map[string]bool{}
	for i, e := range line.Events {
		if i > 0 && e.Time < line.Events[i-1].Time {
			t.Errorf("offset %d comes after something later", e.Offset)
		}
		key := fmt.Sprint(e.Offset, e.Kind, e.Text, e.Epoch)
		if seen[key] {
			t.Errorf("twice: %s", key)
		}
		seen[key] = true
		if want := e.Offset >= 493; want != (len(e.Copies) > 0) {
			t.Errorf("offset %d is only in %v", e.Offset, e.Copies)
		}
	}
	mustHave(t, line, "493 history-diverged ", "(epoch 6 led by controller 3); both logs may contain committed records")
	if h := line.Histories; len(h) != 2 || len(h[0].Copies) != 1 || len(h[1].Copies) != 2 || h[1].Offset != 493 || h[0].Trusted {
		t.Errorf("histories %+v", h)
	}
}

// TestTwoLeadersAtOnce: 1 goes on in epoch 1 while 2 and 3 follow 2 in epoch 2.
func TestTwoLeadersAtOnce(t *testing.T) {
	first := lab.NewNode(1).Elect(1, 1, 1, 2, 3).Append(1, &metadata.NoOpRecord{})
	second := first.Clone(2).Elect(2, 2, 1, 2, 3).Append(2, &metadata.NoOpRecord{}).Append(2, &metadata.NoOpRecord{}).Heard(2, 2, 2)
	third := second.Clone(3)
	for range 4 {
		first.Append(1, &metadata.NoOpRecord{})
	}
	line := read(t, timeline.Everything(), first.Heard(1, 1, 1).Log(t), second.Log(t), third.Log(t))
	mustHave(t, line, "SPLIT BRAIN: controller 2 (epoch 2) and controller 1 (epoch 1) were leaders at the same time", "never committed")
	for _, e := range line.Events {
		if e.Kind == timeline.TwoLeaders && (e.Level != timeline.Bad || e.LastTime-e.Time != 2000) {
			t.Errorf("%+v", e)
		}
	}
}
