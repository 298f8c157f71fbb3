package page_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/timeline/page"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const corpusDir = "../../../testdata/corpus"

// An eventLog is a timeline together with all its events.
type eventLog struct {
	*timeline.Timeline
	Events []timeline.Event
}

// readEvents reads the combined timeline of logs, and takes the events from their JSON form.
func readEvents(t *testing.T, opts timeline.Options, logs ...*metalog.Log) *eventLog {
	t.Helper()
	source, err := timeline.Read(logs, opts)
	if err != nil {
		t.Fatal(err)
	}
	var lines bytes.Buffer
	if err := timeline.WriteJSONLines(&lines, source); err != nil {
		t.Fatal(err)
	}

	result := &eventLog{Timeline: source}
	for line := range bytes.Lines(lines.Bytes()) {
		var event timeline.Event
		if err := json.Unmarshal(line, &event); err != nil {
			t.Fatal(err)
		}
		result.Events = append(result.Events, event)
	}
	return result
}

// quorumLog returns the log of a controller in a real cluster of three controllers and two brokers.
func quorumLog(t *testing.T) *metalog.Log {
	t.Helper()
	return lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")["controller1"]
}

// incidentLog returns the log of a real cluster with 12 incidents; see testdata/ORIGIN.md.
func incidentLog(t *testing.T) *metalog.Log {
	t.Helper()
	return lab.Logs(t, "testdata", "twelve-incidents", "4.4.0")["controller"]
}

// renderPage returns the HTML page for events.
func renderPage(t *testing.T, events *eventLog) string {
	t.Helper()
	return renderIncidentPage(t, events, nil)
}

// renderIncidentPage returns the HTML page for events, with an incident that may be nil.
func renderIncidentPage(t *testing.T, events *eventLog, incident *page.Incident) string {
	t.Helper()
	document, err := page.New(events.Timeline, incident)
	if err != nil {
		t.Fatal(err)
	}
	var html strings.Builder
	if err := document.WriteHTML(&html); err != nil {
		t.Fatal(err)
	}
	return html.String()
}

func checkContains(t *testing.T, got string, substrings ...string) {
	t.Helper()
	for _, want := range substrings {
		if !strings.Contains(got, want) {
			t.Errorf("missing %q in:\n%s", want, got)
		}
	}
}
