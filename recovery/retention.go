package recovery

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// A stale metadata log can bring back a retention setting that has since been raised. Kafka
// then deletes the surviving records at its first retention check (observed on 4.3.1). This
// file decides for which topics the recovery therefore makes the retention unlimited, until
// the operator has confirmed the settings. compaction.go does the same for compaction.

// retentionHorizon is how long after the plan no surviving record may expire. It gives the
// operator time to review the settings of the topics that keep their retention.
const retentionHorizon = 24 * time.Hour

// Retention describes how a recovery protects topic records from outdated retention and
// compaction settings. It is zero if the source log has every change that a broker has applied.
type Retention struct {
	// Suspended are the topics whose retention the recovery makes unlimited.
	Suspended []SuspendedTopics `json:"suspended,omitempty"`

	// Compacted are the topics whose compaction lag the recovery makes unlimited.
	Compacted []CompactedTopics `json:"suspendedCompaction,omitzero"`

	// UnconfiguredBrokers are the brokers whose configuration file was not passed, although
	// it sets the retention of a topic that is not suspended. Kafka's defaults were assumed.
	UnconfiguredBrokers []int32 `json:"unconfiguredNodeIds,omitempty"`
}

// SuspendedTopics are topics with the same settings, whose retention is suspended for the
// same reason.
type SuspendedTopics struct {
	Topics []string         `json:"topics"` // sorted
	Reason SuspensionReason `json:"reason"`

	// Milliseconds and Bytes are the topics' retention.ms and retention.bytes in the source
	// log. A value is empty if the topics used the brokers' default.
	Milliseconds string `json:"retentionMs,omitempty"`
	Bytes        string `json:"retentionBytes,omitempty"`
}

// SuspensionReason is why the retention of a topic is suspended.
type SuspensionReason string

// The reasons to suspend retention.
const (
	RecordsExpire  SuspensionReason = "records-expire"  // Kafka would delete records within a day
	HasRemoteData  SuspensionReason = "has-remote-data" // the age of the remote records is unknown
	ReplicaUnknown SuspensionReason = "replica-unknown" // the age of a replica's records is unknown
	DefaultUnknown SuspensionReason = "default-unknown" // a broker's default is an unresolved reference
)

// retentionPlanner collects the topics whose retention must be suspended.
type retentionPlanner struct {
	*evidence
	reconciled *reconcile.Result
	topics     map[string]*examinedTopic // by name

	// isFullyExamined has the stopped brokers of which every log directory was passed.
	isFullyExamined map[int32]bool
}

// examinedTopic holds what is known and decided about the topic of one name. A cluster can have
// millions of replicas, so each replica needs only one lookup.
type examinedTopic struct {
	id   clusterid.ID // zero if the source log has no topic of the name
	ends []reconcile.PartitionEnd

	// policy applies on the broker that was examined last, which has the given defaults.
	policy   facts.RetentionPolicy
	defaults *facts.RetentionPolicy // shared between topics; nil until a broker was examined

	reason    SuspensionReason // empty unless the retention is suspended
	assumedOn []int32          // the brokers on which the retention is only assumed

	isTiered    bool
	isCompacted bool // a broker may compact surviving records
}

// owns reports whether a replica has the ID that the topic has in the source log.
func (t *examinedTopic) owns(replica *facts.Replica) bool {
	return t.id != clusterid.Zero && t.id == replica.TopicID
}

// suspend suspends the retention. A deletion that is certain takes precedence over other reasons.
func (t *examinedTopic) suspend(reason SuspensionReason) {
	if t.reason != RecordsExpire {
		t.reason = reason
	}
}

// noteAssumption records that the retention on a broker is only assumed.
func (t *examinedTopic) noteAssumption(brokerID int32) {
	if !slices.Contains(t.assumedOn, brokerID) {
		t.assumedOn = append(t.assumedOn, brokerID)
	}
}

// retentionDefaults returns the policy that a broker applies to topics without overrides.
func (e *evidence) retentionDefaults(brokerID int32) facts.RetentionPolicy {
	file := new(e.opts.Configs[brokerID])
	policy := facts.RetentionDefaults(e.state, brokerID, file)
	if policy.HasUnresolvedDefault && file.Unresolved("log."+facts.CleanupPolicyKey) {
		policy.Compacts = true
	}
	return policy
}

