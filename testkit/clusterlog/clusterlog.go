// Package clusterlog generates a random history of topics, brokers and users, and the logs that remain
// of it after retention. Unlike in package topiclog, every record is valid and fits the state before it,
// so the complete log can judge what a command derives from a part.
package clusterlog

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The names in every history. A topic can be deleted and created again.
var (
	Topics = []string{"orders", "orders-eu", "payments"}
	Users  = []string{"alice", "bob"}
)

// Broker IDs and partition numbers start at 0.
const (
	Brokers       = 4
	MaxPartitions = 3
)

const (
	batchCount = 120
	epoch      = 1
	nodeID     = 100
)

// A History is a sequence of record batches.
type History struct {
	random    *rand.Rand
	batches   [][]metadata.Record
	snapshots [][]metadata.Record // the state before each batch
	lastID    byte

	// entries has the records of the current state. Their keys sort in an order that can be replayed.
	// The records are shared with the batches, so a change replaces them.
	entries map[string]metadata.Record
}

// New returns the history for a seed.
func New(seed uint64) *History {
	h := &History{random: rand.New(rand.NewPCG(seed, 0)), entries: map[string]metadata.Record{}}
	changes := []func() []metadata.Record{
		h.changeTopic, h.changePartition, h.changePartition, h.changePartition, h.changeBroker, h.changeBroker,
		h.changeConfig, h.changeACL, h.changeQuota, h.changeCredential, h.changeToken,
	}
	for len(h.batches) < batchCount {
		var snapshot []metadata.Record
		for _, key := range slices.Sorted(maps.Keys(h.entries)) {
			snapshot = append(snapshot, h.entries[key])
		}
		if batch := pick(h, changes...)(); len(batch) > 0 {
			h.batches = append(h.batches, batch)
			h.snapshots = append(h.snapshots, snapshot)
		}
	}
	return h
}

// Complete returns a log with all records and no snapshot.
func (h *History) Complete(tb testing.TB) *metalog.Log {
	tb.Helper()
	return h.appendFrom(0, lab.NewNode(nodeID).Elect(epoch, nodeID, nodeID)).Log(tb)
}

// Retained returns a log that begins at a random batch, and has a snapshot there or later.
func (h *History) Retained(tb testing.TB) *metalog.Log {
	tb.Helper()
	first := 1 + h.random.IntN(batchCount/2)
	snapshot := first + h.random.IntN(batchCount-first)
	node := h.appendFrom(first, lab.NewNode(nodeID).StartAt(h.offsetOf(first)))
	return node.SnapshotOf(h.snapshots[snapshot], h.offsetOf(snapshot), epoch).Log(tb)
}

func (h *History) appendFrom(firstBatch int, node *lab.Node) *lab.Node {
	for _, batch := range h.batches[firstBatch:] {
		node.Append(epoch, batch...)
	}
	return node
}

// offsetOf returns the first offset of a batch. As in Kafka, offset 0 has the first election.
func (h *History) offsetOf(batch int) int64 {
	return 1 + int64(len(slices.Concat(h.batches[:batch]...)))
}

func pick[T any](h *History, values ...T) T { return values[h.random.IntN(len(values))] }

func (h *History) oneIn(n int) bool { return h.random.IntN(n) == 0 }

func (h *History) newID() metadata.UUID {
	h.lastID++
	return metadata.UUID{0: 1, 15: h.lastID}
}

// set makes rec the entry with the given key, and returns it as a batch.
func (h *History) set(key string, rec metadata.Record) []metadata.Record {
	h.entries[key] = rec
	return []metadata.Record{rec}
}

// setOrRemove is like set, but sometimes removes an existing entry instead.
func (h *History) setOrRemove(key string, rec, removal metadata.Record) []metadata.Record {
	if h.entries[key] != nil && h.oneIn(2) {
		delete(h.entries, key)
		return []metadata.Record{removal}
	}
	return h.set(key, rec)
}

func brokerKey(id int32) string { return fmt.Sprint("broker/", id) }

func partitionKey(topic string, number int32) string { return fmt.Sprint("topic/", topic, "/", number) }

func configKey(resourceType int8, name string) string {
	return fmt.Sprint("value/", resourceType, "/", name)
}

