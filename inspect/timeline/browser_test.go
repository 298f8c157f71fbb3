package timeline_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The tests in this file open the HTML page in headless Chromium. Their offsets and times
// come from the recorded logs in the corpus. The scripts that they evaluate use the
// global functions and variables of page.js and page_lanes.js.

// readAllControllers returns the combined events of a scenario's three controllers.
func readAllControllers(t *testing.T, scenario string) *eventLog {
	t.Helper()
	logs := lab.Logs(t, corpusDir, scenario, "4.3.1")
	return readEvents(t, timeline.DefaultOptions(), logs["controller1"], logs["controller2"], logs["controller3"])
}

// TestPageInBrowser exercises the chart, the search, the detail view and the filters. Starting
// a browser is slow, so the steps share one page, and each continues from the previous step.
func TestPageInBrowser(t *testing.T) {
	events := readAllControllers(t, "quorum-3c2b")
	total := len(events.Events)
	page := openPage(t, events)
	page.checkEventCount("after loading", total, total)

	checkChartIsDrawn(t, page)
	checkSearchAndDetails(t, page, total)
	checkFilters(t, page, events)

	page.do(chromedp.Click(chromedp.CSS("#reset")))
	page.checkEventCount("after resetting", total, total)
}

func checkChartIsDrawn(t *testing.T, page *tab) {
	t.Helper()
	hasDrawing := eval[bool](page, `(() => {
		const canvas = $("lanes");
		const rgba = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data;
		const isAlpha = (i) => i % 4 === 3;
		const almostWhite = 250;
		return rgba.some((value, i) => !isAlpha(i) && value > 0 && value < almostWhite);
	})()`)
	if !hasDrawing {
		t.Error("the chart is blank")
	}
}

// checkSearchAndDetails searches for the election at offset 127, and opens its details.
func checkSearchAndDetails(t *testing.T, page *tab, total int) {
	t.Helper()
	page.do(chromedp.SendKeys(chromedp.CSS("#search"), "Elected 127"))
	page.checkEventCount("after searching", 1, total)
	checkContains(t, page.text("#rows .row"), "controller 2 was elected leader for epoch 4 "+
		"(votes from [2,3] of voters [1,2,3]; previous leader: controller 1)")

	const electionTime = "2026-11-21T06:20:33.974Z"
	page.do(chromedp.Click(chromedp.CSS("#rows .row")))
	checkContains(t, page.text("#detail"), electionTime)
}

// checkFilters clears the search, and filters first by severity and then by node.
func checkFilters(t *testing.T, page *tab, events *eventLog) {
	t.Helper()
	// The values of the severity menu.
	const (
		allSeverities = `"0"`
		criticalOnly  = `"3"`
	)
	total := len(events.Events)

	page.run(`$("search").value = ""; $("level").value = ` + criticalOnly + `; filter()`)
	critical := events.count(timeline.LeaderUnclean) + events.count(timeline.PartitionOffline)
	page.checkEventCount("with only critical events", critical, total)

	page.run(`$("level").value = ` + allSeverities + `; $("node").value = "2"; filter()`)
	shown := eval[int](page, `parseInt($("count").textContent)`)
	if shown == 0 || shown == total {
		t.Errorf("got %d events for node 2, want some but not all of %d", shown, total)
	}
}

// TestPageZooms verifies that the mouse wheel narrows the period and the list of events.
func TestPageZooms(t *testing.T) {
	page := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	before := page.text("#count")

	page.run(`for (let i = 0; i < 8; i++) {
		$("lanes").dispatchEvent(new WheelEvent("wheel", {deltaY: -1, clientX: 600, clientY: 150, cancelable: true}));
	}`)
	if !eventually(func() bool { return page.text("#count") != before }) {
		t.Errorf("after zooming in, the page still shows %s", before)
	}
}

// readManyEvents returns the timeline of a simulated log that almost fills a page.
func readManyEvents(t *testing.T) *eventLog {
	t.Helper()
	const (
		logSize   = 14 << 20
		neverRoll = 1 << 30 // a segment size that keeps all records in one file
		minEvents = 90_000
		maxEvents = 100_000 // the page groups events above this number

		// The name of the log also checks that the page escapes its data.
		logName = "<script>alert(1)</script>"
	)
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: logSize, SegmentSize: neverRoll, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, logName)
	if err != nil {
		t.Fatal(err)
	}

	events := readEvents(t, timeline.DefaultOptions(), log)
	if total := len(events.Events); total < minEvents || total > maxEvents {
		t.Fatalf("the simulated log has %d events, want %d to %d", total, minEvents, maxEvents)
	}
	return events
}

// TestPageWithManyEvents verifies that a page with almost 100,000 events filters quickly
// and creates elements only for the visible rows.
func TestPageWithManyEvents(t *testing.T) {
	const (
		maxFilterMs    = 5000 // filtering takes about 100 ms on an idle machine
		maxRowElements = 200
		scrolledTo     = 50_000 // the index of the first visible event
		rowsAbove      = 5      // the page also creates this many rows above the visible ones
	)
	events := readManyEvents(t)
	total := len(events.Events)
	page := openPage(t, events)
	page.checkEventCount("after loading", total, total)

	elapsedMs := eval[float64](page, `(() => {
		const start = performance.now();
		$("search").value = "elected epoch e1";
		filter();
		return performance.now() - start;
	})()`)
	t.Logf("filtering and drawing %d events took %.0f ms", total, elapsedMs)
	if elapsedMs > maxFilterMs {
		t.Errorf("filtering took %.0f ms, want at most %d", elapsedMs, maxFilterMs)
	}
	checkContains(t, page.text("#rows .row .text"), "was elected leader for epoch 1 ")

	page.run(`$("search").value = ""; filter()`)
	page.run(fmt.Sprintf(`$("list").scrollTop = %d * rowHeight(); rows()`, scrolledTo))
	if got := eval[int](page, `document.querySelectorAll("#rows .row").length`); got > maxRowElements {
		t.Errorf("got %d row elements, want at most %d", got, maxRowElements)
	}
	got := eval[string](page, `document.querySelector("#rows .row .text").textContent`)
	want := eval[string](page, fmt.Sprintf(`events[%d][TEXT]`, scrolledTo-rowsAbove))
	if got != want {
		t.Errorf("after scrolling to event %d, the first row element is %q, want %q", scrolledTo, got, want)
	}
}

