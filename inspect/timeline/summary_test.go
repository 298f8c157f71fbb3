package timeline_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestPeriodWithoutOutagesIsStated(t *testing.T) {
	const sentence = "The log shows no outages in this period"
	node := newLedger(1)
	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	checkContains(t, renderText(t, events, 1), "# "+sentence+"\n# Assumes ",
		"Not shown: a leader that hangs but keeps its session;", "the time after the last record.\n")

	node.Append(epoch1, changeLedger(0, image.NoLeader))
	opts := timeline.DefaultOptions()
	opts.Kinds = []timeline.Kind{timeline.BrokerFenced}
	checkContains(t, renderText(t, readEvents(t, opts, node.Log(t)), 1), sentence+" that match the filters\n")

	for name, edit := range map[string]func(*timeline.Options){
		"an outage":            func(*timeline.Options) {},
		"no kind of outage":    func(o *timeline.Options) { o.Kinds = []timeline.Kind{timeline.TopicCreated} },
		"a range without data": func(o *timeline.Options) { o.From = 1000 },
	} {
		opts := timeline.DefaultOptions()
		edit(&opts)
		if text := renderText(t, readEvents(t, opts, node.Log(t)), 1); strings.Contains(text, sentence) {
			t.Errorf("%s: got\n%s\nwant no claim that there are no outages", name, text)
		}
	}
}

func TestRangeThatEndsDuringAStallClaimsNothingAboutTheLog(t *testing.T) {
	node := newBusyLedger()
	end, err := node.Log(t).End()
	if err != nil {
		t.Fatal(err)
	}
	fenceSecondBroker(node, epoch1, true)

	opts := timeline.DefaultOptions()
	opts.To = end.Offset - 1
	summary := readEvents(t, opts, node.Log(t)).Summary()
	checkContains(t, summary.Headline, "The records of this period show no outages")
	checkContains(t, summary.Limits, "Not shown: a stall in this period that Kafka noticed later")
}

func TestLimitsOfTheSummary(t *testing.T) {
	const unreadable = "outages in unreadable records"
	tests := []struct {
		name    string
		history func(*lab.Node)
		options func(*timeline.Options)
		want    string
	}{
		{name: "defaults", want: "session.timeout.ms=9000 (default) and replica.lag.time.max.ms=30000 (default)."},
		{
			name:    "known timeouts",
			options: func(o *timeline.Options) { o.Timeouts = outage.Timeouts{Session: time.Minute, Lag: time.Second} },
			want:    "session.timeout.ms=60000 and replica.lag.time.max.ms=1000.",
		},
		{name: "range", options: func(o *timeline.Options) { o.To = 5 }, want: "that Kafka noticed later"},
		{
			name:    "corrupt record",
			history: func(n *lab.Node) { n.FlipBit(3).Append(epoch1, &metadata.NoOpRecord{}) },
			want:    unreadable,
		},
		{
			name:    "unknown record",
			history: func(n *lab.Node) { n.Append(epoch1, &metadata.Unknown{Key: 500}) },
			want:    unreadable,
		},
	}
	for _, test := range tests {
		node := newBusyLedger()
		if test.history != nil {
			test.history(node)
		}
		opts := timeline.DefaultOptions()
		if test.options != nil {
			test.options(&opts)
		}

		events := readEvents(t, opts, node.Log(t))
		totals := events.Totals()
		checkContains(t, renderText(t, events, 1), totals.Limits)
		isUnreadable := test.want == unreadable
		if !strings.Contains(totals.Limits, test.want) || totals.HasUnreadableRecords != isUnreadable ||
			strings.Contains(totals.Limits, unreadable) != isUnreadable {
			t.Errorf("%s: got %+v, want %q", test.name, totals, test.want)
		}
	}
}

func TestLimitsNameDivergedLogs(t *testing.T) {
	logs := logsWithDivergedPasswords(t)
	checkContains(t, readEvents(t, timeline.DefaultOptions(), logs...).Totals().Limits, "the logs that have diverged")

	if got := readEvents(t, timeline.DefaultOptions(), logs[0]).Totals().Limits; strings.Contains(got, "diverged") {
		t.Errorf("for one log: got %q, want nothing about diverged logs", got)
	}
}

