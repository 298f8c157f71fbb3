package timeline

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file builds the descriptions of folded events, which combine the same change to
// several partitions. A description is built once all records of the event are known.

// maxExamples is the number of topics, partitions or details that a description names.
const maxExamples = 3

// describe builds the description of an event that consists of several records, unless it has
// one. That of a folded event overwrites buffer, and is stored in e.line. describe returns the
// buffer for reuse.
func (e *Event) describe(buffer []byte) []byte {
	switch {
	case e.Kind == TopicCreated && e.Text == "":
		e.Text = e.describeCreatedTopics()
	case e.partitionChangeCount() > 0:
		e.summarizePartitions()
		buffer = e.appendDescription(buffer[:0])
		e.line = buffer
	}
	return buffer
}

// Summarize completes the fields of an event from [Timeline.ChartEvents], except for its description.
func (e *Event) Summarize() {
	if e.partitionChangeCount() > 0 {
		e.summarizePartitions()
	}
}

// Description returns the description of an event from [Timeline.ChartEvents]. It uses buffer as
// temporary storage.
func (e *Event) Description(buffer *[]byte) string {
	*buffer = e.describe(*buffer)
	return e.Text + string(e.line)
}

// describeCreatedTopics describes a TopicCreated event. An event with several topics follows
// the separate events of the first topics in a series, so its description says "more".
func (e *Event) describeCreatedTopics() string {
	topics := e.Topics
	partitions := text.Count(e.Count, "partition")
	if len(topics) == 1 {
		description := "topic " + topics[0] + " was created with " + partitions
		if e.newTopicID != "" {
			description = "topic " + topics[0] + " was created again with " + partitions + " and the new ID " +
				e.newTopicID
		}
		if len(e.settings) > 0 {
			description += " (" + strings.Join(e.settings, ", ") + ")"
		}
		return description
	}
	examples := strings.Join(topics[:min(len(topics), maxExamples)], ", ")
	return fmt.Sprintf("%d more topics (%s, ...) were created with %s in total", len(topics), examples, partitions)
}

// summarizePartitions sets Count and Topics of a folded event.
func (e *Event) summarizePartitions() {
	// Only repeats need a list, which takes 40 MB for a million changes.
	if e.packed != nil && !hasRepeats(e.partitionChanges) {
		e.Count = e.partitionChangeCount()
	} else {
		e.unpack()
		e.Count = moveRepeatsToEnd(e.partitions)
	}
	e.listTopics(math.MaxInt)
}

// listTopics sets Topics to the first topics of a folded event, up to limit.
func (e *Event) listTopics(limit int) {
	e.Topics = e.Topics[:0]

	// Most events have few topics, for which a search is faster than a map.
	if min(e.partitionChangeCount(), limit) <= maxRecycledPartitions {
		for change := range e.partitionChanges {
			if len(e.Topics) == limit {
				return
			}
			if !slices.Contains(e.Topics, change.topic) {
				e.Topics = append(e.Topics, change.topic)
			}
		}
		return
	}

	seen := map[string]bool{}
	for change := range e.partitionChanges {
		if len(e.Topics) == limit {
			return
		}
		if !seen[change.topic] {
			seen[change.topic] = true
			e.Topics = append(e.Topics, change.topic)
		}
	}
}

// A partitionSet needs only one bit for each partition, because an event can have a million.
type partitionSet map[partitionBlock]uint64

// A partitionBlock stands for 64 consecutive partitions of a topic.
type partitionBlock struct {
	topic string
	index uint32
}

// add inserts the partition of a change, and reports whether the set lacked it.
func (s partitionSet) add(change partitionChange) bool {
	const blockSize = 64
	id := uint32(change.partition)
	block := partitionBlock{topic: change.topic, index: id / blockSize}
	bit := uint64(1) << (id % blockSize)

	bits := s[block]
	s[block] = bits | bit
	return bits&bit == 0
}

// hasRepeats reports whether a partition has several changes.
func hasRepeats(changes iter.Seq[partitionChange]) bool {
	seen := partitionSet{}
	for change := range changes {
		if !seen.add(change) {
			return true
		}
	}
	return false
}

// moveRepeatsToEnd reorders changes so that they begin with the first change of each partition, in
// their original order. It returns the number of partitions. A partition that flaps makes the same
// change several times within one event.
func moveRepeatsToEnd(changes []partitionChange) (count int) {
	if len(changes) == 1 {
		return 1 // the most common case needs no set
	}

	seen := partitionSet{}
	for i, change := range changes {
		if seen.add(change) {
			changes[count], changes[i] = changes[i], changes[count]
			count++
		}
	}
	return count
}

// appendDescription appends a sentence such as "the leader of partition a-0 changed from
// broker 1 to broker 2". It avoids fmt because a log can have millions of such events.
func (e *Event) appendDescription(dst []byte) []byte {
	total := e.partitionChangeCount()
	unit := "partition"
	if e.Count < total {
		unit = "change"
	}

	examples := make([]partitionChange, 0, maxExamples)
	for change := range e.partitionChanges {
		examples = append(examples, change)
		if len(examples) == maxExamples {
			break
		}
	}

	// The detail, such as "to broker 2", is stated once if all partitions share it.
	detail := examples[0].detail
	for change := range e.partitionChanges {
		if change.detail != detail {
			detail = summarizeDetails(e.partitionChanges, unit)
			break
		}
	}

	// The subject holds the fixed words around the partitions and the detail.
	dst = append(dst, e.subject.prefix...)
	dst = appendPartitions(dst, examples, e.Count, len(e.Topics))
	dst = append(dst, e.subject.infix...)
	dst = append(dst, detail...)
	dst = append(dst, e.subject.suffix...)
	if e.Count < total {
		dst = append(dst, "; "+text.Count(total, unit)+" in total"...)
	}
	return dst
}

