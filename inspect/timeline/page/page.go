// Package page writes a timeline, a report such as that of doctor, or both as an HTML document for a
// post-mortem. The page is one file that loads nothing else.
//
// The templates in assets/ write what can be read without scripts: the report, the summary and the
// incidents. The scripts add the chart and the events, which depend on the period and the filters in the
// page's address. They use no library, because the chart libraries for Go load their scripts over the
// network or add megabytes, and none of them supports lanes.
package page

import (
	"bufio"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/text"
)

//go:embed assets
var assets embed.FS

// timelineScripts share one scope, and run in this order after the data.
var timelineScripts = []string{
	"data.js", "view.js", "search.js", "scale.js", "lanes.js", "chart.js", "lists.js", "main.js",
}

const outputBufferSize = 64 << 10

// pageText is the data of the page's template. Either of Incident and Timeline may be nil.
type pageText struct {
	Incident *Incident
	Timeline *timelineText
}

// timelineText is what the page states about a [timeline.Timeline] outside its scripts.
type timelineText struct {
	ClusterID string
	Copies    []string
	Notes     []string
	Summary   *summaryText

	ChartNotes     []string
	OutageTitle    string // empty if there are no outages
	OutageHeadings []string
}

// A Page is an HTML page that needs neither the network nor other files.
type Page struct {
	text     pageText
	timeline *timeline.Timeline // nil if the page shows only an incident
	rows     []*tableRow
	topics   *topicTable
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

	page.topics = newTopicTable(t.Outages().Topics)
	page.text.Timeline = newText(t, page.rows, page.topics)
	if grouper.bucketMinutes > 0 {
		page.text.Timeline.Notes = append(page.text.Timeline.Notes, grouper.note())
	}
	return page, nil
}

// newText returns the text of the page. Call it after the events have been read.
func newText(t *timeline.Timeline, rows []*tableRow, topics *topicTable) *timelineText {
	page := &timelineText{
		ClusterID: t.ClusterID,
		Copies:    t.Copies,
		Notes:     t.AllNotes(),
		Summary:   newSummary(t, rows, topics),
	}

	report := t.Outages()
	listed := len(report.Outages(outage.MaxListed))
	if report.OutageCount > 0 {
		page.OutageTitle = timeline.OutageTitle(listed, report.OutageCount)
		page.OutageHeadings = timeline.OutageHeadings
	}
	if omitted := report.OutageCount - listed; omitted > 0 {
		note := fmt.Sprintf("The chart lacks %s, which the summary includes. "+
			"To see every outage, select a shorter period with --from and --to.", text.Count(omitted, "shorter outage"))
		page.ChartNotes = append(page.ChartNotes, note)
	}
	if len(t.Histories) > 1 {
		note := fmt.Sprintf("The outages, and the bars of brokers and topics, are from the log of %s.",
			label(t, t.Histories[0].Copies))
		page.ChartNotes = append(page.ChartNotes, note)
	}
	return page
}

// WriteHTML writes the page. It does not read the log, which may already be closed.
func (p *Page) WriteHTML(w io.Writer) error {
	// The template escapes markup. Control characters, which can reorder text, are escaped here.
	out := bufio.NewWriterSize(w, outputBufferSize)
	if err := p.parseTemplates().Execute(out, text.Escaped(p.text)); err != nil {
		return err
	}

	// out retains the first write error, so Flush reports those of the Fprint calls.
	fmt.Fprint(out, "<script>\n\"use strict\";\n")
	var scripts []string
	if p.text.Incident != nil {
		scripts = append(scripts, "copy.js")
	}
	if p.timeline != nil {
		if err := writeData(out, p.timeline, p.rows, p.topics); err != nil {
			return err
		}
		scripts = append(scripts, timelineScripts...)
	}
	for _, name := range scripts {
		code, err := assets.ReadFile("assets/" + name)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s", code)
	}
	fmt.Fprint(out, "</script>\n</body>\n</html>\n")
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

// parseTemplates returns the template of everything that precedes the scripts.
func (p *Page) parseTemplates() *template.Template {
	t := cmp.Or(p.timeline, &timeline.Timeline{})
	funcs := template.FuncMap{
		"list":  func(copies []string) string { return strings.Join(copies, ", ") },
		"short": newPathShortener(t.Copies).Replace,
		"label": func(copies []string) string { return label(t, copies) },
	}
	return template.Must(template.New("page.html").Funcs(funcs).ParseFS(assets, "assets/*.html", "assets/page.css"))
}
