package survey

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Effect is the consequence of an obstacle for the node.
type Effect string

// The effects of an obstacle, from the most to the least severe. The most severe effect in a
// result determines its [Verdict].
const (
	// Stops means that the node fails while it loads the directory. It causes [Fails].
	Stops Effect = "stops"
	// Harms means that the node can load the directory, but starting it is unsafe: other
	// nodes fail, data is lost, or the node never becomes ready. It causes [MustNotStart].
	Harms Effect = "harms"
	// Breaks means that a file is corrupt, truncated or missing. It causes [Damaged].
	Breaks Effect = "damaged"
	// Hides means that the node starts without some of the metadata in the directory. It
	// causes [LoadsIgnoring].
	Hides Effect = "ignored"
	// Note means that the obstacle is informational. It does not affect the verdict.
	Note Effect = "note"
)

// A Role identifies the nodes to which an obstacle applies.
type Role string

const (
	// AnyRole selects every node, regardless of process.roles.
	AnyRole Role = "any"
	// ControllerRole selects controllers and combined nodes. A broker-only node never
	// becomes ready if the fault still applies at the end of the log.
	ControllerRole Role = "controller"
)

// A Kind classifies an [Obstacle].
type Kind string

// The kinds of obstacles. A comment names the fields that are specific to the kind.
const (
	ConfigRejected   Kind = "config-rejected" // Headline, Cause, Type
	PartitionOnly    Kind = "partition-only"
	MetaMissing      Kind = "meta-missing"
	MetaUnparsable   Kind = "meta-unparsable" // Cause
	MetaLacksNodeID  Kind = "meta-lacks-node-id"
	MetaVersion      Kind = "meta-version"
	ForeignFile      Kind = "foreign-file"
	BootstrapCorrupt Kind = "bootstrap-corrupt"
	QuorumVersion    Kind = "quorum-version" // RecordVersion, Highest
	VotersDiffer     Kind = "voters-differ"

	RecordType     Kind = "record-type"     // Type
	RecordVersion  Kind = "record-version"  // Type, RecordVersion, Highest; Cause names any ignored fields
	RecordLayout   Kind = "record-layout"   // Type
	FeatureLevel   Kind = "feature-level"   // Feature, Level, Lowest, Highest
	BootstrapLevel Kind = "bootstrap-level" // like FeatureLevel
	DynamicQuorum  Kind = "dynamic-quorum"

	KRaftVersionRecord  Kind = "kraft-version-record" // Level
	NoMetadataVersion   Kind = "no-metadata-version"
	RecordsIgnored      Kind = "records-ignored" // Details
	RecordsNotInLog     Kind = "records-not-in-log"
	MigrationUnfinished Kind = "migration-unfinished" // Cause is the state
	ZooKeeperBroker     Kind = "zookeeper-broker"
	InconsistentRecord  Kind = "inconsistent-record" // Cause
	DamagedFile         Kind = "damaged-file"        // Headline, Cause, Type, Details
	TopicConfig         Kind = "topic-config"
	ShareGroupRecords   Kind = "share-group-records"
)

// usualBehavior has the effect of each kind, the nodes that it affects, and when Kafka encounters it.
var usualBehavior = map[Kind]struct {
	effect Effect
	role   Role
	phase  phase
}{
	ConfigRejected:      {Stops, AnyRole, atDirectory},
	MetaMissing:         {Stops, AnyRole, atDirectory},
	MetaUnparsable:      {Stops, AnyRole, atDirectory},
	MetaLacksNodeID:     {Stops, AnyRole, atDirectory},
	MetaVersion:         {Stops, AnyRole, atDirectory},
	ForeignFile:         {Stops, AnyRole, atDirectory},
	PartitionOnly:       {Note, AnyRole, atDirectory},
	BootstrapCorrupt:    {Stops, AnyRole, atBootstrap},
	QuorumVersion:       {Stops, AnyRole, atQuorum},
	VotersDiffer:        {Stops, AnyRole, atQuorum},
	RecordType:          {Stops, AnyRole, atReplay},
	RecordVersion:       {Stops, AnyRole, atReplay},
	RecordLayout:        {Stops, AnyRole, atReplay},
	DynamicQuorum:       {Stops, AnyRole, atReplay},
	NoMetadataVersion:   {Stops, AnyRole, atReplay},
	FeatureLevel:        {Stops, ControllerRole, atReplay},
	BootstrapLevel:      {Stops, ControllerRole, atReplay},
	InconsistentRecord:  {Stops, ControllerRole, atReplay},
	RecordsIgnored:      {Hides, ControllerRole, atReplay},
	RecordsNotInLog:     {Hides, ControllerRole, atReplay},
	MigrationUnfinished: {Hides, ControllerRole, atReplay},
	KRaftVersionRecord:  {Note, ControllerRole, atReplay},
	ZooKeeperBroker:     {Note, ControllerRole, atReplay},
	DamagedFile:         {Breaks, AnyRole, atEnd},
	TopicConfig:         {Stops, AnyRole, atEnd},
	ShareGroupRecords:   {Note, AnyRole, atEnd},
}

