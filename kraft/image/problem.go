package image

import "fmt"

// ProblemKind classifies a [Problem]. Its values appear in JSON output.
type ProblemKind string

// The kinds of problem.
const (
	DuplicateTopicID      ProblemKind = "duplicate-topic-id"
	DuplicateTopicName    ProblemKind = "duplicate-topic-name"
	DuplicatePartition    ProblemKind = "duplicate-partition"
	UnknownTopic          ProblemKind = "unknown-topic"
	UnknownPartition      ProblemKind = "unknown-partition"
	BadDirectories        ProblemKind = "bad-directories"
	BadRecoveryState      ProblemKind = "bad-recovery-state"
	LeaderNotReplica      ProblemKind = "leader-not-replica"
	UnknownBroker         ProblemKind = "unknown-broker"
	UnknownController     ProblemKind = "unknown-controller"
	WrongBrokerEpoch      ProblemKind = "wrong-broker-epoch"
	BrokerEpochBack       ProblemKind = "broker-epoch-back"
	BadRegistration       ProblemKind = "bad-registration"
	UnknownFeatureLevel   ProblemKind = "unknown-feature-level"
	UnknownACL            ProblemKind = "unknown-acl"
	BadMigrationState     ProblemKind = "bad-migration-state"
	BadTransaction        ProblemKind = "bad-transaction"
	UnfinishedTransaction ProblemKind = "unfinished-transaction"
	UnknownRecord         ProblemKind = "unknown-record"
	LeaderEpochBack       ProblemKind = "leader-epoch-back"
	SnapshotDiffers       ProblemKind = "snapshot-differs"
)

// Problem describes a record that contradicts the state before it.
type Problem struct {
	Offset      int64       `json:"offset"`
	Kind        ProblemKind `json:"kind"`
	Path        string      `json:"path,omitempty"` // the affected entry of the image, if any
	Message     string      `json:"message"`
	Consequence string      `json:"consequence"` // how a Kafka node reacts to the record
	Skipped     bool        `json:"skipped"`     // the record was not applied, as in Kafka
}

// Error returns the offset, the message and the consequence on one line.
func (p *Problem) Error() string {
	return fmt.Sprintf("offset %d: %s (%s)", p.Offset, p.Message, p.Consequence)
}

// The values of Problem.Consequence. The sources are MetadataLoader, MetadataBatchLoader
// and the delta classes of org.apache.kafka.image for brokers, and QuorumController and
// its managers for controllers.
const (
	brokersSkip = "a broker logs a metadata loading fault and skips the record; a controller stops with a fatal fault"
	nodesAccept = "nodes accept the record without reporting an error"
	nodesStop   = "a node that does not support the record stops with a fatal fault or fails to load the log"
)

// reportSkipped reports a problem that prevents the current record from being applied.
func (b *Builder) reportSkipped(kind ProblemKind, path, format string, args ...any) {
	if b.opts.OnProblem != nil {
		b.report(Problem{Kind: kind, Path: path, Message: fmt.Sprintf(format, args...), Skipped: true})
	}
}

// reportApplied reports a problem with a record that is applied nevertheless.
func (b *Builder) reportApplied(kind ProblemKind, path, format string, args ...any) {
	if b.opts.OnProblem != nil {
		b.report(Problem{Kind: kind, Path: path, Message: fmt.Sprintf(format, args...)})
	}
}

// report adds the offset and the consequence to p and passes it to OnProblem.
func (b *Builder) report(p Problem) {
	p.Offset = b.current.Offset
	switch {
	case p.Kind == UnknownRecord || p.Kind == UnknownFeatureLevel:
		p.Consequence = nodesStop
	case p.Kind == UnfinishedTransaction:
		p.Consequence = "nodes wait for the transaction to end; the next active controller will abort it"
	case p.Skipped:
		p.Consequence = brokersSkip
	default:
		p.Consequence = nodesAccept
	}
	b.opts.OnProblem(p)
}
