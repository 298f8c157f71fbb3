package reconcile

// Level describes how certain it is that something is lost.
type Level string

// The levels of loss, in ascending order.
const (
	None     Level = "none"
	Possible Level = "possible"
	Certain  Level = "certain"
)

// Cause is a reason why a partition may lack topic records after the recovery. Two reasons are
// separate causes only if kraftctl or the operator must treat them differently.
type Cause string

// The causes of loss.
const (
	// NoReplica means that no replica survives. The partition will be empty.
	NoReplica Cause = "no-replica"
	// Diverged means that a surviving replica has, or may have, records that a possible leader
	// lacks. Kafka truncates them, so the recovery itself discards records.
	Diverged Cause = "diverged"
	// OutOfSync means that all in-sync replicas are lost, and another replica will lead.
	OutOfSync Cause = "out-of-sync"
	// NoIntactReplica means that no in-sync replica is both intact and on a disk that is known to
	// be current.
	NoIntactReplica Cause = "no-intact-replica"
	// OlderSegmentsDeleted means that the first segments of every best replica were deleted, and not
	// by Kafka. Any other replica deletes those records when it follows the leader.
	OlderSegmentsDeleted Cause = "older-segments-deleted"

	// RemoteDataDeleted means that a tiered partition starts again at offset 0, after which
	// Kafka deletes its remote segments (observed on 4.3.1).
	RemoteDataDeleted Cause = "remote-data-deleted"
	// RemoteDataUnlisted means that Kafka will not find remote segments, because the metadata
	// lacks their partition or __remote_log_metadata lacks the segments.
	RemoteDataUnlisted Cause = "remote-data-unlisted"
	// RemoteEpochsMissing means that a replica of a tiered partition has no leader epochs. It
	// loses nothing if the operator repairs the replica, which the broker's start requires.
	RemoteEpochsMissing Cause = "remote-epochs-missing"

	// NewerOnLostDisks means that the metadata may be outdated, so a lost or restored disk may have
	// had records that no other disk has.
	NewerOnLostDisks Cause = "newer-on-lost-disks"
	// NotExamined means that the recovered ISR may be outdated, and a replica's disk was
	// not examined.
	NotExamined Cause = "not-examined"
	// OpenTransaction means that the best replica ends inside a transaction whose state may be lost. No
	// coordinator would end that transaction (observed on 4.4.0).
	OpenTransaction Cause = "open-transaction"
	// SetAside means that records are in a directory that is not recovered: a stray or future
	// directory, or a replica with an older topic ID (see [Recreation]).
	SetAside Cause = "set-aside"
)

// KeepsLogEnd reports whether the partition's leader still has its newest local records.
func (c Cause) KeepsLogEnd() bool {
	return c == OlderSegmentsDeleted || c == RemoteDataUnlisted || c == SetAside
}

// causes lists all causes, the most serious first.
var causes = []Cause{
	NoReplica, Diverged, OutOfSync, NoIntactReplica, OlderSegmentsDeleted, RemoteDataDeleted, RemoteDataUnlisted,
	RemoteEpochsMissing, NewerOnLostDisks, NotExamined, OpenTransaction, SetAside,
}

// Risk says whether the committed records of a partition are kept, possibly lost or lost, and why.
// The zero value means that nothing is at risk.
type Risk struct {
	Cause Cause `json:"cause"`
	// Level is [None] if only records that were never committed are dropped.
	Level Level `json:"lossLevel"`
	// RequiresConsent is true if the loss is so likely that the operator must accept it explicitly.
	RequiresConsent bool `json:"requiresConsent"`
}

var noRisk Risk

func certain(cause Cause) Risk  { return Risk{Cause: cause, Level: Certain, RequiresConsent: true} }
func likely(cause Cause) Risk   { return Risk{Cause: cause, Level: Possible, RequiresConsent: true} }
func possible(cause Cause) Risk { return Risk{Cause: cause, Level: Possible} }
func harmless(cause Cause) Risk { return Risk{Cause: cause, Level: None} }

// endangersCommitted reports whether committed records are lost or possibly lost.
func (r Risk) endangersCommitted() bool {
	return r.Level == Possible || r.Level == Certain
}

// EndsBeforeHighWatermark reports whether the loss is known only from a high watermark that no replica
// reaches. The given files certainly lack those records. The brokers' disks may still have them, if
// Kafka was running and the segments were copied before the checkpoint.
func (r Risk) EndsBeforeHighWatermark() bool {
	return r == certain(NoIntactReplica)
}

// Loss lists the partitions that have the same risk.
type Loss struct {
	Risk
	Count int `json:"partitionCount"`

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
		if loss.Level == Possible {
			level = Possible
		}
	}
	return level
}

// lossList collects the partitions by risk.
type lossList map[Risk]*Loss

// entry returns the loss with a risk, and adds it if necessary.
func (l lossList) entry(risk Risk) *Loss {
	if l[risk] == nil {
		l[risk] = &Loss{Risk: risk, Partitions: []string{}}
	}
	return l[risk]
}

// add lists a partition, given as TOPIC-PARTITION, under a risk.
func (l lossList) add(risk Risk, partition string) {
	loss := l.entry(risk)
	loss.Count++
	loss.Partitions = append(loss.Partitions, partition)
}

// sorted returns the losses, the most serious first.
func (l lossList) sorted() []Loss {
	var losses []Loss
	for _, rate := range []func(Cause) Risk{certain, likely, possible, harmless} {
		for _, cause := range causes {
			if loss := l[rate(cause)]; loss != nil {
				losses = append(losses, *loss)
			}
		}
	}
	return losses
}
