package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Kind names what happened.
type Kind string

// The kinds of events, each with its level.
var (
	ControllerElected     = newKind("controller-elected", Warn)
	ControllerRegistered  = newKind("controller-registered", Info)
	BrokerRegistered      = newKind("broker-registered", Info)
	BrokerFenced          = newKind("broker-fenced", Warn)
	BrokerUnfenced        = newKind("broker-unfenced", Good)
	BrokerShutdown        = newKind("broker-shutdown", Warn)
	BrokerUnregistered    = newKind("broker-unregistered", Warn)
	DirectoryFailed       = newKind("directory-failed", Bad)
	DirectoryAdded        = newKind("directory-added", Info)
	DirectoryCordoned     = newKind("directory-cordoned", Warn)
	ISRShrunk             = newKind("isr-shrunk", Warn)
	ISRExpanded           = newKind("isr-expanded", Good)
	LeaderMoved           = newKind("leader-moved", Info)
	LeaderUnclean         = newKind("leader-unclean", Bad)
	PartitionOffline      = newKind("partition-offline", Bad)
	ReplicaMoved          = newKind("replica-moved", Info)
	TopicCreated          = newKind("topic-created", Info)
	TopicDeleted          = newKind("topic-deleted", Warn)
	PartitionsAdded       = newKind("partitions-added", Info)
	ReassignmentBegun     = newKind("reassignment-begun", Info)
	ReassignmentEnded     = newKind("reassignment-ended", Good)
	ReassignmentCancelled = newKind("reassignment-cancelled", Warn)
	ConfigChanged         = newKind("config-changed", Info)
	ACLAdded              = newKind("acl-added", Info)
	ACLRemoved            = newKind("acl-removed", Info)
	QuotaChanged          = newKind("quota-changed", Info)
	UserChanged           = newKind("user-changed", Info)
	TokenChanged          = newKind("token-changed", Info)
	FeatureChanged        = newKind("feature-changed", Info)
	VoterAdded            = newKind("voter-added", Info)
	VoterRemoved          = newKind("voter-removed", Warn)
	VoterUpdated          = newKind("voter-updated", Info)
	Migration             = newKind("migration", Info)
	SnapshotTaken         = newKind("snapshot-taken", Info)
	TransactionAborted    = newKind("transaction-aborted", Warn)
	HistoryDiverged       = newKind("history-diverged", Bad)
	TwoLeaders            = newKind("two-leaders", Bad)
	Damage                = newKind("damage", Bad)
)

// kinds and levels have what [newKind] made.
var (
	kinds  []Kind
	levels = map[Kind]Level{}
)

func newKind(name Kind, level Level) Kind {
	kinds, levels[name] = append(kinds, name), level
	return name
}

// Kinds returns all kinds of events.
func Kinds() []Kind { return kinds }

// ofPartitions are the kinds of events for which records of partitions have to be read.
var ofPartitions = []Kind{
	ISRShrunk, ISRExpanded, LeaderMoved, LeaderUnclean, PartitionOffline, ReplicaMoved, TopicCreated, TopicDeleted, PartitionsAdded,
	ReassignmentBegun, ReassignmentEnded, ReassignmentCancelled, TransactionAborted,
}

// Level is how much an event should worry.
type Level string

const (
	Info Level = "info"
	Good Level = "good"
	Warn Level = "warn"
	Bad  Level = "bad"
)

