package simulate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// events are what happens, besides elections, and how often compared with the others. Most batches of a real log are NoOpRecords and
// changes of in-sync replicas.
var events = []struct {
	weight int
	do     func(c *cluster)
}{
	{300, (*cluster).idle},
	{240, (*cluster).shrinkOrExpand},
	{60, (*cluster).createTopic},
	{20, (*cluster).deleteTopic},
	{30, (*cluster).configure},
	{15, (*cluster).quota},
	{12, (*cluster).grant},
	{5, (*cluster).credential},
	{20, (*cluster).producers},
	{2, (*cluster).restart},
}

const (
	// totalWeight is the sum of their weights.
	totalWeight = 704
	// electionEvery is how many events there are, on average, between two elections.
	electionEvery = 20000
)

// step lets something happen.
func (c *cluster) step() {
	c.now += c.Int64N(900)
	if c.IntN(electionEvery) == 0 {
		c.elect()
		return
	}
	pick := c.IntN(totalWeight)
	for _, e := range events {
		if pick -= e.weight; pick < 0 {
			e.do(c)
			break
		}
	}
	c.flush()
}

// idle is the record that the active controller appends every 500 ms.
func (c *cluster) idle() { c.add(&metadata.NoOpRecord{}, 0) }

func (c *cluster) createTopic() { c.createTopicUpTo(24) }

// createTopicUpTo creates a topic with a random number of partitions.
func (c *cluster) createTopicUpTo(maxPartitions int) {
	if len(c.topics) >= c.mostTopics {
		c.deleteTopic()
		return
	}
	c.created++
	t := topic{name: fmt.Sprintf("%s-%06d", topicPrefixes[c.IntN(len(topicPrefixes))], c.created), id: c.uuid(), configs: settings{}}
	c.add(&metadata.TopicRecord{Name: t.name, TopicId: t.id}, 0)
	if c.IntN(3) == 0 {
		c.configureTopic(&t, "retention.ms", "604800000")
	}
	t.partitions = make([]partition, 1+c.IntN(maxPartitions))
	for i := range t.partitions {
		first, p := c.IntN(len(c.brokers)), &t.partitions[i]
		for j := range p.replicas {
			p.replicas[j] = int32((first + j) % len(c.brokers))
		}
		p.disk, p.leader, p.isr = i, p.replicas[0], slices.Clone(p.replicas[:])
		c.add(c.partition(&t, i), partitionVersion)
	}
	c.topics = append(c.topics, t)
}

// partition returns what a controller writes of a partition when it is new, and into each snapshot.
func (c *cluster) partition(t *topic, i int) *metadata.PartitionRecord {
	p := &t.partitions[i]
	rec := &metadata.PartitionRecord{
		PartitionId: int32(i), TopicId: t.id, Replicas: p.replicas[:], Isr: p.isr, RemovingReplicas: []int32{}, AddingReplicas: []int32{},
		Leader: p.leader, LeaderEpoch: p.leaderEpoch, PartitionEpoch: p.epoch, Directories: make([]metadata.UUID, replication),
	}
	for j, id := range p.replicas {
		disks := c.brokers[id].disks
		rec.Directories[j] = disks[p.disk%len(disks)]
	}
	return rec
}

var topicPrefixes = []string{"orders", "payments.settled", "clickstream", "inventory-changes", "audit", "connect-offsets", "app.logs.raw"}

func (c *cluster) deleteTopic() {
	if len(c.topics) == 0 {
		c.idle()
		return
	}
	i, last := c.IntN(len(c.topics)), len(c.topics)-1
	c.add(&metadata.RemoveTopicRecord{TopicId: c.topics[i].id}, 0)
	c.topics[i] = c.topics[last]
	c.topics = c.topics[:last]
}

