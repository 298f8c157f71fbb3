// Package live simulates a small running cluster, whose metadata log, responses and disks agree with
// each other. Whole commands can therefore find it healthy, until a test adds a fault.
//
// The cluster has a static quorum of the controllers 1, 2 and 3, of which 1 leads, and the brokers 4, 5
// and 6. Each partition has one record and a replica on every broker. The cluster is meant for a bubble
// of package synctest, in which its timeouts and no-op records take no real time.
package live

import (
	"io/fs"
	"net"
	"slices"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// ClusterID is the ID of every simulated cluster.
const ClusterID = "AAAAAAAAQACAAAAAAAAAAg"

// Topic is the only topic that is not internal. It has a partition for each broker to lead.
const Topic = "orders"

// The node IDs.
var (
	Controllers = []int32{1, 2, 3}
	Brokers     = []int32{4, 5, 6}
)

const (
	leaderID = 1
	host     = "127.0.0.1"

	// firstPort plus a node's ID is its port. Nothing listens there on a real machine, although preflight
	// tests that.
	firstPort = 19610

	// metadataVersion is the metadata.version feature level of Kafka 4.3.
	metadataVersion    = 30
	minMetadataVersion = 7

	// recordsPerPartition is the end offset of each partition.
	recordsPerPartition = 1

	// noOpInterval is the default of metadata.max.idle.interval.ms.
	noOpInterval = 500 * time.Millisecond
)

// Cluster is a running cluster. Change it only before [Cluster.Network] is in use.
type Cluster struct {
	// Root is the directory that has the files of the nodes.
	Root string

	// Settings are added to the configuration file of each broker.
	Settings map[string]string

	// Hung nodes accept connections, but answer no request.
	Hung []int32

	// HasOfflineDirectory lists the brokers that report a second log directory, which has failed.
	HasOfflineDirectory []int32

	// CreatesReplicas makes the brokers report another replica of a new topic in each second.
	CreatesReplicas bool
	// BrokersReturn, unless it is zero, is the time at which the stopped brokers are running and in sync again.
	BrokersReturn time.Time
	// ElectionEnds is the time before which no controller is the leader.
	ElectionEnds time.Time

	// HasHangingTransaction leaves a transaction open in partition 1 of [Topic]. No coordinator knows it.
	HasHangingTransaction bool
	// HasGroupAhead adds a consumer group whose offset is beyond the end of partition 1 of [Topic].
	HasGroupAhead bool
	// HasLostRecords makes the brokers report that partition 1 of [Topic] is empty.
	HasLostRecords bool

	stopped map[int32]int64 // the end of each stopped node's metadata log
	frozen  map[int32]int64 // the last offset that each frozen broker has applied

	log       metalog.BatchBuilder // the only segment of the metadata log
	epochs    []metalog.EpochStart
	snapshots map[string][]byte // by file name
	builder   *image.Builder
	quorum    *simulate.Quorum

	now time.Time // the time of the latest record
}

// New returns a healthy cluster, which was bootstrapped an hour before the given time.
func New(now time.Time) *Cluster {
	c := newCluster(fstest.MapFS{}, now.Add(-time.Hour))
	c.elect()
	c.append(0, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersion})
	c.registerNodes()
	c.CreateTopic(Topic, len(Brokers))
	return c
}

// Restart returns a healthy cluster, which has started from the metadata log in the partition
// directory dir ten minutes before the given time. The log must have only one segment.
func Restart(dir fs.FS, now time.Time) *Cluster {
	c := newCluster(dir, now.Add(-10*time.Minute))
	log, err := metalog.OpenLog(dir, ".", ".")
	check(err)
	for record, err := range log.Records(metalog.Span{To: image.End}, metalog.SkipNoOps()) {
		check(err)
		c.builder.Apply(record)
	}

	for _, snapshot := range log.Snapshots {
		name := metalog.SnapshotName(snapshot.Offset, snapshot.Epoch)
		c.snapshots[name], err = log.ReadFile(name)
		check(err)
	}
	epochs, err := log.ReadFile(epochsFile)
	check(err)
	c.epochs, err = metalog.ParseEpochs(epochs)
	check(err)
	c.log.Data, err = log.ReadFile(metalog.SegmentName(0))
	check(err)
	c.log.Next = c.quorum.HighWatermark
	c.log.Epoch = c.quorum.Epoch

	c.elect()
	c.registerNodes()
	for topic, partition := range c.state().Topics.All() {
		c.changePartition(topic, partition, partition.Replicas)
	}
	return c
}

