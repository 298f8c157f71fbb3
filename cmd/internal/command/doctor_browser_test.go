//go:build browser

package command_test

import (
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/testkit/browser"
)

func TestIncidentPageInBrowser(t *testing.T) {
	html := doctorPage(t, exampleArchive("controller2"), exampleArchive("controller1"), exampleArchive("broker12"))
	page := browser.Open(t, html, "#rows .picked")

	checkPageText(t, page.Text("#title"), "Start with: broker 12 has replicas but is not registered")
	checkPageText(t, page.Text("#findings .bad"), "[broker-unregistered]")
	checkPageText(t, page.Text("#findings .fix li"), "Start or restart broker 12")
	checkPageText(t, page.Text("#sources"), "Read from nodes 1, 2, 12")
	checkPageText(t, page.Text("#overview table"), "NODE\tROLE\tSTATE\tLAG", "11\tbroker\tup")
	checkPageText(t, page.Text("#comparison"), "reference", "behind", "identical up to offset 485", "\t…/broker12")

	// The table opens at the start of the latest incident.
	checkPageText(t, page.Text("#rows .picked"), "broker 12 began a controlled shutdown")

	page.Do(chromedp.Click(chromedp.CSS("#findings summary")))
	checkPageText(t, page.Text("#findings details"), "not checked: ")

	const phoneWidth = 400
	page.Do(chromedp.EmulateViewport(phoneWidth, 800))
	if got := browser.Eval[int](page, `document.documentElement.scrollWidth`); got > phoneWidth {
		t.Errorf("the page is %d pixels wide, want at most %d", got, phoneWidth)
	}
}
