//go:build conformance

package conformance

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file brings a real cluster into the situation of a cell.
//
// Each cell lives through its own history, because a broker that is not fenced yet, or a controller that
// has lost its leader, cannot be restored from a copy of the disks. In a shared JVM, that costs little more.

const (
	cellTopic = "t"

	// recordsPerWrite is the size of each of the three or four writes of a history.
	recordsPerWrite = 20

	// oldSnapshotAge is how long the broker runs after an old snapshot.
	oldSnapshotAge = 5*time.Minute + 30*time.Second
)

// cellCluster is the cluster of one cell.
type cellCluster struct {
	*randomCluster
	cell startCell

	broker       *node
	peers        []*node // in a reassignment, the last is the new replica
	acknowledged int     // the records have the values 0, 1, 2 and so on
	destroyed    [2]int  // the records from the first to before the second value were only on a wiped disk

	blocked        []*node // the nodes whose refusals the operator is following
	hasWaited      bool    // other nodes have returned while the first command waited
	wasPeerRefused bool
	isPeerDamaged  bool // only outside the table
}

func newCellCluster(t *testing.T, host *sharedHost, cell startCell) *cellCluster {
	t.Helper()
	shape := clusterTopology{version: cell.version, voters: 1, brokers: cell.replicas}
	shape.spareBroker = cell.place == reassigning
	switch {
	case cell.combined:
		shape = clusterTopology{version: cell.version, voters: 3, combined: true}
	case cell.quorum == quorumLeaderless:
		shape.voters = 2
	}

	c := &cellCluster{randomCluster: newRandomCluster(t, host, shape), cell: cell}
	c.broker = c.brokers[0]
	c.peers = c.brokers[1:]
	if cell.combined {
		c.peers = c.peers[:1] // the third node has no replica
	}
	for _, n := range c.nodes {
		n.set("replica.high.watermark.checkpoint.interval.ms", "500")
		if cell.place == unfencedLeader {
			n.set("broker.session.timeout.ms", "15000") // the command must run before the session ends
		}
		if cell.hasOldSnapshot() {
			// A pause of the machine must not cause an election while the snapshot ages.
			n.set("broker.session.timeout.ms", "15000")
			n.set("controller.quorum.fetch.timeout.ms", "15000")
		}
	}
	if cell.disk == oneOfTwoEmpty {
		// Kafka puts the first replica into the first directory.
		c.broker.set("log.dirs", secondDisk(c.broker)+","+c.broker.logDir)
		c.broker.set("metadata.log.dir", c.broker.logDir)
	}
	c.writeConfigs(t)
	t.Cleanup(func() { c.abort(t, c.nodes...) })
	return c
}

// replicas returns the brokers to which t-0 is assigned at first, in the order of their IDs.
func (c *cellCluster) replicas() []*node { return c.brokers[:c.cell.replicas] }

// liveThroughHistory leaves the cluster in the situation of its cell.
func (c *cellCluster) liveThroughHistory(t *testing.T) {
	t.Helper()
	c.format(t)
	c.bootstrap(t, c.nodes...)
	c.createTopic(t)
	c.writeRecords(t)

	switch c.cell.disk {
	case earlierSnapshot:
		c.captureDisks(t, earlierImage)
		c.stop(t, "shutdown", c.broker)
		c.resumeLeadership(t)
	case earlierCopy:
		c.stop(t, "shutdown", c.broker)
		c.captureDisks(t, earlierImage)
		c.resumeLeadership(t)
	}
	c.writeRecords(t)
	if slices.Contains([]cellDisk{lastRunSnapshot, followerSnapshot, recentSnapshot}, c.cell.disk) {
		c.captureDisks(t, earlierImage)
	}
	c.writeRecords(t)
	if c.cell.hasOldSnapshot() {
		time.Sleep(oldSnapshotAge)
	}

	switch c.cell.place {
	case onlyCandidate:
		c.stopAsOnlyCandidate(t)
	case unfencedLeader:
		c.stopAsLeader(t)
	case outOfSync:
		c.stopAsFollower(t)
	case fencedLast:
		c.crashAllBrokers(t)
	case reassigning:
		c.beginReassignment(t)
		c.crashAllBrokers(t)
	case afterHarmlessElection, afterLossyElection:
		c.missElection(t)
	}
	c.awaitQuorumState(t)
	c.damageDisk(t)
}

