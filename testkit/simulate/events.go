package simulate

// This file defines the random events in the life of a simulated cluster.

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// events lists every event except elections, with its relative frequency. Most batches of
// a real log are NoOpRecords and ISR changes.
var events = []struct {
	weight int
	apply  func(*cluster)
}{
	{weight: 300, apply: (*cluster).addNoOp},
	{weight: 240, apply: (*cluster).alterPartitions},
	{weight: 60, apply: (*cluster).createTopic},
	{weight: 20, apply: (*cluster).deleteTopic},
	{weight: 30, apply: (*cluster).alterConfig},
	{weight: 15, apply: (*cluster).alterQuota},
	{weight: 12, apply: (*cluster).createACL},
	{weight: 5, apply: (*cluster).alterCredential},
	{weight: 20, apply: (*cluster).allocateProducerIDs},
	{weight: 2, apply: (*cluster).restartBroker},
}

// totalWeight is the sum of the weights in events.
var totalWeight = func() int {
	sum := 0
	for _, event := range events {
		sum += event.weight
	}
	return sum
}()

const (
	// eventsPerElection is the average number of events between two elections.
	eventsPerElection = 20000
	// maxEventGapMillis bounds the time between two events.
	maxEventGapMillis = 900

	customRetentionOneIn = 3 // one new topic in this many sets retention.ms
	quotaRemovalOneIn    = 8 // one quota change in this many is a removal
)

// Codes of Kafka's enumerations, as they appear in metadata records.
const (
	configResourceTopic  = 2
	configResourceBroker = 4

	aclResourceTopic   = 2
	aclPatternLiteral  = 3
	aclPatternPrefixed = 4
	aclOperationRead   = 3
	aclOperationWrite  = 4
	aclPermissionAllow = 3

	scramSHA256 = 1
)

var topicPrefixes = []string{
	"orders", "payments.settled", "clickstream", "inventory-changes", "audit", "connect-offsets", "app.logs.raw",
}

// step advances the clock and applies one random event.
func (c *cluster) step() {
	c.now += c.random.Int64N(maxEventGapMillis)
	if c.oneIn(eventsPerElection) {
		c.electLeader()
		return
	}

	// Each event is chosen with a probability that is proportional to its weight.
	remaining := c.random.IntN(totalWeight)
	for _, event := range events {
		remaining -= event.weight
		if remaining < 0 {
			event.apply(c)
			break
		}
	}
	c.flush()
}

// addNoOp adds the record that the active controller appends every 500 ms.
func (c *cluster) addNoOp() {
	c.add(&metadata.NoOpRecord{})
}

func (c *cluster) createTopic() {
	const maxPartitions = 24
	c.createTopicUpTo(maxPartitions)
}

// createTopicUpTo creates a topic with 1 to maxPartitions partitions. If the cluster
// already has its maximum number of topics, it deletes a topic instead.
func (c *cluster) createTopicUpTo(maxPartitions int) {
	if len(c.topics) >= c.maxTopics {
		c.deleteTopic()
		return
	}

	c.topicsCreated++
	t := topic{
		name:    fmt.Sprintf("%s-%06d", c.randomTopicPrefix(), c.topicsCreated),
		id:      c.randomUUID(),
		configs: latestRecords{},
	}
	c.add(&metadata.TopicRecord{Name: t.name, TopicId: t.id})
	if c.oneIn(customRetentionOneIn) {
		c.setTopicConfig(&t, "retention.ms", "604800000") // 7 days
	}

	t.partitions = make([]partition, 1+c.random.IntN(maxPartitions))
	for i := range t.partitions {
		t.partitions[i] = c.newPartition(i)
		c.addVersioned(c.partitionRecord(&t, i), partitionRecordVersion)
	}
	c.topics = append(c.topics, t)
}

// newPartition returns a partition whose replicas are on consecutive brokers, starting at
// a random one. Its index spreads the partitions of a topic across the disks.
func (c *cluster) newPartition(index int) partition {
	p := partition{disk: index}
	firstBroker := c.random.IntN(len(c.brokers))
	for i := range p.replicas {
		p.replicas[i] = int32((firstBroker + i) % len(c.brokers))
	}
	p.leader = p.replicas[0]
	p.isr = slices.Clone(p.replicas[:])
	return p
}

