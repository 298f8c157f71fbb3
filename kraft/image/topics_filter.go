package image

import (
	"iter"
	"slices"
)

// This file has iterators that select partitions without converting each one from its
// compact stored form to a [Partition].

// Unsettled is like [Topics.All], but yields only the partitions that have no leader,
// have a replica outside the ISR, or are being reassigned.
func (t *Topics) Unsettled() iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		for _, topic := range t.inOrder() {
			for id, p := range topic.stored {
				if t.lists.isUnsettled(p) && !yield(topic, t.lists.view(id, p)) {
					return
				}
			}
		}
	}
}

// WithPlacement is like [Topics.All], but yields only the partitions whose placement,
// that is, their replicas and directories, satisfies matches. The argument of matches has
// only those two fields, and is valid only during the call.
func (t *Topics) WithPlacement(matches func(placement *Partition) bool) iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		var placement Partition // reused, because it escapes to the heap

		for _, topic := range t.inOrder() {
			for id, p := range topic.stored {
				placement.Replicas = topic.lists.ids.list(p.replicas)
				placement.Directories = topic.lists.directories(p)
				if matches(&placement) && !yield(topic, topic.lists.view(id, p)) {
					return
				}
			}
		}
	}
}

// HasReplicaOn reports whether any partition has a replica on a broker.
func (t *Topics) HasReplicaOn(broker int32) bool {
	for range t.WithPlacement(func(placement *Partition) bool { return slices.Contains(placement.Replicas, broker) }) {
		return true
	}
	return false
}
