package coordinator

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// The topics in which the coordinators store the state of clients.
const (
	OffsetsTopic      = "__consumer_offsets"
	ShareStateTopic   = "__share_group_state"
	TransactionsTopic = "__transaction_state"
)

// IsInternalTopic reports whether Kafka itself creates and configures a topic
// (org.apache.kafka.common.internals.Topic, TopicBasedRemoteLogMetadataManager).
func IsInternalTopic(name string) bool {
	return name == OffsetsTopic || name == ShareStateTopic || name == TransactionsTopic || name == RemoteLogTopic
}

// The features whose use leaves records in those topics.
const (
	GroupFeature       = "group.version"
	ShareFeature       = "share.version"
	StreamsFeature     = "streams.version"
	TransactionFeature = "transaction.version"
)

// Record types of [OffsetsTopic]. Each kind of group has a range of types.
const (
	lastOffsetCommitType   = 1
	firstConsumerGroupType = 3
	lastConsumerGroupType  = 8
	firstShareGroupType    = 10
	lastShareGroupType     = 15
	firstStreamsGroupType  = 17
	lastStreamsGroupType   = 23
)

// The record types of [ShareStateTopic].
const (
	shareSnapshotType = 0
	shareUpdateType   = 1
)

// prefixSize is the size of the type that starts a key, and of the version that starts a value.
const prefixSize = 2

// maxPositions bounds the memory of a [Clients].
const maxPositions = 100_000

// FeatureUse is the highest level of a feature that the records show.
type FeatureUse struct {
	Level int16 `json:"level"`
	Time  int64 `json:"lastMs"` // of the last such record, in Unix milliseconds
}

// Position is the next offset that a group will read from a partition.
type Position struct {
	Group     string
	Topic     string       // empty for a share group
	TopicID   clusterid.ID // set only for a share group
	Partition int32
	Offset    int64
}

// Clients replays one partition of a coordinator's topic. Such a partition has millions of offset
// commits, so their fields are read directly instead of through a [Decoder].
type Clients struct {
	Features map[string]FeatureUse // by the name of the feature

	topic   string
	decoder *Decoder
	rd      wire.Reader

	// offsets is keyed by the record's key without its type. pending has the offsets of the open
	// transactions, by producer ID.
	offsets map[string]int64
	pending map[int64]map[string]int64
}

// NewClients returns the state before the first record. It returns false unless topic is
// [OffsetsTopic], [ShareStateTopic] or [TransactionsTopic].
func NewClients(topic string) (*Clients, bool) {
	if topic != OffsetsTopic && topic != ShareStateTopic && topic != TransactionsTopic {
		return nil, false
	}
	return &Clients{
		Features: map[string]FeatureUse{},
		topic:    topic,
		decoder:  NewDecoder(TopicOf(topic)),
		offsets:  map[string]int64{},
		pending:  map[int64]map[string]int64{},
	}, true
}

// Replay applies the next record, which belongs to batch. It fails if the record is malformed, or if
// the partition has more than 100,000 positions.
func (c *Clients) Replay(batch *record.Batch, r *record.Record) error {
	switch {
	case len(r.Key) < prefixSize:
		return errors.New("the record has no type")
	case len(c.offsets) > maxPositions:
		return errors.New("the partition has too many offsets")
	}
	recordType := binary.BigEndian.Uint16(r.Key)

	switch {
	case batch.Control():
		const commitMarker = 1 // ControlRecordType.COMMIT
		if r.ControlType() == commitMarker {
			maps.Copy(c.offsets, c.pending[batch.ProducerID])
		}
		delete(c.pending, batch.ProducerID)
	case c.topic == TransactionsTopic:
		return c.replayTransaction(batch, r)
	case c.topic == ShareStateTopic && recordType <= shareUpdateType:
		return c.replayShareState(recordType, r)
	case c.topic == OffsetsTopic && recordType <= lastOffsetCommitType:
		return c.replayCommit(batch, r)
	case c.topic == OffsetsTopic && r.Value != nil:
		c.noteGroupType(recordType, batch)
	}
	return nil
}

// noteGroupType notes the feature that a record type of [OffsetsTopic] requires, if any.
func (c *Clients) noteGroupType(recordType uint16, batch *record.Batch) {
	switch {
	case firstConsumerGroupType <= recordType && recordType <= lastConsumerGroupType:
		c.noteFeature(GroupFeature, 1, batch)
	case firstShareGroupType <= recordType && recordType <= lastShareGroupType:
		c.noteFeature(ShareFeature, 1, batch)
	case firstStreamsGroupType <= recordType && recordType <= lastStreamsGroupType:
		c.noteFeature(StreamsFeature, 1, batch)
	}
}

