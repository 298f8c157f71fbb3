package facts

import "github.com/kraftctl/kraftctl/clusterid"

// A StalledReplica is on a running broker, and does not grow because its partition has no running leader.
type StalledReplica struct {
	Broker  int32        `json:"broker"`
	TopicID clusterid.ID `json:"topicId"`

	// HighWatermark is the offset up to which Broker knows the records to be committed.
	HighWatermark int64 `json:"highWatermark"`
	// LastEpoch is the leader epoch of the replica's last record.
	LastEpoch int32 `json:"lastEpoch"`
}

// StalledReplicas has the stalled replica with the highest high watermark, by TOPIC-PARTITION.
type StalledReplicas map[string]StalledReplica

// Add records a replica, unless another replica of its partition is known to be ahead.
func (s *StalledReplicas) Add(partition string, replica StalledReplica) {
	if known := (*s)[partition]; known.HighWatermark >= replica.HighWatermark {
		return
	}
	if *s == nil {
		*s = StalledReplicas{}
	}
	(*s)[partition] = replica
}
