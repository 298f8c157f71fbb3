package page

// This file writes the constants that assets/data.js reads.

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/encode"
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

	// These are the contents of the [topicTable]. AffectedTopics is the number of topics in the summary.
	Topics         []string `json:"topics"`
	AffectedTopics int      `json:"affectedTopics"`
	TopicSets      []string `json:"topicSets"`
}

// writeData writes the constants EVENTS, OUTAGES and DATA. They are safe inside a script element because
// [writeArray] and encoding/json escape '<', '>' and '&'.
func writeData(out *bufio.Writer, t *timeline.Timeline, rows []*tableRow, topics *topicTable) error {
	report := t.Outages()
	writeArray(out, "EVENTS", rows, func(dst []byte, row *tableRow) []byte {
		return row.appendJSON(dst, topics, t.Copies)
	})
	writeArray(out, "OUTAGES", report.Outages(outage.MaxListed), func(dst []byte, o *outage.Outage) []byte {
		return appendOutage(dst, o, topics)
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
		Topics:          append([]string{}, topics.names...),
		AffectedTopics:  len(report.Topics),
		TopicSets:       append([]string{}, topics.sets...),
	}

	// out retains the first write error, so this last write reports them all.
	fmt.Fprint(out, "const DATA = ")
	return json.NewEncoder(out).Encode(data)
}

// writeArray writes a constant with one element for each item. It escapes the HTML in what appendJSON returns.
func writeArray[T any](out *bufio.Writer, name string, items []T, appendJSON func([]byte, T) []byte) {
	fmt.Fprintf(out, "const %s = [\n", name)
	var line []byte // reused for each item
	var escaped bytes.Buffer
	for _, item := range items {
		line = append(appendJSON(line[:0], item), "\n,"...)
		json.HTMLEscape(&escaped, line)
		_, _ = escaped.WriteTo(out) // out retains the error
	}
	fmt.Fprint(out, "];\n")
}

// appendOutage appends a bar of the chart, which is also a row in the table of outages. It has the form of
// an event, for the filters, and the table's columns that precede the description.
func appendOutage(dst []byte, o *outage.Outage, topics *topicTable) []byte {
	cells := timeline.OutageCells(o)
	description := cells[len(cells)-1]
	dst = outageRow(o, description).appendJSON(append(dst, `{"event":`...), topics, nil)
	dst = encode.AppendString(append(dst, `,"cause":`...), string(o.Cause()))
	dst = append(dst, `,"cells":[`...)
	for _, cell := range cells[:len(cells)-1] {
		dst = append(encode.AppendString(dst, cell), ',')
	}
	return append(dst[:len(dst)-1], "]}"...)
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