func (h *History) replicas() []int32 {
	var ids []int32
	for _, id := range h.random.Perm(Brokers)[:1+h.random.IntN(Brokers-1)] {
		ids = append(ids, int32(id))
	}
	return ids
}

// changeTopic creates or deletes a topic, or adds a partition.
func (h *History) changeTopic() []metadata.Record {
	name := pick(h, Topics...)
	key := "topic/" + name
	topic, exists := h.entries[key].(*metadata.TopicRecord)
	switch {
	case !exists:
		topic = &metadata.TopicRecord{Name: name, TopicId: h.newID()}
		batch := h.set(key, topic)
		if h.oneIn(2) {
			batch = append(batch, h.configure(image.TopicConfig, name, "retention.ms")...)
		}
		for range 1 + h.random.IntN(MaxPartitions) {
			batch = append(batch, h.addPartition(topic)...)
		}
		return batch
	case h.oneIn(2):
		return h.addPartition(topic)
	}

	delete(h.entries, key)
	delete(h.entries, configKey(image.TopicConfig, name))
	for number := range int32(MaxPartitions) {
		delete(h.entries, partitionKey(name, number))
	}
	return []metadata.Record{&metadata.RemoveTopicRecord{TopicId: topic.TopicId}}
}

func (h *History) addPartition(topic *metadata.TopicRecord) []metadata.Record {
	for number := range int32(MaxPartitions) {
		if key := partitionKey(topic.Name, number); h.entries[key] == nil {
			replicas := h.replicas()
			return h.set(key, &metadata.PartitionRecord{
				TopicId: topic.TopicId, PartitionId: number, Replicas: replicas, Isr: replicas, Leader: replicas[0],
			})
		}
	}
	return nil
}

// changePartition makes the same kind of change to some partitions of a topic.
func (h *History) changePartition() []metadata.Record {
	name := pick(h, Topics...)
	movesReplicas := h.oneIn(4)

	var batch []metadata.Record
	for number := range int32(MaxPartitions) {
		before, exists := h.entries[partitionKey(name, number)].(*metadata.PartitionRecord)
		if !exists || h.oneIn(3) {
			continue
		}

		after := *before
		if movesReplicas {
			after.Replicas = h.replicas()
		}
		h.elect(&after)
		after.PartitionEpoch++
		if after.Leader != before.Leader {
			after.LeaderEpoch++
		}

		h.entries[partitionKey(name, number)] = &after
		batch = append(batch, changeRecord(before, &after))
	}
	return batch
}

// elect sets the ISR and the leader of p. Kafka does not elect a fenced broker, and leaves it in an ISR
// only as the last member.
func (h *History) elect(p *metadata.PartitionRecord) {
	candidates := sliceutil.Filter(p.Replicas, func(id int32) bool {
		broker, exists := h.entries[brokerKey(id)].(*metadata.RegisterBrokerRecord)
		return exists && !broker.Fenced && !h.oneIn(4)
	})
	if len(candidates) == 0 {
		p.Isr = p.Replicas[:1]
		p.Leader = image.NoLeader
		return
	}
	p.Isr = candidates
	p.Leader = pick(h, candidates...)
}

// changeRecord returns a record with only the fields that differ, as Kafka writes it.
func changeRecord(before, after *metadata.PartitionRecord) metadata.Record {
	r := metadata.NewPartitionChangeRecord()
	r.TopicId = after.TopicId
	r.PartitionId = after.PartitionId
	if !slices.Equal(before.Replicas, after.Replicas) {
		r.Replicas = after.Replicas
	}
	if !slices.Equal(before.Isr, after.Isr) {
		r.Isr = after.Isr
	}
	if before.Leader != after.Leader {
		r.Leader = after.Leader
	}
	return r
}

