package disks_test

import (
	"strings"
	"testing"
	"testing/fstest"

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
	if found := disks.WithFailedDisk(state); len(found) != 1 || !found[11] {
		t.Errorf("disks have failed on %v", found)
	}
	f := disks.Failed(state.Brokers[11], state)
	if f == nil || !strings.Contains(f.MessageWithEvidence(), "on a failed disk (partitions: orders-0)") || !strings.Contains(f.Fix, `[{"topic":"orders","partition":0}]`) {
		t.Errorf("broker 11: %+v", f)
	}
	if f := disks.Failed(state.Brokers[12], state); f != nil {
		t.Errorf("broker 12: %+v", f)
	}
	if then := disks.Gone(11, state); !strings.Contains(then, `[{"topic":"orders","partition":0},{"topic":"orders","partition":1}]`) || disks.Gone(12, state) != "" {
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
	if f := disks.TakenBack(b.Image()); f == nil || !strings.Contains(f.Fix, `"partitions":[`+second) {
		t.Errorf("%+v", f)
	}
	if then := disks.Gone(12, b.Image()); !strings.Contains(then, `"partitions":[{"topic":"orders","partition":0,"replicas":[12,11]},`+second) {
		t.Errorf("without broker 12: %s", then)
	}
}

// TestMetadataLogOfBefore: a recovery keeps the old metadata log beside the new one, which is no replica that the broker has put aside.
func TestMetadataLogOfBefore(t *testing.T) {
	dir := disks.Dir{Name: "d", FS: fstest.MapFS{
		"meta.properties":                         {Data: []byte("version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n")},
		"__cluster_metadata-0.b60ebbf9-stray/log": {}, "orders-0.b60ebbf9-stray/log": {},
	}}
	r, err := disks.Examine([]disks.Dir{dir}, image.NewBuilder(image.Options{}).Image())
	if err != nil || len(r.Directories[0].Orphans) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}
