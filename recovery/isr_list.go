package recovery

import (
	"encoding/json"
	"iter"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/varint"
)

// nilISRLength is the packed length of a nil ISR.
const nilISRLength = -1

// ISRList holds the in-sync replica sets (ISRs) of a topic, by partition number. Its JSON
// form is a list of lists of broker IDs. In memory it is packed, because a plan can have
// millions of ISRs.
type ISRList struct {
	count int // the number of partitions
	// packed has the length of each ISR, or nilISRLength, followed by its broker IDs.
	packed varint.Writer
}

// newISRList packs the ISRs of a topic, which are indexed by partition.
func newISRList(isrs [][]int32) ISRList {
	var packed varint.Writer
	for _, isr := range isrs {
		// The hash of a plan distinguishes null from an empty list.
		if isr == nil {
			packed.Int(nilISRLength)
			continue
		}
		packed.Int(int64(len(isr)))
		for _, id := range isr {
			packed.Int32(id)
		}
	}
	return ISRList{count: len(isrs), packed: slices.Clone(packed)} // Clone drops spare capacity
}

// Len returns the number of partitions.
func (l ISRList) Len() int {
	return l.count
}

// All yields the ISR of each partition.
func (l ISRList) All() iter.Seq[[]int32] {
	return func(yield func([]int32) bool) {
		for unread := varint.Reader(l.packed); len(unread) > 0; {
			if !yield(readISR(&unread)) {
				return
			}
		}
	}
}

// readISR reads one packed ISR.
func readISR(unread *varint.Reader) []int32 {
	length := unread.Int()
	if length == nilISRLength {
		return nil
	}
	isr := make([]int32, length)
	for i := range isr {
		isr[i] = unread.Int32()
	}
	return isr
}

// Of returns the ISR of one partition, or nil if the list has no such partition. It
// skips all earlier ISRs, so use [ISRList.All] to visit many partitions.
func (l ISRList) Of(partition int32) []int32 {
	if partition < 0 || int(partition) >= l.count {
		return nil
	}
	unread := varint.Reader(l.packed)
	for range partition {
		for range unread.Int() {
			unread.Int32()
		}
	}
	return readISR(&unread)
}

// MarshalJSON implements [json.Marshaler].
func (l ISRList) MarshalJSON() ([]byte, error) {
	return appendISRs(nil, l), nil
}

// appendISRs appends the compact JSON form of l to data.
func appendISRs(data []byte, l ISRList) []byte {
	data = append(data, '[')
	unread := varint.Reader(l.packed)
	for partition := range l.count {
		if partition > 0 {
			data = append(data, ',')
		}
		length := unread.Int()
		if length == nilISRLength {
			data = append(data, "null"...)
			continue
		}

		data = append(data, '[')
		for i := range length {
			if i > 0 {
				data = append(data, ',')
			}
			data = strconv.AppendInt(data, unread.Int(), 10)
		}
		data = append(data, ']')
	}
	return append(data, ']')
}

// UnmarshalJSON implements [json.Unmarshaler].
func (l *ISRList) UnmarshalJSON(data []byte) error {
	var isrs [][]int32
	if err := json.Unmarshal(data, &isrs); err != nil {
		return err
	}
	*l = newISRList(isrs)
	return nil
}