func newCluster(dir fs.FS, now time.Time) *Cluster {
	c := &Cluster{
		Settings:  map[string]string{},
		stopped:   map[int32]int64{},
		frozen:    map[int32]int64{},
		snapshots: map[string][]byte{},
		builder:   image.NewBuilder(image.Options{}),
		now:       now,
	}
	var err error
	c.quorum, err = simulate.NewQuorum(dir, ".")
	check(err)
	c.quorum.Leader = leaderID
	return c
}

// check panics if the simulation itself has failed. A handler cannot end the test in another way.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// Address returns the HOST:PORT of a node.
func Address(id int32) string { return tcpAddress(id).String() }

func tcpAddress(id int32) *net.TCPAddr {
	return &net.TCPAddr{IP: net.ParseIP(host), Port: int(port(id))}
}

func port(id int32) uint16 { return uint16(firstPort + id) }

func directoryID(id int32) metadata.UUID { return metadata.UUID{0: 1, 15: byte(id)} }

func (c *Cluster) state() *image.Image { return c.builder.Image() }

// append commits a batch with one record.
func (c *Cluster) append(version int16, record metadata.Record) {
	c.builder.Apply(&metalog.Record{Offset: c.log.Next, Epoch: c.log.Epoch, Record: record, Version: version})
	position := len(c.log.Data)
	c.log.Values(c.now.UnixMilli(), metadata.AppendFramed(nil, record, version))
	check(c.quorum.Append(c.log.Data[position:]))
}

// elect begins a new epoch.
func (c *Cluster) elect() {
	var voters []metadata.LeaderChangeVoter
	for _, id := range Controllers {
		voters = append(voters, metadata.LeaderChangeVoter{VoterId: id})
	}
	c.log.Epoch++
	c.epochs = append(c.epochs, metalog.EpochStart{Epoch: c.log.Epoch, Offset: c.log.Next})

	position := len(c.log.Data)
	c.log.Control(c.now.UnixMilli(),
		&metadata.LeaderChangeMessage{LeaderId: leaderID, Voters: voters, GrantingVoters: voters})
	check(c.quorum.Append(c.log.Data[position:]))
}

// registerBrokerVersion is the first version of RegisterBrokerRecord that has the log directories.
const registerBrokerVersion = 3

// registerNodes registers all nodes, and unfences the brokers.
func (c *Cluster) registerNodes() {
	incarnation := func(id int32) metadata.UUID { return metadata.UUID{0: 2, 14: byte(c.log.Epoch), 15: byte(id)} }
	feature := metadata.BrokerFeature{
		Name: "metadata.version", MinSupportedVersion: minMetadataVersion, MaxSupportedVersion: metadataVersion,
	}

	for _, id := range Controllers {
		c.append(0, &metadata.RegisterControllerRecord{
			ControllerId:  id,
			IncarnationId: incarnation(id),
			EndPoints:     []metadata.ControllerEndpoint{{Name: "CONTROLLER", Host: host, Port: port(id)}},
			Features:      []metadata.ControllerFeature{metadata.ControllerFeature(feature)},
		})
	}
	for _, id := range Brokers {
		c.append(registerBrokerVersion, &metadata.RegisterBrokerRecord{
			BrokerId:      id,
			IncarnationId: incarnation(id),
			BrokerEpoch:   c.log.Next,
			Fenced:        true,
			EndPoints:     []metadata.BrokerEndpoint{{Name: "PLAINTEXT", Host: host, Port: port(id)}},
			Features:      []metadata.BrokerFeature{feature},
			LogDirs:       []metadata.UUID{directoryID(id)},
		})
		c.changeFencing(id, unfence)
	}
}

// RegisterOtherMachine registers a broker again, with another log directory.
func (c *Cluster) RegisterOtherMachine(id int32) {
	c.append(registerBrokerVersion, &metadata.RegisterBrokerRecord{
		BrokerId:    id,
		BrokerEpoch: c.log.Next,
		EndPoints:   []metadata.BrokerEndpoint{{Name: "PLAINTEXT", Host: host, Port: port(id)}},
		LogDirs:     []metadata.UUID{{0: 4, 15: byte(id)}},
	})
}

