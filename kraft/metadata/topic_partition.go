package metadata

import (
	"cmp"
	"strconv"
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

// TopicIDPartition identifies a partition by the ID of its topic, as metadata records do
// (org.apache.kafka.server.common.TopicIdPartition). Unlike a [TopicPartition], it
// distinguishes a topic from a deleted topic that had the same name.
type TopicIDPartition struct {
	TopicID   UUID
	Partition int32
}
