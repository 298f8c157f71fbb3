// This file builds metadata logs for situations that the corpus (the files recorded from
// real clusters) does not contain.

package progress_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Levels of metadata.version, named after the Kafka release whose default they are.
const (
	level33 = 7
	level34 = 8
	level35 = 11
	level36 = 14
	level38 = 20
	level39 = 21
	level40 = 25
	level41 = 27
)

// The values of a ZkMigrationStateRecord.
const (
	stateNone          = 0
	stateMigration     = 1
	statePreMigration  = 2
	statePostMigration = 3
)

const (
	builtClusterID = "AAAAAAAAQACAAAAAAAAAAg"
	controllerID   = 3000          // the only voter of a built log
	leaderEpoch    = 1             // of every batch in a built log
	startTimeMs    = 1795000000000 // the timestamp of offset 0
	msPerOffset    = 1000

	unregisteredBroker = 9 // a broker ID that atStage does not register

	// partitionDir is the metadata partition in the log directory "node".
	partitionDir = "node/__cluster_metadata-0/"
)

// A logBuilder builds a log segment. Its methods append records and can be chained.
type logBuilder struct {
	t          testing.TB
	segment    []byte
	nextOffset int64
	extraFiles fstest.MapFS // other files to put in the log directory, by path
}

// newLog returns a log that starts with the election of controller 3000.
func newLog(t testing.TB) *logBuilder {
	election := &metadata.LeaderChangeMessage{
		LeaderId: controllerID,
		Voters:   []metadata.LeaderChangeVoter{{VoterId: controllerID}},
	}
	return &logBuilder{t: t, segment: controlBatch(0, election), nextOffset: 1, extraFiles: fstest.MapFS{}}
}

// atStage returns a log of Kafka 3.9 at the given stage. Controller 3000 is registered, and
// from dual-write onward so is broker 1, in ZooKeeper mode.
func atStage(t testing.TB, stage zkmigration.Stage) *logBuilder {
	l := newLog(t)
	if stage == zkmigration.None {
		return l
	}

	l.metadataVersion(level39).state(statePreMigration).readyController(controllerID)
	if stage != zkmigration.PreMigration {
		l.zkBroker(1).beginCopy().topic("a", 1).state(stateMigration).end()
	}
	if stage == zkmigration.Finalised {
		l.state(statePostMigration)
	}
	return l
}

// clone returns an independent builder with the same records, but without extraFiles.
func (l *logBuilder) clone() *logBuilder {
	return &logBuilder{t: l.t, segment: slices.Clone(l.segment), nextOffset: l.nextOffset}
}

// add appends a batch of records. Timestamps advance by one second per offset.
func (l *logBuilder) add(records ...metadata.Record) *logBuilder {
	header := record.NewBatch(l.nextOffset, leaderEpoch, startTimeMs+l.nextOffset*msPerOffset)
	l.segment = record.AppendBatch(l.segment, header, encodeRecords(records...))
	l.nextOffset += int64(len(records))
	return l
}

// metadataVersion sets the level of metadata.version.
func (l *logBuilder) metadataVersion(level int16) *logBuilder {
	return l.add(metadataVersionRecord(level))
}

// state sets the migration state.
func (l *logBuilder) state(state int8) *logBuilder {
	return l.add(&metadata.ZkMigrationStateRecord{ZkMigrationState: state})
}

// recordsPerTopic is the number of records that [logBuilder.topic] appends.
const recordsPerTopic = 2

// topic creates a topic with one partition on the given broker.
func (l *logBuilder) topic(name string, broker int32) *logBuilder {
	return l.add(&metadata.TopicRecord{Name: name, TopicId: topicID(name)}, partitionRecord(topicID(name), broker))
}

// orphanPartition creates a partition of a topic that does not exist.
func (l *logBuilder) orphanPartition() *logBuilder {
	unknownTopic := metadata.UUID{7}
	return l.add(partitionRecord(unknownTopic, 1))
}

// begin begins a transaction.
func (l *logBuilder) begin(name string) *logBuilder {
	return l.add(&metadata.BeginTransactionRecord{Name: metadata.Str(name)})
}

// beginCopy begins the transaction that copies the metadata from ZooKeeper.
func (l *logBuilder) beginCopy() *logBuilder {
	return l.begin("ZK Migration")
}

// end commits the open transaction.
func (l *logBuilder) end() *logBuilder {
	return l.add(&metadata.EndTransactionRecord{})
}

// abort aborts the open transaction.
func (l *logBuilder) abort(reason string) *logBuilder {
	return l.add(&metadata.AbortTransactionRecord{Reason: metadata.Str(reason)})
}

// zkBroker registers a broker in ZooKeeper mode.
func (l *logBuilder) zkBroker(id int32) *logBuilder {
	return l.add(&metadata.RegisterBrokerRecord{BrokerId: id, BrokerEpoch: l.nextOffset, IsMigratingZkBroker: true})
}

// kraftBroker registers a broker in KRaft mode.
func (l *logBuilder) kraftBroker(id int32) *logBuilder {
	return l.add(&metadata.RegisterBrokerRecord{BrokerId: id, BrokerEpoch: l.nextOffset})
}

// fencedBroker registers a fenced broker in ZooKeeper mode.
func (l *logBuilder) fencedBroker(id int32) *logBuilder {
	return l.add(&metadata.RegisterBrokerRecord{
		BrokerId:            id,
		BrokerEpoch:         l.nextOffset,
		IsMigratingZkBroker: true,
		Fenced:              true,
	})
}

