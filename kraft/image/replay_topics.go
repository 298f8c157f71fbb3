package image

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// keepLeader in a change means that the leader stays.
const keepLeader = -2

// keepRecovery in a change means that the recovery state stays.
const keepRecovery = -1

func (b *Builder) topic(r *metadata.TopicRecord) {
	topics := &b.img.Topics
	name := strings.Clone(r.Name)
	if old := topics.byID[r.TopicId]; old != nil {
		b.problem(DuplicateTopicID, "/topics/byId/"+r.TopicId.String(), false,
			"topic %q reuses the ID of topic %q, which removes that topic's partitions (%d in total)",
			name, old.Name, old.Len())
		topics.remove(old)
	} else if old := topics.byName[name]; old != nil {
		b.problem(DuplicateTopicName, "/topics/byName/"+name, false,
			"topic %q was created with ID %s but already exists with ID %s", name, r.TopicId.String(), old.ID.String())
	}
	topics.add(r.TopicId, name)
}

func (b *Builder) removeTopic(r *metadata.RemoveTopicRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.problem(UnknownTopic, "/topics/byId/"+r.TopicId.String(), true,
			"tried to remove the topic with ID %s, which does not exist", r.TopicId.String())
		return
	}
	b.img.Topics.remove(topic)
	delete(b.img.Configs, Resource{Type: TopicConfig, Name: topic.Name})
}

// advancesEpochs reports whether r is a later state of the existing partition old. Kafka
// replaces the partition in that case, and recover and restore use such records to raise epochs.
func advancesEpochs(r *metadata.PartitionRecord, old *partition) bool {
	if r.LeaderEpoch < old.leaderEpoch || r.PartitionEpoch < old.epoch {
		return false
	}
	return r.LeaderEpoch > old.leaderEpoch || r.PartitionEpoch > old.epoch
}

func (b *Builder) partition(r *metadata.PartitionRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.problem(UnknownTopic, partitionPath(r.TopicId, r.PartitionId), true,
			"tried to create partition %d of the topic with ID %s, which does not exist",
			r.PartitionId, r.TopicId.String())
		return
	}
	if n := len(r.Directories); n != 0 && n != len(r.Replicas) {
		b.badDirectories(topic, r.PartitionId, n, len(r.Replicas))
		return
	}
	if !b.recoveryKnown(topic, r.PartitionId, r.LeaderRecoveryState) {
		return
	}
	if old := topic.find(r.PartitionId); old != nil && !b.inSnapshot() && !advancesEpochs(r, old) {
		b.problem(DuplicatePartition, topic.path(r.PartitionId), false,
			"partition %s-%d was created again (leader epoch %d, previously %d)",
			topic.Name, r.PartitionId, r.LeaderEpoch, old.leaderEpoch)
	}
	p := topic.put(r.PartitionId)
	*p = topic.lists.made(r)
	b.checkLeader(topic, r.PartitionId, p)
	b.alike.Keep(b.at.Value, func() partition { return *p })
}

// Repeated reports whether value is a PartitionRecord that differs from an earlier one
// only in its topic ID and partition number, as nearly all records of a snapshot do.
// The builder can apply such a record without decoding it, so Repeated is meant to be
// the [metalog.Span.LeaveEncoded] function of the records that the builder is given.
// It does not change the builder.
func (b *Builder) Repeated(value []byte) bool {
	_, ok := b.alike.Of(value)
	return ok
}

// repeatedPartition applies an encoded record that [Builder.Repeated] selected.
func (b *Builder) repeatedPartition(value []byte) {
	topicID, number, _ := metadata.PartitionOf(value)
	topic := b.img.Topics.ByID(topicID)
	state, cached := b.alike.Of(value)
	if cached && topic != nil && topic.find(number) == nil {
		p := topic.put(number)
		*p = state
		b.checkLeader(topic, number, p)
		return
	}

	// The record contradicts the state. The ordinary path reports how.
	rec, _, err := metadata.Decode(value)
	if err != nil {
		b.problem(UnknownRecord, "", true, "%v", err)
		return
	}
	b.effect(rec)
}

