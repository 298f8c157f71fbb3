package timeline

import (
	"maps"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const (
	// maxWaiting limits the length of the queue. When it is reached, the oldest event is
	// released even if more records could join it.
	maxWaiting = 20_000

	// maxSubjects is the number of cached subjects above which those without a waiting
	// event are dropped.
	maxSubjects = 2 * maxWaiting

	// maxRecycledPartitions is the largest capacity for partitions, topics or changes that a recycled
	// event keeps. Most events affect few partitions, so keeping a larger one would waste memory.
	maxRecycledPartitions = 16

	// maxSpareLists and maxSparePartitions limit the number and the capacity of the larger lists
	// of partitions that are kept for reuse.
	maxSpareLists      = 8
	maxSparePartitions = 1 << 15
)

// A foldKey identifies the partition changes that can be folded, that is, combined into
// one event.
type foldKey struct {
	kind   Kind
	format string // the description, with one %s for the partitions and one for the detail
	group  string // any other value that the changes must share

	// previousLeader replaces previousLeaderMark in format. A constant format saves building a
	// string for each of the many elections that follow the failure of a broker.
	previousLeader int32
}

// previousLeaderMark stands for "broker 1" or "none" in [foldKey.format].
const previousLeaderMark = "{previous leader}"

// A partitionChange is one partition's share of a folded event.
type partitionChange struct {
	topic     string
	partition int32
	detail    string // may differ between the partitions of an event, such as the new leader
}

// An isrCache has the subjects of the changes in which one or two brokers leave or join ISRs. Nearly all
// changes are of this kind, and finding them here is much faster than building a foldKey.
type isrCache struct {
	byBrokers sliceutil.IDMap[sliceutil.IDMap[[isrChangeCount]*subject]]
}

// at returns the address of an entry, which is nil if no subject is cached. For a single broker, first
// and last are the same.
func (c *isrCache) at(first, last int32, change isrChange) **subject {
	// The bits that differ make a small number even if the IDs are large.
	return &c.byBrokers.At(first).At(first ^ last)[change]
}

// A subject holds what all events with the same foldKey share: their kind, the fixed words of
// their description, and the event that the next change can join.
type subject struct {
	kind             Kind
	level            Level
	endsReassignment bool

	// These are the parts of foldKey.format before, between and after its two %s verbs.
	prefix, infix, suffix string

	event *Event // the latest event, or nil if it has been released
}

// A queue holds each event until the event and all older events are complete.
type queue struct {
	waiting []*Event // oldest first
	storage []*Event // the whole array behind waiting, from which released events are sliced off
	packer  packer

	subjects    map[foldKey]*subject
	isrSubjects isrCache // a cache of entries of subjects

	yield   func(*Event) bool // receives complete events, and returns false to stop
	stopped bool              // yield has returned false

	// lastCreated is the latest TopicCreated event, whose partitions may follow. It is nil once
	// that event has been released.
	lastCreated *Event

	// A log can have millions of events, so their memory is reused. Garbage would also evict the
	// cluster state from the CPU cache.
	recycled   []*Event
	spareLists [][]partitionChange // empty, and with room for more than maxRecycledPartitions
}

// subjectFor returns the subject for key, creating it if necessary.
func (q *queue) subjectFor(key foldKey) *subject {
	if s := q.subjects[key]; s != nil {
		return s
	}

	if len(q.subjects) > maxSubjects {
		maps.DeleteFunc(q.subjects, func(_ foldKey, s *subject) bool { return s.event == nil })
		q.isrSubjects = isrCache{}
	}

	previousLeader := "none"
	if key.previousLeader >= 0 {
		previousLeader = brokerName(key.previousLeader)
	}
	format := strings.Replace(key.format, previousLeaderMark, previousLeader, 1)
	prefix, remainder, _ := strings.Cut(format, "%s")
	infix, suffix, _ := strings.Cut(remainder, "%s")
	s := &subject{
		kind:             key.kind,
		level:            levels[key.kind],
		endsReassignment: key.group == reassignedGroup,
		prefix:           prefix,
		infix:            infix,
		suffix:           suffix,
	}
	q.subjects[key] = s
	return s
}

// push adds e to the end of the queue.
func (q *queue) push(e *Event) {
	// At the end of the array, move the events to its beginning, which saves an allocation.
	if len(q.waiting) == cap(q.waiting) {
		const minSize = 1024
		if size := max(2*len(q.waiting), minSize); len(q.storage) < size {
			q.storage = make([]*Event, size)
		}
		count := copy(q.storage, q.waiting)
		clear(q.waiting) // the two ranges do not overlap, because at most half of storage is used
		q.waiting = q.storage[:count]
	}
	q.waiting = append(q.waiting, e)
}

// allocateEvent returns an empty event, whose slices may have capacity from an earlier use.
func (q *queue) allocateEvent() *Event {
	n := len(q.recycled)
	if n == 0 {
		return new(Event)
	}
	e := q.recycled[n-1]
	q.recycled = q.recycled[:n-1]
	return e
}

// makeRoom moves the partitions of e to a spare list if they have outgrown a small list.
func (q *queue) makeRoom(e *Event) {
	if last := len(q.spareLists) - 1; len(e.partitions) == maxRecycledPartitions && last >= 0 && e.packed == nil {
		e.partitions = append(q.spareLists[last], e.partitions...)
		q.spareLists = q.spareLists[:last]
	}
}

// recycle empties a released event, and keeps its memory for later events. The event must not
// share its slices.
func (q *queue) recycle(e *Event) {
	nodes := e.Nodes[:0]
	topics := e.Topics[:0]
	topicSizes := e.topicSizes[:0]
	partitions := e.partitions[:0]
	changes := e.changes
	*e = Event{}
	q.recycled = append(q.recycled, e)

	e.Nodes = nodes
	if cap(topics) <= maxRecycledPartitions {
		e.Topics = topics
		e.topicSizes = topicSizes
	}
	if cap(changes) <= maxRecycledPartitions {
		clear(changes) // let the garbage collector free their fields
		e.changes = changes[:0]
	}
	switch {
	case cap(partitions) <= maxRecycledPartitions:
		e.partitions = partitions
	case cap(partitions) <= maxSparePartitions && len(q.spareLists) < maxSpareLists:
		q.spareLists = append(q.spareLists, partitions)
	}
}

// releaseComplete releases events, oldest first, until it finds one that a record with the
// given timestamp and epoch could still join.
func (q *queue) releaseComplete(timestamp int64, epoch int32) {
	for len(q.waiting) > 0 {
		isFull := len(q.waiting) >= maxWaiting
		if !isFull && q.waiting[0].accepts(timestamp, epoch) {
			return
		}
		q.releaseOldest()
	}
}

// releaseAll releases the remaining events at the end of the log.
func (q *queue) releaseAll() {
	for len(q.waiting) > 0 && !q.stopped {
		q.releaseOldest()
	}
}

// releaseOldest completes the oldest event and passes it to q.yield, without describing it.
func (q *queue) releaseOldest() {
	e := q.waiting[0]
	q.waiting[0] = nil // let the garbage collector free the event
	q.waiting = q.waiting[1:]

	q.packer.release(e)

	// Keep later records from joining the event.
	e.isOpen = false
	if e.subject != nil && e.subject.event == e {
		e.subject.event = nil
	}
	if q.lastCreated == e {
		q.lastCreated = nil
	}

	if !q.stopped {
		wantsMore := q.yield(e)
		q.stopped = !wantsMore
	}
	q.recycle(e)
}
