package views

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestReplicationExcludesAddedReplicas(t *testing.T) {
	id := metadata.UUID{1}
	for _, removing := range [][]int32{nil, {2}} {
		builder := image.NewBuilder(image.Options{})
		builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: id}})
		builder.Apply(&metalog.Record{Offset: 1, Record: &metadata.PartitionRecord{
			TopicId: id, Leader: 1, Replicas: []int32{1, 3, 2}, Isr: []int32{1, 2},
			AddingReplicas: []int32{3}, RemovingReplicas: removing,
		}})

		const replicationCell = 3
		var got any
		Topics.Select(builder.Image(), new(NewFilter())).Rows(func(row []any) { got = row[replicationCell] })
		if got != "2" {
			t.Errorf("adding broker 3 to [1,2] and removing %v: replication is %v, want 2", removing, got)
		}
	}
}
