package coordinator

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// RemoteLogTopic is the topic in which Kafka's default RemoteLogMetadataManager lists the
// segments in remote storage (KIP-405).
const RemoteLogTopic = "__remote_log_metadata"

// RemotePartition summarizes the segments that one partition has in remote storage.
type RemotePartition struct {
	Topic     string       `json:"topic"`
	TopicID   clusterid.ID `json:"topicId"`
	Partition int32        `json:"partition"`

	// StartOffset and EndOffset (exclusive) delimit the records in the segments.
	StartOffset int64 `json:"firstOffset"`
	EndOffset   int64 `json:"endOffset"`
}

// The record types of [RemoteLogTopic] that describe one segment.
const (
	segmentAdded   = 0
	segmentUpdated = 1
)

// The states of a remote segment in which it is not being deleted
// (org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState).
const (
	copyStarted  = 0
	copyFinished = 1
)

// segmentRecord holds the fields of both record types. An update has no offsets.
type segmentRecord struct {
	Segment struct {
		ID        clusterid.ID `json:"id"`
		Partition struct {
			Topic   string       `json:"name"`
			TopicID clusterid.ID `json:"id"`
			Number  int32        `json:"partition"`
		} `json:"topicIdPartition"`
	} `json:"remoteLogSegmentId"`
	StartOffset int64 `json:"startOffset"`
	LastOffset  int64 `json:"endOffset"`
	State       int8  `json:"remoteLogSegmentState"`
}

// RemoteSegments replays one partition of [RemoteLogTopic]. Its memory use is proportional
// to the number of segments that have not been deleted.
type RemoteSegments struct {
	decoder  *Decoder
	segments map[clusterid.ID]*segmentRecord // by segment ID
}

// NewRemoteSegments returns the state before the first record.
func NewRemoteSegments() *RemoteSegments {
	return &RemoteSegments{
		decoder:  NewDecoder(TopicOf(RemoteLogTopic)),
		segments: map[clusterid.ID]*segmentRecord{},
	}
}

// Replay applies the value of the next record. It returns the errors of [Decoder.Decode].
func (s *RemoteSegments) Replay(value []byte) error {
	decoded, err := s.decoder.Decode(nil, value)
	if err != nil {
		return err
	}
	recordType := decoded.Type.Number
	if recordType != segmentAdded && recordType != segmentUpdated {
		return nil
	}

	var change segmentRecord
	if err := json.Unmarshal(decoded.Value, &change); err != nil {
		return err
	}

	id := change.Segment.ID
	switch {
	case change.State != copyStarted && change.State != copyFinished:
		delete(s.segments, id)
	case recordType == segmentAdded:
		s.segments[id] = &change
	case s.segments[id] != nil:
		s.segments[id].State = change.State
	}
	return nil
}

// Partitions returns the partitions that have a completely copied segment, sorted by topic
// name and partition number.
func (s *RemoteSegments) Partitions() []RemotePartition {
	positions := map[metadata.TopicIDPartition]int{}
	var partitions []RemotePartition
	for _, segment := range s.segments {
		if segment.State != copyFinished {
			continue
		}

		owner := segment.Segment.Partition
		id := metadata.TopicIDPartition{TopicID: owner.TopicID, Partition: owner.Number}
		if _, isListed := positions[id]; !isListed {
			positions[id] = len(partitions)
			partitions = append(partitions, RemotePartition{
				Topic:       owner.Topic,
				TopicID:     owner.TopicID,
				Partition:   owner.Number,
				StartOffset: segment.StartOffset,
			})
		}
		partition := &partitions[positions[id]]
		partition.StartOffset = min(partition.StartOffset, segment.StartOffset)
		partition.EndOffset = max(partition.EndOffset, segment.LastOffset+1)
	}

	slices.SortFunc(partitions, RemotePartition.Compare)
	return partitions
}

// Compare orders partitions by topic name, partition number and topic ID.
func (p RemotePartition) Compare(other RemotePartition) int {
	return cmp.Or(
		cmp.Compare(p.Topic, other.Topic),
		cmp.Compare(p.Partition, other.Partition),
		slices.Compare(p.TopicID[:], other.TopicID[:]),
	)
}
