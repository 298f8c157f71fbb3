package online

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestCompareWithBroker(t *testing.T) {
	const broker, endOffset = 4, 100
	known, other := metadata.UUID{1}, metadata.UUID{2}
	state := image.New()
	state.Topics.Put(known, "orders", []image.Partition{{LeaderEpoch: 5}})
	own := &facts.MetadataLog{EndOffset: endOffset, State: &facts.Metadata{Image: state}}

	newTopic := &facts.NewerBroker{ID: broker, Topics: []string{"orders"}}
	changed := func(name string) *facts.NewerBroker { return &facts.NewerBroker{ID: broker, Partitions: []string{name}} }
	tests := []struct {
		name   string
		id     metadata.UUID
		epochs []int32
		offset int64 // the last one that the broker has applied
		want   *facts.NewerBroker
	}{
		{"the same metadata", known, []int32{5}, endOffset - 1, nil},
		{"only no-op records are newer", known, []int32{5}, endOffset + 50, nil},
		{"an earlier leader epoch", known, []int32{4}, endOffset - 50, nil},
		{"a topic that the log has deleted", other, []int32{0}, endOffset - 1, nil},
		{"a new topic", other, []int32{0}, endOffset, newTopic},
		{"a later leader epoch", known, []int32{6}, endOffset, changed("orders-0")},
		{"a new partition", known, []int32{5, 0}, endOffset, changed("orders-1")},
	}
	for _, test := range tests {
		topic := kmsg.MetadataResponseTopic{Topic: new("orders"), TopicID: test.id}
		for i, epoch := range test.epochs {
			partition := kmsg.MetadataResponseTopicPartition{Partition: int32(i), LeaderEpoch: epoch}
			topic.Partitions = append(topic.Partitions, partition)
		}
		got := compareWithBroker(own, broker, topicList{topics: []kmsg.MetadataResponseTopic{topic}, offset: test.offset})
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", test.name, got, test.want)
		}
	}
}

func TestBrokersToCompare(t *testing.T) {
	const controller, running, fenced, inZooKeeperMode = 1, 2, 3, 4
	state := image.New()
	state.Brokers[controller] = &image.Broker{ID: controller}
	state.Brokers[running] = &image.Broker{ID: running}
	state.Brokers[fenced] = &image.Broker{ID: fenced, Fenced: true}
	state.Brokers[inZooKeeperMode] = &image.Broker{ID: inZooKeeperMode, MigratingZK: true}

	for epoch, want := range map[int32][]int32{
		7:         {running, fenced},
		1_000_000: nil, // the log ends with a recovery
		1_000_001: {running},
	} {
		brokers := brokersToCompare(&facts.MetadataLog{EndEpoch: epoch, State: &facts.Metadata{Image: state}}, controller)
		if got := sliceutil.Map(brokers, func(b *image.Broker) int32 { return b.ID }); !slices.Equal(got, want) {
			t.Errorf("in epoch %d, the brokers are %v, want %v", epoch, got, want)
		}
	}
}
