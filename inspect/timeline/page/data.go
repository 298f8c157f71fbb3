package page

// This file writes the constants that assets/data.js reads.

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// pageData is the constant DATA.
type pageData struct {
	Kinds           []timeline.Kind   `json:"kinds"`
	ControllerKinds []timeline.Kind   `json:"controllerKinds"`
	Controllers     []int32           `json:"controllers"`
	Brokers         []int32           `json:"brokers"`
	Copies          []string          `json:"copies"`
	Owners          []string          `json:"owners"` // the nodes of each history
	Terms           []timeline.Term   `json:"terms"`
	Health          []timeline.Health `json:"health"`
	Fenced          []*timeline.Fence `json:"fenced"`
	Outages         []pageOutage      `json:"outages"`

	// These are the contents of the [topicTable]. AffectedTopics is the number of topics in the summary.
	Topics         []string `json:"topics"`
	AffectedTopics int      `json:"affectedTopics"`
	TopicSets      []string `json:"topicSets"`
}

// A pageOutage is a bar of the chart, and a row in the table of outages.
type pageOutage struct {
	Cells []string        `json:"cells"`
	Event json.RawMessage `json:"event"` // the outage in the form of an event, for the filters
	Cause outage.Cause    `json:"cause,omitempty"`
}

// writeData writes the constants EVENTS and DATA. They are safe inside a script element because
// encoding/json escapes '<', '>' and '&'.
func writeData(out *bufio.Writer, t *timeline.Timeline, rows []*tableRow, topics *topicTable) error {
	// out retains the first write error, so the last write reports those of the Fprint calls.
	fmt.Fprint(out, "const EVENTS = [\n")
	if err := writeRows(out, rows, topics, t.Copies); err != nil {
		return err
	}

	report := t.Outages()
	outageRows := sliceutil.Map(report.Outages(outage.MaxListed), func(o *outage.Outage) pageOutage {
		cells := timeline.OutageCells(o)
		event := outageRow(o, cells[len(cells)-1]).appendJSON(nil, topics, nil)
		return pageOutage{Cells: sliceutil.Map(cells, text.Escape), Event: event, Cause: o.Cause()}
	})

	chart := t.Chart()
	controllers, brokers := collectNodes(rows, chart.Brokers)
	escapedLabel := func(names ...string) string { return text.Escape(label(t, names)) }
	owners := sliceutil.Map(t.Histories, func(h timeline.History) string { return escapedLabel(h.Copies...) })

	// The script expects empty lists to be [], not null.
	data := pageData{
		Kinds:           timeline.Kinds(),
		ControllerKinds: sliceutil.Filter(timeline.Kinds(), timeline.Kind.ConcernsControllers),
		Controllers:     append([]int32{}, controllers...),
		Brokers:         append([]int32{}, brokers...),
		Copies:          sliceutil.Map(t.Copies, func(name string) string { return escapedLabel(name) }),
		Owners:          append([]string{}, owners...),
		Terms:           append([]timeline.Term{}, chart.Terms...),
		Health:          append([]timeline.Health{}, chart.Health...),
		Fenced:          append([]*timeline.Fence{}, chart.Fences...),
		Outages:         append([]pageOutage{}, outageRows...),
		Topics:          append([]string{}, topics.names...),
		AffectedTopics:  len(report.Topics),
		TopicSets:       append([]string{}, topics.sets...),
	}

	fmt.Fprint(out, "];\nconst DATA = ")
	return json.NewEncoder(out).Encode(data)
}

// writeRows writes the elements of EVENTS.
func writeRows(out io.Writer, rows []*tableRow, topics *topicTable, allCopies []string) error {
	var line []byte // reused for each row
	var escaped bytes.Buffer
	for _, row := range rows {
		line = append(row.appendJSON(line[:0], topics, allCopies), "\n,"...)
		json.HTMLEscape(&escaped, line)
		if _, err := escaped.WriteTo(out); err != nil {
			return err
		}
	}
	return nil
}

// collectNodes returns the sorted IDs of the registered brokers, and of the nodes that rows mention.
func collectNodes(rows []*tableRow, registered []int32) (controllers, brokers []int32) {
	isController := map[int32]bool{}
	isBroker := map[int32]bool{}
	for _, id := range registered {
		isBroker[id] = true
	}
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
