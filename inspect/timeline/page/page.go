// Package page writes a timeline, a report such as that of doctor, or both as an interactive HTML page.
// The page is one file that loads nothing else.
package page

import (
	"bufio"
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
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

const outputBufferSize = 64 << 10

// pageData is the DATA constant of the page's script.
type pageData struct {
	Kinds       []timeline.Kind    `json:"kinds"`
	Controllers []int32            `json:"controllers"`
	Brokers     []int32            `json:"brokers"`
	Copies      []string           `json:"copies"`
	Histories   []timeline.History `json:"histories"`
	Owners      []string           `json:"owners"` // the nodes of each history
	Terms       []timeline.Term    `json:"terms"`
	Health      []timeline.Health  `json:"health"`
	Fenced      []*timeline.Fence  `json:"fenced"`
	Outages     []pageOutage       `json:"outages"`
	Topics      []string           `json:"topics"` // events refer to topics by their index in this list
	Start       int                `json:"start"`  // the index of the event at which the table opens, or -1
}

// A pageOutage is a row in the table of outages.
type pageOutage struct {
	Cells []string `json:"cells"`
	Event []any    `json:"event"` // the outage in the form of an event, for the filters
}

// pageText is the data of the page's template. Either of Incident and Timeline may be nil.
type pageText struct {
	Incident *Incident
	Timeline *timelineText
}

// timelineText is what the page states about a [timeline.Timeline] outside its script.
type timelineText struct {
	ClusterID string
	Copies    []string
	Histories []timeline.History
	Notes     []string

	Summary        *timeline.Summary
	OutageTitle    string // empty if there are no outages
	OutageHeadings []string
}

// A Page is an interactive HTML page that needs neither the network nor other files.
type Page struct {
	text     pageText
	timeline *timeline.Timeline // nil if the page shows only an incident
	rows     []*tableRow
}

// New reads the log and returns a page that shows incident, followed by the timeline t, either
// of which may be nil. If there are too many events, frequent ones are grouped.
func New(t *timeline.Timeline, incident *Incident) (*Page, error) {
	page := &Page{text: pageText{Incident: incident}, timeline: t}
	if t == nil {
		return page, nil
	}

	grouper, err := readEvents(t)
	if err != nil {
		return nil, err
	}
	page.rows = grouper.rows
	shortener := newPathShortener(t.Copies)
	for _, row := range page.rows {
		if strings.Contains(row.text, "/") {
			row.text = shortener.Replace(row.text)
		}
	}

	page.text.Timeline = newText(t)
	if grouper.bucketMinutes > 0 {
		page.text.Timeline.Notes = append(page.text.Timeline.Notes, grouper.note())
	}
	return page, nil
}

// newText returns the text of the page. Call it after the events have been read.
func newText(t *timeline.Timeline) *timelineText {
	page := &timelineText{ClusterID: t.ClusterID, Copies: t.Copies, Histories: t.Histories, Notes: t.AllNotes()}
	page.Summary = t.Summary()
	if report := t.Outages(); report.OutageCount > 0 {
		page.OutageTitle = timeline.OutageTitle(len(report.Outages(outage.MaxListed)), report.OutageCount)
		page.OutageHeadings = timeline.OutageHeadings
	}
	return page
}

// WriteHTML writes the page. It does not read the log, which may already be closed.
func (p *Page) WriteHTML(w io.Writer) error {
	// The template escapes markup. Control characters, which can reorder text, are escaped here.
	out := bufio.NewWriterSize(w, outputBufferSize)
	if err := p.parseTemplate().Execute(out, text.Escaped(p.text)); err != nil {
		return err
	}
	if t := p.timeline; t != nil {
		if err := writeScript(out, t, p.rows, p.findStart()); err != nil {
			return err
		}
	}
	fmt.Fprint(out, "</body>\n</html>\n")
	return out.Flush()
}

// readEvents reads the log, and samples the health of the partitions meanwhile.
func readEvents(t *timeline.Timeline) (*eventGrouper, error) {
	grouper := newEventGrouper()
	for e, err := range t.ChartEvents() {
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

// parseTemplate returns the template of everything that precedes the script.
func (p *Page) parseTemplate() *template.Template {
	t := cmp.Or(p.timeline, &timeline.Timeline{})
	funcs := template.FuncMap{
		"list":  func(copies []string) string { return strings.Join(copies, ", ") },
		"short": newPathShortener(t.Copies).Replace,
		"label": func(copies []string) string { return label(t, copies) },
	}
	return template.Must(template.New("page").Funcs(funcs).Parse(pageHTML))
}

// writeScript writes the data and code of the page, whose table opens at rows[start]. The data
// is safe inside a script element because encoding/json escapes '<', '>' and '&'.
func writeScript(out *bufio.Writer, t *timeline.Timeline, rows []*tableRow, start int) error {
	topics := topicList{names: []string{}, indexes: map[string]int{}}

	// out retains the first write error, so the last write reports those of the Fprint calls.
	encoder := json.NewEncoder(out)
	fmt.Fprint(out, "<script>\n\"use strict\";\nconst EVENTS = [\n")
	for _, row := range rows {
		if err := encoder.Encode(row.cells(&topics, t.Copies)); err != nil {
			return err
		}
		fmt.Fprint(out, ",")
	}

	outageRows := sliceutil.Map(t.Outages().Outages(outage.MaxListed), func(o *outage.Outage) pageOutage {
		cells := timeline.OutageCells(o)
		row := outageRow(o, cells[len(cells)-1])
		return pageOutage{Cells: sliceutil.Map(cells, text.Escape), Event: row.cells(&topics, nil)}
	})

	controllers, brokers := collectNodes(rows)
	escapedLabel := func(names ...string) string { return text.Escape(label(t, names)) }
	chart := t.Chart()

	// The script expects empty lists to be [], not null.
	data := pageData{
		Kinds:       timeline.Kinds(),
		Controllers: append([]int32{}, controllers...),
		Brokers:     append([]int32{}, brokers...),
		Copies:      sliceutil.Map(t.Copies, func(name string) string { return escapedLabel(name) }),
		Owners:      sliceutil.Map(t.Histories, func(h timeline.History) string { return escapedLabel(h.Copies...) }),
		Histories:   append([]timeline.History{}, t.Histories...),
		Terms:       append([]timeline.Term{}, chart.Terms...),
		Health:      append([]timeline.Health{}, chart.Health...),
		Fenced:      append([]*timeline.Fence{}, chart.Fences...),
		Outages:     append([]pageOutage{}, outageRows...),
		Topics:      topics.names,
		Start:       start,
	}

	fmt.Fprint(out, "];\nconst DATA = ")
	if err := encoder.Encode(data); err != nil {
		return err
	}
	_, err := out.WriteString(lanesScript + pageScript + "</script>\n")
	return err
}

// collectNodes returns the sorted IDs of the controllers and brokers that rows mention.
func collectNodes(rows []*tableRow) (controllers, brokers []int32) {
	isController := map[int32]bool{}
	isBroker := map[int32]bool{}
	for _, row := range rows {
		if row.controller >= 0 {
			isController[row.controller] = true
		}

		for _, id := range row.nodes {
			switch {
			case row.kind.ConcernsControllers():
				isController[id] = true
			case row.kind.ConcernsBrokers():
				isBroker[id] = true
			}
		}
	}
	return sliceutil.SortedKeys(isController), sliceutil.SortedKeys(isBroker)
}