// noteFeature notes that batch uses a level of a feature, unless a higher level has been used.
func (c *Clients) noteFeature(name string, level int16, batch *record.Batch) {
	if level >= c.Features[name].Level {
		c.Features[name] = FeatureUse{Level: level, Time: batch.MaxTimestamp}
	}
}

// replayCommit applies an offset commit. In a transaction, it stays pending until the commit marker.
func (c *Clients) replayCommit(batch *record.Batch, r *record.Record) error {
	key := string(r.Key[prefixSize:])
	if r.Value == nil {
		delete(c.offsets, key)
		return nil
	}

	c.rd.Reset(r.Value)
	c.rd.Int16() // the offset follows the version in all versions
	offset := c.rd.Int64()
	switch {
	case c.rd.Failed():
		return c.rd.Err()
	case !batch.Transactional():
		c.offsets[key] = offset
	case c.pending[batch.ProducerID] == nil:
		c.pending[batch.ProducerID] = map[string]int64{key: offset}
	default:
		c.pending[batch.ProducerID][key] = offset
	}
	return nil
}

// replayShareState applies a ShareSnapshot or ShareUpdate record (KIP-932).
func (c *Clients) replayShareState(recordType uint16, r *record.Record) error {
	key := string(r.Key[prefixSize:])
	if r.Value == nil {
		delete(c.offsets, key)
		return nil
	}

	c.rd.Reset(r.Value)
	c.rd.Int16() // version
	c.rd.Int32() // SnapshotEpoch
	if recordType == shareSnapshotType {
		c.rd.Int32() // StateEpoch
	}
	c.rd.Int32()         // LeaderEpoch
	next := c.rd.Int64() // StartOffset, or -1 if it is unchanged
	if recordType == shareSnapshotType {
		c.rd.Int64() // CreateTimestamp
		c.rd.Int64() // WriteTimestamp
	}

	// The start offset lags behind: a record lists the latest acknowledgements only as state batches,
	// and Kafka skips their offsets too (observed on 4.3.1).
	for range c.rd.Count("StateBatches") {
		c.rd.Int64() // FirstOffset
		next = max(next, c.rd.Int64()+1)
		c.rd.Int8()  // DeliveryState
		c.rd.Int16() // DeliveryCount
		if c.rd.TagCount() > 0 {
			return errors.New("a state batch has unknown fields")
		}
	}
	if c.rd.Failed() {
		return c.rd.Err()
	}

	if recordType == shareUpdateType {
		next = max(next, c.offsets[key])
	}
	c.offsets[key] = next
	return nil
}

// replayTransaction notes the level of transaction.version. Level 1 introduced version 1 of the
// value, and level 2 is recorded in the transactions that use it (KIP-890).
func (c *Clients) replayTransaction(batch *record.Batch, r *record.Record) error {
	if len(r.Value) < prefixSize || binary.BigEndian.Uint16(r.Value) == 0 {
		return nil
	}

	// Decoding is slow, and a busy coordinator writes many records in a second.
	const highestLevel, precisionMillis = 2, 1000
	use := c.Features[TransactionFeature]
	if use.Level == highestLevel && batch.MaxTimestamp < use.Time+precisionMillis {
		return nil
	}

	decoded, err := c.decoder.Decode(r.Key, r.Value)
	if err != nil {
		return err
	}
	var value struct {
		Level int16 `json:"clientTransactionVersion"`
	}
	if err := json.Unmarshal(decoded.Value, &value); err != nil {
		return err
	}
	c.noteFeature(TransactionFeature, min(max(value.Level, 1), highestLevel), batch)
	return nil
}

// Positions returns the positions whose offset is greater than 0, sorted by group, topic
// and partition.
func (c *Clients) Positions() []Position {
	readString := func() string { return string(c.rd.Bytes(int(c.rd.Uint16()))) }

	var positions []Position
	for key, offset := range c.offsets {
		c.rd.Reset([]byte(key))
		position := Position{Group: readString(), Offset: offset}
		if c.topic == ShareStateTopic {
			position.TopicID = c.rd.UUID()
		} else {
			position.Topic = readString()
		}
		position.Partition = c.rd.Int32()
		if offset > 0 && !c.rd.Failed() {
			positions = append(positions, position)
		}
	}

	slices.SortFunc(positions, func(a, b Position) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic),
			slices.Compare(a.TopicID[:], b.TopicID[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return positions
}
