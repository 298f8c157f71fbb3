package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// renderText returns the text form of events with the given limit.
func renderText(t *testing.T, events *eventLog, limit int) string {
	t.Helper()
	var out strings.Builder
	if _, err := timeline.WriteText(&out, events.Timeline, timeline.TextOptions{Limit: limit}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// renderVerboseText is like renderText, but always lists the single outages.
func renderVerboseText(t *testing.T, events *eventLog, limit int) string {
	t.Helper()
	var out strings.Builder
	opts := timeline.TextOptions{Limit: limit, ListsOutages: true}
	if _, err := timeline.WriteText(&out, events.Timeline, opts); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// eventLines returns the lines of the text form that are not comments.
func eventLines(text string) []string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return sliceutil.Reject(lines, func(line string) bool { return strings.HasPrefix(line, "#") })
}

// TestLimitKeepsTheLatestLines compares the events that are stored and described later with
// those that are written at once.
func TestLimitKeepsTheLatestLines(t *testing.T) {
	manyTopics := newSingleVoter()
	for i := range 40 {
		id := metadata.UUID{0: 1, 15: byte(i)}
		manyTopics.Append(epoch1, &metadata.TopicRecord{Name: fmt.Sprint("t", i), TopicId: id})
	}
	timelines := map[string]*eventLog{
		"real cluster":  readEvents(t, timeline.DefaultOptions(), quorumLog(t)),
		"diverged logs": readAllControllers(t, "restored-voter"),
		"many topics":   readEvents(t, timeline.DefaultOptions(), manyTopics.Log(t)),
	}

	for name, events := range timelines {
		all := eventLines(renderText(t, events, 0))
		for _, limit := range []int{1, 7, len(all) - 1, len(all), len(all) + 1} {
			text := renderText(t, events, limit)
			checkContains(t, text, fmt.Sprintf("# %d events from ", len(all)))

			got := strings.Join(eventLines(text), "\n")
			want := strings.Join(all[max(len(all)-limit, 0):], "\n")
			if got != want {
				t.Errorf("%s with limit %d: got\n%s\nwant\n%s", name, limit, got, want)
			}
		}
	}
}

// TestLimitKeepsTheChanges checks that a stored event does not share its changes with later events.
func TestLimitKeepsTheChanges(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.ListsChanges = true
	events := readEvents(t, opts, quorumLog(t))

	all := strings.Join(eventLines(renderText(t, events, 0)), "\n")
	latest := strings.Join(eventLines(renderText(t, events, 20)), "\n")
	if !strings.Contains(latest, "\n    ") || !strings.HasSuffix(all, latest) {
		t.Errorf("got\n%s\nwant the last events, with their changes, of\n%s", latest, all)
	}
}

func TestOverviewListsLeaderGaps(t *testing.T) {
	// The active controller of the recorded cluster was stopped three times.
	text := renderVerboseText(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)), 1)
	checkContains(t, text, "# The quorum had no leader for up to 5.7s in 3 gaps; the longest lasted up to 3.3s, from ")
	checkContains(t, text, "up to 319ms     the quorum had no leader until controller 1 was elected in epoch 5")
}

func TestOverviewFitsTheFirstScreen(t *testing.T) {
	const lines = 24
	overview, _, _ := strings.Cut(renderText(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)), 1), "# Columns")
	if strings.Count(overview, "\n") > lines {
		t.Errorf("got\n%s\nwant at most %d lines", overview, lines)
	}

	// Several outages of t-minisr2 overlap.
	checkContains(t, strings.Join(strings.Fields(overview), " "), "# t-minisr2 3 1m43s, not ended 1m22s #",
		"single outages; pass --verbose to list them")
}

func TestSummaryCanFollowTheEvents(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	summary, list, _ := strings.Cut(renderText(t, events, 0), "#\n# Columns")

	var out strings.Builder
	if _, err := timeline.WriteText(&out, events.Timeline, timeline.TextOptions{EndsWithSummary: true}); err != nil {
		t.Fatal(err)
	}

	// The summary comes last, so that it stays on the screen.
	sections := strings.Split(summary, "#\n")
	slices.Reverse(sections)
	if want := "# Columns" + list + "#\n" + strings.Join(sections, "#\n"); out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}

