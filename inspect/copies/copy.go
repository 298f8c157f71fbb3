package copies

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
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
	// Findings lists the reasons why the copy may lack records that its node once had.
	// [Assess] sets it.
	Findings []finding.Finding
	// Notes describes problems with individual files.
	Notes []string
	// Damages counts the damaged places that a crash does not explain. Notes may list only
	// some of them.
	Damages int

	corruptSnapshot metalog.Name           // newest snapshot, if it is corrupt; a node loads it on startup
	missingSegments *metalog.Damage        // evidence that the newest segments were deleted, or nil
	latestEnd       int64                  // log end offset after all copies were read, ignoring damage
	endAfterStartup metalog.OffsetAndEpoch // log end after Kafka's recovery on startup
}

// maxNotes limits the number of damaged places in segments that [Copy.Notes] lists.
const maxNotes = 20

// Read scans logs and returns their copies in the same order. Damage is recorded in the
// copies; Read returns an error only if a log cannot be read at all.
func Read(logs []*metalog.Log) ([]*Copy, error) {
	copies := make([]*Copy, len(logs))
	for i, log := range logs {
		c := &Copy{
			Log:             log,
			Name:            log.LogDir().Path,
			NodeID:          -1,
			endAfterStartup: metalog.OffsetAndEpoch{Epoch: -1},
		}
		c.readProperties()
		c.readQuorum()
		if err := c.readLog(); err != nil {
			return nil, err
		}
		copies[i] = c
	}

	// A running node may have voted while the logs were read. It writes quorum-state before
	// its vote appears in any log, so a second read is at least as recent as all logs.
	for _, c := range copies {
		c.refresh()
	}
	return copies, nil
}

// refresh reads quorum-state and the end of the log again, and checks for deleted segments.
// If a file cannot be read now, the result of the first read remains in effect.
func (c *Copy) refresh() {
	if quorum, err := c.Log.Quorum(); err == nil {
		c.Quorum = &quorum
	}

	c.latestEnd = c.End
	if logEnd, err := c.Log.End(); err == nil {
		c.latestEnd = max(c.End, logEnd.Offset)
	}
	if c.Prefix != nil && !c.isDamagedOrTruncated() {
		c.missingSegments = verify.FindMissingSegments(c.Log, c.latestEnd)
	}
}

// readProperties sets the IDs from meta.properties. A missing file is not a problem.
func (c *Copy) readProperties() {
	properties, err := c.Log.LogDir().Properties()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return
	case err != nil:
		c.Notes = append(c.Notes, err.Error())
		return
	}

	c.ClusterID = properties.ClusterID
	c.DirectoryID = properties.Directory()
	if !properties.NoNodeID {
		c.NodeID = properties.NodeID
	}
}

// readQuorum sets c.Quorum from quorum-state. A missing file is not a problem.
func (c *Copy) readQuorum() {
	q, err := c.Log.Quorum()
	switch {
	case err == nil:
		c.Quorum = &q
	case !errors.Is(err, fs.ErrNotExist):
		c.Notes = append(c.Notes, fmt.Sprintf("quorum-state: %v", err))
	}
}

// readLog reads the segments and snapshots, and selects the valid part.
func (c *Copy) readLog() error {
	var segments scanner
	if err := segments.scan(c); err != nil {
		return err
	}
	snapshots, snapshotVoters, err := c.readSnapshots()
	if err != nil {
		return err
	}

	c.Run, c.Prefix = segments.selectValidPart(snapshots)
	if c.Prefix == nil {
		// No node could start from this log, but it can still show who the voters are.
		c.resolveVoters(snapshots, snapshotVoters, segments.lastElectionVoters())
		return nil
	}

	// A valid part without batches takes its time from the snapshot.
	hasTime := c.LastTime >= 0
	if !hasTime && c.snapshotEnd() > 0 {
		c.LastTime, err = c.Log.SnapshotTime(c.Prefix.Snapshots[0])
		if err != nil {
			return err
		}
	}

	c.endAfterStartup = segments.recoveredEnd.Resumed(snapshots)
	c.resolveVoters(c.Prefix.Snapshots, snapshotVoters, segments.lastElectionVoters())
	c.Tail, err = c.readTail()
	return err
}

// resolveVoters sets c.Voters to the voters at the end of the valid part, or to fallback
// if neither the valid part nor quorum-state lists any.
func (c *Copy) resolveVoters(snapshots []metalog.Name, snapshotVoters map[metalog.Name][]voterSet, fallback []int32) {
	// A snapshot may hold the only remaining VotersRecord.
	for _, snapshot := range snapshots {
		c.voterSets = append(c.voterSets, snapshotVoters[snapshot]...)
	}
	slices.SortStableFunc(c.voterSets, func(a, b voterSet) int { return cmp.Compare(a.offset, b.offset) })

	switch {
	case len(c.voterSets) > 0:
		c.Voters = c.voterSets[len(c.voterSets)-1].ids
		c.HasDynamicQuorum = true
	case len(c.elections) > 0:
		c.Voters = c.elections[len(c.elections)-1].voters
	case c.Quorum != nil && len(c.Quorum.Voters) > 0:
		c.Voters = c.Quorum.Voters
	default:
		c.Voters = fallback
	}
}

// Title returns the name of the copy's owner for messages: "node 3", or the directory if
// the node ID is unknown.
func (c *Copy) Title() string {
	if c.NodeID >= 0 {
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
	return -1
}

// snapshotEnd returns the end offset of the newest snapshot of the valid part, or 0.
func (c *Copy) snapshotEnd() int64 {
	if c.Prefix == nil || len(c.Prefix.Snapshots) == 0 {
		return 0
	}
	return c.Prefix.Snapshots[0].Offset
}

func (c *Copy) isDamagedOrTruncated() bool {
	isTruncated := c.Prefix != nil && c.Prefix.Truncated
	return c.Damage != nil || isTruncated
}

// voterDirectoryID returns the directory ID of voter in the latest voter set, or "".
func (c *Copy) voterDirectoryID(voter int32) string {
	if len(c.voterSets) == 0 {
		return ""
	}

	id := c.voterSets[len(c.voterSets)-1].directories[voter]
	if id == (clusterid.ID{}) {
		return ""
	}
	return id.String()
}
