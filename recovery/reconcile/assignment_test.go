package reconcile_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// The controller would not elect the only replica while the metadata places it on the lost disk.
func TestOnlyReplicaLeavesLostDisk(t *testing.T) {
	topicID := clusterid.ID{0: 1, 15: 9}
	lostDisk := clusterid.ID{0: 2, 15: 9}
	builder := image.NewBuilder(image.Options{})
	builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "ledger", TopicId: topicID}})
	builder.Apply(&metalog.Record{Record: &metadata.PartitionRecord{
		TopicId: topicID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1, Directories: []clusterid.ID{lostDisk},
	}})

	result, err := reconcile.Reconcile(&reconcile.Input{
		Metadata:           builder.Image(),
		MetadataIsComplete: true,
		DeadDirectories:    []clusterid.ID{lostDisk},
	})
	if err != nil {
		t.Fatal(err)
	}
	partitions := slices.Collect(result.Partitions())
	if len(partitions) != 1 || slices.Contains(partitions[0].Directories, lostDisk) {
		t.Errorf("the partitions are %+v, want one that is not in directory %v", partitions, lostDisk)
	}
}
