package timeline

import "github.com/kraftctl/kraftctl/kraft/image"

// newestChanges is a ring buffer with the summaries of the last maxRecentEvents events. A
// busy cluster has hundreds of times as many events, so each summary reuses the memory of
// the one that it replaces.
type newestChanges struct {
	ring  []Change
	added int // the number of events so far, including the dropped ones
}

// add appends a summary of event. The result is valid until the next call.
func (n *newestChanges) add(event *Event) *Change {
	if len(n.ring) < maxRecentEvents {
		n.ring = append(n.ring, Change{})
	}
	entry := &n.ring[n.added%maxRecentEvents]
	n.added++

	*entry = Change{
		Time:   image.Timestamp(event.Time),
		Kind:   event.Kind,
		Topics: append(entry.Topics[:0], event.Topics[:min(len(event.Topics), maxRecentTopics)]...),
	}
	return entry
}

// list returns the changes, oldest first.
func (n *newestChanges) list() []Change {
	var list []Change
	for i := range n.ring {
		list = append(list, n.ring[(n.added+i)%len(n.ring)])
	}
	return list
}
