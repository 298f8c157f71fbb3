//go:build browser

package page_test

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/browser"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The screen of a small laptop.
const (
	screenWidth  = 1366
	screenHeight = 768
)

// openPage opens the page for events on a small laptop.
func openPage(t *testing.T, events *eventLog) *browser.Tab {
	t.Helper()
	tab := browser.Open(t, renderPage(t, events), ".event")
	tab.Do(chromedp.EmulateViewport(screenWidth, screenHeight))
	return tab
}

// openIncidents opens the page for [incidentLog].
func openIncidents(t *testing.T) *browser.Tab {
	t.Helper()
	return openPage(t, readEvents(t, timeline.DefaultOptions(), incidentLog(t)))
}

// readAllControllers returns the combined events of a scenario's three controllers.
func readAllControllers(t *testing.T, scenario string) *eventLog {
	t.Helper()
	logs := lab.Logs(t, corpusDir, scenario, "4.3.1")
	return readEvents(t, timeline.DefaultOptions(), logs["controller1"], logs["controller2"], logs["controller3"])
}

// readSimulated returns the events of a simulated log with one segment.
func readSimulated(t *testing.T, opts simulate.Options) *eventLog {
	t.Helper()
	dir := t.TempDir()
	opts.SegmentSize = 1 << 30
	if err := simulate.Write(dir, opts); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}
	return readEvents(t, timeline.DefaultOptions(), log)
}

// texts returns the text of each element that matches a CSS selector.
func texts(tab *browser.Tab, selector string) []string {
	const script = `[...document.querySelectorAll(%q)].map((e) => e.innerText)`
	return browser.Eval[[]string](tab, fmt.Sprintf(script, selector))
}

func checkTexts(t *testing.T, tab *browser.Tab, selector string, want ...string) {
	t.Helper()
	if got := texts(tab, selector); !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", selector, got, want)
	}
}

// A box is the place of an element on the screen, in pixels.
type box struct{ Left, Right, Top, Bottom float64 }

func boxOf(tab *browser.Tab, selector string) box {
	return browser.Eval[box](tab, fmt.Sprintf(`document.querySelector(%q).getBoundingClientRect().toJSON()`, selector))
}

func checkOnScreen(t *testing.T, tab *browser.Tab, selector string) {
	t.Helper()
	if b := boxOf(tab, selector); b.Top < 0 || b.Bottom > screenHeight || b.Top == b.Bottom {
		t.Errorf("%s: got the place %+v, want it within a height of %d", selector, b, screenHeight)
	}
}

// checkNothingIsCutOff checks that no element hides or scrolls a part of its content.
func checkNothingIsCutOff(t *testing.T, tab *browser.Tab) {
	t.Helper()
	got := browser.Eval[[]string](tab, `[...document.querySelectorAll("html, main :not(svg, svg *, input, select)")]
		.filter((e) => e.tagName === "HTML" ? e.scrollWidth > e.clientWidth
			: getComputedStyle(e).overflow !== "visible")
		.map((e) => e.tagName + "#" + e.id + "." + e.className)`)
	if len(got) > 0 {
		t.Errorf("got elements that clip or scroll their content: %q, want none", got)
	}
}

// waitFor waits until a script's condition holds, because the browser follows links and scrolls asynchronously.
func waitFor(t *testing.T, tab *browser.Tab, condition string) {
	t.Helper()
	if !browser.Eventually(func() bool { return browser.Eval[bool](tab, condition) }) {
		t.Fatalf("at %s: got false for %s, want true", addressOf(tab), condition)
	}
}

// navigate performs an action that changes the address, and waits until the page has followed.
func navigate(t *testing.T, tab *browser.Tab, action func()) {
	t.Helper()
	tab.Run(`window.hasMoved = false; addEventListener("hashchange", () => hasMoved = true, { once: true })`)
	action()
	waitFor(t, tab, "hasMoved")
}

func click(tab *browser.Tab, selector string) { tab.Do(chromedp.Click(chromedp.CSS(selector))) }

// follow clicks a link, or a row that has one.
func follow(t *testing.T, tab *browser.Tab, selector string) {
	t.Helper()
	navigate(t, tab, func() { click(tab, selector) })
}

// visit enters another fragment in the address bar.
func visit(t *testing.T, tab *browser.Tab, fragment string) {
	t.Helper()
	navigate(t, tab, func() { tab.Run(fmt.Sprintf(`location.hash = %q`, fragment)) })
}

func addressOf(tab *browser.Tab) string { return browser.Eval[string](tab, `location.hash`) }