// retentionDeadline returns the time until which no surviving record may expire. The time is
// rounded up, so that recover apply computes the same plan as the review did.
func (e *evidence) retentionDeadline() time.Time {
	return e.opts.Now.Truncate(time.Hour).Add(time.Hour + retentionHorizon)
}

// newRetentionCheck returns the value of [reconcile.Input.RetainsAllRecords].
func newRetentionCheck(e *evidence) func(brokerID int32, replica *facts.Replica) bool {
	deadline := e.retentionDeadline()
	defaults := map[int32]facts.RetentionPolicy{}
	for _, inventory := range e.opts.Inventories {
		defaults[inventory.BrokerID] = e.retentionDefaults(inventory.BrokerID)
	}

	// The replicas of a topic are consecutive, and a cluster can have millions.
	var last struct {
		brokerID int32
		topicID  clusterid.ID
		policy   facts.RetentionPolicy
		isKnown  bool
	}
	return func(brokerID int32, replica *facts.Replica) bool {
		if brokerID != last.brokerID || replica.TopicID != last.topicID {
			last.brokerID = brokerID
			last.topicID = replica.TopicID
			last.policy = defaults[brokerID].WithTopicConfigs(facts.TopicConfigs(e.state, replica.Topic))
			last.isKnown = e.state.Topics.ByID(replica.TopicID) != nil && !last.policy.IsAssumed()
		}
		_, mayDelete := checkReplicaRetention(replica, last.policy, deadline)
		return last.isKnown && !mayDelete
	}
}

// topicNamed returns the entry for a topic name, and creates it if necessary.
func (p *retentionPlanner) topicNamed(name string) *examinedTopic {
	topic, exists := p.topics[name]
	if !exists {
		topic = &examinedTopic{isTiered: p.reconciled.IsTiered(name), ends: p.reconciled.Ends[name]}
		if inLog := p.state.Topics.ByName(name); inLog != nil {
			topic.id = inLog.ID
			name = inLog.Name
		} else {
			name = strings.Clone(name) // do not keep the list of replicas in memory
		}
		p.topics[name] = topic
	}
	return topic
}

// examineTopic returns the entry for a topic name, after setting its policy to the one on a broker
// that has the given defaults.
func (p *retentionPlanner) examineTopic(name string, defaults *facts.RetentionPolicy) *examinedTopic {
	topic := p.topicNamed(name)
	if topic.defaults == nil || *topic.defaults != *defaults {
		topic.defaults = defaults
		topic.policy = defaults.WithTopicConfigs(facts.TopicConfigs(p.state, name))
	}
	return topic
}

// newRetentionPlanner returns a planner for a possibly stale source log. Pass each stopped broker
// to [retentionPlanner.checkStoppedBroker], and then call [retentionPlanner.finish].
func newRetentionPlanner(e *evidence, reconciled *reconcile.Result) *retentionPlanner {
	p := &retentionPlanner{
		evidence:        e,
		reconciled:      reconciled,
		topics:          map[string]*examinedTopic{},
		isFullyExamined: map[int32]bool{},
	}
	for _, inventory := range e.opts.Inventories {
		if !inventory.Running && !slices.Contains(reconciled.UnseenBrokers, inventory.BrokerID) {
			p.isFullyExamined[inventory.BrokerID] = true
		}
	}
	return p
}

// finish decides which topics lose their retention.
func (p *retentionPlanner) finish() Retention {
	unexamined := slices.Clone(p.reconciled.UnseenBrokers)
	for _, inventory := range p.opts.Inventories {
		// The replicas of a running broker change, so a plan must not depend on them.
		if inventory.Running && !hasNoLaterSettings(p.evidence, inventory.BrokerID) {
			unexamined = append(unexamined, inventory.BrokerID)
		}
	}
	p.checkUnexaminedBrokers(unexamined)
	p.checkTieredTopics(p.reconciled.TieredTopics)

	// A topic that is replaced by one from the brokers' disks gets unlimited retention anyway.
	for _, adoption := range p.reconciled.Adoptions {
		if adoption.ReplacesID != "" {
			delete(p.topics, adoption.Topic)
		}
	}
	return p.result()
}

