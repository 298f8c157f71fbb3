package image

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// ProblemKind classifies a [Problem]. Its values appear in JSON output.
type ProblemKind string

// The kinds of problem.
const (
	DuplicateTopicID      ProblemKind = "duplicate-topic-id"     // a new topic has the ID of an existing topic
	DuplicateTopicName    ProblemKind = "duplicate-topic-name"   // a new topic has the name of an existing topic
	DuplicatePartition    ProblemKind = "duplicate-partition"    // a partition is created again
	UnknownTopic          ProblemKind = "unknown-topic"          // the topic does not exist
	UnknownPartition      ProblemKind = "unknown-partition"      // the partition does not exist
	BadDirectories        ProblemKind = "bad-directories"        // directories and replicas differ in number
	BadRecoveryState      ProblemKind = "bad-recovery-state"     // invalid leader recovery state
	LeaderNotReplica      ProblemKind = "leader-not-replica"     // the leader is not among the replicas
	UnknownBroker         ProblemKind = "unknown-broker"         // the broker is not registered
	UnknownController     ProblemKind = "unknown-controller"     // the controller is not registered
	WrongBrokerEpoch      ProblemKind = "wrong-broker-epoch"     // the epoch differs from the registration
	BrokerEpochBack       ProblemKind = "broker-epoch-back"      // a broker registers with a lower epoch
	BadRegistration       ProblemKind = "bad-registration"       // a registration has an invalid value
	UnknownFeatureLevel   ProblemKind = "unknown-feature-level"  // Options.Release does not support the level
	UnknownACL            ProblemKind = "unknown-acl"            // the ACL to remove does not exist
	BadMigrationState     ProblemKind = "bad-migration-state"    // invalid ZooKeeper migration state
	BadTransaction        ProblemKind = "bad-transaction"        // a transaction marker is out of place
	UnfinishedTransaction ProblemKind = "unfinished-transaction" // the log ends inside a transaction
	UnknownRecord         ProblemKind = "unknown-record"         // the record type is not part of the cluster metadata
	LeaderEpochBack       ProblemKind = "leader-epoch-back"      // a quorum leader has a lower epoch
)

// Problem describes a record that contradicts the state before it.
type Problem struct {
	Offset      int64       `json:"offset"`
	Kind        ProblemKind `json:"kind"`
	Path        string      `json:"path,omitempty"` // the affected entry, such as /brokers/3, if any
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

// report adds the offset and the consequence to p and passes it to OnProblem, which must
// not be nil.
func (b *Builder) report(p Problem) {
	// An unknown or corrupt record may have created what a later record refers to.
	lacksRecords := b.img.IsIncomplete() || b.isPastCorruption
	if p.Kind != UnknownFeatureLevel && p.Kind != UnfinishedTransaction && lacksRecords {
		return
	}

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

// path returns the path of a partition of t under /topics/byName.
func (t *Topic) path(id int32) string { return fmt.Sprintf("/topics/byName/%s/%d", t.Name, id) }

// partitionPath returns the path of a partition under /topics/byId.
func partitionPath(topicID metadata.UUID, partitionID int32) string {
	return fmt.Sprintf("/topics/byId/%s/%d", topicID.String(), partitionID)
}

func controllerPath(id int32) string { return fmt.Sprintf("/controllers/%d", id) }

func brokerPath(id int32) string { return fmt.Sprintf("/brokers/%d", id) }
