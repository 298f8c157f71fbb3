package simulate

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

const (
	replicationFactor = 3
	rackCount         = 3

	// largeClusterDisks is the number of log directories of a broker in a large cluster.
	largeClusterDisks = 4

	// The controllers have consecutive node IDs.
	firstControllerID = 100
	controllerCount   = 3

	// startMillis is the time at which the cluster starts: 2026-01-01T00:00:00Z.
	startMillis = 1767225600000

	// metadataVersion is the metadata.version feature level of Kafka 4.3.
	metadataVersion = 30
	// minMetadataVersion is the lowest level that the brokers support.
	minMetadataVersion = 7
)

// The record versions that Kafka 4.3 writes.
const (
	partitionRecordVersion       = 2
	partitionChangeRecordVersion = 2
	registerBrokerRecordVersion  = 3
	defaultRecordVersion         = 0 // for all other records
)

// metadataVersionRecord is the first feature record of the log and of each snapshot.
var metadataVersionRecord = &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersion}

// topic is a topic that has not been deleted.
type topic struct {
	name       string
	id         metadata.UUID
	partitions []partition
	configs    latestRecords
}

// partition is the current state of a partition.
type partition struct {
	replicas [replicationFactor]int32
	isr      []int32
	// disk, modulo a broker's number of disks, selects the directory of its replica.
	disk           int
	leader         int32
	leaderEpoch    int32
	partitionEpoch int32
}

// broker is a registered broker.
type broker struct {
	disks []metadata.UUID
	// registration is the latest registration. Its offset is the broker epoch.
	registration metadata.RegisterBrokerRecord
}

// latestRecords maps a key, such as the name of a configuration, to the latest encoded
// record for that key. Snapshots repeat these records unchanged.
type latestRecords map[string][]byte

// cluster is the state of a simulated cluster. Its methods change the state and append
// the records that the active controller would append.
type cluster struct {
	random *rand.Rand
	log    *logWriter
	// pending holds the encoded records of the next batch.
	pending [][]byte

	// now is the active controller's clock, in milliseconds since the Unix epoch.
	now int64
	// clockSkew is the number of milliseconds by which each election sets now back.
	clockSkew int64

	brokers        []broker
	topics         []topic
	maxTopics      int // at this number, createTopic deletes a topic instead
	topicsCreated  int // includes deleted topics
	nextProducerID int64
	// settings holds broker configurations, quotas, ACLs, credentials and producer IDs.
	settings latestRecords
}

// randomUUID returns a UUID whose text, like that of Kafka's UUIDs, never starts with "-".
func (c *cluster) randomUUID() metadata.UUID {
	id := metadata.UUID(c.randomBytes(len(metadata.UUID{})))
	id[0] &= 0x7f // in base64, "-" is 62, which needs the highest bit
	return id
}

func (c *cluster) randomBytes(n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(c.random.Uint32())
	}
	return data
}

// add adds a record to the pending batch, at defaultRecordVersion.
func (c *cluster) add(rec metadata.Record) {
	c.addVersioned(rec, defaultRecordVersion)
}

// addVersioned adds a record to the pending batch, encoded at version.
func (c *cluster) addVersioned(rec metadata.Record, version int16) {
	c.pending = append(c.pending, metadata.AppendFramed(nil, rec, version))
}

// addLatest adds a record to the pending batch and stores it in latest under key.
func (c *cluster) addLatest(latest latestRecords, key string, rec metadata.Record) {
	c.add(rec)
	latest[key] = c.pending[len(c.pending)-1]
}

// flush appends the pending batch to the log, unless the batch is empty.
func (c *cluster) flush() {
	if len(c.pending) == 0 {
		return
	}
	c.log.Values(c.now, c.pending...)
	c.log.writeBatch(c.now)
	c.pending = c.pending[:0]
}

// electLeader starts a new epoch with a random controller as the leader.
func (c *cluster) electLeader() {
	const (
		minElectionMillis    = 800
		electionJitterMillis = 3000
	)

	electionMillis := minElectionMillis + c.random.Int64N(electionJitterMillis)
	c.now += electionMillis - c.clockSkew
	c.log.Epoch++

	voters := make([]metadata.LeaderChangeVoter, controllerCount)
	for i := range voters {
		voters[i].VoterId = firstControllerID + int32(i)
	}
	c.log.Control(c.now, &metadata.LeaderChangeMessage{
		LeaderId:       firstControllerID + int32(c.random.IntN(controllerCount)),
		Voters:         voters,
		GrantingVoters: voters[:majority.Of(controllerCount)],
	})
	c.log.writeBatch(c.now)
}

// bootstrap writes the first election, the bootstrap records and the broker registrations.
func (c *cluster) bootstrap(brokerCount, disksPerBroker int) {
	c.electLeader()

	c.add(&metadata.BeginTransactionRecord{Name: metadata.Str("Bootstrap records")})
	c.add(metadataVersionRecord)
	c.add(&metadata.EndTransactionRecord{})
	c.flush()

	c.brokers = make([]broker, brokerCount)
	for id := range c.brokers {
		for range disksPerBroker {
			c.brokers[id].disks = append(c.brokers[id].disks, c.randomUUID())
		}
		c.registerBroker(int32(id))
	}
}

// bootstrapLarge bootstraps a cluster and creates topics until it has at least
// partitionCount partitions. The records are discarded, because a snapshot replaces them.
func (c *cluster) bootstrapLarge(brokerCount, partitionCount int) {
	c.log.discard = true
	c.maxTopics = math.MaxInt
	c.bootstrap(brokerCount, largeClusterDisks)

	for created := 0; created < partitionCount; {
		c.createTopic()
		c.flush()
		created += len(c.topics[len(c.topics)-1].partitions)
	}

	// From here on, the number of topics stays about the same.
	c.log.discard = false
	c.maxTopics = len(c.topics)
}

const brokerPort = 9092

func brokerHost(id int32) string { return fmt.Sprintf("broker-%d.example.org", id) }

// BrokerAddress returns the HOST:PORT that a broker has registered in a generated log.
func BrokerAddress(id int32) string { return fmt.Sprintf("%s:%d", brokerHost(id), brokerPort) }

// registerBroker registers a broker as fenced, and unfences it shortly afterward.
func (c *cluster) registerBroker(id int32) {
	const (
		catchUpMillis = 300
		unfence       = -1 // value of BrokerRegistrationChangeRecord.Fenced
	)

	b := &c.brokers[id]
	b.registration = metadata.RegisterBrokerRecord{
		BrokerId:      id,
		IncarnationId: c.randomUUID(),
		BrokerEpoch:   c.log.Next,
		Fenced:        true,
		Rack:          metadata.Str(fmt.Sprintf("rack-%d", id%rackCount)),
		EndPoints: []metadata.BrokerEndpoint{
			{Name: "PLAINTEXT", Host: brokerHost(id), Port: brokerPort},
		},
		Features: []metadata.BrokerFeature{
			{Name: "metadata.version", MinSupportedVersion: minMetadataVersion, MaxSupportedVersion: metadataVersion},
			{Name: "kraft.version", MaxSupportedVersion: 1},
		},
		LogDirs: b.disks,
	}
	c.addVersioned(&b.registration, registerBrokerRecordVersion)
	c.flush()

	c.now += catchUpMillis
	c.add(&metadata.BrokerRegistrationChangeRecord{
		BrokerId:    id,
		BrokerEpoch: b.registration.BrokerEpoch,
		Fenced:      unfence,
	})
	c.flush()
	b.registration.Fenced = false
}
