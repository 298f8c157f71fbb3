package image

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options configures a replay.
type Options struct {
	// Damaged receives all damage that [States.Before] and [LoadFile] read, and they then continue.
	// Without it, they fail as [Load] does. A [Builder] uses it only in [Builder.Skip].
	Damaged func(*metalog.Damage)

	OnProblem func(Problem)   // if not nil, called for records that contradict the state
	Release   release.Release // determines which feature levels are reported as unknown

	// TrustRegistrations omits [UnknownFeatureLevel] for a level that no known release has, if a
	// node has registered support for it. It applies only if Release is the newest known release.
	TrustRegistrations bool

	// IsPartial makes a new topic discard any configuration under its name. Set it to replay
	// [metalog.EarlyRecords], which can delete a topic whose name is unknown.
	IsPartial bool

	// IgnoreLeaders omits [LeaderNotReplica], the only problem whose detection slows a replay down.
	IgnoreLeaders bool

	// IgnorePartitions leaves all topics without partitions, which saves time and memory. The extensions
	// in partition records are still listed.
	IgnorePartitions bool

	// PartitionsOf, if not nil, lets [Builder.Consume] drop the partition records of all other topics.
	// The partitions of those topics are then incomplete, and OnProblem is not reliable for them.
	PartitionsOf *metadata.TopicFilter

	// OnTopicDeleted, if not nil, is called before a record deletes a topic. It must not retain its
	// arguments, and may be called twice for one record.
	OnTopicDeleted func(*Topic, *metalog.Record)

	// OnTransition is called, in log order, for the records that [Builder.ConsumeObserved] has
	// consumed, which requires it. It must not retain its argument or pass records to the builder.
	OnTransition func(*Transition)
}

// Builder replays records into an [Image]. It is not safe for concurrent use.
type Builder struct {
	opts    Options
	img     *Image
	current *metalog.Record // the record that is being applied

	// transactions holds back the records of a transaction until it ends.
	transactions     metalog.Transactions
	inTransaction    bool
	transactionStart int64 // the offset of the last BeginTransaction record

	snapshotTime *int64            // the timestamp in the snapshot header, or nil
	failed       bool              // stops [States.loadOptimistically] at the first fault
	interned     map[string]string // see [Builder.intern]

	isPastCorruption bool // see [Builder.Skip]

	futureLevels []levelAt // see [Builder.checkLevel]

	// The state of [Builder.Consume]. The caches hold the stored form of earlier records.
	decoder        metadata.Decoder
	partitionCache metadata.PartitionCache[partition]
	changeCache    metadata.PartitionCache[*partitionChange]
	pending        []pendingChange
	transition     Transition
}

// NewBuilder returns a builder that starts with an empty image.
func NewBuilder(opts Options) *Builder {
	return &Builder{opts: opts, img: New(), interned: map[string]string{}}
}

// Image returns the current state. Later records modify the returned image, although those
// passed to [Builder.Consume] may do so only at the next call to Image.
func (b *Builder) Image() *Image {
	b.applyPendingChanges()
	return b.img
}

// InTransaction returns the offset at which the open transaction began, and whether one
// is open.
func (b *Builder) InTransaction() (int64, bool) { return b.transactionStart, b.inTransaction }

// Apply processes the next record in log order. Records in a transaction take effect when
// it ends. The caller may reuse r afterwards.
func (b *Builder) Apply(r *metalog.Record) {
	b.transactions.Take(r, func(s *metalog.Step) bool {
		b.Step(s)
		return true
	})
}

// Step applies a record that has already passed through [metalog.Transactions]. The
// caller may reuse s afterwards.
func (b *Builder) Step(s *metalog.Step) {
	b.current = s.Record
	if s.IsUnknown() {
		b.applyPendingChanges() // their problems are not reported after an unknown record
	}
	b.img.Extensions.Add(s.Record)

	switch r := s.Record.Record.(type) {
	case nil:
		// There is no metadata record: it was skipped, or s is a control record.
		b.replayControl(s.Control)
		if b.inSnapshot() {
			return // the control records of a snapshot do not advance the provenance
		}
	case *metadata.BeginTransactionRecord:
		// A misplaced marker, such as a nested begin, is skipped and reported below.
		if s.Misplaced == nil {
			b.inTransaction = true
			b.transactionStart = s.Offset
		}
	case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		b.inTransaction = false
	default:
		b.replay(r)
	}
	if s.Misplaced != nil {
		b.reportSkipped(BadTransaction, "", "%v", s.Misplaced)
	}

	// The image does not advance until an open transaction ends.
	if !b.inTransaction {
		b.advanceProvenance()
	}
}

