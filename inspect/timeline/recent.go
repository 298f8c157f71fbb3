package timeline

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// RecentPeriod is how long before the end of a log an event counts as recent.
	RecentPeriod = 24 * time.Hour
	// maxRecentRecords limits how far back [ReadRecent] reads. An idle cluster writes about
	// 173,000 records a day.
	maxRecentRecords = 200_000
	// maxRecentEvents limits the length of each of the two lists in [Recent].
	maxRecentEvents = 1000
	// maxRecentText limits the characters of [Change.Text].
	maxRecentText = 300
	// maxRecentTopics limits the length of [Change.Topics].
	maxRecentTopics = 100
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
	// secret, and IsSecret is then true.
	//
	// For a broker registration, they are comma-separated endpoints. For cordoned log
	// directories, After holds the comma-separated IDs of the newly cordoned directories.
	Before   *string `json:"before,omitempty"`
	After    *string `json:"after,omitempty"`
	IsSecret bool    `json:"secret,omitempty"`
}

// ReadRecent returns the events of the last day of a log. end is the log's last record.
//
// The work is bounded: ReadRecent goes back beyond the newest snapshot only if an older
// snapshot, or the start of the log, is at most 200,000 records before the end.
func ReadRecent(log *metalog.Log, end image.Provenance) (*Recent, error) {
	// Validating a snapshot in advance would read it twice, so the first attempt trusts it.
	// After damage, a second attempt validates the snapshots and starts from an intact one.
	options := recentOptions(log, end)
	options.trustsSnapshots = true
	recent, timeline, err := collectRecent(log, end, options)
	if timeline != nil && timeline.Damaged {
		options.trustsSnapshots = false
		recent, _, err = collectRecent(log, end, options)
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
	recent, timeline, err := collectRecent(log, end, options)
	if err != nil || timeline.Damaged {
		return nil, nil, false
	}
	state := timeline.builder.Image()
	_, isInTransaction := timeline.builder.InTransaction()
	reachedEnd := state.Provenance == end || state.Provenance.Offset > end.Offset
	if isInTransaction || !reachedEnd {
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

// collectRecent collects the recent events that options selects. It also returns the timeline
// that it has read, which is nil only if reading could not start.
func collectRecent(log *metalog.Log, end image.Provenance, options Options) (*Recent, *Timeline, error) {
	timeline, err := Read([]*metalog.Log{log}, options)
	if err != nil {
		return nil, timeline, err
	}

	recent := &Recent{}
	cutoff := end.Timestamp - RecentPeriod.Milliseconds()

	// The events that precede the snapshot at which the replay starts are unknown.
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
		if isBootstrap && !slices.Contains(bootstrapKinds, event.Kind) {
			isBootstrap = false
		}
		if isBootstrap || isInternalTopicSetup(event) || changesNothing(event) {
			continue
		}

		switch {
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

	// Read a short log in full. A log that starts at offset 1 counts as complete, because a
	// running cluster may not serve offset 0.
	if earliest == 0 && logStart <= 1 {
		return 0
	}

	// Otherwise, prefer the oldest snapshot that is within the limit.
	for _, snapshot := range log.Snapshots {
		if snapshot.Offset >= max(earliest, logStart) {
			return snapshot.Offset
		}
	}
	return earliest
}

// isInternalTopicSetup reports whether event is a setting with which Kafka creates one of
// its own topics, such as __consumer_offsets.
func isInternalTopicSetup(event *Event) bool {
	return event.isTopicSetup && strings.HasPrefix(event.Edit.Resource.Name, "__")
}

// changesNothing reports whether event sets a configuration or a quota to the value that it
// already has. Tools that reconcile a desired state write many such records.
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
