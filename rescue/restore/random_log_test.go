package restore_test

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file generates random metadata logs for the property tests in image_test.go.

const (
	logEpoch       = 1     // the Raft epoch of every generated batch
	batchTimestamp = 1_000 // in milliseconds

	maxTopics        = 5 // few enough that several records refer to the same topic
	maxRandomRecords = 20
)

// encodeBatch returns a batch at offset base that contains records, each in version 0.
func encodeBatch(base int64, records ...metadata.Record) []byte {
	var all []record.Record
	for i, r := range records {
		all = append(all, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, 0)})
	}
	return record.AppendBatch(nil, record.NewBatch(base, logEpoch, batchTimestamp), all)
}

// encodeControlBatch returns a control batch at offset base that contains body.
func encodeControlBatch(base int64, body metadata.Control) []byte {
	b := record.NewBatch(base, logEpoch, batchTimestamp)
	b.Attributes |= record.ControlAttributes
	control := record.Record{
		Key:   record.ControlKey(body.ControlType()),
		Value: body.Append(nil, metadata.ControlVersion),
	}
	return record.AppendBatch(nil, b, []record.Record{control})
}

// drawRecord draws a record that changes a topic or a broker configuration.
// position is the index of the record in the log, and varies the record's values.
func drawRecord(t *rapid.T, position int) metadata.Record {
	topicNumber := byte(rapid.IntRange(1, maxTopics).Draw(t, "topic"))
	topicID := metadata.UUID{15: topicNumber} // the IDs differ only in their last byte

	kinds := []string{"create topic", "remove topic", "set config", "create partition"}
	switch rapid.SampledFrom(kinds).Draw(t, "kind") {
	case "create topic":
		r := metadata.NewTopicRecord()
		r.TopicId = topicID
		r.Name = fmt.Sprintf("topic-%d", topicNumber)
		return r
	case "remove topic":
		r := metadata.NewRemoveTopicRecord()
		r.TopicId = topicID
		return r
	case "set config":
		const brokerResource = 4
		r := metadata.NewConfigRecord()
		r.ResourceType = brokerResource
		r.ResourceName = "1"
		r.Name = "log.cleaner.threads"
		r.Value = metadata.Str(strconv.Itoa(position + 1))
		return r
	default: // create partition
		const partitionsPerTopic = 3
		r := metadata.NewPartitionRecord()
		r.TopicId = topicID
		r.PartitionId = int32(position % partitionsPerTopic)
		r.Replicas = []int32{1}
		r.Isr = []int32{1}
		r.Leader = 1
		return r
	}
}

// drawHistory draws the metadata records of a log. The first one sets metadata.version.
func drawHistory(t *rapid.T) []metadata.Record {
	level := metadata.NewFeatureLevelRecord()
	level.Name = "metadata.version"
	level.FeatureLevel = 21 // 3.9-IV0

	history := []metadata.Record{level}
	for i := range rapid.IntRange(0, maxRandomRecords).Draw(t, "records") {
		history = append(history, drawRecord(t, i))
	}
	return history
}

// encodeBatches returns one batch for each record, starting at offset base.
func encodeBatches(base int64, records []metadata.Record) []byte {
	var data []byte
	for i, r := range records {
		data = append(data, encodeBatch(base+int64(i), r)...)
	}
	return data
}

// encodeSnapshot returns a snapshot that contains records.
func encodeSnapshot(records []metadata.Record) []byte {
	return slices.Concat(
		encodeControlBatch(0, metadata.NewSnapshotHeaderRecord()),
		encodeBatch(1, records...),
		encodeControlBatch(int64(len(records)+1), metadata.NewSnapshotFooterRecord()),
	)
}

// drawNode draws the log directory of node 1, which has one or two segments and possibly
// a snapshot.
func drawNode(t *rapid.T) fstest.MapFS {
	history := drawHistory(t)
	firstSegmentRecords := rapid.IntRange(1, len(history)).Draw(t, "roll")
	snapshotRecords := rapid.IntRange(0, len(history)).Draw(t, "snapshot")

	// A leader change is at offset 0, so history[i] is at offset i+1.
	leaderChange := encodeControlBatch(0, metadata.NewLeaderChangeMessage())
	properties := "#\nnode.id=1\ndirectory.id=" + directoryID1 + "\nversion=1\ncluster.id=" + clusterID + "\n"
	node := fstest.MapFS{
		metaprops.Name:  {Data: []byte(properties)},
		quorumStatePath: {Data: []byte(quorumStateV0)},
		segmentPath:     {Data: slices.Concat(leaderChange, encodeBatches(1, history[:firstSegmentRecords]))},
	}

	if firstSegmentRecords < len(history) {
		baseOffset := int64(firstSegmentRecords + 1)
		name := path.Join(metalog.PartitionDir, metalog.SegmentName(baseOffset))
		node[name] = &fstest.MapFile{Data: encodeBatches(baseOffset, history[firstSegmentRecords:])}
	}

	// A snapshot may be any list of records that leads to the same state, such as the
	// records of the log itself.
	if snapshotRecords > 0 {
		endOffset := int64(snapshotRecords + 1)
		name := path.Join(metalog.PartitionDir, metalog.SnapshotName(endOffset, logEpoch))
		node[name] = &fstest.MapFile{Data: encodeSnapshot(history[:snapshotRecords])}
	}
	return node
}