// partitionRecord returns the full state of a partition, which a controller writes when
// the partition is created and in every snapshot.
func (c *cluster) partitionRecord(t *topic, index int) *metadata.PartitionRecord {
	p := &t.partitions[index]
	directories := make([]metadata.UUID, replicationFactor)
	for i, brokerID := range p.replicas {
		disks := c.brokers[brokerID].disks
		directories[i] = disks[p.disk%len(disks)]
	}

	return &metadata.PartitionRecord{
		PartitionId:      int32(index),
		TopicId:          t.id,
		Replicas:         p.replicas[:],
		Isr:              p.isr,
		RemovingReplicas: []int32{},
		AddingReplicas:   []int32{},
		Leader:           p.leader,
		LeaderEpoch:      p.leaderEpoch,
		PartitionEpoch:   p.partitionEpoch,
		Directories:      directories,
	}
}

// deleteTopic deletes a random topic, or adds a NoOpRecord if there are no topics.
func (c *cluster) deleteTopic() {
	if len(c.topics) == 0 {
		c.addNoOp()
		return
	}

	i := c.random.IntN(len(c.topics))
	c.add(&metadata.RemoveTopicRecord{TopicId: c.topics[i].id})

	last := len(c.topics) - 1
	c.topics[i] = c.topics[last]
	c.topics = c.topics[:last]
}

// alterPartitions simulates an AlterPartition request for a few random partitions. A
// complete ISR loses one replica, and an incomplete ISR becomes complete.
func (c *cluster) alterPartitions() {
	const maxPartitionsPerRequest = 16

	if len(c.topics) == 0 {
		c.createTopic()
		return
	}

	for range 1 + c.random.IntN(maxPartitionsPerRequest) {
		t := c.randomTopic()
		index := c.random.IntN(len(t.partitions))
		p := &t.partitions[index]
		if len(p.isr) == replicationFactor {
			lagging := c.randomNonPreferredReplica(p)
			p.isr = slices.DeleteFunc(p.isr, func(id int32) bool { return id == lagging })
		} else {
			p.isr = append(p.isr[:0], p.replicas[:]...)
		}
		c.addPartitionChange(t, index, p.leader)
	}
}

// addPartitionChange records the current ISR of a partition, and its leader if it differs.
func (c *cluster) addPartitionChange(t *topic, index int, leader int32) {
	p := &t.partitions[index]
	p.partitionEpoch++

	rec := metadata.NewPartitionChangeRecord()
	rec.PartitionId = int32(index)
	rec.TopicId = t.id
	rec.Isr = p.isr
	if leader != p.leader {
		rec.Leader = leader
		p.leader = leader
		p.leaderEpoch++
	}
	c.addVersioned(rec, partitionChangeRecordVersion)
}

// restartBroker fences a random broker, moves its leaderships to other replicas, and
// registers the broker again. Only the first maxAffectedTopics topics get new leaders.
func (c *cluster) restartBroker() {
	const (
		maxAffectedTopics = 100
		downtimeMillis    = 20000
	)

	id := c.randomBrokerID()
	c.add(&metadata.FenceBrokerRecord{Id: id, Epoch: c.brokers[id].registration.BrokerEpoch})
	for i := range min(len(c.topics), maxAffectedTopics) {
		c.moveLeaderships(&c.topics[i], id)
	}
	c.flush()

	c.now += downtimeMillis
	c.registerBroker(id)
}

// moveLeaderships elects another leader for each partition of t that oldLeader leads.
func (c *cluster) moveLeaderships(t *topic, oldLeader int32) {
	for index := range t.partitions {
		p := &t.partitions[index]
		if p.leader != oldLeader {
			continue
		}

		leader := c.randomNonPreferredReplica(p)
		if leader == oldLeader {
			leader = p.replicas[0]
		}
		p.isr = append(p.isr[:0], leader) // the ISR shrinks to the new leader
		c.addPartitionChange(t, index, leader)
	}
}

