package replicadiff_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ordersTopicID is the ID of the only topic in these tests.
var ordersTopicID = metadata.UUID{15: 7}

// imageWithOrders returns the metadata after creating the topic orders and applying records.
func imageWithOrders(records []metadata.Record) *image.Image {
	builder := image.NewBuilder(image.Options{})
	builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: ordersTopicID}})
	for i, record := range records {
		builder.Apply(&metalog.Record{Offset: int64(i + 1), Record: record})
	}
	return builder.Image()
}

// liveCluster returns a running cluster, in which only the topic's setting shows tiered storage.
func liveCluster(state *image.Image) replicadiff.Cluster {
	return replicadiff.Cluster{
		Metadata: state,
		IsLive:   true,
		EndOf: func(int32, *image.Topic, *image.Partition) (replicadiff.ReplicaEnd, bool) {
			return replicadiff.ReplicaEnd{}, false
		},
		MayHaveRemoteData: func(topic *image.Topic, _ int32) bool {
			return facts.HasRemoteStorageEnabled(state, topic.Name)
		},
	}
}

// imageWithFailedDisk returns a cluster in which broker 11 is the only eligible leader of
// two partitions. Partition 0 is on its failed disk, and partition 1 on its healthy disk.
func imageWithFailedDisk() *image.Image {
	failedDir := metadata.UUID{15: 8}
	healthyDir := metadata.UUID{15: 9}

	var records []metadata.Record
	for _, id := range []int32{11, 12} {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = false
		broker.LogDirs = []metadata.UUID{healthyDir}
		records = append(records, broker)
	}

	for i, dir := range []metadata.UUID{failedDir, healthyDir} {
		partition := metadata.NewPartitionRecord()
		partition.PartitionId = int32(i)
		partition.TopicId = ordersTopicID
		partition.Leader = image.NoLeader
		partition.Replicas = []int32{11, 12}
		partition.EligibleLeaderReplicas = []int32{11}
		partition.Directories = []metadata.UUID{dir, healthyDir}
		records = append(records, partition)
	}
	return imageWithOrders(records)
}

// checkContains fails the test unless got contains want. name identifies got in the message.
func checkContains(t *testing.T, name, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s = %q, want it to contain %q", name, got, want)
	}
}

// TestFailedDisk checks a running broker whose failed disk has the last replica of a
// partition. Kafka 4.3.1 left only that partition without a leader. After the disk was
// replaced, the broker became its leader with an empty log.
func TestFailedDisk(t *testing.T) {
	state := imageWithFailedDisk()

	t.Run("BrokersWithFailedDisk", func(t *testing.T) {
		want := map[int32]bool{11: true}
		if got := replicadiff.BrokersWithFailedDisk(state); !maps.Equal(got, want) {
			t.Errorf("BrokersWithFailedDisk() = %v, want %v", got, want)
		}
	})

	t.Run("FindLastReplicasOnFailedDisk", func(t *testing.T) {
		if got := liveCluster(state).FindLastReplicasOnFailedDisk(state.Brokers[12]); got != nil {
			t.Errorf("broker 12: got %+v, want no finding", got)
		}

		got := liveCluster(state).FindLastReplicasOnFailedDisk(state.Brokers[11])
		if got == nil {
			t.Fatal("broker 11: got no finding, want one")
		}
		checkContains(t, "message", got.MessageWithEvidence(), "on a failed disk (partitions: orders-0)")
		checkContains(t, "fix", got.Fix.Text, `[{"topic":"orders","partition":0}]`)
	})

	t.Run("LostBrokerAdvice", func(t *testing.T) {
		checkContains(t, "advice for broker 11", liveCluster(state).LostBrokerAdvice(11).Text,
			`[{"topic":"orders","partition":0},{"topic":"orders","partition":1}]`)
		if got := liveCluster(state).LostBrokerAdvice(12).Text; got != "" {
			t.Errorf("advice for broker 12 = %q, want none", got)
		}
	})

	t.Run("only the partition on the failed disk waits for its replica", func(t *testing.T) {
		cluster := &impact.Cluster{State: state}
		damage := cluster.CurrentDamage()
		if len(damage.Partitions) != 2 {
			t.Fatalf("the affected partitions are %+v, want 2", damage.Partitions)
		}

		// The controller can elect a leader for the partition on the healthy disk.
		want := map[int32][]int32{0: {11}, 1: nil}
		for _, affected := range damage.Partitions {
			id := affected.Partition
			if got := damage.Details(affected).WaitsFor; !slices.Equal(got, want[id]) {
				t.Errorf("partition %d waits for brokers %v, want %v", id, got, want[id])
			}
		}
	})
}