func (c *cellCluster) createTopic(t *testing.T) {
	t.Helper()
	// A replica that leaves the ISR stays eligible on Kafka 4 only if the ISR becomes too small.
	configs := map[string]string{"min.insync.replicas": "1"}
	if c.cell.place == unfencedLeader || c.cell.replicas == 3 {
		configs["min.insync.replicas"] = "2"
	}

	client := connect(t, c.peers[0].address())
	defer client.Close()
	replicas := assignmentOf(c.replicas()...)
	if c.cell.disk == followerSnapshot {
		slices.Reverse(replicas)
	}
	createAssignedTopic(t, client, cellTopic, configs, replicas)
}

// resumeLeadership starts the broker for its last run, and makes it the leader again.
func (c *cellCluster) resumeLeadership(t *testing.T) {
	t.Helper()
	c.startAndAwait(t, c.broker)
	client := connect(t, c.peers[0].address())
	defer client.Close()

	c.await(t, "the broker leads again", func() error {
		partitions := kadm.TopicsSet{cellTopic: {0: {}}}
		_, err := kadm.NewClient(client).ElectLeaders(requestContext(t), kadm.ElectPreferredReplica, partitions)
		return errors.Join(err, c.checkPartition(c.broker, c.replicas()...))
	})
}

// writeRecords writes one batch for each record, and waits until the running replicas have saved the high
// watermark.
func (c *cellCluster) writeRecords(t *testing.T) {
	t.Helper()
	c.produceRecords(t)
	c.awaitHighWatermark(t, cellTopic)
}

func (c *cellCluster) produceRecords(t *testing.T) {
	t.Helper()
	running := sliceutil.Filter(c.replicas(), c.isRunning)
	client := connect(t, running[0].address(), kgo.MetadataMinAge(200*time.Millisecond), kgo.ProducerLinger(0))
	defer client.Close()
	for range recordsPerWrite {
		produce(t, client, cellTopic, strconv.Itoa(c.acknowledged))
		c.acknowledged++
	}
}

func (c *cellCluster) awaitHighWatermark(t *testing.T, topic string) {
	t.Helper()
	for _, n := range sliceutil.Filter(c.replicas(), c.isRunning) {
		c.await(t, "the replicas have saved the high watermark", func() error {
			saved, err := os.ReadFile(filepath.Join(n.dataDisks()[0], "replication-offset-checkpoint"))
			if !strings.Contains(string(saved), fmt.Sprintf("%s 0 %d\n", topic, c.acknowledged)) {
				return errors.Join(err, fmt.Errorf("node %d has saved %q", n.id, saved))
			}
			return nil
		})
	}
}

func (c *cellCluster) stopAsOnlyCandidate(t *testing.T) {
	t.Helper()
	c.stopPeersInTurn(t, "shutdown")
	c.stopBroker(t)

	if c.cell.peer == peerRunning {
		c.startAndAwait(t, c.peers...)
	}
	switch {
	case c.cell.replicas == 3:
		c.awaitOtherLeader(t) // on Kafka 4, the last peer to stop has remained eligible
	case c.hasMajority():
		c.awaitPartition(t, nil, c.broker)
	}
	c.crash(t, c.unwantedNodes()...)
}

// stopPeersInTurn leaves the broker as the only member of the ISR.
func (c *cellCluster) stopPeersInTurn(t *testing.T, command string) {
	t.Helper()
	for inSync := c.replicas(); len(inSync) > 1; inSync = inSync[:len(inSync)-1] {
		c.stop(t, command, inSync[len(inSync)-1])
		c.awaitPartition(t, c.broker, inSync[:len(inSync)-1]...)
	}
}

