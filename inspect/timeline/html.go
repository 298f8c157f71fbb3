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

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// The page is written by hand rather than with a library of charts: those that Go has load their scripts over the network or
// bring megabytes along, and none has lanes; what is drawn here is bars and steps on one canvas.
//
//go:embed page.html
var pageHTML string

//go:embed page.js
var pageScript string

//go:embed page_lanes.js
var lanesScript string

// pageData is what the page's script reads. Events come after it, as arrays, which take a third of the room of objects.
type pageData struct {
	Kinds       []Kind    `json:"kinds"`
	Controllers []int32   `json:"controllers"`
	Brokers     []int32   `json:"brokers"`
	Copies      []string  `json:"copies"`
	Histories   []History `json:"histories"`
	Terms       []Term    `json:"terms"`
	Health      []Health  `json:"health"`
	Fenced      []*Fence  `json:"fenced"`
	Topics      []string  `json:"topics"` // the names of topics; events have their indexes
}

// WriteHTML writes a page that shows the timeline in a browser and needs nothing beside it: no network, no other files.
func WriteHTML(w io.Writer, t *Timeline) error {
	thin := thinned{count: map[Kind]int{}}
	t.onPage = true
	for e, err := range t.Events() {
		if err != nil {
			return err
		}
		thin.add(e)
	}
	shown := *t
	if thin.minutes > 0 {
		thin.fold()
		shown.Notes = append(slices.Clip(t.Notes), thin.note())
	}
	out := bufio.NewWriterSize(w, 64<<10)
	page := template.New("page").Funcs(template.FuncMap{
		"list":   func(copies []string) string { return strings.Join(copies, ", ") },
		"short":  func(copies []string) []string { return text.Each(copies, path.Base) },
		"number": func(index int) int { return index + 1 },
	})
	if err := template.Must(page.Parse(pageHTML)).Execute(out, shown); err != nil {
		return err
	}
	if err := t.writeScript(out, thin.events); err != nil {
		return err
	}
	return out.Flush()
}

// writeScript writes the data and the script of the page. JSON as Go writes it is safe within a script.
func (t *Timeline) writeScript(out *bufio.Writer, events []Event) error {
	d := pageData{
		Kinds: kinds, Copies: t.Copies, Histories: append([]History{}, t.Histories...), Terms: append([]Term{}, t.terms...),
		Health: append([]Health{}, t.health.samples...), Fenced: append([]*Fence{}, t.health.fences...), Topics: []string{},
	}
	d.nodes(events)
	enc := json.NewEncoder(out)
	out.WriteString("<script>\n\"use strict\";\nconst EVENTS = [\n") //nolint:errcheck // Flush reports it
	topics := map[string]int{}
	for i := range events {
		e := &events[i]
		about, parts, have := make([]int, len(e.Topics)), []string{}, make([]int, len(e.Copies))
		for j, name := range e.Topics {
			at, known := topics[name]
			if !known {
				at = len(d.Topics)
				topics[name], d.Topics = at, append(d.Topics, name)
			}
			about[j] = at
			switch {
			case e.more > 0:
				parts = append(parts, "*") // which of them is no longer known
			case e.Partitions != nil:
				parts = append(parts, e.Partitions[name])
			}
		}
		for j, name := range e.Copies {
			have[j] = slices.Index(t.Copies, name)
		}
		err := enc.Encode([]any{
			e.Offset, e.LastOffset, e.Time, e.LastTime, e.Epoch, e.Controller, slices.Index(kinds, e.Kind), e.pageText(), append([]int32{}, e.Nodes...), about, e.Count, have, e.History, parts,
			e.Level, 1 + e.more,
		})
		if err != nil {
			return err
		}
		out.WriteByte(',') //nolint:errcheck // Flush reports it
	}
	out.WriteString("];\nconst DATA = ") //nolint:errcheck // Flush reports it
	if err := enc.Encode(d); err != nil {
		return err
	}
	_, err := out.WriteString(lanesScript + pageScript + "</script>\n</body>\n</html>\n")
	return err
}

