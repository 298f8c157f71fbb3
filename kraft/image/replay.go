package image

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options say who hears of what is wrong with the records. The zero value leaves it out of the state without a word.
type Options struct {
	Damaged   func(*metalog.Damage) // gets damage; it may be nil
	OnProblem func(Problem)         // gets the records that do not fit; it may be nil
	Release   release.Release       // for OnProblem: whose feature levels are known
}

// Builder makes an image of records. It is not safe for concurrent use.
type Builder struct {
	opts Options
	img  *Image
	at   *metalog.Record // the record that is being applied
	// written puts what [Builder.Apply] is given into the order in which it takes effect.
	written metalog.Transactions
	// inside means that a transaction is open, and began where it began.
	inside  bool
	began   int64
	covered *int64 // the time of the last record a snapshot covers
	failed  bool   // something is wrong with the records, or they cannot be read, so that a share does not go on
	names   map[string]string
	// alike caches the partition state that an encoded PartitionRecord produces.
	alike metadata.Alike[partition]
}

// NewBuilder begins with the empty image.
func NewBuilder(opts Options) *Builder {
	return &Builder{opts: opts, img: New(), names: map[string]string{}}
}

// Image returns the state after the records so far. It changes with the next one.
func (b *Builder) Image() *Image { return b.img }

// InTransaction reports whether a transaction has begun and not ended, and at which offset.
func (b *Builder) InTransaction() (int64, bool) { return b.began, b.inside }

// Apply applies a record as it was written, and all that takes effect by it. It keeps nothing of it.
func (b *Builder) Apply(r *metalog.Record) {
	b.written.Take(r, func(s *metalog.Step) bool {
		b.Step(s)
		return true
	})
}

// Step applies a record that takes effect. It keeps nothing of it.
func (b *Builder) Step(s *metalog.Step) {
	b.at = s.Record
	switch r := s.Record.Record.(type) {
	case nil:
		if s.Encoded {
			b.repeatedPartition(s.Value)
			break
		}
		b.control(s.Control)
		if b.inSnapshot() {
			return
		}
	case *metadata.BeginTransactionRecord:
		if s.Misplaced == nil {
			b.inside, b.began = true, s.Offset
		}
	case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		b.inside = false
	default:
		b.effect(r)
	}
	if s.Misplaced != nil {
		b.problem(BadTransaction, "", true, "%v", s.Misplaced)
	}
	if !b.inside {
		b.img.Provenance = Provenance{Offset: s.Offset, Epoch: s.Epoch, Timestamp: s.Timestamp}
		if b.covered != nil && b.inSnapshot() {
			b.img.Provenance.Timestamp = *b.covered
		}
	}
}

// inSnapshot reports whether the record that is being applied was read from a snapshot.
func (b *Builder) inSnapshot() bool { return b.at.File != nil && b.at.InSnapshot() }

// Finish reports what the log leaves open.
func (b *Builder) Finish() {
	if b.inside {
		b.at = &metalog.Record{Offset: b.began}
		b.problem(UnfinishedTransaction, "", true,
			"the metadata transaction that begins here is unfinished, so its records were not applied")
	}
}

func (b *Builder) problem(kind ProblemKind, path string, skipped bool, format string, args ...any) {
	if b.opts.OnProblem == nil {
		return
	}
	p := Problem{Offset: b.at.Offset, Kind: kind, Path: path, Skipped: skipped, Message: fmt.Sprintf(format, args...), Consequence: nodesAccept}
	switch {
	case kind == UnknownRecord || kind == UnknownFeatureLevel:
		p.Consequence = nodesStop
	case kind == UnfinishedTransaction:
		p.Consequence = "nodes wait for the transaction to end; the next active controller will abort it"
	case skipped:
		p.Consequence = brokersSkip
	}
	b.opts.OnProblem(p)
}

// intern keeps one copy of texts that repeat, such as configuration keys. What it is given may be overwritten later.
func (b *Builder) intern(s string) string {
	if kept, ok := b.names[s]; ok {
		return kept
	}
	s = strings.Clone(s)
	b.names[s] = s
	return s
}

