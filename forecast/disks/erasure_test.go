package disks_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestFailedDisk: broker 11 runs, one of its two disks has failed, and of two partitions it alone is in sync. Kafka 4.3.1 showed the partition on that
// disk without a leader, and the other one with broker 11. With a new disk it led with an empty log.
func TestFailedDisk(t *testing.T) {
	failed, works, topic := metadata.UUID{15: 8}, metadata.UUID{15: 9}, metadata.UUID{15: 7}
	records := []metadata.Record{&metadata.TopicRecord{Name: "orders", TopicId: topic}}
	for id := int32(11); id <= 12; id++ {
		r := metadata.NewRegisterBrokerRecord()
		r.BrokerId, r.Fenced, r.LogDirs = id, false, []metadata.UUID{works}
		records = append(records, r)
	}
	for i, dir := range []metadata.UUID{failed, works} {
		p := metadata.NewPartitionRecord()
		p.PartitionId, p.TopicId, p.Leader = int32(i), topic, image.NoLeader
		p.Replicas, p.EligibleLeaderReplicas, p.Directories = []int32{11, 12}, []int32{11}, []metadata.UUID{dir, works}
		records = append(records, p)
	}
	b := image.NewBuilder(image.Options{})
	for i, r := range records {
		b.Apply(&metalog.Record{Offset: int64(i), Record: r})
	}
	state := b.Image()
	if found := disks.BrokersWithFailedDisk(state); len(found) != 1 || !found[11] {
		t.Errorf("disks have failed on %v", found)
	}
	f := disks.FindLastReplicasOnFailedDisk(state.Brokers[11], state)
	if f == nil || !strings.Contains(f.MessageWithEvidence(), "on a failed disk (partitions: orders-0)") || !strings.Contains(f.Fix, `[{"topic":"orders","partition":0}]`) {
		t.Errorf("broker 11: %+v", f)
	}
	if f := disks.FindLastReplicasOnFailedDisk(state.Brokers[12], state); f != nil {
		t.Errorf("broker 12: %+v", f)
	}
	if then := disks.LostBrokerAdvice(11, state); !strings.Contains(then, `[{"topic":"orders","partition":0},{"topic":"orders","partition":1}]`) || disks.LostBrokerAdvice(12, state) != "" {
		t.Errorf("without broker 11: %s", then)
	}
	now := (&impact.Cluster{State: state}).Now()
	if now[0].Partition != 0 || now[0].Effect != impact.Offline || now[1].Effect == impact.Offline {
		t.Errorf("%+v", now)
	}
}

// TestEndlessMoves: Kafka 4.3.1 ended none of these moves, as findings/kafka-move-taken-back-never-ends.sh shows for the second one.
func TestEndlessMoves(t *testing.T) {
	topic := metadata.UUID{15: 7}
	b := image.NewBuilder(image.Options{})
	b.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: topic}})
	for i, removing := range [][]int32{{11}, {12}} {
		p := metadata.NewPartitionRecord()
		p.PartitionId, p.TopicId, p.Leader = int32(i), topic, 11
		p.Replicas, p.Isr, p.AddingReplicas, p.RemovingReplicas = []int32{12, 11}, []int32{11}, []int32{12}, removing
		b.Apply(&metalog.Record{Offset: int64(i + 1), Record: p})
	}
	const second = `{"topic":"orders","partition":1,"replicas":[12,11]}]`
	if f := disks.FindEndlessReassignments(b.Image()); f == nil || !strings.Contains(f.Fix, `"partitions":[`+second) {
		t.Errorf("%+v", f)
	}
	if then := disks.LostBrokerAdvice(12, b.Image()); !strings.Contains(then, `"partitions":[{"topic":"orders","partition":0,"replicas":[12,11]},`+second) {
		t.Errorf("without broker 12: %s", then)
	}
}
