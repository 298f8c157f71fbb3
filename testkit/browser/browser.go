//go:build browser

// Package browser opens HTML pages in headless Chromium. A test fails if its page throws an
// exception or requests another resource, and is skipped if Chromium is not installed.
//
// The tests have the build tag "browser", because the client library is slow to compile. See .ci/browser.
package browser

import (
	"context"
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
)

// findChromium returns the path of the browser, or skips the test if there is none.
func findChromium(t *testing.T) string {
	t.Helper()
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("there is no chromium on PATH (apt-get install chromium)")
	return ""
}

// A Tab is a page that is open in the browser. Its methods fail the test on any error.
type Tab struct {
	t   *testing.T
	ctx context.Context
}

// startBrowser returns the context of a new browser that is closed when the test ends.
func startBrowser(t *testing.T) context.Context {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(findChromium(t)),
		chromedp.NoSandbox,
		chromedp.DisableGPU,
		chromedp.UserDataDir(t.TempDir()),
		chromedp.WindowSize(1280, 860),
		chromedp.Flag("no-first-run", true),
		chromedp.Flag("disable-quic", true),
		chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-sync", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND"), // Chromium looks up its vendor's hosts
	)
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	return ctx
}

// watchForFaults fails the test if a script throws or the page requests another resource.
func watchForFaults(ctx context.Context, t *testing.T, pageURL string) {
	t.Helper()
	var mu sync.Mutex
	var faults []string
	err := chromedp.Listen(ctx, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch e := event.(type) {
		case *network.EventRequestWillBeSent:
			if url := e.Request.URL; url != pageURL && !strings.HasPrefix(url, "data:") {
				faults = append(faults, "request for "+url)
			}
		case *runtime.EventExceptionThrown:
			faults = append(faults, e.ExceptionDetails.Text)
		}
	})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		if len(faults) > 0 {
			t.Errorf("unexpected requests or exceptions: %q", faults)
		}
	})
}

// Open opens a page and waits until an element that matches the CSS selector is visible.
func Open(t *testing.T, html, selector string) *Tab {
	t.Helper()
	ctx := startBrowser(t)

	file := filepath.Join(t.TempDir(), "page.html")
	if err := os.WriteFile(file, []byte(html), 0o600); err != nil {
		t.Fatal(err)
	}
	pageURL := "file://" + file
	watchForFaults(ctx, t, pageURL)

	enableNetworkEvents := chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, network.Enable, network.EnableParams{})
		return err
	})
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	t.Cleanup(cancel)

	page := &Tab{t: t, ctx: ctx}
	page.Do(enableNetworkEvents, chromedp.Navigate(pageURL), chromedp.WaitVisible(chromedp.CSS(selector)))
	return page
}

// Do performs actions, such as clicks.
func (page *Tab) Do(steps ...chromedp.Action[chromedp.Void]) {
	page.t.Helper()
	if err := chromedp.Do(page.ctx, steps...); err != nil {
		page.t.Fatal(err)
	}
}

// Text returns the visible text of the first element that matches the CSS selector.
func (page *Tab) Text(selector string) string {
	page.t.Helper()
	text, err := chromedp.Run(page.ctx, chromedp.Text(chromedp.CSS(selector)))
	if err != nil {
		page.t.Fatal(err)
	}
	return text
}

// Eval runs script in the page and returns the value of its last expression.
func Eval[T any](page *Tab, script string) T {
	page.t.Helper()
	value, err := chromedp.Run(page.ctx, chromedp.Evaluate[T](script))
	if err != nil {
		page.t.Fatal(err)
	}
	return value
}

// Run runs script in the page for its side effects.
func (page *Tab) Run(script string) {
	page.t.Helper()
	Eval[int](page, script+"; 0") // Evaluate needs a value to decode.
}

// Eventually reports whether condition becomes true within 20 seconds.
func Eventually(condition func() bool) bool {
	timeout := time.After(20 * time.Second)
	for !condition() {
		select {
		case <-timeout:
			return false
		case <-time.After(20 * time.Millisecond):
		}
	}
	return true
}
