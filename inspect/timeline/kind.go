package timeline

import "slices"

// A Kind identifies a type of event.
type Kind string

// The kinds of events, each with its default level.
var (
	ControllerElected      = newKind("controller-elected", Warn)
	ControllerRegistered   = newKind("controller-registered", Info)
	ControllerUnregistered = newKind("controller-unregistered", Warn)
	BrokerRegistered       = newKind("broker-registered", Info)
	BrokerFenced           = newKind("broker-fenced", Warn)
	BrokerUnfenced         = newKind("broker-unfenced", Good)
	BrokerShutdown         = newKind("broker-shutdown", Warn)
	BrokerUnregistered     = newKind("broker-unregistered", Warn)
	DirectoryFailed        = newKind("directory-failed", Bad)
	DirectoryAdded         = newKind("directory-added", Info)
	DirectoryCordoned      = newKind("directory-cordoned", Warn)
	ISRShrunk              = newKind("isr-shrunk", Warn)
	ISRExpanded            = newKind("isr-expanded", Good)
	LeaderMoved            = newKind("leader-moved", Info)
	LeaderUnclean          = newKind("leader-unclean", Bad)
	PartitionOffline       = newKind("partition-offline", Bad)
	PartitionOnline        = newKind("partition-online", Good)
	UnderMinISR            = newKind("under-min-isr", Bad)
	MinISRRestored         = newKind("min-isr-restored", Good)
	ReplicaMoved           = newKind("replica-moved", Info)
	PartitionChanged       = newKind("partition-changed", Info) // a minor change, or the previous state is unknown
	TopicCreated           = newKind("topic-created", Info)
	TopicDeleted           = newKind("topic-deleted", Warn)
	PartitionsAdded        = newKind("partitions-added", Info)
	ReassignmentBegun      = newKind("reassignment-begun", Info)
	ReassignmentEnded      = newKind("reassignment-ended", Good)
	ReassignmentCancelled  = newKind("reassignment-cancelled", Warn)
	ConfigChanged          = newKind("config-changed", Info)
	ACLAdded               = newKind("acl-added", Info)
	ACLRemoved             = newKind("acl-removed", Info)
	QuotaChanged           = newKind("quota-changed", Info)
	UserChanged            = newKind("user-changed", Info)  // a SCRAM credential
	TokenChanged           = newKind("token-changed", Info) // a delegation token
	FeatureChanged         = newKind("feature-changed", Info)
	VoterAdded             = newKind("voter-added", Info)
	VoterRemoved           = newKind("voter-removed", Warn)
	VoterUpdated           = newKind("voter-updated", Info)
	Migration              = newKind("migration", Info) // a step of a ZooKeeper migration
	SnapshotTaken          = newKind("snapshot-taken", Info)
	TransactionAborted     = newKind("transaction-aborted", Warn)
	HistoryDiverged        = newKind("history-diverged", Bad) // two logs differ at one offset
	TwoLeaders             = newKind("two-leaders", Bad)      // two controllers led at the same time
	Damage                 = newKind("damage", Bad)           // a corrupt or missing part of a log
)

// The kinds of outages that no event begins, because no record marks their start.
var (
	QuorumLeaderless = newKind("quorum-leaderless", Bad)
	PartitionStalled = newKind("partition-stalled", Bad)
)

// noKind is not the kind of any event. As the only element of [Options.Kinds] it deselects
// all events, whereas an empty list selects all.
const noKind Kind = "none"

// The registry of kinds, filled by newKind.
var (
	kinds  []Kind             // in order of declaration
	levels = map[Kind]Level{} // the default level of each kind
)

// newKind registers and returns a kind.
func newKind(name Kind, level Level) Kind {
	kinds = append(kinds, name)
	levels[name] = level
	return name
}

// Kinds returns all kinds of events. The caller must not modify the result.
func Kinds() []Kind { return kinds }

// partitionKinds are the kinds of events and outages that cannot be derived without partition records.
var partitionKinds = []Kind{
	ISRShrunk, ISRExpanded, LeaderMoved, LeaderUnclean, PartitionOffline, ReplicaMoved, PartitionChanged,
	PartitionOnline, UnderMinISR, MinISRRestored, TopicCreated, TopicDeleted, PartitionsAdded,
	ReassignmentBegun, ReassignmentEnded, ReassignmentCancelled, TransactionAborted,
	PartitionStalled, DirectoryFailed, DirectoryAdded,
}

// A Level rates an event for the operator.
type Level string

// The levels of events.
const (
	Info Level = "info" // routine
	Good Level = "good" // a recovery or a completed operation
	Warn Level = "warn" // may need attention
	Bad  Level = "bad"  // a failure or a risk of data loss
)

// controllerKinds are the kinds of events whose nodes are controllers.
var controllerKinds = []Kind{
	ControllerElected, ControllerRegistered, ControllerUnregistered,
	VoterAdded, VoterRemoved, VoterUpdated, TwoLeaders,
}

// Level returns the default level of the events of kind k.
func (k Kind) Level() Level { return levels[k] }

// ShowsUnreliableLog reports whether an event of kind k shows that others may be missing or contradictory,
// which concerns every selection.
func (k Kind) ShowsUnreliableLog() bool {
	return k == Damage || k == HistoryDiverged || k == TwoLeaders
}

// ConcernsControllers reports whether the nodes of the events of kind k are controllers.
func (k Kind) ConcernsControllers() bool { return slices.Contains(controllerKinds, k) }

// ConcernsBrokers reports whether the events of kind k affect their nodes in the role of brokers.
func (k Kind) ConcernsBrokers() bool {
	// Nodes of both roles take snapshots.
	return k != SnapshotTaken && !k.ConcernsControllers()
}
