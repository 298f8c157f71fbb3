package live

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// brokerHandlers returns the handlers of the requests that only brokers support.
func (n node) brokerHandlers() simulate.Server {
	return simulate.Server{
		int16(kmsg.Metadata):          n.metadata,
		int16(kmsg.DescribeLogDirs):   n.describeLogDirs,
		int16(kmsg.ListOffsets):       n.listOffsets,
		int16(kmsg.DescribeProducers): n.describeProducers,
		int16(kmsg.ListGroups):        n.listGroups,
		int16(kmsg.OffsetFetch):       n.offsetFetch,
		int16(kmsg.DescribeACLs): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeACLsResponse{ErrorCode: kerr.SecurityDisabled.Code}
		},

		// The empty response says that there are no transactions and no eligible leader replicas.
		int16(kmsg.ListTransactions):        kmsg.Request.ResponseKind,
		int16(kmsg.DescribeTransactions):    kmsg.Request.ResponseKind,
		int16(kmsg.DescribeTopicPartitions): kmsg.Request.ResponseKind,
	}
}

// faultyPartition is the partition of [Topic] that the faults concern.
const faultyPartition = 1

func isFaulty(topic string, partition int32) bool {
	return topic == Topic && partition == faultyPartition
}

func (n node) metadata(request kmsg.Request) kmsg.Response {
	resp := &kmsg.MetadataResponse{ClusterID: new(ClusterID), ControllerID: n.id}
	for _, id := range sliceutil.Filter(Brokers, n.IsRunning) {
		resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: host, Port: int32(port(id))})
	}

	names := n.state().Topics.Names()
	if requested := request.(*kmsg.MetadataRequest).Topics; requested != nil {
		names = sliceutil.Map(requested, func(topic kmsg.MetadataRequestTopic) string { return *topic.Topic })
	}
	resp.Topics = sliceutil.Map(names, n.topicMetadata)
	return resp
}

func (n node) topicMetadata(name string) kmsg.MetadataResponseTopic {
	topic := n.state().Topics.ByName(name)
	if topic == nil {
		return kmsg.MetadataResponseTopic{Topic: &name, ErrorCode: kerr.UnknownTopicOrPartition.Code}
	}

	described := kmsg.MetadataResponseTopic{Topic: &name, TopicID: topic.ID}
	for p := range topic.Partitions() {
		partition := kmsg.MetadataResponseTopicPartition{
			Partition:       p.ID,
			Leader:          p.Leader,
			LeaderEpoch:     p.LeaderEpoch,
			Replicas:        p.Replicas,
			ISR:             p.ISR,
			OfflineReplicas: sliceutil.Reject(p.Replicas, n.IsRunning),
		}
		if p.Leader == image.NoLeader {
			partition.ErrorCode = kerr.LeaderNotAvailable.Code
		}
		described.Partitions = append(described.Partitions, partition)
	}
	return described
}

func (n node) describeLogDirs(request kmsg.Request) kmsg.Response {
	const diskBytes = 1 << 40
	path := LogDir(n.Root, n.id)
	dirs := []kmsg.DescribeLogDirsResponseDir{{Dir: path, TotalBytes: diskBytes, UsableBytes: diskBytes / 2}}
	if request.(*kmsg.DescribeLogDirsRequest).Topics == nil {
		dirs[0].Topics = n.onlineReplicas()
	}
	if slices.Contains(n.HasOfflineDirectory, n.id) {
		dirs = append(dirs, kmsg.DescribeLogDirsResponseDir{Dir: path + "b", ErrorCode: kerr.KafkaStorageError.Code})
	}
	return &kmsg.DescribeLogDirsResponse{Dirs: dirs}
}

func (n node) onlineReplicas() []kmsg.DescribeLogDirsResponseDirTopic {
	var replicas []kmsg.DescribeLogDirsResponseDirTopic
	add := func(topic string, partition int32) {
		replicas = append(replicas, kmsg.DescribeLogDirsResponseDirTopic{
			Topic: topic, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Partition: partition}},
		})
	}

	for topic, partition := range n.state().Topics.All() {
		if slices.Contains(partition.Replicas, n.id) {
			add(topic.Name, partition.ID)
		}
	}
	if n.CreatesReplicas {
		for partition := range int32(currentTime().Second()) {
			add("new", partition)
		}
	}
	return replicas
}

func (n node) listOffsets(request kmsg.Request) kmsg.Response {
	const readCommitted, earliestTimestamp = 1, -2

	req := request.(*kmsg.ListOffsetsRequest)
	isBlocked := n.HasHangingTransaction && req.IsolationLevel == readCommitted
	resp := &kmsg.ListOffsetsResponse{}
	for _, topic := range req.Topics {
		answers := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
		for _, query := range topic.Partitions {
			answer := kmsg.ListOffsetsResponseTopicPartition{Partition: query.Partition, Offset: recordsPerPartition}
			endsAtStart := isFaulty(topic.Topic, query.Partition) && (isBlocked || n.HasLostRecords)
			if endsAtStart || query.Timestamp == earliestTimestamp {
				answer.Offset = 0
			}
			answers.Partitions = append(answers.Partitions, answer)
		}
		resp.Topics = append(resp.Topics, answers)
	}
	return resp
}

func (n node) describeProducers(request kmsg.Request) kmsg.Response {
	resp := &kmsg.DescribeProducersResponse{}
	for _, topic := range request.(*kmsg.DescribeProducersRequest).Topics {
		answers := kmsg.DescribeProducersResponseTopic{Topic: topic.Topic}
		for _, number := range topic.Partitions {
			answer := kmsg.DescribeProducersResponseTopicPartition{Partition: number}
			if n.HasHangingTransaction && isFaulty(topic.Topic, number) {
				lastWrite := currentTime().Truncate(time.Hour).Add(-time.Hour)
				answer.ActiveProducers = []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
					{ProducerID: 1000, LastTimestamp: lastWrite.UnixMilli()},
				}
			}
			answers.Partitions = append(answers.Partitions, answer)
		}
		resp.Topics = append(resp.Topics, answers)
	}
	return resp
}

// listGroups makes the first broker the coordinator of the only group.
func (n node) listGroups(kmsg.Request) kmsg.Response {
	resp := &kmsg.ListGroupsResponse{}
	if n.HasGroupAhead && n.id == Brokers[0] {
		resp.Groups = []kmsg.ListGroupsResponseGroup{{Group: "billing", ProtocolType: "consumer"}}
	}
	return resp
}

func (n node) offsetFetch(request kmsg.Request) kmsg.Response {
	topic := kmsg.OffsetFetchResponseGroupTopic{Topic: Topic, TopicID: n.state().Topics.ByName(Topic).ID}
	topic.Partitions = []kmsg.OffsetFetchResponseGroupTopicPartition{
		{Partition: faultyPartition, Offset: recordsPerPartition + 1},
	}

	resp := &kmsg.OffsetFetchResponse{}
	for _, group := range request.(*kmsg.OffsetFetchRequest).Groups {
		resp.Groups = append(resp.Groups,
			kmsg.OffsetFetchResponseGroup{Group: group.Group, Topics: []kmsg.OffsetFetchResponseGroupTopic{topic}})
	}
	return resp
}
