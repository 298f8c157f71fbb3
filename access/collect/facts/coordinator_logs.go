package facts

import (
	"encoding/binary"

	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// CoordinatorLog summarizes a replica of __consumer_offsets, __share_group_state or
// __transaction_state.
type CoordinatorLog struct {
	Name      string `json:"topicPartition"`
	LastEpoch int32  `json:"lastBatchEpoch,omitempty"`
	EndOffset int64  `json:"endOffset,omitempty"`

	// IsComplete is false if the other fields may lack some of the replica's records.
	IsComplete bool `json:"isComplete,omitempty"`

	Features map[string]coordinator.FeatureUse `json:"features,omitempty"`

	// Packed holds [CoordinatorLog.Positions], of which a cluster can have millions.
	Packed []byte `json:"positions,omitempty"`
}

// Each packed position starts with one of these bytes, and ends with the partition and the offset.
const (
	sameNames = 0 // the group and the topic are those of the previous position
	newNames  = 1 // the group, the topic and the topic ID follow
)

// PackPositions encodes the offsets that [CoordinatorLog.Positions] returns.
func PackPositions(positions []coordinator.Position) []byte {
	var packed []byte
	var previous coordinator.Position
	for _, position := range positions {
		isSameTopic := position.Topic == previous.Topic && position.TopicID == previous.TopicID
		if isSameTopic && position.Group == previous.Group {
			packed = append(packed, sameNames)
		} else {
			packed = append(packed, newNames)
			for _, name := range []string{position.Group, position.Topic} {
				packed = append(binary.AppendUvarint(packed, uint64(len(name))+1), name...) // a compact string
			}
			packed = append(packed, position.TopicID[:]...)
		}
		packed = binary.AppendVarint(packed, int64(position.Partition))
		packed = binary.AppendVarint(packed, position.Offset)
		previous = position
	}
	return packed
}

// Positions yields the positions of the groups in the log. It stops at malformed data.
func (l *CoordinatorLog) Positions(yield func(coordinator.Position) bool) {
	var rd wire.Reader
	rd.Reset(l.Packed)

	var position coordinator.Position
	for rd.Remaining() > 0 {
		if rd.Int8() == newNames {
			position.Group = rd.CompactString("group")
			position.Topic = rd.CompactString("topic")
			position.TopicID = rd.UUID()
		}
		position.Partition = rd.Varint()
		position.Offset = rd.Varlong()
		if rd.Failed() || !yield(position) {
			return
		}
	}
}
