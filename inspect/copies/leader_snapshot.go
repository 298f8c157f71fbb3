// This file determines whether a broker keeps its replicas if it starts without its metadata log.

package copies

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A LeaderSnapshot describes what the newest snapshot of the quorum leader lacks.
//
// A broker whose metadata log is empty, or ends before the leader's log starts, downloads that
// snapshot. It can consider itself caught up at the end of the snapshot, and then marks every
// replica that the snapshot does not assign to it as stray (seen on 3.7.2, 3.9.2 and 4.3.1).
type LeaderSnapshot struct {
	// LogStartOffset is the first offset in the leader's segments.
	LogStartOffset int64 `json:"logStartOffset,omitempty"`
	// EndOffset is the offset after the last record that the snapshot covers, or 0 if there is none.
	EndOffset int64 `json:"endOffset,omitempty"`

	// NewerReplicas has, for each broker ID, the sorted partitions (TOPIC-PARTITION) that are
	// assigned to the broker now, but not in the snapshot. It is empty if the leader has no
	// snapshot, because the leader then sends its log from the start.
	NewerReplicas map[int32][]string `json:"newerReplicas,omitempty"`
}

// ReadLeaderSnapshot compares the newest snapshot of the leader's log with the end of that log.
// It fails at damage, which could hide a newer replica. The error is a [*metalog.Damage], a
// [*metalog.UnknownError] or an I/O error.
func ReadLeaderSnapshot(log *metalog.Log) (*LeaderSnapshot, error) {
	result := &LeaderSnapshot{NewerReplicas: map[int32][]string{}}
	if len(log.Segments) > 0 {
		result.LogStartOffset = log.Segments[0].Offset
	}

	// The snapshot at offset 0 comes from formatting, and is never sent to other nodes.
	newest, _ := log.SnapshotBefore(metalog.End)
	if newest.Offset == 0 {
		return result, nil
	}
	result.EndOffset = newest.Offset

	states := image.States{Log: log}
	snapshot, err := states.Before(newest.Offset)
	if err != nil {
		return nil, err
	}
	current, err := states.Before(image.End)
	if err != nil {
		return nil, err
	}

	for topic, partition := range current.Topics.All() {
		for _, broker := range partition.Replicas {
			if !IsAssigned(snapshot, topic.ID, partition.ID, broker) {
				name := metadata.PartitionName(topic.Name, partition.ID)
				result.NewerReplicas[broker] = append(result.NewerReplicas[broker], name)
			}
		}
	}
	for _, names := range result.NewerReplicas {
		slices.Sort(names)
	}
	return result, nil
}

// IsAssigned reports whether state assigns a partition to a broker.
func IsAssigned(state *image.Image, topicID clusterid.ID, number, brokerID int32) bool {
	partition, exists := state.Topics.ByID(topicID).Partition(number)
	return exists && slices.Contains(partition.Replicas, brokerID)
}

// IsSkippedFrom reports whether a node whose log ends at logEnd is behind the snapshot, but will
// fetch the leader's segments instead. The snapshot does not protect such a broker, which can
// consider itself caught up after the first response (seen on 4.3.1).
func (s *LeaderSnapshot) IsSkippedFrom(logEnd int64) bool {
	return logEnd > 0 && s.LogStartOffset <= logEnd && logEnd < s.EndOffset
}

// HasReplicasOf reports whether the snapshot is known to have every replica that is now assigned
// to a node. s is nil if the snapshot was not read, and nodeID is negative if it is unknown.
func (s *LeaderSnapshot) HasReplicasOf(nodeID int32) bool {
	switch {
	case s == nil:
		return false
	case nodeID < 0:
		return len(s.NewerReplicas) == 0
	default:
		return len(s.NewerReplicas[nodeID]) == 0
	}
}

// A Rejoin describes a stopped node that must give up its metadata log for that of the leader.
type Rejoin struct {
	NodeID int32
	// Node and Leader are titles, such as "node 3".
	Node, Leader string

	// LogDir is the node's metadata log directory, or "" if its path is unknown.
	LogDir string
	// IsLogMissing is true if LogDir has no log that could be moved aside.
	IsLogMissing bool
	// MetadataVersion is the cluster's level of metadata.version, or 0 if it is unknown.
	MetadataVersion int16

	Snapshot *LeaderSnapshot // nil if it was not read
}

// Advice returns [Rejoin.Steps] for a node that must not lose a topic. The steps are withheld
// unless the leader has the node's history.
func (r Rejoin) Advice(leaderHasHistory bool) finding.Fix {
	observed := risky.Observed{
		risky.LeaderHasNodeHistory:      leaderHasHistory,
		risky.LeaderSnapshotHasReplicas: r.Snapshot.HasReplicasOf(r.NodeID),
	}
	if observed[risky.LeaderSnapshotHasReplicas] {
		return r.Steps().Risky(risky.RefetchMetadataLog, observed)
	}
	return r.Steps().Risky(risky.CopyLeaderMetadataLog, observed)
}

// Steps explains how the node can get the leader's log and keep its replicas. The caller
// must mark it as risky.
func (r Rejoin) Steps() finding.Fix {
	where := ""
	if r.LogDir == "" {
		where = ", working in the node's metadata log directory"
	}
	makeRoom := MoveAsideCommand(r.LogDir, r.MetadataVersion)
	if r.Snapshot.HasReplicasOf(r.NodeID) {
		return finding.Fixf("While %s is stopped, move its metadata log aside%s.", r.Node, where).Run(makeRoom).
			Thenf("Start %s, which will fetch the leader's log.", r.Node).Does(finding.Start(r.NodeID))
	}

	const source = "LEADER_LOG"
	target := filepath.Join(r.LogDir, metalog.PartitionDir)
	if r.IsLogMissing {
		makeRoom = finding.NewCommand("mkdir", "-p", target)
	}
	install := finding.Sequence(
		// With a wrong path, the command must fail before it has left the node without a log.
		finding.NewCommand("ls", source+"/quorum-state"),
		makeRoom,
		finding.NewCommand("cp", "-R", source+"/.", target),
		// The leader's vote is not the node's own.
		finding.NewCommand("rm", filepath.Join(target, "quorum-state")),
	)
	return finding.Forbidf(finding.Start(r.NodeID), "Keep %s stopped until it has a copy of the leader's segments "+
		"and snapshots, or it can mark its newest replicas as stray.", r.Node).
		Thenf("Copy the directory %s from %s to the host of %s, outside the log directories.",
			metalog.PartitionDir, r.Leader, r.Node).
		Thenf("Replace %s with the path of that copy, and run this as Kafka's user%s.", source, where).Run(install)
}