// The values of BrokerRegistrationChangeRecord.Fenced.
const (
	unfence = -1
	fence   = 1
)

func (c *Cluster) changeFencing(id int32, change int8) {
	epoch := c.state().Brokers[id].Epoch
	c.append(0, &metadata.BrokerRegistrationChangeRecord{BrokerId: id, BrokerEpoch: epoch, Fenced: change})
}

// partitionVersion is the version of the partition records that Kafka 4.3 writes.
const partitionVersion = 2

// CreateTopic adds a topic. The brokers lead its partitions in turn.
func (c *Cluster) CreateTopic(name string, partitions int) {
	id := metadata.UUID{0: 3, 15: byte(c.state().Topics.Len())}
	c.append(0, &metadata.TopicRecord{Name: name, TopicId: id})

	for number := range partitions {
		first := number % len(Brokers)
		record := &metadata.PartitionRecord{PartitionId: int32(number), TopicId: id, Leader: Brokers[first]}
		record.Replicas = slices.Concat(Brokers[first:], Brokers[:first])
		record.Isr = record.Replicas
		for _, broker := range record.Replicas {
			record.Directories = append(record.Directories, directoryID(broker))
		}
		c.append(partitionVersion, record)
	}
}

// changePartition sets the ISR, and makes its first broker the leader. If isr is empty, the partition
// loses its leader and keeps its ISR.
func (c *Cluster) changePartition(topic *image.Topic, partition image.Partition, isr []int32) {
	record := metadata.NewPartitionChangeRecord()
	record.TopicId = topic.ID
	record.PartitionId = partition.ID
	record.Leader = image.NoLeader
	if len(isr) > 0 {
		record.Isr = isr
		record.Leader = isr[0]
	}
	c.append(partitionVersion, record)
}

// SetISR changes the ISR of partition 1 of [Topic]. Without any broker, the partition is offline.
func (c *Cluster) SetISR(isr ...int32) {
	topic := c.state().Topics.ByName(Topic)
	partition, _ := topic.Partition(1) // it always exists
	c.changePartition(topic, partition, isr)
}

// Stop stops a node. A broker is fenced and leaves the ISRs. The quorum leader gets no successor.
func (c *Cluster) Stop(id int32) {
	c.stopped[id] = c.log.Next
	if !slices.Contains(Brokers, id) {
		return
	}
	c.changeFencing(id, fence)
	for topic, partition := range c.state().Topics.All() {
		isStopped := func(replica int32) bool { return replica == id }
		c.changePartition(topic, partition, slices.DeleteFunc(slices.Clone(partition.ISR), isStopped))
	}
}

// startBrokers undoes [Cluster.Stop] for all brokers, and puts all replicas in sync.
func (c *Cluster) startBrokers() {
	for _, id := range sliceutil.Reject(Brokers, c.IsRunning) {
		delete(c.stopped, id)
		c.changeFencing(id, unfence)
		for topic, partition := range c.state().Topics.All() {
			c.changePartition(topic, partition, partition.Replicas)
		}
	}
}

// IsRunning reports whether a node has not been stopped.
func (c *Cluster) IsRunning(id int32) bool {
	_, isStopped := c.stopped[id]
	return !isStopped
}

// Freeze makes a broker stop applying the metadata log, which it continues to fetch. A minute passes.
func (c *Cluster) Freeze(id int32) {
	c.frozen[id] = c.log.Next - 1
	for range time.Minute / noOpInterval {
		c.Advance(c.now.Add(noOpInterval))
	}
}

// commits reports whether the leader can commit records.
func (c *Cluster) commits() bool {
	working := 0
	for _, id := range Controllers {
		if c.IsRunning(id) && !slices.Contains(c.Hung, id) {
			working++
		}
	}
	return working >= majority.Of(len(Controllers)) && !slices.Contains(c.Hung, leaderID)
}

// Advance appends the records that are due at the given time. It writes only one no-op for a long pause.
func (c *Cluster) Advance(now time.Time) {
	if !c.BrokersReturn.IsZero() && now.After(c.BrokersReturn) {
		c.startBrokers()
	}
	if c.commits() && !now.Before(c.ElectionEnds) && now.Sub(c.now) >= noOpInterval {
		c.now = now.Truncate(noOpInterval)
		c.append(0, &metadata.NoOpRecord{})
	}
}