// alterConfig changes a topic configuration, or a broker default if there are no topics.
func (c *cluster) alterConfig() {
	if len(c.topics) == 0 {
		c.addLatest(c.settings, "config", &metadata.ConfigRecord{
			ResourceType: configResourceBroker,
			Name:         "log.cleaner.threads",
			Value:        metadata.Str("2"),
		})
		return
	}

	sizes := [...]int{64 << 10, 128 << 10, 256 << 10, 512 << 10, 1 << 20, 2 << 20}
	t := c.randomTopic()
	maxMessageBytes := sizes[c.random.IntN(len(sizes))]
	c.setTopicConfig(t, "max.message.bytes", strconv.Itoa(maxMessageBytes))
}

func (c *cluster) setTopicConfig(t *topic, name, value string) {
	c.addLatest(t.configs, name, &metadata.ConfigRecord{
		ResourceType: configResourceTopic,
		ResourceName: t.name,
		Name:         name,
		Value:        metadata.Str(value),
	})
}

// alterQuota sets the quota of a random user or, occasionally, removes it.
func (c *cluster) alterQuota() {
	const maxByteRate = 16 << 20

	user := c.randomUser()
	rec := &metadata.ClientQuotaRecord{
		Entity: []metadata.QuotaEntity{{EntityType: "user", EntityName: metadata.Str(user)}},
		Key:    "producer_byte_rate",
		Value:  float64(c.random.IntN(maxByteRate)),
		Remove: c.oneIn(quotaRemovalOneIn),
	}

	key := "quota " + user
	c.addLatest(c.settings, key, rec)
	if rec.Remove {
		// The removal belongs in the log, but not in snapshots.
		delete(c.settings, key)
	}
}

func (c *cluster) createACL() {
	id := c.randomUUID()
	c.addLatest(c.settings, "acl "+id.String(), &metadata.AccessControlEntryRecord{
		Id:             id,
		ResourceType:   aclResourceTopic,
		ResourceName:   c.randomTopicPrefix() + "-",
		PatternType:    aclPatternPrefixed,
		Principal:      "User:" + c.randomUser(),
		Host:           "*",
		Operation:      c.randomReadOrWrite(),
		PermissionType: aclPermissionAllow,
	})
}

// alterCredential sets the SCRAM credential of a random user.
func (c *cluster) alterCredential() {
	const saltSize = 24

	user := c.randomUser()
	c.addLatest(c.settings, "user "+user, &metadata.UserScramCredentialRecord{
		Name:       user,
		Mechanism:  scramSHA256,
		Salt:       c.randomBytes(saltSize),
		StoredKey:  c.randomBytes(sha256.Size),
		ServerKey:  c.randomBytes(sha256.Size),
		Iterations: 4096,
	})
}

func (c *cluster) allocateProducerIDs() {
	const blockSize = 1000

	c.nextProducerID += blockSize
	id := c.randomBrokerID()
	c.addLatest(c.settings, "producers", &metadata.ProducerIdsRecord{
		BrokerId:       id,
		BrokerEpoch:    c.brokers[id].registration.BrokerEpoch,
		NextProducerId: c.nextProducerID,
	})
}

// oneIn returns true with a probability of 1/n.
func (c *cluster) oneIn(n int) bool {
	return c.random.IntN(n) == 0
}

func (c *cluster) randomBrokerID() int32 {
	return int32(c.random.IntN(len(c.brokers)))
}

func (c *cluster) randomTopic() *topic {
	return &c.topics[c.random.IntN(len(c.topics))]
}

func (c *cluster) randomTopicPrefix() string {
	return topicPrefixes[c.random.IntN(len(topicPrefixes))]
}

// randomNonPreferredReplica returns any replica but the first, which is the preferred leader.
func (c *cluster) randomNonPreferredReplica(p *partition) int32 {
	return p.replicas[1+c.random.IntN(replicationFactor-1)]
}

func (c *cluster) randomUser() string {
	const userCount = 500
	return fmt.Sprintf("service-%03d", c.random.IntN(userCount))
}

func (c *cluster) randomReadOrWrite() int8 {
	operations := [...]int8{aclOperationRead, aclOperationWrite}
	return operations[c.random.IntN(len(operations))]
}
