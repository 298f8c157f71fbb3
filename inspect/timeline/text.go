package timeline

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var colours = map[Level]string{Good: "\x1b[32m", Warn: "\x1b[33m", Bad: "\x1b[31m"}

// legend explains the columns. It precedes the first event.
const legend = "# Columns: time, offsets, epoch (e) and active controller (c), event kind, description\n"

const plain = "\x1b[0m"

// WriteText writes a line for each event: time, offsets, epoch and active controller ("e5 c1"), kind and words. For a terminal, wrap breaks
// the line; elsewhere it is nil.
func WriteText(w io.Writer, t *Timeline, colour bool, wrap func(line string) string) error {
	out := bufio.NewWriterSize(w, 64<<10)
	for _, note := range t.Notes {
		fmt.Fprintf(out, "# %s\n", text.Escape(note))
	}
	var line []byte
	var at int64
	stamp := image.Time(at)
	for e, err := range t.events() {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		if line == nil {
			fmt.Fprint(out, legend)
		}
		if e.Time != at { // many events have the time of the one before
			at, stamp = e.Time, image.Time(e.Time)
		}
		line = padded(append(line[:0], stamp...), 0, 24)
		column := len(line)
		line = strconv.AppendInt(line, e.Offset, 10)
		if e.LastOffset > e.Offset {
			line = strconv.AppendInt(append(line, '-'), e.LastOffset, 10)
		}
		line = padded(line, column, 11)
		column = len(line)
		line = strconv.AppendInt(append(line, 'e'), int64(e.Epoch), 10)
		if e.Controller >= 0 {
			line = strconv.AppendInt(append(line, " c"...), int64(e.Controller), 10)
		}
		line = padded(line, column, 9)
		c := ""
		if colour {
			c = colours[e.Level]
		}
		line = append(line, c...)
		line = padded(append(line, e.Kind...), len(line), 22)
		line = append(text.AppendEscaped(line, e.line), text.Escape(e.Text+t.only(e))...)
		if c != "" {
			line = append(line, plain...)
		}
		if wrap != nil {
			line = append(line[:0], wrap(string(line))...)
		}
		if _, err := out.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	return out.Flush()
}

// padded fills the column of a line that begins at from.
func padded(line []byte, from, width int) []byte {
	for range max(from+width-len(line), 0) + 2 {
		line = append(line, ' ')
	}
	return line
}

// only names the copies that have an event, or those that have not if they are fewer; it is empty when all have it.
func (t *Timeline) only(e *Event) string {
	if len(e.Copies) == 0 {
		return ""
	}
	missing := slices.DeleteFunc(slices.Clone(t.Copies), func(c string) bool { return slices.Contains(e.Copies, c) })
	if len(missing) < len(e.Copies) {
		return " [not in " + strings.Join(missing, ", ") + "]"
	}
	return " [only in " + strings.Join(e.Copies, ", ") + "]"
}

// WriteJSONLines writes an object for each event on a line of its own.
func WriteJSONLines(w io.Writer, t *Timeline) error {
	out := bufio.NewWriterSize(w, 64<<10)
	enc := encode.JSON(out, "")
	for e, err := range t.Events() {
		if err == nil {
			err = enc.Encode(eventJSON{image.Timestamp(e.Time), image.Timestamp(e.LastTime), e})
		}
		if err != nil {
			return errors.Join(err, out.Flush())
		}
	}
	return out.Flush()
}

// eventJSON is an event with its times as text.
type eventJSON struct {
	Time     image.Timestamp `json:"time,omitzero"`
	LastTime image.Timestamp `json:"lastTime,omitzero"`
	*Event
}

const (
	maxEvents = 100_000 // how many events a page has at most: browsers stay quick with them
	maxTopics = 20      // how many topics are named by an event that stands for several
)

// thinned are the events of a page. When there are too many, those of a frequent kind that come within the same minutes become one.
type thinned struct {
	events []Event
	// total is how many there were, count how many of each kind.
	total   int
	count   map[Kind]int
	minutes int64 // of how many minutes events are one; 0 while each is there
}

func (t *thinned) add(e *Event) {
	t.total++
	t.count[e.Kind]++
	kept := *e
	kept.Nodes, kept.Topics, kept.parts, kept.line = slices.Clone(e.Nodes), slices.Clone(e.Topics), nil, nil
	t.events = append(t.events, kept)
	if len(t.events) > maxEvents {
		t.minutes = max(t.minutes, 1)
		for t.fold(); len(t.events) > maxEvents/2; t.fold() {
			t.minutes *= 2
		}
	}
}

func (t *thinned) note() string {
	return fmt.Sprintf("The timeline has %s. Frequent events are grouped into one row per %s, which lists at most %d topics. "+
		"To see individual events, select a shorter period with --from and --to.",
		text.Count(t.total, "event"), text.Count(t.minutes, "minute"), maxTopics)
}

// fold makes one event of those of the same frequent kind within the same minutes.
func (t *thinned) fold() {
	type group struct {
		at      int64
		kind    Kind
		level   Level
		history int
	}
	kept, found := t.events[:0], map[group]int{}
	for _, e := range t.events {
		g := group{at: e.Time / (t.minutes * 60_000), kind: e.Kind, level: e.Level, history: e.History}
		at, known := found[g]
		if known && t.count[e.Kind] > maxEvents/100 {
			kept[at].absorb(&e)
			continue
		}
		found[g] = len(kept)
		kept = append(kept, e)
	}
	clear(t.events[len(kept):])
	t.events = kept
}

// absorb makes an event stand for another one, too.
func (e *Event) absorb(other *Event) {
	e.Topics, e.Partitions = e.Topics[:min(len(e.Topics), maxTopics)], nil
	e.more += 1 + other.more
	e.LastOffset, e.LastTime, e.Count = max(e.LastOffset, other.LastOffset), max(e.LastTime, other.LastTime), e.Count+other.Count
	e.Nodes = union(e.Nodes, other.Nodes, len(e.Nodes)+len(other.Nodes))
	e.Topics = union(e.Topics, other.Topics, maxTopics)
}

// union adds what is missing in a list, up to a length.
func union[E cmp.Ordered](list, more []E, most int) []E {
	for _, v := range more {
		if len(list) >= most {
			break
		}
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}