func (b *Builder) effect(rec metadata.Record) {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		b.partition(r)
	case *metadata.PartitionChangeRecord:
		b.partitionChange(r)
	case *metadata.TopicRecord:
		b.topic(r)
	case *metadata.RemoveTopicRecord:
		b.removeTopic(r)
	case *metadata.ClearElrRecord:
		b.clearELR(r)
	case *metadata.RegisterBrokerRecord:
		b.registerBroker(r)
	case *metadata.UnregisterBrokerRecord:
		b.unregisterBroker(r)
	case *metadata.FenceBrokerRecord:
		b.fence(r.Id, r.Epoch, true)
	case *metadata.UnfenceBrokerRecord:
		b.fence(r.Id, r.Epoch, false)
	case *metadata.BrokerRegistrationChangeRecord:
		b.brokerChange(r)
	case *metadata.RegisterControllerRecord:
		b.registerController(r)
	case *metadata.UnregisterControllerRecord:
		b.unregisterController(r)
	default:
		b.replayRest(rec)
	}
}

func (b *Builder) replayRest(rec metadata.Record) {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		b.config(r)
	case *metadata.ClientQuotaRecord:
		b.quota(r)
	case *metadata.FeatureLevelRecord:
		b.feature(r)
	case *metadata.ProducerIdsRecord:
		b.img.ProducerIDs = new(r.NextProducerId)
	case *metadata.AccessControlEntryRecord:
		b.acl(r)
	case *metadata.RemoveAccessControlEntryRecord:
		b.removeACL(r)
	case *metadata.UserScramCredentialRecord:
		b.credential(r)
	case *metadata.RemoveUserScramCredentialRecord:
		delete(b.img.Users, User{Name: r.Name, Mechanism: r.Mechanism})
	case *metadata.DelegationTokenRecord:
		b.token(r)
	case *metadata.RemoveDelegationTokenRecord:
		delete(b.img.Tokens, r.TokenId)
	case *metadata.ZkMigrationStateRecord:
		b.migration(r)
	case *metadata.NoOpRecord:
	case *metadata.Unknown:
		b.problem(UnknownRecord, "", true, "%v", r)
	default:
		b.problem(UnknownRecord, "", true, "%s is not a cluster metadata record", metadata.DumpName(rec.APIKey()))
	}
}

func (b *Builder) registerBroker(r *metadata.RegisterBrokerRecord) {
	path := brokerPath(r.BrokerId)
	if old := b.img.Brokers[r.BrokerId]; old != nil && old.Epoch > r.BrokerEpoch {
		b.problem(BrokerEpochBack, path, false,
			"broker %d registered with epoch %d, but its previous epoch was %d", r.BrokerId, r.BrokerEpoch, old.Epoch)
	}
	broker := &Broker{
		ID: r.BrokerId, Epoch: r.BrokerEpoch, Incarnation: r.IncarnationId, Rack: r.Rack, Fenced: r.Fenced,
		InControlledShutdown: r.InControlledShutdown, MigratingZK: r.IsMigratingZkBroker,
		Directories: sortedIDs(r.LogDirs), Cordoned: slices.Clone(r.CordonedLogDirs), Features: map[string]Range{},
	}
	broker.Rack.String = b.intern(r.Rack.String)
	for _, e := range r.EndPoints {
		broker.Endpoints = append(broker.Endpoints, Endpoint{Name: b.intern(e.Name), Host: b.intern(e.Host), Port: e.Port, Protocol: e.SecurityProtocol})
	}
	for _, f := range r.Features {
		broker.Features[b.intern(f.Name)] = Range{Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion}
	}
	b.img.Brokers[r.BrokerId] = broker
}

func (b *Builder) unregisterBroker(r *metadata.UnregisterBrokerRecord) {
	if b.img.Brokers[r.BrokerId] == nil {
		b.problem(UnknownBroker, brokerPath(r.BrokerId), false,
			"tried to unregister broker %d, which is not registered", r.BrokerId)
	}
	delete(b.img.Brokers, r.BrokerId)
}

// broker finds the broker to change; the record must be of its present epoch.
func (b *Builder) broker(id int32, epoch int64, action string) *Broker {
	broker := b.img.Brokers[id]
	switch {
	case broker == nil:
		b.problem(UnknownBroker, brokerPath(id), true, "tried to %s broker %d, which is not registered", action, id)
		return nil
	case broker.Epoch != epoch:
		b.problem(WrongBrokerEpoch, brokerPath(id), true,
			"tried to %s broker %d with epoch %d, but the broker is registered with epoch %d",
			action, id, epoch, broker.Epoch)
		return nil
	}
	return broker
}

func (b *Builder) fence(id int32, epoch int64, fenced bool) {
	action := "unfence"
	if fenced {
		action = "fence"
	}
	if broker := b.broker(id, epoch, action); broker != nil {
		broker.Fenced = fenced
	}
}

