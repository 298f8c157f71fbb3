package timeline_test

// This file generates the logs for the tests of early records. Unlike package simulate, it writes the
// records whose meaning depends on the previous state, and it can start a log at any batch.

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const (
	troubledBrokers    = 5
	troubledPartitions = 6
)

var troubledTopic = &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{0: 1, 15: 1}}

// A troubledCluster has failing brokers, unclean elections, reassignments and aborted transactions.
type troubledCluster struct {
	random     *rand.Rand
	batches    [][]metadata.Record
	isFenced   [troubledBrokers]bool
	partitions [troubledPartitions]image.Partition
}

func newTroubledCluster(seed uint64) *troubledCluster {
	c := &troubledCluster{random: rand.New(rand.NewPCG(seed, 0))}
	for id := range int32(troubledBrokers) {
		c.write(&metadata.RegisterBrokerRecord{BrokerId: id})
	}
	creation := []metadata.Record{troubledTopic}
	for id := range int32(troubledPartitions) {
		replicas := []int32{id % troubledBrokers, (id + 1) % troubledBrokers}
		c.partitions[id] = image.Partition{ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas}
		creation = append(creation, &metadata.PartitionRecord{
			TopicId: troubledTopic.TopicId, PartitionId: id, Leader: replicas[0], Replicas: replicas, Isr: replicas,
		})
	}
	c.write(creation...)

	events := []func(){c.fence, c.unfence, c.unfence, c.heal, c.heal, c.reassign, c.reassign, c.configure, c.transact}
	for range 120 {
		events[c.random.IntN(len(events))]()
	}
	return c
}

func (c *troubledCluster) write(records ...metadata.Record) { c.batches = append(c.batches, records) }

// logFrom returns the log from a batch on. Unless it is complete, a snapshot follows its last record.
func (c *troubledCluster) logFrom(t *testing.T, firstBatch int) *metalog.Log {
	t.Helper()
	node := lab.NewNode(1).StartAt(int64(len(slices.Concat(c.batches[:firstBatch]...))))
	for _, batch := range c.batches[firstBatch:] {
		node.Append(epoch1, batch...)
	}
	if firstBatch > 0 {
		node.SnapshotOf([]metadata.Record{troubledTopic}, int64(len(slices.Concat(c.batches...))), epoch1)
	}
	return node.Log(t)
}

// update writes the fields in which next differs from the partition's state, as Kafka does.
func (c *troubledCluster) update(next image.Partition) {
	p := &c.partitions[next.ID]
	ifChanged := func(before, after []int32) []int32 {
		if slices.Equal(before, after) {
			return nil
		}
		return append([]int32{}, after...)
	}

	r := metadata.NewPartitionChangeRecord()
	r.TopicId = troubledTopic.TopicId
	r.PartitionId = p.ID
	r.Isr = ifChanged(p.ISR, next.ISR)
	r.Replicas = ifChanged(p.Replicas, next.Replicas)
	r.AddingReplicas = ifChanged(p.Adding, next.Adding)
	r.RemovingReplicas = ifChanged(p.Removing, next.Removing)
	if next.Leader != p.Leader {
		r.Leader = next.Leader
	}
	if next.Recovery != p.Recovery {
		r.LeaderRecoveryState = next.Recovery
	}
	*p = next
	c.write(r)
}

func except(brokers []int32, unwanted ...int32) []int32 {
	return sliceutil.Reject(slices.Clone(brokers), func(id int32) bool { return slices.Contains(unwanted, id) })
}

func (c *troubledCluster) unfenced(brokers []int32) []int32 {
	return sliceutil.Reject(slices.Clone(brokers), func(id int32) bool { return c.isFenced[id] })
}

// fence fences a broker, which may already be fenced. Unclean elections are enabled.
func (c *troubledCluster) fence() {
	id := c.random.Int32N(troubledBrokers)
	c.isFenced[id] = true
	for _, p := range c.partitions {
		switch candidates := c.unfenced(p.Replicas); {
		case !slices.Contains(p.ISR, id) || p.Offline():
			continue
		case len(p.ISR) > 1:
			p.ISR = except(p.ISR, id)
			if p.Leader == id {
				p.Leader = p.ISR[0]
			}
		case len(candidates) > 0:
			p.Leader = candidates[0]
			p.ISR = candidates[:1]
			p.Recovery = image.Recovering
		default:
			p.Leader = image.NoLeader
		}
		c.update(p)
	}
	c.write(&metadata.FenceBrokerRecord{Id: id})
}

func (c *troubledCluster) unfence() {
	id := c.random.Int32N(troubledBrokers)
	if !c.isFenced[id] {
		return
	}
	c.isFenced[id] = false
	c.write(&metadata.UnfenceBrokerRecord{Id: id})

	for _, p := range c.partitions {
		if p.Offline() && slices.Contains(p.Replicas, id) {
			if !slices.Contains(p.ISR, id) {
				p.Recovery = image.Recovering
			}
			p.Leader = id
			p.ISR = []int32{id}
			c.update(p)
		}
	}
}

// heal lets the replicas of a partition catch up.
func (c *troubledCluster) heal() {
	p := c.partitions[c.random.IntN(troubledPartitions)]
	if !p.Offline() {
		p.ISR = c.unfenced(p.Replicas)
		p.Recovery = image.Recovered
		c.update(p)
	}
}

// reassign starts a reassignment that adds a replica, removes one or does both, or it ends one.
func (c *troubledCluster) reassign() {
	p := c.partitions[c.random.IntN(troubledPartitions)]
	if p.Reassigning() {
		dropped := [][]int32{p.Adding, p.Removing}[c.random.IntN(2)]
		p.Replicas = except(p.Replicas, dropped...)
		p.ISR = except(p.ISR, dropped...)
		p.Adding = nil
		p.Removing = nil
		if len(p.ISR) == 0 {
			return
		}
		if slices.Contains(dropped, p.Leader) {
			p.Leader = p.ISR[0]
		}
		c.update(p)
		return
	}

	if len(p.Replicas) > 1 && c.random.IntN(3) > 0 {
		p.Removing = p.Replicas[:1]
	}
	if id := c.random.Int32N(troubledBrokers); !slices.Contains(p.Replicas, id) {
		p.Adding = []int32{id}
		p.Replicas = slices.Concat(p.Replicas, p.Adding)
	}
	c.update(p)
}

// configure sets or removes a configuration and a quota, and allocates producer IDs.
func (c *troubledCluster) configure() {
	value := c.random.IntN(3)
	config := &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: "retention.ms"}
	if value > 0 {
		config.Value = metadata.Str(fmt.Sprint(value))
	}
	user := []metadata.QuotaEntity{{EntityType: "user", EntityName: metadata.Str("alice")}}
	quota := &metadata.ClientQuotaRecord{Entity: user, Key: "rate", Value: float64(value), Remove: value == 0}
	c.write(config, quota, &metadata.ProducerIdsRecord{NextProducerId: int64(len(c.batches))})
}

// transact writes a transaction of several batches, and commits or aborts it.
func (c *troubledCluster) transact() {
	c.write(&metadata.BeginTransactionRecord{})
	c.configure()
	c.configure()
	c.write([]metadata.Record{&metadata.EndTransactionRecord{}, &metadata.AbortTransactionRecord{}}[c.random.IntN(2)])
}
