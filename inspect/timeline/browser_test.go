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

// TestPageInBrowser exercises the chart, the search, the detail view and the filters.
func TestPageInBrowser(t *testing.T) {
	events := readAllControllers(t, "quorum-3c2b")
	total := len(events.Events)
	page := openPage(t, events)
	page.checkEventCount("after loading", total, total)

	// Look for a color component, other than alpha, that is neither black nor almost white.
	hasDrawing := eval[bool](page, `(() => {
		const canvas = $("lanes");
		const rgba = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data;
		return rgba.some((value, i) => i % 4 !== 3 && value > 0 && value < 250);
	})()`)
	if !hasDrawing {
		t.Error("the chart is blank")
	}

	// Search for the election at offset 127, and open its details.
	page.do(chromedp.SendKeys(chromedp.CSS("#search"), "Elected 127"))
	page.checkEventCount("after searching", 1, total)
	checkContains(t, page.text("#rows .row"), "controller 2 was elected leader for epoch 4 "+
		"(votes from [2,3] of voters [1,2,3]; previous leader: controller 1)")

	page.do(chromedp.Click(chromedp.CSS("#rows .row")))
	checkContains(t, page.text("#detail"), "2026-11-21T06:20:33.974Z")

	// Level 3 is "critical only", and level 0 is "all severities".
	page.run(`$("search").value = ""; $("level").value = "3"; filter()`)
	badEvents := events.count(timeline.LeaderUnclean) + events.count(timeline.PartitionOffline)
	page.checkEventCount("with only the worst level", badEvents, total)

	page.run(`$("level").value = "0"; $("node").value = "2"; filter()`)
	shown := eval[int](page, `parseInt($("count").textContent)`)
	if shown == 0 || shown == total {
		t.Errorf("got %d events for node 2, want some but not all of %d", shown, total)
	}

	page.do(chromedp.Click(chromedp.CSS("#reset")))
	page.checkEventCount("after resetting", total, total)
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

// TestPageWithManyEvents verifies that a page with almost 100,000 events filters quickly
// and creates elements only for the visible rows.
func TestPageWithManyEvents(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 14 << 20, SegmentSize: 1 << 30, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	// The name of the log also checks that the page escapes its data.
	log, err := metalog.OpenLog(os.DirFS(dir), "__cluster_metadata-0", "<script>alert(1)</script>")
	if err != nil {
		t.Fatal(err)
	}
	events := readEvents(t, timeline.DefaultOptions(), log)
	total := len(events.Events)
	if total < 90_000 || total > 100_000 {
		t.Fatalf("the simulated log has %d events, want 90,000 to 100,000", total)
	}

	page := openPage(t, events)
	page.checkEventCount("after loading", total, total)

	// Filtering takes about 100 ms on an idle machine.
	elapsedMs := eval[float64](page, `(() => {
		const start = performance.now();
		$("search").value = "elected epoch e1";
		filter();
		return performance.now() - start;
	})()`)
	t.Logf("filtering and drawing %d events took %.0f ms", total, elapsedMs)
	if elapsedMs > 5000 {
		t.Errorf("filtering took %.0f ms, want at most 5000", elapsedMs)
	}
	checkContains(t, page.text("#rows .row .text"), "was elected leader for epoch 1 ")

	// The page creates elements for the visible rows and for 5 rows above them.
	rows := eval[int](page, `$("search").value = "";
		filter();
		$("list").scrollTop = 50000 * rowHeight();
		rows();
		document.querySelectorAll("#rows .row").length`)
	if rows > 200 {
		t.Errorf("got %d row elements, want at most 200", rows)
	}
	if !eval[bool](page, `document.querySelector("#rows .row .text").textContent === events[49995][TEXT]`) {
		t.Error("after scrolling to event 50000, the first row element is not event 49995")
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
	const width = 400
	page := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	page.do(chromedp.EmulateViewport(width, 800))

	isStacked := eval[bool](page, `rows(); (() => {
		const row = document.querySelector("#rows .row");
		const box = (selector) => row.querySelector(selector).getBoundingClientRect();
		return box(".text").bottom <= box(".time").top + 1 &&
			box(".text").width > 300 &&
			row.getBoundingClientRect().height === rowHeight();
	})()`)
	if !isStacked {
		t.Error("the description is not above the time at full width, or rows overlap")
	}
	if got := eval[int](page, `document.documentElement.scrollWidth`); got > width {
		t.Errorf("the page is %d pixels wide, want at most %d", got, width)
	}
}
