//go:build browser

package page_test

// The tests in this file do in headless Chromium what the reader of a post-mortem does. Their times and
// offsets come from [incidentLog].

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/testkit/browser"
)

const (
	wholePeriod = "2027-01-09T23:26:09.242Z to 2027-01-09T23:58:29.736Z"
	allEvents   = "190 of 190"
)

func TestPageShowsEveryLane(t *testing.T) {
	tab := openIncidents(t)
	checkTexts(t, tab, ".lane .label",
		"quorum", "broker 4", "broker 5", "broker 6", "orders", "logs", "bulk", "__consumer_offsets")
	checkOnScreen(t, tab, "#summary")
	checkOnScreen(t, tab, "#plots")
	checkNothingIsCutOff(t, tab)
}

// A bar is a period in the chart, in seconds.
type bar struct{ From, To float64 }

// barsOf returns the bars of a lane that have one of the classes in a CSS selector, as drawn.
func barsOf(tab *browser.Tab, lane, selector string) []bar {
	return browser.Eval[[]bar](tab, fmt.Sprintf(`(() => {
		const lane = [...document.querySelectorAll(".lane")].find((lane) => lane.firstChild.textContent === %q);
		const axis = $("axis").getBoundingClientRect();
		const secondsAt = (x) => (x - axis.left) / axis.width * (LOG_PERIOD.to - LOG_PERIOD.from) / 1000;
		return [...lane.querySelectorAll(%q)].map((bar) => bar.getBoundingClientRect())
			.map(({ left, right }) => ({ From: secondsAt(left), To: secondsAt(right) }));
	})()`, lane, selector))
}

// lengthOf returns the time that bars cover together.
func lengthOf(bars []bar) (seconds float64) {
	slices.SortFunc(bars, func(a, b bar) int { return int(a.From - b.From) })
	end := 0.0
	for _, b := range bars {
		seconds += max(b.To-max(b.From, end), 0)
		end = max(end, b.To)
	}
	return seconds
}

func TestPageDrawsWhatTheSummarySays(t *testing.T) {
	const tolerance = 3 // seconds; a pixel is almost 2

	events := readEvents(t, timeline.DefaultOptions(), incidentLog(t))
	tab := openPage(t, events)
	checkLength := func(lane, selector string, want float64) {
		t.Helper()
		if got := lengthOf(barsOf(tab, lane, selector)); got < want-tolerance || got > want+tolerance {
			t.Errorf("%s: the bars %s cover %.1f s, want %.1f s", lane, selector, got, want)
		}
	}
	report := events.Outages()
	for _, total := range report.Topics {
		checkLength(total.Topic, ".recorded", total.Recorded.Seconds())
		checkLength(total.Topic, ".recorded, .possible", total.UpTo.Seconds())
	}

	// Broker 4 is the first to crash.
	stall := barsOf(tab, "orders", ".possible")[0]
	if crash := barsOf(tab, "broker 4", ".possibly-down")[0]; crash != stall {
		t.Errorf("broker 4 was possibly down for %+v, want the period of the stall, %+v", crash, stall)
	}

	const fill = `getComputedStyle(document.querySelector(".lane %s")).fill`
	checkContains(t, browser.Eval[string](tab, fmt.Sprintf(fill, ".possible")), "#hatch")
	checkContains(t, browser.Eval[string](tab, fmt.Sprintf(fill, ".recorded")), "rgb(")
}

func TestPageShowsThePeriodOfARow(t *testing.T) {
	tab := openIncidents(t)
	if got := len(texts(tab, "#incident-rows tr")); got != 12 {
		t.Errorf("got %d incidents, want 12", got)
	}

	follow(t, tab, "#incident-rows tr:last-child td:last-child")
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:56:35", "to 2027-01-09T23:58:27")
	checkOnScreen(t, tab, "#plots")
	checkTexts(t, tab, "#incident-count", "1 of 12")
	checkContains(t, tab.Text("#event-rows"), "broker 5 was fenced")
	for _, time := range texts(tab, ".event .time") {
		if time < "2027-01-09T23:56:35" {
			t.Errorf("got an event at %s, want only those of the last incident", time)
		}
	}

	navigate(t, tab, func() { tab.Run(`history.back()`) })
	checkTexts(t, tab, "#scope", wholePeriod)

	follow(t, tab, "#totals tbody tr:nth-child(2) td:last-child")
	checkContains(t, tab.Text("#scope"), "topic logs")
	checkOnScreen(t, tab, "#plots")

	follow(t, tab, "#facts li:nth-child(2) a") // the longest incident
	checkContains(t, tab.Text("#incident-rows"), "3m39s")
	checkTexts(t, tab, "#incident-count", "1 of 12")

	follow(t, tab, ".lane a:has(.recorded)")
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:46:4", "to 2027-01-09T23:47:2")
}

