package timeline

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxWaiting is how many events wait for older ones at most. Then the oldest ends, even if it could go on.
const maxWaiting = 20_000

// fewParts is how many partitions most events are about at most.
const fewParts = 16

// about is what must be the same for two records to be of one event.
type about struct {
	kind Kind
	// words have a %s for the partitions and one for the detail. key is what else must be the same.
	words, key string
}

// affected is a partition that an event is about. The detail may differ from partition to partition, such as the new leader.
type affected struct {
	topic     string
	partition int32
	detail    string
}

// subject is what events have in common that are about the same.
type subject struct {
	words []string // those before, between and after the partitions and the detail
	event *Event   // the last one; it may still go on
}

// goesOn reports whether a record of a time and an epoch may still become part of an event.
func (e *Event) goesOn(at int64, epoch int32) bool {
	return e.open && e.window > 0 && at-e.LastTime <= e.window && epoch == e.Epoch
}

// queue holds events until they and all older ones are complete.
type queue struct {
	waiting  []*Event
	subjects map[about]*subject // those of events that may go on, and of some others
	spares   []*Event           // events about a few partitions that were handed on: there are millions, and their memory is used again
	out      func(*Event) bool  // takes complete events, and is false when it wants no more; then done is set
	done     bool
	line     []byte // that of the last event
}

// subject returns what events have in common that are about the same as a.
func (q *queue) subject(a about) *subject {
	s := q.subjects[a]
	if s == nil {
		if len(q.subjects) > 2*maxWaiting {
			maps.DeleteFunc(q.subjects, func(_ about, s *subject) bool { return s.event == nil })
		}
		s = &subject{words: strings.Split(a.words, "%s")}
		q.subjects[a] = s
	}
	return s
}

// spare is memory for an event about partitions.
func (q *queue) spare() *Event {
	n := len(q.spares)
	if n == 0 {
		return new(Event)
	}
	e := q.spares[n-1]
	q.spares = q.spares[:n-1]
	return e
}

// release hands on what is complete when a record of a time and an epoch comes.
func (q *queue) release(at int64, epoch int32) {
	for len(q.waiting) > 0 && !(q.waiting[0].goesOn(at, epoch) && len(q.waiting) < maxWaiting) {
		q.first()
	}
}

// first hands on the oldest event.
func (q *queue) first() {
	e := q.waiting[0]
	q.waiting[0], q.waiting = nil, q.waiting[1:]
	e.open = false
	if e.subject != nil && e.subject.event == e {
		e.subject.event = nil
	}
	q.finish(e)
	q.done = q.done || !q.out(e)
	if e.subject != nil && cap(e.parts) <= fewParts {
		q.spares = append(q.spares, e)
	}
}

func (q *queue) end() {
	for len(q.waiting) > 0 && !q.done {
		q.first()
	}
}

// join adds a partition to an event that goes on.
func (e *Event) join(s *metalog.Step, p affected, nodes []int32) {
	e.parts = append(e.parts, p)
	e.LastOffset, e.LastTime = max(e.LastOffset, s.Offset), max(e.LastTime, s.Timestamp)
	for _, id := range nodes {
		if id >= 0 && !slices.Contains(e.Nodes, id) {
			e.Nodes = append(e.Nodes, id)
		}
	}
}

// finish makes the words of an event that is complete.
func (q *queue) finish(e *Event) {
	if e.Kind == TopicCreated {
		e.Text = "topic " + e.Topics[0] + " was created with " + text.Count(e.Count, "partition")
		if n := len(e.Topics); n > 1 {
			e.Text = fmt.Sprintf("%d more topics (%s, ...) were created with %s in total",
				n, strings.Join(e.Topics[:min(n, 3)], ", "), text.Count(e.Count, "partition"))
		}
	}
	if len(e.parts) == 0 {
		return
	}
	e.Count = len(e.parts)
	e.Topics = append(e.Topics, e.parts[0].topic)
	seen, detail := map[string]bool{}, e.parts[0].detail
	for _, p := range e.parts {
		if p.topic != e.Topics[0] && !seen[p.topic] { // most events have one topic, and need no map
			seen[p.topic], e.Topics = true, append(e.Topics, p.topic)
		}
	}
	if slices.ContainsFunc(e.parts, func(p affected) bool { return p.detail != detail }) {
		detail = differing(e.parts)
	}
	words := e.subject.words
	line := e.appendParts(append(q.line[:0], words[0]...))
	q.line = append(append(append(line, words[1]...), detail...), words[2]...)
	e.line = q.line
}

// appendParts names the partitions of an event: "13 partitions in 4 topics (a-0, a-1, a-2, ...)".
func (e *Event) appendParts(line []byte) []byte {
	if e.Count == 1 {
		return e.parts[0].append(append(line, "partition "...))
	}
	line = append(strconv.AppendInt(line, int64(e.Count), 10), " partitions"...)
	if n := len(e.Topics); n > 1 {
		line = append(strconv.AppendInt(append(line, " in "...), int64(n), 10), " topics"...)
	}
	for i := range e.parts[:min(e.Count, 3)] {
		line = e.parts[i].append(append(line, [...]string{" (", ", ", ", "}[i]...))
	}
	if e.Count > 3 {
		line = append(line, ", ..."...)
	}
	return append(line, ')')
}

func (p *affected) append(line []byte) []byte {
	return strconv.AppendInt(append(append(line, p.topic...), '-'), int64(p.partition), 10)
}

// fill makes the Text and the Partitions of an event about partitions, which [WriteText] does not need.
func (e *Event) fill() {
	if len(e.line) > 0 {
		e.Text = string(e.line)
	}
	if len(e.parts) > 1 {
		ids := map[string][]int32{}
		for _, p := range e.parts {
			ids[p.topic] = append(ids[p.topic], p.partition)
		}
		e.Partitions = make(map[string]string, len(ids))
		for topic, list := range ids {
			e.Partitions[topic] = ranges(list)
		}
	}
}

// differing returns what differs from partition to partition, with numbers.
func differing(parts []affected) string {
	count := map[string]int{}
	var order, words []string
	for _, p := range parts {
		if count[p.detail]++; count[p.detail] == 1 {
			order = append(order, p.detail)
		}
	}
	for _, d := range order[:min(len(order), 3)] {
		words = append(words, fmt.Sprintf("%s (%s)", d, text.Count(count[d], "partition")))
	}
	if len(order) > 3 {
		words = append(words, "...")
	}
	return strings.Join(words, ", ")
}

func ranges(ids []int32) string {
	slices.Sort(ids)
	var b []byte
	for i := 0; i < len(ids); {
		last := i
		for last+1 < len(ids) && ids[last+1] <= ids[last]+1 {
			last++
		}
		if len(b) > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(ids[i]), 10)
		if ids[last] > ids[i] {
			b = strconv.AppendInt(append(b, '-'), int64(ids[last]), 10)
		}
		i = last + 1
	}
	return string(b)
}