// mayHaveAppliedLaterSettings reports whether any broker may have applied a change that the source log
// lacks. Otherwise, the recovery changes nothing about what the brokers delete.
//
// One broker cannot vouch for the others, because it may have stopped long before them.
func mayHaveAppliedLaterSettings(e *evidence, reconciled *reconcile.Result) bool {
	hasNewerReplicas := len(reconciled.Adoptions) > 0 || reconciled.OutdatedCount > 0
	if hasNewerReplicas {
		return true
	}

	brokers := slices.Concat(reconciled.AssignedBrokers, reconciled.UnseenBrokers,
		sliceutil.Reject(e.opts.Dead, e.wasOnlyController))
	for _, inventory := range e.opts.Inventories {
		brokers = append(brokers, inventory.BrokerID)
	}
	return slices.ContainsFunc(brokers, func(id int32) bool { return !hasNoLaterSettings(e, id) })
}

// hasNoLaterSettings reports whether a broker's current metadata log was compared, and has no records
// that the source log lacks.
func hasNoLaterSettings(e *evidence, brokerID int32) bool {
	registration := e.state.Brokers[brokerID]
	if registration == nil || slices.Contains(e.opts.Dead, brokerID) {
		return false
	}

	for _, log := range e.logs.Ranked {
		if log.NodeID != brokerID {
			continue
		}
		if !log.IsComplete() {
			continue // as with an old backup, the broker may have applied later records
		}
		if log.End <= registration.Epoch {
			continue // a broker reads its own registration before it serves any partition
		}
		return !isAheadOfSource(e, brokerID)
	}
	return false
}

// checkStoppedBroker finds the topics from which a broker would delete records, and adds the
// start offsets of its replicas to [reconcile.Result.Ends]. dirs must be loaded.
func (p *retentionPlanner) checkStoppedBroker(brokerID int32, dirs []*facts.Directory) {
	deadline := p.retentionDeadline()
	defaults := p.retentionDefaults(brokerID)
	refetched := p.reconciled.Refetches.Of(brokerID)

	for _, dir := range dirs {
		for replica := range dir.Contents.Value.Replicas.All() {
			_, isRefetched := slices.BinarySearch(refetched, replica.Name)
			if isRefetched || p.reconciled.IsSuperseded(replica.TopicID) {
				continue
			}
			topic := p.examineTopic(replica.Topic, &defaults)
			p.expectStartOffset(&replica, topic)
			if !replica.HasRecords {
				continue
			}

			// The retention is that of the topic with the replica's ID, whatever its name is.
			if !topic.owns(&replica) {
				owner := p.state.Topics.ByID(replica.TopicID)
				if owner == nil {
					continue
				}
				topic = p.examineTopic(owner.Name, &defaults)
			}
			topic.isCompacted = topic.isCompacted || topic.policy.Compacts
			if reason, mustSuspend := checkReplicaRetention(&replica, topic.policy, deadline); mustSuspend {
				topic.suspend(reason)
			} else if topic.policy.IsAssumed() {
				topic.noteAssumption(brokerID)
			}
		}
	}
}

// checkReplicaRetention reports whether policy may delete records of a replica by deadline.
// Kafka deletes only whole segments, so it may do so somewhat later.
func checkReplicaRetention(
	replica *facts.Replica, policy facts.RetentionPolicy, deadline time.Time,
) (reason SuspensionReason, mustSuspend bool) {
	if !policy.IsLimited() {
		return "", false
	}
	if replica.Bytes == 0 {
		return ReplicaUnknown, true
	}

	isTooOld := policy.Milliseconds >= 0 && deadline.UnixMilli()-replica.OldestTime > policy.Milliseconds
	isTooLarge := policy.Bytes >= 0 && replica.Bytes > policy.Bytes
	if policy.HasUnresolvedDefault {
		return DefaultUnknown, isTooOld || isTooLarge
	}
	return RecordsExpire, isTooOld || isTooLarge
}

// checkUnexaminedBrokers finds the topics with a limited retention or compaction on any of the brokers.
func (p *retentionPlanner) checkUnexaminedBrokers(brokerIDs []int32) {
	if len(brokerIDs) == 0 {
		return
	}
	defaults := make([]facts.RetentionPolicy, len(brokerIDs))
	for i, id := range brokerIDs {
		defaults[i] = p.retentionDefaults(id)
	}

	// All brokers of a large cluster can be unexamined, so one pass over the partitions serves them all.
	hasReplica := map[int32]bool{} // of the current topic
	for _, name := range p.state.Topics.Names() {
		clear(hasReplica)
		for partition := range p.state.Topics.ByName(name).Partitions() {
			for _, id := range partition.Replicas {
				hasReplica[id] = true
			}
		}

		for i, id := range brokerIDs {
			if !hasReplica[id] {
				continue
			}
			examined := p.examineTopic(name, &defaults[i])
			examined.isCompacted = examined.isCompacted || examined.policy.Compacts
			if examined.policy.IsLimited() {
				examined.suspend(ReplicaUnknown)
			} else if examined.policy.IsAssumed() {
				examined.noteAssumption(id)
			}
		}
	}
}

