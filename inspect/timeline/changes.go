package timeline

// This file collects the fields that the records of an event change; see [Options.ListsChanges].

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

const (
	// maxChanges limits the length of [Event.Changes], because an event can have a million partitions.
	maxChanges = 1000
	// maxCachedDiffs limits the size of a [partitionDiffer].
	maxCachedDiffs = 10_000
)

// The directories in which the paths of changes list topics.
const (
	topicsByName = "/topics/byName/"
	topicsByID   = "/topics/byId/" // only if the name is unknown
)

// A sharedChange is a masked change, which many events can refer to.
type sharedChange struct {
	tree.Change
	encodedFields []byte // the result of fieldsJSON, or nil
}

// fieldsJSON returns the JSON form of c.Fields, which it encodes only once.
func (c *sharedChange) fieldsJSON() []byte {
	if c.encodedFields == nil {
		var encoded bytes.Buffer
		_ = encode.JSON(&encoded, "").Encode(c.Fields) // ForDisplay has replaced what JSON cannot express
		c.encodedFields = bytes.TrimSpace(encoded.Bytes())
	}
	return c.encodedFields
}

// A changeGroup is one element of [Event.Changes]: the change of an entry, or the same change of several
// partitions of a topic.
type changeGroup struct {
	change     *sharedChange // for partitions, its Path is the directory of the topic
	topic      string
	partitions []int32
}

// appendPath appends the path of g. Several partitions are listed as in /topics/byName/orders/0-11,14.
func (g *changeGroup) appendPath(dst []byte) []byte {
	dst = append(dst, g.change.Path...)
	if len(g.partitions) == 0 {
		return dst
	}
	slices.Sort(g.partitions)
	dst = append(append(dst, g.topic...), '/')
	return appendRanges(dst, g.partitions, func(id int32) int32 { return id })
}

// addChange appends g to the changes of e, or counts it as omitted.
func (e *Event) addChange(g changeGroup) {
	if len(e.changes) == maxChanges {
		e.OmittedChanges++
		return
	}
	e.changes = append(e.changes, g)
}

// addPartitionChange adds the change of a partition to e. change is the result of [partitionDiffer.diff],
// or nil if changes are not listed.
func (e *Event) addPartitionChange(topic string, partition int32, change *sharedChange) {
	if change == nil {
		return
	}

	// Kafka writes the records of one topic together, so only the latest groups can match.
	for i := len(e.changes) - 1; i >= 0 && e.changes[i].topic == topic; i-- {
		if g := &e.changes[i]; g.change == change {
			g.partitions = append(g.partitions, partition)
			return
		}
	}
	e.addChange(changeGroup{change: change, topic: topic, partitions: []int32{partition}})
}

// A partitionDelta describes how a record changes a partition.
type partitionDelta struct {
	before, after *image.Partition // before is nil for a new partition
	known, set    early.Fields     // see [early.DiffFields]
	isUnnamed     bool             // the topic has only an ID
}

// A partitionDiffer lists the changed fields of partitions. Without the epochs, which Kafka increases
// as a side effect, millions of records make only a few different changes, which it caches.
type partitionDiffer struct {
	cache map[string]*sharedChange
	key   []byte // reused for each lookup
}

// diff returns the change that delta describes. Equal changes usually have the same address.
func (d *partitionDiffer) diff(delta partitionDelta) *sharedChange {
	directory := topicsByName
	if delta.isUnnamed {
		directory = topicsByID
	}
	d.key = append(d.key[:0], directory...)
	d.key = binary.BigEndian.AppendUint16(d.key, uint16(delta.known))
	d.key = binary.BigEndian.AppendUint16(d.key, uint16(delta.set))
	d.key = appendPartitionKey(d.key, delta.after, delta.set)
	d.key = appendPartitionKey(d.key, delta.before, delta.set)
	if change := d.cache[string(d.key)]; change != nil {
		return change
	}

	change := tree.Change{Path: directory, Operation: tree.Added}
	var before []tree.Field
	if delta.before != nil {
		change.Operation = tree.Changed
		before = tree.PartitionFields(delta.before)
	}
	change.Fields = early.DiffFields(before, tree.PartitionFields(delta.after), delta.known, delta.set)
	shared := &sharedChange{Change: change.Masked()}

	if d.cache == nil || len(d.cache) == maxCachedDiffs {
		d.cache = map[string]*sharedChange{}
	}
	d.cache[string(d.key)] = shared
	return shared
}

// appendPartitionKey appends an encoding of the fields that [partitionDiffer] compares. p may be nil.
func appendPartitionKey(key []byte, p *image.Partition, set early.Fields) []byte {
	if p == nil {
		return key
	}

	key = binary.AppendVarint(key, int64(p.Leader))
	key = append(key, byte(p.Recovery))
	for _, brokers := range [][]int32{p.Replicas, p.ISR, p.Adding, p.Removing, p.ELR, p.LastKnownELR} {
		key = binary.AppendUvarint(key, uint64(len(brokers)))
		for _, id := range brokers {
			key = binary.AppendVarint(key, int64(id))
		}
	}
	if set.Has(early.LeaderEpoch) {
		key = binary.AppendVarint(key, int64(p.LeaderEpoch))
	}
	if set.Has(early.Directories) {
		key = binary.AppendUvarint(key, uint64(len(p.Directories)))
		for _, id := range p.Directories {
			key = append(key, id[:]...)
		}
	}
	return key
}

// listsChanges reports whether the events of the current record need its changes.
func (o *observer) listsChanges() bool { return o.opts.ListsChanges && o.isSelected && o.isMatch }

// diffPartition sets o.partitionChange for the current record, if its events need it.
func (o *observer) diffPartition(delta partitionDelta) {
	if o.listsChanges() {
		o.partitionChange = o.differ.diff(delta)
	}
}

// An entry is a copy of what the state has at a path.
type entry struct {
	path string
	node *tree.Node // nil if the path does not exist
}

// copyAffectedEntries returns the entries that the current record is about to change, if its events need
// them. The changes of partition records come from [observer.diffPartition] instead.
func (o *observer) copyAffectedEntries() []entry {
	if !o.listsChanges() {
		return nil
	}

	var record any = o.step.Record.Record
	switch record.(type) {
	case nil:
		record = o.step.Control
	case *metadata.PartitionRecord, *metadata.PartitionChangeRecord:
		return nil
	case *metadata.ClearElrRecord:
		return nil // it can affect every partition; see [observer.observeELRClearing]
	}

	var entries []entry
	for _, path := range tree.AffectedPaths(o.state(), record) {
		if !strings.HasPrefix(path, topicsByID) { // the tree lists each topic twice
			entries = append(entries, entry{path: path, node: tree.Root(o.state()).Find(path).Clone()})
		}
	}
	if topic := o.older.DeletedTopic; topic != nil && topic.IsUnnamed {
		entries = append(entries, entry{path: topicsByID + topic.Name})
	} else if topic != nil {
		entries = append(entries, entry{path: topicsByName + topic.Name})
	}
	return entries
}

// addChanges compares entries with the state after the current record, and adds the differences to the
// events of that record.
func (o *observer) addChanges(entries []entry) {
	if len(o.recordEvents) == 0 {
		return
	}

	for _, before := range entries {
		changes := tree.DiffNodes(before.path, before.node, tree.Root(o.state()).Find(before.path))
		changes = o.older.Diff(o.step.Record.Record, before.path, changes)
		for _, change := range changes {
			change = change.ForDisplay(o.opts.ShowSecrets)
			for _, e := range o.recordEvents {
				e.addChange(changeGroup{change: &sharedChange{Change: change}})
			}
		}
	}
}
