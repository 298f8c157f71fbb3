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
	options := Everything()
	options.Kinds = slices.Concat(changeKinds, degradationKinds)
	options.From = recentStart(log, end.Offset)
	line, err := Read([]*metalog.Log{log}, options)
	if err != nil {
		return nil, err
	}

	recent := &Recent{}
	cutoff := end.Timestamp - RecentPeriod.Milliseconds()
	if snapshot, ok := log.SnapshotBefore(options.From); ok && snapshot.Offset > 0 {
		taken, err := log.SnapshotTime(snapshot)
		if err != nil {
			return nil, err
		}
		recent.Since = image.Timestamp(max(taken, cutoff))
	}

	// The first controller writes the initial feature levels and users before any broker
	// can register. Those records do not change a running cluster.
	isBootstrap := options.From == 0
	for event, err := range line.Events() {
		if err != nil {
			return nil, err
		}
		isBootstrap = isBootstrap && slices.Contains(bootstrapKinds, event.Kind)
		switch {
		case isBootstrap, isInternalTopicSetup(event), changesNothing(event):
		case event.Time < cutoff:
			recent.Since = max(recent.Since, image.Timestamp(cutoff))
		case slices.Contains(degradationKinds, event.Kind):
			recent.Degradations = appendBounded(recent.Degradations, event)
		default:
			if len(recent.Changes) == maxRecentEvents {
				recent.Since = recent.Changes[1].Time
			}
			recent.Changes = appendBounded(recent.Changes, event)
		}
	}
	return recent, nil
}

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

// appendBounded appends the summary of an event, and drops the oldest entry of a full list.
func appendBounded(list []Change, event *Event) []Change {
	if len(list) == maxRecentEvents {
		list = list[1:]
	}
	return append(list, Change{
		Time:   image.Timestamp(event.Time),
		Offset: event.Offset,
		Kind:   event.Kind,
		Text:   strings.Clone(text.Shortened(event.Text, maxRecentText)),
		Nodes:  slices.Clone(event.Nodes),
		Topics: slices.Clone(event.Topics[:min(len(event.Topics), maxRecentTopics)]),
		Edit:   event.Edit,

		IsTopicSetup: event.isTopicSetup,
	})
}
