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

// packedChanges are the earliest changes of a waiting event. Each takes about 5 bytes instead of 40.
type packedChanges struct {
	data  []byte // three varints for each change: the numbers of the topic and the detail, and the partition
	count int
}

// A packer limits the memory of the waiting events. The zero value is ready for use.
type packer struct {
	unpacked, packed int // the number of changes in all waiting events

	// The topics and details of the packed changes are stored once.
	words   []string
	numbers map[string]uint64 // the indexes in words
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
	if e.packed == nil {
		e.packed = new(packedChanges)
	}
	data := e.packed.data
	for _, change := range e.partitions {
		data = binary.AppendUvarint(data, p.numberOf(change.topic))
		data = binary.AppendUvarint(data, p.numberOf(change.detail))
		data = binary.AppendUvarint(data, uint64(uint32(change.partition)))
	}
	e.packed.data = data

	count := len(e.partitions)
	e.packed.count += count
	p.packed += count
	p.unpacked -= count

	e.partitions = e.partitions[:0]
	if count > minPacked {
		e.partitions = nil // the list has grown before the packing began
	}
}

func (p *packer) numberOf(word string) uint64 {
	number, exists := p.numbers[word]
	if !exists {
		if p.numbers == nil {
			p.numbers = map[string]uint64{}
		}
		number = uint64(len(p.words))
		p.numbers[word] = number
		p.words = append(p.words, word)
	}
	return number
}

// changesOf returns all changes of a waiting event, in their original order.
func (p *packer) changesOf(e *Event) []partitionChange {
	if e.packed == nil {
		return e.partitions
	}

	data := e.packed.data
	next := func() uint64 {
		value, size := binary.Uvarint(data)
		data = data[size:]
		return value
	}
	changes := make([]partitionChange, e.packed.count, e.packed.count+len(e.partitions))
	for i := range changes {
		changes[i].topic = p.words[next()]
		changes[i].detail = p.words[next()]
		changes[i].partition = int32(next()) //nolint:gosec // pack has converted it from an int32
	}
	return append(changes, e.partitions...)
}

// release restores e.partitions of an event that has stopped waiting.
func (p *packer) release(e *Event) {
	p.unpacked -= len(e.partitions)
	if e.packed == nil {
		return
	}
	e.partitions = p.changesOf(e)
	p.packed -= e.packed.count
	e.packed = nil

	if p.packed == 0 {
		p.words = nil
		p.numbers = nil
	}
}