func TestIncidents(t *testing.T) {
	dropFirstBroker := func(n *lab.Node) {
		r := changeLedger(0, keepsLeader, 2)
		r.TopicId = otherTopicID
		n.Append(epoch1, r)
	}
	tests := []struct {
		name    string
		history func(*lab.Node)
		want    []string
	}{
		{name: "a failover", history: func(n *lab.Node) { failOver(n, epoch2, time.Minute) }},
		{
			name: "a crash after a gap",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				fenceSecondBroker(n, epoch2, true)
			},
			want: []string{"no quorum leader for up to 1m0s; broker 2 was fenced"},
		},
		{
			name: "a crash long after a gap",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				idle(n, epoch2, 20*time.Second)
				fenceSecondBroker(n, epoch2, true)
			},
			want: []string{"broker 2 was fenced"},
		},
		{
			name: "a power failure",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				registerBroker(n, epoch2, 1, 2)
				registerBroker(n, epoch2, 2, 2)
			},
			want: []string{"no quorum leader for up to 1m0s; brokers 1 and 2 restarted"},
		},
		{
			name: "a broken link",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				idle(n, epoch1, 10*time.Second)
				dropFirstBroker(n)
			},
			want: []string{"brokers 1 and 2 dropped each other from their ISRs"},
		},
		{
			name: "two slow followers, one after the other",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				idle(n, epoch1, time.Minute)
				dropFirstBroker(n)
			},
			want: []string{"broker 1 dropped broker 2 from its ISRs", "broker 2 dropped broker 1 from its ISRs"},
		},
		{
			name: "an unclean election",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				n.Append(epoch1, changeLedger(0, image.NoLeader), &metadata.FenceBrokerRecord{Id: 1})
				idle(n, epoch1, time.Hour)
				n.Append(epoch1, changeLedger(0, 2, 2))
			},
			want: []string{"broker 1 dropped broker 2 from its ISRs; broker 1 was fenced; 1 unclean election"},
		},
	}
	for _, test := range tests {
		node := newBusyLedger()
		test.history(node)
		rows := readEvents(t, timeline.DefaultOptions(), node.Log(t)).Summary().Incidents.Rows
		if got := sliceutil.Map(rows, func(row []string) string { return row[3] }); !slices.Equal(got, test.want) {
			t.Errorf("%s: got the incidents %q, want %q", test.name, rows, test.want)
		}
	}
}

func TestShortSummaryTellsHowToListAllIncidents(t *testing.T) {
	const hint = "and 1 shorter incident; pass --limit 0 to list all\n"
	node := newBusyLedger()
	for range timeline.MaxListedOutages + 1 {
		dropFollower(node, epoch1)
		node.Append(epoch1, changeLedger(0, keepsLeader, 1, 2))
		idle(node, epoch1, time.Minute)
	}
	checkContains(t, renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 1), hint)

	text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0)
	if strings.Contains(text, "shorter incident") {
		t.Errorf("without a limit: got\n%s\nwant all incidents", text)
	}
}

func TestKeepingFewerOutagesChangesNoLimitedText(t *testing.T) {
	log := chaoticNode(chaoticRecords(1, chaoticLength), 0).Log(t)
	opts := timeline.DefaultOptions()
	want := renderVerboseText(t, readEvents(t, opts, log), 1)
	opts.MaxOutages = timeline.MaxListedOutages
	if got := renderVerboseText(t, readEvents(t, opts, log), 1); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestHeadlineOfSomeKindsIsNoBoundForWrites(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Kinds = []timeline.Kind{timeline.PartitionOffline}
	checkContains(t, readEvents(t, opts, quorumLog(t)).Summary().Headline, "The selected kinds of outages lasted up to")
}

func TestBrokersAreQueriedOnlyIfTheAnswerCanMatter(t *testing.T) {
	node := newBusyLedger()
	end, err := node.Log(t).End()
	if err != nil {
		t.Fatal(err)
	}
	shrinks := end.Offset
	node.Append(epoch1, changeLedger(0, keepsLeader, 1)).Append(epoch1, changeLedger(0, keepsLeader, 1, 2))
	idle(node, epoch1, time.Minute)

	tests := []struct {
		name string
		edit func(*timeline.Options)
		want int
	}{
		{"a replica is out of sync", func(*timeline.Options) {}, 1},
		{"only before the range", func(o *timeline.Options) { o.From = shrinks + 2 }, 0},
		{"only after the range", func(o *timeline.Options) { o.To = shrinks - 1 }, 0},
		{"only in another topic", func(o *timeline.Options) { o.Topic = selector.NewTopic("other") }, 0},
		{"only in another partition", func(o *timeline.Options) { o.Partition = new(int32(1)) }, 0},
	}
	for _, test := range tests {
		got := 0
		opts := timeline.DefaultOptions()
		opts.QueryBrokers = func() map[int32]map[string]string {
			got++
			return nil
		}
		test.edit(&opts)
		readOutages(t, opts, node.Log(t))
		if got != test.want {
			t.Errorf("%s: got %d queries, want %d", test.name, got, test.want)
		}
	}
}

func TestOmittingOutagesKeepsTheEventsAndTheirNote(t *testing.T) {
	opts := timeline.DefaultOptions()
	want := readEvents(t, opts, quorumLog(t)).String()
	opts.OmitsOutages = true
	if got := readEvents(t, opts, quorumLog(t)).String(); got != want {
		t.Errorf("got the events\n%s\nwant\n%s", got, want)
	}
	if !readEvents(t, opts, newLedger(1).Append(epoch1, changeLedger(0, 1, 1)).Log(t)).HasUnknownMinISR() {
		t.Error("got no note about the unknown minimum ISR, want one")
	}
}
