package image

import "iter"

// This file has iterators that select partitions without converting each one from its
// compact stored form to a [Partition].

// Unsettled is like [Topics.All], but yields only the partitions that have no leader,
// have a replica outside the ISR, or are being reassigned. It skips the others at almost
// no cost.
func (t *Topics) Unsettled() iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		for _, chunk := range t.findUnsettled() {
			for _, found := range chunk {
				if !yield(found.topic, t.lists.view(found.id, &found.state)) {
					return
				}
			}
		}
	}
}

// unsettledPartition is a copy of a partition that [Topics.Unsettled] yields.
type unsettledPartition struct {
	topic *Topic
	id    int32
	state partition
}

// findUnsettled returns the partitions that [Topics.Unsettled] yields. They are split into
// chunks, because growing a single slice costs more than the search. The result is cached
// until a topic or a partition changes, because callers iterate many times.
func (t *Topics) findUnsettled() [][]unsettledPartition {
	if len(t.byName) == 0 {
		return nil
	}
	if cached := t.lists.unsettled.Load(); cached != nil {
		return *cached
	}

	const chunkSize = 512
	var chunks [][]unsettledPartition
	for _, topic := range t.inOrder() {
		for id, p := range topic.stored {
			if !t.lists.isUnsettled(p) {
				continue
			}
			if len(chunks) == 0 || len(chunks[len(chunks)-1]) == chunkSize {
				chunks = append(chunks, make([]unsettledPartition, 0, chunkSize))
			}
			last := &chunks[len(chunks)-1]
			*last = append(*last, unsettledPartition{topic: topic, id: id, state: *p})
		}
	}
	t.lists.unsettled.Store(&chunks)
	return chunks
}

// forgetUnsettled clears the cache of [Topics.findUnsettled]. It must be called whenever
// a topic or a partition changes.
func (l *listPool) forgetUnsettled() {
	// An atomic load is much cheaper than a store, and this runs for nearly every record.
	if l.unsettled.Load() != nil {
		l.unsettled.Store(nil)
	}
}

// placementResult is a cached result of the predicate of [Topics.WithPlacement].
type placementResult struct {
	replicas, dirs uint32 // the placement, as in [partition]
	isSet          bool
	matches        bool
}

// WithPlacement is like [Topics.All], but yields only the partitions whose placement,
// that is, their replicas and directories, satisfies matches. The argument of matches has
// only those two fields, and is valid only during the call. Many partitions share a
// placement, so matches is called for few of them.
func (t *Topics) WithPlacement(matches func(placement *Partition) bool) iter.Seq2[*Topic, Partition] {
	const (
		cacheSize      = 4096
		hashMultiplier = 31
	)
	return func(yield func(*Topic, Partition) bool) {
		// A placement replaces any other that hashes to the same slot of the cache.
		var cache [cacheSize]placementResult
		var placement Partition // reused, because it escapes to the heap

		for _, topic := range t.inOrder() {
			for id, p := range topic.stored {
				slot := &cache[(p.replicas*hashMultiplier+p.dirs)%cacheSize]
				isCached := slot.isSet && slot.replicas == p.replicas && slot.dirs == p.dirs
				if !isCached {
					placement.Replicas = topic.lists.ids.list(p.replicas)
					placement.Directories = topic.lists.directories(p)
					*slot = placementResult{
						replicas: p.replicas,
						dirs:     p.dirs,
						isSet:    true,
						matches:  matches(&placement),
					}
				}
				if !slot.matches {
					continue
				}
				if !yield(topic, topic.lists.view(id, p)) {
					return
				}
			}
		}
	}
}
