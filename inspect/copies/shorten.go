package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/metalog/rewind"
)

// Before returns the copy as it would be if the log had only the batches that lie entirely before
// the offset end. The result may have no valid part. The error is a [*metalog.UnknownError] if
// the log does not reach back that far.
func (c *Copy) Before(end int64) (*Copy, error) {
	view, err := rewind.Before(c.Log, c.Log.FS(), end)
	if err != nil {
		return nil, err
	}
	defer view.Close()

	shorter := *c
	shorter.Notes = nil
	shorter.corruptSnapshots = nil
	shorter.Log, err = metalog.OpenLog(view, c.Log.Dir, c.Log.Path(""))
	if err != nil {
		return nil, err
	}
	if err := shorter.readLog(); err != nil {
		return nil, err
	}

	// The copy that has revealed the wrong voters is not compared again.
	if shorter.SnapshotFault == nil && shorter.snapshotEnd() == c.snapshotEnd() {
		shorter.SnapshotFault = c.SnapshotFault
	}

	// The view only hides data, so the pieces have the same positions in the original files.
	shorter.Log = c.Log
	return &shorter, nil
}

// SinceSnapshot returns the copy without the batches that its newest snapshot replaces. The valid
// part must have a snapshot.
func (c *Copy) SinceSnapshot() (*Copy, error) {
	shorter := *c
	shorter.Start = c.snapshotEnd()
	shorter.Prefix = new(*c.Prefix)
	shorter.Prefix.Snapshots = c.Prefix.Snapshots[:1]

	shorter.Pieces = nil
	for batch, err := range c.Log.Batches(shorter.Start) {
		if ignoreDamage(err) != nil {
			return nil, err
		}
		if err == nil && c.isInValidPart(&batch) {
			shorter.appendPiece(&batch)
		}
	}

	shorter.Epochs = slices.Clone(c.Epochs)
	for len(shorter.Epochs) > 1 && shorter.Epochs[1].Start <= shorter.Start {
		shorter.Epochs = shorter.Epochs[1:]
		shorter.boundaries = shorter.boundaries[1:]
	}
	shorter.Epochs[0].Start = shorter.Start
	return &shorter, nil
}
