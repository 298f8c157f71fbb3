package partitions

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// randomBroker returns a broker with a replica of each partition. The offsets are small, so that
// every order of them occurs. Some replicas have no topic ID, or that of another topic.
func randomBroker(r *rand.Rand, id int32, topic *image.Topic) *facts.Node {
	const offsetCount = 4
	topicIDs := []clusterid.ID{topic.ID, topic.ID, topic.ID, clusterid.Zero, {0: 0xff}}

	var replicas []facts.Replica
	for partition := range topic.Partitions() {
		replica := facts.Replica{
			Name:         check.PartitionName(topic, &partition),
			Topic:        topic.Name,
			Partition:    partition.ID,
			TopicID:      topicIDs[r.IntN(len(topicIDs))],
			EndOffset:    r.Int64N(offsetCount),
			HasRecords:   r.IntN(2) == 0,
			HasNoSegment: r.IntN(4) == 0,
		}
		replica.HighWatermark = r.Int64N(offsetCount)
		replica.RecoveryPoint = r.Int64N(offsetCount - 1)
		replicas = append(replicas, replica)
	}

	text := fmt.Appendf(nil, "process.roles=broker\nnode.id=%d\nlisteners=PLAINTEXT://:9092\n"+
		"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=9@c9:9093\n", id)
	parsed := facts.ParseConfig(text, config.Options{File: "broker.properties", Release: release.Newest()})
	dir := &facts.Directory{
		Path:          "/data",
		CleanShutdown: id%2 == 0,
		Contents:      facts.Observe(&facts.Contents{Replicas: facts.NewReplicaList(replicas...)}),
	}
	return &facts.Node{Config: facts.Observe(parsed), Directories: []*facts.Directory{dir}}
}

// TestSkippingOtherReplicasChangesNoGap compares findRecordGap, which usually does not look up the
// other replicas, with a decision that always does.
func TestSkippingOtherReplicasChangesNoGap(t *testing.T) {
	const partitionCount = 2000
	brokers := []int32{1, 2, 3}

	// The last number does not follow the others.
	partitions := []image.Partition{{ID: 2 * partitionCount, Replicas: brokers}}
	for id := range int32(partitionCount) {
		partitions = append(partitions, image.Partition{ID: id, Replicas: brokers})
	}
	state := image.New()
	state.Topics.Put(clusterid.ID{0: 1}, "orders", partitions)
	topic := state.Topics.ByName("orders")

	r := rand.New(rand.NewPCG(1, 1))
	cluster := &facts.Cluster{Version: facts.Observe(release.Newest())}
	for _, id := range brokers {
		cluster.Nodes = append(cluster.Nodes, randomBroker(r, id, topic))
	}
	p := check.NewPass(cluster)
	p.Metadata = state

	counts := map[recordGap]int{}
	for _, n := range p.Nodes {
		for partition := range topic.Partitions() {
			name := check.PartitionName(topic, &partition)
			own, _ := n.FindReplica(name)
			offsets := collectOffsets(p, n, own.Checkpoint, name, topic, &partition)

			want := gapOfPresentReplica(n, own, topic, offsets)
			if got := findRecordGap(p, n, topic, &partition); got != want {
				t.Fatalf("replica %+v with offsets %+v: got gap %d, want %d", own.Replica, offsets, got, want)
			}
			counts[want]++
		}
	}
	if counts[noGap] == 0 || counts[tailNotFlushed] == 0 || counts[recordsLost] == 0 {
		t.Errorf("got these numbers of each gap: %v, want every outcome of a present replica", counts)
	}
}
