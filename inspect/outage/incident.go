package outage

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// An Incident is a period of overlapping outages of partitions.
type Incident struct {
	Recorded  time.Duration // the part in which the log shows a partition offline or below its minimum ISR
	IsClipped bool          // see [Outage.IsClipped]
	Outcome   Outcome       // Recovered, NotEnded or EndUnknown
	Evidence  Evidence

	span   span
	topics []*topicAccount // may have duplicates; empty while only the evidence is known
	number int32
}

// Start returns the earliest time at which the incident can have begun, in Unix milliseconds.
func (i *Incident) Start() int64 { return i.span.start }

// End returns the end of the incident's last outage, in Unix milliseconds.
func (i *Incident) End() int64 { return i.span.end }

// UpTo returns the recorded and the possible time.
func (i *Incident) UpTo() time.Duration { return toDuration(i.span.length()) }

// TopicCount returns the length of [Incident.Topics], without sorting the names.
func (i *Incident) TopicCount() int {
	indexes := sliceutil.Map(i.topics, func(a *topicAccount) int32 { return a.index })
	slices.Sort(indexes)
	return len(slices.Compact(indexes))
}

// Topics returns the sorted names of the affected topics.
func (i *Incident) Topics() []string {
	slices.SortFunc(i.topics, func(a, b *topicAccount) int { return strings.Compare(a.name, b.name) })
	i.topics = slices.Compact(i.topics)
	return sliceutil.Map(i.topics, func(a *topicAccount) string { return a.name })
}

// absorb includes an earlier incident that overlaps i.
func (i *Incident) absorb(earlier *Incident) {
	i.Evidence.merge(&earlier.Evidence)
	if len(earlier.topics) == 0 {
		return
	}
	i.span = i.span.union(earlier.span)
	i.Recorded += earlier.Recorded
	i.IsClipped = i.IsClipped || earlier.IsClipped
	i.topics = append(earlier.topics, i.topics...)
	i.number = earlier.number // the topics of the earlier incident are usually more
}

func (i *Incident) size() int { return len(i.topics) }

// compare orders incidents by decreasing duration, and then by time.
func (i *Incident) compare(other *Incident) int {
	return cmp.Or(cmp.Compare(other.UpTo(), i.UpTo()), cmp.Compare(i.number, other.number))
}

// Evidence is what the log shows during an incident. None of it need be the cause. The lists of brokers are sorted.
type Evidence struct {
	Leaderless time.Duration // an upper bound for the gaps in the quorum

	ShutDown      []int32 // began a controlled shutdown
	Fenced        []int32 // were fenced without one
	LostDirectory []int32
	Restarted     []int32
	Links         BrokenLinks // of the serving brokers that left an ISR

	UncleanElections int
}

// addCause includes the departure of a broker.
func (e *Evidence) addCause(cause Cause, broker int32) {
	switch cause {
	case ControlledShutdown:
		e.ShutDown = insertID(e.ShutDown, broker)
	case Fencing:
		e.Fenced = insertID(e.Fenced, broker)
	case DirectoryFailure:
		e.LostDirectory = insertID(e.LostDirectory, broker)
	}
}

func (e *Evidence) merge(other *Evidence) {
	e.Leaderless += other.Leaderless
	e.ShutDown = insertIDs(e.ShutDown, other.ShutDown)
	e.Fenced = insertIDs(e.Fenced, other.Fenced)
	e.LostDirectory = insertIDs(e.LostDirectory, other.LostDirectory)
	e.Restarted = insertIDs(e.Restarted, other.Restarted)
	e.Links.merge(&other.Links)
	e.UncleanElections += other.UncleanElections
}
