package image

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Topics holds the topics of an image, indexed by ID and by name. The zero value is empty and read-only.
type Topics struct {
	byID   map[metadata.UUID]*Topic
	byName map[string]*Topic
	lists  *listPool // the replica and directory lists of all partitions
	added  int       // the number of topics so far, including the removed ones
	latest *Topic    // the topic that was added last, or nil

	// free holds the partition slices of removed topics for reuse. If topics are created
	// and deleted often, that memory is still in the CPU cache.
	free [][]partition

	// sorted caches the result of [Topics.inOrder]. It is atomic because readers may
	// share an image.
	sorted *atomic.Pointer[[]*Topic]
}

func newTopics() Topics {
	return Topics{
		byID:   map[metadata.UUID]*Topic{},
		byName: map[string]*Topic{},
		lists:  &listPool{},
		sorted: new(atomic.Pointer[[]*Topic]),
	}
}

// clone returns an independent copy.
func (t *Topics) clone() Topics {
	pool := &listPool{ids: t.lists.ids.clone(), dirs: t.lists.dirs.clone(), rare: t.lists.rare.clone()}
	byID := cloneEach(t.byID, func(topic *Topic) *Topic {
		return &Topic{
			ID:     topic.ID,
			Name:   topic.Name,
			dense:  slices.Clone(topic.dense),
			sparse: cloneEach(topic.sparse, func(p *partition) *partition { return new(*p) }),
			lists:  pool,
			serial: topic.serial,
		}
	})

	return Topics{
		byID:   byID,
		byName: cloneEach(t.byName, func(topic *Topic) *Topic { return byID[topic.ID] }),
		lists:  pool,
		added:  t.added,
		sorted: new(atomic.Pointer[[]*Topic]),
	}
}

// Len returns the number of topics.
func (t *Topics) Len() int { return len(t.byID) }

// ByID returns the topic with an ID, or nil.
func (t *Topics) ByID(id metadata.UUID) *Topic { return t.byID[id] }

// ByName returns the topic with a name, or nil.
func (t *Topics) ByName(name string) *Topic { return t.byName[name] }

// Names returns the names of all topics, sorted.
func (t *Topics) Names() []string { return sliceutil.SortedKeys(t.byName) }

// IDs returns the IDs of all topics, in unspecified order.
func (t *Topics) IDs() iter.Seq[metadata.UUID] { return maps.Keys(t.byID) }

// inOrder returns the topics sorted by name. The result is cached, because callers
// iterate many times, and sorting 200,000 names takes longer than visiting their
// partitions.
func (t *Topics) inOrder() []*Topic {
	if len(t.byName) == 0 {
		return nil
	}
	if cached := t.sorted.Load(); cached != nil {
		return *cached
	}

	topics := slices.AppendSeq(make([]*Topic, 0, len(t.byName)), maps.Values(t.byName))
	slices.SortFunc(topics, func(a, b *Topic) int { return strings.Compare(a.Name, b.Name) })
	t.sorted.Store(&topics)
	return topics
}

// All iterates over the partitions of all topics, sorted by topic name and then by
// partition number.
func (t *Topics) All() iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		for _, topic := range t.inOrder() {
			for id, p := range topic.stored {
				if !yield(topic, topic.lists.view(id, p)) {
					return
				}
			}
		}
	}
}

// Partitions returns the number of partitions of all topics.
func (t *Topics) Partitions() int {
	n := 0
	for _, topic := range t.byID {
		n += topic.Len()
	}
	return n
}

// add creates a topic without partitions.
func (t *Topics) add(id metadata.UUID, name string) {
	t.sorted.Store(nil)

	topic := &Topic{ID: id, Name: name, lists: t.lists, serial: t.added}
	t.added++
	t.latest = topic
	if len(t.free) > 0 {
		last := len(t.free) - 1
		topic.dense = t.free[last]
		t.free = t.free[:last]
	}
	t.byID[id] = topic
	t.byName[name] = topic
}