func TestPageOpensAnEventInPlace(t *testing.T) {
	const row = ".event.bad:nth-child(n+100)"

	tab := openIncidents(t)
	tab.Run(fmt.Sprintf(`document.querySelector(%q).scrollIntoView({ block: "center" })`, row))
	before := boxOf(tab, row)
	tab.Do(chromedp.MouseClickXY(before.Left+600, before.Top+10))

	if after := boxOf(tab, ".event[open]"); after.Top != before.Top {
		t.Errorf("the open event is at y=%v, want y=%v, where it was clicked", after.Top, before.Top)
	}
	checkOnScreen(t, tab, ".event[open]")
	checkContains(t, tab.Text(".event[open] dl"), "Epoch", "Active controller", "Topics")
	checkTexts(t, tab, "#headings span", "TIME (UTC)", "OFFSETS", "KIND", "DESCRIPTION")
	checkNothingIsCutOff(t, tab)
}

func TestPageKeepsTheViewInTheAddress(t *testing.T) {
	tab := openIncidents(t)
	click(tab, "#zoom-in")
	tab.Do(
		chromedp.SendKeys(chromedp.CSS("#search"), "left the"),
		chromedp.SendKeys(chromedp.CSS("#topic"), "orders"),
		chromedp.SendKeys(chromedp.CSS("#node"), "broker 5"),
		chromedp.SendKeys(chromedp.CSS("#severity"), "warnings"),
	)
	click(tab, "#filters summary")
	click(tab, `#kinds [value="isr-shrunk"]`)
	click(tab, "#filters summary")
	click(tab, ".event:last-child summary")
	checkContains(t, addressOf(tab),
		"from=2027-01-09T23:34", "topic=orders&node=5&severity=warn&kind=isr-shrunk&search=left%20the&event=")

	const state = `JSON.stringify([location.hash, $("chart").innerText, $("event-rows").innerText,
		[...document.querySelectorAll("#filters :is(input, select)")].map((e) => [e.value, e.checked])])`
	before := browser.Eval[string](tab, state)
	tab.Do(chromedp.Reload(), chromedp.WaitVisible(chromedp.CSS(".event")))
	if after := browser.Eval[string](tab, state); after != before {
		t.Errorf("after reloading, got\n%s\nwant\n%s", after, before)
	}

	click(tab, "#reset")
	checkTexts(t, tab, "#event-count, #scope", wholePeriod, allEvents)
}

func TestPageLinksToEachEvent(t *testing.T) {
	tab := openIncidents(t)
	checkOnScreen(t, tab, "#facts .bad")
	checkContains(t, tab.Text("#facts .bad"), "60 unclean elections at 2027-01-09T23:47:10Z")

	// Other events have the same offset.
	follow(t, tab, "#facts .bad a")
	tab.Do(chromedp.Reload(), chromedp.WaitVisible(chromedp.CSS(".event")))
	checkTexts(t, tab, ".event[open] .kind", "leader-unclean")
	checkOnScreen(t, tab, ".event[open]")

	checkEveryEventHasALink(t, tab)

	visit(t, tab, "#event=1-nonsense")
	checkContains(t, tab.Text("#link-note"), "does not have the event")
}

func checkEveryEventHasALink(t *testing.T, tab *browser.Tab) {
	t.Helper()
	wrong := browser.Eval[[]string](tab, `EVENTS.filter((event) => {
		return findEvent(parseAddress(addressOf({ event: idOf(event) })).event) !== event;
	}).map(idOf)`)
	if len(wrong) > 0 {
		t.Errorf("got links that open other events: %q, want none", wrong)
	}
}

