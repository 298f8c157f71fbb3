package simulate

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// failRacks lets all brokers of the first count racks crash within moments, in a cluster with
// min.insync.replicas=2. They do not return.
func (c *cluster) failRacks(count int) {
	if count == 0 {
		return
	}
	c.add(&metadata.ConfigRecord{
		ResourceType: image.BrokerConfig, Name: "min.insync.replicas", Value: metadata.Str("2"),
	})
	c.flush()

	for id := range c.brokers {
		if id%rackCount < count {
			c.crashBroker(int32(id))
		}
	}
}

// crashBroker removes a broker from all ISRs, and then fences it.
func (c *cluster) crashBroker(id int32) {
	const (
		maxBatchRecords = 10_000 // as in QuorumController
		batchMillis     = 5
	)

	for i := range c.topics {
		for index := range c.topics[i].partitions {
			c.leaveISR(&c.topics[i], index, id)
			if len(c.pending) == maxBatchRecords {
				c.flush()
				c.now += batchMillis
			}
		}
	}
	c.add(&metadata.FenceBrokerRecord{Id: id, Epoch: c.brokers[id].registration.BrokerEpoch})
	c.flush()
}

// leaveISR removes a broker from the ISR of a partition. The last member stays, but is no longer the leader.
func (c *cluster) leaveISR(t *topic, index int, id int32) {
	p := &t.partitions[index]
	if !slices.Contains(p.isr, id) {
		return
	}
	if len(p.isr) == 1 {
		c.addPartitionChange(t, index, image.NoLeader)
		return
	}

	p.isr = slices.DeleteFunc(p.isr, func(member int32) bool { return member == id })
	leader := p.leader
	if leader == id {
		leader = p.isr[0]
	}
	c.addPartitionChange(t, index, leader)
}
