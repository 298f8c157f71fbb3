package timeline_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// chromium is a browser's path; without one the test is skipped.
func chromium(t *testing.T) string {
	t.Helper()
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("NOT TESTED IN A BROWSER: there is no chromium on PATH (apt-get install chromium)")
	return ""
}

// browse opens a page and fails the test when the page asks for anything but itself, or its script fails.
func browse(t *testing.T, line *eventLog) *tab {
	t.Helper()
	path := chromium(t)
	file := filepath.Join(t.TempDir(), "page.html")
	f, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := timeline.WriteHTML(f, line.Timeline); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	alloc, stop := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.Flag("no-first-run", true), chromedp.UserDataDir(t.TempDir()),
		chromedp.WindowSize(1280, 860), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true))...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(alloc)
	t.Cleanup(closeTab)
	var lock sync.Mutex
	var wrong []string
	err = chromedp.Listen(ctx, func(event any) {
		lock.Lock()
		defer lock.Unlock()
		switch e := event.(type) {
		case *network.EventRequestWillBeSent:
			if u := e.Request.URL; u != "file://"+file && !strings.HasPrefix(u, "data:") {
				wrong = append(wrong, "it asks for "+u)
			}
		case *runtime.EventExceptionThrown:
			wrong = append(wrong, e.ExceptionDetails.Text)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		lock.Lock()
		defer lock.Unlock()
		if len(wrong) > 0 {
			t.Errorf("the page: %v", wrong)
		}
	})
	watch := chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, network.Enable, network.EnableParams{})
		return err
	})
	limited, cancel := context.WithTimeout(ctx, 2*time.Minute)
	t.Cleanup(cancel)
	if err := chromedp.Do(limited, watch, chromedp.Navigate("file://"+file), chromedp.WaitVisible(chromedp.CSS("#rows .row"))); err != nil {
		t.Fatal(err)
	}
	return &tab{t: t, ctx: limited}
}

// tab is an open page.
type tab struct {
	t   *testing.T
	ctx context.Context
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) text(selector string) string {
	b.t.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.Text(chromedp.CSS(selector)))
	if err != nil {
		b.t.Fatal(err)
	}
	return text
}

// eval runs a script in the page and is what it yields.
func eval[T any](b *tab, script string) T {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](script))
	if err != nil {
		b.t.Fatal(err)
	}
	return value
}

// TestPageInBrowser: the page opens without the network, filters and searches, shows a known event, and more about it on a click.
func TestPageInBrowser(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")
	line := read(t, timeline.Everything(), nodes["controller1"], nodes["controller2"], nodes["controller3"])
	page := browse(t, line)
	all := page.text("#count")
	lit := eval[bool](page, `(() => { const c = $("lanes"), d = c.getContext("2d").getImageData(0, 0, c.width, c.height).data; return d.some((v, i) => i % 4 !== 3 && v > 0 && v < 250); })()`)
	page.do(chromedp.SendKeys(chromedp.CSS("#search"), "Elected 127"))
	found, row := page.text("#count"), page.text("#rows .row")
	page.do(chromedp.Click(chromedp.CSS("#rows .row")))
	detail := page.text("#detail")
	unclean := eval[string](page, `$("search").value = ""; $("level").value = "3"; filter(); $("count").textContent`)
	node := eval[string](page, `$("level").value = "0"; $("node").value = "2"; filter(); $("count").textContent`)
	page.do(chromedp.Click(chromedp.CSS("#reset")))
	reset := page.text("#count")
	total := len(line.Events)
	if want := fmt.Sprintf("%d of %d events", total, total); all != want || reset != want {
		t.Errorf("it shows %q, after a reset %q, want %q", all, reset, want)
	}
	if !lit {
		t.Error("nothing is drawn in the lanes")
	}
	if found != fmt.Sprintf("1 of %d events", total) || !strings.Contains(row, "controller 2 was elected leader for epoch 4 (votes from [2,3] of voters [1,2,3]; previous leader: controller 1)") {
		t.Errorf("a search finds %q: %s", found, row)
	}
	if !strings.Contains(detail, "2026-11-21T06:20:33.974Z") {
		t.Errorf("a click shows %q", detail)
	}
	if unclean != fmt.Sprintf("%d of %d events", count(line, timeline.LeaderUnclean)+count(line, timeline.PartitionOffline), total) {
		t.Errorf("the worst are %q", unclean)
	}
	if node == all || strings.HasPrefix(node, "0 ") {
		t.Errorf("of one node there are %q", node)
	}
}

// TestPageZooms: the wheel narrows the time, and with it the events.
func TestPageZooms(t *testing.T) {
	page := browse(t, read(t, timeline.Everything(), lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]))
	before := page.text("#count")
	eval[int](page, `for (let i = 0; i < 8; i++) $("lanes").dispatchEvent(new WheelEvent("wheel", {deltaY: -1, clientX: 600, clientY: 150, cancelable: true})); 0`)
	after := before
	for deadline := time.Now().Add(20 * time.Second); after == before && time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		after = page.text("#count")
	}
	if after == before {
		t.Errorf("zoomed in there are still %s", after)
	}
}

