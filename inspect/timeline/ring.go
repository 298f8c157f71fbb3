package timeline

// A ring keeps the last elements of a long sequence. limit must be positive before any is added.
type ring[E any] struct {
	limit  int
	slots  []E
	oldest int // an index into slots
}

// next returns the slot for a new element, which is valid until the next call. In a full ring, the
// slot still has the oldest element, so that the caller can reuse that element's memory.
func (r *ring[E]) next() *E {
	if len(r.slots) < r.limit {
		r.slots = append(r.slots, *new(E))
		return &r.slots[len(r.slots)-1]
	}
	slot := &r.slots[r.oldest]
	r.oldest = (r.oldest + 1) % r.limit
	return slot
}

// all yields the elements, oldest first.
func (r *ring[E]) all(yield func(E) bool) {
	for i := range r.slots {
		if !yield(r.slots[(r.oldest+i)%len(r.slots)]) {
			return
		}
	}
}