func (b *Builder) partitionChange(r *metadata.PartitionChangeRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.problem(UnknownTopic, partitionPath(r.TopicId, r.PartitionId), true,
			"tried to change partition %d of the topic with ID %s, which does not exist",
			r.PartitionId, r.TopicId.String())
		return
	}
	p := topic.find(r.PartitionId)
	if p == nil {
		b.problem(UnknownPartition, topic.path(r.PartitionId), true,
			"tried to change partition %s-%d, which does not exist", topic.Name, r.PartitionId)
		return
	}
	if n := len(r.Directories); r.Replicas != nil && n != 0 && n != len(r.Replicas) {
		b.badDirectories(topic, r.PartitionId, n, len(r.Replicas))
		return
	}
	if r.LeaderRecoveryState != keepRecovery && !b.recoveryKnown(topic, r.PartitionId, r.LeaderRecoveryState) {
		return
	}
	topic.lists.merge(p, r)
	if r.Replicas != nil || r.Leader != keepLeader {
		b.checkLeader(topic, r.PartitionId, p)
	}
}

// merge follows org.apache.kafka.metadata.PartitionRegistration.merge.
func (l *lists) merge(p *partition, r *metadata.PartitionChangeRecord) {
	l.forgetUnsettled()
	if r.Isr != nil {
		p.isr = l.ids.of(r.Isr)
	}
	if r.Replicas != nil {
		p.replicas = l.ids.of(r.Replicas)
	}
	if r.Directories != nil {
		p.dirs = l.directories(r.Directories)
	}
	if r.RemovingReplicas != nil || r.AddingReplicas != nil || r.EligibleLeaderReplicas != nil || r.LastKnownElr != nil {
		p.rare = l.rareOf(p.rare, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	}
	if r.Leader != keepLeader {
		p.leader = r.Leader
		p.leaderEpoch++
	}
	if r.LeaderRecoveryState != keepRecovery {
		p.recovery = r.LeaderRecoveryState
	}
	p.epoch++
}

func (b *Builder) clearELR(r *metadata.ClearElrRecord) {
	if r.TopicName == "" {
		for _, topic := range b.img.Topics.byID {
			topic.clearELR()
		}
		return
	}
	topic := b.img.Topics.byName[r.TopicName]
	if topic == nil {
		b.problem(UnknownTopic, "/topics/byName/"+strings.Clone(r.TopicName), true,
			"tried to clear the eligible leader replicas of topic %q, which does not exist", r.TopicName)
		return
	}
	topic.clearELR()
}

func (t *Topic) clearELR() {
	t.lists.forgetUnsettled()
	for _, id := range t.IDs() {
		p := t.find(id)
		if rare := t.lists.rareOf(p.rare, nil, nil, []int32{}, []int32{}); rare != p.rare {
			p.rare = rare
			p.epoch++
		}
	}
}

func (b *Builder) recoveryKnown(topic *Topic, id int32, state int8) bool {
	if state == Recovered || state == Recovering {
		return true
	}
	b.problem(BadRecoveryState, topic.path(id), true,
		"partition %s-%d has invalid leader recovery state %d (must be 0 or 1)", topic.Name, id, state)
	return false
}

func (b *Builder) badDirectories(topic *Topic, id int32, directories, replicas int) {
	b.problem(BadDirectories, topic.path(id), true, "partition %s-%d has %d directories for %d replicas", topic.Name, id, directories, replicas)
}

func (b *Builder) checkLeader(topic *Topic, id int32, p *partition) {
	if replicas := topic.lists.ids.list(p.replicas); p.leader >= 0 && !slices.Contains(replicas, p.leader) {
		b.problem(LeaderNotReplica, topic.path(id), false,
			"the leader of partition %s-%d is broker %d, which is not in replicas %v", topic.Name, id, p.leader, replicas)
	}
}

func (t *Topic) path(id int32) string { return fmt.Sprintf("/topics/byName/%s/%d", t.Name, id) }

func partitionPath(id metadata.UUID, partition int32) string {
	return fmt.Sprintf("/topics/byId/%s/%d", id.String(), partition)
}

func (b *Builder) config(r *metadata.ConfigRecord) {
	resource := Resource{Type: r.ResourceType, Name: r.ResourceName}
	values := b.img.Configs[resource]
	if !r.Value.Valid {
		delete(values, r.Name)
		if len(values) == 0 {
			delete(b.img.Configs, resource)
		}
		return
	}
	if values == nil {
		values = map[string]string{}
		resource.Name = strings.Clone(resource.Name)
		b.img.Configs[resource] = values
	}
	values[b.intern(r.Name)] = b.intern(r.Value.String)
}

func (b *Builder) quota(r *metadata.ClientQuotaRecord) {
	key := QuotaOf(r)
	q := b.img.Quotas[key]
	if r.Remove {
		if q != nil {
			delete(q.Values, r.Key)
			if len(q.Values) == 0 {
				delete(b.img.Quotas, key)
			}
		}
		return
	}
	if q == nil {
		q = &Quota{Entity: entityOf(r), Values: map[string]float64{}}
		b.img.Quotas[key] = q
	}
	q.Values[b.intern(r.Key)] = r.Value
}

// entityOf returns whom a record sets a quota for.
func entityOf(r *metadata.ClientQuotaRecord) []QuotaEntity {
	entity := make([]QuotaEntity, len(r.Entity))
	for i, e := range r.Entity {
		entity[i] = QuotaEntity{Type: strings.Clone(e.EntityType), Default: !e.EntityName.Valid}
		if e.EntityName.Valid {
			entity[i].Name = new(strings.Clone(e.EntityName.String))
		}
	}
	slices.SortStableFunc(entity, func(x, y QuotaEntity) int { return strings.Compare(x.Type, y.Type) })
	return entity
}

// QuotaOf returns the name, in paths, of the entity that a record sets a quota for: "client-id(app)_user(<default>)".
func QuotaOf(r *metadata.ClientQuotaRecord) string {
	return strings.Join(text.Each(entityOf(r), func(e QuotaEntity) string {
		if e.Default {
			return e.Type + "(" + defaultName + ")"
		}
		return e.Type + "(" + entityEscapes.Replace(*e.Name) + ")"
	}), "_")
}

// entityEscapes keeps names apart from what surrounds them, and from the default.
var entityEscapes = strings.NewReplacer(`\`, `\\`, `(`, `\(`, `)`, `\)`, `<`, `\<`, `/`, `\s`)

// defaultName stands for the default entity or resource in paths.
const defaultName = "<default>"

func (b *Builder) feature(r *metadata.FeatureLevelRecord) {
	name := b.intern(r.Name)
	known := r.FeatureLevel == 0
	if name == MetadataVersionFeature {
		_, known = b.opts.Release.MetadataVersionAt(r.FeatureLevel)
	} else if f, ok := b.opts.Release.Feature(name); ok && !known {
		_, known = f.Level(b.opts.Release, r.FeatureLevel, true)
	}
	if !known { // no node of the release starts; the cluster has the level all the same
		b.problem(UnknownFeatureLevel, "/features/"+name, false, "%s level %d is not supported by Kafka %s",
			name, r.FeatureLevel, b.opts.Release)
	}
	if r.FeatureLevel == 0 {
		delete(b.img.Features, name)
		return
	}
	b.img.Features[name] = r.FeatureLevel
}

func (b *Builder) acl(r *metadata.AccessControlEntryRecord) {
	b.img.ACLs[r.Id] = &ACL{
		ID: r.Id, ResourceType: Name(ResourceTypes, r.ResourceType), ResourceName: b.intern(r.ResourceName), PatternType: Name(PatternTypes, r.PatternType),
		Principal: b.intern(r.Principal), Host: b.intern(r.Host), Operation: Name(Operations, r.Operation), Permission: Name(Permissions, r.PermissionType),
	}
}

func (b *Builder) removeACL(r *metadata.RemoveAccessControlEntryRecord) {
	if b.img.ACLs[r.Id] == nil {
		b.problem(UnknownACL, "/acls/"+r.Id.String(), true, "tried to remove ACL %s, which does not exist", r.Id.String())
		return
	}
	delete(b.img.ACLs, r.Id)
}

func (b *Builder) credential(r *metadata.UserScramCredentialRecord) {
	b.img.Users[User{Name: strings.Clone(r.Name), Mechanism: r.Mechanism}] = &Credential{
		Salt: slices.Clone(r.Salt), StoredKey: slices.Clone(r.StoredKey), ServerKey: slices.Clone(r.ServerKey), Iterations: r.Iterations,
	}
}

func (b *Builder) token(r *metadata.DelegationTokenRecord) {
	t := &Token{
		ID: strings.Clone(r.TokenId), Owner: b.intern(r.Owner), Requester: b.intern(r.Requester),
		Renewers: text.Each(r.Renewers, b.intern), Issued: Timestamp(r.IssueTimestamp), Max: Timestamp(r.MaxTimestamp), Expires: Timestamp(r.ExpirationTimestamp),
	}
	b.img.Tokens[t.ID] = t
}

func (b *Builder) migration(r *metadata.ZkMigrationStateRecord) {
	if r.ZkMigrationState < 0 || int(r.ZkMigrationState) >= len(MigrationStates) {
		b.problem(BadMigrationState, "/migration", true, "unknown ZooKeeper migration state %d", r.ZkMigrationState)
		return
	}
	b.img.Migration = new(r.ZkMigrationState)
}
