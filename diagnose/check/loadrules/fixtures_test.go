// This file builds in-memory log directories for the tests.

package loadrules_test

import (
	"slices"
	"strings"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Paths of files in a log directory.
const (
	segment           = metalog.PartitionDir + "/00000000000000000000.log"
	bootstrapSnapshot = metalog.PartitionDir + "/00000000000000000000-0000000000.checkpoint"
	quorumState       = metalog.PartitionDir + "/quorum-state"
)

// metaProperties is the content of a meta.properties file without a directory.id.
const metaProperties = "#\n#Sat Nov 21 06:01:01 UTC 2026\nnode.id=1\nversion=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n"

// Contents of quorum-state files.
const (
	// staticState has data_version 0 and lists node 1 as the only voter.
	staticState = `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1}],"data_version":0}`
	// dynamicState has data_version 1, which does not list the voters.
	dynamicState = `{"leaderId":1,"leaderEpoch":1,"votedId":-1,` +
		`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
)

// futureState is a quorum-state file with a data_version that no release supports.
var futureState = strings.Replace(staticState, `"data_version":0`, `"data_version":9`, 1)

// The states of a migration from ZooKeeper, as stored in a ZkMigrationStateRecord.
const (
	noMigration   = 0
	dualWrite     = 1
	preMigration  = 2
	postMigration = 3
)

// All batches have the same leader epoch and timestamp.
const (
	leaderEpoch = 1
	timestampMs = 1_000
)

// A versionedRecord is a metadata record and the version at which it is encoded.
type versionedRecord struct {
	record  metadata.Record
	version int16
}

// unknownRecord has a type that no release knows.
var unknownRecord = atVersion(&metadata.Unknown{Key: 77, Raw: []byte{0}}, 0)

func atVersion(r metadata.Record, version int16) versionedRecord {
	return versionedRecord{record: r, version: version}
}

// featureLevel returns a record that sets the level of the named feature.
func featureLevel(name string, level int16) versionedRecord {
	r := metadata.NewFeatureLevelRecord()
	r.Name = name
	r.FeatureLevel = level
	return atVersion(r, 0)
}

// metadataVersion returns a record that sets the level of metadata.version.
func metadataVersion(level int16) versionedRecord {
	return featureLevel("metadata.version", level)
}

func noOp() versionedRecord {
	return atVersion(metadata.NewNoOpRecord(), 0)
}

// scramUser returns the SCRAM-SHA-256 credential of the named user.
func scramUser(name string) versionedRecord {
	r := metadata.NewUserScramCredentialRecord()
	r.Name = name
	r.Mechanism = 1 // SCRAM-SHA-256
	r.Iterations = 4096
	r.Salt = []byte("salt")
	return atVersion(r, 0)
}

// migrationState returns a record that sets the state of the migration from ZooKeeper.
func migrationState(state int8) versionedRecord {
	r := metadata.NewZkMigrationStateRecord()
	r.ZkMigrationState = state
	return atVersion(r, 0)
}

// zkBroker returns the registration of a broker that runs in ZooKeeper mode.
func zkBroker() versionedRecord {
	r := metadata.NewRegisterBrokerRecord()
	r.BrokerId = 5
	r.IsMigratingZkBroker = true
	return atVersion(r, 2)
}

// batch encodes a batch of metadata records.
func batch(baseOffset int64, records ...versionedRecord) []byte {
	var encoded []record.Record
	for i, r := range records {
		value := metadata.AppendFramed(nil, r.record, r.version)
		encoded = append(encoded, record.Record{OffsetDelta: int64(i), Value: value})
	}
	return record.AppendBatch(nil, record.NewBatch(baseOffset, leaderEpoch, timestampMs), encoded)
}

// controlBatch encodes a batch of control records.
func controlBatch(baseOffset int64, bodies ...metadata.Control) []byte {
	const controlAttribute = 1 << 5 // the attribute bit that marks a control batch
	header := record.NewBatch(baseOffset, leaderEpoch, timestampMs)
	header.Attributes |= controlAttribute

	var encoded []record.Record
	for i, body := range bodies {
		encoded = append(encoded, record.Record{
			OffsetDelta: int64(i),
			Key:         record.ControlKey(body.ControlType()),
			Value:       body.Append(nil, metadata.ControlVersion),
		})
	}
	return record.AppendBatch(nil, header, encoded)
}

// corrupt flips a bit at the end of data, which invalidates the CRC of the last batch.
// It modifies data in place and returns it.
func corrupt(data []byte) []byte {
	data[len(data)-1] ^= 1
	return data
}

// snapshotOf returns the content of a snapshot file with the given records.
func snapshotOf(records ...versionedRecord) string {
	return encodeSnapshot([]metadata.Control{metadata.NewSnapshotHeaderRecord()}, records)
}

// bootstrapSnapshotOf returns the bootstrap snapshot of a dynamic quorum whose voters are
// nodes 1 to voterCount. Kafka 4.4 also writes metadata records to this snapshot. With a
// voterCount of 0, the result is the snapshot that --no-initial-controllers creates.
func bootstrapSnapshotOf(voterCount int, records ...versionedRecord) string {
	version := metadata.NewKRaftVersionRecord()
	version.KRaftVersion = 1
	header := []metadata.Control{metadata.NewSnapshotHeaderRecord(), version}

	if voterCount > 0 {
		voters := metadata.NewVotersRecord()
		for i := range voterCount {
			voters.Voters = append(voters.Voters, metadata.Voter{VoterId: int32(i + 1)})
		}
		header = append(header, voters)
	}
	return encodeSnapshot(header, records)
}

// encodeSnapshot encodes the control records in header, the metadata records and a footer.
func encodeSnapshot(header []metadata.Control, records []versionedRecord) string {
	data := controlBatch(0, header...)
	if len(records) > 0 {
		data = append(data, batch(int64(len(header)), records...)...)
	}
	footer := controlBatch(int64(len(header)+len(records)), metadata.NewSnapshotFooterRecord())
	return string(append(data, footer...))
}

// firstSegment returns a segment with a leader change at offset 0, followed by batches.
func firstSegment(batches ...[]byte) []byte {
	return append(controlBatch(0, metadata.NewLeaderChangeMessage()), slices.Concat(batches...)...)
}

// files maps paths in a log directory to file contents.
type files map[string]string

// newDirectory returns a formatted log directory. If there are batches, the directory has
// a segment in which they start at offset 1. Each entry of overrides adds or replaces a
// file, or removes the file if the content is empty.
func newDirectory(overrides files, batches ...[]byte) fstest.MapFS {
	fsys := fstest.MapFS{"meta.properties": {Data: []byte(metaProperties)}}
	if len(batches) > 0 {
		fsys[segment] = &fstest.MapFile{Data: firstSegment(batches...)}
	}

	for name, content := range overrides {
		if content == "" {
			delete(fsys, name)
			continue
		}
		fsys[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return fsys
}

// rolledLog returns a directory with snapshots that end at offsets 2 and 4. Its log was
// rolled into segments at offsets 0, 3 and 5, of which only the segments that start at
// baseOffsets remain.
func rolledLog(baseOffsets ...int64) fstest.MapFS {
	segments := map[int64][]byte{
		0: firstSegment(batch(1, metadataVersion(7), noOp())),
		3: batch(3, noOp(), noOp()),
		5: batch(5, noOp()),
	}
	fsys := newDirectory(files{
		snapshotPath(2): snapshotOf(metadataVersion(7)),
		snapshotPath(4): snapshotOf(metadataVersion(7)),
	})
	for _, baseOffset := range baseOffsets {
		fsys[segmentPath(baseOffset)] = &fstest.MapFile{Data: segments[baseOffset]}
	}
	return fsys
}

// snapshotPath returns the path of the snapshot that ends before endOffset.
func snapshotPath(endOffset int64) string {
	return metalog.PartitionDir + "/" + metalog.SnapshotName(endOffset, leaderEpoch)
}

// segmentPath returns the path of the segment that starts at baseOffset.
func segmentPath(baseOffset int64) string {
	return metalog.PartitionDir + "/" + metalog.SegmentName(baseOffset)
}
