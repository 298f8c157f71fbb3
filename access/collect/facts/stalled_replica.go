package facts

import "github.com/kraftctl/kraftctl/clusterid"

// A StalledReplica is on a running broker, which reports that the partition depends on a stopped node:
// that node is the only member of the ISR, or is eligible to lead the partition, which has no leader.
type StalledReplica struct {
	Broker    int32        `json:"broker"`
	Partition string       `json:"topicPartition"` // TOPIC-PARTITION
	TopicID   clusterid.ID `json:"topicId"`

	// HighWatermark is the offset up to which Broker knows the records to be committed.
	HighWatermark int64 `json:"highWatermark"`
}
