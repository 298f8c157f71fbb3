package outage

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A Kind tells what was unavailable.
type Kind string

// The kinds of outages.
const (
	QuorumLeaderless Kind = "quorum-leaderless"
	PartitionStalled Kind = "partition-stalled"
	PartitionOffline Kind = "partition-offline"
	UnderMinISR      Kind = "under-min-isr"
	BrokerFenced     Kind = "broker-fenced"
	DirectoryFailed  Kind = "directory-failed"
)

// An Outcome is the way in which an outage ended.
type Outcome string

// The outcomes of outages.
const (
	Recovered       Outcome = "recovered"
	WentOffline     Outcome = "offline"       // another outage of the partitions follows
	WentUnderMinISR Outcome = "under-min-isr" // likewise
	Removed         Outcome = "removed"       // a deleted topic, an unregistered broker or a replaced directory
	NotEnded        Outcome = "not-ended"     // the log ends during the outage
	EndUnknown      Outcome = "unknown"       // the later records are not selected, missing or inconclusive
)

// HasEnd reports whether a record has ended an outage with this outcome.
func (o Outcome) HasEnd() bool { return o != NotEnded && o != EndUnknown }

// A Cause is what the log records together with the start of an outage, or with the end of a stall.
type Cause string

// The causes of outages.
const (
	ControlledShutdown Cause = "controlled-shutdown"
	Fencing            Cause = "fencing" // without the record of a controlled shutdown
	DirectoryFailure   Cause = "directory-failure"

	// CauseNotShown is the cause of an outage whose start is not among the records that were read.
	CauseNotShown Cause = "not-shown"
)

// These values stand for the ID of a node.
const (
	NoNode        int32 = -1
	UnshownBroker int32 = -2 // a broker has departed, but the record does not show which
)

// A Position is the offset of a record, and its time in Unix milliseconds.
type Position struct{ Offset, Time int64 }

// An Outage is a period in which the quorum, a broker, a log directory or some partitions were unavailable.
type Outage struct {
	Kind    Kind
	Outcome Outcome

	// Offset and Start belong to the record that began the outage, EndOffset and End to the record that ended
	// it. Without such a record, they are the bounds of what was read. Times are in Unix milliseconds.
	// See also [Outage.IsUpperBound].
	Offset, EndOffset int64
	Start, End        int64

	// IsClipped is true if the start precedes the selected range, or the records that show the outage.
	IsClipped bool

	// Broker is the broker that was unavailable, that lost the directory, or whose departure began the
	// outage of the partitions. It is NoNode if there is none.
	Broker    int32
	Directory metadata.UUID // for DirectoryFailed
	MinISR    int           // for UnderMinISR, the number of in-sync replicas that was required at the start
	Election  Election      // for QuorumLeaderless

	trigger    *trigger
	accounts   *topicAccounts // nil if there are no partitions
	partitions []listedPartition
	isSorted   bool // see [Outage.sortPartitions]
}

// An Election ends a gap in the quorum.
type Election struct {
	Epoch  int32
	Leader int32 // may be NoNode
}

type partition struct {
	topic *topicAccount
	id    int32
}

// A listedPartition is a [partition] in half the memory, because the outages of a large cluster list millions.
type listedPartition struct {
	topic int32 // see [topicAccount.index]
	id    int32
}

func (p partition) listed() listedPartition { return listedPartition{topic: p.topic.index, id: p.id} }

// Cause returns what the log records as the reason for the outage, or "".
func (o *Outage) Cause() Cause {
	if o.trigger.cause == CauseNotShown {
		return ""
	}
	return o.trigger.cause
}

// IsUpperBound reports whether no record marks the start, so that Start is the earliest possible time.
func (o *Outage) IsUpperBound() bool { return o.Kind == PartitionStalled || o.Kind == QuorumLeaderless }

// BeganEarlier reports whether the outage began before Start. Kafka records a crash only when the broker's
// session expires, and the failure of a directory only when the broker reports it.
func (o *Outage) BeganEarlier() bool {
	if o.IsUpperBound() || o.IsClipped {
		return o.IsClipped
	}
	return o.trigger.cause != "" && o.trigger.cause != ControlledShutdown
}

// Duration returns the time from Start to End, or 0 if a clock was set back by more than that.
func (o *Outage) Duration() time.Duration { return toDuration(o.End - o.Start) }

// PartitionCount returns the number of affected partitions.
func (o *Outage) PartitionCount() int {
	o.sortPartitions()
	return len(o.partitions)
}

// Partitions yields the topic and the number of each affected partition, in ascending order.
func (o *Outage) Partitions() iter.Seq2[string, int32] {
	o.sortPartitions()
	return func(yield func(string, int32) bool) {
		for _, p := range o.partitions {
			if !yield(o.accounts.all[p.topic].name, p.id) {
				return
			}
		}
	}
}

// Topics returns the sorted names of the affected topics.
func (o *Outage) Topics() []string {
	o.sortPartitions()
	var names []string
	for i, p := range o.partitions {
		if i == 0 || p.topic != o.partitions[i-1].topic {
			names = append(names, o.accounts.all[p.topic].name)
		}
	}
	return names
}

// sortPartitions also removes duplicates, because a partition that flaps joins an outage several times.
// Most outages are never shown, and are not sorted.
func (o *Outage) sortPartitions() {
	if o.isSorted || len(o.partitions) <= 1 {
		return
	}
	ranks := o.accounts.ranksByName()
	slices.SortFunc(o.partitions, func(a, b listedPartition) int {
		if a.topic != b.topic {
			return cmp.Compare(ranks[a.topic], ranks[b.topic])
		}
		return cmp.Compare(a.id, b.id)
	})
	o.partitions = slices.Compact(o.partitions)
	o.isSorted = true
}

// add includes a partition whose own outage has the given bounds.
func (o *Outage) add(p partition, start, end Position) {
	o.Offset = min(o.Offset, start.Offset)
	o.Start = min(o.Start, start.Time)
	o.EndOffset = max(o.EndOffset, end.Offset)
	o.End = max(o.End, end.Time)
	o.partitions = append(o.partitions, p.listed())
}

// inherit takes the cause from the part of the outage that precedes the selected range, unless that is nil.
func (o *Outage) inherit(earlier *Outage) {
	if earlier != nil {
		o.trigger = earlier.trigger
		o.IsClipped = true
	}
}

// hasKnownStart reports whether o is not nil, and its start was among the records.
func (o *Outage) hasKnownStart() bool { return o != nil && o.trigger.cause != CauseNotShown }

func (o *Outage) size() int { return len(o.partitions) }

// compare orders outages by decreasing duration, and then by their place in the log.
func (o *Outage) compare(other *Outage) int {
	if order := cmp.Compare(other.Duration(), o.Duration()); order != 0 {
		return order
	}
	if order := cmp.Compare(o.Offset, other.Offset); order != 0 {
		return order
	}
	return cmp.Or(
		cmp.Compare(o.EndOffset, other.EndOffset),
		cmp.Compare(o.Kind, other.Kind),
		cmp.Compare(o.Broker, other.Broker),
		slices.Compare(o.Directory[:], other.Directory[:]),
		cmp.Compare(o.Outcome, other.Outcome),
		cmp.Compare(o.MinISR, other.MinISR),
		cmp.Compare(o.trigger.offset, other.trigger.offset),
	)
}

// toDuration converts milliseconds. They are negative only if a clock was set back.
func toDuration(millis int64) time.Duration { return time.Duration(max(millis, 0)) * time.Millisecond }

// isWithin reports whether two times are at most limit apart.
func isWithin(a, b, limit int64) bool { return max(a-b, b-a) <= limit }
