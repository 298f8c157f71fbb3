package page

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A topicTable numbers the topics and the sets of topics that the page mentions.
//
// On a large cluster, these sets are nearly all of the page's data. Each fault of a broker affects about the
// same thousands of partitions, so a set is stored once. It is a string such as " 3:0-11,14 7:", which the
// browser loads much faster than arrays, and can search without decoding it. Each entry has a space, the
// index of a topic, a colon, and any partition IDs.
type topicTable struct {
	names       []string // escaped
	indexByName map[string]int
	sets        []string
	indexBySet  map[string]int

	// These are reused for each set.
	entries []topicEntry
	encoded []byte
}

// A topicEntry is a topic of a set.
type topicEntry struct {
	index    int // into [topicTable.names]
	position int // in the arguments of [topicTable.addSet]
}

// newTopicTable returns a table that begins with the affected topics, so that a lower index stands for
// longer outages.
func newTopicTable(affected []outage.TopicTotal) *topicTable {
	table := &topicTable{indexByName: map[string]int{}, indexBySet: map[string]int{}}
	for _, total := range affected {
		table.addName(total.Topic)
	}
	return table
}

// addName returns the index of a topic, and adds the topic if it is new.
func (t *topicTable) addName(name string) int {
	index, exists := t.indexByName[name]
	if !exists {
		index = len(t.names)
		t.indexByName[name] = index
		t.names = append(t.names, text.Escape(name))
	}
	return index
}

// addSet returns the index of a set, and adds the set if it is new. ranges is empty, or has the partition
// IDs of each topic.
func (t *topicTable) addSet(names, ranges []string) int {
	t.entries = t.entries[:0]
	for position, name := range names {
		t.entries = append(t.entries, topicEntry{index: t.addName(name), position: position})
	}
	slices.SortFunc(t.entries, func(a, b topicEntry) int { return cmp.Compare(a.index, b.index) })

	t.encoded = t.encoded[:0]
	for _, entry := range t.entries {
		t.encoded = append(t.encoded, ' ')
		t.encoded = strconv.AppendInt(t.encoded, int64(entry.index), 10)
		t.encoded = append(t.encoded, ':')
		if entry.position < len(ranges) {
			t.encoded = append(t.encoded, ranges[entry.position]...)
		}
	}

	index, exists := t.indexBySet[string(t.encoded)]
	if !exists {
		index = len(t.sets)
		t.sets = append(t.sets, string(t.encoded))
		t.indexBySet[t.sets[index]] = index
	}
	return index
}
