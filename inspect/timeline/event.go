package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// unknownNode is the ID of a node that cannot be determined.
const unknownNode = outage.NoNode

// An Event is a change in the cluster, derived from one or more metadata records. Its JSON
// form is stable and is described in docs/json/README.md.
type Event struct {
	// Offset and Time belong to the first record, LastOffset and LastTime to the last.
	// Times are in milliseconds since the Unix epoch.
	Offset     int64 `json:"offset"`
	LastOffset int64 `json:"lastOffset"`
	Time       int64 `json:"-"`
	LastTime   int64 `json:"-"`

	Epoch      int32  `json:"epoch"`        // the leader epoch of the records
	Controller int32  `json:"controllerId"` // the active controller, or -1 if unknown
	Kind       Kind   `json:"kind"`
	Level      Level  `json:"rating"`
	Text       string `json:"text"` // a description, not escaped

	// Nodes, Topics and Partitions are what the event affects. If it combines several changes of
	// partitions, Ranges also maps each topic to partition IDs, such as "0-11,14". Partitions and
	// Ranges only declare the JSON form: [Event.appendJSON] writes them without building them.
	Nodes      []int32           `json:"nodeIds,omitempty"`
	Topics     []string          `json:"topics,omitempty"`
	Ranges     map[string]string `json:"partitionsByTopic,omitempty"`
	Partitions []TopicPartition  `json:"partitions,omitempty"`
	Count      int               `json:"count"` // the number of affected partitions or other items

	// Changes has the fields that the records change, with their old and new values, if
	// [Options.ListsChanges] is set. Like Partitions, it only declares the JSON form. OmittedChanges is the
	// number of further changes, if there are more than 1,000.
	Changes        []tree.Change `json:"changes,omitempty"`
	OmittedChanges int           `json:"omittedChangeCount,omitempty"`

	// Copies names the copies of the log that contain the event. It is empty if all do.
	Copies []string `json:"copyNames,omitempty"`
	// History is an index into [Timeline.Histories]. It is 0 unless the copies diverge.
	History int `json:"history,omitempty"`

	// changes is the content of Changes. Secrets are masked unless [Options.ShowSecrets] is set.
	changes []changeGroup
	// endsReassignment is true if brokers left an ISR because they are no longer replicas.
	endsReassignment bool
	// isOpen is true while later records can still join the event.
	isOpen bool

	// topicSizes has the number of partitions of each of Topics, if the event creates or deletes them.
	topicSizes []int

	// For TopicCreated only.
	seriesIndex int32    // the 1-based position in a series of consecutive topic creations
	newTopicID  string   // set if the topic reuses the name of a deleted topic
	settings    []string // the initial configuration of the first topic, as KEY=VALUE
	// awaitsSelectedPartition hides the event unless it gets a partition that the selection includes.
	awaitsSelectedPartition bool

	// For folded events, which combine the same change to several partitions.
	subject    *subject          // the wording of the description
	partitions []partitionChange // the changes after those in packed; see [Event.partitionChanges]
	packed     *packedChanges    // nil for most events
	line       []byte            // the description, in place of Text; valid until the next event

	foldWindow int64 // how long after LastTime a record can join, in milliseconds
}

// A TopicPartition is the JSON form of a partition in an event or an outage.
type TopicPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// changeCount returns the number of changes that e combines, which does not depend on [Options.Fold].
func (e *Event) changeCount() int {
	if e.Kind == TopicCreated {
		return len(e.Topics)
	}
	return max(e.partitionChangeCount(), 1)
}

// partitionChangeCount returns the number of changes in a folded event, and 0 for any other event.
func (e *Event) partitionChangeCount() int {
	if e.packed == nil {
		return len(e.partitions)
	}
	return e.packed.count + len(e.partitions)
}

// partitionChanges yields the changes of a folded event, whether they are packed or not.
func (e *Event) partitionChanges(yield func(partitionChange) bool) {
	if e.packed != nil {
		for change := range e.packed.all {
			if !yield(change) {
				return
			}
		}
	}
	for _, change := range e.partitions {
		if !yield(change) {
			return
		}
	}
}

// unpack moves all changes to e.partitions, where they can be reordered. e must have been released.
func (e *Event) unpack() {
	if e.packed != nil {
		e.partitions = slices.AppendSeq(make([]partitionChange, 0, e.partitionChangeCount()), e.partitionChanges)
		e.packed = nil
	}
}

// accepts reports whether a record with the given timestamp and epoch can still join e.
func (e *Event) accepts(timestamp int64, epoch int32) bool {
	if !e.isOpen || epoch != e.Epoch {
		return false
	}

	// After a clock correction, the length of the pause is unknown.
	pause := timestamp - e.LastTime
	return e.foldWindow > 0 && pause <= e.foldWindow && pause > -metalog.MinClockCorrection.Milliseconds()
}

// addPartition extends e by the change that the record step made to a partition. nodes are
// the affected brokers. A negative ID, which stands for "no leader", is ignored.
func (e *Event) addPartition(step *metalog.Step, change partitionChange, nodes []int32) {
	e.partitions = append(e.partitions, change)
	e.LastOffset = max(e.LastOffset, step.Offset)
	e.LastTime = max(e.LastTime, step.Timestamp)

	for _, id := range nodes {
		if id >= 0 && !slices.Contains(e.Nodes, id) {
			e.Nodes = append(e.Nodes, id)
		}
	}
}

// precedes reports whether e, an event that is not derived from a record, is shown before
// other. At the same offset, a divergence or damage comes first.
func (e *Event) precedes(other *Event) bool {
	if e.Offset != other.Offset {
		return e.Offset < other.Offset
	}
	return e.Kind == HistoryDiverged || e.Kind == Damage
}

// newDamageEvent returns the event for unreadable records. fallbackOffset is used if the
// damage has no known offsets.
func newDamageEvent(d *metalog.Damage, fallbackOffset, timestamp int64, epoch, controller int32) *Event {
	offset := fallbackOffset
	lastOffset := fallbackOffset
	if d.FirstOffset >= 0 {
		offset = d.FirstOffset
		lastOffset = max(d.FirstOffset, d.LastOffset)
	}
	return &Event{
		Offset:     offset,
		LastOffset: lastOffset,
		Time:       timestamp,
		LastTime:   timestamp,
		Epoch:      epoch,
		Controller: controller,
		Kind:       Damage,
		Level:      Bad,
		Count:      1,
		Text:       "cannot read metadata records because " + d.Describe(),
	}
}
