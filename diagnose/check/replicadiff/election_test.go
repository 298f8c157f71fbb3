package replicadiff_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestElectPeerFixMentionsRemainingPartitions(t *testing.T) {
	const excluded, stopped = 11, 14
	var records []metadata.Record
	for _, id := range []int32{excluded, 12, 13, stopped} {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = id == excluded || id == stopped
		records = append(records, broker)
	}

	const inOrder, outOfOrder, waiting = 0, 1, 2
	for id, replicas := range [][]int32{
		inOrder:    {excluded, 13, 12},
		outOfOrder: {excluded, 12, 13},
		waiting:    {excluded, stopped},
	} {
		partition := metadata.NewPartitionRecord()
		partition.PartitionId = int32(id)
		partition.TopicId = ordersTopicID
		partition.Leader = image.NoLeader
		partition.Replicas = replicas
		records = append(records, partition)
	}

	// A broker with a higher ID has more records.
	cluster := liveCluster(imageWithOrders(records))
	cluster.EndOf = func(broker int32, _ *image.Topic, _ *image.Partition) (replicadiff.ReplicaEnd, bool) {
		return replicadiff.ReplicaEnd{Broker: broker, EndOffset: int64(broker)}, true
	}

	for _, test := range []struct {
		partitions []int32
		want       bool
	}{
		{partitions: []int32{inOrder}},
		{partitions: []int32{outOfOrder}},
		{partitions: []int32{inOrder, waiting}, want: true},
		{partitions: []int32{outOfOrder, waiting}, want: true},
	} {
		var partitions []metadata.TopicPartition
		for _, id := range test.partitions {
			partitions = append(partitions, metadata.TopicPartition{Topic: "orders", Partition: id})
		}
		fix := fmt.Sprint(cluster.ElectPeerFix(excluded, partitions))
		if got := strings.Contains(fix, "for the remaining partitions"); got != test.want {
			t.Errorf("the fix for %v mentions remaining partitions: %t, want %t\n%s", partitions, got, test.want, fix)
		}
	}
}
