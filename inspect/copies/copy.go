package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// These values stand for a number that does not exist or cannot be determined.
const (
	unknownOffset = -1
	unknownEpoch  = -1
	unknownNode   = -1
	unknownTime   = -1
)

// A Copy is one node's replica of the metadata log.
type Copy struct {
	Log  *metalog.Log
	Name string // path of the log directory, for messages

	// The following fields come from meta.properties.
	NodeID      int32  // -1 if unknown
	ClusterID   string // empty if unknown
	DirectoryID string // empty if unknown

	// Backup indicates that the node may have written more records since the copy was
	// made. The caller sets it before calling [Assess].
	Backup bool
	// InUse describes the process that holds the directory, if any. The caller sets it.
	InUse string
	// CaughtUpVoters lists the voters that the node, as the running leader, reports as caught
	// up. The caller sets it for a log that it has fetched from the leader.
	CaughtUpVoters []int32

	// Run is the valid part of the log: the most recent sequence of undamaged batches that
	// a node could start from or, if there is none, the last such sequence.
	Run
	// Prefix describes how a node would start from Run. It is nil if no node could.
	Prefix *Prefix
	// Tail describes the readable records after the valid part, or is nil if there are none.
	Tail *Tail

	// Voters lists the voters at the end of the valid part, according to the last record
	// that names them, or else according to the quorum-state file.
	Voters []int32
	// HasDynamicQuorum reports whether the log, rather than the configuration, defines
	// the voters (kraft.version 1).
	HasDynamicQuorum bool
	// Quorum is the node's quorum-state file, or nil if it is missing or unreadable.
	Quorum *metalog.Quorum

	// Damage is the first damage in the log, or nil. An unfinished batch at the end of the
	// log sets Prefix.Truncated instead.
	Damage *metalog.Damage
	// SnapshotFault is set if the newest snapshot contradicts the log or, after [Assess], another
	// copy. The valid part has no snapshot of another history, and Voters follows the log.
	SnapshotFault *metalog.SnapshotFault
	// Loss describes the records that the node would lack after a start, or is nil.
	Loss *load.Loss
	// Findings lists the reasons why the copy may lack records that its node once had.
	// [Assess] sets it.
	Findings []finding.Finding
	// Notes describes problems with individual files.
	Notes []string
	// Damages counts the damaged places that a crash does not explain. Notes may list only
	// some of them.
	Damages int

	// corruptSnapshots lists the snapshots after the newest valid one, in ascending order. They are
	// corrupt, or belong to another history.
	corruptSnapshots []metalog.Name
	// snapshotHashes holds the results of [Copy.SnapshotHash].
	snapshotHashes map[metalog.Name]uint64
	// hasDistributionFeature is true if a record mentions the feature of another distribution.
	hasDistributionFeature bool
	// missingEnd is evidence that the log has lost its end, or nil.
	missingEnd *metalog.Damage
	// latestEnd is the log end offset after all copies were read. It can exceed End, because
	// it includes records after any damage and records that a running node has appended.
	latestEnd int64
	// endAfterStartup is where the log would end after Kafka's recovery on startup.
	endAfterStartup metalog.OffsetAndEpoch
	// loadsAllValidRecords is true if the log is damaged, but Kafka starts with every valid record.
	loadsAllValidRecords bool
}

// Title returns the name of the copy's owner for messages: "node 3", or the directory if
// the node ID is unknown.
func (c *Copy) Title() string {
	if c.hasNodeID() {
		return fmt.Sprintf("node %d", c.NodeID)
	}
	return c.Name
}

// CurrentEpoch returns the highest epoch that the node is known to have reached.
func (c *Copy) CurrentEpoch() int32 {
	if c.Quorum != nil {
		return max(c.Quorum.LeaderEpoch, c.LastEpoch)
	}
	return c.LastEpoch
}

// EpochAt returns the epoch of the record at offset, or -1 if it is unknown. The epoch is
// known for the valid part and for the last offset of each of its snapshots.
func (c *Copy) EpochAt(offset int64) int32 {
	if offset >= c.Start && offset < c.End {
		for _, e := range slices.Backward(c.Epochs) {
			if e.Start <= offset {
				return e.Epoch
			}
		}
	}

	if c.Prefix != nil {
		for _, s := range c.Prefix.Snapshots {
			if s.Offset == offset+1 {
				return s.Epoch
			}
		}
	}
	return unknownEpoch
}

func (c *Copy) hasNodeID() bool { return c.NodeID >= 0 }

// isUsable reports whether a node could start from the valid part.
func (c *Copy) isUsable() bool { return c.Prefix != nil }

// snapshotEnd returns the end offset of the newest snapshot of the valid part, or 0.
func (c *Copy) snapshotEnd() int64 {
	if c.Prefix == nil || len(c.Prefix.Snapshots) == 0 {
		return 0
	}
	return c.Prefix.Snapshots[0].Offset
}

// newestCorruptSnapshot returns the newest snapshot if it is corrupt, and otherwise the zero value.
func (c *Copy) newestCorruptSnapshot() metalog.Name {
	if len(c.corruptSnapshots) == 0 {
		return metalog.Name{}
	}
	return c.corruptSnapshots[len(c.corruptSnapshots)-1]
}

func (c *Copy) isDamagedOrTruncated() bool {
	isTruncated := c.Prefix != nil && c.Prefix.Truncated
	return c.Damage != nil || isTruncated
}

// voterDirectoryID returns the directory ID of voter in the latest voter set, or "".
func (c *Copy) voterDirectoryID(voter int32) string {
	for _, key := range metalog.VoterKeys(c.lastVoters()) {
		if key.ID == voter && key.Directory != (clusterid.ID{}) {
			return key.Directory.String()
		}
	}
	return ""
}