// in returns an obstacle with the usual behavior of k. file is "" if the caller sets it later.
func (k Kind) in(file string) Obstacle {
	usual := usualBehavior[k]
	return Obstacle{Kind: k, File: file, Effect: usual.effect, Role: usual.role, phase: usual.phase}
}

// An Obstacle is something in the directory that the release would fail on, skip or disregard.
type Obstacle struct {
	Kind   Kind   `json:"kind"`
	Effect Effect `json:"effect"`
	Role   Role   `json:"role"`
	File   string `json:"file,omitempty"`
	Cause  string `json:"message,omitempty"` // the underlying error or value; see [Kind]

	// Headline names the fault if Cause does not, because Cause is the error of a parser or of Kafka.
	Headline string `json:"headline,omitempty"`

	// These fields describe the affected records, if any. The offsets are nil in a snapshot.
	Count           int64  `json:"recordCount,omitempty"`
	Offset          *int64 `json:"offset,omitempty"`
	LastOffset      *int64 `json:"lastOffset,omitempty"`
	InBootstrapFile bool   `json:"inBootstrapFile,omitempty"`
	Type            string `json:"recordType,omitempty"`
	RecordVersion   *int16 `json:"recordVersion,omitempty"`
	Feature         string `json:"feature,omitempty"`
	Level           *int16 `json:"level,omitempty"`

	// Lowest and Highest bound the levels or versions that the release supports.
	Lowest  int16 `json:"lowest,omitempty"`
	Highest int16 `json:"highest,omitempty"`

	// Log lists the messages that Kafka may log; at least one of them will appear. There
	// can be several, because two of Kafka's threads race to fail on the same record.
	Log []string `json:"kafkaMessages,omitempty"`
	// Details lists the metadata that is ignored or lost, one item per line.
	Details []string `json:"hidden,omitempty"`

	// These fields locate the obstacle in Kafka's startup.
	phase       phase
	batchOffset int64 // offset of the batch of the first affected record, or inSnapshot
	batchNumber int64 // identifies that batch among the scanned batches
}

// inSnapshot is the batchOffset of obstacles in a snapshot. It sorts before all offsets.
const inSnapshot = -1

// KafkaMessage returns the first message in o.Log, or "".
func (o Obstacle) KafkaMessage() string {
	if len(o.Log) == 0 {
		return ""
	}
	return o.Log[0]
}

// IsAboutMetaProperties reports whether meta.properties is missing or corrupt.
func (o Obstacle) IsAboutMetaProperties() bool {
	return slices.Contains([]Kind{PartitionOnly, MetaMissing, MetaUnparsable, MetaLacksNodeID}, o.Kind)
}

// IsCorruption reports whether a file is damaged or a record is inconsistent. Otherwise, the
// obstacle may not apply to another release.
func (o Obstacle) IsCorruption() bool { return o.Effect == Breaks || o.Kind == InconsistentRecord }

// DamagesRecords reports whether the obstacle is a corrupt or missing segment or snapshot.
func (o Obstacle) DamagesRecords() bool {
	kind := metalog.ParseName(filepath.Base(o.File)).Kind
	hasRecords := kind == metalog.Segment || kind == metalog.Snapshot || o.Type == string(verify.MissingSegment)
	return o.Effect == Breaks && hasRecords
}

// isAboutLevel reports whether the obstacle is an unsupported feature level.
func (o Obstacle) isAboutLevel() bool {
	return o.Kind == FeatureLevel || o.Kind == BootstrapLevel
}

// compareStartupOrder orders obstacles as Kafka would encounter them on startup.
func compareStartupOrder(a, b Obstacle) int {
	return cmp.Or(
		cmp.Compare(a.phase, b.phase),
		cmp.Compare(a.batchOffset, b.batchOffset),
		cmp.Compare(a.orderInBatch(), b.orderInBatch()),
	)
}

// orderInBatch is a sort key for obstacles in the same batch. Kafka decodes a whole batch
// before it applies any feature level in it.
func (o Obstacle) orderInBatch() int {
	if o.isAboutLevel() {
		return 1
	}
	return 0
}

// A phase is a stage of Kafka's startup. Obstacles are sorted by phase.
type phase int8

const (
	atDirectory phase = iota // loading the configuration and meta.properties
	atBootstrap              // reading the file with the initial records
	atQuorum                 // reading quorum-state
	atScan                   // decoding the log in the Raft layer
	atReplay                 // applying the records
	atEnd                    // after the log is loaded, or at an unknown point
)
