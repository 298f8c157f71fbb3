package timeline

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// RecentPeriod is how long before the end of a log an event counts as recent.
	RecentPeriod = 24 * time.Hour
	// maxRecentRecords limits how far back [ReadRecent] reads. An idle cluster writes about
	// 173,000 records a day.
	maxRecentRecords = 200_000
	maxRecentEvents  = 1000 // of each of the two lists in [Recent]
	maxRecentText    = 300  // characters
	maxRecentTopics  = 100  // of one event
)

// The kinds of events that make up [Recent.Changes] and [Recent.Degradations].
var (
	changeKinds = []Kind{
		ConfigChanged, ACLAdded, ACLRemoved, QuotaChanged, UserChanged, FeatureChanged, TopicDeleted, PartitionsAdded,
		BrokerRegistered, BrokerUnregistered, DirectoryCordoned, VoterAdded, VoterRemoved,
		ReassignmentBegun, ReassignmentEnded, ReassignmentCancelled, LeaderUnclean,
	}
	degradationKinds = []Kind{ISRShrunk, PartitionOffline, BrokerFenced}
)

// Recent is what happened shortly before the end of a metadata log. It contains no secrets.
type Recent struct {
	// Since is the time from which the lists are complete. It is zero if the log was read
	// from its first record.
	Since image.Timestamp `json:"since,omitzero"`

	// Changes are what operators and their tools did. Degradations are the events in which
	// a broker or a partition became less available. Both are sorted oldest first.
	Changes      []Change `json:"changes,omitempty"`
	Degradations []Change `json:"degradations,omitempty"`
}

// Change is the summary of an [Event]. Its strings come from the log and are not escaped.
type Change struct {
	Time   image.Timestamp `json:"time"`
	Offset int64           `json:"offset"`
	Kind   Kind            `json:"kind"`
	Text   string          `json:"text"`
	Nodes  []int32         `json:"nodeIds,omitempty"`
	Topics []string        `json:"topics,omitempty"`
	Edit   Edit            `json:"edit,omitzero"`

	// IsTopicSetup is true for a configuration with which a topic was created.
	IsTopicSetup bool `json:"topicSetup,omitempty"`
}

// Edit describes an event that replaces one value, in enough detail to revert the event.
type Edit struct {
	// Subject identifies the value among the events of all kinds. It is empty if the event
	// does not replace a value.
	Subject string `json:"subject,omitempty"`

	Resource image.Resource      `json:"resource,omitzero"` // of a configuration
	Entity   []image.QuotaEntity `json:"entity,omitempty"`  // of a quota
	ACL      *image.ACL          `json:"acl,omitempty"`

	// Key is the name of the configuration, quota or feature.
	Key string `json:"key,omitempty"`

	// Before and After are nil if the value is not set. They point to "" if the value is
	// secret, and IsSecret is then true. For a registration, they are the broker's endpoints.
	// For a cordon, After has the IDs of the newly cordoned directories. Commas separate both lists.
	Before   *string `json:"before,omitempty"`
	After    *string `json:"after,omitempty"`
	IsSecret bool    `json:"secret,omitempty"`
}

// ReadRecent returns the events of the last day of a log. end is the log's last record.
//
// The work is bounded: ReadRecent goes back beyond the newest snapshot only if an older
// snapshot, or the start of the log, is at most 200,000 records before the end.
func ReadRecent(log *metalog.Log, end image.Provenance) (*Recent, error) {
	// Checking the snapshot in advance would read it twice. That is necessary only after
	// damage, to start from an older snapshot instead.
	options := recentOptions(log, end)
	options.trustsSnapshots = true
	recent, timeline, err := readRecent(log, end, options)
	if timeline != nil && timeline.Damaged {
		options.trustsSnapshots = false
		recent, _, err = readRecent(log, end, options)
	}
	return recent, err
}

// LoadWithRecent returns the results of [image.Load] and [ReadRecent] for the end of a log,
// from a single replay.
//
// It returns false if one replay cannot serve both: the log is damaged or unreadable, ends
// inside a transaction, or has recent events before its newest snapshot. The caller must
// then call the two functions, which also report any error.
func LoadWithRecent(log *metalog.Log) (*image.Image, *Recent, bool) {
	last, err := log.End()
	if err != nil || len(log.Segments) == 0 {
		return nil, nil, false
	}

	end := image.Provenance{Offset: last.Offset - 1, Epoch: last.Epoch, Timestamp: last.Time}
	options := recentOptions(log, end)
	options.trustsSnapshots = true
	if newest, found := log.SnapshotBefore(metalog.End); found && newest.Offset > options.From {
		return nil, nil, false
	}

	// A running node may append records during the replay. They change the state but hardly
	// the period that counts as recent.
	recent, timeline, err := readRecent(log, end, options)
	if err != nil || timeline.Damaged {
		return nil, nil, false
	}
	state := timeline.builder.Image()
	_, isInTransaction := timeline.builder.InTransaction()
	missesEnd := state.Provenance != end && state.Provenance.Offset <= end.Offset
	if isInTransaction || missesEnd {
		return nil, nil, false
	}
	return state, recent, true
}

