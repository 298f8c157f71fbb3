package reconcile

// Level describes how certain it is that something is lost.
type Level string

// The levels of loss, in ascending order.
const (
	None     Level = "none"
	Possible Level = "possible"
	Certain  Level = "certain"
)

// Cause is a reason why a partition may lack topic records after the recovery.
type Cause string

// The causes of loss. See [Causes] for their order.
const (
	// NoReplica means that no replica survives. The partition will be empty.
	NoReplica Cause = "no-replica"
	// Diverged means that a surviving replica has committed records that the best (most
	// up-to-date) replica lacks. Those records will be truncated.
	Diverged Cause = "diverged"
	// CommittedRecordsMissing means that the best replica ends before a high watermark.
	CommittedRecordsMissing Cause = "committed-records-missing"

	// OutOfSync means that all in-sync replicas are lost, and another replica will lead.
	OutOfSync Cause = "out-of-sync"
	// MissingFromTopic means that no replica was found, although other partitions of the
	// topic were. The topic may have been deleted while their brokers were down.
	MissingFromTopic Cause = "missing-from-topic"
	// Undecided is like OutOfSync, but the best survivor is unknown because a disk was not
	// examined. Such a plan must not be applied.
	Undecided Cause = "undecided"
	// RunningBrokerBehind means that a running broker remains in the ISR although it
	// lacked committed records that a stopped broker has.
	RunningBrokerBehind Cause = "running-broker-behind"
	// DivergedTail is like Diverged, but it is unknown whether the records were committed.
	DivergedTail Cause = "diverged-tail"
	// OlderTopicID means that a replica appears to belong to a deleted topic of the same name, and is
	// not recovered; see [Recreation].
	OlderTopicID Cause = "older-topic-id"

	// RemoteDataDeleted means that a tiered partition starts again at offset 0, after which
	// Kafka deletes its remote segments (observed on 4.3.1).
	RemoteDataDeleted Cause = "remote-data-deleted"
	// RemoteDataUnlisted means that the surviving replicas of __remote_log_metadata do not list
	// remote segments that a partition needs.
	RemoteDataUnlisted Cause = "remote-data-unlisted"
	// RemoteEpochsMissing means that a replica of a tiered partition has no leader epochs. It
	// loses nothing if the operator repairs the replica, which the broker's start requires.
	RemoteEpochsMissing Cause = "remote-epochs-missing"
	// OnlyInRemoteStorage means that a partition has remote segments, but is neither in the
	// metadata nor on a disk. It is not recovered.
	OnlyInRemoteStorage Cause = "only-in-remote-storage"

	// NoIntactReplica means that no in-sync replica is both intact and on a disk that is known to
	// be current.
	NoIntactReplica Cause = "no-intact-replica"
	// LeftISRAtShutdown means that the new leader was in sync until its broker was stopped.
	LeftISRAtShutdown Cause = "left-isr-at-shutdown"
	// NotOnAnyDisk means that no replica was found, but the topic may have been deleted
	// after the end of the recovered log.
	NotOnAnyDisk Cause = "not-on-any-disk"
	// NewerOnLostDisks means that the recovered ISR may be outdated, so a lost replica may
	// have had records that no survivor has.
	NewerOnLostDisks Cause = "newer-on-lost-disks"
	// NotExamined means that the recovered ISR may be outdated, and a replica's disk was
	// not examined.
	NotExamined Cause = "not-examined"
	// UnknownHistory means that the best replica has no leader epoch history, so a replica
	// that ends in an earlier epoch may have diverged from it.
	UnknownHistory Cause = "unknown-history"
	// OpenTransaction means that the best replica ends inside a transaction whose state may be lost. No
	// coordinator would end that transaction (observed on 4.4.0).
	OpenTransaction Cause = "open-transaction"
	// SetAside means that records are in a stray or future directory, which is not recovered.
	SetAside Cause = "set-aside"
	// UncommittedTail is like Diverged, but the records were never committed. Kafka drops such
	// records at any change of leader.
	UncommittedTail Cause = "uncommitted-tail"
)

// Causes lists all causes, the most serious first.
var Causes = []Cause{
	NoReplica, Diverged, CommittedRecordsMissing, OutOfSync, MissingFromTopic, Undecided, RunningBrokerBehind,
	DivergedTail, OlderTopicID, RemoteDataDeleted, RemoteDataUnlisted, RemoteEpochsMissing, OnlyInRemoteStorage,
	NoIntactReplica, LeftISRAtShutdown, NotOnAnyDisk, NewerOnLostDisks, NotExamined, UnknownHistory,
	OpenTransaction, SetAside, UncommittedTail,
}

// Level returns how certain the loss is.
func (c Cause) Level() Level {
	switch c {
	case NoReplica, Diverged, CommittedRecordsMissing:
		return Certain
	default:
		return Possible
	}
}

// RequiresConsent reports whether the operator must accept the loss explicitly. That is
// the case if the loss is certain or likely, as when the new leader was not in sync.
func (c Cause) RequiresConsent() bool {
	switch c {
	case OutOfSync, MissingFromTopic, RunningBrokerBehind, DivergedTail, OlderTopicID,
		RemoteDataDeleted, RemoteDataUnlisted:
		return true
	default:
		return c.Level() == Certain
	}
}

// Loss lists the partitions that may lack records for one cause.
type Loss struct {
	Cause Cause `json:"cause"`
	Level Level `json:"lossLevel"`
	Count int   `json:"partitionCount"`

	// Partitions lists all names, in the form TOPIC-PARTITION.
	Partitions []string `json:"topicPartitions"`
	// Topics may have had further partitions, of which no trace survives. It is set only for
	// [NewerOnLostDisks], which is reported even if no partition can be named.
	Topics []string `json:"topics,omitempty"`
}

// LevelOf returns the highest level among losses, or [None] if there are none.
func LevelOf(losses []Loss) Level {
	level := None
	for _, loss := range losses {
		if loss.Level == Certain {
			return Certain
		}
		level = Possible
	}
	return level
}
