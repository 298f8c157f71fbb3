package recovery

// Reason identifies why a [Task] comes next. [Plan.Turn] turns it into sentences.
type Reason string

// The reasons to refuse a node.
const (
	NewerMetadataLog Reason = "newer-metadata-log"
	LongerReplica    Reason = "longer-replica"
	ShorterReplica   Reason = "shorter-replica"
	UnknownPartition Reason = "unknown-partition"

	PlanSuperseded          Reason = "plan-superseded"
	NotInPlan               Reason = "not-in-plan"
	OtherRecoveryUnfinished Reason = "other-recovery-unfinished"
	DiskNotMounted          Reason = "disk-not-mounted"
	WrongDirectoryID        Reason = "wrong-directory-id"
	DiskRolledBack          Reason = "disk-rolled-back"
)

// The reasons that apply before a node has joined the recovered cluster.
const (
	SeedNotInstalled       Reason = "recovered-log-not-installed"
	StaleMetadataLog       Reason = "stale-metadata-log"
	AbandonedMetadataLog   Reason = "abandoned-metadata-log"
	UncleanElectionEnabled Reason = "unclean-election-enabled"
	NoQuorumLeader         Reason = "no-quorum-leader"
	OtherVotersFirst       Reason = "other-voters-first"
	OtherBrokersFirst      Reason = "other-brokers-first"
	WouldErasePartitions   Reason = "would-erase-partitions"
	LeaderJustElected      Reason = "leader-just-elected"
	ReadyToStart           Reason = "ready-to-start"
)

// The reasons that apply to a running node.
const (
	ElectingItself      Reason = "electing-itself"
	NeedsVotes          Reason = "needs-votes"
	ElectionPending     Reason = "election-pending"
	BrokerKeepsRunning  Reason = "broker-keeps-running"
	CatchingUp          Reason = "catching-up"
	VotersNotConfigured Reason = "voters-not-configured"
	NotAVoter           Reason = "not-a-voter"
	VoterNotReported    Reason = "voter-not-reported"
	NotRegistered       Reason = "not-registered"
	LoadingLogs         Reason = "loading-logs"
	OtherNodesPending   Reason = "other-nodes-pending"
)

// The reasons that result from verifying the recovered cluster.
const (
	PartitionsOffline  Reason = "partitions-offline"
	ReplicasOutOfSync  Reason = "replicas-out-of-sync"
	OffsetsNotQueried  Reason = "offsets-not-queried"
	OffsetsNeedBroker  Reason = "offsets-need-broker"
	OffsetQueryFailed  Reason = "offset-query-failed"
	OffsetsBelowPlan   Reason = "offsets-below-plan"
	OnlyFollowersLeft  Reason = "only-followers-left"
	RecoveryIsVerified Reason = "verified"
)
