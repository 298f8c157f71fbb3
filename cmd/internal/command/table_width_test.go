package command_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

func TestTablesFitTheTerminal(t *testing.T) {
	enterPracticeDir(t, "static")
	wideRow := regexp.MustCompile(`(?m)^\S.{80,}`) // commands are indented, and never wrapped

	for arguments, essential := range map[string]string{
		"inspect topics controller1":              "UNDER REPLICATED",
		"inspect partitions controller1":          "STATE",
		"inspect brokers controller1":             "LISTENERS",
		"inspect configs controller1":             "VALUE",
		"inspect ls controller1":                  "OFFSETS",
		"inspect compare controller1 controller2": "COMPARISON",
	} {
		app, stdout, stderr := newCapturingApp()
		app.Width = 80
		command.Main(strings.Fields("kraftctl "+arguments), app)
		if got := stdout.String(); wideRow.MatchString(got) || !strings.Contains(got, "  "+essential) {
			t.Errorf("%s: want at most 80 columns that include %s, got:\n%s%s", arguments, essential, got, stderr)
		}
	}
}

// A shortened list of listeners would look like one listener with the wrong protocol.
func TestListenersAreNeverShortened(t *testing.T) {
	enterPracticeDir(t, "static")

	for view, width := range map[string]int{"brokers": 67, "controllers": 38, "voters": 47} {
		app, stdout, stderr := newCapturingApp()
		app.Width = width
		command.Main([]string{"kraftctl", "inspect", view, "controller1"}, app)

		hidesListeners := regexp.MustCompile(`(?s)hidden: .*(LISTENERS|ENDPOINTS)`)
		if got := stdout.String(); strings.Contains(got, "…") || !hidesListeners.MatchString(got) {
			t.Errorf("%s at %d columns: want hidden listeners, got:\n%s%s", view, width, got, stderr)
		}
	}
}