// crashAllBrokers leaves all disks as they are at one moment. The controller fences crashed brokers in the
// order of their last heartbeats, so only the heartbeats end one after the other.
func (c *cellCluster) crashAllBrokers(t *testing.T) {
	t.Helper()
	c.captureDisks(t, crashImage)
	c.stopPeersInTurn(t, "abort")
	c.abort(t, c.broker)
	c.restoreDisks(t, crashImage, c.replicas()...)
	c.awaitOtherLeader(t)

	if c.cell.peer == peerRunning {
		c.startAndAwait(t, c.peers...)
	}
}

// missElection stops the broker, and makes a peer the leader in an unclean election.
func (c *cellCluster) missElection(t *testing.T) {
	t.Helper()
	if c.cell.replicas == 3 {
		c.crashWithPeerAsLastLeader(t)
		c.writeRecords(t)
		return
	}

	c.stopPeersInTurn(t, "shutdown")
	if c.cell.place == afterLossyElection {
		replicated := c.acknowledged
		c.writeRecords(t)
		if c.cell.disk.hasEmptyDirectory() {
			c.destroyed = [2]int{replicated, c.acknowledged}
		}
	}
	c.stopBroker(t)
	c.awaitOtherLeader(t)
	c.startAndAwait(t, c.peers...)

	client := connect(t, c.peers[0].address())
	defer client.Close()
	c.await(t, "the peer is elected", func() error {
		partitions := kadm.TopicsSet{cellTopic: {0: {}}}
		_, err := kadm.NewClient(client).ElectLeaders(requestContext(t), kadm.ElectLiveReplica, partitions)
		return errors.Join(err, c.checkPartition(c.peers[0], c.peers[0]))
	})
	c.produceRecords(t) // after a loss, the offsets no longer count the records
}

// crashWithPeerAsLastLeader is like crashAllBrokers, but the broker is fenced first. The peers then return.
func (c *cellCluster) crashWithPeerAsLastLeader(t *testing.T) {
	t.Helper()
	last, other := c.peers[0], c.peers[1]
	c.captureDisks(t, crashImage)
	c.abort(t, c.broker)
	c.awaitPartition(t, last, last, other)
	c.abort(t, other)
	c.awaitPartition(t, last, last)
	c.abort(t, last)
	c.restoreDisks(t, crashImage, c.replicas()...)

	c.startAndAwait(t, other, last)
	c.await(t, "the peers are in sync", func() error {
		if c.checkPartition(other, last, other) == nil {
			return nil
		}
		return c.checkPartition(last, last, other)
	})
}

// beginReassignment replaces the last replica with a broker that is stopped, and so cannot catch up.
func (c *cellCluster) beginReassignment(t *testing.T) {
	t.Helper()
	added := c.peers[len(c.peers)-1]
	c.stop(t, "shutdown", added)

	client := connect(t, c.broker.address())
	defer client.Close()
	reassignPartition(t, client, cellTopic, 0, assignmentOf(added, c.broker, c.peers[0])...)
}

func assignmentOf(nodes ...*node) []int32 {
	return sliceutil.Map(nodes, func(n *node) int32 { return int32(n.id) })
}

// stopAsLeader stops the nodes before any controller can react.
func (c *cellCluster) stopAsLeader(t *testing.T) {
	t.Helper()
	stopped := c.unwantedNodes()
	isPowerFailure := c.cell.peer != peerRunning && c.cell.quorum == quorumLeads
	if isPowerFailure {
		stopped = c.nodes // a restarted controller lets a broker register before it has fenced that broker
	}

	if c.cell.disk.endsCleanly() {
		c.abort(t, c.broker) // a clean stop without a controlled shutdown
	}
	c.crash(t, sliceutil.Filter(stopped, c.isRunning)...)
	if isPowerFailure {
		c.launchUntil(t, loadedMetadata, c.controllers...)
	}
}

