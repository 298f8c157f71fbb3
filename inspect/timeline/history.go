package timeline

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// History is one version of the log, where the copies diverge. The first is that of the copy that goes furthest; the others begin where
// they leave it.
type History struct {
	Copies []string `json:"copies"` // the names of the copies that end in it
	// Offset is its first offset. Time is that of its first record in ms since 1970, End that of its last, and Left that of the last record
	// that it shares with the first history; 0 when it is not known.
	Offset  int64 `json:"offset"`
	Left    int64 `json:"left"`
	Time    int64 `json:"time"`
	End     int64 `json:"end"`
	Trusted bool  `json:"trusted"` // unset for all histories when more than one may have been committed
}

// Term is the time in which a controller led.
type Term struct {
	Epoch  int32 `json:"epoch"`
	Leader int32 `json:"leader"` // the node, -1 when the log does not name it
	// From and To are the times of its first and its last record in ms since 1970: an active controller writes twice a second.
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	History int   `json:"history"` // the index of the history it wrote

	start, end int64 // the offsets of its first and its last record
}

// part is a piece of a copy's log that makes events.
type part struct {
	log *metalog.Log
	// from and to bound the offsets, to is exclusive.
	from, to int64
	history  int          // the index of the history it belongs to
	holders  []holder     // the copies that have a part of that history
	span     metalog.Span // what has to be read for the events that are wanted
}

// holder is a copy with the offset up to which it has a history.
type holder struct {
	name  string
	until int64
	ends  bool // set when all that the copy has is of that history
}

// compare finds the histories, and which copy each is read from.
func (t *Timeline) compare(logs []*metalog.Log) error {
	for _, l := range logs {
		t.Copies = append(t.Copies, copyName(l))
	}
	if len(logs) == 1 {
		t.parts = []part{{log: logs[0], to: math.MaxInt64}}
		return nil
	}
	all, err := copies.Read(logs)
	if err != nil {
		return err
	}
	a, err := copies.Assess(all, nil)
	if err != nil {
		return err
	}
	t.ClusterID = a.ClusterID
	for i, c := range a.Histories() {
		p := part{log: c.Log, to: math.MaxInt64, history: i, holders: holders(c, all)}
		h := History{Copies: []string{}, Trusted: a.Conflict == nil}
		if i > 0 {
			p.from = copies.Agree(a.Best(), c).Until
			h.Offset = p.from
		}
		for _, one := range p.holders {
			if one.ends && one.until > p.from {
				h.Copies = append(h.Copies, one.name)
			}
		}
		t.Histories = append(t.Histories, h)
		t.parts = append(t.parts, p)
	}
	t.spoiled(all)
	return t.reachBack(a)
}

// spoiled shows the damage of copies that no history is read from. What they have after it counts as missing.
func (t *Timeline) spoiled(all []*copies.Copy) {
	for _, c := range all {
		d := c.Damage
		if d == nil || slices.ContainsFunc(t.parts, func(p part) bool { return p.log == c.Log }) {
			continue
		}
		t.Damaged = true
		e := &Event{
			Offset: c.End, LastOffset: c.End, Time: c.LastTime, LastTime: c.LastTime, Epoch: c.LastEpoch, Controller: -1,
			Kind: Damage, Level: Bad, Count: 1, Copies: []string{c.Name}, Text: fmt.Sprintf("records that cannot be read: %v", d),
		}
		if d.FirstOffset >= 0 {
			e.Offset, e.LastOffset = d.FirstOffset, max(d.FirstOffset, d.LastOffset)
		}
		if b := c.Tail; b != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("%s is damaged at offset %d: what it has after that, up to offset %d, counts as missing "+
				"('kraftctl inspect timeline %s' shows it)", c.Name, c.End, b.Until-1, text.ShellQuote(c.Name)))
		}
		for _, p := range t.parts {
			if slices.ContainsFunc(p.holders, func(h holder) bool { return h.name == c.Name && h.ends }) {
				e.History = p.history
				break
			}
		}
		if t.opts.Contains(e.Offset, e.Time) {
			t.others = append(t.others, e)
		}
	}
}

// holders returns the copies that have a part of the history that a copy stands for.
func holders(of *copies.Copy, all []*copies.Copy) []holder {
	var list []holder
	for _, c := range all {
		until := copies.Agree(of, c).Until
		h := holder{name: c.Name, until: until, ends: until >= c.End}
		if c == of { // what is read after its damage, it has
			h.until = math.MaxInt64
		}
		list = append(list, h)
	}
	return list
}

// reachBack reads the time before the log of the best copy begins from one that reaches back further.
func (t *Timeline) reachBack(a *copies.Assessment) error {
	first, err := t.parts[0].log.Start(metalog.Since(0))
	if err != nil {
		return err
	}
	base, earliest := first.Offset, first.Offset
	before := part{to: base, holders: t.parts[0].holders}
	for _, c := range a.Ranked[1:] {
		first, err := c.Log.Start(metalog.Since(0))
		if err != nil {
			return err
		}
		if first.Offset < earliest && len(c.Log.Segments) > 0 && copies.Agree(a.Best(), c).Until >= base {
			earliest, before.log = first.Offset, c.Log
		}
	}
	if before.log != nil {
		t.parts[0].from = base
		t.parts = append([]part{before}, t.parts...)
	}
	return nil
}

