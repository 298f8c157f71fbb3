package timeline

import (
	"bufio"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// The page draws its chart on a canvas without a library. The chart libraries for Go load
// their scripts over the network or add megabytes, and none of them supports lanes.
var (
	//go:embed page.html
	pageHTML string
	//go:embed page.js
	pageScript string
	//go:embed page_lanes.js
	lanesScript string
)

// pageData is the DATA constant of the page's script.
type pageData struct {
	Kinds       []Kind    `json:"kinds"`
	Controllers []int32   `json:"controllers"`
	Brokers     []int32   `json:"brokers"`
	Copies      []string  `json:"copies"`
	Histories   []History `json:"histories"`
	Terms       []Term    `json:"terms"`
	Health      []Health  `json:"health"`
	Fenced      []*Fence  `json:"fenced"`
	Topics      []string  `json:"topics"` // events refer to topics by their index in this list
	Start       int       `json:"start"`  // the index of the event at which the table opens, or -1
}

// pageText is the data of the page's template. Either of Incident and Timeline may be nil.
type pageText struct {
	Incident *Incident
	Timeline *timelineText
}

// timelineText is what the page states about a [Timeline] outside its script.
type timelineText struct {
	ClusterID string
	Copies    []string
	Histories []History
	Notes     []string
}

// WriteHTML writes an interactive page that needs neither the network nor other files. The page
// shows incident, followed by the timeline t, either of which may be nil. If there are too many
// events, frequent ones are grouped.
//
// Nothing is written before the log has been read, so w is unchanged if reading fails.
func WriteHTML(w io.Writer, t *Timeline, incident *Incident) error {
	page := pageText{Incident: incident}
	var events []*Event
	if t != nil {
		grouper, err := t.readPageEvents()
		if err != nil {
			return err
		}
		events = grouper.events

		page.Timeline = &timelineText{ClusterID: t.ClusterID, Copies: t.Copies, Histories: t.Histories, Notes: t.Notes}
		if grouper.bucketMinutes > 0 {
			page.Timeline.Notes = append(slices.Clip(t.Notes), grouper.note())
		}
	}

	// The template escapes markup. Control characters, which can reorder text, are escaped here.
	out := bufio.NewWriterSize(w, outputBufferSize)
	if err := parsePage().Execute(out, text.Escaped(page)); err != nil {
		return err
	}
	if t != nil {
		var offset *int64
		if incident != nil {
			offset = incident.Offset
		}
		if err := t.writeScript(out, events, findIncident(events, t.health.samples, offset)); err != nil {
			return err
		}
	}
	fmt.Fprint(out, "</body>\n</html>\n")
	return out.Flush()
}

// readPageEvents reads the log, and samples the health of the partitions meanwhile.
func (t *Timeline) readPageEvents() (*eventGrouper, error) {
	t.tracksHealth = true
	grouper := newEventGrouper()
	for e, err := range t.undescribedEvents() {
		if err != nil {
			return nil, err
		}
		grouper.add(e)
	}

	if grouper.bucketMinutes > 0 {
		grouper.group() // includes the events that were added since the last grouping
	}
	return grouper, nil
}

// parsePage returns the template of everything that precedes the script.
func parsePage() *template.Template {
	funcs := template.FuncMap{
		"list":   func(copies []string) string { return strings.Join(copies, ", ") },
		"short":  func(copies []string) []string { return sliceutil.Map(copies, path.Base) },
		"number": func(index int) int { return index + 1 },
	}
	return template.Must(template.New("page").Funcs(funcs).Parse(pageHTML))
}

// writeScript writes the data and code of the page, whose table opens at events[start]. The data
// is safe inside a script element because encoding/json escapes '<', '>' and '&'.
func (t *Timeline) writeScript(out *bufio.Writer, events []*Event, start int) error {
	topics, topicIndexes := indexTopics(events)
	controllers, brokers := collectNodes(events)

	// The script expects empty lists to be [], not null.
	data := pageData{
		Kinds:       kinds,
		Controllers: append([]int32{}, controllers...),
		Brokers:     append([]int32{}, brokers...),
		Copies:      sliceutil.Map(t.Copies, text.Escape),
		Histories:   append([]History{}, t.Histories...),
		Terms:       append([]Term{}, t.terms...),
		Health:      append([]Health{}, t.health.samples...),
		Fenced:      append([]*Fence{}, t.health.fences...),
		Topics:      topics,
		Start:       start,
	}

	// out retains the first write error, so the last write reports those of the Fprint calls.
	encoder := json.NewEncoder(out)
	fmt.Fprint(out, "<script>\n\"use strict\";\nconst EVENTS = [\n")
	for i := range events {
		if err := encoder.Encode(pageRow(events[i], topicIndexes, t.Copies)); err != nil {
			return err
		}
		fmt.Fprint(out, ",")
	}

	fmt.Fprint(out, "];\nconst DATA = ")
	if err := encoder.Encode(data); err != nil {
		return err
	}
	_, err := out.WriteString(lanesScript + pageScript + "</script>\n")
	return err
}

// indexTopics returns the distinct topics of events in order of appearance, and the index
// of each topic in that list. The list is never nil.
func indexTopics(events []*Event) (topics []string, indexes map[string]int) {
	topics = []string{}
	indexes = map[string]int{}
	for i := range events {
		for _, name := range events[i].Topics {
			if _, exists := indexes[name]; !exists {
				indexes[name] = len(topics)
				topics = append(topics, text.Escape(name))
			}
		}
	}
	return topics, indexes
}

// pageRow returns an event as an array, which takes a third of the space of an object.
// The order of the elements must match the index constants in the page's script.
func pageRow(e *Event, topicIndexes map[string]int, allCopies []string) []any {
	topics := make([]int, len(e.Topics))
	for i, name := range e.Topics {
		topics[i] = topicIndexes[name]
	}
	copies := sliceutil.Map(e.Copies, func(name string) int { return slices.Index(allCopies, name) })

	description := e.Text
	eventCount := 1 + e.absorbed
	if eventCount > 1 {
		description = fmt.Sprintf("%s grouped; the first is: %s", text.Count(eventCount, "event"), e.Text)
	}

	return []any{
		e.Offset,
		e.LastOffset,
		e.Time,
		e.LastTime,
		e.Epoch,
		e.Controller,
		slices.Index(kinds, e.Kind),
		text.Escape(description),
		append([]int32{}, e.Nodes...),
		topics,
		e.Count,
		copies,
		e.History,
		partitionRanges(e),
		e.Level,
		eventCount,
	}
}

// partitionRanges returns the partition IDs of each topic of e, such as "0-11,14", for the
// search on the page. The result is empty, but not nil, if e has no list of partitions.
func partitionRanges(e *Event) []string {
	const anyPartition = "*"

	if e.absorbed > 0 {
		// Grouping has discarded the partition IDs.
		return slices.Repeat([]string{anyPartition}, len(e.Topics))
	}
	return append([]string{}, strings.Fields(e.ranges)...)
}

// collectNodes returns the sorted IDs of the controllers and brokers that events mention.
func collectNodes(events []*Event) (controllers, brokers []int32) {
	isController := map[int32]bool{}
	isBroker := map[int32]bool{}
	for i := range events {
		e := events[i]
		if e.Controller >= 0 {
			isController[e.Controller] = true
		}

		if slices.Contains(controllerKinds, e.Kind) {
			for _, id := range e.Nodes {
				isController[id] = true
			}
		}
		for _, id := range e.brokers() {
			isBroker[id] = true
		}
	}
	return sliceutil.SortedKeys(isController), sliceutil.SortedKeys(isBroker)
}