// checkTieredTopics finds the tiered topics in the source log whose retention may be limited.
func (p *retentionPlanner) checkTieredTopics(tiered []reconcile.TieredTopic) {
	for _, topic := range tiered {
		if p.state.Topics.ByName(topic.Topic) != nil && !HasUnlimitedRetention(p.state, topic.Topic) {
			p.topicNamed(topic.Topic).suspend(HasRemoteData)
		}
	}
}

// result groups the suspended topics, in the order of the first topic of each group.
func (p *retentionPlanner) result() Retention {
	type groupKey struct {
		reason              SuspensionReason
		milliseconds, bytes string
	}

	names := sliceutil.SortedKeys(p.topics)
	retention := Retention{Compacted: p.groupCompactedTopics(names)}
	groupIndex := map[groupKey]int{}
	unconfigured := map[int32]bool{}
	for _, topic := range names {
		examined := p.topics[topic]
		if examined.reason == "" {
			for _, id := range examined.assumedOn {
				unconfigured[id] = true
			}
			continue
		}

		configs := facts.TopicConfigs(p.state, topic)
		key := groupKey{
			reason:       examined.reason,
			milliseconds: configs[facts.RetentionMsKey],
			bytes:        configs[facts.RetentionBytesKey],
		}

		index, exists := groupIndex[key]
		if !exists {
			index = len(retention.Suspended)
			groupIndex[key] = index
			group := SuspendedTopics{Reason: key.reason, Milliseconds: key.milliseconds, Bytes: key.bytes}
			retention.Suspended = append(retention.Suspended, group)
		}
		retention.Suspended[index].Topics = append(retention.Suspended[index].Topics, topic)
	}

	retention.UnconfiguredBrokers = slices.Sorted(maps.Keys(unconfigured))
	return retention
}

// Topics returns the names of all suspended topics, sorted.
func (r *Retention) Topics() []string {
	var topics []string
	for _, group := range r.Suspended {
		topics = append(topics, group.Topics...)
	}
	slices.Sort(topics)
	return topics
}

// StillSuspended returns the suspended topics whose retention is unlimited in state, sorted.
// The operator has resumed the retention of the others, or has deleted them.
func (r *Retention) StillSuspended(state *image.Image) []string {
	return sliceutil.Filter(r.Topics(), func(topic string) bool { return HasUnlimitedRetention(state, topic) })
}

const unlimitedRetention = "-1"

// HasUnlimitedRetention reports whether a topic overrides both limits with -1.
func HasUnlimitedRetention(state *image.Image, topic string) bool {
	configs := facts.TopicConfigs(state, topic)
	return configs[facts.RetentionMsKey] == unlimitedRetention && configs[facts.RetentionBytesKey] == unlimitedRetention
}

// records yields the framed metadata records that suspend retention and compaction. Both limits of
// the retention are set, because a default in a broker's configuration file may be unknown.
func (r *Retention) records(yield func([]byte) bool) {
	suspensions := []struct {
		topics []string
		keys   []string
		value  string
	}{
		{r.Topics(), []string{facts.RetentionBytesKey, facts.RetentionMsKey}, unlimitedRetention},
		{r.CompactedTopicNames(), []string{MaxCompactionLagKey, MinCompactionLagKey}, unlimitedLag},
	}

	var framed []byte
	for _, suspension := range suspensions {
		change := &metadata.ConfigRecord{ResourceType: image.TopicConfig, Value: metadata.Str(suspension.value)}
		for _, topic := range suspension.topics {
			for _, key := range suspension.keys {
				change.ResourceName = topic
				change.Name = key
				framed = metadata.AppendFramed(framed[:0], change, 0)
				if !yield(framed) {
					return
				}
			}
		}
	}
}

// ResumeRetentionCommand returns the command that sets the retention of a topic, with placeholders
// for the values.
func ResumeRetentionCommand(connection kafkatool.Connection, topic string) finding.Command {
	change := kafkatool.AddConfig(facts.RetentionMsKey+"=MILLISECONDS", facts.RetentionBytesKey+"=BYTES")
	return connection.AlterConfigs(kafkatool.Topic(topic)).With(change...)
}
