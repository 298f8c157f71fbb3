package metadata

import (
	"cmp"
	"strconv"
	"strings"
)

// TopicPartition identifies a partition by the name of its topic, as clients and the
// directories of a broker do (org.apache.kafka.common.TopicPartition).
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns the [PartitionName].
func (p TopicPartition) String() string { return PartitionName(p.Topic, p.Partition) }

// Compare orders partitions by topic name, and then by number.
func (p TopicPartition) Compare(other TopicPartition) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Partition, other.Partition))
}

// PartitionName returns TOPIC-PARTITION, such as "orders-0". Kafka uses this name in its
// messages and for the directory of a replica.
func PartitionName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// ParsePartitionName parses TOPIC-PARTITION, and reports whether name has that form. Like Kafka
// (UnifiedLog.parseTopicPartitionName), it also accepts a number that [PartitionName] would spell
// differently, as in "orders-01".
func ParsePartitionName(name string) (TopicPartition, bool) {
	separator := strings.LastIndexByte(name, '-')
	if separator <= 0 {
		return TopicPartition{}, false
	}
	number, err := strconv.ParseInt(name[separator+1:], 10, 32)
	if err != nil {
		return TopicPartition{}, false
	}
	return TopicPartition{Topic: name[:separator], Partition: int32(number)}, true
}

// TopicIDPartition identifies a partition by the ID of its topic, as metadata records do
// (org.apache.kafka.server.common.TopicIdPartition). Unlike a [TopicPartition], it
// distinguishes a topic from a deleted topic that had the same name.
type TopicIDPartition struct {
	TopicID   UUID
	Partition int32
}