// TestPageWithManyEvents: some 10^5 events open, scroll and filter at once, and only the rows in view are in the page.
func TestPageWithManyEvents(t *testing.T) {
	dir := t.TempDir()
	err := simulate.Write(dir, simulate.Options{Size: 14 << 20, SegmentSize: 1 << 30, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), "__cluster_metadata-0", "<script>alert(1)</script>")
	if err != nil {
		t.Fatal(err)
	}
	line := read(t, timeline.Everything(), log)
	page := browse(t, line)
	n := len(line.Events)
	opened := page.text("#count")
	filtering := eval[float64](page, `(() => { const t = performance.now(); $("search").value = "elected epoch e1"; filter(); return performance.now() - t; })()`)
	found := page.text("#rows .row .text")
	rows := eval[int](page, `$("search").value = ""; filter(); $("list").scrollTop = 50000 * rowHeight(); rows(); document.querySelectorAll("#rows .row").length`)
	deep := eval[bool](page, `document.querySelector("#rows .row .text").textContent === events[49995][TEXT]`)
	t.Logf("filtering and drawing %d events takes %.0f ms", n, filtering)
	if n < 90_000 || n > 100_000 || opened != fmt.Sprintf("%d of %d events", n, n) || !strings.Contains(found, "was elected leader for epoch 1 ") {
		t.Errorf("opened %q, found %q", opened, found)
	}
	if rows > 200 || !deep {
		t.Errorf("%v rows in the page; the one in the middle is right: %v", rows, deep)
	}
	// It takes a tenth of a second on a quiet machine.
	if filtering > 5000 {
		t.Errorf("filtering takes %.0f ms", filtering)
	}
}

// TestPageWithDivergingCopies: each history has a lane, a link leads to an event of the second one, and a leader's lane ends with its term.
func TestPageWithDivergingCopies(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "restored-voter", "4.3.1")
	page := browse(t, read(t, timeline.Everything(), nodes["controller1"], nodes["controller2"], nodes["controller3"]))
	if names := eval[string](page, `lanes.map((l) => l.role + " " + l.name).join()`); !strings.HasPrefix(names, "history 1,history 2,controller 1,controller 2,controller 3,") {
		t.Errorf("lanes %s", names)
	}
	if said := page.text("#histories"); !strings.Contains(said, "controller2, controller3, starting at offset 493") {
		t.Errorf("it says %q", said)
	}
	page.do(chromedp.Click(chromedp.CSS("#histories a:last-of-type")))
	for deadline := time.Now().Add(20 * time.Second); eval[bool](page, `picked < 0`) && time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		continue // the browser follows the link after the click
	}
	if detail := page.text("#detail"); !strings.Contains(detail, "diverged from the log of") || !strings.Contains(detail, "2026-12-17T06:06:10.436Z") {
		t.Errorf("the link leads to %q", detail)
	}
	if hash := eval[string](page, `pick(events.findIndex((e) => e[OFFSET] === 489), true); location.hash`); hash != "#offset=489" {
		t.Errorf("the address becomes %s", hash)
	}
	// 26 days without an event take less of the axis than the four minutes before them.
	if busy, idle := eval[float64](page, `x(Date.parse("2026-11-21T06:22:00Z")) - x(Date.parse("2026-11-21T06:18:00Z"))`),
		eval[float64](page, `x(Date.parse("2026-12-17T06:03:27Z")) - x(Date.parse("2026-11-21T06:22:01Z"))`); idle <= 0 || idle > busy/3 {
		t.Errorf("four minutes take %.0f pixels, 26 quiet days %.0f", busy, idle)
	}
	if ends := eval[bool](page, `terms.every((t) => t.to < Date.parse("2026-11-22") || t.from > Date.parse("2026-12-17"))`); !ends {
		t.Error("a controller leads while nothing is written")
	}
}

// TestPageSearchesAllPartitions: a folded event names three partitions, and is found by each of them.
func TestPageSearchesAllPartitions(t *testing.T) {
	line := read(t, timeline.Everything(), lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"])
	page := browse(t, line)
	for _, e := range line.Events {
		for topic, ranges := range e.Partitions {
			last := ranges[strings.LastIndexAny(ranges, "-,")+1:]
			script := fmt.Sprintf(`$("search").value = "%s-%s"; filter(); shown.some((i) => events[i][OFFSET] === %d && kinds[events[i][KIND]] === "%s")`, topic, last, e.Offset, e.Kind)
			if !eval[bool](page, script) {
				t.Errorf("a search for %s-%s misses offset %d: %s", topic, last, e.Offset, e.Text)
			}
		}
	}
	if n := eval[int](page, `$("search").value = "t-rf2-99"; filter(); shown.length`); n != 0 {
		t.Errorf("%d events are about a partition that never was", n)
	}
}

// TestPageOnNarrowScreens: the words of an event come first, and rows do not overlap.
func TestPageOnNarrowScreens(t *testing.T) {
	page := browse(t, read(t, timeline.Everything(), lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]))
	page.do(chromedp.EmulateViewport(400, 800))
	order := eval[bool](page, `rows(); (() => { const r = document.querySelector("#rows .row"), at = (n) => r.querySelector(n).getBoundingClientRect(); return at(".text").bottom <= at(".time").top + 1 && at(".text").width > 300 && r.getBoundingClientRect().height === rowHeight(); })()`)
	if !order {
		t.Error("the words do not come first")
	}
	if wide := eval[int](page, `document.documentElement.scrollWidth`); wide > 400 {
		t.Errorf("the page is %d pixels wide on a screen of 400", wide)
	}
}
