package page

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A tableRow is a row in the page's list of events. It represents one [timeline.Event], whose fields
// it shares, or a group of similar events. All rows stay in memory until the page is written.
type tableRow struct {
	offset, lastOffset int64
	time, lastTime     int64
	epoch, controller  int32
	kind               timeline.Kind
	level              timeline.Level
	text               string // the description of the first event
	nodes              []int32
	topics             []string
	copies             []string
	history            int
	count              int

	absorbed int    // the number of events in addition to the first
	ranges   string // the values of [timeline.Event.Ranges] in the order of topics, separated by spaces
}

// rowOf returns a row without text and ranges, which shares its slices with e.
func rowOf(e *timeline.Event) tableRow {
	return tableRow{
		offset:     e.Offset,
		lastOffset: e.LastOffset,
		time:       e.Time,
		lastTime:   e.LastTime,
		epoch:      e.Epoch,
		controller: e.Controller,
		kind:       e.Kind,
		level:      e.Level,
		nodes:      e.Nodes,
		topics:     e.Topics,
		copies:     e.Copies,
		history:    e.History,
		count:      e.Count,
	}
}

// outageRow returns a row that lasts from the start of o to its end.
func outageRow(o *outage.Outage, description string) *tableRow {
	kind := timeline.Kind(o.Kind)
	row := &tableRow{
		offset:     o.Offset,
		lastOffset: o.EndOffset,
		time:       o.Start,
		lastTime:   o.End,
		epoch:      -1,
		controller: outage.NoNode,
		kind:       kind,
		level:      kind.Level(),
		text:       description,
		topics:     o.Topics(),
		ranges:     strings.Join(timeline.OutageRanges(o), " "),
	}
	if o.Broker != outage.NoNode {
		row.nodes = []int32{o.Broker}
	}
	return row
}

// absorb merges other into r.
func (r *tableRow) absorb(other *tableRow) {
	r.absorbed += 1 + other.absorbed
	r.count += other.count
	r.lastOffset = max(r.lastOffset, other.lastOffset)
	r.lastTime = max(r.lastTime, other.lastTime)

	r.nodes = appendMissing(r.nodes, other.nodes, math.MaxInt)
	r.topics = r.topics[:min(len(r.topics), maxGroupTopics)]
	r.topics = appendMissing(r.topics, other.topics, maxGroupTopics)
	r.ranges = "" // a group does not list partition IDs
}

// appendMissing appends the items that list does not contain, until list has limit elements.
func appendMissing[E comparable](list, items []E, limit int) []E {
	for _, item := range items {
		if len(list) >= limit {
			break
		}
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// id returns the name of r in an address, such as "3498-leader-unclean". r must be the first row with its
// offset, kind and history; the script numbers the others.
func (r *tableRow) id() string {
	id := fmt.Sprintf("%d-%s", r.offset, r.kind)
	if r.history > 0 {
		id += fmt.Sprint("-h", r.history)
	}
	return id
}

// appendJSON appends the row as an array, which takes a third of the space of a JSON object. The order
// of the elements must match the index constants in data.js. The row's set is added to topics.
//
// It does not escape HTML. With a []any for encoding/json, a large page takes about a quarter longer.
func (r *tableRow) appendJSON(dst []byte, topics *topicTable, allCopies []string) []byte {
	copies := sliceutil.Map(r.copies, func(name string) int { return slices.Index(allCopies, name) })

	description := r.text
	if r.absorbed > 0 {
		description = fmt.Sprintf("%s grouped; the first is: %s", text.Count(1+r.absorbed, "event"), r.text)
	}

	dst = appendNumber(append(dst, '['), r.offset)
	dst = appendNumber(append(dst, ','), r.lastOffset)
	dst = appendNumber(append(dst, ','), r.time)
	dst = appendNumber(append(dst, ','), r.lastTime)
	dst = appendNumber(append(dst, ','), r.epoch)
	dst = appendNumber(append(dst, ','), r.controller)
	dst = appendNumber(append(dst, ','), slices.Index(timeline.Kinds(), r.kind))
	dst = encode.AppendString(append(dst, ','), text.Escape(description))
	dst = appendNumbers(append(dst, ','), r.nodes)
	dst = appendNumber(append(dst, ','), topics.addSet(r.topics, r.partitionRanges()))
	dst = appendNumbers(append(dst, ','), copies)
	dst = appendNumber(append(dst, ','), r.history)
	dst = encode.AppendString(append(dst, ','), string(r.level))
	return append(dst, ']')
}

func appendNumber[N int | int32 | int64](dst []byte, number N) []byte {
	return strconv.AppendInt(dst, int64(number), 10)
}

// appendNumbers appends a JSON array.
func appendNumbers[N int | int32](dst []byte, numbers []N) []byte {
	dst = append(dst, '[')
	for i, number := range numbers {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendNumber(dst, number)
	}
	return append(dst, ']')
}

// partitionRanges returns the partition IDs of each topic of r, such as "0-11,14", for the
// search on the page. The result is empty if r has no list of partitions.
func (r *tableRow) partitionRanges() []string {
	const anyPartition = "*"

	if r.absorbed > 0 {
		// Grouping has discarded the partition IDs.
		return slices.Repeat([]string{anyPartition}, len(r.topics))
	}
	return strings.Fields(r.ranges)
}
