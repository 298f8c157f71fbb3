package online

import (
	"maps"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// newFollower returns a broker whose replicas end at offset 12, and are committed up to offset 10.
func newFollower(t *testing.T) simulate.Server {
	const endOffset, highWatermark = 12, 10
	return simulate.Server{
		int16(kmsg.ListOffsets): func(request kmsg.Request) kmsg.Response {
			topic := request.(*kmsg.ListOffsetsRequest).Topics[0].Topic
			return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{
				{Topic: topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: endOffset}}},
			}}
		},
		int16(kmsg.Fetch): func(request kmsg.Request) kmsg.Response {
			topic := request.(*kmsg.FetchRequest).Topics[0]
			if offset := topic.Partitions[0].FetchOffset; offset < endOffset {
				t.Errorf("the fetch is at offset %d, want at least %d, to transfer no records", offset, endOffset)
			}
			answer := kmsg.NewFetchResponseTopicPartition()
			answer.HighWatermark = highWatermark
			if topic.Partitions[0].FetchOffset > endOffset {
				answer.DivergingEpoch.Epoch = 0
				answer.DivergingEpoch.EndOffset = endOffset
			}
			return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
				{TopicID: topic.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{answer}},
			}}
		},
	}
}

func TestReadStalledReplicas(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go newFollower(t).Serve(listener)
	conn, err := kafka.Connect(kafka.Options{Servers: []string{listener.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	const stopped, running, other = 1, 2, 3
	topicID := clusterid.ID{0: 1, 15: 1}
	stalled := facts.StalledReplicas{"orders-0": {Broker: running, TopicID: topicID, HighWatermark: 10}}

	tests := []struct {
		name      string
		partition image.Partition
		want      facts.StalledReplicas
	}{
		{"last member of the ISR", image.Partition{Leader: image.NoLeader, ISR: []int32{stopped}}, stalled},
		{"eligible leader replica", image.Partition{Leader: image.NoLeader, ELR: []int32{stopped}}, stalled},
		{"last known leader", image.Partition{Leader: image.NoLeader, LastKnownELR: []int32{stopped}}, stalled},
		{"leader that is not fenced yet", image.Partition{Leader: stopped, ISR: []int32{stopped}}, stalled},
		{"leader with a follower in sync", image.Partition{Leader: stopped, ISR: []int32{stopped, running}}, nil},
		{"out of sync", image.Partition{Leader: running, ISR: []int32{running}}, nil},
		{"another broker is awaited", image.Partition{Leader: image.NoLeader, ISR: []int32{other}}, nil},
	}
	for _, test := range tests {
		view := image.New()
		view.Brokers[stopped] = &image.Broker{ID: stopped, Fenced: true}
		view.Brokers[other] = &image.Broker{ID: other, Fenced: true}
		view.Brokers[running] = newViewBroker(running, "127.0.0.1", int32(listener.Addr().(*net.TCPAddr).Port), nil, 0)
		test.partition.Replicas = []int32{stopped, running, other}
		view.Topics.Put(topicID, "orders", []image.Partition{test.partition})

		if got, _ := readStalledReplicas(conn, view, stopped); !maps.Equal(got, test.want) {
			t.Errorf("%s: readStalledReplicas(%+v) = %+v, want %+v", test.name, test.partition, got, test.want)
		}
	}
}
