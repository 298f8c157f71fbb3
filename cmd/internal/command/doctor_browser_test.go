//go:build browser

package command_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/kraftctl/kraftctl/testkit/browser"
)

func TestIncidentPageInBrowser(t *testing.T) {
	html := doctorPage(t, exampleArchive("controller2"), exampleArchive("controller1"), exampleArchive("broker12"))
	page := browser.Open(t, html, ".event")

	checkPageText(t, page.Text("#title"), "Start with: broker 12 has replicas but is not registered")
	checkPageText(t, page.Text("#findings .bad"), "[broker-unregistered]")
	checkPageText(t, page.Text("#findings .fix li"), "Start or restart broker 12")
	checkPageText(t, page.Text("#sources"), "Read from nodes 1, 2, 12")
	checkPageText(t, page.Text("#overview table"), "NODE\tROLE\tSTATE\tLAG", "11\tbroker\tup")
	checkPageText(t, page.Text("#comparison"), "reference", "behind", "identical up to offset 485", "\t…/broker12")

	checkPageText(t, page.Text("#lanes"), "quorum", "broker 12", "t-rf1")
	checkPageText(t, page.Text("#incident-rows"), "broker 12 began a controlled shutdown")
	checkCommandsCanBeCopied(t, page)

	const phoneWidth = 400
	page.Do(chromedp.EmulateViewport(phoneWidth, 800))
	if got := browser.Eval[int](page, `document.documentElement.scrollWidth`); got > phoneWidth {
		t.Errorf("the page is %d pixels wide, want at most %d", got, phoneWidth)
	}

	// The skipped checks are folded on the screen, but not on paper.
	if text := page.Text("#findings"); strings.Contains(text, "reason: ") {
		t.Errorf("got the findings\n%s\nwant the skipped checks to be folded", text)
	}
	checkPageText(t, page.PrintInDarkMode(), "not checked: ", "reason: ")
}

// checkCommandsCanBeCopied clicks the button of each visible command, and pastes into the search field.
func checkCommandsCanBeCopied(t *testing.T, page *browser.Tab) {
	t.Helper()
	commands := browser.Eval[[]string](page, `[...document.querySelectorAll(".command code")]
		.filter((code) => code.checkVisibility())
		.map((code, i) => (code.nextSibling.id = "copy" + i, code.textContent))`)
	checkPageText(t, strings.Join(commands, "\n"), "kraftctl doctor kafka://", "kraftctl inspect timeline ")

	for i, want := range commands {
		button := fmt.Sprint("#copy", i)
		page.Do(chromedp.Click(chromedp.CSS(button)))
		if !browser.Eventually(func() bool { return page.Text(button) == "Copied" }) {
			t.Fatalf("got the button %q after a click, want Copied", page.Text(button))
		}

		page.Paste("#search")
		if got := browser.Eval[string](page, `document.getElementById("search").value`); got != want {
			t.Errorf("pasted %q, want %q", got, want)
		}
		page.Do(chromedp.Click(chromedp.CSS("#reset")))
	}
}
