// Package simulate plays the life of a cluster and writes the metadata log that its controllers would have written.
package simulate

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The simulated cluster is that of Kafka 4.3.
const (
	replication = 3
	// startMillis is when the cluster was started: 2026-01-01.
	startMillis = 1767225600000
	// metadataVersion is the feature level of 4.3.
	metadataVersion = 30

	partitionVersion = 2
	changeVersion    = 2
	brokerVersion    = 3
)

// topic is a live topic.
type topic struct {
	name       string
	id         metadata.UUID
	partitions []partition
	configs    settings
}

// partition is the state of a partition.
type partition struct {
	replicas [replication]int32
	// disk is on which of its disks each of these brokers has it.
	disk                       int
	leader, leaderEpoch, epoch int32
	isr                        []int32
}

// broker is a registered broker.
type broker struct {
	disks []metadata.UUID
	// registration is its last one; the offset of that is the broker's epoch.
	registration metadata.RegisterBrokerRecord
}

// settings are records that stay as they are until another one replaces them, by what they are about.
type settings map[string][]byte

// cluster is a running cluster. Its methods append what the active controller appends.
type cluster struct {
	*rand.Rand
	log *log
	now int64
	// behind is that of [Options].
	behind int64

	topics []topic
	// mostTopics is how many there are at most, created how many there ever were.
	mostTopics, created int
	nextPID             int64
	brokers             []broker
	// settings are those of the cluster; topics have their own.
	settings settings

	// values are the records of the batch being made.
	values [][]byte
}

func (c *cluster) uuid() metadata.UUID {
	id := metadata.UUID(c.bytes(16))
	id[0] &= 0x7f // never one whose text begins with a dash, as Kafka does it
	return id
}

func (c *cluster) bytes(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(c.Uint32())
	}
	return b
}

// add adds a record to the batch being made.
func (c *cluster) add(rec metadata.Record, version int16) {
	c.values = append(c.values, metadata.AppendFramed(nil, rec, version))
}

// set adds a record that replaces the one about the same.
func (c *cluster) set(among settings, about string, rec metadata.Record) {
	c.add(rec, 0)
	among[about] = c.values[len(c.values)-1]
}

// flush appends the batch that was made, if any.
func (c *cluster) flush() {
	if len(c.values) > 0 {
		c.log.Values(c.now, c.values...)
		c.log.write(c.now)
	}
	c.values = c.values[:0]
}

// elect begins an epoch.
func (c *cluster) elect() {
	c.log.Epoch++
	c.now += 800 + c.Int64N(3000) - c.behind
	voters := []metadata.LeaderChangeVoter{{VoterId: 100}, {VoterId: 101}, {VoterId: 102}}
	c.log.Control(c.now, &metadata.LeaderChangeMessage{LeaderId: 100 + int32(c.IntN(3)), Voters: voters, GrantingVoters: voters[:2]})
	c.log.write(c.now)
}

// start is the first epoch: the bootstrap records, and the brokers.
func (c *cluster) start(brokers, disks int) {
	c.brokers = make([]broker, brokers)
	c.elect()
	c.add(&metadata.BeginTransactionRecord{Name: metadata.Str("Bootstrap records")}, 0)
	c.add(level, 0)
	c.add(&metadata.EndTransactionRecord{}, 0)
	c.flush()
	for id := range c.brokers {
		for range disks {
			c.brokers[id].disks = append(c.brokers[id].disks, c.uuid())
		}
		c.register(int32(id))
	}
}

// grow starts a large cluster, and creates topics until it has a number of partitions.
func (c *cluster) grow(brokers, partitions int) {
	c.log.removed, c.mostTopics = true, math.MaxInt
	for c.start(brokers, 4); partitions > 0; c.flush() {
		c.createTopic()
		partitions -= len(c.topics[len(c.topics)-1].partitions)
	}
	c.log.removed, c.mostTopics = false, len(c.topics)
}

// level is the first record of a log and of each snapshot.
var level = &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersion}

// register starts a broker.
func (c *cluster) register(id int32) {
	b := &c.brokers[id]
	b.registration = metadata.RegisterBrokerRecord{
		BrokerId: id, IncarnationId: c.uuid(), BrokerEpoch: c.log.Next, Fenced: true, Rack: metadata.Str(fmt.Sprintf("rack-%d", id%3)),
		EndPoints: []metadata.BrokerEndpoint{{Name: "PLAINTEXT", Host: fmt.Sprintf("broker-%d.example.org", id), Port: 9092}},
		Features: []metadata.BrokerFeature{
			{Name: "metadata.version", MinSupportedVersion: 7, MaxSupportedVersion: metadataVersion}, {Name: "kraft.version", MaxSupportedVersion: 1},
		},
		LogDirs: b.disks,
	}
	c.add(&b.registration, brokerVersion)
	c.flush()
	c.now += 300
	c.add(&metadata.BrokerRegistrationChangeRecord{BrokerId: id, BrokerEpoch: b.registration.BrokerEpoch, Fenced: -1}, 0)
	c.flush()
	b.registration.Fenced = false
}