// Event is something that happened. Its JSON form is stable; docs/guides/inspect-timeline.md describes it.
type Event struct {
	// Offset and Time (ms since 1970) are those of its first record, LastOffset and LastTime those of its last.
	Offset     int64 `json:"offset"`
	LastOffset int64 `json:"lastOffset"`
	Time       int64 `json:"-"`
	LastTime   int64 `json:"-"`
	// Epoch is the epoch it was written in, Controller who led then, -1 when the log does not say.
	Epoch      int32  `json:"epoch"`
	Controller int32  `json:"controllerId"`
	Kind       Kind   `json:"kind"`
	Level      Level  `json:"rating"`
	Text       string `json:"text"`
	// Nodes are the controllers and brokers it is about, Topics the topics. Partitions are those of an event about several, by topic,
	// as ranges: "0-11,14".
	Nodes      []int32           `json:"nodeIds,omitempty"`
	Topics     []string          `json:"topics,omitempty"`
	Partitions map[string]string `json:"partitionsByTopic,omitempty"`
	Count      int               `json:"count"`               // how many partitions, or things of its kind, it is about
	Copies     []string          `json:"copyNames,omitempty"` // the copies that have it, when not all have
	// History is the index of the history it belongs to: 0 for that of the copy that goes furthest, others where copies diverge.
	History int `json:"history,omitempty"`

	// Edit is set for events that replace a value. It never contains a secret.
	Edit Edit `json:"-"`
	// isTopicSetup is true for a configuration that is set as part of creating its topic.
	isTopicSetup bool

	// Of new topics, row is how many events there are of those created one after the other, and last how many partitions the last topic has yet.
	row  int
	last int32

	// subject, and the partitions in parts, become the words once it is complete. Until then it is open, and goes on for a window of time in
	// ms after its last record.
	subject *subject
	parts   []affected
	line    []byte // the Text of an event about partitions, valid until the next event
	open    bool
	window  int64
	more    int // for how many other events it stands on a page
}

// observer makes events of the records it is shown one after the other.
type observer struct {
	queue
	build   *image.Builder
	opts    *Options
	created *Event // the topic that was created last, whose partitions follow
	// health is only followed for a page: with all records of the first part of a history, and with those of later parts that are wanted.
	health health
	onPage bool
	first  bool
	// at is the record that is being looked at, wanted whether it makes events: not in a snapshot, nor outside the range.
	at     *metalog.Step
	wanted bool
	terms  []Term
	ids    []int32
}

func (o *observer) image() *image.Image { return o.build.Image() }

// sample keeps the health of partitions after the record that is being looked at.
func (o *observer) sample() {
	if o.first || o.wanted {
		o.health.sample(o.at.Timestamp)
	}
}

func (o *observer) apply() { o.build.Step(o.at) }

// wants reports whether the record that is being looked at may make an event of a kind.
func (o *observer) wants(k Kind) bool { return o.wanted && o.opts.wants(k) }

// begin makes e an event of the record that is being looked at, which is shown if it is wanted.
func (o *observer) begin(e *Event, kind Kind) *Event {
	r := o.at.Record
	*e = Event{
		Offset: r.Offset, LastOffset: r.Offset, Time: r.Timestamp, LastTime: r.Timestamp, Epoch: r.Epoch, Controller: o.image().Leader.ID,
		Kind: kind, Level: levels[kind], Count: 1, Nodes: e.Nodes[:0], Topics: e.Topics[:0], parts: e.parts[:0],
	}
	if o.wants(kind) {
		o.waiting = append(o.waiting, e)
	}
	return e
}

// emit shows an event that is complete, if it is wanted.
func (o *observer) emit(kind Kind, nodes []int32, format string, args ...any) {
	if o.wants(kind) {
		e := o.begin(new(Event), kind)
		e.Nodes, e.Text = nodes, fmt.Sprintf(format, args...)
	}
}

// look makes the events of a record and applies it. Some need the state after it, too.
func (o *observer) look(s *metalog.Step, wanted bool) {
	o.release(s.Timestamp, s.Epoch)
	o.at, o.wanted = s, wanted
	switch r := s.Record.Record.(type) {
	case nil:
		if topicID, number, isPartition := metadata.PartitionOf(s.Value); s.Encoded && isPartition {
			o.partition(topicID, number)
		} else {
			o.control()
		}
	case *metadata.PartitionRecord:
		o.partition(r.TopicId, r.PartitionId)
	case *metadata.PartitionChangeRecord:
		o.partitionChange(r)
	case *metadata.RegisterBrokerRecord:
		o.registerBroker(r)
	case *metadata.FenceBrokerRecord:
		o.brokerFlags(r.Id)
	case *metadata.UnfenceBrokerRecord:
		o.brokerFlags(r.Id)
	case *metadata.BrokerRegistrationChangeRecord:
		o.brokerFlags(r.BrokerId)
	case *metadata.AccessControlEntryRecord:
		o.apply()
		o.emit(ACLAdded, nil, "ACL added: %s", o.rule(r.Id))
		o.attachEdit(func() Edit { return aclEdit(o.image().ACLs[r.Id]) })
	case *metadata.ZkMigrationStateRecord:
		o.migration()
	default:
		o.announce(r)
		o.attachEdit(func() Edit { return editOf(r, o.image()) })
		o.apply()
	}
}

