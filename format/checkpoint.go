package format

import (
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file encodes the checkpoint files that hold the bootstrap records and the initial
// voters.

// initialSnapshotPath is the path of the snapshot at offset 0 and epoch 0, relative to the
// metadata log directory.
var initialSnapshotPath = metalog.PartitionDir + "/" + metalog.SnapshotName(0, 0)

// The permissions that Kafka creates files with, before the umask is applied.
const (
	regularFileMode fs.FileMode = 0o666
	snapshotMode    fs.FileMode = 0o400 // see FileRawSnapshotWriter.freeze
)

// maxRecordsPerBatch keeps a batch below Kafka's limit of 8 MiB.
const maxRecordsPerBatch = 10000

// bootstrapsFromSnapshot reports whether the bootstrap records are stored in the initial
// snapshot instead of bootstrap.checkpoint. Kafka 4.4 reads both places, but an older version
// loses records in the snapshot. The snapshot is therefore used only if no older version
// supports the metadata.version, or to imitate the tool of a known Kafka version.
func (p *Plan) bootstrapsFromSnapshot() bool {
	if p.Exact && p.OldestRelease == nil {
		return p.hasBehavior(release.BootstrapInSnapshot)
	}
	return release.BootstrapInSnapshot.Contains(min(p.Release, release.OldestSupporting(p.MetadataVersion.Level)))
}

// checkpointFiles returns the checkpoint files to write to the log directory dir.
func (p *Plan) checkpointFiles(dir string) []stage.File {
	isMetadataDir := dir == p.Node.MetadataLogDir
	if p.bootstrapsFromSnapshot() {
		// One snapshot holds both the voters and the bootstrap records. Only a controller
		// needs it.
		if isMetadataDir && p.Node.IsController() {
			return []stage.File{p.initialSnapshot(p.Records)}
		}
		return nil
	}

	// Otherwise, every directory gets the bootstrap records in bootstrap.checkpoint, which
	// has no timestamp and no quorum records. The snapshot is needed only for the voters.
	const noTimestamp = 0
	bootstrap := p.encodeSnapshot(noTimestamp, nil, p.Records)
	files := []stage.File{replacingFile(metalog.BootstrapName, regularFileMode, bootstrap)}
	if isMetadataDir && p.Voters != nil {
		files = append(files, p.initialSnapshot(nil))
	}
	return files
}

// initialSnapshot returns the snapshot file that holds the quorum's control records,
// followed by records.
func (p *Plan) initialSnapshot(records []metadata.Record) stage.File {
	data := p.encodeSnapshot(p.Now.UnixMilli(), p.quorumRecords(), records)
	return replacingFile(initialSnapshotPath, snapshotMode, data)
}

// encodeSnapshot returns the contents of a checkpoint file: batches of epoch 0 with offsets
// starting at 0. lastTimestamp is the time of the last log record that the snapshot
// contains, in Unix milliseconds. The control records are in the first batch, after the
// header.
//
// Source: org.apache.kafka.snapshot.RecordsSnapshotWriter.
func (p *Plan) encodeSnapshot(lastTimestamp int64, control []metadata.Control, records []metadata.Record) []byte {
	var batches metalog.BatchBuilder
	now := p.Now.UnixMilli()

	header := &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: lastTimestamp}
	batches.Control(now, append([]metadata.Control{header}, control...)...)

	for chunk := range slices.Chunk(records, maxRecordsPerBatch) {
		const recordVersion = 0
		var values [][]byte
		for _, rec := range chunk {
			values = append(values, metadata.AppendFramed(nil, rec, recordVersion))
		}
		batches.Values(now, values...)
	}

	batches.Control(now, &metadata.SnapshotFooterRecord{})
	return batches.Data
}

// quorumRecords returns the control records of a dynamic quorum: kraft.version unless it
// is 0, and the initial voters if there are any.
func (p *Plan) quorumRecords() []metadata.Control {
	var control []metadata.Control
	if level := p.Levels[release.KRaftVersionFeature]; level > 0 {
		control = append(control, &metadata.KRaftVersionRecord{KRaftVersion: level})
	}
	if p.Voters != nil {
		control = append(control, newVotersRecord(p.Voters))
	}
	return control
}

// newVotersRecord returns the record that Kafka writes for voters.
//
// Source: org.apache.kafka.raft.VoterSet.
func newVotersRecord(voters []image.Voter) *metadata.VotersRecord {
	// Kafka stores the voters in a HashMap and then iterates over a copy of that map. The
	// order must be reproduced for the file to be identical.
	ids := sliceutil.Map(voters, func(voter image.Voter) int32 { return voter.ID })
	idsInMap := java.HashOrder(ids, java.IntHash, java.DefaultBuckets)
	idsInCopy := java.HashOrder(idsInMap, java.IntHash, java.CopyBuckets(len(ids)))

	votersRecord := &metadata.VotersRecord{}
	for _, id := range idsInCopy {
		voter, _ := findVoter(voters, id) // Every ID comes from voters.
		entry := metadata.Voter{
			VoterId:          voter.ID,
			VoterDirectoryId: voter.Directory,
			KRaftVersionFeature: metadata.KRaftVersionFeature{
				MinSupportedVersion: voter.Versions.Min,
				MaxSupportedVersion: voter.Versions.Max,
			},
		}
		for _, e := range voter.Endpoints {
			entry.Endpoints = append(entry.Endpoints, metadata.VoterEndpoint{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		votersRecord.Voters = append(votersRecord.Voters, entry)
	}
	return votersRecord
}
