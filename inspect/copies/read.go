// This file reads a node's log directory into a Copy. The "valid part" of a log is its most
// recent run of undamaged batches that a node could start from.

package copies

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Read scans logs and returns their copies in the same order. Damage is recorded in the
// copies; Read returns an error only if a log cannot be read at all.
func Read(logs []*metalog.Log) ([]*Copy, error) {
	copies := make([]*Copy, len(logs))
	for i, log := range logs {
		c := &Copy{
			Log:             log,
			Name:            log.LogDir().Path,
			NodeID:          unknownNode,
			endAfterStartup: metalog.OffsetAndEpoch{Epoch: unknownEpoch},
		}
		c.readProperties()
		c.readQuorum()
		if err := c.readLog(); err != nil {
			return nil, err
		}
		copies[i] = c
	}

	// A running node may have voted while the logs were read, and would then seem to have
	// lost that vote. It writes quorum-state before its vote appears in any log, so a second
	// read of that file is at least as recent as all logs.
	for _, c := range copies {
		c.refresh()
		if err := c.predictStartup(); err != nil {
			return nil, err
		}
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

// readLog reads the segments and snapshots. It sets the valid part, the voters, the tail and
// the fields that describe damage.
func (c *Copy) readLog() error {
	var segments scanner
	if err := segments.scan(c); err != nil {
		return err
	}
	fault, err := c.Log.FindSnapshotFault(nil)
	if err != nil {
		return err
	}
	c.SnapshotFault = fault
	snapshots, snapshotVoters, err := c.readSnapshots()
	if err != nil {
		return err
	}

	c.Run, c.Prefix = segments.selectValidPart(snapshots)
	if c.Prefix == nil {
		// No node could start from this log, but it can still show who the voters are.
		c.addSnapshotVoters(snapshots, snapshotVoters)
		c.resolveVoters(segments.lastElectionVoters())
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

	c.addSnapshotVoters(c.Prefix.Snapshots, snapshotVoters)
	c.resolveVoters(segments.lastElectionVoters())
	c.Tail, err = c.readTail()
	return err
}

// addSnapshotVoters merges the voter sets of snapshots into c.voterSets, because a snapshot
// may hold the only remaining VotersRecord.
func (c *Copy) addSnapshotVoters(snapshots []metalog.Name, snapshotVoters map[metalog.Name][]voterSet) {
	for _, snapshot := range snapshots {
		if !c.SnapshotFault.Affects(snapshot) {
			c.voterSets = append(c.voterSets, snapshotVoters[snapshot]...)
		}
	}
	slices.SortStableFunc(c.voterSets, func(a, b voterSet) int { return cmp.Compare(a.offset, b.offset) })
}

// resolveVoters sets c.Voters and c.HasDynamicQuorum as of the end of the valid part. It
// uses fallback if neither the valid part nor quorum-state lists any voters.
func (c *Copy) resolveVoters(fallback []int32) {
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

// readSnapshots returns the snapshots that are readable from header to footer, in ascending
// order, and the voter set in each of them. It records the other snapshots as damage.
func (c *Copy) readSnapshots() ([]metalog.Name, map[metalog.Name][]voterSet, error) {
	var valid []metalog.Name
	voterSets := map[metalog.Name][]voterSet{}
	for _, snapshot := range c.Log.Snapshots {
		sets, isValid, err := c.readSnapshot(snapshot)
		if err != nil {
			return nil, nil, err
		}
		isForeign := c.SnapshotFault.Is(metalog.OtherHistory) && c.SnapshotFault.Affects(snapshot)
		if !isValid || isForeign {
			problem := "is incomplete or corrupt"
			if isForeign {
				problem = "belongs to a history that the log has replaced,"
			}
			c.corruptSnapshots = append(c.corruptSnapshots, snapshot)
			c.Damages++
			c.Notes = append(c.Notes, "snapshot "+c.Log.Path(snapshot.Base)+" "+problem+" and was ignored")
			continue
		}

		// A node loads only the newest snapshot, so older corrupt ones do not stop it.
		c.corruptSnapshots = nil
		valid = append(valid, snapshot)
		voterSets[snapshot] = sets
	}
	return valid, voterSets, nil
}

// readSnapshot reports whether a snapshot is complete and undamaged. sets has one element,
// the last voter set in the snapshot, or is nil if the snapshot has no voter set.
func (c *Copy) readSnapshot(name metalog.Name) (sets []voterSet, isValid bool, err error) {
	file, err := c.Log.Open(name)
	if err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	var decoder batchDecoder
	for b, readErr := range file.Batches(0) {
		if readErr != nil {
			return nil, false, ignoreDamage(readErr)
		}
		if _, found := decoder.decodeControl(&b); len(found) > 0 {
			// The offsets within a snapshot are not those of the log, so place the voter set
			// at the last offset that the snapshot covers.
			last := found[len(found)-1]
			last.offset = name.Offset - 1
			last.isInSnapshot = true
			sets = []voterSet{last}
		}
	}

	missingFooter, err := file.CheckFooter()
	if err != nil {
		return nil, false, err
	}
	return sets, missingFooter == nil, nil
}

// isDamageOrUnknown reports whether err is a [metalog.Damage] or a [metalog.UnknownError].
// Unlike I/O errors, these errors concern the content of a log.
func isDamageOrUnknown(err error) bool {
	_, isDamage := errors.AsType[*metalog.Damage](err)
	_, isUnknown := errors.AsType[*metalog.UnknownError](err)
	return isDamage || isUnknown
}

// ignoreDamage returns nil if err concerns the content of a log, and err otherwise.
func ignoreDamage(err error) error {
	if isDamageOrUnknown(err) {
		return nil
	}
	return err
}
