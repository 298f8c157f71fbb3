package reconcile_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// TestTieringOfTopicInMetadata covers a topic that the metadata has, with the settings that
// it had before it was tiered.
func TestTieringOfTopicInMetadata(t *testing.T) {
	topicID := clusterid.ID{1, 2, 3}
	listed := []facts.SegmentCatalog{{
		EndOffset:  2,
		IsComplete: true,
		Partitions: []coordinator.RemotePartition{{Topic: "ledger", TopicID: topicID, EndOffset: 50}},
	}}
	longerAndEmpty := facts.SegmentCatalog{EndOffset: 4, IsComplete: true}
	checkpointed := []facts.TieredReplica{{TopicID: topicID, FirstSegmentOffset: 50}}
	enabled := []string{"cleanup.policy=delete", "remote.storage.enable=true"}

	tests := []struct {
		name       string
		policy     string // the topic's cleanup.policy in the metadata
		isComplete bool
		tiering    facts.Tiering // of a broker that crashed
		want       []string
	}{
		{name: "segments are listed", tiering: facts.Tiering{Catalogs: listed}, want: enabled},
		{name: "own policy", policy: "delete", tiering: facts.Tiering{Catalogs: listed}, want: enabled[1:]},
		{name: "was compacted", policy: "compact", tiering: facts.Tiering{Catalogs: listed}, want: enabled},
		{name: "disabled on purpose", isComplete: true, tiering: facts.Tiering{Catalogs: listed}},
		{name: "segments were deleted", tiering: facts.Tiering{Catalogs: append(listed, longerAndEmpty)}},
		{name: "outdated checkpoint without tiered storage", tiering: facts.Tiering{Replicas: checkpointed}},
		{
			name:    "only a checkpoint",
			tiering: facts.Tiering{HasIndexCache: true, Replicas: checkpointed},
			want:    enabled,
		},
		{
			name:    "only a checkpoint of a compacted topic",
			policy:  "compact,delete",
			tiering: facts.Tiering{HasIndexCache: true, Replicas: checkpointed},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			state := metadataWithTopic("ledger", topicID, test.policy)
			replica := facts.Replica{Name: "ledger-0", Topic: "ledger", TopicID: topicID, EndOffset: 50}
			contents := &facts.Contents{Replicas: facts.NewReplicaList(replica), Tiering: test.tiering}
			dirs := []*facts.Directory{{Contents: facts.Observe(contents)}}

			result, err := reconcile.Reconcile(&reconcile.Input{
				Metadata:           state,
				MetadataIsComplete: test.isComplete,
				Inventories:        []reconcile.Inventory{{BrokerID: 1, Directories: dirs}},
			})
			if err != nil {
				t.Fatal(err)
			}

			var got []string
			for _, record := range result.TopicRecords() {
				if setting, ok := record.(*metadata.ConfigRecord); ok {
					got = append(got, fmt.Sprintf("%s=%s", setting.Name, setting.Value.String))
				}
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the recovery sets %q, want %q", got, test.want)
			}
		})
	}
}

// metadataWithTopic returns metadata with one partition on broker 1. An empty policy is not set.
func metadataWithTopic(name string, id clusterid.ID, policy string) *image.Image {
	records := []metadata.Record{
		&metadata.TopicRecord{Name: name, TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
	}
	if policy != "" {
		records = append(records, &metadata.ConfigRecord{
			ResourceType: image.TopicConfig,
			ResourceName: name,
			Name:         "cleanup.policy",
			Value:        metadata.Str(policy),
		})
	}

	builder := image.NewBuilder(image.Options{})
	for _, record := range records {
		builder.Apply(&metalog.Record{Record: record})
	}
	return builder.Image()
}
