package timeline

import (
	"bufio"
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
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
	Kinds       []Kind       `json:"kinds"`
	Controllers []int32      `json:"controllers"`
	Brokers     []int32      `json:"brokers"`
	Copies      []string     `json:"copies"`
	Histories   []History    `json:"histories"`
	Owners      []string     `json:"owners"` // the nodes of each history
	Terms       []Term       `json:"terms"`
	Health      []Health     `json:"health"`
	Fenced      []*Fence     `json:"fenced"`
	Outages     []pageOutage `json:"outages"`
	Topics      []string     `json:"topics"` // events refer to topics by their index in this list
	Start       int          `json:"start"`  // the index of the event at which the table opens, or -1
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

// timelineText is what the page states about a [Timeline] outside its script.
type timelineText struct {
	ClusterID string
	Copies    []string
	Histories []History
	Notes     []string

	Impact         *impact
	OutageTitle    string // empty if there are no outages
	OutageHeadings []string
	OutageNotes    []string
}

// A Page is an interactive HTML page that needs neither the network nor other files.
type Page struct {
	text     pageText
	timeline *Timeline // nil if the page shows only an incident
	rows     []*pageRow
}

// NewPage reads the log and returns a page that shows incident, followed by the timeline t, either
// of which may be nil. If there are too many events, frequent ones are grouped.
func NewPage(t *Timeline, incident *Incident) (*Page, error) {
	page := &Page{text: pageText{Incident: incident}, timeline: t}
	if t == nil {
		return page, nil
	}

	grouper, err := t.readPageEvents()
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

	page.text.Timeline = t.newText()
	if grouper.bucketMinutes > 0 {
		page.text.Timeline.Notes = append(page.text.Timeline.Notes, grouper.note())
	}
	return page, nil
}

// newText returns the text of the page. Call it after the events have been read.
func (t *Timeline) newText() *timelineText {
	page := &timelineText{ClusterID: t.ClusterID, Copies: t.Copies, Histories: t.Histories, Notes: t.allNotes()}
	page.Impact = summarize(t)
	if outages, omitted := t.Outages(); len(outages) > 0 {
		page.OutageTitle = outageTitle(len(outages), omitted)
		page.OutageHeadings = outageHeadings
		page.OutageNotes = explainStarts(outages)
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
		if err := t.writeScript(out, p.rows, p.findStart()); err != nil {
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

// parseTemplate returns the template of everything that precedes the script.
func (p *Page) parseTemplate() *template.Template {
	t := cmp.Or(p.timeline, &Timeline{})
	funcs := template.FuncMap{
		"list":  func(copies []string) string { return strings.Join(copies, ", ") },
		"short": newPathShortener(t.Copies).Replace,
		"label": t.label,
	}
	return template.Must(template.New("page").Funcs(funcs).Parse(pageHTML))
}

// writeScript writes the data and code of the page, whose table opens at rows[start]. The data
// is safe inside a script element because encoding/json escapes '<', '>' and '&'.
func (t *Timeline) writeScript(out *bufio.Writer, rows []*pageRow, start int) error {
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

	outages, _ := t.Outages()
	outageRows := sliceutil.Map(outages, func(o *Outage) pageOutage {
		return pageOutage{Cells: sliceutil.Map(o.cells(), text.Escape), Event: o.row().cells(&topics, nil)}
	})

	controllers, brokers := collectNodes(rows)
	label := func(names ...string) string { return text.Escape(t.label(names)) }

	// The script expects empty lists to be [], not null.
	data := pageData{
		Kinds:       kinds,
		Controllers: append([]int32{}, controllers...),
		Brokers:     append([]int32{}, brokers...),
		Copies:      sliceutil.Map(t.Copies, func(name string) string { return label(name) }),
		Owners:      sliceutil.Map(t.Histories, func(h History) string { return label(h.Copies...) }),
		Histories:   append([]History{}, t.Histories...),
		Terms:       append([]Term{}, t.terms...),
		Health:      append([]Health{}, t.health.samples...),
		Fenced:      append([]*Fence{}, t.health.fences...),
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
func collectNodes(rows []*pageRow) (controllers, brokers []int32) {
	isController := map[int32]bool{}
	isBroker := map[int32]bool{}
	for _, row := range rows {
		if row.controller >= 0 {
			isController[row.controller] = true
		}

		for _, id := range row.nodes {
			switch {
			case slices.Contains(controllerKinds, row.kind):
				isController[id] = true
			case row.kind.concernsBrokers():
				isBroker[id] = true
			}
		}
	}
	return sliceutil.SortedKeys(isController), sliceutil.SortedKeys(isBroker)
}