// Put adds a topic to an image from [New] that is not being built from records. No other
// topic may have the same ID. It copies the lists of the partitions.
func (t *Topics) Put(id metadata.UUID, name string, partitions []Partition) {
	t.add(id, name)
	topic := t.byID[id]
	for _, p := range partitions {
		r, _ := p.Record(id)
		r.Directories = p.Directories // Record omits them unless each replica has one
		*topic.put(p.ID) = t.lists.fromRecord(&r)
	}
}

// remove deletes a topic. It keeps the name if a newer topic has taken that name.
func (t *Topics) remove(topic *Topic) {
	if topic.dense != nil {
		t.free = append(t.free, topic.dense[:0])
		topic.dense = nil
	}
	t.sorted.Store(nil)
	t.latest = nil
	delete(t.byID, topic.ID)
	if t.byName[topic.Name] == topic {
		delete(t.byName, topic.Name)
	}
}

// Topic is a topic with its partitions.
type Topic struct {
	// The order matters: [Builder.applyPendingChanges] reads the first and the last field in
	// advance, which brings all fields into the CPU cache.

	// dense holds the consecutive partitions from 0, and sparse holds all others.
	dense  []partition
	sparse map[int32]*partition

	ID     metadata.UUID
	Name   string
	serial int
	lists  *listPool // shared by all topics of the image
}

// Serial returns the number of topics that were added to the image before t. It lets a caller keep its
// own data about topics in a slice, which is faster than a map. It differs between two replays of a log.
func (t *Topic) Serial() int { return t.serial }

// Len returns the number of partitions.
func (t *Topic) Len() int { return len(t.dense) + len(t.sparse) }

// IDs returns the partitions' numbers, sorted.
func (t *Topic) IDs() []int32 {
	ids := make([]int32, 0, t.Len())
	for i := range t.dense {
		ids = append(ids, int32(i))
	}
	return append(ids, slices.Sorted(maps.Keys(t.sparse))...)
}

// Partition returns the partition with the given number and whether it exists. The topic
// may be nil.
func (t *Topic) Partition(id int32) (Partition, bool) {
	if p := t.find(id); p != nil {
		return t.lists.view(id, p), true
	}
	return Partition{}, false
}

// Partitions iterates over the partitions by number.
func (t *Topic) Partitions() iter.Seq[Partition] {
	return func(yield func(Partition) bool) {
		for id, p := range t.stored {
			if !yield(t.lists.view(id, p)) {
				return
			}
		}
	}
}

// stored iterates over the stored form of the partitions, in the order of [Topic.IDs].
func (t *Topic) stored(yield func(int32, *partition) bool) {
	for i := range t.dense {
		if !yield(int32(i), &t.dense[i]) {
			return
		}
	}
	if len(t.sparse) == 0 {
		return // the usual case, which must not allocate
	}
	for _, id := range slices.Sorted(maps.Keys(t.sparse)) {
		if !yield(id, t.sparse[id]) {
			return
		}
	}
}

// find returns the stored partition with the given number, or nil. The topic may be nil.
func (t *Topic) find(id int32) *partition {
	switch {
	case t == nil:
		return nil
	case id >= 0 && int(id) < len(t.dense):
		return &t.dense[id]
	}
	return t.sparse[id]
}

// put returns the stored partition with the given number, creating it if necessary.
func (t *Topic) put(id int32) *partition {
	if p := t.find(id); p != nil {
		return p
	}

	// A partition that does not directly follow the dense ones would leave a gap.
	if int(id) != len(t.dense) {
		if t.sparse == nil {
			t.sparse = map[int32]*partition{}
		}
		p := &partition{}
		t.sparse[id] = p
		return p
	}

	t.dense = t.lists.grow(t.dense)
	t.closeGap()
	return &t.dense[id]
}

// closeGap moves partitions from sparse to dense for as long as their numbers are consecutive.
func (t *Topic) closeGap() {
	for len(t.sparse) > 0 {
		next := int32(len(t.dense))
		p, ok := t.sparse[next]
		if !ok {
			return
		}
		t.dense = append(t.dense, *p)
		delete(t.sparse, next)
	}
}
