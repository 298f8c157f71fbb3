package metalog

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
)

// Quorum is the content of quorum-state: what a node knows of the leader, and for whom it voted
// (org.apache.kafka.raft.FileQuorumStateStore, QuorumStateData.json).
type Quorum struct {
	DataVersion      int16        // 0 for quorums whose voters are configured, 1 for those whose voters are in the log
	ClusterID        string       // empty in practice, and gone from version 1 on
	LeaderID         int32        // the leader, -1 when it is not known
	LeaderEpoch      int32        // the latest epoch the node has heard of
	VotedID          int32        // who the node voted for in the epoch, -1 for nobody
	VotedDirectoryID clusterid.ID // the directory of VotedID; zero in version 0
	AppliedOffset    int64        // 0 in practice, and gone from version 1 on
	Voters           []int32      // the IDs of the configured voters; none in version 1
}

// quorumJSON is the file's form: the fields of both versions, in the order of QuorumStateData.json, data_version last.
type quorumJSON struct {
	ClusterID        *string       `json:"clusterId,omitempty"`
	LeaderID         *int32        `json:"leaderId"`
	LeaderEpoch      *int32        `json:"leaderEpoch"`
	VotedID          *int32        `json:"votedId"`
	VotedDirectoryID *string       `json:"votedDirectoryId,omitempty"`
	AppliedOffset    *int64        `json:"appliedOffset,omitempty"`
	CurrentVoters    []quorumVoter `json:"currentVoters,omitzero"`
	DataVersion      *int16        `json:"data_version"`
}

type quorumVoter struct {
	VoterID int32 `json:"voterId"`
}

// Marshal returns the file as Kafka writes it, which has no newline at its end. A DataVersion above 0 is written as 1.
func (q Quorum) Marshal() []byte {
	out := quorumJSON{LeaderID: &q.LeaderID, LeaderEpoch: &q.LeaderEpoch, VotedID: &q.VotedID, DataVersion: &q.DataVersion}
	if q.DataVersion > 0 {
		id := q.VotedDirectoryID.String()
		q.DataVersion, out.VotedDirectoryID = 1, &id
	} else {
		out.ClusterID, out.AppliedOffset, out.CurrentVoters = &q.ClusterID, &q.AppliedOffset, make([]quorumVoter, len(q.Voters))
		for i, id := range q.Voters {
			out.CurrentVoters[i].VoterID = id
		}
	}
	data, err := json.Marshal(out)
	if err != nil {
		panic(err) // texts and numbers always have a JSON form
	}
	return data
}

// Quorum returns the node's quorum-state. The error is fs.ErrNotExist when there is none.
func (l *Log) Quorum() (Quorum, error) {
	data, err := l.ReadFile("quorum-state")
	if err != nil {
		return Quorum{}, err
	}
	return ParseQuorum(data)
}

// ParseQuorum reads a quorum-state file.
func ParseQuorum(data []byte) (Quorum, error) {
	var q Quorum
	in := quorumJSON{ClusterID: &q.ClusterID, AppliedOffset: &q.AppliedOffset}
	if err := json.Unmarshal(data, &in); err != nil {
		return Quorum{}, fmt.Errorf("invalid quorum-state JSON: %w", err)
	}
	switch {
	case in.DataVersion == nil:
		return Quorum{}, errors.New("the field data_version is missing")
	case *in.DataVersion < 0 || *in.DataVersion > 1:
		return Quorum{}, fmt.Errorf("unsupported data_version %d (expected 0 or 1)", *in.DataVersion)
	case in.LeaderID == nil || in.LeaderEpoch == nil || in.VotedID == nil:
		return Quorum{}, errors.New("a required field is missing (leaderId, leaderEpoch or votedId)")
	}
	q.DataVersion, q.LeaderID, q.LeaderEpoch, q.VotedID = *in.DataVersion, *in.LeaderID, *in.LeaderEpoch, *in.VotedID
	if in.VotedDirectoryID != nil {
		id, err := clusterid.Parse(*in.VotedDirectoryID)
		if err != nil {
			return Quorum{}, fmt.Errorf("votedDirectoryId: %w", err)
		}
		q.VotedDirectoryID = id
	}
	for _, v := range in.CurrentVoters {
		q.Voters = append(q.Voters, v.VoterID)
	}
	return q, nil
}

