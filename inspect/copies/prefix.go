package copies

import (
	"errors"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Prefix describes a [Run] of undamaged batches that a node can start from, because the
// run begins at offset 0 or continues a snapshot. The most recent such run is called the
// valid part of the log.
type Prefix struct {
	// Snapshots lists the valid snapshots that belong to the run: the newest one at or
	// before its end, followed by the one at offset 0 if the run starts there.
	Snapshots []metalog.Name
	// Cut is the number of bytes in the segments that are not part of the run, because they
	// are damaged, unfinished or not contiguous with it.
	Cut int64
	// Truncated reports whether other data follows the run: a batch that was being written
	// when the node died, or a batch that was damaged later.
	Truncated bool
}

// ValidLog returns the valid part of the copy as a log of its own, which reads from the
// files of the copy. c.Prefix must not be nil.
func (c *Copy) ValidLog() (*metalog.Log, error) {
	files := map[string]source.Content{}
	addFile := func(name string, piece Piece) {
		files[path.Join(metalog.PartitionDir, name)] = source.Content{
			R:    pieceReader{log: c.Log, piece: piece},
			Size: piece.To - piece.From,
		}
	}

	for _, snapshot := range c.Prefix.Snapshots {
		info, err := c.Log.Stat(snapshot.Base)
		if err != nil {
			return nil, err
		}
		addFile(snapshot.Base, Piece{Segment: snapshot, To: info.Size()})
	}
	for _, piece := range c.Pieces {
		addFile(metalog.SegmentName(piece.Base), piece)
	}
	return metalog.OpenLog(source.Files(files), metalog.PartitionDir, c.Log.Path(""))
}

// A pieceReader reads a piece of a log file. It opens the file for each read, so it does
// not need to be closed.
type pieceReader struct {
	log   *metalog.Log
	piece Piece
}

// ReadAt implements [io.ReaderAt]. The position is relative to the start of the piece.
func (r pieceReader) ReadAt(buf []byte, position int64) (int, error) {
	file, err := r.log.Open(r.piece.Segment)
	if err != nil {
		return 0, err
	}
	defer file.Close()

	return file.ReadAt(buf, r.piece.From+position)
}

// selectValidPart returns the most recent run that a node can start from, given the valid
// snapshots in ascending order. If there is none, it returns the last run and a nil prefix.
func (s *scanner) selectValidPart(snapshots []metalog.Name) (Run, *Prefix) {
	candidates := slices.Concat(s.runs, snapshotRuns(snapshots))
	usable := sliceutil.Filter(candidates, func(run Run) bool {
		return run.Start == 0 || len(run.matchingSnapshots(snapshots)) > 0
	})
	if len(usable) == 0 {
		if len(s.runs) == 0 {
			return Run{LastEpoch: -1, LastTime: -1}, nil
		}
		return s.runs[len(s.runs)-1], nil
	}

	// MaxFunc returns the first of equal runs, so batches take precedence over a snapshot.
	best := slices.MaxFunc(usable, func(x, y Run) int { return x.logEnd().Compare(y.logEnd()) })
	var validBytes int64
	for _, piece := range best.Pieces {
		validBytes += piece.To - piece.From
	}
	return best, &Prefix{
		Snapshots: best.matchingSnapshots(snapshots),
		Cut:       s.totalBytes - validBytes,
		Truncated: s.endsWithDamage || s.hasRunAfter(&best),
	}
}

// snapshotRuns returns a run without batches for each snapshot after offset 0, because a
// node can also start from such a snapshot alone.
func snapshotRuns(snapshots []metalog.Name) []Run {
	var runs []Run
	for _, snapshot := range snapshots {
		if snapshot.Offset > 0 {
			runs = append(runs, Run{
				Start:     snapshot.Offset,
				End:       snapshot.Offset,
				LastEpoch: snapshot.Epoch,
				LastTime:  -1,
				Epochs:    []Epoch{{Epoch: snapshot.Epoch, Leader: -1, Start: snapshot.Offset}},
			})
		}
	}
	return runs
}

// hasRunAfter reports whether the log continues after run.
func (s *scanner) hasRunAfter(run *Run) bool {
	if len(s.runs) > 0 && len(run.Pieces) > 0 {
		return !s.runs[len(s.runs)-1].hasSameStart(run)
	}

	// A snapshot has no position in the segments, so compare offsets instead.
	return slices.ContainsFunc(s.runs, func(other Run) bool { return other.End > run.End })
}

// matchingSnapshots returns the value of [Prefix.Snapshots] for the run, given the valid
// snapshots in ascending order.
func (r *Run) matchingSnapshots(snapshots []metalog.Name) []metalog.Name {
	var matching []metalog.Name
	for _, snapshot := range slices.Backward(snapshots) {
		if snapshot.Offset >= r.Start && snapshot.Offset <= r.End {
			matching = append(matching, snapshot)
			break
		}
	}

	startsAtBootstrap := r.Start == 0 && len(snapshots) > 0 && snapshots[0].Offset == 0
	includesBootstrap := len(matching) > 0 && matching[0].Offset == 0
	if startsAtBootstrap && !includesBootstrap {
		matching = append(matching, snapshots[0])
	}
	return matching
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
		if !isValid {
			c.corruptSnapshot = snapshot
			c.Damages++
			c.Notes = append(c.Notes, "snapshot "+c.Log.Path(snapshot.Base)+" is incomplete or corrupt and was ignored")
			continue
		}

		// A node loads only the newest snapshot, so older corrupt ones do not stop it.
		c.corruptSnapshot = metalog.Name{}
		valid = append(valid, snapshot)
		voterSets[snapshot] = sets
	}
	return valid, voterSets, nil
}

// readSnapshot reports whether a snapshot is complete and undamaged. sets holds the last
// voter set in the snapshot, if any, placed at the last offset that the snapshot covers.
func (c *Copy) readSnapshot(name metalog.Name) (sets []voterSet, isValid bool, err error) {
	file, err := c.Log.Open(name)
	if err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	var decoder batchDecoder
	for b, err := range file.Batches(0) {
		if err != nil {
			return nil, false, ignoreDamage(err)
		}
		if _, found := decoder.decodeControl(&b); len(found) > 0 {
			last := found[len(found)-1]
			last.offset = name.Offset - 1
			sets = []voterSet{last}
		}
	}

	unfinished, err := file.CheckFooter()
	return sets, unfinished == nil, err
}

// ignoreDamage returns nil if err is a [metalog.Damage] or a [metalog.UnknownError], and
// err otherwise.
func ignoreDamage(err error) error {
	if errors.As(err, new(*metalog.Damage)) || errors.As(err, new(*metalog.UnknownError)) {
		return nil
	}
	return err
}