// appendPartitions appends "partition a-0" or "13 partitions in 4 topics (a-0, a-1, a-2, ...)".
// partitions must have the first maxExamples of the count partitions.
func appendPartitions(dst []byte, partitions []partitionChange, count, topicCount int) []byte {
	if count == 1 {
		dst = append(dst, "partition "...)
		return partitions[0].appendName(dst)
	}

	dst = strconv.AppendInt(dst, int64(count), 10)
	dst = append(dst, " partitions"...)
	if topicCount > 1 {
		dst = append(dst, " in "...)
		dst = strconv.AppendInt(dst, int64(topicCount), 10)
		dst = append(dst, " topics"...)
	}

	dst = append(dst, " ("...)
	for i := range min(count, maxExamples) {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = partitions[i].appendName(dst)
	}
	if count > maxExamples {
		dst = append(dst, ", ..."...)
	}
	return append(dst, ')')
}

// appendName appends the name of the partition, such as "orders-0".
func (p *partitionChange) appendName(dst []byte) []byte {
	dst = append(dst, p.topic...)
	dst = append(dst, '-')
	return strconv.AppendInt(dst, int64(p.partition), 10)
}

// summarizeDetails lists the first distinct details, each with its frequency in the given unit:
// "to broker 2 (3 partitions), to broker 3 (1 partition)".
func summarizeDetails(changes iter.Seq[partitionChange], unit string) string {
	count := map[string]int{}
	var details []string
	for change := range changes {
		count[change.detail]++
		if count[change.detail] == 1 {
			details = append(details, change.detail)
		}
	}

	var items []string
	for _, detail := range details[:min(len(details), maxExamples)] {
		items = append(items, fmt.Sprintf("%s (%s)", detail, text.Count(count[detail], unit)))
	}
	if len(details) > maxExamples {
		items = append(items, "...")
	}
	return strings.Join(items, ", ")
}

// hasRanges reports whether the JSON form has [Event.Ranges].
func (e *Event) hasRanges() bool { return e.partitionChangeCount() > 1 }

// RangesOfTopics returns the values of [Event.Ranges] in the order of [Event.Topics], separated by spaces.
// e must have been described before.
func (e *Event) RangesOfTopics() string {
	if !e.hasRanges() {
		return ""
	}
	byTopic := map[string][]partitionChange{}
	for topic, changes := range e.partitionsByTopic {
		byTopic[topic] = changes
	}

	var ranges []byte
	for _, topic := range e.Topics {
		ranges = append(appendRanges(ranges, byTopic[topic], partitionID), ' ')
	}
	return string(ranges)
}

// partitionsByTopic yields the changes of each topic, sorted by topic and partition. It unpacks and
// reorders the changes, so e must have been described before.
func (e *Event) partitionsByTopic(yield func(topic string, changes []partitionChange) bool) {
	e.unpack()
	slices.SortFunc(e.partitions, comparePartitions)
	groupByTopic(e.partitions)(yield)
}

// comparePartitions orders changes by topic and partition.
func comparePartitions(a, b partitionChange) int {
	return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
}

// groupByTopic yields the changes of each topic in a sorted list. In an unsorted list, a topic can recur.
func groupByTopic(sorted []partitionChange) iter.Seq2[string, []partitionChange] {
	return func(yield func(string, []partitionChange) bool) {
		for remaining := sorted; len(remaining) > 0; {
			topic := remaining[0].topic
			count := 1
			for count < len(remaining) && remaining[count].topic == topic {
				count++
			}
			if !yield(topic, remaining[:count]) {
				return
			}
			remaining = remaining[count:]
		}
	}
}

// partitionID returns the ID of the partition that c changes.
func partitionID(c partitionChange) int32 { return c.partition }

// appendRanges appends the IDs of sorted elements as ranges, such as "0-11,14". IDs may repeat.
func appendRanges[E any](dst []byte, sorted []E, id func(E) int32) []byte {
	separator := ""
	for remaining := sorted; len(remaining) > 0; {
		run := leadingRun(remaining, id)
		remaining = remaining[len(run):]

		first := id(run[0])
		dst = strconv.AppendInt(append(dst, separator...), int64(first), 10)
		if last := id(run[len(run)-1]); last > first {
			dst = strconv.AppendInt(append(dst, '-'), int64(last), 10)
		}
		separator = ","
	}
	return dst
}

// leadingRun returns the longest prefix of sorted whose IDs have no gap.
func leadingRun[E any](sorted []E, id func(E) int32) []E {
	for i := 1; i < len(sorted); i++ {
		if id(sorted[i]) > id(sorted[i-1])+1 {
			return sorted[:i]
		}
	}
	return sorted
}