// mark says of an event which history it belongs to, and which copies have it, unless all do.
func (p *part) mark(e *Event) {
	e.History = p.history
	var have []string
	for _, h := range p.holders {
		if h.until > e.LastOffset {
			have = append(have, h.name)
		}
	}
	if len(have) < len(p.holders) {
		e.Copies = have
	}
}

// head is the next event of a history.
type head struct {
	next   func() (*Event, error, bool)
	event  *Event
	err    error
	more   bool
	latest int64 // the time of the latest event so far: where a clock was set back, offsets decide
}

func (h *head) step() {
	if h.event, h.err, h.more = h.next(); h.event != nil {
		h.latest = max(h.latest, h.event.Time)
	}
}

// merged yields the events of all histories in order of time, and those of each history in order of offsets.
func (t *Timeline) merged(yield func(*Event, error) bool) {
	heads := make([]head, len(t.Histories))
	for i := range heads {
		next, stop := iter.Pull2(t.read(i))
		defer stop()
		heads[i] = head{next: next, latest: math.MinInt64}
		heads[i].step()
	}
	for {
		var first *head
		for i := range heads {
			if h := &heads[i]; h.more && (first == nil || h.latest < first.latest) {
				first = h
			}
		}
		if first == nil || !yield(first.event, first.err) || first.err != nil {
			return
		}
		first.step()
	}
}

// before reports whether an event that is not made of a record comes before one that is: where a history begins or a copy is damaged, that
// is said first.
func (e *Event) before(other *Event) bool {
	return e.Offset < other.Offset || e.Offset == other.Offset && (e.Kind == HistoryDiverged || e.Kind == Damage)
}

// diverged adds an event where a history leaves the first one, and fills in its times.
func (t *Timeline) diverged() {
	for i := range t.Histories {
		h := &t.Histories[i]
		var epochs []string
		for _, term := range t.terms {
			if term.History != i {
				continue
			}
			if h.Time == 0 {
				h.Time = term.From
			}
			h.End = max(h.End, term.To)
			epochs = append(epochs, fmt.Sprintf("%d (led by %s)", term.Epoch, whom(term.Leader)))
		}
		if i == 0 || len(epochs) == 0 {
			continue
		}
		level, why := Warn, "what follows was never committed, and is removed when these nodes follow a leader"
		if !h.Trusted {
			level, why = Bad, "more than one history may have been committed ('kraftctl inspect compare' says why)"
		}
		begins := t.terms[slices.IndexFunc(t.terms, func(term Term) bool { return term.History == i })]
		t.others = append(t.others, &Event{
			Offset: h.Offset, LastOffset: h.Offset, Time: h.Time, LastTime: h.End, Epoch: begins.Epoch, Controller: begins.Leader, Kind: HistoryDiverged, Level: level, Count: 1,
			Copies: h.Copies, History: i, Text: fmt.Sprintf("from here on %s have another history than %s, with epoch %s: %s", text.And(h.Copies), text.And(t.Histories[0].Copies), strings.Join(epochs, ", "), why),
		})
	}
}

func whom(id int32) string {
	if id < 0 {
		return "nobody known"
	}
	return fmt.Sprint(id)
}

// twoLeaders adds an event for each time in which two controllers wrote different histories.
func (t *Timeline) twoLeaders() {
	for _, one := range t.terms {
		for _, other := range t.terms {
			from, to := max(one.From, other.From), min(one.To, other.To)
			if one.History >= other.History || one.Leader == other.Leader || one.Epoch == other.Epoch || from > to || t.Histories[other.History].Offset > one.end {
				continue
			}
			t.others = append(t.others, &Event{
				Offset: other.start, LastOffset: other.end, Time: from, LastTime: to, Epoch: max(one.Epoch, other.Epoch), Controller: one.Leader, Kind: TwoLeaders, Level: Bad,
				Nodes: []int32{one.Leader, other.Leader}, Count: 2, History: other.History,
				Text: fmt.Sprintf("TWO LEADERS AT ONCE: controller %d in epoch %d, and controller %d in epoch %d", one.Leader, one.Epoch, other.Leader, other.Epoch),
			})
		}
	}
}

// leave notes the time of a record of the first history after which another one leaves it.
func (t *Timeline) leave(s *metalog.Step) {
	for i := 1; i < len(t.Histories); i++ {
		if h := &t.Histories[i]; s.Offset < h.Offset {
			h.Left = s.Timestamp
		}
	}
}

type terms struct {
	list    []Term
	history int
}

// note adds a record to the term it was written in.
func (t *terms) note(s *metalog.Step, leader int32) {
	if n := len(t.list); n > 0 && t.list[n-1].Epoch == s.Epoch {
		last := &t.list[n-1]
		last.To, last.end = max(last.To, s.Timestamp), max(last.end, s.Offset)
		return
	}
	t.list = append(t.list, Term{Epoch: s.Epoch, Leader: leader, From: s.Timestamp, To: s.Timestamp, History: t.history, start: s.Offset, end: s.Offset})
}
