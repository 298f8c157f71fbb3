//go:build browser

package browser

// This file operates the mouse, the clipboard and the printer.

import (
	"context"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// Drag moves the mouse horizontally while its left button is down.
func (page *Tab) Drag(fromX, toX, y float64) {
	page.t.Helper()
	button := []chromedp.MouseOption{chromedp.ButtonLeft, chromedp.ClickCount(1)}
	page.Do(
		chromedp.MouseEvent(input.DispatchMouseEventTypeMousePressed, fromX, y, button...),
		chromedp.MouseEvent(input.DispatchMouseEventTypeMouseMoved, toX, y, chromedp.ButtonLeft),
		chromedp.MouseEvent(input.DispatchMouseEventTypeMouseReleased, toX, y, button...),
	)
}

// TurnWheel scrolls down by a number of pixels while the mouse is at a point.
func (page *Tab) TurnWheel(x, y, pixels float64) {
	page.t.Helper()
	page.Do(chromedp.MouseEvent(input.DispatchMouseEventTypeMouseWheel, x, y, func(p *input.DispatchMouseEventParams) {
		p.DeltaX = 1 // Chromium requires the field, which the library omits if it is 0
		p.DeltaY = pixels
	}))
}

// Paste pastes the clipboard into the field that matches the CSS selector.
func (page *Tab) Paste(selector string) {
	page.t.Helper()
	key := input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Commands: []string{"paste"}}
	page.Do(chromedp.Focus(chromedp.CSS(selector)))
	page.Do(chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, input.DispatchKeyEvent, key)
		return err
	}))
}

// PrintInDarkMode prints the page on A4 for a user who prefers dark colors, and returns the text that is
// visible meanwhile. The page keeps its print styles afterward.
func (page *Tab) PrintInDarkMode() string {
	page.t.Helper()
	media := emulation.SetEmulatedMediaParams{
		Media:    "print",
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}},
	}
	a4 := cdppage.PrintToPDFParams{PaperWidth: 8.27, PaperHeight: 11.69} // in inches

	// This listener runs after those of the page.
	page.Run(`addEventListener("beforeprint", () => window.printedText = document.body.innerText, { once: true })`)
	page.Do(chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		if _, err := cdp.Call(ctx, target, emulation.SetEmulatedMedia, media); err != nil {
			return err
		}
		_, err := cdp.Call(ctx, target, cdppage.PrintToPDF, a4)
		return err
	}))
	return Eval[string](page, "printedText")
}