// changeBroker registers, unregisters, fences or unfences a broker.
func (h *History) changeBroker() []metadata.Record {
	id := h.random.Int32N(Brokers)
	key := brokerKey(id)
	before, exists := h.entries[key].(*metadata.RegisterBrokerRecord)
	if !exists || h.oneIn(4) {
		registration := &metadata.RegisterBrokerRecord{
			BrokerId: id, BrokerEpoch: h.offsetOf(len(h.batches)), IncarnationId: h.newID(), Fenced: h.oneIn(2),
		}
		if !exists {
			return h.set(key, registration)
		}
		removal := &metadata.UnregisterBrokerRecord{BrokerId: id, BrokerEpoch: before.BrokerEpoch}
		return h.setOrRemove(key, registration, removal)
	}

	after := *before
	after.Fenced = !before.Fenced
	h.entries[key] = &after
	if after.Fenced {
		return []metadata.Record{&metadata.FenceBrokerRecord{Id: id, Epoch: after.BrokerEpoch}}
	}
	return []metadata.Record{&metadata.UnfenceBrokerRecord{Id: id, Epoch: after.BrokerEpoch}}
}

// changeConfig changes the configuration of a topic or a broker, or the cluster-wide default.
func (h *History) changeConfig() []metadata.Record {
	if name := pick(h, Topics...); h.entries["topic/"+name] != nil && h.oneIn(2) {
		return h.configure(image.TopicConfig, name, "retention.ms")
	}
	return h.configure(image.BrokerConfig, pick(h, "", fmt.Sprint(h.random.IntN(Brokers))), "log.retention.ms")
}

func (h *History) configure(resourceType int8, name, key string) []metadata.Record {
	removal := metadata.ConfigRecord{ResourceType: resourceType, ResourceName: name, Name: key}
	setting := removal
	setting.Value = metadata.Str(pick(h, "1000", "2000", "3000"))
	return h.setOrRemove(configKey(resourceType, name), &setting, &removal)
}

// changeACL adds or removes a literal, prefixed or wildcard ACL.
func (h *History) changeACL() []metadata.Record {
	const topicResource, literal, prefixed, read, allow = 2, 3, 4, 3, 3
	key := fmt.Sprint("acl/", h.random.IntN(3))
	if acl, exists := h.entries[key].(*metadata.AccessControlEntryRecord); exists {
		delete(h.entries, key)
		return []metadata.Record{&metadata.RemoveAccessControlEntryRecord{Id: acl.Id}}
	}

	acl := &metadata.AccessControlEntryRecord{
		Id: h.newID(), Principal: "User:" + pick(h, "*", pick(h, Users...)), Host: "*",
		ResourceType: topicResource, ResourceName: pick(h, Topics...), PatternType: pick[int8](h, literal, prefixed),
		Operation: read, PermissionType: allow,
	}
	if acl.PatternType == literal && h.oneIn(2) {
		acl.ResourceName = "*"
	}
	return h.set(key, acl)
}

// changeQuota changes a quota of a user or of the default user.
func (h *History) changeQuota() []metadata.Record {
	user := pick(h, metadata.NullString{}, metadata.Str(pick(h, Users...)))
	entity := []metadata.QuotaEntity{{EntityType: "user", EntityName: user}}
	const key = "producer_byte_rate"
	return h.setOrRemove("quota/"+user.String,
		&metadata.ClientQuotaRecord{Entity: entity, Key: key, Value: pick(h, 1000.0, 2000.0)},
		&metadata.ClientQuotaRecord{Entity: entity, Key: key, Remove: true})
}

func (h *History) changeCredential() []metadata.Record {
	const scramSHA256 = 1
	user := pick(h, Users...)
	return h.setOrRemove("user/"+user,
		&metadata.UserScramCredentialRecord{Name: user, Mechanism: scramSHA256, Iterations: pick[int32](h, 4096, 8192)},
		&metadata.RemoveUserScramCredentialRecord{Name: user, Mechanism: scramSHA256})
}

// changeToken issues, renews or removes the delegation token of a user.
func (h *History) changeToken() []metadata.Record {
	owner := "User:" + pick(h, Users...)
	token := metadata.DelegationTokenRecord{Owner: owner, Requester: owner, TokenId: h.newID().String()}
	if before, exists := h.entries["token/"+owner].(*metadata.DelegationTokenRecord); exists {
		token = *before
	}
	token.ExpirationTimestamp += 1000
	return h.setOrRemove("token/"+owner, &token, &metadata.RemoveDelegationTokenRecord{TokenId: token.TokenId})
}
