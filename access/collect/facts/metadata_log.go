package facts

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TopicsMissingFrom returns the IDs of the topics that exist in m but not in other.
func (m *Metadata) TopicsMissingFrom(other *Metadata) []clusterid.ID {
	var missing []clusterid.ID
	for id := range m.Topics.IDs() {
		if other.Topics.ByID(id) == nil {
			missing = append(missing, id)
		}
	}
	return missing
}

// UnlistedReplicas returns the replicas of a stopped node that have held records, and that the
// usable part of the node's own metadata log does not assign to it. Deleted topics do not count.
func (n *Node) UnlistedReplicas() []Replica {
	if n.IsAlreadyUp() || !n.MetadataLog.Known() {
		return nil
	}
	log := n.MetadataLog.Value
	nodeID := n.Settings().NodeID

	var unlisted []Replica
	for _, dir := range n.Directories {
		if !dir.Contents.Known() {
			continue
		}
		for r := range dir.Contents.Value.Replicas.All() {
			// Without a topic ID, a replica becomes stray whichever metadata the broker has.
			canBeLost := r.EndOffset > 0 && r.TopicID != clusterid.Zero
			isListed := copies.IsAssigned(log.State.Image, r.TopicID, r.Partition, nodeID)
			if canBeLost && !isListed && !slices.Contains(log.DeletedTopics, r.TopicID) {
				unlisted = append(unlisted, r)
			}
		}
	}
	return unlisted
}

// MetadataLog is a node's own copy of the metadata log, as the node will load it at
// startup. A node that has never run has an empty log.
type MetadataLog struct {
	// EndOffset is the offset at which the log continues after Kafka has truncated any
	// corrupt batches. EndEpoch is the epoch at that offset, or -1 if there is none.
	EndOffset int64 `json:"endOffset"`
	EndEpoch  int32 `json:"endEpoch"`

	// LastEpochStart is the offset at which the last epoch in leader-epoch-checkpoint begins.
	LastEpochStart int64 `json:"lastEpochStart,omitempty"`

	// State is the cluster metadata at EndOffset. It is never nil.
	State *Metadata `json:"-"`

	// IsCutShort is true if corruption hides later records, so that State is known to be stale.
	IsCutShort bool `json:"cutShort,omitempty"`
	// HasTornTail is true if only the end of the log is damaged, as after an unfinished write.
	HasTornTail bool `json:"tornTail,omitempty"`
	// HasOnlySnapshots is true if the log has a snapshot but no segment file, not even an empty one.
	HasOnlySnapshots bool `json:"onlySnapshots,omitempty"`

	// SnapshotConfigs are the node's dynamic configs in its newest snapshot.
	SnapshotConfigs config.Dynamic `json:"snapshotConfigs,omitzero"`

	// RevivedTopicConfigs has the configs of deleted topics that a release in [revival.Releases] keeps
	// when it loads this log, by topic name and key.
	RevivedTopicConfigs map[string]map[string]string `json:"revivedTopicConfigs,omitempty"`
	// SnapshotFault is set if the newest snapshot contradicts the log. State then follows the log.
	SnapshotFault *metalog.SnapshotFault `json:"snapshotFault,omitempty"`

	// QuorumState is nil if the quorum-state file is missing or corrupt.
	QuorumState *metalog.Quorum `json:"quorumState,omitempty"`

	// Survey has the obstacles that the node's Kafka version will encounter in the log.
	Survey survey.Result `json:"survey,omitzero"`

	// InconsistentOffset is the offset of the first record that contradicts the records before
	// it, or nil. A controller exits there, whereas a broker-only node skips the record.
	InconsistentOffset *int64 `json:"inconsistentOffset,omitempty"`

	// ForeignFiles are the paths of the files in the log's directory whose names Kafka
	// will fail to parse.
	ForeignFiles []string `json:"foreignFiles,omitempty"`

	// Loss is set if the node will lack records that the log proves to have been written.
	Loss *load.Loss `json:"loss,omitempty"`

	// EarlierRecords is set if the log has no records, although its other files show that it
	// once had some. It is a clause that names the evidence.
	EarlierRecords string `json:"earlierRecords,omitempty"`

	// DeletedTopics are the topics that the log shows to have been deleted. The list is
	// limited to topics that still have a replica in one of the node's log directories.
	DeletedTopics []clusterid.ID `json:"deletedTopics,omitempty"`

	// EarlierTopics lists the topics that existed at earlier offsets, keyed by offset. It
	// covers the offsets at which the logs of other nodes end with a topic that State
	// lacks, as far as this log reaches back. It is part of [KindLogComparison].
	EarlierTopics map[int64][]clusterid.ID `json:"earlierTopics,omitempty"`

	// Succession is set if the log has been recovered, and still reaches back to that recovery.
	Succession Succession `json:"succession,omitzero"`

	// VoterDirectories are all directory IDs with which the log lists the node as a voter. They are read
	// only after a recovery, and if [Node.LacksVoterDisk] is true for State.
	VoterDirectories []clusterid.ID `json:"voterDirectories,omitempty"`

	// NewestSnapshot is the newest snapshot. Its offset is 0 if there is none.
	NewestSnapshot metalog.Name `json:"-"`

	// RedundantSnapshots are the file names of the corrupt snapshots that keep the node from starting,
	// if the other files of the log have the same metadata.
	RedundantSnapshots []string `json:"redundantSnapshots,omitempty"`
}

// NeedsOtherCopy reports whether the log has damage that only another node's log can repair. Kafka
// itself truncates an unfinished write.
func (l *MetadataLog) NeedsOtherCopy() bool {
	isRoutine := l.HasTornTail && !l.Survey.FailsToLoad()
	return l.Survey.Has(survey.Obstacle.DamagesRecords) && len(l.RedundantSnapshots) == 0 && !isRoutine
}

// End returns the position by which voters compare their logs.
func (l *MetadataLog) End() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: l.EndOffset, Epoch: l.EndEpoch}
}

// ForgetReplicasOfOtherDistribution makes the node's replicas unknown if its metadata log is from
// another distribution, which may keep topic records elsewhere or in another layout.
func (n *Node) ForgetReplicasOfOtherDistribution() {
	if reason := n.MetadataLog.Reason; reason.Cause == OtherDistribution {
		n.ForgetReplicas(reason)
	}
}

// SnapshotFault returns [MetadataLog.SnapshotFault], or nil if the node's metadata log is unknown.
func (n *Node) SnapshotFault() *metalog.SnapshotFault {
	if !n.MetadataLog.Known() {
		return nil
	}
	return n.MetadataLog.Value.SnapshotFault
}

// VoterKeys returns the voters of a dynamic quorum, sorted by node ID.
func (m *Metadata) VoterKeys() []metalog.VoterKey {
	return sliceutil.Map(slices.Sorted(maps.Keys(m.Voters)), func(id int32) metalog.VoterKey {
		return metalog.VoterKey{ID: id, Directory: m.Voters[id].Directory}
	})
}
