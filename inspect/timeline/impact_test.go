package timeline_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestPeriodWithoutOutagesIsStated(t *testing.T) {
	const sentence = "The log shows no outages in this period"
	node := newLedger(1)
	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	checkContains(t, renderText(t, events, 1), "# "+sentence+"\n")
	checkContains(t, renderPage(t, events), sentence)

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

func TestAssumedSessionTimeoutIsStatedOnce(t *testing.T) {
	const assumption = "default broker.session.timeout.ms of 9s"
	for _, wasLeader := range []bool{true, false} { // a follower has only a note
		node := newBusyLedger()
		fenceSecondBroker(node, epoch1, wasLeader)
		for timeout, want := range map[time.Duration]int{0: 1, 9 * time.Second: 0} {
			opts := timeline.DefaultOptions()
			opts.SessionTimeout = timeout
			events := readEvents(t, opts, node.Log(t))
			for _, output := range []string{renderText(t, events, 1), renderPage(t, events)} {
				if got := strings.Count(output, assumption); got != want {
					t.Errorf("leader: %t, timeout %v: got %d assumptions, want %d", wasLeader, timeout, got, want)
				}
			}
		}
	}
}

func TestEstimatedHeadlineIsLowerBoundWithoutMinISR(t *testing.T) {
	node := newBusyLedger()
	fenceSecondBroker(node, epoch1, true)
	checkContains(t, renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 1),
		"# At least 2 topics had partitions that could not be written with acks=all, for about 9s or more\n")
}

func TestGapNamesTheControllers(t *testing.T) {
	node := newSingleVoter().Elect(epoch2, 2, 2).Elect(epoch2+1, 2, 2)
	checkContains(t, renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 1),
		"controller 2 replaced controller 1", "re-election of controller 2")
}

func TestFaultsOfARangeFitTheScreen(t *testing.T) {
	const columns = 120
	opts := timeline.DefaultOptions()
	for opts.From = 100; opts.From < 450; opts.From += 50 {
		_, faults, _ := strings.Cut(renderText(t, readEvents(t, opts, quorumLog(t)), 1), "caused the outages")
		faults, _, _ = strings.Cut(faults, "#\n")
		for row := range strings.SplitSeq(faults, "\n") {
			if len(row) > columns {
				t.Errorf("from offset %d: got %q, want at most %d columns", opts.From, row, columns)
			}
		}
	}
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
