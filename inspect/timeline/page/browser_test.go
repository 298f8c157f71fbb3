//go:build browser

package page_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/timeline/page"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/browser"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The tests in this file open the HTML page in headless Chromium. Their offsets and times
// come from the recorded logs in the corpus. The scripts that they evaluate use the
// global functions and variables of page.js and page_lanes.js.

// openPage opens the page for events and waits until its first row is visible.
func openPage(t *testing.T, events *eventLog) *browser.Tab {
	t.Helper()
	return browser.Open(t, renderPage(t, events), "#rows .row")
}

// readAllControllers returns the combined events of a scenario's three controllers.
func readAllControllers(t *testing.T, scenario string) *eventLog {
	t.Helper()
	logs := lab.Logs(t, corpusDir, scenario, "4.3.1")
	return readEvents(t, timeline.DefaultOptions(), logs["controller1"], logs["controller2"], logs["controller3"])
}

func openLog(t *testing.T, dir string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func (l *eventLog) count(kind timeline.Kind) int {
	return len(sliceutil.Filter(l.Events, func(e timeline.Event) bool { return e.Kind == kind }))
}

// checkOutageTexts checks the descriptions in the table of outages.
func checkOutageTexts(t *testing.T, outages []*outage.Outage, got ...string) {
	t.Helper()
	want := sliceutil.Map(outages, func(o *outage.Outage) string { return timeline.OutageCells(o)[3] })
	if !slices.Equal(got, want) {
		t.Errorf("got the outages %q, want %q", got, want)
	}
}

// checkEventCount checks the counter of shown events.
func checkEventCount(t *testing.T, tab *browser.Tab, when string, shown, total int) {
	t.Helper()
	want := fmt.Sprintf("%d of %d events", shown, total)
	if got := tab.Text("#count"); got != want {
		t.Errorf("%s: got %q, want %q", when, got, want)
	}
}

// TestPageInBrowser exercises the chart, the search, the detail view and the filters. Starting
// a browser is slow, so the steps share one page, and each continues from the previous step.
func TestPageInBrowser(t *testing.T) {
	events := readAllControllers(t, "quorum-3c2b")
	total := len(events.Events)
	tab := openPage(t, events)
	checkEventCount(t, tab, "after loading", total, total)

	checkChartIsDrawn(t, tab)
	checkPeakLabels(t, tab)
	checkSearchAndDetails(t, tab, total)
	checkFilters(t, tab, events)

	tab.Do(chromedp.Click(chromedp.CSS("#reset")))
	checkEventCount(t, tab, "after resetting", total, total)
}

func checkChartIsDrawn(t *testing.T, tab *browser.Tab) {
	t.Helper()
	hasDrawing := browser.Eval[bool](tab, `(() => {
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

// checkPeakLabels checks that the highest value of a plot is named as such, below the plot's name.
func checkPeakLabels(t *testing.T, tab *browser.Tab) {
	t.Helper()
	labels := browser.Eval[string](tab, `(() => {
		const labels = [];
		const ctx = canvas.getContext("2d");
		ctx.fillText = (text, left) => left < CHART_LEFT && labels.push(text);
		draw();
		delete ctx.fillText;
		return labels.join();
	})()`)
	checkContains(t, labels, "epoch,max 5,under-replicated,max 18,no leader,max 18,events,max ")
}

// checkSplitBrainColor checks that a diverged log has the color that the legend shows for it, and
// that the plot of partitions without a leader has another color.
func checkSplitBrainColor(t *testing.T, tab *browser.Tab) {
	t.Helper()
	legendColor := func(text string) string {
		return browser.Eval[string](tab, fmt.Sprintf(`(() => {
			const entry = [...$("legend").children].find((span) => span.textContent.includes(%q));
			const ctx = canvas.getContext("2d");
			ctx.fillStyle = getComputedStyle(entry.firstChild).backgroundColor; // converts it to #rrggbb
			return ctx.fillStyle;
		})()`, text))
	}
	// colorsIn returns the colors of the rectangles that begin in a horizontal strip of the chart.
	colorsIn := func(top, height string) string {
		return browser.Eval[string](tab, fmt.Sprintf(`(() => {
			const colors = new Set();
			const ctx = canvas.getContext("2d");
			ctx.fillRect = (_, top) => top >= %[1]s && top < %[1]s + %[2]s && colors.add(ctx.fillStyle);
			draw();
			delete ctx.fillRect;
			return [...colors].join();
		})()`, top, height))
	}

	splitBrain := legendColor("split brain")
	checkContains(t, colorsIn("laneTop(1)", "LANE_HEIGHT"), splitBrain)

	noLeaderPlot := colorsIn(`plotTop(PLOT_LABELS.indexOf("no leader"))`, "PLOT_HEIGHT")
	checkContains(t, noLeaderPlot, legendColor("no leader"))
	if strings.Contains(noLeaderPlot, splitBrain) {
		t.Errorf("partitions without a leader have the color of a split brain, %s", splitBrain)
	}
}

// TestPageShowsTheImpactWithoutScrolling uses the screen of a small laptop.
func TestPageShowsTheImpactWithoutScrolling(t *testing.T) {
	tab := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	tab.Do(chromedp.EmulateViewport(1366, 768))
	checkContains(t, tab.Text("#impact"), "The quorum had no leader", "t-minisr2", "broker 12 was fenced")
	if !browser.Eval[bool](tab, `$("impact").getBoundingClientRect().bottom <= 768`) {
		t.Error("the impact ends below the screen, want it to fit")
	}

	isCompressed := `clientOutages.some((o) => idlePeriods.some((p) => p.from < o[LAST_TIME] && o[TIME] < p.to))`
	if browser.Eval[bool](tab, isCompressed) {
		t.Error("an outage is compressed as an idle period, want its real length")
	}
}

// TestPageListsOutages checks that the table of outages has the data of the JSON form, and follows the filters.
func TestPageListsOutages(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	tab := openPage(t, events)
	listed := func() []string {
		return browser.Eval[[]string](tab, `[...$("outage-rows").rows].map((row) => row.lastChild.textContent)`)
	}

	outages := events.Outages().Outages(outage.MaxListed)
	checkOutageTexts(t, outages, listed()...)
	checkContains(t, tab.Text("#outages"), "outages, longest first", "not ended")

	// The descriptions name only the first partitions, but the search finds all.
	tab.Do(chromedp.SendKeys(chromedp.CSS("#search"), "t-rf1-3"))
	outages = slices.DeleteFunc(outages, func(o *outage.Outage) bool {
		for topic, id := range o.Partitions() {
			if topic == "t-rf1" && id == 3 {
				return false
			}
		}
		return true
	})
	checkOutageTexts(t, outages, listed()...)

	tab.Do(chromedp.Click(chromedp.CSS("#outage-rows tr")))
	checkContains(t, tab.Text("#detail"), "duration: 35.5s", "t-rf1 (1,3)")
	checkContains(t, tab.Text("#rows .picked"), "2026-11-21T06:20:45.633Z", "partition-offline")
}

func TestPageKeepsTheAxisInViewWithManyNodes(t *testing.T) {
	dir := t.TempDir()
	opts := simulate.Options{Size: 200 << 10, SegmentSize: 1 << 30, Seed: 1, Brokers: 30}
	if err := simulate.Write(dir, opts); err != nil {
		t.Fatal(err)
	}
	tab := openPage(t, readEvents(t, timeline.DefaultOptions(), openLog(t, dir)))

	isVisible := browser.Eval[bool](tab, `(() => {
		const { left, top, bottom } = $("axis").getBoundingClientRect();
		const isScrolled = $("nodes").scrollHeight > $("nodes").clientHeight;
		return isScrolled && [top + 1, bottom - 1].every((y) => document.elementFromPoint(left + 200, y) === $("axis"));
	})()`)
	if !isVisible {
		t.Error("the time axis is out of view, or the lanes do not need scrolling")
	}
}

// checkSearchAndDetails searches for the election at offset 127, and opens its details.
func checkSearchAndDetails(t *testing.T, tab *browser.Tab, total int) {
	t.Helper()
	tab.Do(chromedp.SendKeys(chromedp.CSS("#search"), "Elected 127"))
	checkEventCount(t, tab, "after searching", 1, total)
	checkContains(t, tab.Text("#rows .row"), "controller 2 was elected leader for epoch 4 "+
		"(votes from [2,3] of voters [1,2,3]; previous leader: controller 1)")

	const electionTime = "2026-11-21T06:20:33.974Z"
	tab.Do(chromedp.Click(chromedp.CSS("#rows .row")))
	checkContains(t, tab.Text("#detail"), electionTime)
}

// checkFilters clears the search, and filters first by severity and then by node.
func checkFilters(t *testing.T, tab *browser.Tab, events *eventLog) {
	t.Helper()
	// The values of the severity menu.
	const (
		allSeverities = `"0"`
		criticalOnly  = `"3"`
	)
	total := len(events.Events)

	tab.Run(`$("search").value = ""; $("level").value = ` + criticalOnly + `; filter()`)
	critical := events.count(timeline.LeaderUnclean) + events.count(timeline.PartitionOffline) +
		events.count(timeline.UnderMinISR)
	checkEventCount(t, tab, "with only critical events", critical, total)

	tab.Run(`$("level").value = ` + allSeverities + `; $("node").value = "2"; filter()`)
	shown := browser.Eval[int](tab, `parseInt($("count").textContent)`)
	if shown == 0 || shown == total {
		t.Errorf("got %d events for node 2, want some but not all of %d", shown, total)
	}
}

// TestPageZooms verifies that the mouse wheel narrows the period and the list of events.
func TestPageZooms(t *testing.T) {
	tab := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	before := tab.Text("#count")

	tab.Run(`for (let i = 0; i < 8; i++) {
		$("lanes").dispatchEvent(new WheelEvent("wheel", {deltaY: -1, clientX: 600, clientY: 150, cancelable: true}));
	}`)
	if !browser.Eventually(func() bool { return tab.Text("#count") != before }) {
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
	tab := openPage(t, events)
	checkEventCount(t, tab, "after loading", total, total)

	elapsedMs := browser.Eval[float64](tab, `(() => {
		const start = performance.now();
		$("search").value = "elected epoch e1";
		filter();
		return performance.now() - start;
	})()`)
	t.Logf("filtering and drawing %d events took %.0f ms", total, elapsedMs)
	if elapsedMs > maxFilterMs {
		t.Errorf("filtering took %.0f ms, want at most %d", elapsedMs, maxFilterMs)
	}
	checkContains(t, tab.Text("#rows .row .text"), "was elected leader for epoch 1 ")

	tab.Run(`$("search").value = ""; filter()`)
	tab.Run(fmt.Sprintf(`$("list").scrollTop = %d * rowHeight(); renderRows()`, scrolledTo))
	if got := browser.Eval[int](tab, `document.querySelectorAll("#rows .row").length`); got > maxRowElements {
		t.Errorf("got %d row elements, want at most %d", got, maxRowElements)
	}
	got := browser.Eval[string](tab, `document.querySelector("#rows .row .text").textContent`)
	want := browser.Eval[string](tab, fmt.Sprintf(`events[%d][TEXT]`, scrolledTo-rowsAbove))
	if got != want {
		t.Errorf("after scrolling to event %d, the first row element is %q, want %q", scrolledTo, got, want)
	}
}

// TestPageWithDivergingCopies checks the lanes, colors and links for two histories.
func TestPageWithDivergingCopies(t *testing.T) {
	tab := openPage(t, readAllControllers(t, "restored-voter"))

	const wantLanes = "log of node 1,log of nodes 2, 3,controller 1,controller 2,controller 3,"
	lanes := browser.Eval[string](tab, `lanes.map((l) => l.label).join()`)
	if !strings.HasPrefix(lanes, wantLanes) {
		t.Errorf("got lanes %q, want prefix %q", lanes, wantLanes)
	}
	checkContains(t, tab.Text("#histories"), "history of nodes 2, 3 (starting at offset 493)")
	checkSplitBrainColor(t, tab)

	// The browser follows a link asynchronously.
	tab.Run(`picked = -1; $("detail").textContent = ""`)
	tab.Do(chromedp.Click(chromedp.CSS("#histories a:last-of-type")))
	if !browser.Eventually(func() bool { return browser.Eval[bool](tab, `picked >= 0`) }) {
		t.Error("the link to the second history did not select an event")
	}
	checkContains(t, tab.Text("#detail"), "diverged from the log of", "2026-12-17T06:06:10.436Z")

	// Selecting an event updates the URL, so that it can be shared.
	tab.Run(`pick(events.findIndex((e) => e[OFFSET] === 489), {scroll: true})`)
	hash := browser.Eval[string](tab, `location.hash`)
	if want := "#offset=489"; hash != want {
		t.Errorf("got URL fragment %q, want %q", hash, want)
	}
}

// TestPageCompressesIdlePeriods uses logs with 4 busy minutes followed by 26 days without
// records. In the scripts, x maps a time to a position on the chart.
func TestPageCompressesIdlePeriods(t *testing.T) {
	tab := openPage(t, readAllControllers(t, "restored-voter"))

	pixelsBetween := func(from, to string) float64 {
		return browser.Eval[float64](tab, fmt.Sprintf(`x(Date.parse(%q)) - x(Date.parse(%q))`, to, from))
	}
	busy := pixelsBetween("2026-11-21T06:18:00Z", "2026-11-21T06:22:00Z")
	idle := pixelsBetween("2026-11-21T06:22:01Z", "2026-12-17T06:03:27Z")
	if idle <= 0 {
		t.Errorf("26 idle days take %.0f pixels, want more than 0", idle)
	}
	if idle > busy/3 {
		t.Errorf("26 idle days take %.0f pixels, want at most a third of the %.0f for 4 busy minutes", idle, busy)
	}
	const avoidsIdlePeriod = `terms.every((t) => t.to < Date.parse("2026-11-22") || t.from > Date.parse("2026-12-17"))`
	if !browser.Eval[bool](tab, avoidsIdlePeriod) {
		t.Error("a leader's term extends into the period without records")
	}
}

// TestPageSearchesAllPartitions verifies that a folded event is also found by the
// partitions that its text omits.
func TestPageSearchesAllPartitions(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), quorumLog(t))
	tab := openPage(t, events)

	const searchFindsEvent = `$("search").value = "%s-%s";
		filter();
		shown.some((i) => events[i][OFFSET] === %d && kinds[events[i][KIND]] === "%s")`
	for _, e := range events.Events {
		for topic, ranges := range e.Ranges {
			// The last ID in "0-11,14" is 14.
			lastID := ranges[strings.LastIndexAny(ranges, "-,")+1:]
			if !browser.Eval[bool](tab, fmt.Sprintf(searchFindsEvent, topic, lastID, e.Offset, e.Kind)) {
				t.Errorf("a search for %s-%s misses offset %d: %s", topic, lastID, e.Offset, e.Text)
			}
		}
	}

	if got := browser.Eval[int](tab, `$("search").value = "t-rf2-99"; filter(); shown.length`); got != 0 {
		t.Errorf("got %d events for a nonexistent partition, want 0", got)
	}
}

func TestPageOnNarrowScreens(t *testing.T) {
	const (
		width        = 400
		height       = 800
		minTextWidth = 300
	)
	tab := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	tab.Do(chromedp.EmulateViewport(width, height))
	tab.Run(`renderRows()`)

	// measure returns one side or dimension of the first element that selector matches.
	measure := func(selector, property string) float64 {
		const script = `document.querySelector(%q).getBoundingClientRect().%s`
		return browser.Eval[float64](tab, fmt.Sprintf(script, selector, property))
	}
	const tolerance = 1 // pixel
	textBottom := measure("#rows .row .text", "bottom")
	if timeTop := measure("#rows .row .time", "top"); textBottom > timeTop+tolerance {
		t.Errorf("the description ends at y=%v, want it above the time at y=%v", textBottom, timeTop)
	}
	if got := measure("#rows .row .text", "width"); got <= minTextWidth {
		t.Errorf("the description is %v pixels wide, want more than %d", got, minTextWidth)
	}
	spacing := browser.Eval[float64](tab, `rowHeight()`)
	if got := measure("#rows .row", "height"); got != spacing {
		t.Errorf("a row is %v pixels high, want the row spacing of %v", got, spacing)
	}
	if got := browser.Eval[int](tab, `document.documentElement.scrollWidth`); got > width {
		t.Errorf("the page is %d pixels wide, want at most %d", got, width)
	}
}

// TestPageOpensAtTheWorstEvent uses a log with three unclean elections, which are followed by
// a smaller outage.
func TestPageOpensAtTheWorstEvent(t *testing.T) {
	tab := openPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	checkContains(t, tab.Text("#rows .picked"), "2026-11-21T06:21:53.071Z", "UNCLEAN election", "16 partitions")

	isVisible := browser.Eval[bool](tab, `(() => {
		const row = document.querySelector("#rows .picked").getBoundingClientRect();
		const list = $("list").getBoundingClientRect();
		return row.top >= list.top && row.bottom <= list.bottom;
	})()`)
	if !isVisible {
		t.Error("the selected event is outside the visible part of the table")
	}

	// Each heading is directly above its column.
	checkContains(t, tab.Text("#headings"), "TIME (UTC)", "OFFSETS", "KIND", "DESCRIPTION")
	const leftEdges = `[...document.querySelector(%q).children].map((c) => c.getBoundingClientRect().left).join()`
	headings := browser.Eval[string](tab, fmt.Sprintf(leftEdges, "#headings"))
	if cells := browser.Eval[string](tab, fmt.Sprintf(leftEdges, "#rows .row")); cells != headings {
		t.Errorf("the headings start at x=%s, want x=%s as for the cells", headings, cells)
	}
}

// TestPageEscapesHostileText puts markup and a control character into every string of the page.
func TestPageEscapesHostileText(t *testing.T) {
	const (
		markup  = `"></script></pre><b class="injected">`
		hostile = markup + "\u202e" // reverses the text that follows
	)
	node := lab.NewNode(1).Elect(1, 1, 1).Append(1, &metadata.TopicRecord{Name: hostile})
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

	tab := browser.Open(t, renderIncidentPage(t, events, incident), "#rows .row")
	if got := browser.Eval[int](tab, `document.querySelectorAll("b, .injected").length`); got != 0 {
		t.Errorf("the page has %d injected elements, want 0", got)
	}
	for _, selector := range []string{
		"h1", "#title pre", "td", ".note", "#rows .picked", "#detail", ".prohibition", ".condition", ".fix li code",
	} {
		checkContains(t, tab.Text(selector), markup)
	}
	if strings.Contains(tab.Text("body"), "\u202e") {
		t.Error("the page shows an unescaped control character")
	}
}
