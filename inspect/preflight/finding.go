package preflight

import (
	"cmp"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// An Effect is the consequence of a finding for the node.
type Effect string

// The effects of a finding, from the most to the least severe.
const (
	Stops  Effect = "stops"   // the node exits or never becomes ready
	Harms  Effect = "harms"   // the node starts, but never becomes ready or causes a loss elsewhere
	Breaks Effect = "damaged" // a file is damaged; the loss depends on the location
	Hides  Effect = "ignored" // the node starts without some of the metadata in the directory
	Note   Effect = "note"    // the finding is informational
)

// A Role identifies the nodes to which a finding applies.
type Role string

const (
	// AnyRole selects every node, regardless of process.roles.
	AnyRole Role = "any"
	// ControllerRole selects controllers and combined nodes. A broker-only node logs the
	// fault and never becomes ready.
	ControllerRole Role = "controller"
)

// A Finding is a fact about the directory that affects the release. Its Offset is that of
// the first affected record. Offset is nil if the finding is not about records, or if the
// records are in a snapshot.
type Finding struct {
	finding.Finding
	Effect Effect `json:"effect"` // determines the Severity
	Role   Role   `json:"role"`

	// These fields describe the affected records, if any.
	Count         int64  `json:"recordCount,omitempty"`
	LastOffset    *int64 `json:"lastOffset,omitempty"`
	Type          string `json:"recordType,omitempty"`
	RecordVersion *int16 `json:"recordVersion,omitempty"`
	Feature       string `json:"feature,omitempty"`
	Level         *int16 `json:"level,omitempty"`

	// Log lists messages of which Kafka will log at least one. Two of Kafka's threads race
	// for the same record, and the slower one may log nothing.
	Log []string `json:"kafkaMessages,omitempty"`
	// Details lists the metadata that is ignored or lost, one item per line.
	Details []string `json:"hidden,omitempty"`

	rule *rule
	// isAboutVersion is true for a valid meta.properties whose version the release rejects.
	isAboutVersion bool

	// These fields locate the finding in Kafka's startup.
	phase       phase
	batchOffset int64 // offset of the batch of the first affected record, or inSnapshot
	batchNumber int64 // identifies that batch among the scanned batches
}

// inSnapshot is the batchOffset of findings in a snapshot. It sorts before all offsets.
const inSnapshot = -1

// DependsOnVersion reports whether another Kafka version might not have the problem.
func (f Finding) DependsOnVersion() bool {
	isCorrupt := f.Effect == Breaks || f.rule == bootstrapDamaged
	lacksIdentity := f.rule == metaProperties && !f.isAboutVersion
	return !isCorrupt && !lacksIdentity
}

// isAboutLevel reports whether the finding is an unsupported feature level.
func (f *Finding) isAboutLevel() bool {
	return f.rule == featureLevel || f.rule == bootstrapLevel
}

// alignWithEffect updates the severity and explanation of f, because a check can give a
// finding a different effect than its rule has.
func (f *Finding) alignWithEffect() {
	f.Severity = severities[f.Effect]
	if f.Effect == Hides && f.Why == loadingStops {
		f.Why = "The node will start but will ignore these records."
	}
}

// compareStartupOrder orders findings as Kafka would encounter them on startup.
func compareStartupOrder(a, b Finding) int {
	return cmp.Or(
		cmp.Compare(a.phase, b.phase),
		cmp.Compare(a.batchOffset, b.batchOffset),
		cmp.Compare(a.orderInBatch(), b.orderInBatch()),
	)
}

// orderInBatch is a sort key for findings in the same batch. Kafka decodes a whole batch
// before it applies any feature level in it.
func (f *Finding) orderInBatch() int {
	if f.isAboutLevel() {
		return 1
	}
	return 0
}

// A phase is a stage of Kafka's startup. Findings are sorted by phase.
type phase int8

const (
	atDirectory phase = iota // loading the configuration and meta.properties
	atBootstrap              // reading the file with the initial records
	atQuorum                 // reading quorum-state
	atScan                   // decoding the log in the Raft layer
	atReplay                 // applying the records
	atEnd                    // after the log is loaded, or at an unknown point
)

// severities maps each effect to the severity of its findings.
var severities = map[Effect]finding.Severity{
	Stops:  finding.Error,
	Harms:  finding.Error,
	Breaks: finding.Error,
	Hides:  finding.Warning,
	Note:   finding.Info,
}
