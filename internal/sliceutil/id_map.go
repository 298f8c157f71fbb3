package sliceutil

// maxSmallID is the highest ID that an [IDMap] stores in its slice.
const maxSmallID = 255

// An IDMap has a value for each node ID. For the small IDs that most clusters use, it is several times
// faster than a map, which matters in code that runs for each record. The zero value is ready for use.
type IDMap[V any] struct {
	small []V
	other map[int32]*V
}

// At returns the address of the value for id, which is initially the zero value. The address is valid
// until the next call.
func (m *IDMap[V]) At(id int32) *V {
	if id >= 0 && int(id) < len(m.small) {
		return &m.small[id]
	}
	if id >= 0 && id <= maxSmallID {
		m.small = append(m.small, make([]V, int(id)+1-len(m.small))...)
		return &m.small[id]
	}

	value := m.other[id]
	if value == nil {
		if m.other == nil {
			m.other = map[int32]*V{}
		}
		value = new(V)
		m.other[id] = value
	}
	return value
}