// brokerChange follows ClusterDelta.replay(BrokerRegistrationChangeRecord).
func (b *Builder) brokerChange(r *metadata.BrokerRegistrationChangeRecord) {
	broker := b.broker(r.BrokerId, r.BrokerEpoch, "change")
	if broker == nil {
		return
	}
	if r.Fenced < -1 || r.Fenced > 1 || r.InControlledShutdown < 0 || r.InControlledShutdown > 1 {
		b.problem(BadRegistration, brokerPath(r.BrokerId), true,
			"registration change for broker %d has an invalid value (fenced=%d, inControlledShutdown=%d)",
			r.BrokerId, r.Fenced, r.InControlledShutdown)
		return
	}
	if r.Fenced != 0 {
		broker.Fenced = r.Fenced == 1
	}
	if r.InControlledShutdown == 1 {
		broker.InControlledShutdown = true
	}
	if len(r.LogDirs) > 0 {
		broker.Directories = sortedIDs(r.LogDirs)
	}
	if r.CordonedLogDirs != nil {
		broker.Cordoned = slices.Clone(r.CordonedLogDirs)
	}
}

func (b *Builder) registerController(r *metadata.RegisterControllerRecord) {
	c := &Controller{ID: r.ControllerId, Incarnation: r.IncarnationId, MigrationReady: r.ZkMigrationReady, Features: map[string]Range{}}
	for _, e := range r.EndPoints {
		if e.SecurityProtocol < 0 || int(e.SecurityProtocol) >= len(SecurityProtocols) {
			b.problem(BadRegistration, controllerPath(r.ControllerId), true,
				"controller %d registered a listener with unknown security protocol %d",
				r.ControllerId, e.SecurityProtocol)
			return
		}
		c.Endpoints = append(c.Endpoints, Endpoint{Name: b.intern(e.Name), Host: b.intern(e.Host), Port: e.Port, Protocol: e.SecurityProtocol})
	}
	for _, f := range r.Features {
		c.Features[b.intern(f.Name)] = Range{Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion}
	}
	b.img.Controllers[r.ControllerId] = c
}

func (b *Builder) unregisterController(r *metadata.UnregisterControllerRecord) {
	if b.img.Controllers[r.ControllerId] == nil {
		b.problem(UnknownController, controllerPath(r.ControllerId), false,
			"tried to unregister controller %d, which is not registered", r.ControllerId)
	}
	delete(b.img.Controllers, r.ControllerId)
}

// control applies a control record: what the Raft layer knows, not the image of Kafka.
func (b *Builder) control(body metadata.Control) {
	switch c := body.(type) {
	case *metadata.LeaderChangeMessage:
		if b.at.Epoch < b.img.Leader.Epoch {
			b.problem(LeaderEpochBack, "/quorum", false,
				"node %d became leader in epoch %d, but the log had already reached epoch %d",
				c.LeaderId, b.at.Epoch, b.img.Leader.Epoch)
		}
		b.img.Leader = Leader{ID: c.LeaderId, Epoch: b.at.Epoch, Offset: b.at.Offset}
	case *metadata.KRaftVersionRecord:
		b.img.KRaftVersion = c.KRaftVersion
	case *metadata.SnapshotHeaderRecord:
		b.covered = new(c.LastContainedLogTimestamp)
	case *metadata.VotersRecord:
		b.voters(c)
	}
}

func (b *Builder) voters(c *metadata.VotersRecord) {
	b.img.Voters = make(map[int32]*Voter, len(c.Voters))
	for _, v := range c.Voters {
		versions := Range{Min: v.KRaftVersionFeature.MinSupportedVersion, Max: v.KRaftVersionFeature.MaxSupportedVersion}
		voter := &Voter{ID: v.VoterId, Directory: v.VoterDirectoryId, Versions: versions}
		for _, e := range v.Endpoints {
			voter.Endpoints = append(voter.Endpoints, Endpoint{Name: b.intern(e.Name), Host: b.intern(e.Host), Port: e.Port, Protocol: -1})
		}
		b.img.Voters[v.VoterId] = voter
	}
}

func controllerPath(id int32) string { return fmt.Sprintf("/controllers/%d", id) }

func brokerPath(id int32) string { return fmt.Sprintf("/brokers/%d", id) }

// sortedIDs copies IDs in the order of org.apache.kafka.common.Uuid: by the halves, as signed numbers.
func sortedIDs(ids []metadata.UUID) []metadata.UUID {
	return slices.SortedFunc(slices.Values(ids), func(a, b metadata.UUID) int {
		a[0], b[0], a[8], b[8] = a[0]^0x80, b[0]^0x80, a[8]^0x80, b[8]^0x80
		return bytes.Compare(a[:], b[:])
	})
}
