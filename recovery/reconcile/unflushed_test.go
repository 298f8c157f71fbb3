package reconcile_test

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestUnflushedPartitionsAreCountedBeyondTheNamedOnes(t *testing.T) {
	const wantCount, wantNames = 10_001, 10_000
	id := clusterid.ID{0: 1, 15: 9}

	builder := image.NewBuilder(image.Options{})
	builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "ledger", TopicId: id}})
	var replicas []facts.Replica
	for number := range int32(wantCount) {
		builder.Apply(&metalog.Record{Record: &metadata.PartitionRecord{
			TopicId: id, PartitionId: number, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1,
		}})
		replicas = append(replicas, facts.Replica{
			Name: fmt.Sprintf("ledger-%d", number), Topic: "ledger", Partition: number, TopicID: id,
		})
	}
	crashed := &facts.Directory{Contents: facts.Observe(&facts.Contents{Replicas: facts.NewReplicaList(replicas...)})}

	result, err := reconcile.Reconcile(&reconcile.Input{
		Metadata:           builder.Image(),
		MetadataIsComplete: true,
		Inventories:        []reconcile.Inventory{{BrokerID: 1, Directories: []*facts.Directory{crashed}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if result.UnflushedCount != wantCount || len(result.Unflushed) != wantNames {
		t.Errorf("Reconcile counted %d partitions and named %d, want %d and %d",
			result.UnflushedCount, len(result.Unflushed), wantCount, wantNames)
	}
}