// advanceProvenance notes that the image includes the current record.
func (b *Builder) advanceProvenance() {
	r := b.current
	b.img.Provenance = Provenance{Offset: r.Offset, Epoch: r.Epoch, Timestamp: r.Timestamp}

	// The state in a snapshot dates from the last log record that the snapshot covers.
	if b.snapshotTime != nil && b.inSnapshot() {
		b.img.Provenance.Timestamp = *b.snapshotTime
	}
}

// inSnapshot reports whether the record that is being applied was read from a snapshot.
func (b *Builder) inSnapshot() bool { return b.current.File != nil && b.current.InSnapshot() }

// Finish reports the remaining problems, such as a transaction that is still open. Call it
// after the last record of the log.
//
// A state at an earlier offset has no unfinished transaction. A recovery uses
// [Builder.InTransaction] instead, and package zkmigration follows the transaction of the migration
// itself.
func (b *Builder) Finish() { b.finish(true) }

// finish is like [Builder.Finish] at any offset. Before the end of the log, an open transaction is no
// problem, because a later record can end it.
func (b *Builder) finish(isEndOfLog bool) {
	b.applyPendingChanges()
	b.reportUnregisteredLevels()

	// An unknown record may have ended the transaction.
	if b.inTransaction && isEndOfLog && !b.img.IsIncomplete() {
		// Problems take their offset from the current record.
		b.current = &metalog.Record{Offset: b.transactionStart}
		b.reportSkipped(UnfinishedTransaction, "",
			"the metadata transaction that begins here is unfinished, so its records were not applied")
	}
}

// intern returns a shared copy of s. Decoded strings alias the read buffer and must be
// copied, and many of them repeat, such as configuration keys.
func (b *Builder) intern(s string) string {
	if shared, ok := b.interned[s]; ok {
		return shared
	}
	shared := strings.Clone(s)
	b.interned[shared] = shared
	return shared
}

// replay applies a metadata record. It handles topics and node registrations, which
// include the most frequent records, and leaves the other types to replayOther.
func (b *Builder) replay(rec metadata.Record) {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		if !b.opts.IgnorePartitions {
			b.replayPartition(r)
		}
	case *metadata.PartitionChangeRecord:
		if !b.opts.IgnorePartitions {
			b.replayPartitionChange(r)
		}
	case *metadata.TopicRecord:
		b.createTopic(r)
	case *metadata.RemoveTopicRecord:
		b.removeTopic(r)
	case *metadata.ClearElrRecord:
		b.clearELR(r)
	case *metadata.RegisterBrokerRecord:
		b.registerBroker(r)
	case *metadata.UnregisterBrokerRecord:
		b.unregisterBroker(r)
	case *metadata.FenceBrokerRecord:
		b.fenceBroker(r.Id, r.Epoch)
	case *metadata.UnfenceBrokerRecord:
		b.unfenceBroker(r.Id, r.Epoch)
	case *metadata.BrokerRegistrationChangeRecord:
		b.replayBrokerChange(r)
	case *metadata.RegisterControllerRecord:
		b.registerController(r)
	case *metadata.UnregisterControllerRecord:
		b.unregisterController(r)
	default:
		b.replayOther(rec)
	}
}

// replayOther applies a metadata record that concerns neither topics nor registrations.
func (b *Builder) replayOther(rec metadata.Record) {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		b.replayConfig(r)
	case *metadata.ClientQuotaRecord:
		b.replayQuota(r)
	case *metadata.FeatureLevelRecord:
		b.replayFeatureLevel(r)
	case *metadata.ProducerIdsRecord:
		b.img.ProducerIDs = new(r.NextProducerId)
	case *metadata.AccessControlEntryRecord:
		b.addACL(r)
	case *metadata.RemoveAccessControlEntryRecord:
		b.removeACL(r)
	case *metadata.UserScramCredentialRecord:
		b.putCredential(r)
	case *metadata.RemoveUserScramCredentialRecord:
		delete(b.img.Users, User{Name: r.Name, Mechanism: r.Mechanism})
	case *metadata.DelegationTokenRecord:
		b.putToken(r)
	case *metadata.RemoveDelegationTokenRecord:
		delete(b.img.Tokens, r.TokenId)
	case *metadata.ZkMigrationStateRecord:
		b.replayMigrationState(r)
	case *metadata.NoOpRecord:
		// The record only advances the log.
	case *metadata.Unknown:
		// The record is listed in Image.Extensions.
	default:
		b.reportSkipped(UnknownRecord, "", "%s is not a cluster metadata record", metadata.DumpName(rec.APIKey()))
	}
}