// attachEdit sets the Edit of the last event, if the current record has produced that event.
func (o *observer) attachEdit(edit func() Edit) {
	if !o.wanted || len(o.waiting) == 0 {
		return
	}
	if last := o.waiting[len(o.waiting)-1]; last.Offset == o.at.Offset {
		last.Edit = edit()
	}
}

// announce makes the events that follow from a record and the state before it.
func (o *observer) announce(rec metadata.Record) {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		o.topic(r)
	case *metadata.RemoveTopicRecord:
		o.removeTopic(r)
	case *metadata.UnregisterBrokerRecord:
		o.fenced(r.BrokerId, false)
		o.emit(BrokerUnregistered, []int32{r.BrokerId}, "broker %d was unregistered", r.BrokerId)
	case *metadata.AbortTransactionRecord:
		o.emit(TransactionAborted, nil, "a metadata transaction with %s was aborted (reason: %s)",
			text.Count(o.at.Dropped, "record"), cmp.Or(r.Reason.String, "not recorded"))
	case *metadata.RegisterControllerRecord:
		o.registerController(r)
	case *metadata.ConfigRecord:
		o.config(r)
	case *metadata.ClientQuotaRecord:
		o.quota(r)
	case *metadata.FeatureLevelRecord:
		o.feature(r)
	case *metadata.RemoveAccessControlEntryRecord:
		o.emit(ACLRemoved, nil, "ACL removed: %s", o.rule(r.Id))
	case *metadata.UserScramCredentialRecord:
		what := "set"
		if o.image().Users[image.User{Name: r.Name, Mechanism: r.Mechanism}] != nil {
			what = "changed"
		}
		o.emit(UserChanged, nil, "the %s credential of user %s was %s",
			image.NameOr(image.Mechanisms, r.Mechanism), r.Name, what)
	case *metadata.RemoveUserScramCredentialRecord:
		o.emit(UserChanged, nil, "the %s credential of user %s was removed",
			image.NameOr(image.Mechanisms, r.Mechanism), r.Name)
	case *metadata.DelegationTokenRecord:
		what := "issued"
		if o.image().Tokens[r.TokenId] != nil {
			what = "renewed"
		}
		o.emit(TokenChanged, nil, "delegation token %s for %s was %s (expires %s)",
			r.TokenId, r.Owner, what, image.Time(r.ExpirationTimestamp))
	case *metadata.RemoveDelegationTokenRecord:
		o.emit(TokenChanged, nil, "delegation token %s was removed", r.TokenId)
	}
}

func (o *observer) control() {
	before := o.image()
	leader, level, voters := before.Leader, before.KRaftVersion, before.Voters
	o.apply()
	switch c := o.at.Control.(type) {
	case *metadata.LeaderChangeMessage:
		o.elected(c, leader)
	case *metadata.KRaftVersionRecord:
		if c.KRaftVersion != level {
			o.emit(FeatureChanged, nil, "kraft.version changed from %d to %d", level, c.KRaftVersion)
		}
	case *metadata.VotersRecord:
		o.voters(voters)
	}
}

func (o *observer) elected(c *metadata.LeaderChangeMessage, before image.Leader) {
	var voters, grants []int32
	for _, v := range c.Voters {
		voters = append(voters, v.VoterId)
	}
	for _, v := range c.GrantingVoters {
		grants = append(grants, v.VoterId)
	}
	slices.Sort(voters)
	slices.Sort(grants)
	words := fmt.Sprintf("controller %d was elected leader for epoch %d (votes from %s of voters %s",
		c.LeaderId, o.at.Epoch, text.IDList(grants), text.IDList(voters))
	switch {
	case before.ID < 0:
	case before.ID == c.LeaderId:
		words += "; re-elected"
	default:
		words += fmt.Sprintf("; previous leader: controller %d", before.ID)
	}
	if lost := o.at.Epoch - before.Epoch - 1; before.Epoch >= 0 && lost > 0 {
		words += fmt.Sprintf("; %s in between had no leader", text.Count(int(lost), "epoch"))
	}
	o.emit(ControllerElected, []int32{c.LeaderId}, "%s)", words)
}
