package timeline

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// newestChanges is a ring buffer with the summaries of the last maxRecentEvents events. A
// busy cluster has hundreds of times as many events, so each summary reuses the memory of
// the one that it replaces.
type newestChanges struct {
	ring  []pendingChange
	added int // the number of events so far, including the dropped ones
}

// A pendingChange is a [Change] whose Text may not be set yet. Most entries are overwritten,
// so the description of a folded event stays in a reusable buffer until it is needed.
type pendingChange struct {
	Change
	line []byte // if not empty, the source of Text
}

// add appends a summary of event, and reports whether that replaced the oldest entry.
func (n *newestChanges) add(event *Event) (dropped bool) {
	dropped = len(n.ring) == maxRecentEvents
	if !dropped {
		n.ring = append(n.ring, pendingChange{})
	}
	entry := &n.ring[n.added%maxRecentEvents]
	n.added++

	// The line of an event about partitions is valid only until the next event.
	entry.line = append(entry.line[:0], event.line...)
	entry.Change = Change{
		Time:   image.Timestamp(event.Time),
		Offset: event.Offset,
		Kind:   event.Kind,
		Text:   strings.Clone(text.Truncate(event.Text, maxRecentText)),
		Nodes:  append(entry.Nodes[:0], event.Nodes...),
		Topics: append(entry.Topics[:0], event.Topics[:min(len(event.Topics), maxRecentTopics)]...),
		Edit:   event.editOrZero(),
	}
	return dropped
}

// oldest returns the oldest entry. The buffer must not be empty.
func (n *newestChanges) oldest() *pendingChange { return &n.ring[n.added%len(n.ring)] }

// list returns the changes, oldest first.
func (n *newestChanges) list() []Change {
	var list []Change
	for i := range n.ring {
		entry := n.ring[(n.added+i)%len(n.ring)]
		if len(entry.line) > 0 {
			entry.Text = text.Truncate(string(entry.line), maxRecentText)
		}
		list = append(list, entry.Change)
	}
	return list
}

// newest returns the change that was added last, which must exist.
func (n *newestChanges) newest() *Change {
	return &n.ring[(n.added-1)%maxRecentEvents].Change
}
