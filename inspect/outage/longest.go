package outage

import "slices"

// The limits of a list, because a replica that flaps can cause millions of outages.
const (
	// MaxListed is the number of incidents, and of the outages of one kind, that a [Report] can list.
	MaxListed = 10_000

	defaultSizeLimit = 1_000_000 // see [Options.SizeLimit]
)

// A period is an outage, an incident or the total of a topic.
type period[T any] interface {
	*Outage | *Incident | *topicAccount
	compare(T) int // orders by decreasing duration
	size() int
}

// A longest keeps the longest periods, and counts all.
type longest[T period[T]] struct {
	limit, sizeLimit int // of kept

	kept  []T
	size  int // of kept
	total int

	longestDropped T // nil if all are kept
}

// add includes a complete period, and reports whether it is kept for now.
func (l *longest[T]) add(p T) bool {
	l.total++
	if l.longestDropped != nil && p.compare(l.longestDropped) > 0 {
		return false
	}
	l.kept = append(l.kept, p)
	l.size += p.size()

	// Dropping many at once keeps the cost of each period low.
	if len(l.kept) > 2*l.limit || l.size > 2*l.sizeLimit {
		l.trim()
	}
	return true
}

// trim sorts the periods, and drops those that exceed the limits. It always keeps the longest.
func (l *longest[T]) trim() {
	slices.SortFunc(l.kept, T.compare)
	l.size = 0
	for i, p := range l.kept {
		if i > 0 && (i == l.limit || l.size+p.size() > l.sizeLimit) {
			l.longestDropped = p
			l.kept = slices.Delete(l.kept, i, len(l.kept))
			return
		}
		l.size += p.size()
	}
}
