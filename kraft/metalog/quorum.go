package metalog

import (
	"encoding/json"
	"errors"
	"fmt"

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
// Pointers distinguish a missing field from a zero value.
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

// quorumVoter is an element of currentVoters.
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
	// These two fields are optional, so they are decoded directly into the result.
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
