package metalog

// This file parses the small state files of a partition: quorum-state, producer snapshots
// and partition.metadata.

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
)

// Quorum is the content of the quorum-state file, in which a node stores the current leader
// and its own vote (org.apache.kafka.raft.FileQuorumStateStore, QuorumStateData.json).
type Quorum struct {
	DataVersion      int16        // 0 for a static quorum, 1 for a dynamic quorum
	ClusterID        string       // version 0 only; empty in practice
	LeaderID         int32        // -1 if the leader is unknown
	LeaderEpoch      int32        // latest epoch known to the node
	VotedID          int32        // candidate that the node voted for in LeaderEpoch, or -1
	VotedDirectoryID clusterid.ID // version 1 only; directory ID of that candidate
	AppliedOffset    int64        // version 0 only; 0 in practice
	Voters           []int32      // version 0 only; IDs of the configured voters
}

// quorumJSON has the fields of both file versions, in the order in which Kafka writes them.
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

// Marshal returns the file content as Kafka writes it, without a trailing newline. Any
// DataVersion above 0 is written as 1.
func (q Quorum) Marshal() []byte {
	version := min(q.DataVersion, 1)
	out := quorumJSON{
		LeaderID:    &q.LeaderID,
		LeaderEpoch: &q.LeaderEpoch,
		VotedID:     &q.VotedID,
		DataVersion: &version,
	}

	if version == 1 {
		directoryID := q.VotedDirectoryID.String()
		out.VotedDirectoryID = &directoryID
	} else {
		out.ClusterID = &q.ClusterID
		out.AppliedOffset = &q.AppliedOffset
		out.CurrentVoters = make([]quorumVoter, len(q.Voters))
		for i, id := range q.Voters {
			out.CurrentVoters[i].VoterID = id
		}
	}

	data, err := json.Marshal(out)
	if err != nil {
		panic(err) // Strings and integers can always be marshaled.
	}
	return data
}

// Quorum reads quorum-state. The error wraps fs.ErrNotExist if the file is missing.
func (l *Log) Quorum() (Quorum, error) {
	data, err := l.ReadFile("quorum-state")
	if err != nil {
		return Quorum{}, err
	}
	return ParseQuorum(data)
}

// ParseQuorum parses a quorum-state file.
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

	q.DataVersion = *in.DataVersion
	q.LeaderID = *in.LeaderID
	q.LeaderEpoch = *in.LeaderEpoch
	q.VotedID = *in.VotedID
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

// ProducerStateEntry holds the state of one producer. The order and the types of its fields
// match the file format.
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

// ParseProducerState parses an OFFSET.snapshot file, which holds the state of idempotent
// producers (org.apache.kafka.storage.internals.log.ProducerStateManager). In a metadata
// log, the file has no entries. The format is:
//
//	version (int16), CRC32C of the rest (uint32), entry count (int32), entries
func ParseProducerState(data []byte) ([]ProducerStateEntry, error) {
	const (
		crcPos     = 2
		countPos   = 6
		entriesPos = 10
	)
	if len(data) < entriesPos {
		return nil, fmt.Errorf("the file is too short for a producer snapshot (%d bytes)", len(data))
	}
	if version := int16(binary.BigEndian.Uint16(data)); version != 1 {
		return nil, fmt.Errorf("unsupported version %d (expected 1)", version)
	}

	stored := binary.BigEndian.Uint32(data[crcPos:])
	computed := crc32.Checksum(data[countPos:], crc32.MakeTable(crc32.Castagnoli))
	if stored != computed {
		return nil, fmt.Errorf("CRC mismatch (stored %08x, computed %08x)", stored, computed)
	}

	count := int32(binary.BigEndian.Uint32(data[countPos:]))
	body := data[entriesPos:]
	if int64(count)*int64(binary.Size(ProducerStateEntry{})) != int64(len(body)) {
		return nil, fmt.Errorf("the entry count %d does not match the file size (%d bytes)", count, len(body))
	}
	entries := make([]ProducerStateEntry, count)
	_, err := binary.Decode(body, binary.BigEndian, entries)
	return entries, err
}

// ParsePartitionMetadata returns the topic ID from a partition.metadata file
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
