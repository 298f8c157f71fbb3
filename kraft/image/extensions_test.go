package image_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// TestExtensions verifies that no fast path hides an extension, and that none causes a problem.
func TestExtensions(t *testing.T) {
	const epoch = 1
	tags := []metadata.Tag{{Number: 100, Data: []byte{1}}}
	topic := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	plain := &metadata.PartitionRecord{TopicId: topic.TopicId, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1}
	tagged := *plain
	tagged.UnknownTags = tags
	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic.TopicId
	change.PartitionId = 0
	change.UnknownTags = tags
	broker := &metadata.RegisterBrokerRecord{EndPoints: []metadata.BrokerEndpoint{{UnknownTags: tags}}}

	tests := []struct {
		name string
		node *lab.Node
		want string
	}{
		{
			name: "none",
			node: lab.NewNode(1).Append(epoch, topic, plain),
			want: "none",
		},
		{
			name: "repeated partition change",
			node: lab.NewNode(1).Append(epoch, topic, plain, change, change),
			want: "unknown tagged field 100 of PARTITION_CHANGE_RECORD (first at offset 2, 2 in total)",
		},
		{
			name: "nested structure",
			node: lab.NewNode(1).Append(epoch, broker),
			want: "unknown tagged field 100 of REGISTER_BROKER_RECORD (at offset 0)",
		},
		{
			name: "snapshot",
			node: lab.NewNode(1).StartAt(5).SnapshotOf([]metadata.Record{topic, &tagged}, 5, epoch),
			want: "unknown tagged field 100 of PARTITION_RECORD (in a snapshot)",
		},
		{
			name: "transaction",
			node: lab.NewNode(1).Append(epoch,
				&metadata.BeginTransactionRecord{}, topic, &tagged, &metadata.EndTransactionRecord{}),
			want: "unknown tagged field 100 of PARTITION_RECORD (at offset 2)",
		},
		{
			name: "partition of a topic that an unknown record may have created",
			node: lab.NewNode(1).Append(epoch, &metadata.Unknown{Key: 501, Raw: []byte{0}}, plain),
			want: "unknown record type 501 (at offset 0)",
		},
		{
			name: "newer version",
			node: lab.NewNode(1).Append(epoch, topic).AppendVersion(epoch, 9, plain),
			want: "version 9 of PARTITION_RECORD (at offset 1)",
		},
		{
			name: "unknown record that may end a transaction",
			node: lab.NewNode(1).Append(epoch, &metadata.BeginTransactionRecord{}, &metadata.Unknown{Key: 501}),
			want: "unknown record type 501 (at offset 1)",
		},
		{
			name: "control record",
			node: lab.NewNode(1).Control(epoch, &metadata.UnknownControl{Number: 99}),
			want: "unknown control record type 99 (at offset 0)",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			states := image.States{Log: test.node.Log(t)}
			states.OnProblem = func(p image.Problem) { t.Errorf("unexpected problem: %v", &p) }
			img, err := states.Before(image.End)
			if err != nil {
				t.Fatal(err)
			}
			if got := img.Extensions.String(); got != test.want {
				t.Errorf("Extensions = %q, want %q", got, test.want)
			}
		})
	}
}

func TestDisklessTopics(t *testing.T) {
	set := func(resourceType int8, resource, key, value string) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: resourceType, ResourceName: resource, Name: key, Value: metadata.Str(value),
		}
	}
	tests := []struct {
		name    string
		configs []metadata.Record
		file    map[string]string
		want    []string
	}{
		{name: "none", configs: []metadata.Record{set(image.TopicConfig, "a", "diskless.enable", "false")}},
		{
			name:    "topic setting",
			configs: []metadata.Record{set(image.TopicConfig, "b", "inkless.enable", "TRUE")},
			want:    []string{"b"},
		},
		{
			name: "cluster default",
			configs: []metadata.Record{
				set(image.BrokerConfig, "", "log.diskless.enable", "true"),
				set(image.TopicConfig, "a", "diskless.enable", "false"),
			},
			want: []string{"b"},
		},
		{name: "static default", file: map[string]string{"log.diskless.enable": "true"}, want: []string{"a", "b"}},
		{
			name:    "overridden static default",
			configs: []metadata.Record{set(image.BrokerConfig, "", "log.diskless.enable", "false")},
			file:    map[string]string{"log.diskless.enable": "true"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const epoch = 1
			var all []metadata.Record
			for i, name := range []string{"a", "b", "__consumer_offsets"} {
				all = append(all, &metadata.TopicRecord{Name: name, TopicId: metadata.UUID{byte(i + 1)}})
			}
			img, err := image.Load(lab.NewNode(1).Append(epoch, append(all, test.configs...)...).Log(t), image.End)
			if err != nil {
				t.Fatal(err)
			}

			got := img.DisklessTopics(func(key string) (string, bool) {
				value, isSet := test.file[key]
				return value, isSet
			})
			if !slices.Equal(got, test.want) {
				t.Errorf("DisklessTopics() = %q, want %q", got, test.want)
			}
		})
	}
}