// unregister removes a broker that the previous record registered.
func (l *logBuilder) unregister(id int32) *logBuilder {
	return l.add(&metadata.UnregisterBrokerRecord{BrokerId: id, BrokerEpoch: l.nextOffset - 1})
}

// readyController registers a controller that has the migration enabled.
func (l *logBuilder) readyController(id int32) *logBuilder {
	return l.add(&metadata.RegisterControllerRecord{ControllerId: id, ZkMigrationReady: true})
}

// unreadyController registers a controller that has the migration disabled.
func (l *logBuilder) unreadyController(id int32) *logBuilder {
	return l.add(&metadata.RegisterControllerRecord{ControllerId: id})
}

// lastBatchByte returns the position of a byte that the CRC of the last batch covers. Pass
// it to corruptAt to corrupt that batch.
func (l *logBuilder) lastBatchByte() int {
	const distanceFromEnd = 8 // within the last record, well past the batch header
	return len(l.segment) - distanceFromEnd
}

// corruptAt flips one bit of the segment's byte at the given position.
func (l *logBuilder) corruptAt(position int) {
	l.segment[position] ^= 1
}

// logs opens the log in the directory "node" of controller 3000.
func (l *logBuilder) logs() []*metalog.Log {
	return l.openAt("node")
}

// openAt opens the log in the directory dir of controller 3000.
func (l *logBuilder) openAt(dir string) []*metalog.Log {
	return l.openAs(dir, controllerID)
}

// openAs opens the log in the directory dir of the given node.
func (l *logBuilder) openAs(dir string, nodeID int32) []*metalog.Log {
	fsys := fstest.MapFS{
		dir + "/__cluster_metadata-0/00000000000000000000.log": {Data: l.segment},
		dir + "/meta.properties":                               metaProperties(nodeID),
	}
	maps.Copy(fsys, l.extraFiles)
	return openLogs(l.t, fsys, dir)
}

// formattedLogs opens a directory that was formatted with a metadata.version but never used.
func formattedLogs(t testing.TB, level int16) []*metalog.Log {
	t.Helper()
	header := record.NewBatch(0, 0, startTimeMs)
	checkpoint := record.AppendBatch(nil, header, encodeRecords(metadataVersionRecord(level)))
	fsys := fstest.MapFS{
		"node/bootstrap.checkpoint": {Data: checkpoint},
		"node/meta.properties":      metaProperties(controllerID),
	}
	return openLogs(t, fsys, "node")
}

// metaProperties returns the meta.properties file of a KRaft node in the built cluster.
func metaProperties(nodeID int32) *fstest.MapFile {
	return &fstest.MapFile{Data: fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", nodeID, builtClusterID)}
}

// snapshotOf encodes a snapshot with the given records.
func snapshotOf(records ...metadata.Record) []byte {
	data := controlBatch(0, &metadata.SnapshotHeaderRecord{})
	data = record.AppendBatch(data, record.NewBatch(1, leaderEpoch, startTimeMs), encodeRecords(records...))
	return append(data, controlBatch(int64(len(records)+1), &metadata.SnapshotFooterRecord{})...)
}

// controlBatch encodes a batch with one control record.
func controlBatch(offset int64, body metadata.Control) []byte {
	header := record.NewBatch(offset, leaderEpoch, startTimeMs)
	header.Attributes = record.ControlAttributes
	return record.AppendBatch(nil, header, []record.Record{{
		Key:   record.ControlKey(body.ControlType()),
		Value: body.Append(nil, metadata.ControlVersion),
	}})
}

// encodeRecords encodes the records of one batch.
func encodeRecords(records ...metadata.Record) []record.Record {
	var encoded []record.Record
	for i, r := range records {
		version := int16(0)
		if _, ok := r.(*metadata.RegisterBrokerRecord); ok {
			version = 2 // the first version with IsMigratingZkBroker
		}
		encoded = append(encoded, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, version)})
	}
	return encoded
}

// topicID derives the ID of a topic from the length and the first and last letters of its
// name, which is enough to tell the topics in these tests apart. The first byte stays zero,
// so the result differs from the IDs that tests spell out, such as metadata.UUID{7}.
func topicID(name string) metadata.UUID {
	length := byte(len(name))
	firstLetter := name[0]
	lastLetter := name[len(name)-1]
	return metadata.UUID{1: length, 2: firstLetter, 3: lastLetter, 15: 1}
}

func metadataVersionRecord(level int16) metadata.Record {
	return &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: level}
}

// partitionRecord returns partition 0 of a topic, with a single replica.
func partitionRecord(topic metadata.UUID, broker int32) *metadata.PartitionRecord {
	return &metadata.PartitionRecord{TopicId: topic, Replicas: []int32{broker}, Isr: []int32{broker}, Leader: broker}
}

// aclRecord returns an ACL that allows User:u to read topic "a".
func aclRecord() metadata.Record {
	return &metadata.AccessControlEntryRecord{
		Id:             metadata.UUID{1},
		ResourceType:   2, // topic
		ResourceName:   "a",
		PatternType:    3, // literal
		Principal:      "User:u",
		Host:           "*",
		Operation:      3, // read
		PermissionType: 3, // allow
	}
}