// stopAsFollower leaves the broker behind the peer.
func (c *cellCluster) stopAsFollower(t *testing.T) {
	t.Helper()
	c.stopBroker(t)
	c.awaitPartition(t, c.peers[0], c.peers[0])
	c.writeRecords(t)
	if c.cell.peer == peerStopped {
		c.stop(t, "shutdown", c.peers...)
	}
	c.crash(t, c.unwantedNodes()...)
}

func (c *cellCluster) stopBroker(t *testing.T) {
	t.Helper()
	if c.cell.disk.endsCleanly() {
		c.stop(t, "shutdown", c.broker)
	} else {
		c.crash(t, c.broker)
	}
}

// unwantedNodes returns the running nodes that are down in the cell.
func (c *cellCluster) unwantedNodes() []*node {
	return sliceutil.Filter(c.nodes, func(n *node) bool { return c.isRunning(n) && !c.runsInCell(n) })
}

func (c *cellCluster) runsInCell(n *node) bool {
	switch {
	case n == c.broker:
		return false
	case slices.Contains(c.peers, n):
		return c.cell.peer == peerRunning
	case c.cell.quorum != quorumLeaderless:
		return c.cell.quorum == quorumLeads
	case c.cell.combined:
		return c.cell.peer == peerStopped // otherwise, the peer is the controller that answers
	default:
		return n == c.controllers[0]
	}
}

func (c *cellCluster) hasMajority() bool {
	return 2*len(sliceutil.Filter(c.controllers, c.isRunning)) > len(c.controllers)
}

// awaitQuorumState waits until the running controllers have a leader if, and only if, they are a majority.
func (c *cellCluster) awaitQuorumState(t *testing.T) {
	t.Helper()
	running := sliceutil.Filter(c.controllers, c.isRunning)
	c.await(t, "the quorum has settled", func() error {
		if c.hasMajority() && !slices.ContainsFunc(running, leadsQuorum) {
			return errors.New("no controller leads")
		}
		if !c.hasMajority() && len(running) > 0 && !seeksLeader(t, running[0]) {
			return errors.New("the controller has not noticed that the quorum is gone")
		}
		return nil
	})
}

// seeksLeader reports whether a controller's latest Raft state is one that asks for votes.
func seeksLeader(t *testing.T, n *node) bool {
	t.Helper()
	const transition = "Completed transition to "
	log := mustReadFile(t, n.conf+".log")
	state := log[strings.LastIndex(log, transition)+len(transition):]
	return strings.HasPrefix(state, "Candidate") || strings.HasPrefix(state, "Prospective")
}

// leadsQuorum reports whether a controller answers as the leader, and has committed a record in its epoch.
func leadsQuorum(n *node) bool {
	highWatermark, err := queryQuorumHighWatermark(n)
	return err == nil && highWatermark > 0
}

// queryQuorumHighWatermark asks a controller for the high watermark, which only the leader reports.
func queryQuorumHighWatermark(n *node) (int64, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(n.controllerAddress()))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{
		Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1),
	}}
	response, err := request.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return 0, err
	}
	if len(response.Topics) == 0 {
		return 0, fmt.Errorf("the response has no topic, and error code %d", response.ErrorCode)
	}
	partition := response.Topics[0].Partitions[0]
	return partition.HighWatermark, kerr.ErrorForCode(partition.ErrorCode)
}

func (c *cellCluster) damageDisk(t *testing.T) {
	t.Helper()
	switch c.cell.disk {
	case emptyDisk, oneOfTwoEmpty:
		wipeDisk(t, c.broker.dataDisks()[0])
	case earlierCopy, earlierSnapshot, lastRunSnapshot, followerSnapshot, recentSnapshot:
		c.restoreDisks(t, earlierImage, c.broker)
	case withoutTail:
		cutReplica(t, c.broker, 2*recordsPerWrite)
	}
}

// cutReplica leaves the given number of batches in a stopped node's replica.
func cutReplica(t *testing.T, n *node, kept int) {
	t.Helper()
	cutSegment(t, filepath.Join(n.dataDisks()[0], cellTopic+"-0", metalog.SegmentName(0)), kept)
}

