//go:build browser

package page_test

// The tests in this file open the page for unusual logs and screens. Their offsets and times come from the
// recorded logs in the corpus.

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/timeline/page"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/browser"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestPageListsOutages checks that the table of outages has the data of the JSON form, and follows the filters.
func TestPageListsOutages(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	tab := openPage(t, events)
	click(tab, "#outages summary")
	checkListed := func(outages []*outage.Outage) {
		t.Helper()
		want := sliceutil.Map(outages, func(o *outage.Outage) string { return timeline.OutageCells(o)[3] })
		checkTexts(t, tab, "#outage-rows td:last-child", want...)
	}

	outages := events.Outages().Outages(outage.MaxListed)
	checkListed(outages)
	checkContains(t, tab.Text("#outages"), "outages, longest first", "not ended")
	checkTexts(t, tab, ".plot .label", "under-replicated max\u00a018", "offline max\u00a018")

	// The descriptions name only the first partitions, but the search finds all.
	tab.Do(chromedp.SendKeys(chromedp.CSS("#search"), "t-rf1-3"))
	checkListed(slices.DeleteFunc(outages, func(o *outage.Outage) bool {
		for topic, id := range o.Partitions() {
			if topic == "t-rf1" && id == 3 {
				return false
			}
		}
		return true
	}))
}

// TestPageSearchesAllPartitions verifies that a folded event is also found by the
// partitions that its text omits.
func TestPageSearchesAllPartitions(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	tab := openPage(t, events)

	const searchFindsEvent = `matchEvents(parseAddress("#search=%s-%s"))(EVENTS[%d])`
	for i, e := range events.Events {
		for topic, ranges := range e.Ranges {
			// The last ID in "0-11,14" is 14.
			lastID := ranges[strings.LastIndexAny(ranges, "-,")+1:]
			if !browser.Eval[bool](tab, fmt.Sprintf(searchFindsEvent, topic, lastID, i)) {
				t.Errorf("a search for %s-%s misses offset %d: %s", topic, lastID, e.Offset, e.Text)
			}
		}
	}

	visit(t, tab, "#search=t-rf2-99")
	checkTexts(t, tab, ".event")
	visit(t, tab, "#search=Elected+127")
	checkTexts(t, tab, ".event .time", "2026-11-21T06:20:33.974Z")
}

func TestPageOfALargeCluster(t *testing.T) {
	const (
		portion      = 250 // of the list of events
		brokerLanes  = `.lane:has(.label a[href*="node="])`
		firstOmitted = ".omission"
	)
	events := readSimulated(t, simulate.Options{Size: 130 << 10, Seed: 1, Brokers: 30})
	tab := openPage(t, events)
	checkCount := func(selector string, want int) {
		t.Helper()
		if got := len(texts(tab, selector)); got != want {
			t.Errorf("%s: got %d elements, want %d", selector, got, want)
		}
	}

	checkOnScreen(t, tab, "#summary")
	checkCount(brokerLanes, 12)
	checkContains(t, tab.Text(firstOmitted), "18 more brokers not shown")
	follow(t, tab, firstOmitted+" a")
	checkCount(brokerLanes, 30)

	checkCount(".event", portion)
	click(tab, "#event-after button")
	checkCount(".event", 2*portion)

	// A link reaches an event beyond the first portion, and the paper has all portions.
	last := events.Events[len(events.Events)-1]
	visit(t, tab, browser.Eval[string](tab, `addressOf({ event: idOf(EVENTS.at(-1)) })`))
	checkTexts(t, tab, ".event[open] .text", last.Text)
	checkOnScreen(t, tab, ".event[open] summary")
	checkContains(t, tab.Text("#event-before"), "earlier events not shown")
	checkContains(t, tab.PrintInDarkMode(), events.Events[0].Text, events.Events[portion].Text, last.Text)
}

// TestPageWithManyEvents verifies that a page with almost 100,000 events filters quickly.
func TestPageWithManyEvents(t *testing.T) {
	const (
		minEvents   = 90_000
		maxEvents   = 100_000 // the page groups events above this number
		maxFilterMs = 5000    // filtering takes about 100 ms on an idle machine
	)
	events := readSimulated(t, simulate.Options{Size: 14 << 20, Seed: 1})
	if total := len(events.Events); total < minEvents || total > maxEvents {
		t.Fatalf("the simulated log has %d events, want %d to %d", total, minEvents, maxEvents)
	}
	tab := openPage(t, events)

	elapsedMs := browser.Eval[float64](tab, `(() => {
		const start = performance.now();
		change({ ...view, search: "elected leader" });
		return performance.now() - start;
	})()`)
	t.Logf("filtering and drawing %d events took %.0f ms", len(events.Events), elapsedMs)
	if elapsedMs > maxFilterMs {
		t.Errorf("filtering took %.0f ms, want at most %d", elapsedMs, maxFilterMs)
	}
	checkContains(t, tab.Text(".event .text"), "was elected leader for epoch 1 ")
}