func (e *Event) pageText() string {
	if e.more == 0 {
		return e.Text
	}
	return fmt.Sprintf("%s grouped; the first is: %s", text.Count(1+e.more, "event"), e.Text)
}

func (d *pageData) nodes(events []Event) {
	brokers, controllers := map[int32]bool{}, map[int32]bool{}
	for i := range events {
		e := &events[i]
		if e.Controller >= 0 {
			controllers[e.Controller] = true
		}
		into := brokers
		switch e.Kind {
		case ControllerElected, ControllerRegistered, VoterAdded, VoterRemoved, VoterUpdated, TwoLeaders:
			into = controllers
		case SnapshotTaken:
			continue
		}
		for _, id := range e.Nodes {
			into[id] = true
		}
	}
	d.Brokers, d.Controllers = append([]int32{}, sorted(brokers)...), append([]int32{}, sorted(controllers)...)
}

// Fence is a time in which a broker was fenced.
type Fence struct {
	Broker int32 `json:"id"`
	// From and To are in ms since 1970. To is 0 while the broker is fenced.
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// fenced keeps whether a broker is fenced after the record that is being looked at.
func (o *observer) fenced(broker int32, is bool) {
	if !o.onPage || !o.first && !o.wanted {
		return
	}
	switch h, open := &o.health, o.health.open[broker]; {
	case is && open == nil:
		h.open[broker] = &Fence{Broker: broker, From: o.at.Timestamp}
		h.fences = append(h.fences, h.open[broker])
	case !is && open != nil:
		open.To = o.at.Timestamp
		delete(h.open, broker)
	}
}

// Health is how many partitions were not well at a time.
type Health struct {
	Time int64 `json:"time"` // in ms since 1970
	// UnderReplicated have a replica out of sync, Offline have no leader.
	UnderReplicated int `json:"underReplicated"`
	Offline         int `json:"offline"`
}

// maxHealth is how many samples are kept at most: browsers stay quick with them.
const maxHealth = 20_000

// health counts them from record to record.
type health struct {
	now     Health
	samples []Health
	step    int64 // the time in ms of which only the highest and the last numbers are kept
	// fences are kept beside them; open has those that last, by broker.
	fences []*Fence
	open   map[int32]*Fence
}

// count adds a partition, or takes it away with -1.
func (h *health) count(p *image.Partition, n int) {
	if p.UnderReplicated() {
		h.now.UnderReplicated += n
	}
	if p.Offline() {
		h.now.Offline += n
	}
}

// sample keeps the numbers after a record. Of records of the same time it keeps the last.
func (h *health) sample(at int64) {
	h.now.Time = at
	if n := len(h.samples); n > 0 {
		last := &h.samples[n-1]
		if last.Time == at {
			*last = h.now
			return
		}
		if last.UnderReplicated == h.now.UnderReplicated && last.Offline == h.now.Offline {
			return
		}
	}
	h.samples = append(h.samples, h.now)
	for h.step = max(h.step, 1); len(h.samples) > maxHealth; h.step *= 2 {
		h.samples = thinHealth(h.samples, h.step)
	}
}

// thinHealth keeps the highest and the last numbers of each step of time.
func thinHealth(samples []Health, step int64) []Health {
	kept := samples[:0]
	for i := 0; i < len(samples); {
		worst, last := samples[i], samples[i]
		for i++; i < len(samples) && samples[i].Time/step == worst.Time/step; i++ {
			last = samples[i]
			worst.UnderReplicated, worst.Offline = max(worst.UnderReplicated, last.UnderReplicated), max(worst.Offline, last.Offline)
		}
		if kept = append(kept, worst); last.Time != worst.Time {
			kept = append(kept, last)
		}
	}
	return kept
}