// cutSegment leaves the given number of batches in a segment, as a loss of the page cache does.
func cutSegment(t *testing.T, file string, kept int) {
	t.Helper()
	const lengthAt, lengthEnd = 8, 12 // the position of a batch's length, which covers the bytes after it
	data := []byte(mustReadFile(t, file))
	var size int64
	for range kept {
		size += lengthEnd + int64(binary.BigEndian.Uint32(data[size+lengthAt:]))
	}
	if err := os.Truncate(file, size); err != nil {
		t.Fatal(err)
	}
}

// crash stops servers, and leaves their disks as kill -9 would.
func (c *cellCluster) crash(t *testing.T, nodes ...*node) {
	t.Helper()
	if len(nodes) == 0 {
		return
	}
	c.captureDisks(t, crashImage)
	c.abort(t, nodes...)

	// The other nodes have fetched what a controller wrote in the meantime, so its log must keep that.
	for _, n := range sliceutil.Filter(nodes, (*node).isController) {
		copyDisks(t, n.metadataLog(), c.path(crashImage, n.name(), filepath.Base(n.logDir), metalog.PartitionDir))
	}
	c.restoreDisks(t, crashImage, nodes...)
}

// abort stops the running ones among nodes without a controlled shutdown.
func (c *cellCluster) abort(t *testing.T, nodes ...*node) {
	t.Helper()
	c.stop(t, "abort", sliceutil.Filter(nodes, c.isRunning)...)
}

func (c *cellCluster) restoreDisks(t *testing.T, image string, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		copyDisks(t, c.path(image, n.name()), c.path(currentDisks, n.name()))
	}
}

// startAndAwait starts the stopped ones among nodes. If that gives the quorum a majority, it also waits
// for all running nodes, some of which may have been waiting for a leader.
func (c *cellCluster) startAndAwait(t *testing.T, nodes ...*node) {
	t.Helper()
	c.startAsService(t, nodes...)
	if c.hasMajority() {
		c.awaitStartup(t, sliceutil.Filter(c.nodes, c.isRunning)...)
		c.awaitQuorumState(t)
	}
}

// partition returns t-0 according to the disk of the last controller, which is none of its replicas.
func (c *cellCluster) partition() (image.Partition, error) {
	dir := c.controllers[len(c.controllers)-1].metadataLog()
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		return image.Partition{}, err
	}
	state, err := image.Load(log, metalog.End)
	if err != nil {
		return image.Partition{}, err
	}
	topic := state.Topics.ByName(cellTopic)
	if topic == nil {
		return image.Partition{}, errors.New("the topic does not exist")
	}
	partition, _ := topic.Partition(0)
	return partition, nil
}

// checkPartition returns an error unless t-0 has the given leader, which may be nil, and ISR. The ELR
// stands in for an empty ISR.
func (c *cellCluster) checkPartition(leader *node, inSync ...*node) error {
	partition, err := c.partition()
	if err != nil {
		return err
	}
	wantLeader := int32(-1)
	if leader != nil {
		wantLeader = int32(leader.id)
	}
	got := partition.ISR
	if len(got) == 0 {
		got = partition.ELR
	}

	want := assignmentOf(inSync...)
	if partition.Leader != wantLeader || !slices.Equal(slices.Sorted(slices.Values(got)), want) {
		return fmt.Errorf("the partition is %+v, want leader %d and ISR %v", partition, wantLeader, want)
	}
	return nil
}

func (c *cellCluster) awaitPartition(t *testing.T, leader *node, inSync ...*node) {
	t.Helper()
	c.await(t, "the partition has changed", func() error { return c.checkPartition(leader, inSync...) })
}

// awaitOtherLeader waits until the stopped broker has been fenced. t-0 may then have no leader.
func (c *cellCluster) awaitOtherLeader(t *testing.T) {
	t.Helper()
	c.await(t, "the broker no longer leads", func() error {
		partition, err := c.partition()
		if err == nil && partition.Leader == int32(c.broker.id) {
			return fmt.Errorf("the partition is %+v", partition)
		}
		return err
	})
}