// TestPageWithDivergingCopies uses logs with 4 busy minutes, followed by 26 days without records and by two
// histories.
func TestPageWithDivergingCopies(t *testing.T) {
	tab := openPage(t, readAllControllers(t, "restored-voter"))
	checkContains(t, strings.Join(texts(tab, ".lane .label"), ";"),
		"quorum in the log of node 1;quorum in the log of nodes 2, 3;broker 11;")
	checkContains(t, tab.Text("#chart"), "are from the log of node 1", "diverged log", "26 d")
	checkEveryEventHasALink(t, tab)

	chart := boxOf(tab, "#axis")
	if idle := boxOf(tab, "#overlay .idle"); idle.Right-idle.Left > (chart.Right-chart.Left)/10 {
		t.Errorf("got 26 idle days at %+v, want at most a tenth of the chart at %+v", idle, chart)
	}

	checkContains(t, tab.Text("#histories"), "history of nodes 2, 3 (starting at offset 493)")
	follow(t, tab, "#histories a:last-of-type")
	checkContains(t, tab.Text(".event[open]"), "diverged from the log of", "2026-12-17T06:06:10.436Z")

	const phoneWidth = 390
	tab.Do(chromedp.EmulateViewport(phoneWidth, 844))
	checkNothingIsCutOff(t, tab)
	if text := boxOf(tab, ".event .text"); text.Right-text.Left < phoneWidth*3/4 {
		t.Errorf("got a description at %+v, want at least 3/4 of a phone's width", text)
	}
}

func TestPageWithoutEvents(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.From = 1_000_000
	tab := browser.Open(t, renderPage(t, readEvents(t, opts, quorumLog(t))), ".lane")
	click(tab, "#zoom-in")
	checkTexts(t, tab, "#event-count", "0 of 0")
}

// TestPageEscapesHostileText puts markup and a control character into every string of the page.
func TestPageEscapesHostileText(t *testing.T) {
	const (
		markup  = `"></script></pre><b class="injected">`
		hostile = markup + "\u202e" // reverses the text that follows
	)
	id := metadata.UUID{15: 1}
	node := lab.NewNode(1).Elect(1, 1, 1).Append(1,
		&metadata.TopicRecord{Name: hostile, TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1}, Leader: image.NoLeader},
	).Append(1, &metadata.RemoveTopicRecord{TopicId: id})
	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	events.Notes = []string{hostile}
	events.Copies = []string{hostile}
	events.ClusterID = hostile

	block := page.Block{Level: hostile, Heading: hostile, Lines: []string{hostile}}
	block.Fix = finding.Forbidf(finding.Start(), "%s", hostile).
		Casef("%s", hostile).Thenf("%s", hostile).Run(finding.NewCommand("echo", hostile)).See(hostile)
	table := page.Table{Headings: []string{hostile}, Rows: []page.Row{{Cells: []string{hostile}}}}
	incident := &page.Incident{
		Title:    hostile,
		Subtitle: hostile,
		Verdict:  block,
		Sections: []page.Section{{ID: hostile, Title: hostile, Table: table, Blocks: []page.Block{block}}},
	}

	tab := browser.Open(t, renderIncidentPage(t, events, incident), ".event")
	click(tab, ".event:last-child summary")
	if got := browser.Eval[int](tab, `document.querySelectorAll("b, .injected").length`); got != 0 {
		t.Errorf("the page has %d injected elements, want 0", got)
	}
	for _, selector := range []string{
		"h1", "#title pre", "td", ".note:not([hidden])", ".event[open] .text", ".event[open] dl", "#totals a",
		"#lanes", "#incident-rows", ".prohibition", ".condition", ".fix li code",
	} {
		checkContains(t, tab.Text(selector), markup)
	}
	if strings.Contains(tab.Text("body"), "\u202e") {
		t.Error("the page shows an unescaped control character")
	}

	// The name also passes through the address.
	follow(t, tab, "#totals a")
	checkContains(t, tab.Text("#event-rows"), markup)
}
