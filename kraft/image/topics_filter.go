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
	return t.filter(t.lists.isUnsettled)
}

// UnsettledTopics returns the topics of the partitions in [Topics.Unsettled], in unspecified order.
func (t *Topics) UnsettledTopics() []*Topic {
	var topics []*Topic
	for _, topic := range t.byID {
		if topic.HasUnsettled() {
			topics = append(topics, topic)
		}
	}
	return topics
}

// HasUnsettled reports whether [Topics.Unsettled] includes a partition of t. Unlike that method,
// it does not sort the topics.
func (t *Topic) HasUnsettled() bool {
	for _, p := range t.stored {
		if t.lists.isUnsettled(p) {
			return true
		}
	}
	return false
}

// Offline is like [Topics.All], but yields only the partitions that have no leader.
func (t *Topics) Offline() iter.Seq2[*Topic, Partition] {
	return t.filter(func(p *partition) bool { return p.leader < 0 })
}

// Reassigning is like [Topics.All], but yields only the partitions that are being reassigned.
func (t *Topics) Reassigning() iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		if t.Len() == 0 {
			return // the zero value has no lists
		}
		// Reassignments are rare, and the shared lists are far fewer than the partitions.
		if slices.ContainsFunc(t.lists.rare.lists, hasReassignment) {
			t.filter(t.lists.isReassigning)(yield)
		}
	}
}

// WithReplicaOn is like [Topics.All], but yields only the partitions that have a replica on a
// broker that satisfies matches.
func (t *Topics) WithReplicaOn(matches func(broker int32) bool) iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		if t.Len() == 0 {
			return // the zero value has no lists
		}
		hasMatch := t.markLists(matches)
		t.filter(func(p *partition) bool { return hasMatch[p.replicas] })(yield)
	}
}

// WithInSync is like [Topics.All], but yields only the partitions that have one of the given brokers
// in their ISR.
func (t *Topics) WithInSync(brokers ...int32) iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		if t.Len() == 0 {
			return // the zero value has no lists
		}
		hasMatch := t.markLists(func(id int32) bool { return slices.Contains(brokers, id) })
		t.filter(func(p *partition) bool { return hasMatch[p.isr] })(yield)
	}
}

// markLists tells for each stored list of brokers, by its number, whether one of them satisfies matches.
// Many partitions share a list, so each is examined only once.
func (t *Topics) markLists(matches func(broker int32) bool) []bool {
	hasMatch := make([]bool, len(t.lists.ids.lists)+1)
	for number := range hasMatch {
		hasMatch[number] = slices.ContainsFunc(t.lists.ids.list(uint32(number)), matches)
	}
	return hasMatch
}

// filter is like [Topics.All], but yields only the partitions whose stored form satisfies matches.
func (t *Topics) filter(matches func(*partition) bool) iter.Seq2[*Topic, Partition] {
	return func(yield func(*Topic, Partition) bool) {
		for _, topic := range t.inOrder() {
			for id, p := range topic.stored {
				if matches(p) && !yield(topic, t.lists.view(id, p)) {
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
	for _, topic := range t.byName {
		for _, p := range topic.stored {
			if slices.Contains(t.lists.ids.list(p.replicas), broker) {
				return true
			}
		}
	}
	return false
}
