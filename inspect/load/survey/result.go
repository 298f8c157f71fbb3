package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A Result describes how one release loads one directory.
type Result struct {
	Directory string          `json:"directory"`    // path of the log directory, for messages
	Release   release.Release `json:"kafkaVersion"` // release that was checked, such as "4.3"
	Verdict   Verdict         `json:"verdict"`
	NodeID    *int32          `json:"nodeId,omitempty"`
	ClusterID string          `json:"clusterId,omitempty"`
	Reads     Reads           `json:"reads"`             // what the release would load
	Features  []Feature       `json:"features"`          // feature levels that the release would load, by name
	Obstacles []Obstacle      `json:"obstacles"`         // in the order in which the node encounters them
	Upgrade   *Upgrade        `json:"upgrade,omitempty"` // nil unless Verdict is [Loads]

	// The remaining fields decide how the obstacles can be removed.

	ConfigFile string `json:"configFile,omitempty"` // "" if it is unknown

	// CorruptionIsFatal is true if Kafka cannot recover from the damaged files.
	CorruptionIsFatal bool `json:"corruptionIsFatal,omitempty"`
	// IsTopic is true if the log belongs to a topic, and not to the cluster metadata.
	IsTopic bool `json:"isTopic,omitempty"`

	// InitializesLog is true if the node would write the initial records to its empty log.
	InitializesLog bool `json:"initializesLog,omitempty"`
	// IsUnused is true if the directory has no trace of an earlier start.
	IsUnused bool `json:"unused,omitempty"`
	// SkipsSnapshotRecords is true if the release does not load the bootstrap snapshot's metadata records.
	SkipsSnapshotRecords bool `json:"skipsSnapshotRecords,omitempty"`

	// HasNoRivalVoter is true if the node is known to be the only voter, or to be only a broker.
	HasNoRivalVoter bool `json:"noRivalVoter,omitempty"`
	// ConfiguredVoters and RecordedVoters are set for [VotersDiffer].
	ConfiguredVoters []int32 `json:"configuredVoters,omitempty"`
	RecordedVoters   []int32 `json:"recordedVoters,omitempty"`

	// InvalidTopics is set for [TopicConfig].
	InvalidTopics *InvalidTopics `json:"invalidTopics,omitempty"`

	// HasFutureRegistration is true if the node has registered support for a feature level that
	// no known release supports.
	HasFutureRegistration bool `json:"-"`

	// UnreadRecords are the records that the release would load, but that kraftctl cannot read.
	UnreadRecords metalog.Extensions `json:"-"`

	// SnapshotConfigs has the dynamic broker configs in the snapshot that the release loads, by
	// broker ID, or "" for the cluster-wide defaults. It contains secrets.
	SnapshotConfigs map[string]map[string]string `json:"-"`

	// TopicConfigs has followed the records that the node loads.
	TopicConfigs *revival.Tracker `json:"-"`
}

// InvalidTopics lists the topics whose [SegmentBytesKey] is too low for a release.
type InvalidTopics struct {
	Values       map[string]string `json:"values"` // by topic
	Minimum      int64             `json:"minimum"`
	KafkaMessage string            `json:"kafkaMessage"`
}

// A Verdict is the outcome of loading a directory.
type Verdict string

// The verdicts of a result.
const (
	Loads         Verdict = "loads"             // the release starts and loads all metadata
	LoadsIgnoring Verdict = "loads-but-ignores" // the release starts but ignores some metadata
	Damaged       Verdict = "damaged"           // damaged files are the only obstacle
	Fails         Verdict = "does-not-load"     // the release fails to start
	MustNotStart  Verdict = "must-not-start"    // the node would start, but lose data or never become ready
)

// Reads describes the records that a release loads from a directory.
type Reads struct {
	// EndOffset is the offset after the last record that is read, or 0 if there is no log.
	EndOffset int64 `json:"endOffset"`
	// Records is the number of metadata records in the snapshot and the segments.
	Records int64 `json:"recordCount"`
	// Bootstrap is the source of the initial records of an empty log: the name of a file,
	// "default", "leader" or "elsewhere". It is "" if the log has metadata records.
	Bootstrap string `json:"bootstrap,omitempty"`
}

// The values of [Reads.Bootstrap] that are not file names.
const (
	InitializedByDefault = "default"   // the release uses its default settings
	InitializedByLeader  = "leader"    // the node fetches the records from the active controller
	InitializedElsewhere = "elsewhere" // the directory is not the node's metadata directory
)

// A Feature is a feature level that the release would load.
type Feature struct {
	Name  string `json:"name"`
	Level int16  `json:"level"`
	// Lowest and Highest bound the levels that the release supports. Both are 0 for a
	// feature that it does not know.
	Lowest  int16 `json:"lowest"`
	Highest int16 `json:"highest"`
}

// An Upgrade is an upgrade of metadata.version that is possible once all nodes run the release.
type Upgrade struct {
	From       int16 `json:"fromLevel"`
	To         int16 `json:"toLevel"`
	Reversible bool  `json:"reversible"` // whether metadata.version can be downgraded to From again
	// BlockedBy lists former voters whose registrations make Kafka reject the upgrade.
	BlockedBy []int32 `json:"blockedBy,omitempty"`
	// OldBrokers lists the fenced brokers whose registrations do the same.
	OldBrokers []int32 `json:"oldBrokers,omitempty"`
}

// verdicts lists the verdict that each effect causes, the most severe first.
var verdicts = []struct {
	effect  Effect
	verdict Verdict
}{
	{Stops, Fails},
	{Harms, MustNotStart},
	{Breaks, Damaged},
	{Hides, LoadsIgnoring},
}

// verdict returns the verdict that follows from the most severe effect of the obstacles.
func (r *Result) verdict() Verdict {
	for _, v := range verdicts {
		if r.Has(func(o Obstacle) bool { return o.Effect == v.effect }) {
			return v.verdict
		}
	}
	return Loads
}

// Has reports whether match returns true for any obstacle.
func (r *Result) Has(match func(Obstacle) bool) bool {
	return slices.ContainsFunc(r.Obstacles, match)
}

// IsFatal reports whether o keeps the node from starting.
func (r *Result) IsFatal(o Obstacle) bool {
	return o.Effect == Stops || o.Effect == Breaks && r.CorruptionIsFatal
}

// FailsToLoad reports whether the node will exit while it loads the directory.
func (r *Result) FailsToLoad() bool { return r.Has(r.IsFatal) }

// HasFault reports whether the node will exit, or will start despite corruption.
func (r *Result) HasFault() bool { return r.FailsToLoad() || r.Has(Obstacle.IsCorruption) }

// HasKind reports whether there is an obstacle of the given kind.
func (r *Result) HasKind(kind Kind) bool {
	return r.Has(func(o Obstacle) bool { return o.Kind == kind })
}