// recentOptions selects the changes and degradations shortly before end.
func recentOptions(log *metalog.Log, end image.Provenance) Options {
	options := DefaultOptions()
	options.Kinds = slices.Concat(changeKinds, degradationKinds)
	options.From = recentStart(log, end.Offset)
	return options
}

// readRecent collects the recent events that options selects. It also returns the timeline
// that it has read, which is nil only if reading could not start.
func readRecent(log *metalog.Log, end image.Provenance, options Options) (*Recent, *Timeline, error) {
	timeline, err := Read([]*metalog.Log{log}, options)
	if err != nil {
		return nil, timeline, err
	}

	recent := &Recent{}
	cutoff := end.Timestamp - RecentPeriod.Milliseconds()
	if snapshot, ok := log.SnapshotBefore(options.From); ok && snapshot.Offset > 0 {
		taken, err := log.SnapshotTime(snapshot)
		if err != nil {
			return nil, timeline, err
		}
		recent.Since = image.Timestamp(max(taken, cutoff))
	}

	// The first controller writes the initial feature levels and users before any broker
	// can register. Those records do not change a running cluster.
	isBootstrap := options.From == 0
	var changes, degradations newestChanges
	for event, err := range timeline.rawEvents() {
		if err != nil {
			return nil, timeline, err
		}
		isBootstrap = isBootstrap && slices.Contains(bootstrapKinds, event.Kind)
		switch {
		case isBootstrap, isInternalTopicSetup(event), changesNothing(event):
			// These events are not changes to a running cluster.
		case event.Time < cutoff:
			recent.Since = max(recent.Since, image.Timestamp(cutoff))
		case slices.Contains(degradationKinds, event.Kind):
			degradations.add(event)
		default:
			if dropped := changes.add(event); dropped {
				recent.Since = changes.oldest().Time
			}
		}
	}

	recent.Changes = changes.list()
	recent.Degradations = degradations.list()
	return recent, timeline, nil
}

// bootstrapKinds are the kinds of events that a new cluster's first controller produces.
var bootstrapKinds = []Kind{FeatureChanged, ConfigChanged, UserChanged, VoterAdded}

// recentStart returns the offset from which [ReadRecent] reports events.
func recentStart(log *metalog.Log, end int64) int64 {
	earliest := max(0, end-maxRecentRecords)
	logStart := int64(0)
	if len(log.Segments) > 0 {
		logStart = log.Segments[0].Offset
	}

	// A running cluster may not serve offset 0.
	if earliest == 0 && logStart <= 1 {
		return 0
	}
	for _, snapshot := range log.Snapshots {
		if snapshot.Offset >= max(earliest, logStart) {
			return snapshot.Offset
		}
	}
	return earliest
}

// isInternalTopicSetup detects the settings with which Kafka creates one of its own topics.
func isInternalTopicSetup(event *Event) bool {
	return event.isTopicSetup && strings.HasPrefix(event.Edit.Resource.Name, "__")
}

// changesNothing detects a configuration or a quota that is set to the value that it already
// has. Tools that reconcile a desired state write many such records.
func changesNothing(event *Event) bool {
	edit := event.Edit
	if event.Kind != ConfigChanged && event.Kind != QuotaChanged {
		return false
	}
	if edit.Before == nil || edit.After == nil {
		return edit.Before == edit.After
	}
	return !edit.IsSecret && *edit.Before == *edit.After
}

// newestChanges keeps the summaries of the last maxRecentEvents events. A busy cluster has
// hundreds of times as many events, so each reuses the memory of the event that it replaces.
type newestChanges struct {
	ring  []pendingChange
	added int
}

// pendingChange is a [Change] whose Text, if line is not empty, is still to be made from line.
type pendingChange struct {
	Change
	line []byte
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
		Edit:   event.Edit,

		IsTopicSetup: event.isTopicSetup,
	}
	return dropped
}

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
