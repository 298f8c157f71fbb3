package timeline

import (
	"cmp"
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
		p := part{log: c.Log, to: math.MaxInt64, history: i}
		if i > 0 {
			p.from = copies.Agree(a.Best(), c).Until
		}
		h := History{Copies: []string{}, Offset: p.from, Trusted: a.Conflict == nil}
		for _, other := range all {
			until := copies.Agree(c, other).Until
			if until >= other.End && until > p.from {
				h.Copies = append(h.Copies, other.Name)
			}
			if other == c { // what is read after its damage, it has
				until = math.MaxInt64
			}
			p.holders = append(p.holders, holder{other.Name, until})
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
		e := damage(d, c.End, c.LastTime, c.LastEpoch, -1)
		e.Copies = []string{c.Name}
		if b := c.Tail; b != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("%s is corrupt at offset %d, so its later records (up to offset %d) are treated as missing; "+
				"run 'kraftctl inspect timeline %s' to see them", c.Name, c.End, b.Until-1, text.ShellQuote(c.Name)))
		}
		whole := func(h holder) bool { return h.name == c.Name && h.until >= c.End }
		e.History = max(0, slices.IndexFunc(t.parts, func(p part) bool { return slices.ContainsFunc(p.holders, whole) }))
		if t.opts.Contains(e.Offset, e.Time) {
			t.others = append(t.others, e)
		}
	}
}

// reachBack reads the time before the log of the best copy begins from one that reaches back further.
func (t *Timeline) reachBack(a *copies.Assessment) error {
	var base, earliest int64
	before := part{holders: t.parts[0].holders}
	for i, c := range a.Ranked {
		first, err := c.Log.Start(metalog.Since(0))
		switch {
		case err != nil:
			return err
		case i == 0:
			base, earliest = first.Offset, first.Offset
		case first.Offset < earliest && len(c.Log.Segments) > 0 && copies.Agree(a.Best(), c).Until >= base:
			earliest, before.log, before.to = first.Offset, c.Log, base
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
		own := slices.DeleteFunc(slices.Clone(t.terms), func(term Term) bool { return term.History != i })
		for _, term := range own {
			h.Time, h.End = cmp.Or(h.Time, term.From), max(h.End, term.To)
		}
		if i == 0 || len(own) == 0 {
			continue
		}
		epochs := text.Each(own, func(term Term) string { return fmt.Sprintf("epoch %d led by %s", term.Epoch, leaderName(term.Leader)) })
		level, why := Warn, "the diverged records were never committed and will be truncated when a leader is available"
		if !h.Trusted {
			level, why = Bad, "both logs may contain committed records (run 'kraftctl inspect compare' for details)"
		}
		t.others = append(t.others, &Event{
			Offset: h.Offset, LastOffset: h.Offset, Time: h.Time, LastTime: h.End, Epoch: own[0].Epoch, Controller: own[0].Leader, Kind: HistoryDiverged, Level: level, Count: 1,
			Copies: h.Copies, History: i,
			Text: fmt.Sprintf("the log of %s diverged from the log of %s at offset %d (%s); %s",
				text.And(h.Copies), text.And(t.Histories[0].Copies), h.Offset, strings.Join(epochs, ", "), why),
		})
	}
}

func leaderName(id int32) string {
	if id < 0 {
		return "an unknown controller"
	}
	return fmt.Sprintf("controller %d", id)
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
				Text: fmt.Sprintf("SPLIT BRAIN: controller %d (epoch %d) and controller %d (epoch %d) were leaders at the same time",
					one.Leader, one.Epoch, other.Leader, other.Epoch),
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

// term adds the record that was looked at to the term it was written in.
func (o *observer) term(history int) {
	s := o.at
	if n := len(o.terms); n == 0 || o.terms[n-1].Epoch != s.Epoch {
		o.terms = append(o.terms, Term{Epoch: s.Epoch, Leader: o.image().Leader.ID, From: s.Timestamp, To: s.Timestamp, History: history, start: s.Offset})
	}
	last := &o.terms[len(o.terms)-1]
	last.To, last.end = max(last.To, s.Timestamp), max(last.end, s.Offset)
}