// reassignmentToBroker12 returns a partition on broker 11 whose reassignment adds a replica
// on broker 12 and removes the given replicas.
func reassignmentToBroker12(partitionID int32, removing []int32) *metadata.PartitionRecord {
	partition := metadata.NewPartitionRecord()
	partition.PartitionId = partitionID
	partition.TopicId = ordersTopicID
	partition.Leader = 11
	partition.Replicas = []int32{12, 11}
	partition.Isr = []int32{11}
	partition.AddingReplicas = []int32{12}
	partition.RemovingReplicas = removing
	return partition
}

// TestEndlessReassignments checks two reassignments that Kafka 4.3.1 never completed.
// Partition 0 waits for broker 12, and is stuck only if that broker is lost. Partition 1
// both adds and removes broker 12; see conformance/upstream/kafka-move-taken-back-never-ends.sh.
func TestEndlessReassignments(t *testing.T) {
	state := imageWithOrders([]metadata.Record{
		reassignmentToBroker12(0, []int32{11}),
		reassignmentToBroker12(1, []int32{12}),
	})

	const (
		partition0 = `{"topic":"orders","partition":0,"replicas":[12,11]}`
		partition1 = `{"topic":"orders","partition":1,"replicas":[12,11]}`
	)
	checkContains(t, "advice for broker 12", liveCluster(state).LostBrokerAdvice(12).Text,
		`"partitions":[`+partition0+","+partition1+"]")

	got := liveCluster(state).FindEndlessReassignments()
	if got == nil {
		t.Fatal("FindEndlessReassignments() = nil, want a finding")
	}
	checkContains(t, "fix", got.Fix.Text, `"partitions":[`+partition1+"]")
}

// TestLostOnlyReplica checks the advice for broker 12, which is lost and had the only replica
// of orders-0.
func TestLostOnlyReplica(t *testing.T) {
	const (
		reassignment = `{"topic":"orders","partition":0,"replicas":[11]}`
		election     = "kafka-leader-election.sh --election-type unclean"
	)
	tiering := &metadata.ConfigRecord{
		ResourceType: image.TopicConfig,
		ResourceName: "orders",
		Name:         "remote.storage.enable",
		Value:        metadata.NullString{String: "true", Valid: true},
	}

	tests := []struct {
		name           string
		adding         []int32
		isPeerFenced   bool
		records        []metadata.Record
		want, unwanted string
	}{
		{name: "running peer", want: reassignment, unwanted: "remote storage"},
		{name: "already reassigned", adding: []int32{11}, want: election, unwanted: "--execute"},
		{name: "no running peer", isPeerFenced: true, want: "start another broker", unwanted: election},
		{name: "tiered", records: []metadata.Record{tiering}, want: "remote storage", unwanted: election},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			peer := metadata.NewRegisterBrokerRecord()
			peer.BrokerId = 11
			peer.Fenced = test.isPeerFenced

			partition := metadata.NewPartitionRecord()
			partition.PartitionId = 0
			partition.TopicId = ordersTopicID
			partition.Leader = image.NoLeader
			partition.Replicas = append([]int32{12}, test.adding...)
			partition.AddingReplicas = test.adding
			partition.Isr = []int32{12}

			state := imageWithOrders(append([]metadata.Record{peer, partition}, test.records...))
			got := liveCluster(state).LostBrokerAdvice(12).Text
			checkContains(t, "advice", got, "records of orders-0 are lost")
			checkContains(t, "advice", got, test.want)
			if strings.Contains(got, test.unwanted) {
				t.Errorf("advice = %q, want it not to contain %q", got, test.unwanted)
			}
		})
	}
}
