package timeline_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func renderPage(t *testing.T, events *eventLog) string {
	t.Helper()
	var page strings.Builder
	if err := timeline.WriteHTML(&page, events.Timeline); err != nil {
		t.Fatal(err)
	}
	return page.String()
}

func TestPageContainsNodesAndHealth(t *testing.T) {
	page := renderPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	checkContains(t, page, `"controllers":[1,2,3],"brokers":[11,12]`)

	peak := 0
	for _, match := range regexp.MustCompile(`"offline":(\d+)`).FindAllStringSubmatch(page, -1) {
		offline, err := strconv.Atoi(match[1])
		if err != nil {
			t.Fatal(err)
		}
		peak = max(peak, offline)
	}
	if want := 18; peak != want {
		t.Errorf("got a peak of %d offline partitions, want %d", peak, want)
	}
}

// TestPageShowsFencingBeforeSelection selects a range that starts while broker 12 is
// fenced, and a kind of event that excludes fencing.
func TestPageShowsFencingBeforeSelection(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.From = 345
	opts.Kinds = []timeline.Kind{timeline.BrokerUnregistered}

	page := renderPage(t, readEvents(t, opts, quorumLog(t)))
	checkContains(t, page, `{"id":12,"from":1795242091094,"to":1795242102049}`)
}

func TestPageCountsPartitionThatNeverHadLeader(t *testing.T) {
	id := metadata.UUID{15: 1}
	node := lab.NewNode(1).Elect(1, 1, 1).Append(1,
		&metadata.TopicRecord{Name: "a", TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1}, Leader: -1},
	)

	page := renderPage(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)))
	checkContains(t, page, `"offline":1}`)
}