// shrinkOrExpand is an AlterPartition request of a leader, with some of its partitions.
func (c *cluster) shrinkOrExpand() {
	if len(c.topics) == 0 {
		c.createTopic()
		return
	}
	for range 1 + c.IntN(16) {
		t := &c.topics[c.IntN(len(c.topics))]
		i := c.IntN(len(t.partitions))
		p := &t.partitions[i]
		if len(p.isr) == replication {
			out := p.replicas[1+c.IntN(replication-1)]
			p.isr = slices.DeleteFunc(p.isr, func(id int32) bool { return id == out })
		} else {
			p.isr = append(p.isr[:0], p.replicas[:]...)
		}
		c.change(t, i, p.leader)
	}
}

// change adds the new in-sync replicas of a partition, and its leader if that is another one.
func (c *cluster) change(t *topic, i int, leader int32) {
	p, rec := &t.partitions[i], metadata.NewPartitionChangeRecord()
	rec.PartitionId, rec.TopicId, rec.Isr = int32(i), t.id, p.isr
	if leader != p.leader {
		rec.Leader, p.leader = leader, leader
		p.leaderEpoch++
	}
	p.epoch++
	c.add(rec, changeVersion)
}

// restart is a broker that goes away and comes back: its partitions get other leaders.
func (c *cluster) restart() {
	id := int32(c.IntN(len(c.brokers)))
	c.add(&metadata.FenceBrokerRecord{Id: id, Epoch: c.brokers[id].registration.BrokerEpoch}, 0)
	for at := range c.topics[:min(len(c.topics), 100)] {
		t := &c.topics[at]
		for i := range t.partitions {
			p := &t.partitions[i]
			if p.leader != id {
				continue
			}
			leader := p.replicas[1+c.IntN(replication-1)]
			if leader == id {
				leader = p.replicas[0]
			}
			p.isr = append(p.isr[:0], leader)
			c.change(t, i, leader)
		}
	}
	c.flush()
	c.now += 20000
	c.register(id)
}

func (c *cluster) configure() {
	if len(c.topics) > 0 {
		c.configureTopic(&c.topics[c.IntN(len(c.topics))], "max.message.bytes", fmt.Sprint(1<<(16+c.IntN(6))))
		return
	}
	c.set(c.settings, "config", &metadata.ConfigRecord{ResourceType: 4, Name: "log.cleaner.threads", Value: metadata.Str("2")})
}

func (c *cluster) configureTopic(t *topic, name, value string) {
	c.set(t.configs, name, &metadata.ConfigRecord{ResourceType: 2, ResourceName: t.name, Name: name, Value: metadata.Str(value)})
}

func (c *cluster) quota() {
	user := c.user()
	rec := &metadata.ClientQuotaRecord{
		Entity: []metadata.QuotaEntity{{EntityType: "user", EntityName: metadata.Str(user)}}, Key: "producer_byte_rate",
		Value: float64(c.IntN(1 << 24)), Remove: c.IntN(8) == 0,
	}
	if c.set(c.settings, "quota "+user, rec); rec.Remove {
		delete(c.settings, "quota "+user)
	}
}

func (c *cluster) user() string { return fmt.Sprintf("service-%03d", c.IntN(500)) }

func (c *cluster) grant() {
	id := c.uuid()
	c.set(c.settings, "acl "+id.String(), &metadata.AccessControlEntryRecord{
		Id: id, ResourceType: 2, ResourceName: topicPrefixes[c.IntN(len(topicPrefixes))] + "-", PatternType: 4,
		Principal: "User:" + c.user(), Host: "*", Operation: int8(3 + c.IntN(2)), PermissionType: 3,
	})
}

func (c *cluster) credential() {
	user := c.user()
	c.set(c.settings, "user "+user, &metadata.UserScramCredentialRecord{
		Name: user, Mechanism: 1, Salt: c.bytes(24), StoredKey: c.bytes(32), ServerKey: c.bytes(32), Iterations: 4096,
	})
}

func (c *cluster) producers() {
	c.nextPID += 1000
	id := int32(c.IntN(len(c.brokers)))
	c.set(c.settings, "producers", &metadata.ProducerIdsRecord{
		BrokerId: id, BrokerEpoch: c.brokers[id].registration.BrokerEpoch, NextProducerId: c.nextPID,
	})
}