// A ProducerStateEntry holds the state of one producer. Its fields are in the order of the file.
type ProducerStateEntry struct {
	ProducerID            int64
	ProducerEpoch         int16
	LastSequence          int32
	LastOffset            int64
	OffsetDelta           int32
	Timestamp             int64
	CoordinatorEpoch      int32
	CurrentTxnFirstOffset int64
}

// ParseProducerState reads an OFFSET.snapshot: what is known of idempotent producers at an offset, nothing in a metadata log
// (org.apache.kafka.storage.internals.log.ProducerStateManager).
//
//	+---------+----------------------+--------+---------+
//	| version | CRC32C of what       | count  | entries |
//	| int16=1 | follows it, uint32   | int32  |         |
//	+---------+----------------------+--------+---------+
func ParseProducerState(data []byte) ([]ProducerStateEntry, error) {
	be := binary.BigEndian
	if len(data) < 10 {
		return nil, fmt.Errorf("the file is too short for a producer snapshot (%d bytes)", len(data))
	}
	if version := int16(be.Uint16(data)); version != 1 {
		return nil, fmt.Errorf("unsupported version %d (expected 1)", version)
	}
	if crc, computed := be.Uint32(data[2:]), crc32.Checksum(data[6:], crc32.MakeTable(crc32.Castagnoli)); computed != crc {
		return nil, fmt.Errorf("CRC mismatch (stored %08x, computed %08x)", crc, computed)
	}
	count, data := int32(be.Uint32(data[6:])), data[10:]
	if int64(count)*int64(binary.Size(ProducerStateEntry{})) != int64(len(data)) {
		return nil, fmt.Errorf("the entry count %d does not match the file size (%d bytes)", count, len(data))
	}
	entries := make([]ProducerStateEntry, count)
	_, err := binary.Decode(data, be, entries)
	return entries, err
}

// ParsePartitionMetadata reads a partition.metadata: the ID of the topic, 1 for the metadata log
// (org.apache.kafka.storage.internals.checkpoint.PartitionMetadataFile).
func ParsePartitionMetadata(data []byte) (clusterid.ID, error) {
	// Kafka accepts the line endings and the byte order mark that a Windows editor leaves.
	content := strings.ReplaceAll(strings.TrimPrefix(string(data), "\ufeff"), "\r\n", "\n")

	version, rest, _ := strings.Cut(content, "\n")
	if version != "version: 0" {
		return clusterid.ID{}, fmt.Errorf("line 1: expected \"version: 0\", found %q", version)
	}
	line, _, _ := strings.Cut(rest, "\n")
	text, ok := strings.CutPrefix(line, "topic_id: ")
	if !ok {
		return clusterid.ID{}, fmt.Errorf("line 2: expected \"topic_id: \" followed by an ID, found %q", line)
	}
	id, err := clusterid.Parse(text)
	if err != nil {
		return id, fmt.Errorf("line 2: %w", err)
	}
	return id, nil
}

// maxStateFile bounds the small files that are read whole, in bytes.
const maxStateFile = 4 << 20

// ReadFile returns the whole content of a small file of the log's directory, or of a file beside it when base begins with "../".
func (l *Log) ReadFile(base string) ([]byte, error) {
	name := path.Join(l.Dir, base)
	if !fs.ValidPath(name) {
		// The directory is the root of its file system, so that what is beside it cannot be seen.
		return nil, &fs.PathError{Op: "open", Path: l.Path(base), Err: fs.ErrNotExist}
	}
	if err := regular(l.fsys, name, l.Path(base), maxStateFile); err != nil {
		return nil, err
	}
	f, err := l.fsys.Open(name)
	if err != nil {
		return nil, shownAs(err, l.Path(base))
	}
	defer f.Close()
	return fsx.ReadAll(f, l.Path(base))
}

// Stat describes a file that ReadFile reads.
func (l *Log) Stat(base string) (fs.FileInfo, error) { return fs.Stat(l.fsys, path.Join(l.Dir, base)) }

// Path returns how messages call a file of the log's directory.
func (l *Log) Path(base string) string { return source.Join(l.shown, base) }
