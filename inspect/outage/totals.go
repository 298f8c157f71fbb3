package outage

// This file sums up the outages of each topic. Time in which several outages overlap counts once.

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"
	"time"
)

// A span is a period in Unix milliseconds.
type span struct{ start, end int64 }

// joins reports whether next, which is reported after s, overlaps or touches it. A stall is reported up to
// MaxBatchPauseMillis late. If next ends even earlier, a clock was set back.
func (s span) joins(next span) bool {
	return next.start <= s.end && s.start <= next.end+MaxBatchPauseMillis
}

func (s span) union(other span) span {
	return span{start: min(s.start, other.start), end: max(s.end, other.end)}
}

func (s span) length() int64 { return max(s.end-s.start, 0) }

// An openCount counts the outages that have not ended.
type openCount struct {
	count int
	since int64 // the time from which there has always been one
}

func (c *openCount) begin(time int64) {
	if c.count == 0 || time < c.since {
		c.since = time
	}
	c.count++
}

// end returns the length of the period that ends with the last outage, or 0 if others remain.
func (c *openCount) end(time int64) int64 {
	c.count--
	if c.count > 0 {
		return 0
	}
	return max(time-c.since, 0)
}

// A topicAccount sums up the outages of all topics with one name. A large cluster has 100,000 of them, so
// it has only what single stalls need, and fills one cache line.
type topicAccount struct {
	name     string
	index    int32 // in [topicAccounts.all]
	incident int32 // the number of the latest incident that lists the topic

	latest  span  // the latest period with outages of any level
	settled int64 // the length of the periods that no stall can reach any more

	firstPartitions uint64 // a bit for each affected partition

	details *accountDetails // nil until it is needed
}

// accountDetails are the parts of a [topicAccount] that most topics never need.
type accountDetails struct {
	earlier []span // the periods before the latest one that a stall can still reach

	open, openRecorded openCount
	recorded           int64
	isOngoing          bool

	otherPartitions map[uint32]uint64 // by block
}

// detailed returns the details, which it allocates if necessary.
func (a *topicAccount) detailed() *accountDetails {
	if a.details == nil {
		a.details = new(accountDetails)
	}
	return a.details
}

// cover includes a period in the upper bound. No later period will begin before horizon.
func (a *topicAccount) cover(s span, horizon int64) {
	if a.details != nil && a.details.open.count > 0 {
		s.start = min(s.start, a.details.open.since)
	}
	if !a.latest.joins(s) {
		if a.latest.end >= horizon {
			a.detailed().earlier = append(a.detailed().earlier, a.latest)
		} else {
			a.settled += a.latest.length()
		}
		a.latest = s
	}
	a.latest = a.latest.union(s)

	d := a.details
	if d == nil {
		return
	}
	for last := len(d.earlier) - 1; last >= 0 && d.earlier[last].joins(a.latest); last-- {
		a.latest = a.latest.union(d.earlier[last])
		d.earlier = d.earlier[:last]
	}
	for len(d.earlier) > 0 && d.earlier[0].end < horizon {
		a.settled += d.earlier[0].length()
		d.earlier = slices.Delete(d.earlier, 0, 1)
	}
}

// addPartition includes a partition among the affected ones.
func (a *topicAccount) addPartition(id int32) {
	const blockSize = 64
	block := uint32(id) / blockSize
	bit := uint64(1) << (uint32(id) % blockSize)
	if block == 0 {
		a.firstPartitions |= bit
		return
	}

	d := a.detailed()
	if d.otherPartitions == nil {
		d.otherPartitions = map[uint32]uint64{}
	}
	d.otherPartitions[block] |= bit
}

// A TopicTotal is the time in which at least one partition of a topic could not be written with acks=all.
type TopicTotal struct {
	Topic      string
	Partitions int           // the number of affected partitions
	UpTo       time.Duration // the recorded and the possible time
	Recorded   time.Duration
	IsOngoing  bool // the log ends during an outage
}

func (a *topicAccount) total() TopicTotal {
	return TopicTotal{
		Topic:      a.name,
		Partitions: a.partitionCount(),
		UpTo:       a.upTo(),
		Recorded:   a.recorded(),
		IsOngoing:  a.details != nil && a.details.isOngoing,
	}
}

func (a *topicAccount) partitionCount() int {
	count := bits.OnesCount64(a.firstPartitions)
	if a.details != nil {
		for _, block := range a.details.otherPartitions {
			count += bits.OnesCount64(block)
		}
	}
	return count
}

func (a *topicAccount) upTo() time.Duration {
	millis := a.settled + a.latest.length()
	if a.details != nil {
		for _, s := range a.details.earlier {
			millis += s.length()
		}
	}
	return toDuration(millis)
}

func (a *topicAccount) recorded() time.Duration {
	if a.details == nil {
		return 0
	}
	return toDuration(a.details.recorded)
}

// size is 0, because a total lists nothing.
func (a *topicAccount) size() int { return 0 }

// compare orders accounts by decreasing time, and then by name.
func (a *topicAccount) compare(other *topicAccount) int {
	order := cmp.Or(cmp.Compare(other.upTo(), a.upTo()), cmp.Compare(other.recorded(), a.recorded()))
	if order != 0 {
		return order
	}
	return strings.Compare(a.name, other.name)
}
