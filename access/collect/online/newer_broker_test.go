package online

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestCompareWithBroker(t *testing.T) {
	const broker = 4
	known, other := metadata.UUID{1}, metadata.UUID{2}
	state := image.New()
	state.Topics.Put(known, "orders", []image.Partition{{LeaderEpoch: 5}})

	newTopic := &facts.NewerBroker{ID: broker, Topics: []string{"orders"}}
	changed := func(name string) *facts.NewerBroker {
		return &facts.NewerBroker{ID: broker, Partitions: []string{name}}
	}
	tests := []struct {
		name   string
		id     metadata.UUID
		epochs []int32
		want   *facts.NewerBroker
	}{
		{"the same metadata", known, []int32{5}, nil},
		{"a new topic", other, []int32{0}, newTopic},
		{"a later leader epoch", known, []int32{6}, changed("orders-0")},
		{"a new partition", known, []int32{5, 0}, changed("orders-1")},
	}
	for _, test := range tests {
		topic := kmsg.MetadataResponseTopic{Topic: new("orders"), TopicID: test.id}
		for i, epoch := range test.epochs {
			partition := kmsg.MetadataResponseTopicPartition{Partition: int32(i), LeaderEpoch: epoch}
			topic.Partitions = append(topic.Partitions, partition)
		}
		got := compareWithBroker(state, broker, []kmsg.MetadataResponseTopic{topic})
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
		log := &facts.MetadataLog{EndEpoch: epoch, State: &facts.Metadata{Image: state}}
		brokers := brokersToCompare(log, controller)
		if got := sliceutil.Map(brokers, func(b *image.Broker) int32 { return b.ID }); !slices.Equal(got, want) {
			t.Errorf("in epoch %d, the brokers are %v, want %v", epoch, got, want)
		}
	}
}

func TestOptionsForBroker(t *testing.T) {
	const plaintext, ssl, saslSSL = 0, 1, 3
	const file = "process.roles=controller\nnode.id=1\ncontroller.quorum.voters=1@c:9093\n" +
		"listeners=CONTROLLER://c:9093\ncontroller.listener.names=CONTROLLER\n" +
		"listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SASL_SSL\n"
	broker := &image.Broker{Endpoints: []image.Endpoint{
		{Name: "EXTERNAL", Host: "public", Port: 1, Protocol: ssl},
		{Name: "INTERNAL", Host: "internal", Port: 1, Protocol: saslSSL},
		{Name: "OPEN", Host: "open", Port: 1, Protocol: plaintext},
	}}

	for setting, want := range map[string][]string{
		"":                                    {"public:1", "open:1"},
		"inter.broker.listener.name=INTERNAL": {"internal:1", "open:1"},
	} {
		controller := facts.ParseConfig([]byte(file+setting), config.Options{Release: release.V3_9}).Node
		got := sliceutil.Map(optionsForBroker(controller, broker), func(o kafka.Options) string { return o.Servers[0] })
		if !slices.Equal(got, want) {
			t.Errorf("with %q, the controller contacts %v, want %v", setting, got, want)
		}
	}
}
