package timeline

// This file packs the partitions of waiting events. When many brokers fail at once, none of their events
// is complete before the last one, and together they have millions of changes.

import "encoding/binary"

const (
	// maxUnpacked is the number of waiting changes above which they are packed. Packing takes time, and
	// most logs never need it.
	maxUnpacked = 100_000

	// minPacked is the least number of an event's changes that are packed at once.
	minPacked = 1024
)

// packedChanges are the earliest changes of an event. Each takes about 5 bytes instead of 40.
type packedChanges struct {
	data  []byte // three varints for each change: the numbers of the topic and the detail, and the partition
	count int
	words *wordList
}

// add appends a change.
func (c *packedChanges) add(change partitionChange) {
	c.data = binary.AppendUvarint(c.data, c.words.numberOf(change.topic))
	c.data = binary.AppendUvarint(c.data, c.words.numberOf(change.detail))
	c.data = binary.AppendUvarint(c.data, uint64(uint32(change.partition)))
	c.count++
}

// all yields the changes in the order in which they were added.
func (c *packedChanges) all(yield func(partitionChange) bool) {
	data := c.data
	next := func() uint64 {
		value, size := binary.Uvarint(data)
		data = data[size:]
		return value
	}
	for range c.count {
		var change partitionChange
		change.topic = c.words.list[next()]
		change.detail = c.words.list[next()]
		change.partition = int32(next()) //nolint:gosec // add has converted it from an int32
		if !yield(change) {
			return
		}
	}
}

// A wordList stores each topic and detail once for all events that wait together.
type wordList struct {
	list    []string
	numbers map[string]uint64 // the indexes in list
}

// numberOf returns the index of word, which it adds if necessary.
func (w *wordList) numberOf(word string) uint64 {
	number, exists := w.numbers[word]
	if !exists {
		number = uint64(len(w.list))
		w.numbers[word] = number
		w.list = append(w.list, word)
	}
	return number
}

// A packer limits the memory of the waiting events. The zero value is ready for use.
type packer struct {
	unpacked, packed int       // the number of changes in all waiting events
	words            *wordList // nil while no waiting event is packed
}

// noteChange counts the change that was just added to e, and packs the changes of e if too many are waiting.
func (p *packer) noteChange(e *Event) {
	p.unpacked++
	if p.unpacked > maxUnpacked && len(e.partitions) >= minPacked {
		p.pack(e)
	}
}

// pack moves the changes in e.partitions to e.packed.
func (p *packer) pack(e *Event) {
	if p.words == nil {
		p.words = &wordList{numbers: map[string]uint64{}}
	}
	if e.packed == nil {
		e.packed = &packedChanges{words: p.words}
	}
	for _, change := range e.partitions {
		e.packed.add(change)
	}

	count := len(e.partitions)
	p.packed += count
	p.unpacked -= count

	e.partitions = e.partitions[:0]
	if count > minPacked {
		e.partitions = nil // the list has grown before the packing began
	}
}

// release stops counting the changes of an event that no longer waits. They stay packed, because
// a description needs no list of them.
func (p *packer) release(e *Event) {
	p.unpacked -= len(e.partitions)
	if e.packed == nil {
		return
	}
	p.packed -= e.packed.count
	if p.packed == 0 {
		p.words = nil
	}
}
