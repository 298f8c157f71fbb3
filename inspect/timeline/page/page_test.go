package page_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestPageContainsNodesAndHealth(t *testing.T) {
	page := renderPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	checkContains(t, page, `"controllers":[1,2,3],"brokers":[11,12]`)

	// Each health sample has a field such as "offline":3.
	peak := 0
	const prefix = `"offline":`
	offlineCount := regexp.MustCompile(prefix + `\d+`)
	for _, match := range offlineCount.FindAllString(page, -1) {
		offline, err := strconv.Atoi(strings.TrimPrefix(match, prefix))
		if err != nil {
			t.Fatal(err)
		}
		peak = max(peak, offline)
	}
	const want = 18 // in the recorded log
	if peak != want {
		t.Errorf("got a peak of %d offline partitions, want %d", peak, want)
	}
}

// TestPageShowsFencingBeforeSelection selects a range that starts while broker 12 is
// fenced, and a kind of event that excludes fencing.
func TestPageShowsFencingBeforeSelection(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.From = 345 // broker 12 was fenced at offset 336
	opts.Kinds = []timeline.Kind{timeline.BrokerUnregistered}

	page := renderPage(t, readEvents(t, opts, quorumLog(t)))
	// The period in which broker 12 was fenced, in milliseconds since the Unix epoch.
	checkContains(t, page, `{"id":12,"from":1795242091094,"to":1795242102049}`)
}

func TestPageCountsPartitionThatNeverHadLeader(t *testing.T) {
	id := metadata.UUID{15: 1}
	const (
		controller = 1
		epoch      = 1
	)
	node := lab.NewNode(controller).Elect(epoch, controller, controller).Append(epoch,
		&metadata.TopicRecord{Name: "a", TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1}, Leader: image.NoLeader},
	)

	page := renderPage(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)))
	checkContains(t, page, `"offline":1}`)
}

func TestPageHasTheSummaryAndItsLimits(t *testing.T) {
	const hidden = "Not shown: a leader that hangs but keeps its session"
	html := renderPage(t, readEvents(t, timeline.DefaultOptions(), quorumLog(t)))
	checkContains(t, html, "Writes with acks=all may have failed for up to", "broker 12 was fenced", hidden)

	node := lab.NewNode(1).Elect(1, 1, 1)
	html = renderPage(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)))
	checkContains(t, html, "The log shows no outages in this period", hidden)

	id := metadata.UUID{15: 1}
	node.Append(1, &metadata.TopicRecord{Name: "a", TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1})
	html = renderPage(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)))
	checkContains(t, html, "the log does not show min.insync.replicas for topic a")
}

// TestPageHasTheIncidentsWithoutScripts checks the part that remains if a ticket system blocks scripts.
func TestPageHasTheIncidentsWithoutScripts(t *testing.T) {
	html := renderPage(t, readEvents(t, timeline.DefaultOptions(), incidentLog(t)))
	html, _, _ = strings.Cut(html, "<script>")
	checkContains(t, html,
		`<a href="#event=3498-leader-unclean">60 unclean elections at 2027-01-09T23:47:10Z; topic records may be lost`,
		"The longest incident (2027-01-09T23:43:45Z, up to 3m39s)",
		"<td>no quorum leader for up to 1m13s; broker 5 was fenced</td>",
	)
}