func TestPageFollowsFiltersOrSaysThatItDoesNot(t *testing.T) {
	const visibleNotes = ".note:not([hidden])"

	tab := openIncidents(t)
	checkTexts(t, tab, visibleNotes)

	tab.Do(chromedp.SendKeys(chromedp.CSS("#topic"), "bulk"))
	checkTexts(t, tab, ".lane .label", "quorum", "broker 4", "broker 5", "broker 6", "bulk")
	checkTexts(t, tab, "#incident-count", "10 of 12")
	checkContains(t, strings.Join(texts(tab, visibleNotes), "\n"),
		"The summary does not follow", "the counts of partitions do not follow the filters")

	visit(t, tab, "#node=4")
	checkTexts(t, tab, ".lane .label", "quorum", "broker 4", "orders", "logs", "bulk", "__consumer_offsets")
	checkTexts(t, tab, "#incident-count", "5 of 12")
	ofNode := texts(tab, ".event .text")

	click(tab, "#reset")
	tab.Do(chromedp.SendKeys(chromedp.CSS("#search"), "broker 4"))
	checkContains(t, tab.Text("#incident-note"), "but not the other filters")
	found := texts(tab, ".event .text")
	checkContains(t, strings.Join(found, "\n"), ofNode...)
	for _, text := range found {
		if strings.HasPrefix(text, "broker 5 left the ISR of 59 partitions in 4 topics") {
			t.Errorf("a search for broker 4 found %q", text)
		}
	}
}

func TestPagePrintsTheSelectedEvents(t *testing.T) {
	events := readEvents(t, timeline.DefaultOptions(), incidentLog(t))
	tab := openPage(t, events)

	printed := tab.PrintInDarkMode()
	checkContains(t, printed, "Writes with acks=all may have failed", "broker 6\norders", wholePeriod, "3m39s")
	for _, e := range events.Events {
		checkContains(t, printed, e.Text)
	}
	checkNothingIsCutOff(t, tab)
	const colors = `[getComputedStyle(document.body).backgroundColor, getComputedStyle($("filters")).display].join()`
	if got, want := browser.Eval[string](tab, colors), "rgb(255, 255, 255),none"; got != want {
		t.Errorf("got the background and the display of the filters %q, want %q", got, want)
	}

	visit(t, tab, "#kind=leader-unclean")
	checkContains(t, tab.PrintInDarkMode(), "kind leader-unclean", "Events 1 of 190", "UNCLEAN election")
}

func TestPageWorksWithTheKeyboard(t *testing.T) {
	tab := openIncidents(t)
	press := func(selector string) {
		t.Helper()
		const maxStops = 100
		for range maxStops {
			tab.Do(chromedp.KeyEvent(kb.Tab))
			if browser.Eval[bool](tab, fmt.Sprintf(`document.activeElement.matches(%q)`, selector)) {
				tab.Do(chromedp.KeyEvent(kb.Enter))
				return
			}
		}
		t.Fatalf("the Tab key does not reach %s", selector)
	}

	press("#zoom-in")
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:34:14", "to 2027-01-09T23:50:24")
	press("#later")
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:42:19", "to 2027-01-09T23:58:29")
	navigate(t, tab, func() { press("#incident-rows tr:last-child a") })
	checkTexts(t, tab, "#incident-count", "1 of 12")

	press(".event summary")
	checkContains(t, tab.Text(".event[open] dl"), "Epoch")
	checkContains(t, addressOf(tab), "&event=")
}

func TestPageScrollsOverTheChartAndStaysOnTheData(t *testing.T) {
	tab := openIncidents(t)
	lane := boxOf(tab, ".track")
	middle := (lane.Left + lane.Right) / 2
	y := lane.Top + 10

	tab.Drag(middle, screenWidth-1, y)
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:42:", "to 2027-01-09T23:58:29.7")
	click(tab, "#later") // the period is already at the end
	checkContains(t, tab.Text("#scope"), "2027-01-09T23:42:", "to 2027-01-09T23:58:29.7")
	click(tab, "#zoom-out")
	click(tab, "#zoom-out")
	checkTexts(t, tab, "#scope", wholePeriod)

	tab.TurnWheel(middle, y, 200)
	waitFor(t, tab, "scrollY > 0")
	checkTexts(t, tab, "#event-count, #scope", wholePeriod, allEvents)

	visit(t, tab, "#from=2030-01-01T00:00:00Z&to=yesterday")
	checkTexts(t, tab, "#event-count, #scope", wholePeriod, allEvents)
}