// TestPageWithDivergingCopies checks the lanes and links for two histories.
func TestPageWithDivergingCopies(t *testing.T) {
	page := openPage(t, readAllControllers(t, "restored-voter"))

	const wantLanes = "history 1,history 2,controller 1,controller 2,controller 3,"
	lanes := eval[string](page, `lanes.map((l) => l.role + " " + l.name).join()`)
	if !strings.HasPrefix(lanes, wantLanes) {
		t.Errorf("got lanes %q, want prefix %q", lanes, wantLanes)
	}
	checkContains(t, page.text("#histories"), "controller2, controller3, starting at offset 493")

	// The browser follows a link asynchronously.
	page.do(chromedp.Click(chromedp.CSS("#histories a:last-of-type")))
	if !eventually(func() bool { return eval[bool](page, `picked >= 0`) }) {
		t.Error("the link to the second history did not select an event")
	}
	checkContains(t, page.text("#detail"), "diverged from the log of", "2026-12-17T06:06:10.436Z")

	// Selecting an event updates the URL, so that it can be shared.
	hash := eval[string](page, `pick(events.findIndex((e) => e[OFFSET] === 489), true); location.hash`)
	if want := "#offset=489"; hash != want {
		t.Errorf("got URL fragment %q, want %q", hash, want)
	}
}

// TestPageCompressesIdlePeriods uses logs with 4 busy minutes followed by 26 days without
// records. In the scripts, x maps a time to a position on the chart.
func TestPageCompressesIdlePeriods(t *testing.T) {
	page := openPage(t, readAllControllers(t, "restored-voter"))

	busy := eval[float64](page, `x(Date.parse("2026-11-21T06:22:00Z")) - x(Date.parse("2026-11-21T06:18:00Z"))`)
	idle := eval[float64](page, `x(Date.parse("2026-12-17T06:03:27Z")) - x(Date.parse("2026-11-21T06:22:01Z"))`)
	if idle <= 0 {
		t.Errorf("26 idle days take %.0f pixels, want more than 0", idle)
	}
	if idle > busy/3 {
		t.Errorf("26 idle days take %.0f pixels, want at most a third of the %.0f for 4 busy minutes", idle, busy)
	}
	if !eval[bool](page, `terms.every((t) => t.to < Date.parse("2026-11-22") || t.from > Date.parse("2026-12-17"))`) {
		t.Error("a leader's term extends into the period without records")
	}
}

// TestPageSearchesAllPartitions verifies that a folded event is also found by the
// partitions that its text omits.
func TestPageSearchesAllPartitions(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	page := openPage(t, events)

	const searchFindsEvent = `$("search").value = "%s-%s";
		filter();
		shown.some((i) => events[i][OFFSET] === %d && kinds[events[i][KIND]] === "%s")`
	for _, e := range events.Events {
		for topic, ranges := range e.Partitions {
			// The last ID in "0-11,14" is 14.
			lastID := ranges[strings.LastIndexAny(ranges, "-,")+1:]
			if !eval[bool](page, fmt.Sprintf(searchFindsEvent, topic, lastID, e.Offset, e.Kind)) {
				t.Errorf("a search for %s-%s misses offset %d: %s", topic, lastID, e.Offset, e.Text)
			}
		}
	}

	if got := eval[int](page, `$("search").value = "t-rf2-99"; filter(); shown.length`); got != 0 {
		t.Errorf("got %d events for a nonexistent partition, want 0", got)
	}
}

func TestPageOnNarrowScreens(t *testing.T) {
	const (
		width        = 400
		height       = 800
		minTextWidth = 300
	)
	page := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	page.do(chromedp.EmulateViewport(width, height))
	page.run(`rows()`)

	// measure returns one side or dimension of the first element that selector matches.
	measure := func(selector, property string) float64 {
		const script = `document.querySelector(%q).getBoundingClientRect().%s`
		return eval[float64](page, fmt.Sprintf(script, selector, property))
	}
	const tolerance = 1 // pixel
	textBottom := measure("#rows .row .text", "bottom")
	if timeTop := measure("#rows .row .time", "top"); textBottom > timeTop+tolerance {
		t.Errorf("the description ends at y=%v, want it above the time at y=%v", textBottom, timeTop)
	}
	if got := measure("#rows .row .text", "width"); got <= minTextWidth {
		t.Errorf("the description is %v pixels wide, want more than %d", got, minTextWidth)
	}
	spacing := eval[float64](page, `rowHeight()`)
	if got := measure("#rows .row", "height"); got != spacing {
		t.Errorf("a row is %v pixels high, want the row spacing of %v", got, spacing)
	}
	if got := eval[int](page, `document.documentElement.scrollWidth`); got > width {
		t.Errorf("the page is %d pixels wide, want at most %d", got, width)
	}
}