func TestDamageIsNotALeaderGap(t *testing.T) {
	const (
		nodeID       = 1
		bytesFromEnd = 3
	)
	for _, isDamaged := range []bool{false, true} {
		node := newSingleVoter().Append(epoch1, &metadata.NoOpRecord{})
		if isDamaged {
			node.FlipBit(bytesFromEnd)
		}
		node.Elect(epoch2, nodeID, nodeID)

		text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 1)
		if hasGap := strings.Contains(text, "in 1 gap"); hasGap == isDamaged {
			t.Errorf("damaged: %t; got a gap: %t, want %t:\n%s", isDamaged, hasGap, !isDamaged, text)
		}
	}
}

func TestSelectTopic(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Topic = selector.NewTopic("t-uncl*")
	events := readEvents(t, opts, quorumLog(t))

	checkContains(t, events.String(),
		"topic t-unclean was created with 2 partitions",
		"topic t-unclean: unclean.leader.election.enable changed",
		"321 isr-shrunk broker 12 left the ISR of 2 partitions (t-unclean-0, t-unclean-1)",
		"broker defaults (cluster-wide): min.insync.replicas changed",
	)
	for _, e := range events.Events {
		isDefault := strings.Contains(e.Text, "defaults (cluster-wide)")
		if !isDefault && !slices.Equal(e.Topics, []string{"t-unclean"}) {
			t.Errorf("event %q has topics %q, want only t-unclean", e.Text, e.Topics)
		}
	}
}

func TestSelectTopicIncludesItsACLs(t *testing.T) {
	// The values of Kafka's ResourceType and PatternType.
	const (
		topic, group      = 2, 3
		literal, prefixed = 3, 4
	)
	node := newSingleVoter()
	for i, acl := range []metadata.AccessControlEntryRecord{
		{ResourceType: topic, PatternType: literal, ResourceName: "orders", Principal: "User:applies"},
		{ResourceType: topic, PatternType: literal, ResourceName: "*", Principal: "User:applies"},
		{ResourceType: topic, PatternType: prefixed, ResourceName: "ord", Principal: "User:applies"},
		{ResourceType: topic, PatternType: literal, ResourceName: "ord", Principal: "User:other"},
		{ResourceType: group, PatternType: literal, ResourceName: "orders", Principal: "User:other"},
	} {
		acl.Id = metadata.UUID{0: 1, 15: byte(i)}
		node.Append(epoch1, &acl)
	}

	opts := timeline.DefaultOptions()
	opts.Topic = selector.NewTopic("orders")
	got := readEvents(t, opts, node.Log(t)).String()
	if strings.Count(got, "User:applies") != 3 || strings.Contains(got, "User:other") {
		t.Errorf("got\n%swant only the 3 ACLs of User:applies", got)
	}
}

func TestSelectBroker(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Broker = selector.NewBroker(12)
	got := readEvents(t, opts, quorumLog(t)).String()
	checkContains(t, got, "broker 12 was fenced", "broker 12 left the ISR", "from broker 11 to broker 12",
		"topic t-rf2 was created", "broker 11 left the ISR") // broker 12 hosts those partitions too
	for _, unwanted := range []string{"broker 11 was fenced", "elected"} {
		if strings.Contains(got, unwanted) {
			t.Errorf("the events of broker 12 contain %q:\n%s", unwanted, got)
		}
	}

	// Node 1 is only a controller.
	opts.Broker = selector.NewBroker(1)
	for _, e := range readEvents(t, opts, quorumLog(t)).Events {
		if !strings.Contains(e.Text, "defaults (cluster-wide)") {
			t.Errorf("got event %q for broker 1, want only the defaults", e.Text)
		}
	}
}

// TestReadLatestUsesOlderRecordsOfOtherLogs passes a log that starts at a snapshot first, as the
// log of a running leader does.
func TestReadLatestUsesOlderRecordsOfOtherLogs(t *testing.T) {
	const snapshotEnd = 2
	disk := newSingleVoter().Append(epoch1, &metadata.TopicRecord{Name: "old"}).Append(epoch1, &metadata.NoOpRecord{})
	leader := lab.NewNode(2).StartAt(snapshotEnd).Snapshot(snapshotEnd, epoch1).Append(epoch1, &metadata.NoOpRecord{})

	latest, err := timeline.ReadLatest([]*metalog.Log{leader.Log(t), disk.Log(t)})
	if err != nil {
		t.Fatal(err)
	}
	checkContains(t, renderText(t, &eventLog{Timeline: latest}, 0), "topic old was created")
}

// readAllControllers returns the combined events of a scenario's three controllers.
func readAllControllers(t *testing.T, scenario string) *eventLog {
	t.Helper()
	logs := lab.Logs(t, corpusDir, scenario, "4.3.1")
	return readEvents(t, timeline.DefaultOptions(), logs["controller1"], logs["controller2"], logs["controller3"])
}
